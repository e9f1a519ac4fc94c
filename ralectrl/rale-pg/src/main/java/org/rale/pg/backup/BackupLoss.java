package org.rale.pg.backup;

import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.rale.agentkeys.Age;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;

/**
 * The ways in which a repository can cease to have the backups that this cluster took (B-04). The
 * report outlasts the agent's own replacement, until another backup follows. It is pure.
 */
enum BackupLoss {
  DAMAGED,
  VANISHED,
  FOREIGN;

  /** The allowance for the clocks of two servers, and for the time until a demoted one notices. */
  private static final Duration FORK_TOLERANCE = Duration.ofMinutes(5);

  private static final String TAKE = ", and run rale-pg backup take";

  /**
   * Returns what the first repository shows at present, apart from damage.
   *
   * @param recorded when the last backup ended according to the store, in epoch seconds
   * @param forked when the primary's timeline began; {@link Instant#MAX} for the first
   */
  static Optional<BackupLoss> find(
      Catalog catalog, Lineage lineage, long recorded, Instant forked, Instant now) {
    Instant own = lineage.latest(Instant.MAX).map(Catalog.Backup::ended).orElse(Instant.MIN);
    // A failover or a restore leaves backups behind too, but only earlier ones of lower timelines.
    boolean foreign =
        catalog.backups().stream()
            .filter(each -> catalog.current().equals(Optional.of(each.database())))
            .filter(each -> each.ended().isAfter(own) && !each.isMisdated(now))
            .filter(each -> !lineage.backups().contains(each))
            .anyMatch(each ->
                each.end().timeline() > lineage.timeline()
                    || each.began().minus(FORK_TOLERANCE).isAfter(forked));
    if (foreign) {
      return Optional.of(FOREIGN);
    }
    // A backup from the future is deleted by hand, as the hint says.
    boolean vanished =
        recorded > 0
            && !Age.ofEpochSecond(recorded, now).isInFuture()
            && catalog.ends().values().stream().allMatch(end -> end.getEpochSecond() < recorded);
    return vanished ? Optional.of(VANISHED) : Optional.empty();
  }

  /**
   * Returns the warnings about the first repository.
   *
   * @param present see {@link #find}
   */
  static List<Problem> report(Catalog catalog, Optional<BackupLoss> present, Instant now) {
    Soundness soundness = new Soundness(catalog);
    String latest = catalog.ends().isEmpty() ? "" : catalog.ends().lastKey();
    Optional<Problem> damage = soundness.news().map(label -> damage(soundness, label, latest, now));
    Optional<Problem> loss =
        present
            .map(each -> each.problem(""))
            .or(() ->
                named(catalog.annotation(latest, Soundness.REPLACES))
                    // pgBackRest forgets a backup without a manifest, and its notes with it.
                    .filter(each -> each != DAMAGED || damage.isEmpty())
                    .map(each -> each.problem(", and the backup " + latest + " was taken since")));
    return List.of(loss, damage).stream().flatMap(Optional::stream).toList();
  }

  private static Problem damage(Soundness soundness, String label, String latest, Instant now) {
    String consequence =
        soundness.holdsBack(now)
            ? "; its predecessor was damaged too, so the agent now takes only one backup a week"
            : soundness.isBroken(latest)
                ? "; the last backup can't be restored"
                : "; the backup " + latest + " does not depend on it";
    return Problem.of(
        ProblemCode.BACKUP_DAMAGED,
        "the backup %s is damaged in the repository (%s)%s"
            .formatted(label, soundness.damage(label).orElseThrow(), consequence),
        DAMAGED.hint());
  }

  private static Optional<BackupLoss> named(String word) {
    return Arrays.stream(values()).filter(each -> each.word().equals(word)).findFirst();
  }

  /** Returns its name in the {@link BackupNotes}. It is stored. */
  String word() {
    return name().toLowerCase(Locale.ROOT);
  }

  private Problem problem(String consequence) {
    String message =
        switch (this) {
          case DAMAGED -> "a backup was found damaged in the repository";
          case VANISHED -> "the last backup has vanished from the repository";
          case FOREIGN ->
              "the stanza has received a backup of another history, such as that of a restored"
                  + " copy, whose expiry deletes this cluster's backups";
        };
    return Problem.of(ProblemCode.BACKUP_DAMAGED, message + consequence, hint());
  }

  private String hint() {
    return switch (this) {
      case DAMAGED -> "check the repository's storage" + TAKE;
      case VANISHED ->
          "find out what has deleted it, or whether the right storage is mounted" + TAKE;
      case FOREIGN -> "give the other cluster its own stanza with backup enable --stanza" + TAKE;
    };
  }
}
