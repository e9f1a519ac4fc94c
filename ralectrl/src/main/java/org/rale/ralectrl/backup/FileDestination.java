package org.rale.ralectrl.backup;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.output.ShutdownAction;
import org.rale.clusterdb.BackupFile;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.ClusterDbFile;
import org.rale.owner.Root;
import org.rale.raft.SnapshotMeta;
import org.rale.request.ErrorCode;
import org.rale.request.Response.BackupBegun;
import org.rale.request.Response.BackupPart;

/** A file, which gets its name only when it is complete. */
public final class FileDestination implements Destination {
  private final Path file;
  private final boolean replace;

  /**
   * @param replace whether an existing file may be replaced
   * @throws Failure if the file exists and may not be replaced, is the cluster.db of a node, or is
   *     a link that {@link BackupLink} refuses
   */
  public FileDestination(Path file, boolean replace) throws Failure {
    this.file = replace ? BackupLink.follow(file) : file;
    this.replace = replace;
    requireFree();
  }

  private void requireFree() throws Failure {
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
    } catch (IOException _) {
      return Files.exists(file);
    }
  }

  @Override
  public long write(Download download) throws Failure, IOException {
    try (BackupFile partialFile = begin(download.backup(), download.meta())) {
      ShutdownAction interrupted = new ShutdownAction(this::deletePartial);
      try {
        download.fetch(part -> append(partialFile, part));
        return finish(partialFile);
      } finally {
        interrupted.cancel();
      }
    }
  }

  @Override
  public boolean isStandardOutput() {
    return false;
  }

  @Override
  public boolean canStartOver() {
    return true;
  }

  /** Deletes the partial file when the program is interrupted. No other process writes to it. */
  private void deletePartial() {
    try {
      Files.deleteIfExists(BackupFile.partial(file));
    } catch (IOException _) {
      // The next BACKUP to the same file replaces it.
      return;
    }
  }

  private BackupFile begin(BackupBegun backup, SnapshotMeta meta) throws Failure {
    try {
      // Only now, because the owner may have no access to the server.
      Root.dropToWrite(file.toAbsolutePath().resolveSibling(""));
      long salt = new SecureRandom().nextLong();
      return BackupFile.begin(file, replace, backup.clusterId(), meta, backup.term(), salt);
    } catch (IOException e) {
      throw unwritable(e);
    }
  }

  private void append(BackupFile partialFile, BackupPart part) throws Failure {
    try {
      partialFile.write(part.data());
    } catch (IOException e) {
      throw unwritable(e);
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
