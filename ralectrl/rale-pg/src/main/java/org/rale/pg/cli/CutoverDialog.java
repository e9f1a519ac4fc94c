package org.rale.pg.cli;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.CutoverControl;
import org.rale.pg.admin.Orders;
import org.rale.pg.admin.Reinit;
import org.rale.pg.config.ClientSettings;
import org.rale.pg.config.Settings;
import org.rale.postgres.BackupPolicy;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Cutover;
import org.rale.postgres.Order;
import org.rale.postgres.Text;
import org.rale.postgres.TypedOrder;
import org.rale.postgres.TypedOrder.PlanExpiry.After;
import org.rale.ralectrl.output.Failure;

/** The steps of restore and upgrade: check, ask, prepare, cut over, and wait for the standbys. */
record CutoverDialog(Dialog dialog, ClusterAdmin admin, String cluster) {
  /** The poolers hold their clients for 30 s, which must also cover a shutdown and a start. */
  private static final long LONGEST_PAUSED_UPGRADE_SECONDS = 20;

  /** A new restore or upgrade. */
  interface Operation {
    void begin(ClusterState state) throws Failure, InterruptedException;
  }

  /** Begins the operation, unless an earlier one is to be canceled or finished. */
  void run(Operation operation) throws Failure, InterruptedException {
    ClusterState state = admin.state();
    Cutover last = Cutover.of(state);
    if (dialog.arguments.has(CommonOptions.CANCEL)) {
      cancel(CutoverControl.cancelable(state));
    } else if (last != null
        && last.target().equals(fingerprint())
        && (Cutover.underWay(state) != null || last.phase() == Cutover.Phase.COMMITTED)) {
      if (agree(
          "Continue?",
          Cutover.underWay(state) == null ? state.holder() : "",
          last.kind() == Cutover.Kind.UPGRADE ? After.FULL_BACKUP : After.NEXT_BACKUP,
          List.of(
              "Finish the same "
                  + last.kind().word()
                  + ", which has begun already. The database is not replaced a second time."))) {
        try (Orders orders = new Orders(admin, dialog::warn)) {
          complete(orders, last);
        }
        dialog.warn(
            "this has only finished the " + last.kind().word() + " that an earlier command began");
      }
    } else {
      operation.begin(state);
    }
  }

  private String fingerprint() {
    String words =
        Stream.of(
                CommonOptions.TO,
                RestoreCommand.TIMELINE,
                CommonOptions.REPOSITORY,
                CommonOptions.PGBACKREST_CONFIG,
                CommonOptions.STANZA)
            .map(option -> dialog.value(option, ""))
            .collect(Collectors.joining("\n"));
    return UUID.nameUUIDFromBytes(
            (dialog.arguments.verb() + words).getBytes(StandardCharsets.UTF_8))
        .toString();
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

  void restore(ClusterState state, ClientSettings settings) throws Failure, InterruptedException {
    Optional<Instant> target =
        RestoreTarget.of(dialog, admin.serverSettings(state), state, server(settings));
    BackupPolicy stored = admin.configuration().instructions().policy();
    BackupPolicy policy = dialog.policy(stored, cluster);
    List<String> servers = Orders.allServers(state);
    String leader = CutoverControl.leader(state);
    boolean keepsSettings = dialog.arguments.has(RestoreCommand.KEEP_SETTINGS);
    var restore =
        new TypedOrder.CheckRestore(
            leader,
            policy,
            target,
            dialog.number(RestoreCommand.TIMELINE),
            dialog.value(RestoreCommand.BACKUP, ""),
            keepsSettings,
            dialog.arguments.has(RestoreCommand.FORCE),
            isInPlace(state)
                ? Optional.of(CutoverControl.termsInPlace(state, stored))
                : Optional.empty());
    Map<String, Order.Reply> replies = check(restore, servers);
    Order.Reply found = Objects.requireNonNull(replies.get(leader));
    if (!restore.label().isEmpty() && !restore.label().equals(found.text("backup"))) {
      throw Failure.failed(
          "the agent of " + leader + " does not know --backup",
          "Upgrade RALE there, or omit the option.");
    }
    boolean own = found.text("system").equals(state.system());
    if (!own && stored != null) {
      throw Failure.failed(
          "the backup is of another database, whose WAL this cluster's stanza would refuse",
          "Run rale-pg backup disable first.");
    }
    if (!found.text("archived").equals("true")) {
      restore = restore.withoutArchive();
    }
    Cutover.Method method =
        restore
            .inPlace()
            .map(
                terms ->
                    terms.alone() ? Cutover.Method.IN_PLACE : Cutover.Method.IN_PLACE_WITH_STANDBY)
            .orElse(Cutover.Method.BESIDE);
    boolean backsUp =
        restore.inPlace().filter(terms -> terms.alone() && terms.archive().isPresent()).isPresent();
    List<String> plan = RestoreOutput.plan(dialog, restore, replies, own);
    if (!agree(
        "Restore the database?",
        leader,
        backsUp ? After.RESTORE_IN_PLACE : After.NEXT_BACKUP,
        plan)) {
      return;
    }
    try (Orders orders = new Orders(admin, dialog::warn)) {
      CutoverControl control = new CutoverControl(orders);
      long reserved = control.reserveTimeline(found.number("highest"));
      var preparation =
          new TypedOrder.PrepareRestore(restore.along(found.number("timeline")), reserved);
      Order.Reply prepared =
          Objects.requireNonNull(prepare(orders, preparation, servers).get(leader));
      if (method == Cutover.Method.BESIDE) {
        dialog.json.field("restored_backup", prepared.text("backup"));
        RestoreOutput.reportLastCommit(dialog, prepared);
      }
      complete(
          orders,
          control.begin(
              state,
              Cutover.Kind.RESTORE,
              method,
              fingerprint(),
              reserved,
              /* pausesPoolers= */ false));
    }
    if (!own) {
      dialog.warn(
          "backups are not enabled here: run rale-pg backup enable, with a new --stanza if the"
              + " original cluster still runs");
    }
  }

  private static Optional<Settings> server(ClientSettings settings) {
    try {
      return Optional.of(settings.ofServer());
    } catch (Failure noServer) {
      return Optional.empty();
    }
  }

  private boolean isInPlace(ClusterState state) throws Failure {
    boolean inPlace = dialog.arguments.has(CommonOptions.IN_PLACE);
    if (inPlace) {
      Reinit.requireOverwriting(state);
    }
    return inPlace;
  }

  private static String fateOfOldData(TypedOrder.CheckUpgrade upgrade, int servers) {
    String meanwhile = " Until then there is no failover, and in mode strict commits wait.";
    if (upgrade.inPlace()) {
      return (servers == 1 ? "" : "Overwrite the standbys with clones." + meanwhile + " ")
          + "NO SERVER KEEPS THE OLD VERSION'S DATA"
          + (upgrade.policy().isPresent()
              ? ", so a backup is taken before the database stops."
              : ". Backups are not enabled, so THERE IS NO WAY BACK unless you have your own.");
    }
    return servers == 1
        ? "There is no standby, so afterwards only a backup has the old version's data."
        : "Clone the standbys, which keep the old version's data in DATA.kept-TIME." + meanwhile;
  }

  void upgrade(ClusterState state) throws Failure, InterruptedException {
    String given = dialog.value(CommonOptions.TO, "");
    List<String> servers = Orders.allServers(state);
    CutoverControl.leader(state);
    CutoverControl.requireStreaming(state);
    String primary = Orders.primary(state);
    Optional<BackupPolicy> policy = policy();
    var upgrade =
        new TypedOrder.CheckUpgrade(
            primary,
            policy,
            Text.number(given) > 0 ? given : dialog.path(CommonOptions.TO),
            isInPlace(state));
    dialog.terminal.note(
        "the rehearsal, like pg_upgrade, can run functions of the database's users as the"
            + " superuser");
    Map<String, Order.Reply> replies = check(upgrade, servers);
    Order.Reply found = Objects.requireNonNull(replies.get(primary));
    if (replies.values().stream()
        .anyMatch(
            each ->
                each.number("to") != found.number("to")
                    || each.number("from") != found.number("from"))) {
      throw Failure.failed(
          "the servers have different versions of PostgreSQL, now or in " + given,
          "Install the same on all.");
    }
    dialog.json.field("from", found.number("from")).field("to", found.number("to"));
    if (found.number("from") == found.number("to")) {
      dialog.say(
          "The cluster already runs PostgreSQL "
              + found.number("to")
              + ". For a minor release, use rale-pg restart --all.");
      return;
    }
    if (replies.values().stream().anyMatch(each -> each.text("overwrites").equals("true"))
        && !dialog.arguments.force()) {
      throw Failure.failed(
          "the new version could overwrite history files in the WAL archive, which the old"
              + " version's backups need",
          "The database was not stopped or changed. Give each version a directory, as in"
              + " ARCHIVE/$(cat PG_VERSION)/%f; see UPGRADE.md. If you keep them apart in another"
              + " way, add --force.");
    }
    long seconds = found.number("seconds");
    boolean pauses = seconds <= LONGEST_PAUSED_UPGRADE_SECONDS;
    dialog.json.field("rehearsal_seconds", seconds);
    if (!agree(
        "Upgrade the database?",
        primary,
        upgrade.inPlace() ? After.UPGRADE_IN_PLACE : After.UPGRADE,
        List.of(
            pauses
                ? "Pause any PgBouncers, and stop the database."
                : "Stop the database. That takes too long for clients to wait in PgBouncer.",
            "On %s, upgrade from PostgreSQL %d to %d with pg_upgrade --link, which took %d s in the rehearsal."
                .formatted(primary, found.number("from"), found.number("to"), seconds),
            "Start the new version. If anything fails before that, start the old one.",
            fateOfOldData(upgrade, servers.size()),
            policy.isEmpty()
                ? "Refresh the statistics."
                : "Refresh the statistics, and take a full backup."))) {
      return;
    }
    try (Orders orders = new Orders(admin, dialog::warn)) {
      prepare(orders, new TypedOrder.PrepareUpgrade(upgrade), servers);
      complete(
          orders,
          new CutoverControl(orders)
              .begin(
                  state,
                  Cutover.Kind.UPGRADE,
                  upgrade.inPlace() ? Cutover.Method.IN_PLACE : Cutover.Method.BESIDE,
                  fingerprint(),
                  0,
                  pauses));
    }
  }

  /**
   * Shows a plan, with what the backup after the cutover will delete.
   *
   * @param server whose agent is asked for that; empty if none takes orders now
   */
  private boolean agree(String question, String server, After after, List<String> steps)
      throws Failure, InterruptedException {
    List<String> plan = new ArrayList<>(steps);
    Optional<BackupPolicy> policy = policy();
    if (policy.isPresent() && server.isEmpty()) {
      plan.add("Backups expire as the first plan has said.");
    } else if (policy.isPresent()) {
      try {
        plan.addAll(
            BackupActions.expiry(
                dialog, admin, new TypedOrder.PlanExpiry(policy.get(), after), server));
      } catch (Failure e) {
        // The cluster's own repository may be lost, and the restore be from another.
        dialog.warn("could not tell which backups will expire: " + e.text());
      }
    }
    return dialog.agree(question, plan);
  }

  private Optional<BackupPolicy> policy() throws Failure {
    return Optional.ofNullable(admin.configuration().instructions().policy());
  }

  /** No order is held while the administrator reads the plan. */
  private Map<String, Order.Reply> check(TypedOrder order, List<String> servers)
      throws Failure, InterruptedException {
    try (Orders orders = new Orders(admin, dialog::warn)) {
      return prepare(orders, order, servers);
    }
  }

  private static Map<String, Order.Reply> prepare(
      Orders orders, TypedOrder order, List<String> servers) throws Failure, InterruptedException {
    try {
      return orders.run(order, servers);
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
        Order.Reply reply = orders.run(new TypedOrder.FinishUpgrade(policy()), primary);
        if (!reply.text("backup").isEmpty()) {
          BackupActions.report(dialog, admin, reply);
        }
      }
      control.finish(cutover);
    } catch (Failure e) {
      throw Failure.failed(
              "the database was replaced, but a later step failed: " + e.text(),
              "Correct that, and repeat this command with the same options.")
          .with(e.details());
    }
    dialog.say(
        "The %s is complete.".formatted(cutover.kind().word())
            + (cutover.method() == Cutover.Method.BESIDE
                ? " rale-pg check names the previous data until you remove it."
                : ""));
  }
}
