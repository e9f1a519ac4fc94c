package org.rale.pg.cli;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.Orders;
import org.rale.pg.config.ClientSettings;
import org.rale.postgres.BackupPolicy;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Key;
import org.rale.postgres.Member;
import org.rale.postgres.Order;
import org.rale.postgres.Text;
import org.rale.postgres.TypedOrder;
import org.rale.ralectrl.output.Failure;

/** Carries out the actions of the {@link BackupCommand}. */
record BackupActions(
    Dialog dialog, ClusterAdmin admin, ClientSettings settings, ClusterAdmin.Listener listener) {
  void run(String action) throws Failure, InterruptedException {
    BackupPolicy stored = admin.configuration().instructions().policy();
    BackupPolicy policy = dialog.policy(stored, settings.cluster());
    switch (action) {
      case "enable" ->
          enable(
              policy,
              stored != null
                  && stored.options().equals(policy.options())
                  && admin.state().has(Key.LAST_BACKUP));
      case "take" -> take(policy);
      case "verify" -> verify(policy);
      case "disable" -> disable(policy);
      default -> new BackupList(dialog, settings.ofServer()).print(policy, admin.state());
    }
  }

  private void enable(BackupPolicy policy, boolean backedUp) throws Failure, InterruptedException {
    ClusterState state = admin.state();
    List<String> servers = Orders.allServers(state);
    String primary = Orders.primary(state);
    Collection<Order.Reply> checks;
    try (Orders orders = new Orders(admin, dialog::warn)) {
      checks = orders.run(new TypedOrder.CheckRepository(policy), servers).values();
    }
    if (checks.stream().anyMatch(each -> each.text("replaces").equals("true"))
        && !dialog.arguments.force()) {
      throw Failure.failed(
          "another archive_command is in use, and its archive would get no more WAL",
          "To replace it, add --force.");
    }
    List<String> change =
        new ArrayList<>(
            List.of(
                "set",
                "archive_mode=on",
                "archive_command=" + policy.archiveCommand(),
                "restore_command=" + policy.restoreCommand()));
    if (checks.stream().noneMatch(each -> each.text("timeout").equals("true"))) {
      change.add("archive_timeout=60");
    }
    List<String> plan =
        new ArrayList<>(
            List.of(
                "Archive the WAL in the stanza %s of %s."
                    .formatted(policy.stanza(), policy.path())));
    if (!admin.serverSettings(state).values().stream()
            .allMatch(each -> "on".equals(each.get("archive_mode")))
        || state.members().stream().anyMatch(each -> !each.pendingRestart().isEmpty())) {
      plan.add(
          "Restart each server, the primary last. Its clients reconnect, or wait in PgBouncer.");
    }
    if (!backedUp) {
      plan.add("Take a backup now.");
    }
    plan.add(
        policy.dailyAt() == null
            ? "Take further backups only on request."
            : "Take a backup every day at %s UTC, and a full one each week."
                .formatted(policy.dailyAt()));
    plan.add(
        policy.keep() == 0
            ? "Keep the backups as pgbackrest.conf says."
            : "Keep %d full backups, and delete what is older.".formatted(policy.keep()));
    if (!dialog.agree("Enable backups?", plan)) {
      return;
    }
    try (Orders orders = new Orders(admin, dialog::warn)) {
      orders.run(new TypedOrder.CreateStanza(policy), primary);
      orders.run(new TypedOrder.CheckStanza(policy), servers);
    }
    configure(change);
    try (Orders orders = new Orders(admin, dialog::warn)) {
      // The agent's timer waits while there is an order.
      orders.run(new TypedOrder.CheckStanza(policy), primary);
      admin.configuration().setBackupPolicy(policy);
      if (!backedUp) {
        report(
            dialog,
            admin,
            orders.run(
                new TypedOrder.TakeBackup(policy, /* full= */ false),
                Orders.primary(admin.state())));
      }
    }
    dialog.say("Backups are enabled. To prove one, run rale-pg backup verify.");
  }

  private void disable(BackupPolicy policy) throws Failure, InterruptedException {
    if (dialog.agree(
        "Disable backups?",
        List.of(
            "Stop archiving WAL and taking backups. The repository of "
                + policy.path()
                + " stays as it is.",
            "Restart each server, the primary last."))) {
      configure(List.of("reset", "archive_mode", "archive_command", "restore_command"));
      admin.disableBackups();
      dialog.say("Backups are disabled.");
    }
  }

  /** Runs rale-pg config, whose output counts as progress here. */
  private void configure(List<String> operands) throws Failure, InterruptedException {
    Terminal terminal = dialog.terminal;
    Arguments arguments =
        new Arguments(
            "config",
            settings.file(),
            Map.of(CommonOptions.YES.name(), "true", ConfigCommand.RESTART.name(), "true"),
            operands);
    new ConfigActions(
            arguments,
            new Terminal(terminal.in(), terminal.err(), terminal.err()),
            settings,
            listener,
            ConfigCompletion.Overrides.FAIL)
        .run(admin);
  }

  private void take(BackupPolicy policy) throws Failure, InterruptedException {
    String primary = Orders.primary(admin.state());
    if (dialog.agree(
        "Take a backup?",
        List.of(
            "Back up %s into the stanza %s of %s."
                .formatted(primary, policy.stanza(), policy.path()),
            "Delete the backups that are no longer to be kept."))) {
      try (Orders orders = new Orders(admin, dialog::warn)) {
        report(
            dialog,
            admin,
            orders.run(
                new TypedOrder.TakeBackup(policy, dialog.arguments.has(BackupCommand.FULL)),
                primary));
      }
    }
  }

  static void report(Dialog dialog, ClusterAdmin admin, Order.Reply taken) throws Failure {
    admin.recordBackup(taken.number("ended"));
    dialog.json.field("backup", taken.text("backup"));
    dialog.say("The backup " + taken.text("backup") + " is complete.");
  }

  private void verify(BackupPolicy policy) throws Failure, InterruptedException {
    ClusterState state = admin.state();
    String server =
        dialog.value(
            CommonOptions.NODE,
            state.members().stream()
                .filter(Member::streaming)
                .map(Member::name)
                .findFirst()
                .orElse(state.lastHolder()));
    if (state.member(server) == null) {
      throw Failure.failed(
          "no agent is running for the server \"" + server + "\"",
          "See rale-pg status, and choose one with --node.");
    }
    List<String> words = dialog.arguments.operands();
    String label = words.size() > 1 ? words.get(1) : "";
    Order.Reply reply;
    try (Orders orders = new Orders(admin, dialog::warn)) {
      reply = orders.run(new TypedOrder.VerifyBackup(policy, label, /* dryRun= */ true), server);
    }
    if (dialog.agree(
        "Verify the backup?",
        List.of(
            "On %s, restore the backup %s (%s) into a scratch directory."
                .formatted(server, reply.text("backup"), Text.size(reply.number("bytes"))),
            "Replay the archived WAL there, open the database, and delete it again."))) {
      try (Orders orders = new Orders(admin, dialog::warn)) {
        reply = orders.run(new TypedOrder.VerifyBackup(policy, label, /* dryRun= */ false), server);
      }
      dialog
          .json
          .field("backup", reply.text("backup"))
          .field("server", server)
          .field("timeline", reply.number("timeline"))
          .field("lsn", reply.text("lsn"));
      dialog.say(
          "The backup %s was restored and opened, with the WAL up to %s on timeline %d."
              .formatted(reply.text("backup"), reply.text("lsn"), reply.number("timeline")));
    }
  }
}
