package org.rale.pg.server.backup;

import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.rale.pg.host.Segments;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.Wal;
import org.rale.postgres.Position;

/** The backups and the archived WAL that lead to one timeline. */
public final class Lineage {
  private final Segments segments;
  private final List<Catalog.Backup> backups;

  /** Where each unbroken run of archived segments begins, and where it ends. */
  private final NavigableMap<Long, Long> archived = new TreeMap<>();

  /** By segment, the last fork in it up to which the archive has an ancestor's file. */
  private final Map<Long, Position> substitutes = new HashMap<>();

  /**
   * @param history the timeline's history file
   * @param all the backups of the database, the oldest first
   * @param names the archived segments of all its timelines
   */
  Lineage(
      long timeline,
      String history,
      long segmentSize,
      List<Catalog.Backup> all,
      Iterable<String> names) {
    Wal wal = new Wal(new Position(timeline, Long.MAX_VALUE), TimelineHistory.parse(history));
    backups =
        all.stream().filter(each -> wal.endOn(each.end().timeline()) >= each.end().lsn()).toList();
    segments = new Segments(wal, segmentSize);
    Map<Long, Long> forks = new HashMap<>();
    wal.forks().forEach(fork -> forks.putIfAbsent(fork.timeline(), fork.lsn()));
    for (String name : names) {
      long start = segments.startOf(name);
      long ancestor = WalDirectory.timelineOf(name);
      long fork = forks.getOrDefault(ancestor, 0L);
      if (segments.includes(name)) {
        add(start);
      } else if (fork > start && segments.floor(fork) == start) {
        substitutes.merge(
            start,
            new Position(ancestor, fork),
            (one, other) -> one.timeline() > other.timeline() ? one : other);
      }
    }
  }

  private void add(long start) {
    Map.Entry<Long, Long> before = archived.floorEntry(start);
    long end =
        Objects.requireNonNullElse(
            archived.remove(start + segments.size()), start + segments.size());
    archived.merge(
        before != null && before.getValue() >= start ? before.getKey() : start, end, Math::max);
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
    return wal().forks().isEmpty() ? Position.ZERO : wal().forks().get(wal().forks().size() - 1);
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
