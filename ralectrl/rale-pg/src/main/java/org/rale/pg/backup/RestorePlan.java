package org.rale.pg.backup;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.rale.agentkeys.Position;
import org.rale.pg.host.OperationException;

/**
 * The history and the backups that a restore uses, and where it stops. The choice depends only on
 * its arguments.
 *
 * @param backups those that lead to the target, in the order in which to try them
 * @param floor the end of the latest of them. An earlier one is replayed at least that far, even if
 *     no commit follows
 * @param lastCommit the last commit within their reach, if there is known to be one
 */
record RestorePlan(
    Period period,
    Instant target,
    List<Catalog.Backup> backups,
    long floor,
    Stop stop,
    Optional<WalEvents.Event> lastCommit) {
  /**
   * What an administrator has asked for.
   *
   * @param time {@link Instant#MAX} for the end of the archive
   * @param label of the backup; empty for the latest that will do
   * @param timeline 0 for the timeline that was in use at that time
   */
  record Target(Instant time, String label, long timeline) {
    boolean isLatest() {
      return time.equals(Instant.MAX);
    }

    boolean admits(Catalog.Backup backup) {
      return !backup.ended().isAfter(time) && (label.isEmpty() || label.equals(backup.label()));
    }
  }

  /** Where the recovery ends. */
  sealed interface Stop {
    /** At the end of the archive. */
    record AtEnd() implements Stop {}

    /** Before the first later commit. Without one, the recovery fails. */
    record AtTime(Instant time) implements Stop {}

    /** After this commit. */
    record After(WalEvents.Event commit) implements Stop {}

    /** Where a backup has ended, which need not be the one that is recovered. */
    record AtBackup(long end) implements Stop {}

    /** Returns whether the position of the stop is known beforehand. */
    default boolean isExact() {
      return switch (this) {
        case After _, AtBackup _ -> true;
        case AtEnd _, AtTime _ -> false;
      };
    }

    /** Returns the later of a commit and the end of a backup. */
    static Stop including(Optional<WalEvents.Event> commit, long backupEnd) {
      return commit
          .filter(each -> each.lsn() >= backupEnd)
          .<Stop>map(After::new)
          .orElse(new AtBackup(backupEnd));
    }
  }

  Lineage lineage() {
    return period.lineage();
  }

  /** Returns an LSN that every recovery by this plan must reach. */
  long required() {
    return switch (stop) {
      case Stop.AtTime _ -> floor;
      case Stop.AtEnd _, Stop.After _, Stop.AtBackup _ ->
          Math.max(floor, lastCommit.map(commit -> commit.lsn() + 1).orElse(0L));
    };
  }

  /**
   * Fails unless a recovery has followed this history, and has all its archived commits up to the
   * target.
   *
   * @param ended the timeline and the end of the last record that PostgreSQL has replayed
   * @param asked differs from {@link #stop} if a recovery is repeated to avoid a DROP DATABASE
   */
  void requireReached(Position ended, Stop asked, WalEvents events, String hint)
      throws IOException, OperationException {
    Lineage lineage = lineage();
    String fault;
    if (lineage.wal().endOn(ended.timeline()) < ended.lsn()) {
      fault = "outside the history of timeline " + lineage.timeline();
    } else if (asked instanceof Stop.AtEnd && ended.lsn() <= lineage.lastSegment()) {
      // PostgreSQL takes a segment that it can't fetch for the end of the archive.
      fault = "before the end of the archive";
    } else if (ended.lsn() < required()) {
      fault = "before the target";
    } else {
      // Only the next commit counts. A later one with an earlier time was still under way at the
      // target.
      Optional<WalEvents.Event> next =
          events.firstCommit(lineage, ended.lsn(), Math.min(period.limit(), lineage.end()));
      if (next.isEmpty() || next.get().time().isAfter(target)) {
        return;
      }
      fault = "without the archived commit of " + Period.format(next.get().time());
    }
    throw new OperationException(
        "the recovery stopped at %s on timeline %d, %s"
            .formatted(Position.format(ended.lsn()), ended.timeline(), fault),
        hint);
  }

  /** Returns a warning for each failover whose lost commits make a difference at the target. */
  List<String> otherHistories(Branches branches) throws IOException, OperationException {
    List<String> warnings = new ArrayList<>();
    if (period.successor() > 0
        && hasMore(lineage(), branches.archive.lineage(period.successor()), branches.events)) {
      warnings.add(
          "at the target the database was on timeline %d, where a later failover has left commits behind; the result has them, and --timeline %d would omit them"
              .formatted(lineage().timeline(), period.successor()));
    }
    for (Lineage each : branches.overtaken()) {
      if (hasMore(each, lineage(), branches.events)) {
        warnings.add(
            "a promotion has left commits behind on %s, which only --timeline or a time before that promotion restores"
                .formatted(branches.describe(each)));
      }
    }
    return warnings;
  }

  /** Returns whether one history has a commit up to the target that another lacks. */
  private boolean hasMore(Lineage one, Lineage other, WalEvents events)
      throws IOException, OperationException {
    return events
        .firstCommit(one, one.wal().forkFrom(other.wal()).lsn(), one.end())
        .filter(commit -> !commit.time().isAfter(target))
        .isPresent();
  }

  /** Returns this plan with those of the named backups that still exist. */
  RestorePlan withBackups(List<String> labels) {
    return new RestorePlan(
        period,
        target,
        labels.stream()
            .flatMap(
                label -> lineage().backups().stream().filter(each -> each.label().equals(label)))
            .toList(),
        floor,
        stop,
        lastCommit);
  }

  /**
   * Returns the backups on any timeline that the target admits, the latest first, and only of that
   * one's database.
   *
   * @param catalog it has at least one backup
   * @param version the major version of the local programs
   */
  static List<Catalog.Backup> admitted(Target target, Catalog catalog, int version)
      throws OperationException {
    List<Catalog.Backup> backups =
        catalog.backups().reversed().stream().filter(target::admits).toList();
    if (backups.isEmpty()) {
      throw new OperationException(
          (target.label().isEmpty()
              ? "the earliest time that this repository can restore is "
                  + catalog.backups().getFirst().ended()
              : "there is no backup "
                  + target.label()
                  + (target.isLatest() ? "" : " that ended before the target")),
          "see rale-pg backup list");
    }
    Catalog.Database database = backups.getFirst().database();
    if (!database.version().equals(Integer.toString(version))) {
      throw new OperationException(
          "the backup %s is of PostgreSQL %s, but this server has %s"
              .formatted(backups.getFirst().label(), database.version(), version),
          "restore it on a cluster that was set up with that version, or open it with --into and"
              + " --bin-directory");
    }
    return backups.stream().filter(each -> each.database().equals(database)).toList();
  }

  /**
   * @throws OperationException if the target is ambiguous, or can't be reached
   */
  static RestorePlan choose(Target target, Branches branches)
      throws IOException, OperationException {
    List<Period> periods = periodsAt(target.time(), branches);
    if (target.timeline() == 0) {
      return within(common(periods, target.time(), branches), target, branches);
    }
    for (Period period : periods) {
      if (period.lineage().timeline() == target.timeline() && period.limit() == Long.MAX_VALUE) {
        return within(period, target, branches);
      }
    }
    return within(Period.whole(branches.archive.lineage(target.timeline())), target, branches);
  }

  /**
   * Plans for the end of a timeline or, if its WAL has a gap or ends in damage, for the last commit
   * before that.
   */
  static RestorePlan asFarAsPossible(Target end, Branches branches)
      throws IOException, OperationException {
    try {
      return choose(end, branches);
    } catch (OperationException refusal) {
      Lineage lineage = branches.archive.lineage(end.timeline());
      Catalog.Backup backup =
          lineage.backups().stream()
              .filter(each -> each.end().lsn() <= lineage.reach(each))
              .reduce((earlier, later) -> later)
              .orElseThrow(() -> refusal);
      WalEvents.Found last =
          branches.events.lastCommit(lineage, backup.begin(), lineage.reach(backup));
      long floor = backup.end().lsn();
      return new RestorePlan(
          Period.whole(lineage),
          last.time(),
          List.of(backup),
          floor,
          Stop.including(last.last(), floor),
          last.last());
    }
  }

  /**
   * Chooses the one backup to verify. A named one may be on a timeline that a restore has
   * abandoned.
   */
  static RestorePlan toVerify(String label, Branches branches, Catalog.Backup latest)
      throws IOException, OperationException {
    List<Period> periods = periodsAt(Instant.MAX, branches);
    Lineage lineage;
    if (label.isEmpty()) {
      lineage = common(periods, Instant.MAX, branches).lineage();
    } else {
      periods.addAll(periodsAt(latest.began(), branches));
      lineage =
          periods.stream()
              .map(Period::lineage)
              .filter(each -> each.backups().contains(latest))
              .findFirst()
              .orElse(branches.archive.lineage(latest.end().timeline()));
    }
    String chosen = label.isEmpty() ? lineage.latest(Instant.MAX).orElse(latest).label() : label;
    return within(Period.whole(lineage), new Target(Instant.MAX, chosen, 0), branches);
  }

  private static List<Period> periodsAt(Instant time, Branches branches)
      throws IOException, OperationException {
    List<Period> periods = new ArrayList<>();
    for (Lineage branch : branches.candidates()) {
      periods.add(Period.at(time, branch, branches));
    }
    return periods;
  }

  /** Branches don't compete for a time before they part. */
  private static Period common(List<Period> periods, Instant time, Branches branches)
      throws IOException, OperationException {
    Period first = periods.getFirst();
    Lineage lineage = first.lineage();
    long shared =
        periods.stream()
            .mapToLong(
                each -> Math.min(each.limit(), each.lineage().wal().forkFrom(lineage.wal()).lsn()))
            .min()
            .orElseThrow();
    if (periods.size() == 1
        || shared == Long.MAX_VALUE
        || !time.isAfter(
            branches
                .events
                .lastCommit(lineage, lineage.firstSegment(), Math.min(shared, lineage.end()))
                .time())) {
      return first;
    }
    Set<String> described = new TreeSet<>();
    for (int index = 0; index < periods.size(); index++) {
      // After a restore, the branch had another timeline at that time, unless that is unknown.
      Period period = periods.get(index);
      described.add(
          branches.describe(
              period.limit() == Long.MAX_VALUE
                  ? period.lineage()
                  : branches.candidates().get(index)));
    }
    throw new OperationException(
        "the archive has %d branches, so choose one with --timeline (see also rale-pg backup list): %s"
            .formatted(described.size(), String.join("; ", described)));
  }

  private static RestorePlan within(Period period, Target target, Branches branches)
      throws IOException, OperationException {
    Lineage lineage = period.lineage();
    Catalog.Backup latest =
        lineage.backups().stream()
            .filter(each -> target.admits(each) && each.end().lsn() <= period.limit())
            .reduce((earlier, later) -> later)
            .orElseThrow(() ->
                new OperationException(
                    "no such backup leads to timeline " + lineage.timeline(),
                    "see rale-pg backup list, and choose another with --timeline"));
    if (target.timeline() == 0
        && target.label().isEmpty()
        && branches.mayBeOfDrill(latest, lineage)) {
      throw new OperationException(
          "at the target this repository has only timeline %d, which was written while both sites wrote, as in a drill"
              .formatted(lineage.timeline()),
          "if its writes were real, add --timeline " + lineage.timeline());
    }
    long reach = period.reach(latest);
    WalEvents.Found last = branches.events.lastCommit(lineage, latest.begin(), reach);
    Instant covered = reach < latest.end().lsn() ? Instant.MIN : period.covered(latest, last);
    Optional<String> gap = lineage.gapAfter(latest);
    Stop atLastCommit = Stop.including(last.last(), latest.end().lsn());
    Stop stop;
    if (target.isLatest() && gap.isEmpty() && last.fault().isEmpty()) {
      // Without a segment of this timeline, PostgreSQL would follow its parent beyond the fork.
      stop = reach > lineage.fork().lsn() ? new Stop.AtEnd() : atLastCommit;
    } else if (!target.time().isAfter(covered)) {
      stop = target.time().isBefore(last.time()) ? new Stop.AtTime(target.time()) : atLastCommit;
    } else {
      String cause =
          reach == period.limit()
              ? "a restore has left timeline %1$d before the target, and only --timeline %1$d follows it further"
                  .formatted(lineage.timeline())
              : gap.map(segment ->
                      "the archive lacks the WAL segment %s, which follows the backup %s"
                          .formatted(segment, latest.label()))
                  .orElse(
                      last.fault().isEmpty()
                          ? "the archive has no commit after the target, so it may lack some before"
                              + " it"
                          : last.fault());
      throw new OperationException(
          cause,
          covered.isBefore(latest.ended())
              ? "rale-pg backup list shows what can be restored"
              : "the nearest earlier target is --to '%s' --timeline %d"
                  .formatted(Period.format(covered), lineage.timeline()));
    }
    List<Catalog.Backup> backups =
        new ArrayList<>(
            period.equivalents(latest).reversed().stream().filter(target::admits).toList());
    Soundness soundness = new Soundness(branches.archive.catalog());
    backups.sort(
        Comparator.comparing((Catalog.Backup each) -> soundness.isBroken(each.label()))
            .thenComparing(Catalog.Backup::damaged));
    if (last.last().isEmpty()) {
      last = branches.events.lastCommit(lineage, backups.getFirst().begin(), latest.begin());
    }
    return new RestorePlan(period, target.time(), backups, latest.end().lsn(), stop, last.last());
  }
}
