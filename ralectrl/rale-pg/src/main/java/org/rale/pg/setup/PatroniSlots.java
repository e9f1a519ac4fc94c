package org.rale.pg.setup;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.rale.agentkeys.AgentReport;
import org.rale.client.os.Subprocess;
import org.rale.client.output.Failure;
import org.rale.pg.config.Settings;
import org.rale.pg.managers.Program;
import org.rale.pg.managers.ServerConfiguration;

/** Drops the replication slots of Patroni's members, which would retain WAL indefinitely. */
record PatroniSlots(
    PatroniSettings settings, List<String> members, Account postgres, SetupListener listener) {
  /** Drops this standby's slot on the primary, and those that it has itself. */
  void dropOfStandby(Summary summary, Superuser superuser) throws Failure {
    Installation programs = Installation.in(summary.settings().programs(), postgres);
    if (programs != null && !summary.state().holder().equals(summary.settings().node())) {
      Database standby =
          new Database(postgres, programs, settings.data(), settings.data(), null, superuser);
      dropIdle(standby);
      dropOnPrimary(
          PatroniSettings.slotOf(settings.local().text("name")), standby, summary, listener);
    }
  }

  /**
   * Returns the slot through which Patroni made a standby stream; empty if there is none. Without
   * Patroni's configuration file, that is the only slot that is certainly Patroni's.
   */
  static String usedBy(Database database) throws Failure {
    Path data = database.data();
    String slot =
        Program.PATRONI.hasUsed(data)
                && AdoptionReview.hasPatronisHeader(database)
                && Files.exists(data.resolve("standby.signal"))
            ? ServerConfiguration.of(List.of(database.configuration().resolve("postgresql.conf")))
                .value("primary_slot_name")
            : "";
    return slot.matches("[a-z0-9_]+") && !slot.startsWith("rale_") ? slot : "";
  }

  /**
   * Ends a plain adoption of one of Patroni's servers: drops a standby's slot on the primary, and
   * names the unused slots that remain here.
   *
   * @param slot the result of {@link #usedBy} before the adoption
   */
  static void afterAdoption(String slot, Database database, Summary summary, SetupListener listener)
      throws Failure {
    if (!slot.isEmpty()) {
      try {
        dropOnPrimary(slot, database, summary, listener);
      } catch (Failure e) {
        listener.warn(
            "Patroni's slot %1$s still retains WAL (%2$s): run select pg_drop_replication_slot('%1$s') on the primary"
                .formatted(slot, e.getMessage()));
      }
    }
    AgentReport primary = summary.state().leader();
    List<String> copies =
        primary == null || primary.name().equals(summary.settings().node())
            ? List.of()
            : primary.agent().inventory().physicalSlots();
    for (String idle : idleSlots(database)) {
      if (!idle.startsWith("rale_") && !copies.contains(idle)) {
        listener.warn(
            ("the unused replication slot %1$s retains WAL. The adoption of Patroni's standby drops"
                    + " its slot on the primary; if no client needs this one, run select"
                    + " pg_drop_replication_slot('%1$s')")
                .formatted(idle));
      }
    }
  }

  /** A standby's slot on the primary retains its WAL until it streams under the agent. */
  private static void dropOnPrimary(
      String slot, Database standby, Summary summary, SetupListener listener) throws Failure {
    Settings agent = summary.settings();
    AgentReport primary = summary.state().leader();
    if (primary == null || primary.address() == null || primary.name().equals(agent.node())) {
      return;
    }
    String login =
        "host=%s port=%d %s"
            .formatted(
                primary.address().host(),
                primary.address().port(),
                agent.replicationLogin("dbname=postgres"));
    report(
        standby.programs().psql(standby.postgres(), login, dropping(slot)),
        " on " + primary.name(),
        listener);
  }

  void dropIdle(Database database) throws Failure {
    List<String> known = new ArrayList<>(members);
    known.add(settings.local().text("name"));
    for (String slot : idleSlots(database)) {
      if (settings.isMemberSlot(slot, known)) {
        report(database.query("postgres", dropping(slot)), "", listener);
      }
    }
  }

  private static List<String> idleSlots(Database database) throws Failure {
    return database
        .query(
            "postgres",
            "select slot_name from pg_replication_slots where not active and slot_type ="
                + " 'physical'")
        .out()
        .lines()
        .filter(slot -> slot.matches("[a-z0-9_]+"))
        .toList();
  }

  private static String dropping(String slot) {
    return "select slot_name, pg_drop_replication_slot(slot_name) from pg_replication_slots where"
        + " slot_name = '"
        + slot
        + "'";
  }

  private static void report(Subprocess.Result result, String where, SetupListener listener)
      throws Failure {
    if (!result.succeeded()) {
      throw Failure.failed(
          "could not drop a replication slot of Patroni" + where + ": " + result.error(),
          "Repeat this command.");
    }
    result
        .out()
        .lines()
        .forEach(slot ->
            listener.changed(
                "dropped Patroni's replication slot " + slot.replace("|", "") + where));
  }
}
