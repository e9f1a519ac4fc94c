package org.rale.pg.backup;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.TypedReply.RepositoryCheck.OtherOwner;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.host.WalDirectory;

/**
 * Tells a cluster's own stanza from that of another cluster with the same database (B-03). Both the
 * local history file and the stanza's latest one name their {@link TimelineHistory#cluster}, so the
 * answer depends neither on the store nor on one server.
 */
public final class StanzaOwner {
  /** The file in the staging directory that names the cluster which has ordered the restore. */
  public static final String RESTORED_BY = "restored-by";

  private StanzaOwner() {}

  /** Returns the identifier of the local server's cluster; empty if its data does not show that. */
  static String local(Host host, ClusterState cluster) {
    // What a restore in place has left behind may have the history of the backup's cluster.
    if (!host.data().hasDatabase() || host.data().isOverwritten()) {
      return "";
    }
    String history = history(host, timeline(host, cluster));
    return history.isEmpty() && cluster.position().timeline() > 1
        ? ""
        : TimelineHistory.cluster(history, cluster.system());
  }

  /** Only the primary is sure to have the file of the cluster's timeline. */
  private static long timeline(Host host, ClusterState cluster) {
    if (cluster.hasPrimary() && cluster.holder().equals(host.settings().node())) {
      return cluster.position().timeline();
    }
    return new WalDirectory(host.data().file("pg_wal"))
        .names().stream()
            .filter(name -> name.matches("[0-9A-F]{8}\\.history"))
            .mapToLong(WalDirectory::timelineOf)
            .filter(number -> !TimelineHistory.isKeptFree(history(host, number)))
            .max()
            .orElse(1);
  }

  private static String history(Host host, long timeline) {
    return Disk.read(host.data().file("pg_wal").resolve(TimelineHistory.fileName(timeline)));
  }

  /** Fails if this is a copy, and its configuration file says nothing about this stanza. */
  static void requireSection(OrderContext run, BackupPolicy policy) throws OperationException {
    String own = local(run.host(), run.cluster());
    if (!own.isEmpty() && !own.equals(run.cluster().system())) {
      Stanzas.requireSection(policy);
    }
  }

  /**
   * Returns the other cluster that has used a stanza, if there is one. An idle cluster leaves the
   * same traces as a dead one, so only an administrator can tell which it is.
   *
   * @throws OperationException if this cluster could not use the stanza even then
   */
  static Optional<OtherOwner> findOther(OrderContext run, BackupPolicy policy)
      throws IOException, OperationException {
    String own = local(run.host(), run.cluster());
    if (own.isEmpty()) {
      return Optional.empty();
    }
    Stanza stanza = new Stanza(run.tools(), policy, run::warn);
    Catalog catalog = stanza.catalog();
    String system = run.cluster().system();
    if (!catalog.belongsTo(system)) {
      requireSection(run, policy);
      return Optional.empty();
    }
    Catalog.Database database = catalog.current().orElseThrow();
    ArchivedWal archive = new ArchivedWal(stanza, catalog, database);
    long timeline = timeline(run.host(), run.cluster());
    String history = history(run.host(), timeline);
    LongFunction<String> ownFile =
        number -> number == timeline ? history : TimelineHistory.derive(history, number);
    long latest = latestTimeline(archive);
    // A stanza lacks the file of the timeline on which the cluster has moved to it.
    String archived = archive.hasHistory(latest) ? archive.history(latest) : ownFile.apply(latest);
    if ((catalog.backups().isEmpty() && archive.isEmpty())
        || TimelineHistory.cluster(archived, system).equals(own)) {
      return Optional.empty();
    }
    long firstOwn =
        TimelineHistory.parse(history).stream()
            .mapToLong(Position::timeline)
            .filter(number -> TimelineHistory.cluster(ownFile.apply(number), system).equals(own))
            .min()
            .orElse(timeline);
    if (latest >= firstOwn) {
      throw new OperationException(
          "another cluster has begun timeline %d in the stanza %s, and this cluster's WAL would collide with it"
              .formatted(latest, policy.stanza()),
          "choose an unused --stanza");
    }
    try (WalDump events = new WalDump(run.tools(), stanza, database)) {
      Branches branches = new Branches(archive, events, Optional.empty());
      List<TimelineHistory.Restore> restores = TimelineHistory.restores(history);
      Optional<Lineage> continued =
          restores.isEmpty() ? Optional.empty() : branches.continuedAfter(restores.getLast());
      return Optional.of(
          new OtherOwner(
              branches.describe(continued.orElse(branches.candidates().getLast())),
              continued.isEmpty()));
    }
  }

  private static long latestTimeline(ArchivedWal archive) throws IOException, OperationException {
    for (long number : archive.timelines().descendingSet()) {
      if (!archive.hasHistory(number) || !TimelineHistory.isKeptFree(archive.history(number))) {
        return number;
      }
    }
    return archive.timelines().first();
  }
}
