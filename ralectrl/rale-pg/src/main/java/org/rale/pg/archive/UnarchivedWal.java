package org.rale.pg.archive;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import org.rale.agentkeys.ArchiveBacklog;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.LsnRanges;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Segments;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.Data;
import org.rale.pg.server.session.Source;

/**
 * Saves the segments that the archive lacks, which a rewind or a clone would delete. They stay
 * inside the data directory, because the primary's agent can read only there.
 */
public final class UnarchivedWal {
  /**
   * Like any directory that PostgreSQL does not know, it is preserved by {@code UnmanagedFiles}.
   */
  public static final String DIRECTORY = "rale-pg.unarchived";

  private final Host host;
  private final Data local;
  private final LsnRanges lacking;
  private final Path directory;

  public UnarchivedWal(Host host, Data local, ClusterState cluster) {
    this.host = host;
    this.local = local;
    ArchiveBacklog backlog = ArchiveBacklog.of(cluster);
    lacking = backlog == null ? LsnRanges.NONE : backlog.lacking();
    directory = host.data().file(DIRECTORY);
  }

  /**
   * Copies them from the stopped server, into at most a quarter of the free space. A failure is
   * only logged, because the cluster needs its standby more than these copies.
   *
   * @param target the data directory that is to have them
   */
  public void save(Source.Facts primary, Path target) {
    if (lacking.isEmpty() || !local.system().equals(primary.system())) {
      return;
    }
    try {
      copy(primary, target);
    } catch (IOException e) {
      host.log()
          .warn(
              "could not save the WAL that the archive lacks: " + OperationException.of(e).text());
    }
  }

  private void copy(Source.Facts primary, Path target) throws IOException {
    Segments segments = new Segments(primary.wal(), primary.segmentSize());
    List<Path> files = new ArrayList<>(among(directory, segments, lacking));
    if (local.role() != Data.Role.HALF_REWOUND) {
      long shared = Math.min(local.wal().end().lsn(), local.wal().forkFrom(primary.wal()).lsn());
      if (local.role() == Data.Role.UNMANAGED) {
        // A promotion by hand may have given a number of the primary's to another timeline.
        shared = Math.min(shared, new Segments(local.wal(), segments.size()).begin());
      }
      files.addAll(
          among(
              host.data().file("pg_wal"),
              segments,
              lacking.minus(segments.floor(shared), LsnRanges.OPEN)));
    }

    Path saved = target.resolve(DIRECTORY);
    files.removeIf(file -> Files.exists(saved.resolve(Disk.name(file))));
    long room = target.toFile().getUsableSpace() / 4 / segments.size();
    for (Path file : files.stream().limit(room).toList()) {
      Disk.createPrivate(saved);
      Path partial =
          Files.copy(file, saved.resolve("partial"), StandardCopyOption.REPLACE_EXISTING);
      Disk.sync(partial);
      Disk.rename(partial, saved.resolve(Disk.name(file)));
    }
    Disk.sync(target);
  }

  /** Removes the saved segments that the archive no longer lacks. */
  public void removeArchived() throws IOException {
    for (Path file : Disk.list(directory)) {
      String name = Disk.name(file);
      if (!WalDirectory.isSegment(name)
          || !lacking.contains(WalDirectory.startOf(name, Files.size(file)))) {
        Disk.delete(file);
      }
    }
    if (Disk.list(directory).isEmpty()) {
      Disk.deleteEntry(directory);
    }
  }

  private static List<Path> among(Path place, Segments segments, LsnRanges ranges)
      throws IOException {
    return segments.select(Disk.list(place).stream().map(Disk::name).toList(), ranges).stream()
        .map(place::resolve)
        .toList();
  }
}
