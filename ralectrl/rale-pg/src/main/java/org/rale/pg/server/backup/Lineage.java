package org.rale.pg.server.backup;

import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import org.rale.pg.host.Segments;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.Wal;
import org.rale.postgres.Position;

/** The backups and the archived WAL that lead to one timeline. */
public final class Lineage {
  private final Segments segments;
  private final List<Catalog.Backup> backups;

  /** Where the archived segments begin. */
  private final NavigableSet<Long> archived = new TreeSet<>();

  /** By segment, the last fork in it up to which the archive has an ancestor's file. */
  private final Map<Long, Position> substitutes = new HashMap<>();

  /**
   * @param history the timeline's history file
   * @param all the backups of the database, the oldest first
   * @param names the archived segments of all its timelines
   */
  Lineage(long timeline, String history, List<Catalog.Backup> all, Collection<String> names) {
    Wal wal = new Wal(new Position(timeline, Long.MAX_VALUE), TimelineHistory.parse(history));
    backups =
        all.stream().filter(each -> wal.endOn(each.end().timeline()) >= each.end().lsn()).toList();
    segments = new Segments(wal, all.isEmpty() ? 16 << 20 : all.get(0).segmentSize());
    for (String name : names) {
      long start = segments.startOf(name);
      long ancestor = WalDirectory.timelineOf(name);
      if (segments.nameAt(start).equals(name)) {
        archived.add(start);
      } else if (wal.endOn(ancestor) > start && segments.floor(wal.endOn(ancestor)) == start) {
        substitutes.merge(
            start,
            new Position(ancestor, wal.endOn(ancestor)),
            (one, other) -> one.timeline() > other.timeline() ? one : other);
      }
    }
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
    return archived.isEmpty() ? 0 : archived.first();
  }

  /** Returns where the last archived segment begins; 0 if there is none. */
  long lastSegment() {
    return archived.isEmpty() ? 0 : archived.last();
  }

  /** Returns where the archived WAL ends, regardless of gaps. */
  long end() {
    return endFrom(substitutes.keySet().stream().reduce(lastSegment(), Math::max));
  }

  /** Returns the archived file that has the beginning of the segment with this LSN. */
  Optional<String> fileAt(long lsn) {
    return archived.contains(segments.floor(lsn))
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

  private long endFrom(long lsn) {
    long start = segments.floor(lsn);
    while (archived.contains(start)) {
      start += segments.size();
    }
    Position fork = substitutes.get(start);
    return fork == null ? start : fork.lsn();
  }
}
