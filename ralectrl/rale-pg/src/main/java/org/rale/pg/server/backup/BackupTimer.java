package org.rale.pg.server.backup;

import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.server.backup.BackupSchedule.Findings;
import org.rale.pg.server.session.Tools;
import org.rale.postgres.BackupPolicy;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Cutover;
import org.rale.postgres.Problem;
import org.rale.postgres.ProblemCode;
import org.rale.postgres.Text;
import org.rale.ralectrl.client.Deadline;

/**
 * On the primary, takes the scheduled backups, and checks that each repository could restore the
 * present. The repository shows what is due, so a new primary makes up for a backup that the last
 * one has missed. One thread calls {@link #step}.
 */
public final class BackupTimer {

  private final Host host;
  private final Executor background;
  private final ArchiverWatch archiver = new ArchiverWatch();
  private volatile @Nullable Runner running;
  private volatile Look last = new Look(Findings.NONE);
  private List<Object> circumstances = List.of();
  private boolean uninformed;

  private record Look(Findings findings, Deadline next) {
    Look(Findings findings) {
      this(findings, Deadline.in(findings.pause()));
    }
  }

  /** The lineage of the first repository, and the findings on all. */
  private record Survey(Lineage lineage, Findings findings) {}

  public BackupTimer(Host host, Executor background) {
    this.host = host;
    this.background = background;
  }

  /** Begins a look at the repository if one is due, and returns what is wrong with the backups. */
  public List<Problem> step(BackupPolicy policy, ClusterState cluster) {
    Instant now = Instant.now();
    Instant needed = BackupSchedule.neededSince(policy, lastTablespace(), now);
    List<Object> present = List.of(policy, needed, cluster.position().timeline());
    Look found = last;
    uninformed = found.findings().equals(Findings.NONE);
    if (running == null && (found.next().isOver() || !present.equals(circumstances))) {
      circumstances = present;
      Runner runner = new Runner(host);
      running = runner;
      background.execute(
          () -> {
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

  /** Returns when the latest backup ended, if there is known to be one. */
  public Optional<Instant> lastBackup() {
    return Optional.ofNullable(last.findings().last()).filter(Instant.EPOCH::isBefore);
  }

  /** Returns whether the last step had no result yet. */
  public boolean isUninformed() {
    return uninformed;
  }

  /** Makes the next step look again. The findings stand until then. */
  public void lookAgain() {
    circumstances = List.of();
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
      boolean promoted = SiteBackups.isNeeded(cluster.site(), survey.lineage());
      if (promoted || BackupSchedule.isDue(policy, survey.lineage(), needed, Instant.now())) {
        backingUp = true;
        // A failure stands until a backup has succeeded.
        if (last.findings().found().stream()
            .noneMatch(each -> each.code() == ProblemCode.BACKUP_FAILED)) {
          last = new Look(survey.findings());
        }
        BackupRun run =
            new BackupRun(
                host, repository, policy, cluster.position().timeline(), host.log()::warn);
        Catalog.Backup taken =
            run.take(
                promoted ? BackupRun.Occasion.SITE_PROMOTED : BackupRun.Occasion.SCHEDULE,
                progress -> {});
        host.log().info("took the backup " + taken.label());
        return survey(repository, cluster).findings().after(taken, Instant.now());
      }
      return survey.findings();
    } catch (IOException e) {
      return last.findings().afterFailure(OperationException.of(e).text(), backingUp);
    } catch (OperationException e) {
      return last.findings().afterFailure(e.text(), backingUp);
    }
  }

  private Survey survey(Repository repository, ClusterState cluster)
      throws IOException, OperationException {
    long began = System.nanoTime();
    List<Problem> found = new ArrayList<>(archiver.poll(host).stream().toList());
    Catalog catalog = ownCatalog(repository, cluster);
    long timeline = Objects.requireNonNull(cluster.leader()).timeline();
    Lineage lineage = lineage(host, repository, catalog, timeline);
    found.addAll(
        SiteBackups.isNeeded(cluster.site(), lineage)
            ? List.of(SiteBackups.NEEDED)
            : faults(repository, catalog, lineage));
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
    return new Survey(lineage, Findings.of(lineage, found, took, Instant.now()));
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
        .map(
            each ->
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
        new ArrayList<>(BackupSchedule.faults(catalog, lineage, archiver.archived(), hint));
    BackupSchedule.misdated(
            catalog, repository.isFirst() ? hint : hint + " --type=full", Instant.now())
        .ifPresent(faults::add);
    String latest = lineage.latest(Instant.MAX).map(Catalog.Backup::label).orElse("");
    for (Catalog.Backup backup : lineage.backups()) {
      try {
        // The catalog goes on listing a backup whose files are gone. This reads the manifests of
        // the latest and of its full backup.
        if (latest.startsWith(backup.label())) {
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
          "the repository has no stanza for this database: check that it is mounted, or run rale-pg"
              + " backup enable again");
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
