package org.rale.pg.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Site;
import org.rale.agentkeys.TypedOrder;
import org.rale.agentkeys.TypedReply.Choice;
import org.rale.agentkeys.TypedReply.History;
import org.rale.agentkeys.TypedReply.PreparedRestore;
import org.rale.agentkeys.TypedReply.Recovery;
import org.rale.agentkeys.TypedReply.RestoreCheck;
import org.rale.agentkeys.TypedReply.Verification;
import org.rale.pg.backup.BackupRecovery.Copy;
import org.rale.pg.backup.BackupRecovery.Place;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.server.data.FreeSpace;
import org.rale.pg.server.data.Overwrite;
import org.rale.pg.server.data.Staging;
import org.rale.pg.server.session.Tools;
import org.rale.pg.server.slots.ClientSlots;

/** Plans the {@link BackupRecovery} of a backup, for a restore or to prove it. */
public final class Restore implements AutoCloseable {
  final OrderContext run;
  private final Host host;
  private final Staging staging;
  final BackupPolicy policy;
  final Stanza stanza;
  private final RestorePlan.Target target;
  private final Catalog catalog;

  /** See {@link RestorePlan#admitted}. */
  private final List<Catalog.Backup> admitted;

  final boolean ownDatabase;

  /**
   * Whether the cluster that archives to the repository may be another, which still runs. A copy
   * has the original's system identifier, so that alone does not tell.
   */
  final boolean mayBeCopy;

  private final WalDump events;

  /** The server whose database this is. It differs from {@link #host} for a {@link SideCopy}. */
  private final Host server;

  Restore(OrderContext run, Host server, BackupPolicy policy, RestorePlan.Target target)
      throws IOException, OperationException {
    this(run, server, policy, target, TypedOrder.Source.STORED);
  }

  Restore(
      OrderContext run,
      Host server,
      BackupPolicy policy,
      RestorePlan.Target target,
      TypedOrder.Source source)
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
      throw refusal(
          new OperationException(
              "%s has no backup in the stanza %s".formatted(policy.path(), policy.stanza()),
              "check that the repository is reachable from this server"));
    }
    try {
      admitted = RestorePlan.admitted(target, catalog, host.version());
    } catch (OperationException e) {
      throw refusal(e);
    }
    // A copy that has lost its files would otherwise get its original's archive_command.
    ownDatabase =
        database().system().equals(run.cluster().system())
            && (hasSettings() || source == TypedOrder.Source.STORED);
    mayBeCopy = !ownDatabase || !Branches.archivesTo(policy, server);
    events = new WalDump(new Tools(server, run.tools().runner()), stanza, database());
  }

  private static Restore of(OrderContext run, TypedOrder.CheckRestore order)
      throws IOException, OperationException {
    return new Restore(
        run,
        run.host(),
        order.policy(),
        new RestorePlan.Target(order.time().orElse(Instant.MAX), order.label(), order.timeline()),
        order.source());
  }

  /** Chooses the history and the backup, and checks that this server has room for it. */
  public static RestoreCheck check(OrderContext run, TypedOrder.CheckRestore order)
      throws IOException, OperationException {
    if (order.source() == TypedOrder.Source.GUESSED) {
      Stanzas.requireOnlyChoice(run, order.policy());
    }
    boolean leads = run.isLocal(order.leader());
    Optional<Choice> choice = Optional.empty();
    Recovery planned;
    try (Restore restore = of(run, order)) {
      if (leads) {
        Branches branches = restore.latestBranches();
        RestorePlan plan = restore.choose(branches);
        choice = Optional.of(restore.describe(branches, plan));
        planned = restore.requireRoom(plan.backups(), order);
      } else {
        planned = restore.requireRoom(restore.likelyBackups(), order);
      }
      // The warnings of a recovery in place reach only the agent's log.
      if (restore.mayBeCopy && order.inPlace().isPresent() && leads) {
        run.warn(
            "any subscriptions in the backup will be disabled, because they could take the original"
                + " cluster's rows");
      }
    }
    Optional<Boolean> archived =
        order.inPlace().isPresent() && leads
            ? Optional.of(InPlaceRestore.check(run, order.inPlace().get()))
            : Optional.empty();
    return new RestoreCheck(
        planned, choice, archived, ClientSlots.onDisk(run.host(), run.cluster()));
  }

  /** Only the server that leads the cutover recovers the backup. The others will clone it. */
  public static PreparedRestore prepare(OrderContext run, TypedOrder.PrepareRestore order)
      throws IOException, OperationException {
    run.staging().begin(run.host().version());
    try (Restore restore = of(run, order.checked())) {
      return restore.stage(order);
    }
  }

  public static Verification verify(OrderContext run, TypedOrder.VerifyBackup order)
      throws IOException, OperationException {
    try (Restore restore =
        new Restore(
            run,
            run.host(),
            order.policy(),
            new RestorePlan.Target(Instant.MAX, order.label(), 0))) {
      Branches branches = restore.branches();
      RestorePlan plan = restore.chooseToVerify(branches);
      Verification planned =
          restore.requireScratchRoom(
              plan, "free up space, or name a directory on another disk with --into");
      if (order.dryRun()) {
        return planned;
      }
      try {
        Copy copy = new Copy(Place.SCRATCH, 0, restore.hasSettings(), /* force= */ false);
        return new Verification(restore.recovery(branches, plan, copy).run(), planned.history());
      } finally {
        run.staging().discard();
      }
    }
  }

  /**
   * Checks the room for a copy that will not replace the database, and returns what is planned.
   *
   * @param remedy what to do if there is too little
   */
  Verification requireScratchRoom(RestorePlan plan, String remedy)
      throws IOException, OperationException {
    Catalog.Backup backup = plan.backups().getFirst();
    warnOfDamage(backup);
    FreeSpace.besideServer(host.data(), remedy).require(backup.bytes(), Map.of());
    return new Verification(Recovery.planned(backup.label(), backup.bytes()), history(plan));
  }

  RestorePlan chooseToVerify(Branches branches) throws IOException, OperationException {
    RestorePlan plan = RestorePlan.toVerify(target.label(), branches, admitted.getFirst());
    warnOfEarlyEnd(plan);
    return plan;
  }

  RestorePlan choose(Branches branches) throws IOException, OperationException {
    RestorePlan plan;
    try {
      plan = RestorePlan.choose(target, branches);
    } catch (OperationException e) {
      throw refusal(e);
    }
    if (target.timeline() == 0) {
      plan.otherHistories(branches).forEach(run::warn);
    }
    warnOfEarlyEnd(plan);
    return plan;
  }

  private OperationException refusal(OperationException cause) {
    Site site = run.cluster().site();
    return site.isPaired() && Branches.archivesTo(policy, server)
        ? SiteBackups.pointingToOtherSite(cause, site, catalog, target)
        : cause;
  }

  private PreparedRestore stage(TypedOrder.PrepareRestore order)
      throws IOException, OperationException {
    boolean ownSettings = hasSettings() && (ownDatabase || order.checked().keepSettings());
    boolean inPlace = order.checked().inPlace().isPresent();
    long former = inPlace ? order.reserved() - 1 : 0;
    Optional<Choice> choice = Optional.empty();
    Recovery result;
    if (run.isLocal(order.checked().leader())) {
      Branches branches = latestBranches();
      RestorePlan plan = choose(branches);
      choice = Optional.of(describe(branches, plan));
      result = requireRoom(plan.backups(), order.checked());
      if (inPlace) {
        InPlaceRestore.prepare(run, order, plan, ownSettings);
      } else {
        BackupRecovery recovery =
            recovery(
                branches,
                plan,
                new Copy(Place.BESIDE, order.reserved(), ownSettings, order.checked().force()));
        result = recovery.run();
        recovery.tryStart();
      }
      former = branches.candidates().size() == 1 ? branches.candidates().getFirst().timeline() : 0;
    } else {
      result = requireRoom(likelyBackups(), order.checked());
    }
    Disk.replace(staging.file(StanzaOwner.RESTORED_BY), StanzaOwner.local(host, run.cluster()));
    staging.complete(
        new Staging.Plan(
            run.id(), Cutover.Kind.RESTORE, host.programs(), former, ownSettings, inPlace));
    return new PreparedRestore(result, choice);
  }

  /** The other servers can't make the choice, because the latest WAL is yet to be archived. */
  private List<Catalog.Backup> likelyBackups() throws IOException, OperationException {
    long timeline =
        target.timeline() > 0 || !ownDatabase
            ? target.timeline()
            : run.cluster().position().timeline();
    Lineage lineage = readArchive().lineage(timeline);
    List<Catalog.Backup> backups = admitted.stream().filter(lineage.backups()::contains).toList();
    return backups.isEmpty() ? admitted : backups;
  }

  ArchivedWal readArchive() throws IOException, OperationException {
    return new ArchivedWal(stanza, catalog, database(), admitted.getFirst().ended());
  }

  private Catalog.Database database() {
    return admitted.getFirst().database();
  }

  private boolean hasSettings() {
    return Files.exists(host.data().file("postgresql.conf"));
  }

  Branches branches() throws IOException, OperationException {
    run.progress("reading the archive");
    return Branches.of(readArchive(), events, policy, server, run.cluster());
  }

  private Branches latestBranches() throws IOException, OperationException {
    archiveLatestWal();
    return branches();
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

  private Choice describe(Branches branches, RestorePlan plan) {
    return new Choice(database().system(), branches.archive.timelines().last(), history(plan));
  }

  private static History history(RestorePlan plan) {
    return new History(
        plan.lineage().timeline(),
        plan.lineage().wal().forks().stream()
            .filter(fork -> fork.lsn() >= plan.backups().getFirst().begin())
            .map(fork ->
                "timeline %d up to %s, then "
                    .formatted(fork.timeline(), Position.format(fork.lsn())))
            .collect(Collectors.joining("", "", "timeline " + plan.lineage().timeline())),
        plan.lastCommit().map(commit -> Period.format(commit.time())));
  }

  private void warnOfEarlyEnd(RestorePlan plan) {
    if (plan.stop().isExact()
        && plan.lastCommit()
            .map(WalEvents.Event::time)
            .orElse(Instant.MIN)
            .isBefore(target.time())) {
      run.warn(
          target.isLatest()
              ? "timeline "
                  + plan.lineage().timeline()
                  + " has archived no WAL, so none of its commits are restored"
              : "the archive has no commit after the target, so the recovery ends with the last one"
                  + " that it has");
    }
  }

  void warnOfDamage(Catalog.Backup backup) {
    if (backup.damaged()) {
      run.warn(
          "the backup " + backup.label() + " has corrupt pages, and so will the restored database");
    }
    new Soundness(stanza.catalog())
        .damage(backup.label())
        .ifPresent(reason ->
            run.warn(
                "the backup %s was found damaged in the repository (%s), so its restore may fail"
                    .formatted(backup.label(), reason)));
  }

  /** Checks the room for the first backup whose manifest can be read, and plans its recovery. */
  private Recovery requireRoom(List<Catalog.Backup> backups, TypedOrder.CheckRestore order)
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
      } else if (!host.data().whyNotRecovered().isEmpty() && !host.data().kept().isEmpty()) {
        FreeSpace.inPlace(
                host.data(),
                "move the kept data to another disk, with the tablespaces and the WAL that they"
                    + " link to")
            .require(backup.bytes(), tablespaces);
      }
      warnOfDamage(backup);
      return Recovery.planned(backup.label(), backup.bytes());
    }
    throw new IllegalArgumentException("no backup");
  }

  Map<String, Path> tablespaces(Catalog.Backup backup) throws IOException, OperationException {
    return stanza.holding(backup).tablespaces(backup);
  }

  /** Fails unless there is another backup to try. */
  void passOver(Catalog.Backup backup, OperationException cause, List<Catalog.Backup> backups)
      throws OperationException {
    if (backups.indexOf(backup) == backups.size() - 1 || run.tools().runner().cancelled()) {
      throw cause;
    }
    run.warn(
        "could not restore the backup %s, so another one is tried: %s"
            .formatted(backup.label(), cause.text()));
  }

  BackupRecovery recovery(Branches branches, RestorePlan plan, Copy copy) {
    return new BackupRecovery(this, branches, plan, copy);
  }

  @Override
  public void close() throws IOException {
    events.close();
  }
}
