package org.rale.pg.backup;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.rale.agentkeys.BackupHold;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.SiteSplit;
import org.rale.agentkeys.TypedOrder.PlanExpiry.After;
import org.rale.agentkeys.diagnosis.SiteSummary;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;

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

  private static final ReentrantLock TAKING = new ReentrantLock();

  /** Why a backup is taken. */
  enum Occasion {
    /** Nobody has seen a plan of what will be deleted. */
    SCHEDULE,
    /** Like {@link #SCHEDULE}, for the full backup that follows the promotion of a site. */
    SITE_PROMOTED,
    /** In addition to the schedule, after a gap in the archive. It makes nothing expire (B-03). */
    ARCHIVE_GAP,
    REQUEST,
    REQUEST_FOR_FULL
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
    List<String> expired = retention.allowingFor(series, now).expired(series, now);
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
    lock(repository);
    TAKING.unlock();
  }

  private static void lock(Repository repository) throws IOException, OperationException {
    while (!Processes.await(1000, 200, TAKING::tryLock)) {
      repository.requireNotCancelled();
    }
  }

  /**
   * Backs up the primary: in full once a week, and otherwise what differs from the last full
   * backup. Nothing is deleted before the result is known.
   */
  Catalog.Backup take(Occasion occasion, Consumer<String> progress)
      throws IOException, OperationException {
    // pgBackRest would refuse a second backup, and check advises one just while the agent makes up
    // for it.
    if (!TAKING.tryLock()) {
      progress.accept("waiting for the agent's own backup");
      lock(repository);
    }
    try {
      return takeAlone(occasion, progress);
    } finally {
      TAKING.unlock();
    }
  }

  private Catalog.Backup takeAlone(Occasion occasion, Consumer<String> progress)
      throws IOException, OperationException {
    Retention retention = repository.retention(policy.keep());
    Catalog before = repository.catalog();
    repository.backUp(isFull(occasion, before), annotations(occasion), progress, warn);
    Catalog catalog = repository.catalog();
    Catalog.Backup backup =
        catalog.backups().stream()
            .filter(each -> !before.backups().contains(each))
            .reduce((earlier, later) -> later)
            .orElseThrow(() ->
                new OperationException(
                    "the repository does not list the new backup",
                    "rale-pg needs pgBackRest 2.38 or later"));
    Optional<String> sound = Optional.empty();
    if (backup.damaged()) {
      Lineage lineage = BackupTimer.lineage(host, repository, catalog, backup.end().timeline());
      sound = Retention.lastSound(catalog, lineage);
      warn.accept(BackupSchedule.damage(backup, catalog, lineage).text());
    }
    if (!retention.automatic()) {
      return backup;
    } else if (isHeld()) {
      warn.accept(BackupHold.CONSEQUENCE + ": see rale-pg check");
      return backup;
    }
    if (occasion == Occasion.ARCHIVE_GAP) {
      return backup;
    } else if (isOnProbation(catalog)) {
      warn.accept("no backup expires, because " + ON_PROBATION + ": see operate/BACKUP.md");
      return backup;
    }
    boolean unattended = occasion == Occasion.SCHEDULE || occasion == Occasion.SITE_PROMOTED;
    if (unattended && BackupSchedule.hasLeapt(catalog, Instant.now())) {
      warn.accept(
          "no backup expires today, because backups were missed or the clock has jumped ahead:"
              + " check the clock; to make room now, run rale-pg backup expire");
      return backup;
    }
    BackupSeries series = series(catalog);
    Retention raised = retention.allowingFor(series, Instant.now());
    if (backup.damaged()) {
      expire(raised, series, sound);
    } else if (repository.tryExpire(raised)) {
      logDeleted(raised.expired(series, Instant.now()));
    } else {
      warn.accept(
          "pgBackRest has deleted nothing, because the oldest backup to keep is damaged: wait for"
              + " that to expire too, or run rale-pg backup expire");
    }
    return backup;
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

  private boolean isFull(Occasion occasion, Catalog catalog) throws IOException {
    return switch (occasion) {
      case REQUEST_FOR_FULL, SITE_PROMOTED -> true;
      case REQUEST, SCHEDULE -> BackupSchedule.isFullDue(catalog, Instant.now());
      case ARCHIVE_GAP ->
          BackupSchedule.isFullByLabel(catalog, Instant.now()).orElse(!hasReadableFull(catalog));
    };
  }

  /** The catalog goes on listing a backup whose files are gone. */
  private boolean hasReadableFull(Catalog catalog) throws IOException {
    Optional<Catalog.Backup> full = catalog.currentFullBackups().reduce((earlier, later) -> later);
    try {
      if (full.isPresent()) {
        repository.tablespaces(full.get());
      }
      return full.isPresent();
    } catch (OperationException e) {
      return false;
    }
  }

  /** Applies the retention, even to the last sound backup and to the ways back. */
  void expire() throws IOException, OperationException {
    if (isHeld()) {
      throw new OperationException(BackupHold.CONSEQUENCE, "see rale-pg check");
    }
    BackupSeries series = series(repository.catalog()).sparingNone();
    expire(
        repository.retention(policy.keep()).allowingFor(series, Instant.now()),
        series,
        Optional.empty());
  }

  private BackupSeries series(Catalog catalog) throws IOException {
    return BackupSeries.of(catalog, repository.canAnnotate(), cluster.position().timeline())
        .notCounting(GivenUp.of(host, cluster).uncounted(catalog))
        // After a disaster, the administrator must be able to make room with backup expire.
        .notCounting(bothWrite() ? onProbation(catalog) : Set.of());
  }

  private void expire(Retention retention, BackupSeries series, Optional<String> spared)
      throws IOException, OperationException {
    List<String> expired = new ArrayList<>(retention.expired(series, Instant.now()));
    if (spared.isEmpty()) {
      repository.expire(retention);
    } else {
      expired.removeIf(label -> Retention.mayNeed(spared.get(), label));
      // A backup takes its dependents with it, so they go first.
      for (int index = expired.size() - 1; index >= 0; index--) {
        repository.delete(expired.get(index));
      }
      // It removes the files that an interrupted expiry has left.
      repository.expire(Retention.EVERYTHING);
    }
    logDeleted(expired);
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
