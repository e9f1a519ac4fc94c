package org.rale.pg.server.backup;

import java.io.File;
import java.io.IOException;
import java.time.Instant;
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
import org.rale.ralectrl.client.Deadline;

/**
 * On the primary, takes the scheduled backups, and looks for gaps in the archive. The repository
 * shows what is due, so a new primary makes up for a backup that the last one has missed. One
 * thread calls {@link #step}.
 */
public final class BackupTimer {

  private final Host host;
  private final Executor background;
  private volatile @Nullable Runner running;
  private volatile Look last = new Look(Findings.NONE);
  private List<Object> circumstances = List.of();

  private record Look(Findings findings, Deadline next) {
    Look(Findings findings) {
      this(findings, Deadline.in(findings.pause()));
    }
  }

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

  /** Makes the next step look again. A backup that is under way goes on. */
  public void forget() {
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
    return names == null || names.length == 0
        ? Instant.MIN
        : Instant.ofEpochMilli(links.lastModified());
  }

  private Findings look(
      Repository repository, BackupPolicy policy, ClusterState cluster, Instant needed) {
    boolean backingUp = false;
    try {
      Lineage lineage = survey(repository, cluster);
      if (BackupSchedule.isDue(policy, lineage, needed)) {
        backingUp = true;
        last = new Look(Findings.of(lineage));
        host.log()
            .info(
                "took the backup "
                    + repository.backUp(false, policy.keep(), progress -> {}).label());
        lineage = survey(repository, cluster);
      }
      return Findings.of(lineage);
    } catch (IOException e) {
      return last.findings().afterFailure(OperationException.of(e).text(), backingUp);
    } catch (OperationException e) {
      return last.findings().afterFailure(e.text(), backingUp);
    }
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
  public static synchronized Catalog ownCatalog(Repository repository, ClusterState cluster)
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
