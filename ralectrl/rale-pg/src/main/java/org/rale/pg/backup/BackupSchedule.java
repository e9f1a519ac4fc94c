package org.rale.pg.backup;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Age;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Text;
import org.rale.pg.host.WalDirectory;

/**
 * Decides when a backup is due, of which type it is, and what to report of the backups. It is pure.
 */
final class BackupSchedule {
  private static final Duration LOOK_AGAIN = Duration.ofMinutes(1);
  private static final Duration LOOK_AT_LEAST = Duration.ofMinutes(15);
  private static final int PAUSE_PER_LOOK = 30;
  private static final Duration LOOK_SOON = Duration.ofSeconds(20);

  /** A backup that keeps failing must not load the primary all the time. */
  private static final Duration RETRY = Duration.ofMinutes(30);

  private static final Duration OVERDUE = Duration.ofHours(36);

  /** The time that an administrator has to correct a clock: until the next daily backup. */
  private static final Duration AFTER_LEAP = Duration.ofHours(23);

  static final Duration BETWEEN_FULL = Duration.ofDays(7).minusHours(1);

  /**
   * The result of a look at the repository.
   *
   * @param last when the latest backup ended, preferably one with a credible date; {@link
   *     Instant#EPOCH} if there is none, and null if that is unknown
   * @param pause until the next look
   */
  record Findings(@Nullable Instant last, List<Problem> found, Duration pause) {
    static final Findings NONE = new Findings(null, List.of(), Duration.ZERO);

    /**
     * @param lineage that of the first repository
     * @param took how long the look took. A large or distant repository is read less often
     */
    static Findings of(Lineage lineage, List<Problem> found, Duration took, Instant now) {
      Duration least =
          found.stream().allMatch(each -> each.code() == ProblemCode.BACKUP_MISDATED)
              ? LOOK_AGAIN
              : LOOK_SOON;
      Duration share = Collections.min(List.of(took.multipliedBy(PAUSE_PER_LOOK), LOOK_AT_LEAST));
      return new Findings(
          lineage.backups().stream()
              .filter(each -> !each.isMisdated(now))
              .reduce((earlier, later) -> later)
              .or(() -> lineage.latest(Instant.MAX))
              .map(Catalog.Backup::ended)
              .orElse(Instant.EPOCH),
          found,
          Collections.max(List.of(least, share)));
    }

    /**
     * @param backingUp false if the repository could not even be read
     */
    Findings afterFailure(String reason, boolean backingUp) {
      RepositoryError error = new RepositoryError(reason);
      Problem failure =
          Problem.of(
              ProblemCode.BACKUP_FAILED,
              "backups fail (" + error.withoutRemedy() + ")",
              error.remedy().orElse("correct that") + ", and run rale-pg backup take");
      List<Problem> all = new ArrayList<>(List.of(failure));
      found.stream().filter(each -> each.code() != failure.code()).forEach(all::add);
      return new Findings(last, all, backingUp ? RETRY : LOOK_SOON);
    }

    Findings with(Optional<Problem> more) {
      return new Findings(last, Stream.concat(found.stream(), more.stream()).toList(), pause);
    }

    /** A backup that is misdated from the start leaves another one due, and so would the next. */
    Findings after(Catalog.Backup taken, Instant now) {
      return taken.isMisdated(now) ? new Findings(last, found, RETRY) : this;
    }

    List<Problem> problems(BackupPolicy policy, Instant now) {
      List<Problem> problems = new ArrayList<>(found);
      if (found.contains(SiteBackups.NEEDED)) {
        return problems;
      } else if (Instant.EPOCH.equals(last)) {
        problems.add(overdue("there is no backup of this database"));
      } else if (last != null && policy.dailyAt() != null && last.plus(OVERDUE).isBefore(now)) {
        problems.add(
            overdue("the last backup is " + Duration.between(last, now).toHours() + " hours old"));
      }
      return problems;
    }

    private static Problem overdue(String message) {
      return Problem.of(ProblemCode.BACKUP_OVERDUE, message, "run rale-pg backup take");
    }
  }

  private BackupSchedule() {}

  /**
   * Returns the time since which a backup must have begun. A restore can't replay the creation of a
   * tablespace, so a backup must follow that too, in a later second, because pgBackRest rounds its
   * times down.
   *
   * @param lastTablespace when the set of tablespaces changed; {@link Instant#MIN} if it never has
   */
  static Instant neededSince(BackupPolicy policy, Instant lastTablespace, Instant now) {
    Instant scheduled = policy.lastScheduled(now);
    return lastTablespace.isAfter(scheduled) && !lastTablespace.plusSeconds(1).isAfter(now)
        ? lastTablespace
        : scheduled;
  }

  static boolean isDue(BackupPolicy policy, Lineage lineage, Instant neededSince, Instant now) {
    return policy.dailyAt() != null
        && lineage
            .latest(Instant.MAX)
            .filter(each -> !each.began().isBefore(neededSince) && !each.isMisdated(now))
            .isEmpty();
  }

  /** Returns whether the next backup is a full one, as it is once a week and after damage. */
  static boolean isFullDue(Catalog catalog, Instant now) {
    return new Soundness(catalog).hasBrokenBase()
        || isFullByLabel(catalog, now).orElseGet(() -> isWeekOver(catalog, now));
  }

  /**
   * Returns whether the next backup must be a full one, or must not; empty if either type works.
   * pgBackRest needs a label that sorts after all others. A label begins with the date of its full
   * backup, so only one type can follow a backup from the future.
   */
  static Optional<Boolean> isFullByLabel(Catalog catalog, Instant now) {
    Optional<Catalog.Backup> last =
        last(catalog.backups().stream())
            .filter(each -> catalog.belongsTo(each.database().system()));
    return last.isPresent() && misdatedFull(catalog, now).isPresent()
        ? Optional.of(false)
        : last.filter(each -> each.isMisdated(now)).map(each -> true);
  }

  private static boolean isWeekOver(Catalog catalog, Instant now) {
    return catalog
        .currentFullBackups()
        // Otherwise nothing would ever expire where a restore takes place each week.
        .filter(each -> !BackupSeries.isMarked(catalog, each))
        .noneMatch(each -> each.began().plus(BETWEEN_FULL).isAfter(now));
  }

  /**
   * Returns whether the dates of the backups have lately leapt by more than the schedule explains.
   * Either backups were missed, or the clock is ahead and makes them all look old.
   */
  static boolean hasLeapt(Catalog catalog, Instant now) {
    List<Instant> ends = List.copyOf(catalog.ends().values());
    IntPredicate followsGap =
        index -> index > 0 && ends.get(index - 1).plus(OVERDUE).isBefore(ends.get(index));
    return IntStream.range(1, ends.size())
        // Backups that always take so long must still expire.
        .filter(index -> followsGap.test(index) && !followsGap.test(index - 1))
        .anyMatch(index -> Age.of(ends.get(index), now).isWithin(AFTER_LEAP));
  }

  /**
   * Reports a backup from the future, for as long as it hinders the next ones.
   *
   * @param hint how to take a backup
   */
  static Optional<Problem> misdated(Catalog catalog, String hint, Instant now) {
    Optional<Catalog.Backup> full = misdatedFull(catalog, now);
    if (full.isPresent()) {
      return Optional.of(
          Problem.of(
              ProblemCode.BACKUP_MISDATED,
              "the backup %s is dated in the future, and pgBackRest takes no full backup before that date"
                  .formatted(full.get().label()),
              RepositoryError.AFTER_WRONG_CLOCK));
    }
    return last(catalog.backups().stream())
        .filter(each -> each.isMisdated(now))
        .map(each ->
            Problem.of(
                ProblemCode.BACKUP_MISDATED,
                "the backup " + each.label() + " is dated in the future",
                "check the clocks, and " + hint));
  }

  private static Optional<Catalog.Backup> misdatedFull(Catalog catalog, Instant now) {
    return last(catalog.backups().stream().filter(each -> each.type().equals("full")))
        .filter(each -> Age.of(each.began(), now).isInFuture());
  }

  private static Optional<Catalog.Backup> last(Stream<Catalog.Backup> backups) {
    return backups.reduce((earlier, later) -> later);
  }

  /**
   * Returns what keeps the last backup of a repository from being restored to the present.
   *
   * @param archived the file that PostgreSQL had archived last before the repository was read
   * @param hint how a gap is closed
   */
  static List<Problem> faults(Catalog catalog, Lineage lineage, String archived, String hint) {
    List<Problem> faults = new ArrayList<>();
    Optional<Catalog.Backup> latest = lineage.latest(Instant.MAX);
    if (latest.isEmpty()) {
      return faults;
    }
    Catalog.Backup backup = latest.get();
    String lacks = "the last backup can't be restored to the present, because the archive lacks ";
    Optional<String> gap = gap(lineage, backup, archived);
    if (gap.isPresent()) {
      faults.add(Problem.of(ProblemCode.ARCHIVE_GAP, lacks + gap.get(), hint));
    } else if (isOfTimeline(archived, lineage)
        && lineage.segments().startOf(archived) > lineage.lastSegment()) {
      faults.add(
          Problem.of(
              ProblemCode.ARCHIVE_GAP,
              lacks + archived + ", for which archive_command has reported success",
              "check that command and archive-push-queue-max, and " + hint));
    }
    if (backup.damaged()) {
      faults.add(damage(backup, catalog, lineage));
    }
    return faults;
  }

  /** Returns the first segment after a backup that is missing, although a later one has arrived. */
  static Optional<String> gap(Lineage lineage, Catalog.Backup backup, String archived) {
    // With archive-async, the segments that are still under way arrive in any order.
    return lineage
        .gapAfter(backup)
        .filter(name -> !isOfTimeline(archived, lineage) || name.compareTo(archived) <= 0);
  }

  private static boolean isOfTimeline(String file, Lineage lineage) {
    return WalDirectory.isSegment(file) && WalDirectory.timelineOf(file) == lineage.timeline();
  }

  /** Describes a backup with corrupt pages, and what is kept because of it. */
  static Problem damage(Catalog.Backup backup, Catalog catalog, Lineage lineage) {
    String message =
        "the backup " + backup.label() + " is damaged, because the database has corrupt pages";
    String hint = "repair or restore the database, and run rale-pg backup take --full";
    Optional<String> sound = Retention.lastSound(catalog, lineage);
    if (sound.isEmpty()) {
      return Problem.of(ProblemCode.BACKUP_DAMAGED, message + ", and no backup is sound", hint);
    }
    long begin =
        lineage.backups().stream()
            .filter(each -> each.label().compareTo(sound.get()) >= 0)
            .findFirst()
            .orElse(backup)
            .begin();
    String wal = Text.size(Math.max(0, lineage.lastSegment() + lineage.segments().size() - begin));
    return Problem.of(
        ProblemCode.BACKUP_DAMAGED,
        "%s; the last sound one, %s, is kept with all later WAL, which has grown to %s"
            .formatted(message, sound.get(), wal),
        hint + "; to give up the sound backup, run rale-pg backup expire");
  }
}
