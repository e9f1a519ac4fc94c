package org.rale.pg.cli;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.rale.agentkeys.BackupHold;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.RestoreGoal;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.TypedOrder;
import org.rale.agentkeys.TypedOrder.PlanExpiry.After;
import org.rale.agentkeys.TypedReply.Recovery;
import org.rale.agentkeys.TypedReply.TakenBackup;
import org.rale.client.output.Failure;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.CutoverControl;
import org.rale.pg.admin.Orders;
import org.rale.pg.admin.SiteRefusal;
import org.rale.pg.config.ClientSettings;
import org.rale.pg.config.Settings;
import org.rale.pg.server.configuration.InitialRules;

/** The steps of restore and upgrade: check, ask, prepare, cut over, and wait for the standbys. */
record CutoverDialog(Dialog dialog, ClusterAdmin admin, String cluster) {

  /** A new restore or upgrade. */
  interface Operation {
    void begin(ClusterState state) throws Failure, InterruptedException;
  }

  /** Checks that the command line asks for exactly one thing. */
  static void checkOptions(ParsedCommand arguments) throws Failure {
    if (Stream.of(CommonOptions.TO, CommonOptions.CANCEL, CommonOptions.FINISH)
            .filter(arguments::has)
            .count()
        != 1) {
      throw arguments.usage(arguments.verb() + " needs either --to or --cancel, or else --finish");
    }
  }

  /** Begins the operation, unless an earlier one is to be canceled or finished. */
  void run(Operation operation) throws Failure, InterruptedException {
    ClusterState state = admin.state();
    // A cutover that is under way has no primary either, and must be able to end.
    if (Cutover.underWay(state) == null) {
      SiteRefusal.requireRealPrimary(state);
    }
    RepeatedCutover repetition = new RepeatedCutover(dialog.arguments, state);
    Optional<Cutover> repeated = repetition.byWords();
    if (dialog.arguments.has(CommonOptions.CANCEL)) {
      cancel(CutoverControl.cancelable(state));
    } else if (dialog.arguments.has(CommonOptions.FINISH)) {
      finish(state, repetition.toFinish());
    } else if (repeated.isPresent()) {
      finish(state, repeated.get());
    } else {
      operation.begin(state);
    }
  }

  private void finish(ClusterState state, Cutover last) throws Failure, InterruptedException {
    if (!last.isUnfinished()) {
      dialog.say("The %s is complete already. Nothing was changed.".formatted(last.describe()));
      return;
    }
    List<String> steps = new ArrayList<>();
    steps.add(
        "Finish the same %s, which has begun already. The database is not replaced a second time."
            .formatted(last.kind().word()));
    RestoreGoal goal = last.goal();
    if (goal != null) {
      steps.add("Its target is " + goal.describe() + ".");
    }
    steps.addAll(expiry(Cutover.underWay(state) == null ? state.holder() : "", After.NEXT_BACKUP));
    if (dialog.arguments.has(RestoreCommand.BACKUP)) {
      dialog.warn(
          "--backup is ignored, because the unfinished restore has chosen its backup already");
    }
    boolean asked = dialog.arguments.has(CommonOptions.FINISH);
    if (asked ? dialog.show(steps) : dialog.agree("Continue?", steps)) {
      try (Orders orders = new Orders(admin, dialog::warn)) {
        complete(orders, last);
      }
      if (!asked) {
        dialog.warn(
            "this has only finished the " + last.kind().word() + " that an earlier command began");
      }
    }
  }

  private void cancel(Cutover cutover) throws Failure, InterruptedException {
    if (cutover.kind() == Cutover.Kind.RESTORE && cutover.method() == Cutover.Method.IN_PLACE) {
      dialog.warn(
          "the former database may be overwritten already, and returns only if the first plan has"
              + " promised that");
    }
    if (dialog.agree(
        "Cancel it?",
        List.of(
            "Cancel the %s on %s, and start the former database."
                .formatted(cutover.kind().word(), cutover.node())))) {
      try (Orders orders = new Orders(admin, dialog::warn)) {
        String primary = new CutoverControl(orders).cancel();
        dialog.json.field("primary", primary);
        dialog.say("The former database accepts writes on " + primary + ".");
      }
    }
  }

  void restore(ClusterState state, CommandContext context) throws Failure, InterruptedException {
    ClientSettings settings = context.settings();
    Optional<Instant> target =
        RestoreTarget.of(dialog, admin.serverSettings(state), state, server(settings));
    StoredPolicy inStore = StoredPolicy.read(admin);
    inStore.requireCurrentStanza(dialog);
    BackupPolicy stored = inStore.policy();
    BackupPolicy policy = dialog.parseBackupOptions(stored, cluster);
    long timeline = dialog.number(RestoreCommand.TIMELINE);
    RepeatedCutover repetition = new RepeatedCutover(dialog.arguments, state);
    Optional<Cutover> repeated = repetition.byMeaning(RestoreGoal.of(target, timeline, policy));
    if (repeated.isPresent()) {
      finish(state, repeated.get());
      return;
    }
    List<String> servers = Orders.allServers(state);
    String leader = CutoverControl.leader(state);
    boolean keepsSettings = dialog.arguments.has(RestoreCommand.KEEP_SETTINGS);
    var restore =
        new TypedOrder.CheckRestore(
            leader,
            policy,
            target,
            timeline,
            dialog.value(RestoreCommand.BACKUP, ""),
            keepsSettings,
            dialog.arguments.has(RestoreCommand.FORCE),
            dialog.arguments.has(CommonOptions.IN_PLACE)
                ? Optional.of(CutoverControl.termsInPlace(state, stored))
                : Optional.empty(),
            dialog.source(stored, cluster));
    RestoreFindings found = RestoreFindings.of(check(restore, servers), leader);
    CutoverPlan plan = CutoverPlan.of(restore, found, state, stored != null);
    dialog
        .json
        .field("backup", found.backup())
        .field("timeline", found.timeline())
        .field("target", target.map(Instant::toString).orElse("latest"))
        .strings("lost_slots", found.slots());
    if (!agree(
        "Restore the database?", leader, repetition.notice(admin.history(), Instant.now()), plan)) {
      return;
    }
    if (!keepsSettings && !found.system().equals(state.system())) {
      withdrawInitialRules(context);
    }
    try (Orders orders = new Orders(admin, dialog::warn)) {
      CutoverControl control = new CutoverControl(orders);
      long reserved = control.reserveTimeline(found.highest());
      var preparation = new TypedOrder.PrepareRestore(found.settle(restore), reserved);
      Recovery prepared =
          Objects.requireNonNull(prepare(orders, preparation, servers).get(leader)).recovery();
      if (plan.method() == Cutover.Method.BESIDE) {
        dialog.json.field("restored_backup", prepared.backup());
        RestoreOutput.reportLastCommit(dialog, prepared);
      }
      Cutover cutover = plan.toCutover(orders.id, state, repetition.fingerprint());
      control.begin(state, cutover, reserved);
      complete(orders, cutover);
      admin.recordRestore(
          plan.method() == Cutover.Method.BESIDE ? prepared.backup() : found.backup());
    }
    if (!found.system().equals(state.system())) {
      dialog.warn(
          "backups are not enabled here: run rale-pg backup enable with an unused --stanza or, if"
              + " the original cluster is permanently gone, with --force");
    }
  }

  /** The rules with which the set-up has created an empty database must yield to the backup's. */
  private void withdrawInitialRules(CommandContext context) throws Failure, InterruptedException {
    if (!InitialRules.are(admin.configuration().current().version().effective().rules())) {
      return;
    }
    Terminal terminal = dialog.terminal;
    try {
      new ConfigActions(
              new ParsedCommand(
                  "config",
                  context.settings().file(),
                  Map.of(CommonOptions.YES.name(), "true", CommonOptions.FORCE.name(), "true"),
                  List.of("unshare-rules")),
              new Terminal(terminal.in(), terminal.err(), terminal.err()),
              context.settings(),
              context,
              ConfigCompletion.Overrides.WARN)
          .run(admin);
      dialog.warn(
          "stopped sharing the access rules, so that those of the backup take effect; after the"
              + " restore, run rale-pg config import-rules on the primary");
    } catch (Failure e) {
      // The agents keep the backup's rules anyway, and check then asks what to do.
      dialog.warn("could not stop sharing the access rules: " + e.sentence());
    }
  }

  private static Optional<Settings> server(ClientSettings settings) {
    try {
      return Optional.of(settings.ofServer());
    } catch (Failure noServer) {
      return Optional.empty();
    }
  }

  void upgrade(ClusterState state) throws Failure, InterruptedException {
    RepeatedCutover repetition = new RepeatedCutover(dialog.arguments, state);
    Optional<Cutover> repeated = repetition.upgradeAwaitingStandbys();
    if (repeated.isPresent()) {
      finish(state, repeated.get());
      return;
    }
    String given = dialog.value(CommonOptions.TO, "");
    List<String> servers = Orders.allServers(state);
    CutoverControl.leader(state);
    CutoverControl.requireStreaming(state);
    String primary = Orders.primary(state);
    StoredPolicy.read(admin).requireCurrentStanza(dialog);
    Optional<BackupPolicy> policy = policy();
    var upgrade =
        new TypedOrder.CheckUpgrade(
            primary,
            policy,
            Text.number(given) > 0 ? given : dialog.path(CommonOptions.TO),
            dialog.arguments.has(CommonOptions.IN_PLACE));
    dialog.terminal.note(
        "the rehearsal, like pg_upgrade, can run functions of the database's users as the"
            + " superuser");
    UpgradeFindings found = UpgradeFindings.of(check(upgrade, servers), upgrade);
    dialog.json.field("from", found.from()).field("to", found.to());
    if (found.from() == found.to()) {
      Optional<Cutover> unfinished = repetition.unfinished();
      if (unfinished.isPresent()) {
        finish(state, unfinished.get());
      } else {
        dialog.say(
            "The cluster already runs PostgreSQL "
                + found.to()
                + ". For a minor release, use rale-pg restart --all.");
      }
      return;
    }
    CutoverPlan plan = CutoverPlan.of(upgrade, found, state, dialog.arguments.force());
    dialog.json.field("rehearsal_seconds", found.seconds());
    if (!agree("Upgrade the database?", primary, Optional.empty(), plan)) {
      return;
    }
    try (Orders orders = new Orders(admin, dialog::warn)) {
      prepare(orders, new TypedOrder.PrepareUpgrade(upgrade), servers);
      Cutover cutover = plan.toCutover(orders.id, state, repetition.fingerprint());
      new CutoverControl(orders).begin(state, cutover, 0);
      complete(orders, cutover);
    }
  }

  private boolean agree(String question, String leader, Optional<String> notice, CutoverPlan plan)
      throws Failure, InterruptedException {
    List<String> steps = new ArrayList<>(notice.stream().toList());
    steps.addAll(plan.steps());
    steps.addAll(expiry(leader, plan.expiry()));
    return dialog.agree(question, steps);
  }

  /**
   * Returns the steps that say what the backup after the cutover will delete.
   *
   * @param server whose agent is asked for that; empty if none takes orders now
   */
  private List<String> expiry(String server, After after) throws Failure, InterruptedException {
    Optional<BackupPolicy> policy = policy();
    if (policy.isEmpty()) {
      return List.of();
    } else if (BackupHold.of(admin.state()).holds()) {
      return BackupActions.HELD;
    } else if (server.isEmpty()) {
      return List.of("Backups expire as the first plan has said.");
    }
    try {
      return BackupActions.expiry(
          dialog, admin, new TypedOrder.PlanExpiry(policy.get(), after), server);
    } catch (Failure e) {
      // The cluster's own repository may be lost, and the restore be from another.
      dialog.warn("could not tell which backups will expire: " + e.text());
      return List.of();
    }
  }

  private Optional<BackupPolicy> policy() throws Failure {
    StoredPolicy stored = StoredPolicy.read(admin);
    return Optional.ofNullable(stored.policy())
        .map(policy -> StoredPolicy.forOrder(policy, stored.hold().holds()));
  }

  /** No order is held while the administrator reads the plan. */
  private <R> Map<String, R> check(TypedOrder.WithReply<R> order, List<String> servers)
      throws Failure, InterruptedException {
    try (Orders orders = new Orders(admin, dialog::warn)) {
      return prepare(orders, order, servers);
    }
  }

  private static <R> Map<String, R> prepare(
      Orders orders, TypedOrder.WithReply<R> order, List<String> servers)
      throws Failure, InterruptedException {
    orders.ifInterrupted(
        "the database was not stopped or changed. The agents discard what they have prepared, so"
            + " there is no need for --cancel");
    try {
      return orders.ask(order, servers);
    } catch (Failure e) {
      throw Failure.failed(
          e.text(),
          "The database was not stopped or changed." + (e.hint() == null ? "" : " " + e.hint()));
    }
  }

  private void complete(Orders orders, Cutover cutover) throws Failure, InterruptedException {
    CutoverControl control = new CutoverControl(orders);
    String primary = control.awaitPrimary(cutover);
    boolean upgrade = cutover.kind() == Cutover.Kind.UPGRADE;
    dialog.json.field("primary", primary);
    dialog.say("The %s database runs on %s.".formatted(upgrade ? "upgraded" : "restored", primary));
    try {
      if (upgrade) {
        Optional<TakenBackup> taken = orders.ask(new TypedOrder.FinishUpgrade(policy()), primary);
        if (taken.isPresent()) {
          BackupActions.report(dialog, admin, taken.get());
        }
      }
      control.finish(cutover);
    } catch (Failure e) {
      throw Failure.failed(
              "the database was replaced, but a later step failed: " + e.text(),
              "Correct that, and run " + cutover.kind().finishCommand() + ".")
          .with(e.details());
    }
    dialog.say(
        "The %s is complete.".formatted(cutover.kind().word())
            + (cutover.method() == Cutover.Method.BESIDE
                ? " rale-pg check names the previous data until you remove it."
                : ""));
  }
}
