package org.rale.pg.backup;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.rale.agentkeys.BackupHold;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.SiteSplit;
import org.rale.agentkeys.TypedOrder.PlanExpiry.After;
import org.rale.agentkeys.diagnosis.SiteSummary;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;

/**
 * Takes a backup, and deletes those that have expired. The orders and the timer both use it.
 *
 * @param warn gets the warnings of pgBackRest, and those about damage
 */
record BackupRun(
    Host host,
    Repository repository,
    BackupPolicy policy,
    ClusterState cluster,
    Consumer<String> warn) {
  private static final int MAX_LABELS = 500;

  private static final String ON_PROBATION =
      "the other site has not been demoted, so this site's writes may yet be given up";

  /** A backup up to this size is read at once, if that is quick. The timer reads all others. */
  private static final long SMALL_BYTES = 1L << 30;

  private static final long QUICK_SECONDS = 10;

  /** Why a backup is taken. */
  enum Occasion {
    /** Nobody has seen a plan of what will be deleted. */
    SCHEDULE,
    /** Like {@link #SCHEDULE}, for the full backup that follows the promotion of a site. */
    SITE_PROMOTED,
    /** In addition to the schedule, after a gap in the archive. It makes nothing expire (B-03). */
    ARCHIVE_GAP,
    REQUEST,
    REQUEST_FOR_FULL;

    boolean isRequested() {
      return this == REQUEST || this == REQUEST_FOR_FULL;
    }
  }

  /** Returns the retention in force and what it will delete, as sentences. It changes nothing. */
  List<String> plan(After after) throws IOException, OperationException {
    Catalog catalog = repository.catalog();
    Retention retention = repository.retention(policy.keep());
    Instant now = Instant.now();
    // After an interrupted upgrade, the stanza may not know the new version yet.
    String version = Integer.toString(host.version());
    boolean upgraded =
        after != After.NO_BACKUP
            && catalog.current().filter(each -> !each.version().equals(version)).isPresent();
    BackupSeries series =
        series(catalog)
            .after(upgraded ? After.UPGRADE : after, BackupSchedule.isFullDue(catalog, now), now);
    int brokenKept = after == After.NO_BACKUP ? 0 : Expiry.BROKEN_KEPT;
    List<String> expired =
        Expiry.of(retention, series, new Soundness(catalog).broken(), brokenKept, now).deleted();
    if (after == After.NO_BACKUP) {
      return List.of(retention.describe(), "Delete " + names(expired) + ".");
    } else if (!retention.automatic()) {
      return List.of("Delete no backup, because pgBackRest's option expire-auto is off.");
    } else if (isOnProbation(catalog)) {
      return List.of("Delete no backup, because " + ON_PROBATION + ".");
    }
    return List.of(
        retention.describe()
            + (series.spared().findAny().isEmpty()
                ? ""
                : " Also keep the way back from a restore or an upgrade, at least until two full"
                    + " backups follow it."),
        expired.isEmpty()
            ? "No backup will expire after the next one."
            : "After the next backup, delete " + names(expired) + ".");
  }

  /** Waits for the end of any backup that this agent is taking. */
  static void awaitOthers(Repository repository) throws IOException, OperationException {
    BackupLock.acquire(repository, progress -> {});
    BackupLock.release(repository);
  }

  /**
   * Backs up the primary: in full once a week, and otherwise what differs from the last full
   * backup. Nothing is deleted before the result is known.
   *
   * @param loss what the agent has found before a backup of its own
   */
  Catalog.Backup take(Occasion occasion, Optional<BackupLoss> loss, Consumer<String> progress)
      throws IOException, OperationException {
    BackupLock.acquire(repository, progress);
    try {
      // A retention that is not understood fails before the work is done.
      Retention retention = repository.retention(policy.keep());
      Catalog.Backup backup = backUp(occasion, loss, progress);
      examine(backup, progress);
      expireAfter(backup, occasion, retention);
      return backup;
    } finally {
      BackupLock.release(repository);
    }
  }

  private Catalog.Backup backUp(
      Occasion occasion, Optional<BackupLoss> loss, Consumer<String> progress)
      throws IOException, OperationException {
    Soundness known = new Soundness(notedCatalog());
    boolean full =
        isFull(occasion, known.catalog()) || !new BackupAudit(repository, warn).hasSoundBase();
    Catalog before = repository.catalog();
    Soundness soundness = new Soundness(before);
    if (!occasion.isRequested()
        && occasion != Occasion.SITE_PROMOTED
        && soundness.holdsBack(Instant.now())) {
      throw new OperationException("each new full backup is damaged in the repository");
    }
    Map<String, String> notes = new TreeMap<>();
    notes.put(
        Soundness.KEEP,
        occasion == Occasion.ARCHIVE_GAP ? Soundness.NO_EXPIRY : Long.toString(policy.keep()));
    // A request may come from the administrator's own timer, whose output nobody reads.
    boolean unheard = !occasion.isRequested() || !known.hasBrokenBase();
    loss.or(() -> Optional.of(BackupLoss.DAMAGED).filter(_ -> unheard && soundness.hasBrokenBase()))
        .ifPresent(found -> notes.put(Soundness.REPLACES, found.word()));
    Map<String, String> annotations = annotations(occasion);
    annotations.putAll(notes);
    repository.backUp(full, annotations, progress, warn);
    Catalog catalog = repository.catalog();
    Catalog.Backup backup =
        catalog.backups().stream()
            .filter(each -> !before.backups().contains(each))
            .reduce((earlier, later) -> later)
            .orElseThrow(() ->
                new OperationException(
                    "the repository does not list the new backup",
                    "rale-pg needs pgBackRest 2.38 or later"));
    if (!new Soundness(catalog).isOwn(backup.label())) {
      new BackupNotes(repository).put(backup.label(), notes);
    }
    return backup;
  }

  private void examine(Catalog.Backup backup, Consumer<String> progress)
      throws IOException, OperationException {
    progress.accept("checking the backups");
    BackupAudit audit = new BackupAudit(repository, warn);
    audit.checkOthers(repository.catalog(), backup);
    if (backup.bytes() <= SMALL_BYTES
        && isReading()
        && new Soundness(repository.catalog()).awaited().contains(backup.label())) {
      try {
        audit.read(backup.label(), QUICK_SECONDS);
      } catch (OperationException e) {
        repository.requireNotCancelled();
        host.log().debug("the backup %s is read later: %s".formatted(backup.label(), e.text()));
      }
    }
  }

  /** The timer waits while there is an order, so it may not have noted a failed restore yet. */
  private Catalog notedCatalog() throws IOException, OperationException {
    return new BackupAudit(repository, warn).noteFailedRestores(repository.catalog(), cluster);
  }

  private boolean isReading() throws IOException, OperationException {
    return BackupAudit.whyUnread(repository, policy).isEmpty();
  }

  /**
   * Completes the expiry that the latest backup has left until a full one was read. A number of
   * backups that was chosen since then applies only after the next backup, as its plan has said.
   */
  void expireAfterReading() throws IOException, OperationException {
    BackupLock.acquire(repository, progress -> {});
    try {
      Catalog catalog = repository.catalog();
      Optional<Catalog.Backup> latest =
          catalog.backups().stream()
              .reduce((earlier, later) -> later)
              .filter(each ->
                  catalog
                      .annotation(each.label(), Soundness.KEEP)
                      .equals(Long.toString(policy.keep())));
      if (latest.isPresent()) {
        expireAfter(latest.get(), Occasion.SCHEDULE, repository.retention(policy.keep()));
      }
    } finally {
      BackupLock.release(repository);
    }
  }

  private void expireAfter(Catalog.Backup backup, Occasion occasion, Retention retention)
      throws IOException, OperationException {
    Catalog catalog = notedCatalog();
    Optional<String> sound = Optional.empty();
    if (backup.damaged()) {
      Lineage lineage = BackupTimer.lineage(host, repository, catalog, backup.end().timeline());
      sound = Retention.lastSound(catalog, lineage);
      warn.accept(BackupSchedule.damage(backup, catalog, lineage).text());
    }
    BackupPolicy latest = new KnownSchedule(host).recorded();
    if (!retention.automatic()) {
      return;
    } else if (!occasion.isRequested() && latest != null && latest.keep() != policy.keep()) {
      // A backup can take hours, and backup enable does not wait for it.
      host.log().info("no backup expires until the next one, because --keep has just changed");
      return;
    } else if (isHeld()) {
      warn.accept(BackupHold.CONSEQUENCE + ": see rale-pg check");
      return;
    }
    if (occasion == Occasion.ARCHIVE_GAP) {
      return;
    } else if (isOnProbation(catalog)) {
      warn.accept("no backup expires, because " + ON_PROBATION + ": see operate/BACKUP.md");
      return;
    }
    if (!occasion.isRequested() && BackupSchedule.hasLeapt(catalog, Instant.now())) {
      warn.accept(
          "no backup expires today, because backups were missed or the clock has jumped ahead:"
              + " check the clock; to make room now, run rale-pg backup expire");
      return;
    }
    apply(
        Expiry.afterBackup(
            retention, series(catalog), new Soundness(catalog), isReading(), sound, Instant.now()),
        backup.damaged());
  }

  private Map<String, String> annotations(Occasion occasion) {
    Map<String, String> annotations = new TreeMap<>();
    if (occasion == Occasion.ARCHIVE_GAP) {
      annotations.putAll(BackupSeries.AFTER_GAP);
    }
    if (bothWrite()) {
      annotations.putAll(GivenUp.BOTH_WRITE);
    }
    return annotations;
  }

  /** Returns whether this site was promoted last, beside a site that has not stopped writing. */
  private boolean bothWrite() {
    return isContested()
        && (SiteSplit.of(cluster).bothWrite() || SiteSummary.of(cluster).primary().isPresent());
  }

  /** Nothing may expire while this holds, whichever policy was passed in. */
  private boolean isHeld() {
    return BackupHold.of(cluster).holds();
  }

  private boolean isContested() {
    return cluster.site().state().supersedes(cluster.otherSite().state());
  }

  private boolean isOnProbation(Catalog catalog) {
    return !onProbation(catalog).isEmpty();
  }

  private Set<String> onProbation(Catalog catalog) {
    return isContested()
        ? GivenUp.of(host, cluster).onProbation(catalog, bothWrite(), Instant.now())
        : Set.of();
  }

  private static boolean isFull(Occasion occasion, Catalog catalog) {
    return switch (occasion) {
      case REQUEST_FOR_FULL, SITE_PROMOTED -> true;
      case REQUEST, SCHEDULE -> BackupSchedule.isFullDue(catalog, Instant.now());
      case ARCHIVE_GAP -> BackupSchedule.isFullByLabel(catalog, Instant.now()).orElse(false);
    };
  }

  /** Applies the retention, even to the last sound backup and to the ways back. */
  void expire() throws IOException, OperationException {
    if (isHeld()) {
      throw new OperationException(BackupHold.CONSEQUENCE, "see rale-pg check");
    }
    BackupLock.acquire(repository, progress -> {});
    try {
      Catalog catalog = notedCatalog();
      apply(
          Expiry.of(
              repository.retention(policy.keep()),
              series(catalog).sparingNone(),
              new Soundness(catalog).broken(),
              /* brokenKept= */ 0,
              Instant.now()),
          /* despiteCorruptPages= */ true);
    } finally {
      BackupLock.release(repository);
    }
  }

  private BackupSeries series(Catalog catalog) throws IOException {
    return BackupSeries.of(catalog, repository.canAnnotate(), cluster.position().timeline())
        .notCounting(GivenUp.of(host, cluster).uncounted(catalog))
        // After a disaster, the administrator must be able to make room with backup expire.
        .notCounting(bothWrite() ? onProbation(catalog) : Set.of());
  }

  private void apply(Expiry expiry, boolean despiteCorruptPages)
      throws IOException, OperationException {
    // A backup takes its dependents with it, so they go first.
    for (String label : expiry.singly().reversed()) {
      repository.delete(label);
    }
    if (despiteCorruptPages) {
      repository.expire(expiry.retention());
    } else if (!repository.tryExpire(expiry.retention())) {
      logDeleted(expiry.singly());
      warn.accept(
          "pgBackRest lets nothing expire, because the oldest backup to keep is damaged: wait for"
              + " that to expire too, or run rale-pg backup expire");
      return;
    }
    logDeleted(expiry.deleted());
  }

  private void logDeleted(List<String> expired) {
    if (!expired.isEmpty()) {
      host.log().info("deleted " + names(expired));
    }
  }

  private static String names(List<String> labels) {
    int shown = Math.min(labels.size(), MAX_LABELS);
    return (shown == 0 ? "no backup" : shown == 1 ? "the backup " : "the backups ")
        + String.join(", ", labels.subList(0, shown))
        + (shown < labels.size() ? " and " + (labels.size() - shown) + " more" : "");
  }
}
