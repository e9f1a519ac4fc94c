package org.rale.pg.backup;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.TaskProgress;
import org.rale.agentkeys.TypedReply.Recovery;
import org.rale.pg.backup.RestorePlan.Stop;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.server.data.Overwrite;
import org.rale.pg.server.data.Staging;

/**
 * Carries out a {@link RestorePlan} in {@link Staging}, and proves where the recovery has ended.
 */
final class BackupRecovery {
  /** Where the database is recovered. */
  enum Place {
    /** In the staging directory with all its parts, to be deleted. */
    SCRATCH,
    /** As a {@link SideCopy}. */
    ELSEWHERE,
    /** On the disks of the server's database, which it will replace. */
    BESIDE,
    /** On those disks too, by an {@link Overwrite} of that database. */
    IN_PLACE
  }

  /**
   * @param timeline the new timeline of the restored database; 0 if it will not be the cluster's
   */
  record Copy(Place place, long timeline, boolean ownSettings, boolean force) {
    boolean isScratch() {
      return place == Place.SCRATCH || place == Place.ELSEWHERE;
    }
  }

  private final Restore restore;
  private final Branches branches;
  private final RestorePlan plan;
  private final Copy copy;
  private final OrderContext run;
  private final Host host;
  private final Staging staging;

  /** Where the recovery of the staged database has ended; 0 if there is no such database. */
  private long reached;

  BackupRecovery(Restore restore, Branches branches, RestorePlan plan, Copy copy) {
    this.restore = restore;
    this.branches = branches;
    this.plan = plan;
    this.copy = copy;
    run = restore.run;
    host = run.host();
    staging = run.staging();
  }

  /** See {@link #reached}. A failure may leave a database that opens, but ends too early. */
  long reached() {
    return reached;
  }

  /** Leaves the database in {@link Staging#database}, shut down. */
  Recovery run() throws IOException, OperationException {
    List<Catalog.Backup> backups = new ArrayList<>(plan.backups());
    List<Catalog.Backup> fallback = List.of();
    boolean replayed = false;
    for (; ; backups.removeFirst()) {
      Catalog.Backup backup = backups.getFirst();
      try {
        fetch(backup);
        // Each attempt may take hours, and the cause may be in the WAL. So a failure from here on
        // is worth only one earlier backup, a full one.
        if (!replayed) {
          fallback =
              backups.stream()
                  .filter(each -> each.begin() < backup.begin() && each.type().equals("full"))
                  .limit(1)
                  .toList();
          replayed = true;
        }
        backups.removeAll(
            backups.stream()
                .filter(each -> each.begin() < backup.begin())
                .filter(Predicate.not(fallback::contains))
                .toList());
        Recovery result = recover(backup);
        restore.warnOfDamage(backup);
        return result;
      } catch (OperationException e) {
        if (reached > 0 && reached < plan.required()) {
          // An earlier backup would need the same WAL.
          throw e;
        }
        restore.passOver(backup, e, backups);
      }
    }
  }

  /** Proves that the recovered database starts with its settings, and admits the agent. */
  void tryStart() throws IOException, OperationException {
    RestoredLogins.test(run, copy.ownSettings() ? host.data().path() : staging.database());
  }

  private void fetch(Catalog.Backup backup) throws IOException, OperationException {
    reached = 0;
    boolean inPlace = copy.place() == Place.IN_PLACE;
    if (inPlace) {
      staging.discardDatabase();
    } else {
      staging.begin(host.version());
    }
    Repository repository = restore.stanza.holding(backup);
    Map<String, Path> tablespaces = locate(repository.tablespaces(backup), copy.place());
    try {
      repository.restore(
          backup,
          staging.database(),
          tablespaces,
          inPlace,
          percent ->
              run.progress(
                  "copying the backup %s, %d%%".formatted(backup.label(), percent),
                  new TaskProgress(
                      TaskProgress.Task.RESTORE, backup.bytes() / 100 * percent, backup.bytes())));
    } catch (OperationException e) {
      if (!BackupAudit.showsDamage(e)) {
        throw e;
      }
      // If the storage is unavailable, this call fails, and the backup is not reported as damaged.
      repository.tablespaces(backup);
      // Damage in a copy of the repository must not be reported, because its labels are the same.
      if (repository.isFirst() && !restore.mayBeCopy) {
        run.foundDamaged(backup.label());
      }
      throw new OperationException(
          "the backup %s is damaged in the repository (%s)".formatted(backup.label(), e.reason()),
          "check the repository's storage, and take another backup");
    }
    if (!copy.isScratch()) {
      staging.placeWal();
    }
  }

  /** Makes room for the tablespaces of a backup, and returns their new locations. */
  private Map<String, Path> locate(Map<String, Path> original, Place place)
      throws IOException, OperationException {
    Map<String, Path> tablespaces = new TreeMap<>(original);
    switch (place) {
      case SCRATCH -> tablespaces.replaceAll((oid, location) -> staging.file("tablespace-" + oid));
      case ELSEWHERE ->
          tablespaces.replaceAll((oid, location) -> Sibling.TABLESPACE.of(host.data().path(), oid));
      case BESIDE -> tablespaces.putAll(staging.locate(original));
      case IN_PLACE -> {
        Map<String, Path> staying =
            new Overwrite(host).moveTo(staging.database(), original.keySet());
        tablespaces.keySet().removeAll(staying.keySet());
        tablespaces.putAll(staging.locate(tablespaces));
        tablespaces.putAll(staying);
      }
    }
    return tablespaces;
  }

  private Recovery recover(Catalog.Backup backup) throws IOException, OperationException {
    StagedRecovery.Result result = replay(plan.lineage(), backup, plan.stop());
    if (!plan.stop().isExact()
        && !(result.halfDropped().isEmpty() && result.unopened().isEmpty())) {
      // Replay stops only at the first commit after the target, and DROP DATABASE removes the files
      // before it commits. So begin again, and stop at the last commit before the target.
      Lineage grown =
          restore
              .readArchive()
              .lineage(
                  plan.lineage().timeline(), branches.archive.history(plan.lineage().timeline()));
      WalEvents.Found last =
          branches.events.lastCommit(grown, backup.begin(), result.ended().lsn());
      if (result.lastCommit().orElse(Instant.MIN).isAfter(last.time())) {
        throw new OperationException(
            "could not find the last commit before the target in the archive",
            "choose an earlier time or, " + restore.stanza.holding(backup).verifyHint());
      }
      fetch(backup);
      result = replay(grown, backup, Stop.including(last.last(), plan.floor()));
    }
    if (!result.unopened().isEmpty() && !copy.force()) {
      throw new OperationException(
          "could not open %s after the recovery".formatted(String.join(", ", result.unopened())),
          "correct the cause, choose an earlier backup or time, or restore it as it is with"
              + " --force");
    } else if (!copy.isScratch() && result.timeline() != copy.timeline()) {
      throw new OperationException(
          "another server has begun a timeline in the archive meanwhile", "try again");
    }
    result
        .halfDropped()
        .forEach(object ->
            run.warn(
                object
                    + " is invalid, because its DROP had begun before the target: drop it, or"
                    + " restore to an earlier time"));
    result.unopened().forEach(database -> run.warn("could not open " + database));
    for (String subscription : result.disabled()) {
      run.warn(
          subscription
              + " is disabled, because it could take the original cluster's rows: if that cluster"
              + " no longer runs, use ALTER SUBSCRIPTION ... ENABLE");
    }
    // Concurrent commits can be out of order, and a restore to the reported time must have them
    // all.
    Instant latest =
        branches.events.lastCommit(plan.lineage(), backup.begin(), result.ended().lsn()).time();
    return new Recovery(
        backup.label(),
        backup.bytes(),
        Position.format(result.ended().lsn()),
        result.lastCommit().map(time -> time.isAfter(latest) ? time : latest),
        Optional.of(backup.began()));
  }

  private StagedRecovery.Result replay(Lineage lineage, Catalog.Backup backup, Stop stop)
      throws IOException, OperationException {
    Path configured =
        copy.place() == Place.ELSEWHERE
            ? RestoredSettings.isolate(run)
            : RestoredSettings.configure(host, copy.ownSettings(), restore.ownDatabase);
    WalDirectory wal = new WalDirectory(staging.database().resolve("pg_wal"));
    // The files for the numbers in between may be archived again, so they must equal the archive's.
    for (long number = lineage.timeline();
        number < Math.max(lineage.timeline() + 1, copy.timeline());
        number++) {
      String history = branches.archive.history(number);
      if (!history.isEmpty()) {
        Disk.replace(wal.file(TimelineHistory.fileName(number)), history);
      }
    }
    if (!copy.isScratch()) {
      wal.reserve(lineage.timeline(), copy.timeline());
    }
    // Another database's tablespaces can only be in the way of local ones.
    boolean mayCreateTablespaces =
        !copy.isScratch()
            && !restore.ownDatabase
            && Disk.list(host.data().file("pg_tblspc")).isEmpty()
            && host.data().kept().isEmpty();
    StagedRecovery.Result result =
        new StagedRecovery(
                run,
                configured,
                restore.policy.restoreCommand()
                    + " "
                    + String.join(" ", restore.stanza.fetchOptions()),
                lineage,
                backup)
            .until(stop, mayCreateTablespaces, restore.mayBeCopy && !copy.isScratch());
    reached = result.ended().lsn();
    plan.requireReached(
        result.ended(), stop, branches.events, restore.stanza.holding(backup).verifyHint());
    return result;
  }
}
