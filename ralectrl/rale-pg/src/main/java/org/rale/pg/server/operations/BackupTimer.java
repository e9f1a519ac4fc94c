package org.rale.pg.server.operations;

import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.rale.pg.server.host.Disk;
import org.rale.pg.server.host.Host;
import org.rale.pg.server.host.OperationException;
import org.rale.pg.server.host.Runner;
import org.rale.pg.server.host.TimelineHistory;
import org.rale.pg.server.jobs.Tools;
import org.rale.postgres.BackupPolicy;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Cutover;
import org.rale.postgres.Problem;
import org.rale.postgres.ProblemCode;
import org.rale.ralectrl.client.Deadline;

/**
 * On the primary, takes the scheduled backups, and looks for gaps in the archive. The repository
 * shows what is due, so a new primary makes up for a backup that the last one has missed. One
 * thread calls {@link #step}.
 */
public final class BackupTimer {
  private static final Duration LOOK_AGAIN = Duration.ofMinutes(15);
  private static final Duration LOOK_SOON = Duration.ofSeconds(20);

  /** A backup that keeps failing must not load the primary all the time. */
  private static final Duration RETRY = Duration.ofMinutes(30);

  private static final Duration OVERDUE = Duration.ofHours(36);

  private final Host host;
  private final Executor background;
  private volatile @Nullable Runner running;
  private volatile Findings findings = Findings.NONE;
  private List<Object> circumstances = List.of();

  /**
   * @param last when the latest backup ended; {@link Instant#EPOCH} if there is none, and null if
   *     that is unknown
   */
  private record Findings(@Nullable Instant last, Optional<Problem> problem, Deadline nextLook) {
    static final Findings NONE = new Findings(null, Optional.empty(), Deadline.in(Duration.ZERO));
  }

  public BackupTimer(Host host, Executor background) {
    this.host = host;
    this.background = background;
  }

  /** Begins a look at the repository if one is due, and returns what is wrong with the backups. */
  public List<Problem> step(BackupPolicy policy, ClusterState cluster) {
    Instant now = Instant.now();
    Instant needed = Collections.max(List.of(policy.lastScheduled(now), lastTablespace()));
    List<Object> present = List.of(policy, needed, cluster.position().timeline());
    Findings found = findings;
    if (running == null && (found.nextLook().isOver() || !present.equals(circumstances))) {
      circumstances = present;
      Runner runner = new Runner(host);
      running = runner;
      background.execute(
          () -> {
            Findings result =
                look(Repository.of(new Tools(host, runner), policy), policy, cluster, needed);
            if (!runner.cancelled()) {
              findings = result;
            }
            running = null;
          });
    }
    List<Problem> problems = new ArrayList<>(found.problem().stream().toList());
    Instant last = found.last();
    if (last != null
        && (last.equals(Instant.EPOCH)
            || (policy.dailyAt() != null && last.plus(OVERDUE).isBefore(now)))) {
      problems.add(
          Problem.of(
              ProblemCode.BACKUP_OVERDUE,
              last.equals(Instant.EPOCH)
                  ? "there is no backup of this database"
                  : "the last backup is " + Duration.between(last, now).toHours() + " hours old",
              "run rale-pg backup take"));
    }
    return problems;
  }

  /** Returns when the latest backup ended, if there is known to be one. */
  public Optional<Instant> lastBackup() {
    return Optional.ofNullable(findings.last()).filter(Instant.EPOCH::isBefore);
  }

  /** Makes the next step look again. A backup that is under way goes on. */
  public void forget() {
    findings = Findings.NONE;
  }

  public void stop() {
    Runner runner = running;
    if (runner != null) {
      runner.cancel();
    }
    forget();
  }

  /** A restore can't replay the creation of a tablespace, so a backup must follow it. */
  private Instant lastTablespace() {
    File links = host.data().file("pg_tblspc").toFile();
    String[] names = links.list();
    Instant changed = Instant.ofEpochMilli(links.lastModified());
    return names == null || names.length == 0 || changed.plusSeconds(1).isAfter(Instant.now())
        ? Instant.MIN
        : changed;
  }

  private Findings look(
      Repository repository, BackupPolicy policy, ClusterState cluster, Instant needed) {
    Duration pause = LOOK_SOON;
    try {
      Lineage lineage = survey(repository, cluster);
      if (policy.dailyAt() != null
          && lineage.latest(Instant.MAX).filter(each -> !each.began().isBefore(needed)).isEmpty()) {
        pause = RETRY;
        findings = findingsOf(lineage);
        host.log()
            .info(
                "took the backup "
                    + repository.backUp(false, policy.keep(), progress -> {}).label());
        lineage = survey(repository, cluster);
      }
      return findingsOf(lineage);
    } catch (IOException e) {
      return failed(OperationException.of(e), pause);
    } catch (OperationException e) {
      return failed(e, pause);
    }
  }

  private static Findings findingsOf(Lineage lineage) {
    Optional<Catalog.Backup> latest = lineage.latest(Instant.MAX);
    Optional<Problem> gap =
        latest
            .flatMap(lineage::gapAfter)
            .map(
                segment ->
                    Problem.of(
                        ProblemCode.ARCHIVE_GAP,
                        "the last backup can't be restored to the present, because the archive"
                            + " lacks "
                            + segment,
                        "run rale-pg backup take"));
    return new Findings(
        latest.map(Catalog.Backup::ended).orElse(Instant.EPOCH),
        gap,
        Deadline.in(gap.isEmpty() ? LOOK_AGAIN : LOOK_SOON));
  }

  private Findings failed(OperationException e, Duration pause) {
    return new Findings(
        findings.last(),
        Optional.of(
            Problem.of(
                ProblemCode.BACKUP_FAILED,
                "backups fail (" + e.text() + ")",
                "correct that, and run rale-pg backup take")),
        Deadline.in(pause));
  }

  private Lineage survey(Repository repository, ClusterState cluster)
      throws IOException, OperationException {
    Catalog catalog = ownCatalog(repository, cluster);
    long timeline = Objects.requireNonNull(cluster.leader()).timeline();
    // The history file of a new timeline may not have reached the archive yet.
    String history =
        Disk.read(host.data().file("pg_wal").resolve(TimelineHistory.fileName(timeline)));
    return new ArchivedWal(repository, catalog, catalog.current().orElseThrow())
        .lineage(timeline, history);
  }

  /**
   * Returns the catalog of a stanza that accepts the primary's WAL. It upgrades the stanza after
   * the database.
   */
  static synchronized Catalog ownCatalog(Repository repository, ClusterState cluster)
      throws IOException, OperationException {
    Catalog catalog = repository.catalog();
    Cutover cutover = Cutover.of(cluster);
    if (!catalog.belongsTo(cluster.system())
        && cutover != null
        && cutover.kind() == Cutover.Kind.UPGRADE
        && catalog.belongsTo(cutover.formerSystem())) {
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
}
