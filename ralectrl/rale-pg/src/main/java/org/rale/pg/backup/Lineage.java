package org.rale.pg.backup;

import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.rale.agentkeys.Position;
import org.rale.pg.host.Segments;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.Wal;

/** The backups and the archived WAL that lead to one timeline. */
public final class Lineage {
  private final Segments segments;
  private final List<Catalog.Backup> backups;

  /** Where each unbroken run of archived segments begins, and where it ends. */
  private final NavigableMap<Long, Long> archived = new TreeMap<>();

  /** By segment, the last fork in it up to which the archive has an ancestor's file. */
  private final Map<Long, Position> substitutes = new HashMap<>();

  /** Consecutive archived segments of one timeline, by the LSNs at which they begin and end. */
  record Run(long timeline, long from, long to) {}

  /**
   * @param history the timeline's history file
   * @param all the backups of the database, the oldest first
   * @param runs the archived segments of all its timelines
   */
  Lineage(
      long timeline, String history, long segmentSize, List<Catalog.Backup> all, List<Run> runs) {
    Wal wal = new Wal(new Position(timeline, Long.MAX_VALUE), TimelineHistory.parse(history));
    segments = new Segments(wal, segmentSize);
    Map<Long, Run> ancestry = new HashMap<>();
    long begin = 0;
    for (Position end : Stream.concat(wal.forks().stream(), Stream.of(wal.end())).toList()) {
      ancestry.put(end.timeline(), new Run(end.timeline(), begin, end.lsn()));
      begin = segments.floor(end.lsn());
    }
    Run unrelated = new Run(0, 0, 0);
    backups =
        all.stream()
            .filter(each ->
                ancestry.getOrDefault(each.end().timeline(), unrelated).to() >= each.end().lsn())
            .toList();
    for (Run run : runs) {
      Run needed = ancestry.getOrDefault(run.timeline(), unrelated);
      long last = segments.floor(needed.to());
      add(Math.max(run.from(), needed.from()), Math.min(run.to(), last));
      if (last < needed.to() && run.from() <= last && last < run.to()) {
        substitutes.merge(
            last,
            new Position(run.timeline(), needed.to()),
            (one, other) -> one.timeline() > other.timeline() ? one : other);
      }
    }
  }

  private void add(long from, long to) {
    if (from < to) {
      Map.Entry<Long, Long> before = archived.floorEntry(from);
      long end = Objects.requireNonNullElse(archived.remove(to), to);
      archived.merge(
          before != null && before.getValue() >= from ? before.getKey() : from, end, Math::max);
    }
  }

  /** Returns where the first missing segment begins, from that of this LSN on. */
  private long firstMissing(long lsn) {
    Map.Entry<Long, Long> run = archived.floorEntry(lsn);
    return run == null ? segments.floor(lsn) : Math.max(segments.floor(lsn), run.getValue());
  }

  public long timeline() {
    return wal().end().timeline();
  }

  Wal wal() {
    return segments.wal();
  }

  Segments segments() {
    return segments;
  }

  /**
   * Returns the parent, and the LSN at which this timeline has left it; zero if that is unknown.
   */
  public Position fork() {
    return wal().forks().isEmpty() ? Position.ZERO : wal().forks().getLast();
  }

  /** Returns the backups from which this timeline can be reached, the oldest first. */
  public List<Catalog.Backup> backups() {
    return backups;
  }

  /** Returns the latest backup that ended no later than this. */
  public Optional<Catalog.Backup> latest(Instant time) {
    return backups.stream()
        .filter(each -> !each.ended().isAfter(time))
        .reduce((earlier, later) -> later);
  }

  /** Returns where the first archived segment begins; 0 if there is none. */
  long firstSegment() {
    return archived.isEmpty() ? 0 : archived.firstKey();
  }

  /** Returns where the last archived segment begins; 0 if there is none. */
  long lastSegment() {
    return archived.isEmpty() ? 0 : archived.lastEntry().getValue() - segments.size();
  }

  /** Returns where the archived WAL ends, regardless of gaps. */
  long end() {
    return endFrom(substitutes.keySet().stream().reduce(lastSegment(), Math::max));
  }

  /** Returns the archived file that has the beginning of the segment with this LSN. */
  Optional<String> fileAt(long lsn) {
    return firstMissing(lsn) > lsn
        ? Optional.of(segments.nameAt(lsn))
        : Optional.ofNullable(substitutes.get(segments.floor(lsn)))
            .map(fork -> WalDirectory.segmentAt(fork.timeline(), lsn, segments.size()));
  }

  /**
   * Returns the segment at which a recovery of this backup would stop too early, if there is one.
   */
  public Optional<String> gapAfter(Catalog.Backup backup) {
    long reach = reach(backup);
    return reach < Math.max(end(), backup.end().lsn())
        ? Optional.of(segments.nameAt(reach))
        : Optional.empty();
  }

  /** Returns the LSN up to which the archive has all WAL that follows this backup's begin. */
  long reach(Catalog.Backup backup) {
    return endFrom(backup.begin());
  }

  /** Returns where the unbroken WAL ends that begins with the segment of this LSN. */
  long endFrom(long lsn) {
    long start = firstMissing(lsn);
    Position fork = substitutes.get(start);
    return fork == null ? start : fork.lsn();
  }
}
