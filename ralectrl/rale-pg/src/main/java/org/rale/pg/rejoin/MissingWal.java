package org.rale.pg.rejoin;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.rale.agentkeys.Position;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.host.Segments;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.host.WalReader;
import org.rale.pg.rules.model.Job;
import org.rale.pg.server.session.Source;

/** Carries out a {@link Job.SupplyWal}. */
public final class MissingWal {
  private final Host host;
  private final Runner runner;
  private final Source source;
  private final WalDirectory wal;

  public MissingWal(Host host, Runner runner, Source source) {
    this.host = host;
    this.runner = runner;
    this.source = source;
    this.wal = new WalDirectory(host.data().file("pg_wal"));
  }

  public Job.Result supply() throws IOException, OperationException {
    Source.Facts primary = source.inspect();
    ControlFile control = host.data().control();
    source.writeUpTo(control.minRecoveryPoint());

    Segments segments = new Segments(primary.wal(), primary.segmentSize());
    Position lastPage = wal.scan(control).end();
    long streamable = source.streamableFrom(primary);
    List<Position> ahead =
        primary.wal().forks().stream()
            .filter(fork -> fork.timeline() >= lastPage.timeline())
            .toList();
    if (lastPage.lsn() < streamable && !ahead.isEmpty()) {
      long start = segments.floor(ahead.getFirst().lsn());
      List<Position> together =
          ahead.stream().filter(fork -> segments.floor(fork.lsn()) == start).toList();
      // A segment behind a gap would overstate this server's position.
      if (together.size() > 1 && isCompleteUpTo(start, lastPage, control)) {
        fetchUpTo(together.getLast(), segments, primary);
      }
    }
    return new Job.Result.Done();
  }

  /** Only the records show whether a partly filled segment has ended with a switch. */
  private boolean isCompleteUpTo(long start, Position lastPage, ControlFile control)
      throws IOException {
    if (lastPage.lsn() >= start) {
      return true;
    } else if (lastPage.lsn() < start - control.segmentSize()) {
      return false;
    }
    WalReader reader = new WalReader(wal, control, lastPage.timeline());
    return reader.readToEnd(runner::cancelled) && reader.hasReached(start);
  }

  /**
   * If two timelines begin in one segment, a primary that archives renames the file of the first,
   * and its WAL sender no longer finds it. But the file of the second begins with the same WAL.
   * This leaves what streaming would have left.
   */
  private void fetchUpTo(Position fork, Segments segments, Source.Facts primary)
      throws IOException, OperationException {
    String name = WalDirectory.segmentAt(fork.timeline(), fork.lsn(), segments.size());
    if (Files.exists(wal.file(name))) {
      return;
    }
    // PostgreSQL removes a leftover with such a name.
    Path partial = wal.file("xlogtemp.0");
    try {
      source.downloadSegment(segments.nameAt(fork.lsn()), name, primary, partial);
      try (RandomAccessFile file = new RandomAccessFile(partial.toFile(), "rw")) {
        file.setLength(fork.lsn() % segments.size());
        file.setLength(segments.size());
      }
      Disk.sync(partial);
      // An incomplete segment must not reach the archive.
      Disk.mark(wal.status(name + ".done"));
      Disk.rename(partial, wal.file(name));
      host.log().info("fetched the WAL up to " + fork + ", which the primary cannot stream");
    } finally {
      Disk.deleteEntry(partial);
    }
  }
}
