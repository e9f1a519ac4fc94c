package org.rale.pg.server.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.server.backup.RestorePlan.Stop;
import org.rale.pg.server.data.FreeSpace;
import org.rale.pg.server.data.Overwrite;
import org.rale.pg.server.data.PrivateServer;
import org.rale.pg.server.data.Staging;
import org.rale.pg.server.session.Tools;
import org.rale.pg.server.slots.ClientSlots;
import org.rale.postgres.BackupPolicy;
import org.rale.postgres.Cutover;
import org.rale.postgres.Position;
import org.rale.postgres.Progress;
import org.rale.postgres.TypedOrder;

/** Recovers a backup in {@link Staging}, for a restore or to prove it. */
public final class Restore implements AutoCloseable {
  private final OrderContext run;
  private final Host host;
  private final Staging staging;
  private final BackupPolicy policy;
  private final Stanza stanza;
  private final RestorePlan.Target target;
  private final Catalog catalog;

  /** See {@link RestorePlan#admitted}. */
  private final List<Catalog.Backup> admitted;

  private final boolean ownDatabase;
  private final WalDump events;

  /** The server whose database this is. It differs from {@link #host} for a {@link SideCopy}. */
  private final Host server;

  /** Where the database is recovered. */
  enum Place {
    /** In the staging directory with all its parts, to be deleted. */
    SCRATCH,
    /** As a {@link SideCopy}. */
    ELSEWHERE,
    /** On the disks of the server's database, which it will replace. */
    BESIDE,
    /** Likewise, by an {@link Overwrite}. */
    IN_PLACE
  }

  /**
   * @param timeline the new timeline of the restored database; 0 if it will not be the cluster's
   */
  record Copy(Place place, long timeline, boolean ownSettings, boolean force) {
    boolean isScratch() {
      return timeline == 0;
    }
  }

  Restore(OrderContext run, Host server, BackupPolicy policy, RestorePlan.Target target)
      throws IOException, OperationException {
    this.policy = policy;
    this.server = server;
    this.target = target;
    this.run = run;
    host = run.host();
    staging = run.staging();
    stanza = new Stanza(run.tools(), policy, run::warn);
    catalog = stanza.catalog();
    if (catalog.backups().isEmpty()) {
      throw new OperationException(
          "%s has no backup in the stanza %s: check that the repository is reachable from this server"
              .formatted(policy.path(), policy.stanza()));
    }
    admitted = RestorePlan.admitted(target, catalog, host.version());
    ownDatabase = database().system().equals(run.cluster().system());
    events = new WalDump(new Tools(server, run.tools().runner()), stanza, database());
  }

  private static Restore of(OrderContext run, TypedOrder.CheckRestore order)
      throws IOException, OperationException {
    return new Restore(
        run,
        run.host(),
        order.policy(),
        new RestorePlan.Target(order.time().orElse(Instant.MAX), order.label(), order.timeline()));
  }

  /** Chooses the history and the backup, and checks that this server has room for it. */
  public static void check(OrderContext run, TypedOrder.CheckRestore order)
      throws IOException, OperationException {
    try (Restore restore = of(run, order)) {
      restore.requireRoom(
          run.isLocal(order.leader())
              ? restore.choose(restore.latestBranches()).backups()
              : restore.likelyBackups(),
          order);
    }
    if (order.inPlace().isPresent() && run.isLocal(order.leader())) {
      run.found("archived", InPlaceRestore.isArchived(run, order.inPlace().get()));
    }
    run.found("slots", String.join(",", ClientSlots.onDisk(run.host(), run.cluster())));
  }

  /** Only the server that leads the cutover recovers the backup. The others will clone it. */
  public static void prepare(OrderContext run, TypedOrder.PrepareRestore order)
      throws IOException, OperationException {
    run.staging().begin(run.host().version());
    try (Restore restore = of(run, order.checked())) {
      restore.stage(order);
    }
  }

  public static void verify(OrderContext run, TypedOrder.VerifyBackup order)
      throws IOException, OperationException {
    try (Restore restore =
        new Restore(
            run,
            run.host(),
            order.policy(),
            new RestorePlan.Target(Instant.MAX, order.label(), 0))) {
      Branches branches = restore.branches();
      RestorePlan plan = restore.chooseToVerify(branches);
      restore.report(plan.backups().get(0));
      FreeSpace.besideServer(
              run.host().data(), "free up space, or name a directory on another disk with --into")
          .require(plan.backups().get(0).bytes(), Map.of());
      if (!order.dryRun()) {
        try {
          restore.recoverAny(
              branches,
              plan,
              new Copy(Place.SCRATCH, 0, restore.hasSettings(), /* force= */ false));
        } finally {
          run.staging().discard();
        }
      }
    }
  }

  RestorePlan chooseToVerify(Branches branches) throws IOException, OperationException {
    return report(RestorePlan.toVerify(target.label(), branches, admitted.get(0)));
  }

  RestorePlan choose(Branches branches) throws IOException, OperationException {
    return report(RestorePlan.choose(target, branches));
  }

  private void stage(TypedOrder.PrepareRestore order) throws IOException, OperationException {
    boolean ownSettings = hasSettings() && (ownDatabase || order.checked().keepSettings());
    boolean inPlace = order.checked().inPlace().isPresent();
    long former = inPlace ? order.reserved() - 1 : 0;
    if (run.isLocal(order.checked().leader())) {
      Branches branches = latestBranches();
      RestorePlan plan = choose(branches);
      requireRoom(plan.backups(), order.checked());
      if (inPlace) {
        InPlaceRestore.prepare(run, order, plan);
      } else {
        recoverAny(
            branches,
            plan,
            new Copy(Place.BESIDE, order.reserved(), ownSettings, order.checked().force()));
      }
      former = branches.candidates().size() == 1 ? branches.candidates().get(0).timeline() : 0;
    } else {
      requireRoom(likelyBackups(), order.checked());
    }
    staging.complete(
        new Staging.Plan(
            run.id(), Cutover.Kind.RESTORE, host.programs(), former, ownSettings, inPlace));
  }

  /** The other servers can't make the choice, because the latest WAL is yet to be archived. */
  private List<Catalog.Backup> likelyBackups() throws IOException, OperationException {
    long timeline =
        target.timeline() > 0 || !ownDatabase
            ? target.timeline()
            : run.cluster().position().timeline();
    Lineage lineage = new ArchivedWal(stanza, catalog, database()).lineage(timeline);
    List<Catalog.Backup> backups = admitted.stream().filter(lineage.backups()::contains).toList();
    return backups.isEmpty() ? admitted : backups;
  }

  private Catalog.Database database() {
    return admitted.get(0).database();
  }

  private boolean hasSettings() {
    return Files.exists(host.data().file("postgresql.conf"));
  }

  Branches branches() throws IOException, OperationException {
    run.progress("reading the archive");
    return Branches.of(
        new ArchivedWal(stanza, catalog, database()), events, policy, server, run.cluster());
  }

  private Branches latestBranches() throws IOException, OperationException {
    archiveLatestWal();
    Branches branches = branches();
    run.found("system", database().system());
    run.found("highest", branches.archive.timelines().last());
    for (Lineage each : branches.overtaken()) {
      run.warn(
          "a promotion has left commits behind on %s, which only --timeline restores"
              .formatted(branches.describe(each)));
    }
    return branches;
  }

  private void archiveLatestWal() throws IOException {
    if (run.cluster().hasPrimary() && catalog.belongsTo(run.cluster().system())) {
      try {
        new BackupOrders(run).archiveWal(policy);
      } catch (SQLException | OperationException e) {
        // A damaged database is a reason for a restore, not against one.
        run.warn("could not archive the latest WAL: " + e.getMessage());
      }
    }
  }

  private RestorePlan report(RestorePlan plan) {
    run.found("timeline", plan.lineage().timeline());
    run.found(
        "history",
        plan.lineage().wal().forks().stream()
            .filter(fork -> fork.lsn() >= plan.backups().get(0).begin())
            .map(
                fork ->
                    "timeline %d up to %s, then "
                        .formatted(fork.timeline(), Position.format(fork.lsn())))
            .collect(Collectors.joining("", "", "timeline " + plan.lineage().timeline())));
    plan.lastCommit().ifPresent(time -> run.found("last-archived", Period.format(time)));
    if (plan.stop() instanceof Stop.After
        && plan.lastCommit().orElse(Instant.MIN).isBefore(target.time())) {
      run.warn(
          target.isLatest()
              ? "timeline "
                  + plan.lineage().timeline()
                  + " has archived no WAL, so none of its commits are restored"
              : "the archive has no commit after the target, so the recovery ends with the last one"
                  + " that it has");
    }
    return plan;
  }

  void report(Catalog.Backup backup) {
    run.found("backup", backup.label());
    run.found("bytes", backup.bytes());
    if (backup.damaged()) {
      run.warn(
          "the backup " + backup.label() + " has corrupt pages, and so will the restored database");
    }
  }

  /** Checks the room for the first backup whose manifest can be read. */
  private void requireRoom(List<Catalog.Backup> backups, TypedOrder.CheckRestore order)
      throws IOException, OperationException {
    staging.requireExchangeable();
    for (Catalog.Backup backup : backups) {
      Map<String, Path> tablespaces;
      try {
        tablespaces = tablespaces(backup);
      } catch (OperationException e) {
        passOver(backup, e, backups);
        continue;
      }
      if (order.inPlace().isEmpty()) {
        staging.requireRoomForCopy(backup.bytes(), tablespaces);
      } else if (!host.data().isOverwritten()) {
        Overwrite overwrite = new Overwrite(host);
        overwrite.requireLocations(tablespaces);
        Map<String, Path> locations = new TreeMap<>(tablespaces);
        locations.replaceAll(overwrite.locations()::getOrDefault);
        FreeSpace.inPlace(host.data()).require(backup.bytes(), locations);
      }
      report(backup);
      return;
    }
  }

  Map<String, Path> tablespaces(Catalog.Backup backup) throws IOException, OperationException {
    return stanza.holding(backup).tablespaces(backup);
  }

  /** Fails unless there is another backup to try. */
  private void passOver(
      Catalog.Backup backup, OperationException cause, List<Catalog.Backup> backups)
      throws OperationException {
    if (backups.indexOf(backup) == backups.size() - 1 || run.tools().runner().cancelled()) {
      throw cause;
    }
    run.warn(
        "could not restore the backup %s, so another one is tried: %s"
            .formatted(backup.label(), cause.text()));
  }

  /** Leaves the database in {@link Staging#database}, shut down. */
  void recoverAny(Branches branches, RestorePlan plan, Copy copy)
      throws IOException, OperationException {
    List<Catalog.Backup> backups = new ArrayList<>(plan.backups());
    List<Catalog.Backup> fallback = List.of();
    boolean replayed = false;
    for (; ; backups.remove(0)) {
      Catalog.Backup backup = backups.get(0);
      try {
        fetch(backup, copy);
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
        recover(branches, plan, backup, copy);
        report(backup);
        break;
      } catch (OperationException e) {
        passOver(backup, e, backups);
      }
    }
    if (!copy.isScratch()) {
      // Without archive_mode, a checkpoint would remove WAL that has yet to be archived.
      PrivateServer.tryStart(
          run.tools(),
          staging.database(),
          copy.ownSettings() ? host.data().path() : staging.database(),
          "archive_mode=on");
    }
  }

  private void fetch(Catalog.Backup backup, Copy copy) throws IOException, OperationException {
    boolean inPlace = copy.place() == Place.IN_PLACE;
    if (inPlace) {
      staging.discardDatabase();
    } else {
      staging.begin(host.version());
    }
    Repository repository = stanza.holding(backup);
    repository.restore(
        backup,
        staging.database(),
        locate(repository.tablespaces(backup), copy.place()),
        inPlace,
        percent ->
            run.progress(
                "copying the backup %s, %d%%".formatted(backup.label(), percent),
                new Progress(
                    Progress.Task.RESTORE, backup.bytes() / 100 * percent, backup.bytes())));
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

  private void recover(Branches branches, RestorePlan plan, Catalog.Backup backup, Copy copy)
      throws IOException, OperationException {
    Replay.Result result = replay(branches.archive, plan.lineage(), backup, plan.stop(), copy);
    if (!(plan.stop() instanceof Stop.After)
        && !(result.halfDropped().isEmpty() && result.unopened().isEmpty())) {
      // Replay stops only at the first commit after the target, and DROP DATABASE removes the files
      // before it commits. So begin again, and stop at the last commit before the target.
      Lineage grown =
          new ArchivedWal(stanza, catalog, database())
              .lineage(
                  plan.lineage().timeline(), branches.archive.history(plan.lineage().timeline()));
      WalEvents.Found last = events.lastCommit(grown, backup.begin(), result.begin().lsn());
      if (result.lastCommit().orElse(Instant.MIN).isAfter(last.time())) {
        throw new OperationException(
            "could not find the last commit before the target in the archive: run pgbackrest"
                + " verify, or choose an earlier time");
      }
      fetch(backup, copy);
      result = replay(branches.archive, grown, backup, new Stop.After(last.last()), copy);
    }
    if (!result.unopened().isEmpty() && !copy.force()) {
      throw new OperationException(
          "could not open %s after the recovery: correct the cause, choose an earlier backup or time, or restore it as it is with --force"
              .formatted(String.join(", ", result.unopened())));
    } else if (!copy.isScratch() && result.begin().timeline() != copy.timeline()) {
      throw new OperationException(
          "another server has begun a timeline in the archive meanwhile: try again");
    }
    result
        .halfDropped()
        .forEach(
            object ->
                run.warn(
                    object
                        + " is invalid, because its DROP had begun before the target: drop it, or"
                        + " restore to an earlier time"));
    result.unopened().forEach(database -> run.warn("could not open " + database));
    run.found("lsn", Position.format(result.begin().lsn()));
    run.found("last-commit", result.lastCommit().map(Instant::toString).orElse(""));
    run.found("began", backup.began());
  }

  private Replay.Result replay(
      ArchivedWal archive, Lineage lineage, Catalog.Backup backup, Stop stop, Copy copy)
      throws IOException, OperationException {
    Path configured =
        copy.place() == Place.ELSEWHERE
            ? RestoredSettings.isolate(run)
            : RestoredSettings.configure(host, copy.ownSettings(), ownDatabase);
    WalDirectory wal = new WalDirectory(staging.database().resolve("pg_wal"));
    // The files for the numbers in between may be archived again, so they must equal the archive's.
    for (long number = lineage.timeline();
        number < Math.max(lineage.timeline() + 1, copy.timeline());
        number++) {
      String history = archive.history(number);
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
            && !ownDatabase
            && Disk.list(host.data().file("pg_tblspc")).isEmpty()
            && host.data().kept().isEmpty();
    return new Replay(
            run,
            configured,
            policy.restoreCommand() + " " + String.join(" ", stanza.fetchOptions()),
            lineage,
            backup)
        .until(stop, mayCreateTablespaces);
  }

  @Override
  public void close() throws IOException {
    events.close();
  }
}
