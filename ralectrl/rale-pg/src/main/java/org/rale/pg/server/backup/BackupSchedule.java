package org.rale.pg.server.backup;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.postgres.BackupPolicy;
import org.rale.postgres.Problem;
import org.rale.postgres.ProblemCode;

/**
 * Decides when a backup is due, of which type it is, and what to report of the backups. It is pure.
 */
final class BackupSchedule {
  private static final Duration LOOK_AGAIN = Duration.ofMinutes(15);
  private static final Duration LOOK_SOON = Duration.ofSeconds(20);

  /** A backup that keeps failing must not load the primary all the time. */
  private static final Duration RETRY = Duration.ofMinutes(30);

  private static final Duration OVERDUE = Duration.ofHours(36);
  private static final Duration BETWEEN_FULL = Duration.ofDays(7).minusHours(1);

  /**
   * The result of a look at the repository.
   *
   * @param last when the latest backup ended; {@link Instant#EPOCH} if there is none, and null if
   *     that is unknown
   * @param pause until the next look
   */
  record Findings(@Nullable Instant last, Optional<Problem> problem, Duration pause) {
    static final Findings NONE = new Findings(null, Optional.empty(), Duration.ZERO);

    static Findings of(Lineage lineage) {
      Optional<Catalog.Backup> latest = lineage.latest(Instant.MAX);
      Optional<Problem> gap = latest.flatMap(lineage::gapAfter).map(Findings::gapAt);
      return new Findings(
          latest.map(Catalog.Backup::ended).orElse(Instant.EPOCH),
          gap,
          gap.isEmpty() ? LOOK_AGAIN : LOOK_SOON);
    }

    private static Problem gapAt(String segment) {
      return Problem.of(
          ProblemCode.ARCHIVE_GAP,
          "the last backup can't be restored to the present, because the archive lacks " + segment,
          "run rale-pg backup take");
    }

    /**
     * @param backingUp false if the repository could not even be read
     */
    Findings afterFailure(String reason, boolean backingUp) {
      Problem failure =
          Problem.of(
              ProblemCode.BACKUP_FAILED,
              "backups fail (" + reason + ")",
              "correct that, and run rale-pg backup take");
      return new Findings(last, Optional.of(failure), backingUp ? RETRY : LOOK_SOON);
    }

    List<Problem> problems(BackupPolicy policy, Instant now) {
      List<Problem> problems = new ArrayList<>(problem.stream().toList());
      if (Instant.EPOCH.equals(last)) {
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
   * @param lastTablespace when the set of tablespaces changed; {@link Instant#MIN} if there are
   *     none
   */
  static Instant neededSince(BackupPolicy policy, Instant lastTablespace, Instant now) {
    Instant scheduled = policy.lastScheduled(now);
    return lastTablespace.isAfter(scheduled) && !lastTablespace.plusSeconds(1).isAfter(now)
        ? lastTablespace
        : scheduled;
  }

  static boolean isDue(BackupPolicy policy, Lineage lineage, Instant neededSince) {
    return policy.dailyAt() != null
        && lineage
            .latest(Instant.MAX)
            .filter(each -> !each.began().isBefore(neededSince))
            .isEmpty();
  }

  /**
   * Returns the options for a backup's type and for what expires after it. It is a full one once a
   * week.
   */
  static List<String> options(Catalog catalog, boolean full, long keep, Instant now) {
    boolean hasRecentFull =
        catalog.backups().stream()
            .filter(
                each -> each.type().equals("full") && catalog.belongsTo(each.database().system()))
            .anyMatch(each -> each.began().plus(BETWEEN_FULL).isAfter(now));
    String type = "--type=" + (hasRecentFull && !full ? "diff" : "full");
    return keep > 0 ? List.of(type, "--repo1-retention-full=" + keep) : List.of(type);
  }
}
