package org.rale.pg.supervisor;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Disk;
import org.rale.pg.host.OperationException;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;

/**
 * Carries out {@link Action.ProbeDisk} by appending to {@code DATA.probe}. If the data, the WAL or
 * a tablespace is on another file system than that file, a temporary file in their directory takes
 * its place.
 *
 * <p>A failed probe can depose the primary, so a tablespace counts only if it has permanent
 * relations and free space. Any user can fill one, other commits go on, and a standby has no more
 * room.
 */
final class DiskProbe {
  private static final int BLOCK_BYTES = 4096;
  private static final int MAX_BYTES = 16 * BLOCK_BYTES;

  /** Less than this may be used up before the probe is written. */
  private static final long FULL_TABLESPACE_BYTES = 8 << 20;

  /**
   * The probe's file is unlinked as soon as it is open, and PostgreSQL's tools skip names with this
   * prefix.
   */
  private static final String TEMPORARY = "pgsql_tmp.rale-probe";

  private final Path data;
  private final Path beside;
  private final byte[] block = new byte[BLOCK_BYTES];
  private volatile List<Problem> warnings = List.of();

  DiskProbe(Path data) {
    this.data = data;
    this.beside = Sibling.PROBE.of(data);
    // A file system that compresses would need no space for zeros.
    ThreadLocalRandom.current().nextBytes(block);
  }

  /**
   * Blocks for as long as the disk does.
   *
   * @param replacingData whether a job needs the data directory to itself
   */
  AgentInput.DiskProbed run(boolean replacingData) {
    long free = Long.MAX_VALUE;
    Path current = beside;
    try {
      for (Path file : replacingData ? List.of(beside) : files()) {
        current = file;
        File directory = Disk.parent(file).toFile();
        if (directory.getTotalSpace() > 0) {
          free = Math.min(free, directory.getUsableSpace());
        }
        if (file.equals(beside)) {
          append(file, CREATE, WRITE);
          // A file system can also run out of inodes.
          FileChannel.open(Disk.withSuffix(file, ".new"), CREATE, WRITE, DELETE_ON_CLOSE).close();
        } else {
          append(file, CREATE, WRITE, DELETE_ON_CLOSE);
        }
      }
      return new AgentInput.DiskProbed("", free);
    } catch (AccessDeniedException e) {
      // Wrong permissions say nothing about the disk, and must not depose a primary.
      return new AgentInput.DiskProbed("", free);
    } catch (IOException e) {
      if (e instanceof NoSuchFileException && !current.equals(beside)) {
        return run(true);
      }
      String error = OperationException.of(Disk.naming(current, e)).text();
      return new AgentInput.DiskProbed(error, free == Long.MAX_VALUE ? 0 : free);
    }
  }

  /** Returns a warning for each full tablespace. Any thread may call it. */
  List<Problem> warnings() {
    return warnings;
  }

  /** Returns one file for each file system. */
  private List<Path> files() throws IOException {
    Object outer = device(Disk.parent(data));
    Map<Object, Path> files = new LinkedHashMap<>();
    try {
      for (Path directory : directories()) {
        Object device = device(directory);
        files.putIfAbsent(device, device.equals(outer) ? beside : directory.resolve(TEMPORARY));
      }
    } catch (NoSuchFileException e) {
      return List.of(beside);
    }
    return List.copyOf(files.values());
  }

  private List<Path> directories() {
    List<Path> all = new ArrayList<>(List.of(data.resolve("pg_wal"), data));
    List<Problem> found = new ArrayList<>();
    for (File tablespace : subdirectories(data.resolve("pg_tblspc").toFile())) {
      if (!hasPermanentRelations(tablespace)) {
        continue;
      }
      if (tablespace.getTotalSpace() == 0 || tablespace.getUsableSpace() >= FULL_TABLESPACE_BYTES) {
        all.add(tablespace.toPath());
      } else {
        found.add(
            Problem.of(
                ProblemCode.TABLESPACE_FULL,
                "the tablespace in " + Disk.real(tablespace.toPath()) + " is full",
                "free some space there, or its tables cannot grow"));
      }
    }
    warnings = List.copyOf(found);
    return all;
  }

  /**
   * Their files are VERSION/DATABASE/NUMBER, while the names of temporary ones begin with a letter.
   */
  private static boolean hasPermanentRelations(File tablespace) {
    for (File version : subdirectories(tablespace)) {
      for (File database : subdirectories(version)) {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(database.toPath(), "[0-9]*")) {
          if (files.iterator().hasNext()) {
            return true;
          }
        } catch (NoSuchFileException | AccessDeniedException e) {
          // The database has just been dropped, or the directory is not PostgreSQL's.
        } catch (IOException | DirectoryIteratorException e) {
          return true; // The probe shows whether the disk fails.
        }
      }
    }
    return false;
  }

  private static List<File> subdirectories(File directory) {
    File[] directories = directory.listFiles(File::isDirectory);
    return directories == null ? List.of() : List.of(directories);
  }

  private void append(Path file, OpenOption... options) throws IOException {
    try (FileChannel channel = FileChannel.open(file, options)) {
      long end = channel.size();
      for (ByteBuffer bytes = ByteBuffer.wrap(block); bytes.hasRemaining(); ) {
        end += channel.write(bytes, end);
      }
      channel.force(false);
      // Only after a success: on a full disk, the freed blocks would let the next probes pass.
      if (end >= MAX_BYTES) {
        channel.truncate(0);
      }
    }
  }

  private static Object device(Path path) throws IOException {
    return Files.getAttribute(path, "unix:dev");
  }
}
