package org.rale.process.lab.faults;

import java.util.Map;
import java.util.function.BooleanSupplier;
import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;
import org.rale.process.lab.ClientFile;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Runbook;
import org.rale.process.lab.Server;

/** A consumer of the cluster's WAL on a machine of its own, with a slot of its name. */
abstract sealed class ReplicationClient permits RemoteStandby, Subscriber, WalReceiver {
  static final String DATA = Machine.HOME + "/remote";
  static final Runbook RUNBOOK =
      new Runbook(
          "start/PLAIN_STANDBYS.md", Map.of("password", "secret", "network", "10.0.0.0/24"));

  final PgCluster cluster;
  final Machine machine;
  final String name;
  final Runbook runbook;
  int repairs;

  ReplicationClient(PgCluster cluster, int number, String name) {
    this.cluster = cluster;
    this.name = name;
    machine = cluster.client(number);
    String hosts = String.join(",", cluster.servers().stream().map(Server::address).toList());
    runbook = RUNBOOK.with("hosts", hosts).with("name", name).with("data", DATA);
    machine.write(Machine.HOME + "/first-site.crt", cluster.primary().read(ClientFile.CA));
    machine.shell("ln -s $LOGS_DIRECTORY/client.log standby.log");
  }

  static void prepareFirstSite(PgCluster cluster) {
    String section = "Prepare the source";
    cluster.primary().shell(RUNBOOK.commands(section, "the source's primary, as postgres"));
    cluster
        .servers()
        .forEach(each ->
            each.shell(RUNBOOK.commands(section, "each server of the source, as postgres")));
  }

  /** Creates the slot and the client's data, and starts it. */
  abstract void build();

  /** Applies the runbook's repair if the client says that it is ahead of a fork. */
  void repairIfAhead() {}

  void start() {
    machine.shell("pg_ctl start -D remote -l standby.log");
  }

  void stop() {
    machine.shell("pg_ctl stop -D remote");
  }

  boolean hasLostItsSlot() {
    return log().contains("has already been removed")
        || log().contains("slot \"" + name + "\" does not exist");
  }

  /** Returns a condition that holds once the client has what the primary has now. */
  BooleanSupplier caughtUp() {
    return sameRows();
  }

  final BooleanSupplier sameRows() {
    Server primary = cluster.primary();
    String rows =
        "select md5(string_agg(id::text, ',' order by id)) from load where id <= "
            + primary.sql("select max(id) from load");
    String expected = primary.sql(rows);
    return () -> sql(rows).equals(expected);
  }

  /** Waits until it has caught up, and returns false if it never will. */
  final boolean catchUp() {
    BooleanSupplier done = caughtUp();
    Until.holds(
        name + " has the primary's data",
        () -> {
          repairIfAhead();
          return hasLostItsSlot() || done.getAsBoolean();
        });
    return !hasLostItsSlot();
  }

  final void rebuild() {
    stop();
    cluster
        .primary()
        .awaitSql(
            "select count(pg_drop_replication_slot(slot_name)) from pg_replication_slots where slot_name = '%s'"
                .formatted(name),
            "0");
    machine.shell("rm -rf remote wal");
    rotateLog();
    build();
  }

  /** Returns whether check says that a failover could harm this client. */
  final boolean isNamed() {
    return cluster.store().diagnosis().problems().stream()
        .anyMatch(each ->
            each.code() == ProblemCode.SLOT_LOST_AT_FAILOVER
                && each.message().contains(" slot " + name + " "));
  }

  /** Waits until all standbys have a copy of its slot that would serve it. */
  final void awaitCopies() {
    Until.holds(
        "check no longer names " + name,
        () -> {
          hasten();
          return isReported() && !isNamed();
        });
  }

  /** Does what would otherwise happen only after many seconds, so that copies become usable. */
  void hasten() {}

  /** Returns whether every agent reports the slot. */
  final boolean isReported() {
    return cluster.store().state().members().stream()
        .map(member -> member.agent().inventory())
        .allMatch(
            each -> each.physicalSlots().contains(name) || each.failoverSlots().contains(name));
  }

  final String buildCommands() {
    return runbook.commands("Build a standby", "each standby, as postgres");
  }

  /** Runs the runbook's commands for a standby, up to the one that begins with this word. */
  final void buildUpTo(String word) {
    machine.shell(buildCommands().substring(0, buildCommands().indexOf("\n" + word)));
  }

  final String sql(String statement) {
    return machine.run("psql", "-XqAtc", statement).require();
  }

  final String log() {
    return machine.read(machine.logs() + "/client.log");
  }

  final void rotateLog() {
    machine.shell("cat standby.log >>$LOGS_DIRECTORY/earlier.log; : >standby.log");
  }
}
