package org.rale.pg.backup;

import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.BackupWarnings;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.RestoredBackups;
import org.rale.agentkeys.Text;
import org.rale.client.connection.Deadline;
import org.rale.pg.archive.ArchiveLag;
import org.rale.pg.backup.BackupSchedule.Findings;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.server.session.Tools;

/**
 * On the primary, takes the scheduled backups and the {@link GapBackups}, and checks that each
 * repository could restore the present. The repository shows what is due, so a new primary makes up
 * for a backup that the last one has missed. One thread calls {@link #step}.
 */
public final class BackupTimer {
  /** pgBackRest's default archive-timeout. An archiver that is further behind fails a backup. */
  private static final long ARCHIVER_SECONDS = 60;

  private final Host host;
  private final Executor background;
  private final ArchiverWatch archiver = new ArchiverWatch();
  private final BackupReader reader;
  private volatile @Nullable Runner running;
  private volatile boolean expiryDue;
  private volatile boolean hasVanished;
  private volatile Look last = new Look(Findings.NONE);
  private volatile Instant gapBackupEnded = Instant.EPOCH;
  private List<Object> circumstances = List.of();
  private OptionalLong lostAtLook = OptionalLong.empty();
  private boolean uninformed;

  private record Look(Findings findings, Deadline next) {
    Look(Findings findings) {
      this(findings, Deadline.in(findings.pause()));
    }

    boolean has(ProblemCode code) {
      return findings.found().stream().anyMatch(each -> each.code() == code);
    }
  }

  /**
   * The contents of the first repository, and the findings on all.
   *
   * @param hasGap see {@link GapBackups#isNeeded}
   */
  private record Survey(
      Catalog catalog,
      Lineage lineage,
      boolean hasGap,
      Optional<BackupLoss> loss,
      Findings findings) {}

  /**
   * @param background must be able to run two tasks at once, a look and a reading
   */
  public BackupTimer(Host host, Executor background) {
    this.host = host;
    this.background = background;
    reader = new BackupReader(host, background);
  }

  /** Begins a look at the repository if one is due, and returns what is wrong with the backups. */
  public List<Problem> step(BackupPolicy policy, ClusterState cluster) {
    Instant now = Instant.now();
    Instant needed = BackupSchedule.neededSince(policy, lastTablespace(), now);
    long timeline = cluster.position().timeline();
    List<Object> present = List.of(policy, needed, timeline, RestoredBackups.failed(cluster));
    OptionalLong lostUntil = host.inheritedWal().lostUntil(timeline);
    Look found = last;
    uninformed = found.findings().equals(Findings.NONE);
    // A backup may have been waiting for the search, and the next look can be 15 minutes away.
    boolean searchEnded =
        lostUntil.isPresent()
            && !lostUntil.equals(lostAtLook)
            && (lostUntil.getAsLong() > 0 || found.has(ProblemCode.ARCHIVE_GAP));
    if (running == null && reader.takeResult()) {
      expiryDue = true;
      circumstances = List.of();
    }
    if (running == null
        && (found.next().isOver() || !present.equals(circumstances) || searchEnded)) {
      circumstances = present;
      lostAtLook = lostUntil;
      Runner runner = new Runner(host);
      running = runner;
      background.execute(() -> {
        Findings result =
            look(Repository.of(new Tools(host, runner), policy), policy, cluster, needed);
        if (!runner.cancelled()) {
          last = new Look(result);
        }
        running = null;
      });
    }
    return found.findings().problems(policy, now);
  }

  /**
   * Returns when the latest backup ended, if there is known to be one. While a later one has
   * vanished it returns nothing, because the store's record is the only evidence of that.
   */
  public Optional<Instant> lastBackup() {
    return Optional.ofNullable(last.findings().last())
        .filter(ended -> Instant.EPOCH.isBefore(ended) && !hasVanished);
  }

  /** Returns when a backup after a gap ended, if that is too recent for another. */
  public Optional<Instant> recentGapBackup() {
    return Optional.of(gapBackupEnded).filter(end -> GapBackups.isRecent(end, Instant.now()));
  }

  /** Returns whether the last step had no result yet. */
  public boolean isUninformed() {
    return uninformed;
  }

  /** Makes the next step look again. The findings stand until then. */
  public void lookAgain() {
    circumstances = List.of();
    reader.retry();
  }

  /** Like {@link #lookAgain}, but drops the findings. A backup that is under way goes on. */
  public void forget() {
    uninformed = false;
    last = new Look(Findings.NONE);
  }

  public void stop() {
    Runner runner = running;
    if (runner != null) {
      runner.cancel();
    }
    reader.cancel();
    expiryDue = false;
    forget();
  }

  private Instant lastTablespace() {
    File links = host.data().file("pg_tblspc").toFile();
    String[] names = links.list();
    // The creation of a tablespace stays in the WAL after it is dropped.
    return names == null || names.length == 0
        ? host.data().layout().tablespacesChanged().orElse(Instant.MIN)
        : Instant.ofEpochMilli(links.lastModified());
  }

  private Findings look(
      Repository repository, BackupPolicy policy, ClusterState cluster, Instant needed) {
    boolean backingUp = false;
    try {
      Survey survey = survey(repository, cluster);
      Optional<BackupRun.Occasion> due = occasion(repository, policy, cluster, survey, needed);
      BackupRun run = new BackupRun(host, repository, policy, cluster, host.log()::warn);
      boolean expiring = expiryDue;
      expiryDue = false;
      if (due.isPresent()) {
        backingUp = true;
        showMeanwhile(survey, cluster);
        Catalog.Backup taken = run.take(due.get(), survey.loss(), progress -> {});
        if (due.get() == BackupRun.Occasion.ARCHIVE_GAP) {
          gapBackupEnded = taken.ended();
        }
        host.log().info("took the backup " + taken.label());
        return read(repository, policy, cluster, survey(repository, cluster))
            .after(taken, Instant.now());
      } else if (expiring) {
        run.expireAfterReading();
        return read(repository, policy, cluster, survey(repository, cluster));
      }
      return read(repository, policy, cluster, survey);
    } catch (IOException e) {
      return last.findings().afterFailure(OperationException.of(e).text(), backingUp);
    } catch (OperationException e) {
      return last.findings().afterFailure(e.text(), backingUp);
    }
  }

  /** Has the backups read that await it, and returns all findings. */
  private Findings read(
      Repository repository, BackupPolicy policy, ClusterState cluster, Survey survey)
      throws IOException, OperationException {
    return survey.findings().with(reader.step(repository, policy, survey.catalog(), cluster));
  }

  /** A failure stands until a backup has succeeded, also that of an earlier primary. */
  private void showMeanwhile(Survey survey, ClusterState cluster) {
    if (last.findings().equals(Findings.NONE)) {
      Optional<Problem> failure = BackupWarnings.stored(cluster, ProblemCode.BACKUP_FAILED);
      last = new Look(survey.findings().with(failure));
    } else if (!last.has(ProblemCode.BACKUP_FAILED)) {
      last = new Look(survey.findings());
    }
  }

  /** Returns why a backup is due, if one is. A regular one closes a gap too. */
  private Optional<BackupRun.Occasion> occasion(
      Repository repository,
      BackupPolicy policy,
      ClusterState cluster,
      Survey survey,
      Instant needed)
      throws IOException, OperationException {
    Soundness soundness = new Soundness(survey.catalog());
    if (SiteBackups.isNeeded(cluster.site(), survey.lineage())) {
      return Optional.of(BackupRun.Occasion.SITE_PROMOTED);
    } else if (soundness.holdsBack(Instant.now())) {
      return Optional.empty();
    } else if (BackupSchedule.isDue(policy, survey.lineage(), needed, Instant.now())
        || (policy.dailyAt() != null && soundness.needsReplacement())) {
      return Optional.of(BackupRun.Occasion.SCHEDULE);
    }
    Instant recorded = GapBackups.recorded(cluster);
    Optional<Instant> recent =
        GapBackups.recent(survey.catalog(), Stream.of(recorded, gapBackupEnded), Instant.now());
    recent.ifPresent(end -> gapBackupEnded = end);
    if (recent.isPresent() || !survey.hasGap()) {
      return Optional.empty();
    }
    showMeanwhile(survey, cluster);
    if (!archives(repository)) {
      return Optional.empty();
    }
    // Meanwhile the missing WAL may have arrived, or an administrator begun a backup.
    BackupRun.awaitOthers(repository);
    if (!survey(repository, cluster).hasGap()) {
      return Optional.empty();
    }
    host.log().info("taking a backup, because the archive lacks WAL that can't be fetched");
    return Optional.of(BackupRun.Occasion.ARCHIVE_GAP);
  }

  /** Returns whether a new segment reaches the repository. Other problems say why none does. */
  private boolean archives(Repository repository) throws IOException {
    WalDirectory wal = new WalDirectory(host.data().file("pg_wal"));
    // Each test adds a segment to those that wait.
    if (ArchiveLag.of(wal, Instant.now()).seconds() >= ARCHIVER_SECONDS) {
      return false;
    }
    try {
      repository.administer("check");
      return true;
    } catch (OperationException e) {
      host.log().debug("no backup can close the gap in the archive yet: " + e.text());
      return false;
    }
  }

  private Survey survey(Repository repository, ClusterState cluster)
      throws IOException, OperationException {
    long began = System.nanoTime();
    long timeline = Objects.requireNonNull(cluster.leader()).timeline();
    OptionalLong lostUntil = host.inheritedWal().lostUntil(timeline);
    List<Problem> found = new ArrayList<>(archiver.poll(host).stream().toList());
    Catalog catalog =
        new BackupAudit(repository, host.log()::warn)
            .noteFailedRestores(ownCatalog(repository, cluster), cluster);
    Lineage lineage = lineage(host, repository, catalog, timeline);
    host.inheritedWal()
        .setBackupBegin(
            timeline, lineage.latest(Instant.MAX).map(Catalog.Backup::begin).orElse(0L));
    found.addAll(
        SiteBackups.isNeeded(cluster.site(), lineage)
            ? List.of(SiteBackups.NEEDED)
            : faults(repository, catalog, lineage));
    Optional<BackupLoss> loss =
        SiteBackups.isNeeded(cluster.site(), lineage)
            ? Optional.empty()
            : BackupLoss.find(
                catalog,
                lineage,
                cluster.get(Key.LAST_BACKUP).number(),
                beginOf(timeline),
                Instant.now());
    hasVanished = loss.equals(Optional.of(BackupLoss.VANISHED));
    found.addAll(BackupLoss.report(catalog, loss, Instant.now()));
    inheritedDamage(repository, cluster, lineage, found).ifPresent(found::add);
    Duration took = Duration.ofNanos(System.nanoTime() - began);
    // A fault of another repository must not stop the backups into the first.
    String subject = "another repository";
    try {
      for (Repository other : repository.all()) {
        if (!other.isFirst()) {
          subject = other.name();
          surveyOther(other, cluster, timeline)
              .forEach(each -> found.add(each.causing(other.name())));
        }
      }
    } catch (OperationException e) {
      RepositoryError error = new RepositoryError(e.text());
      found.add(
          Problem.of(ProblemCode.BACKUP_FAILED, error.withoutRemedy(), error.remedy().orElse(""))
              .causing(subject));
    }
    return new Survey(
        catalog,
        lineage,
        GapBackups.isNeeded(lineage, archiver.archived(), lostUntil),
        loss,
        Findings.of(lineage, found, took, Instant.now()));
  }

  private Instant beginOf(long timeline) {
    File history = host.data().file("pg_wal").resolve(TimelineHistory.fileName(timeline)).toFile();
    return history.exists() ? Instant.ofEpochMilli(history.lastModified()) : Instant.MAX;
  }

  /**
   * Returns the damage that an earlier primary has reported, if pgBackRest could not record it. It
   * stands until this primary has examined the repository for a backup of its own.
   */
  private static Optional<Problem> inheritedDamage(
      Repository repository, ClusterState cluster, Lineage lineage, List<Problem> found)
      throws IOException {
    Optional<Problem> stored =
        BackupWarnings.stored(cluster, ProblemCode.BACKUP_DAMAGED)
            .filter(each -> found.stream().noneMatch(own -> own.code() == each.code()))
            .filter(each ->
                lineage.backups().stream()
                    .allMatch(backup -> backup.end().timeline() < lineage.timeline()));
    return stored.isEmpty() || repository.canAnnotate() ? Optional.empty() : stored;
  }

  /** The administrator takes the backups there, and decides what is kept. */
  private List<Problem> surveyOther(Repository other, ClusterState cluster, long timeline)
      throws IOException, OperationException {
    Catalog catalog = ownCatalog(other, cluster);
    Lineage lineage = lineage(host, other, catalog, timeline);
    String hint = other.backupHint();
    if (lineage.backups().isEmpty()) {
      return List.of(
          Problem.of(ProblemCode.BACKUP_OVERDUE, "there is no backup of this database", hint));
    }
    return faults(other, catalog, lineage).stream()
        .map(each ->
            each.code() == ProblemCode.BACKUP_DAMAGED
                ? Problem.of(
                    each.code(),
                    "its last backup has corrupt pages",
                    "repair the database, and " + hint + " --type=full")
                : each)
        .toList();
  }

  private List<Problem> faults(Repository repository, Catalog catalog, Lineage lineage)
      throws IOException {
    String hint = repository.backupHint();
    List<Problem> faults =
        new ArrayList<>(
            BackupSchedule.faults(
                catalog,
                lineage,
                archiver.archived(),
                repository.isFirst() ? GapBackups.HINT : hint));
    BackupSchedule.misdated(
            catalog, repository.isFirst() ? hint : hint + " --type=full", Instant.now())
        .ifPresent(faults::add);
    String latest = lineage.latest(Instant.MAX).map(Catalog.Backup::label).orElse("");
    for (Catalog.Backup backup : lineage.backups()) {
      try {
        // The catalog goes on listing a backup whose files are gone. This reads the manifests of
        // the latest and of its full backup.
        if (latest.startsWith(backup.label()) && !new Soundness(catalog).isBroken(latest)) {
          repository.tablespaces(backup);
        }
      } catch (OperationException e) {
        RepositoryError error = new RepositoryError(e.text());
        faults.add(
            Problem.of(
                ProblemCode.BACKUP_FAILED,
                "the backup %s is unreadable (%s)".formatted(backup.label(), error.withoutRemedy()),
                error.remedy().map(remedy -> remedy + "; otherwise " + hint).orElse(hint)));
      }
    }
    return faults;
  }

  /** Returns what leads to a timeline of the local server. */
  static Lineage lineage(Host host, Repository repository, Catalog catalog, long timeline)
      throws IOException, OperationException {
    // The history file of a new timeline may not have reached the archive yet.
    String history =
        Disk.read(host.data().file("pg_wal").resolve(TimelineHistory.fileName(timeline)));
    return new ArchivedWal(repository, catalog, catalog.current().orElseThrow())
        .lineage(timeline, history);
  }

  /**
   * Returns the catalog of a stanza that accepts the primary's WAL. It upgrades the stanza after
   * the database, and creates that of a site which could not do so while it followed.
   */
  public static synchronized Catalog ownCatalog(Repository repository, ClusterState cluster)
      throws IOException, OperationException {
    Catalog catalog = repository.catalog();
    if (SiteBackups.isUnused(cluster) && SiteBackups.isOfOtherSite(cluster.site(), catalog)) {
      throw SiteBackups.refusal();
    } else if (SiteBackups.isUnused(cluster) && catalog.databases().isEmpty()) {
      repository.administer("stanza-create");
      catalog = repository.catalog();
    } else if (!catalog.belongsTo(cluster.system())
        && wasUpgraded(catalog, cluster, repository.localVersion())) {
      repository.administer("stanza-upgrade");
      catalog = repository.catalog();
    }
    if (!catalog.belongsTo(cluster.system())) {
      throw new OperationException(
          "the repository has no stanza for this database",
          "check that it is mounted, or run rale-pg backup enable again");
    }
    return catalog;
  }

  /** An upgrade at the other site leaves no record in this site's store. */
  private static boolean wasUpgraded(Catalog catalog, ClusterState cluster, long version) {
    Cutover cutover = Cutover.of(cluster);
    return (cutover != null
            && cutover.kind() == Cutover.Kind.UPGRADE
            && catalog.belongsTo(cutover.formerSystem()))
        || (cluster.site().isPaired()
            && catalog.current().filter(each -> Text.number(each.version()) < version).isPresent());
  }
}
