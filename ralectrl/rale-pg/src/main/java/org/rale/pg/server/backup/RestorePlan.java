package org.rale.pg.server.backup;

import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import org.rale.pg.host.OperationException;
import org.rale.postgres.ClusterState;

/**
 * The backup and the timeline that a restore uses. The choice depends only on its arguments.
 *
 * @param current the timeline that the database is on before the restore
 */
record RestorePlan(ArchivedWal archive, Lineage lineage, Catalog.Backup backup, long current) {
  /**
   * What an administrator has asked for.
   *
   * @param time {@link Instant#MAX} for the end of the archive
   * @param label of the backup; empty for the latest that will do
   * @param timeline 0 for the one that was the cluster's at that time
   */
  record Target(Instant time, String label, long timeline) {
    boolean isLatest() {
      return time.equals(Instant.MAX);
    }
  }

  /**
   * @param catalog it has at least one backup
   * @param version the major version of the local programs
   * @throws OperationException if the target can't be reached
   */
  static RestorePlan choose(
      Target target,
      Catalog catalog,
      ArchivedWal.Reader repository,
      ClusterState cluster,
      int version)
      throws IOException, OperationException {
    Catalog.Backup candidate = candidate(target, catalog);
    Catalog.Database database = candidate.database();
    if (!database.version().equals(Integer.toString(version))) {
      throw new OperationException(
          "the backup %s is of PostgreSQL %s, but this server has %s: restore it on a cluster that was set up with that version"
              .formatted(candidate.label(), database.version(), version));
    }
    ArchivedWal archive = new ArchivedWal(repository, catalog, database);
    long current = archive.currentTimeline(cluster);
    Lineage lineage = archive.lineage(timeline(target, candidate, archive, current));
    Optional<Catalog.Backup> backup =
        target.label().isEmpty()
            ? lineage.latest(target.time())
            : Optional.of(candidate).filter(lineage.backups()::contains);
    if (backup.isEmpty()) {
      throw new OperationException(
          "no such backup leads to timeline "
              + lineage.timeline()
              + ": see rale-pg backup list, and choose another with --timeline");
    }
    RestorePlan plan = new RestorePlan(archive, lineage, backup.get(), current);
    plan.requireWalUntil(target.time());
    return plan;
  }

  /** Returns the named backup, or the latest on any timeline, which tells the database. */
  private static Catalog.Backup candidate(Target target, Catalog catalog)
      throws OperationException {
    String label = target.label();
    String refusal =
        label.isEmpty()
            ? "the earliest time that can be restored is " + catalog.backups().get(0).ended()
            : "there is no backup " + label;
    return catalog.backups().stream()
        .filter(
            each ->
                label.isEmpty() ? !each.ended().isAfter(target.time()) : each.label().equals(label))
        .reduce((earlier, later) -> later)
        .orElseThrow(() -> new OperationException(refusal + ": see rale-pg backup list"));
  }

  private static long timeline(
      Target target, Catalog.Backup candidate, ArchivedWal archive, long current)
      throws IOException, OperationException {
    if (target.timeline() > 0) {
      return target.timeline();
    }
    boolean namesAbandonedBackup =
        !target.label().isEmpty() && !archive.lineage(current).backups().contains(candidate);
    return archive.timelineAt(namesAbandonedBackup ? candidate.began() : target.time(), current);
  }

  private void requireWalUntil(Instant time) throws IOException, OperationException {
    Optional<String> gap = lineage.gapAfter(backup);
    if (gap.isPresent()
        && archive.ranges(lineage).stream()
            .noneMatch(range -> !time.isBefore(range.from()) && !time.isAfter(range.to()))) {
      throw new OperationException(
          "the archive lacks the WAL segment %s, which follows the backup %s: rale-pg backup list shows what can be restored"
              .formatted(gap.get(), backup.label()));
    }
  }
}
