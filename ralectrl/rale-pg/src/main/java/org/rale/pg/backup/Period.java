package org.rale.pg.backup;

import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.TimelineHistory;

/**
 * A time in which the database followed one history. It ends with a restore, or with a failover
 * that leaves archived commits behind.
 *
 * @param until its last microsecond; {@link Instant#MAX} if it goes on
 * @param limit the LSN beyond which it is unknown whether the WAL was the database's
 * @param end see {@link TimelineHistory.Restore#formerEnd}
 * @param successor the timeline of the failover that has ended it; otherwise 0
 */
public record Period(
    Lineage lineage, Instant from, Instant until, long limit, long end, long successor) {
  /** The size of the header before a segment's first record. */
  private static final int SEGMENT_HEADER = 40;

  /** How far a listing searches for a commit. A bulk load can write much WAL without one. */
  private static final int LISTED_SEGMENTS = 64;

  /** Times to all of which the database can be restored. */
  public record Range(Instant from, Instant to) {}

  /** Returns a timeline at all times, as with --timeline. */
  public static Period whole(Lineage lineage) {
    return new Period(lineage, Instant.MIN, Instant.MAX, Long.MAX_VALUE, 0, 0);
  }

  /** Returns those that lead to a branch, the earliest first. Together they cover all times. */
  public static List<Period> leadingTo(Lineage branch, Branches branches)
      throws IOException, OperationException {
    List<Period> periods = new ArrayList<>();
    Period open = whole(branch);
    long oldest = branches.archive.timelines().first();
    for (Lineage each = branch; each.timeline() > oldest && each.fork().timeline() > 0; ) {
      Optional<TimelineHistory.Restore> start = branches.restore(each);
      long successor = 0;
      if (start.isEmpty() && branches.beganAtTarget(each)) {
        // The database was restored by hand, some time before its first commit.
        start = Optional.of(new TimelineHistory.Restore(0, branches.inUseBy(each, branch), 0));
      } else if (start.isEmpty()) {
        start = branches.leftBehindBy(each);
        successor = each.timeline();
      }
      long former = start.map(TimelineHistory.Restore::formerTimeline).orElse(0L);
      long limit = former == 0 ? Math.min(open.limit, each.fork().lsn()) : Long.MAX_VALUE;
      long next = former == 0 ? each.fork().timeline() : former;
      if (next >= each.timeline()) {
        break;
      }
      each = branches.archive.lineage(next);
      if (start.isPresent()) {
        Instant at = min(start.get().at(), open.until);
        periods.add(
            0, new Period(open.lineage, at, open.until, open.limit, open.end, open.successor));
        open =
            new Period(
                each,
                Instant.MIN,
                at.minus(1, ChronoUnit.MICROS),
                limit,
                start.get().formerEnd(),
                successor);
      }
    }
    periods.addFirst(open);
    return periods;
  }

  /** Returns the period of a branch through which to reach a time. */
  static Period at(Instant time, Lineage branch, Branches branches)
      throws IOException, OperationException {
    List<Period> periods =
        leadingTo(branch, branches).stream().filter(each -> !time.isAfter(each.until)).toList();
    Period period = periods.getFirst();
    // A failover makes no difference up to the last commit before its fork.
    for (Period next : periods.subList(1, periods.size())) {
      Lineage later = next.lineage;
      long shared =
          Math.min(
              next.limit, Math.min(later.end(), later.wal().forkFrom(period.lineage.wal()).lsn()));
      if (period.successor == 0
          || !time.isBefore(
              branches.events.lastCommit(later, later.firstSegment(), shared).time())) {
        break;
      }
      period = next;
    }
    return period;
  }

  /** Returns the LSN up to which a backup can be recovered. */
  long reach(Catalog.Backup backup) {
    return Math.min(limit, lineage.reach(backup));
  }

  /** Returns the backups that can be recovered exactly as far as this one, the oldest first. */
  List<Catalog.Backup> equivalents(Catalog.Backup backup) {
    long reach = reach(backup);
    return lineage.backups().stream()
        .filter(each -> each.end().lsn() <= reach && reach(each) == reach)
        .toList();
  }

  /**
   * Returns the time up to which the WAL within a backup's reach is known to have all commits.
   *
   * @param last the last commit within that reach
   */
  Instant covered(Catalog.Backup backup, WalEvents.Found last) {
    if (!last.fault().isEmpty()) {
      return last.time();
    }
    if (end > 0 && reach(backup) + SEGMENT_HEADER >= end) {
      return until;
    }
    return equivalents(backup).stream()
        .filter(each -> !each.isMisdated(Instant.now()))
        .map(Catalog.Backup::ended)
        .reduce(last.time(), Period::max);
  }

  /**
   * Returns what can be restored, the earliest first. A gap in the archive begins another range.
   */
  public static List<Range> ranges(List<Period> periods, Branches branches)
      throws IOException, OperationException {
    List<Range> ranges = new ArrayList<>();
    for (Period period : periods) {
      long done = 0;
      for (Catalog.Backup backup : period.lineage.backups()) {
        long reach = backup.end().lsn() <= done ? 0 : period.reach(backup);
        if (reach < backup.end().lsn() || backup.isMisdated(Instant.now())) {
          continue;
        }
        done = reach;
        long searched =
            Math.max(backup.begin(), reach - LISTED_SEGMENTS * period.lineage.segments().size());
        Instant from = max(period.from, backup.ended());
        Instant to =
            min(
                period.until,
                period.covered(
                    backup, branches.events.lastCommit(period.lineage, searched, reach)));
        if (!from.isAfter(to)) {
          boolean adjoins =
              !ranges.isEmpty() && !from.isAfter(ranges.getLast().to().plus(1, ChronoUnit.MICROS));
          ranges.add(new Range(adjoins ? ranges.removeLast().from() : from, to));
        }
      }
    }
    return ranges;
  }

  /** Returns a time as {@code restore --to} accepts it. */
  public static String format(Instant time) {
    return time.toString().replace('T', ' ').replace("Z", " UTC");
  }

  private static Instant min(Instant one, Instant other) {
    return one.isBefore(other) ? one : other;
  }

  private static Instant max(Instant one, Instant other) {
    return one.isAfter(other) ? one : other;
  }
}
