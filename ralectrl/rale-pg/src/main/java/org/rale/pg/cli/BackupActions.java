package org.rale.pg.cli;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.BackupHold;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.TypedOrder;
import org.rale.agentkeys.TypedOrder.PlanExpiry;
import org.rale.agentkeys.TypedOrder.PlanExpiry.After;
import org.rale.agentkeys.TypedReply.Recovery;
import org.rale.agentkeys.TypedReply.RepositoryCheck;
import org.rale.agentkeys.TypedReply.TakenBackup;
import org.rale.agentkeys.TypedReply.Verification;
import org.rale.agentkeys.diagnosis.Diagnosis;
import org.rale.client.output.Failure;
import org.rale.pg.admin.AgentRequests;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.Orders;
import org.rale.pg.admin.SiteRefusal;
import org.rale.pg.config.ClientSettings;

/** Carries out the actions of the {@link BackupCommand}. */
record BackupActions(
    Dialog dialog, ClusterAdmin admin, ClientSettings settings, ClusterAdmin.Listener listener) {
  /** The step of a plan that replaces those of {@link #expiry} during a {@link BackupHold}. */
  static final List<String> HELD =
      List.of(
          "Delete no backup until rale-pg backup enable is given --keep, because the store was"
              + " restored.");

  void run(String action) throws Failure, InterruptedException {
    StoredPolicy found = StoredPolicy.read(admin);
    BackupPolicy stored = found.policy();
    boolean held = found.hold().holds();
    if (!action.equals("take") && !action.equals("disable")) {
      found.requireCurrentStanza(dialog);
    }
    BackupDisabling disabling = new BackupDisabling(this, dialog, admin);
    if (stored == null && action.equals("disable") && (held || disabling.hasLostPolicy())) {
      disabling.run("");
      return;
    }
    BackupPolicy policy = dialog.parseBackupOptions(stored, settings.cluster());
    switch (action) {
      case "enable" ->
          enable(
              policy,
              stored != null && stored.options().equals(policy.options()),
              held && !dialog.arguments.has(BackupCommand.KEEP));
      case "expire" -> expire(policy, held);
      case "take" -> take(policy, found.hold());
      case "verify" -> verify(policy);
      case "disable" -> disabling.run(policy.path());
      default -> new BackupList(dialog, settings.ofServer()).print(policy, admin.state());
    }
  }

  /**
   * @param inUse whether the cluster is backed up into this stanza already
   * @param held whether a {@link BackupHold} outlasts this command
   */
  private void enable(BackupPolicy wanted, boolean inUse, boolean held)
      throws Failure, InterruptedException {
    ClusterState state = admin.state();

    List<String> servers = Orders.allServers(state);
    boolean follows = state.site().state().follows();
    String primary = follows ? "" : ownPrimary(state);
    Map<String, Map<String, String>> running = admin.serverSettings(state);
    boolean backedUp =
        inUse
            && state.get(Key.LAST_BACKUP).number() > 0
            && !hasGap(running.getOrDefault(primary, Map.of()), Diagnosis.of(state).about(primary));
    Collection<RepositoryCheck> checks;
    try (Orders orders = new Orders(admin, dialog::warn)) {
      checks = orders.ask(new TypedOrder.CheckRepository(wanted), servers).values();
    }
    if (!dialog.arguments.force()) {
      requireNoOtherUse(checks);
    }
    BackupPolicy policy =
        inUse || dialog.arguments.has(BackupCommand.KEEP) ? wanted : adopt(wanted, checks);
    if (policy.keep() != wanted.keep()) {
      dialog.warn(
          "the repository may have backups from before, so rale-pg sets no limit: choose one with"
              + " rale-pg backup enable --keep NUMBER");
    }
    List<String> change =
        new ArrayList<>(
            List.of(
                "set",
                "archive_mode=on",
                "archive_command=" + policy.archiveCommand(),
                "restore_command=" + policy.restoreCommand()));
    if (checks.stream().noneMatch(RepositoryCheck::hasTimeout)) {
      change.add("archive_timeout=60");
    }
    List<String> plan =
        new ArrayList<>(
            List.of(
                (follows
                        ? "Once this site is promoted, take a full backup, and archive"
                        : "Archive")
                    + " the WAL in the stanza %s of %s."
                        .formatted(policy.stanza(), policy.path())));
    if (checks.stream().anyMatch(each -> each.otherOwner().isPresent())) {
      plan.add("TAKE OVER the stanza of another cluster, which must never archive there again.");
    }
    // A server that is being cloned reports no settings, and starts with the new ones anyway.
    boolean archives =
        running.values().stream()
            .allMatch(each -> (inUse && each.isEmpty()) || "on".equals(each.get("archive_mode")));
    boolean restarts =
        !archives
            || state.members().stream()
                .flatMap(each -> each.pendingRestart().stream())
                .anyMatch(setting -> !inUse || setting.equals("archive_mode"));
    if (restarts) {
      plan.add(
          follows
              ? "Restart each server now, so that the promotion needs no restart."
              : "Restart each server, the primary last. Its clients reconnect, or wait in"
                  + " PgBouncer.");
    }
    if (!backedUp && !follows) {
      plan.add("Take a backup now.");
    }
    plan.add(
        policy.dailyAt() == null
            ? "Take further backups only on request."
            : "Take a backup every day at %s UTC, and a full one each week."
                .formatted(policy.dailyAt()));
    if (policy.reading() != BackupPolicy.Reading.AUTO) {
      plan.add(
          policy.reading() == BackupPolicy.Reading.YES
              ? "Read each new full backup back, before an older one expires."
              : "Do not read the backups back, and check only the sizes of their files.");
    }
    plan.addAll(
        held
            ? HELD
            : expiry(
                dialog,
                admin,
                new PlanExpiry(policy, follows ? After.FULL_BACKUP : After.NEXT_BACKUP),
                follows ? servers.get(0) : primary));
    if (!dialog.agree("Enable backups?", plan)) {
      return;
    }
    if (follows) {
      configure(change, restarts);
      requireArchiveMode(policy, servers, restarts);
      record(policy, held, checks);
      return;
    }
    try (Orders orders = new Orders(admin, dialog::warn)) {
      orders.run(new TypedOrder.CreateStanza(policy), primary);
      orders.ask(new TypedOrder.CheckStanza(policy), servers);
    }
    configure(change, restarts);
    requireArchiveMode(policy, servers, restarts);
    try (Orders orders = new Orders(admin, dialog::warn)) {
      // The agent's timer waits while there is an order.
      orders.run(new TypedOrder.CheckStanza(policy), primary);
      admin.enableBackups(policy, held);
      if (!inUse && state.get(Key.LAST_BACKUP).number() > 0) {
        // If the command fails from here on, the former stanza's backup would seem to have
        // vanished.
        admin.recordBackup(0);
      }
      requireArchivedSegment(orders, policy);
      if (!backedUp) {
        report(
            dialog,
            admin,
            orders.ask(
                new TypedOrder.TakeBackup(StoredPolicy.forOrder(policy, held), /* full= */ false),
                Orders.primary(admin.state())));
      }
    }
    if (inUse) {
      dialog.say(
          policy.dailyAt() == null
              ? "Backups are now taken only on request."
              : "A backup is now taken every day at %s UTC.".formatted(policy.dailyAt()));
    }
    dialog.say("Backups are enabled. To prove one, run rale-pg backup verify.");
  }

  /** Fails if another cluster uses the stanza, or if this cluster uses another archive. */
  static void requireNoOtherUse(Collection<RepositoryCheck> checks) throws Failure {
    for (RepositoryCheck check : checks) {
      if (check.otherOwner().isPresent()) {
        RepositoryCheck.OtherOwner owner = check.otherOwner().get();
        throw Failure.failed(
                owner.idle()
                    ? "the stanza belongs to another cluster, which may still run even if it is"
                        + " silent"
                    : "another cluster has archived commits in this stanza since this database was"
                        + " restored",
                "For a copy, choose an unused --stanza. To confirm that the other cluster is"
                    + " permanently gone, and take over its backups, add --force.")
            .with(List.of("The archive has " + owner.history() + "."));
      }
    }
    if (checks.stream().anyMatch(RepositoryCheck::replacesCommand)) {
      throw Failure.failed(
          "another archive_command is in use, and its archive would get no more WAL",
          "To replace it, add --force.");
    }
  }

  /** Leaves the rest to the agent of the site's next primary. */
  private void record(BackupPolicy policy, boolean held, Collection<RepositoryCheck> checks)
      throws Failure {
    admin.enableBackups(policy, held);
    if (checks.stream().allMatch(each -> each.backups() == 0)) {
      // The agent creates a stanza only for a site without a backup on record.
      admin.recordBackup(0);
    }
    dialog.say("The repository is recorded. Backups begin when this site is promoted.");
  }

  private static String ownPrimary(ClusterState state) throws Failure {
    if (state.site().state().follows()) {
      throw Failure.failed(
          "this site follows the other site, so it takes no backups and deletes none",
          "Run this command at the writing site. Backups begin here when this site is promoted.");
    }
    SiteRefusal.requireRealPrimary(state);
    return Orders.primary(state);
  }

  /**
   * Returns whether the primary's reports show WAL that was never archived. No earlier backup leads
   * past that.
   */
  static boolean hasGap(Map<String, String> settings, List<Problem> problems) {
    // A report omits the settings that have their default, and an empty one tells nothing.
    return (!settings.isEmpty() && !settings.containsKey("archive_mode"))
        || problems.stream().anyMatch(each -> each.code() == ProblemCode.ARCHIVE_GAP);
  }

  /**
   * Restarts the servers that still run without archive_mode. A version of the shared configuration
   * that has not changed restarts none.
   *
   * @param mayRestart whether the plan has announced that
   */
  private void requireArchiveMode(BackupPolicy policy, List<String> servers, boolean mayRestart)
      throws Failure, InterruptedException {
    List<String> off = withoutArchiveMode(policy, servers);
    if (!off.isEmpty() && mayRestart) {
      new ServerRequests(admin, dialog.terminal::note)
          .restartAll(
              AgentRequests.order(admin.state()).stream().filter(off::contains).toList(),
              /* switchOver= */ false,
              /* force= */ false);
      off = withoutArchiveMode(policy, servers);
    }
    if (!off.isEmpty()) {
      throw Failure.failed(
          "archive_mode is still off on " + String.join(", ", off),
          "Remove any archive_mode from the server's own configuration, run rale-pg restart --all,"
              + " and repeat this command. If that takes no backup, run rale-pg backup take.");
    }
  }

  private List<String> withoutArchiveMode(BackupPolicy policy, List<String> servers)
      throws Failure, InterruptedException {
    try (Orders orders = new Orders(admin, dialog::warn)) {
      return orders.ask(new TypedOrder.CheckStanza(policy), servers).entrySet().stream()
          .filter(each -> each.getValue().archiveMode().equals(Optional.of("off")))
          .map(Map.Entry::getKey)
          .toList();
    }
  }

  private void requireArchivedSegment(Orders orders, BackupPolicy policy)
      throws Failure, InterruptedException {
    try {
      orders.run(new TypedOrder.ArchiveWal(policy), Orders.primary(admin.state()));
    } catch (Failure e) {
      throw Failure.failed(
              "the settings are stored, but no WAL segment has reached the repository",
              "Correct the error, which the primary's PostgreSQL may have logged. Then run rale-pg"
                  + " reload --all, and rale-pg backup enable. If that takes no backup, run rale-pg"
                  + " backup take.")
          .with(List.of(e.sentence()));
    }
  }

  /** A number that nobody chose for this stanza applies only if that is known to be empty. */
  static BackupPolicy adopt(BackupPolicy policy, Collection<RepositoryCheck> checks) {
    long backups = checks.stream().mapToLong(RepositoryCheck::backups).max().orElseThrow();
    return backups == 0 ? policy : policy.withKeep(0);
  }

  /** Returns the steps of a plan that state the retention, and the backups that it deletes. */
  static List<String> expiry(Dialog dialog, ClusterAdmin admin, PlanExpiry order, String server)
      throws Failure, InterruptedException {
    try (Orders orders = new Orders(admin, dialog::warn)) {
      return orders.ask(order, server).steps();
    }
  }

  private void expire(BackupPolicy policy, boolean held) throws Failure, InterruptedException {
    if (held) {
      throw Failure.failed(
          BackupHold.CONSEQUENCE, "First run the rale-pg backup enable that rale-pg check shows.");
    }
    String primary = ownPrimary(admin.state());
    List<String> plan =
        new ArrayList<>(expiry(dialog, admin, new PlanExpiry(policy, After.NO_BACKUP), primary));
    plan.add("MAKE NO EXCEPTION for the last sound backup and its WAL.");
    plan.add("Keep the way back from a restore or an upgrade only if an earlier backup stays.");
    if (dialog.agree("Delete what has expired?", plan)) {
      try (Orders orders = new Orders(admin, dialog::warn)) {
        orders.run(new TypedOrder.ExpireBackups(policy), primary);
      }
      dialog.say("What had expired is deleted.");
    }
  }

  /** Runs rale-pg config, whose output counts as progress here. */
  void configure(List<String> operands, boolean restart) throws Failure, InterruptedException {
    Terminal terminal = dialog.terminal;
    ParsedCommand arguments =
        new ParsedCommand(
            "config",
            settings.file(),
            restart
                ? Map.of(CommonOptions.YES.name(), "true", ConfigCommand.RESTART.name(), "true")
                : Map.of(CommonOptions.YES.name(), "true"),
            operands);
    new ConfigActions(
            arguments,
            new Terminal(terminal.in(), terminal.err(), terminal.err()),
            settings,
            listener,
            ConfigCompletion.Overrides.FAIL)
        .run(admin);
  }

  private void take(BackupPolicy policy, BackupHold hold) throws Failure, InterruptedException {
    String primary = ownPrimary(admin.state());
    boolean full = dialog.arguments.has(BackupCommand.FULL);
    List<String> plan = new ArrayList<>();
    plan.add(
        hold == BackupHold.MOVED
            ? "Back up %s into the stanza that gets its WAL.".formatted(primary)
            : "Back up %s into the stanza %s of %s."
                .formatted(primary, policy.stanza(), policy.path()));
    After after = full ? After.FULL_BACKUP : After.NEXT_BACKUP;
    plan.addAll(
        hold.holds() ? HELD : expiry(dialog, admin, new PlanExpiry(policy, after), primary));
    if (dialog.agree("Take a backup?", plan)) {
      try (Orders orders = new Orders(admin, dialog::warn)) {
        report(
            dialog,
            admin,
            orders.ask(
                new TypedOrder.TakeBackup(StoredPolicy.forOrder(policy, hold.holds()), full),
                primary));
      }
    }
  }

  static void report(Dialog dialog, ClusterAdmin admin, TakenBackup taken) throws Failure {
    admin.recordBackup(taken.ended());
    dialog.json.field("backup", taken.label());
    dialog.say("The backup " + taken.label() + " is complete.");
  }

  private void verify(BackupPolicy policy) throws Failure, InterruptedException {
    ClusterState state = admin.state();
    String server =
        dialog.value(
            CommonOptions.NODE,
            state.members().stream()
                .filter(AgentReport::streaming)
                .map(AgentReport::name)
                .findFirst()
                .orElse(state.lastHolder()));
    if (state.member(server) == null) {
      throw Failure.failed(
          "no agent is running for the server \"" + server + "\"",
          "See rale-pg list, and choose one with --node.");
    }
    List<String> words = dialog.arguments.operands();
    String label = words.size() > 1 ? words.get(1) : "";
    Recovery planned;
    try (Orders orders = new Orders(admin, dialog::warn)) {
      planned =
          orders
              .ask(new TypedOrder.VerifyBackup(policy, label, /* dryRun= */ true), server)
              .recovery();
    }
    if (dialog.agree(
        "Verify the backup?",
        List.of(
            "On %s, restore the backup %s (%s) into a scratch directory."
                .formatted(server, planned.backup(), Text.size(planned.bytes())),
            "Replay the archived WAL there, open the database, and delete it again."))) {
      Verification result;
      try (Orders orders = new Orders(admin, dialog::warn)) {
        result =
            orders.ask(new TypedOrder.VerifyBackup(policy, label, /* dryRun= */ false), server);
      }
      dialog
          .json
          .field("backup", result.recovery().backup())
          .field("server", server)
          .field("timeline", result.history().timeline())
          .field("lsn", result.recovery().lsn());
      admin.recordRestore(result.recovery().backup());
      dialog.say(RestoreOutput.verified(result));
      RestoreOutput.reportLastCommit(dialog, result.recovery());
    }
  }
}
