package org.rale.ralectrl.backup;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.ByteReader;
import org.rale.bytes.MalformedException;
import org.rale.clusterdb.BackupFile;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.ClusterDbFile;
import org.rale.owner.Root;
import org.rale.raft.SnapshotMeta;
import org.rale.ralectrl.client.SingleServerClient;
import org.rale.ralectrl.output.ExitCode;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.output.Output;
import org.rale.ralectrl.output.ShutdownAction;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.BackupBegun;
import org.rale.request.Response.BackupPart;
import org.rale.wire.EntryCodec;

/** Downloads one backup from one server. */
public final class Download {
  private final Path file;
  private final boolean replace;
  private final Output output;
  private final boolean terminal;

  /**
   * @param file the backup file to write
   * @param replace whether an existing file may be replaced
   * @param terminal whether to show the progress
   */
  public Download(Path file, boolean replace, Output output, boolean terminal) {
    this.file = file;
    this.replace = replace;
    this.output = output;
    this.terminal = terminal;
  }

  /**
   * The result of a download.
   *
   * @param fileBytes the size of the file
   */
  public record Done(BackupBegun backup, long fileBytes) {}

  /**
   * Checks that the file may be written, before any server is asked.
   *
   * @throws Failure if it exists and may not be replaced, or if it is the cluster.db of a node
   */
  public void requireFree() throws Failure {
    try {
      BackupFile.requireFree(file, replace);
    } catch (IOException e) {
      throw unwritable(e);
    }
    if (isNodeFile()) {
      throw Failure.of(
          ExitCode.FAILED,
          ErrorCode.INTERNAL,
          "file \"" + file + "\" is the cluster.db of a node, and cannot be replaced by a backup",
          List.of(),
          "Specify another file.");
    }
  }

  /** Returns whether the file is the cluster.db of a node, which would lose its data. */
  private boolean isNodeFile() {
    try (ClusterDbFile existing = ClusterDbFile.open(file)) {
      return !existing.isBackup();
    } catch (ClusterDbException e) {
      // This also protects damaged files, which an operator may want to repair, and those of a
      // newer release.
      return e.kind() != ClusterDbException.Kind.NOT_OURS;
    } catch (IOException e) {
      return Files.exists(file);
    }
  }

  /**
   * Fetches all pieces, and gives the file its final name when it is complete.
   *
   * @param server the server that began the backup
   * @throws IOException if the program's own output fails
   */
  public Done fetch(SingleServerClient server, BackupBegun backup) throws Failure, IOException {
    ProgressBar bar = new ProgressBar(output, terminal, backup.bytes());
    try (BackupFile partialFile = begin(backup)) {
      ShutdownAction interrupted = new ShutdownAction(this::deletePartial);
      try {
        return fetch(server, backup, partialFile, bar);
      } finally {
        interrupted.cancel();
      }
    } finally {
      bar.end();
    }
  }

  private Done fetch(
      SingleServerClient server, BackupBegun backup, BackupFile partialFile, ProgressBar bar)
      throws Failure, IOException {
    long bytes = 0;
    int number = 0;
    BackupPart part;
    do {
      bar.at(bytes);
      part = ask(server, backup.id(), number);
      write(partialFile, part, number);
      bytes += part.data().length();
      number++;
    } while (!part.last());
    return new Done(backup, finish(partialFile));
  }

  /** Deletes the partial file when the program is interrupted. No other process writes to it. */
  private void deletePartial() {
    try {
      Files.deleteIfExists(BackupFile.partial(file));
    } catch (IOException e) {
      // The next BACKUP to the same file replaces it.
      return;
    }
  }

  private BackupFile begin(BackupBegun backup) throws Failure {
    SnapshotMeta meta;
    try {
      ByteReader in = new ByteReader(backup.meta());
      meta = EntryCodec.readSnapshotMeta(in);
      in.finish();
    } catch (MalformedException e) {
      throw malformedReply(e.getMessage());
    }
    if (meta.index() != backup.index()) {
      throw malformedReply("index " + meta.index() + " in a backup at " + backup.index());
    }
    try {
      // Only now, because the owner may have no access to the server.
      Root.dropToWrite(file.toAbsolutePath().resolveSibling(""));
      long salt = new SecureRandom().nextLong();
      return BackupFile.begin(file, replace, backup.clusterId(), meta, backup.term(), salt);
    } catch (IOException e) {
      throw unwritable(e);
    }
  }

  private static BackupPart ask(SingleServerClient server, long id, int number) throws Failure {
    Response response = server.ask(new Request.BackupPiece(id, number)).response();
    if (response instanceof BackupPart part && part.piece() == number) {
      return part;
    }
    throw malformedReply("expected piece " + number + ", got another");
  }

  private void write(BackupFile partialFile, BackupPart part, int number) throws Failure {
    try {
      partialFile.write(part.data());
    } catch (IOException e) {
      throw unwritable(e);
    }
    if (partialFile.checksum() != part.checksum()) {
      throw Failure.of(
          ExitCode.FAILED,
          ErrorCode.INTERNAL,
          "piece " + number + " of the backup was damaged in transit",
          List.of("Its checksum does not match the server's."),
          "Try again. If the error recurs, check the memory and network of both machines.");
    }
  }

  private long finish(BackupFile partialFile) throws Failure {
    try {
      return partialFile.finish();
    } catch (ClusterDbException e) {
      throw Failure.of(
          ExitCode.FAILED,
          ErrorCode.INTERNAL,
          "could not verify file \"" + file + "\" after writing it",
          List.of(String.valueOf(e.getMessage()), e.detail()),
          "Check the disk, or write the backup to another disk.");
    } catch (IOException e) {
      throw unwritable(e);
    }
  }

  private static Failure malformedReply(@Nullable String why) {
    return Failure.of(
        ExitCode.FAILED,
        ErrorCode.INTERNAL,
        "could not parse the reply to BACKUP: " + why,
        List.of(),
        "Use ralectrl from the same release as the server.");
  }

  private Failure unwritable(IOException e) {
    String message = String.valueOf(e.getMessage());
    return Failure.of(
        ExitCode.FAILED,
        ErrorCode.INTERNAL,
        message,
        List.of(),
        e instanceof FileAlreadyExistsException
            ? "Specify another file, or use --force to overwrite it."
            : null);
  }
}
