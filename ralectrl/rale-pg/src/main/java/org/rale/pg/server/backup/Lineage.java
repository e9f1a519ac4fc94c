package org.rale.pg.server.backup;

import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import org.rale.pg.host.Segments;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.rules.Wal;
import org.rale.postgres.Position;

/** The backups and the archived WAL that lead to one timeline. */
public final class Lineage {
  private final Segments segments;
  private final List<Catalog.Backup> backups;

  /** Where the archived segments begin. */
  private final NavigableSet<Long> archived = new TreeSet<>();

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
      if (segments.nameAt(segments.startOf(name)).equals(name)) {
        archived.add(segments.startOf(name));
      }
    }
  }

  public long timeline() {
    return segments.wal().end().timeline();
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

  /** Returns where the last archived segment begins; 0 if there is none. */
  long lastSegment() {
    return archived.isEmpty() ? 0 : archived.last();
  }

  /**
   * Returns the segment at which a recovery of this backup would stop too early, if there is one.
   */
  public Optional<String> gapAfter(Catalog.Backup backup) {
    long missing = firstMissing(backup);
    return missing < Math.max(lastSegment(), backup.end().lsn())
        ? Optional.of(segments.nameAt(missing))
        : Optional.empty();
  }

  /**
   * Returns the last segment that a recovery of this backup reaches; empty if it can't become
   * consistent.
   */
  Optional<String> reach(Catalog.Backup backup) {
    long missing = firstMissing(backup);
    return missing < backup.end().lsn()
        ? Optional.empty()
        : Optional.of(segments.nameAt(missing - segments.size()));
  }

  private long firstMissing(Catalog.Backup backup) {
    long start = segments.floor(backup.begin());
    while (archived.contains(start)) {
      start += segments.size();
    }
    return start;
  }
}
