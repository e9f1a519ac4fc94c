package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.WithCluster;

/** A standby that lacks acknowledged WAL is neither named in the key sync nor promoted. */
@WithCluster(servers = 2, mode = "on", agentSettings = MissingWalIT.PATIENT)
class MissingWalIT {
  /** Otherwise a standby would be left out for its stall, and not for what it lacks. */
  static final String PATIENT = "stall_timeout = 9000";

  @ClusterTest
  void standbyThatHasNotCaughtUpIsNotPromoted(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    standby.reconfigureAgent("may_lead = off");
    cluster.awaitAlone();
    standby.walReceiver().suspend();
    cluster.awaitWrites();
    standby.reconfigureAgent("may_lead = on");
    assertAwaitedButNotRecorded(cluster, standby);

    primary.killAll();
    // What is on its way to the receiver is lost with it.
    standby.postgres().kill();
    assertNotPromoted(cluster, standby, ProblemCode.NOT_SYNCHRONOUS);
    assertThat(cluster.recover()).isSameAs(primary);
  }

  @ClusterTest
  void resetOfSynchronousStandbyNamesRemovesStandbyFromStoredSynchronousSet(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    standby.walReceiver().suspend();
    // The agent might otherwise restore the setting before any commit has passed.
    Fault pause = primary.agent().suspend();
    primary.sql("alter system reset all", "select pg_reload_conf()");
    cluster.awaitWrites();
    Until.holds("the primary waits no longer", () -> !primary.waitsFor(standby));
    pause.heal();
    assertAwaitedButNotRecorded(cluster, standby);
  }

  @ClusterTest
  void delayedStoreWriteDoesNotRecordLostStandbyAsSynchronous(PgCluster cluster)
      throws IOException {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    standby.reconfigureAgent("may_lead = off");
    cluster.awaitAlone();
    try (StoreRelay relay =
        new StoreRelay(primary, "/sync\",\"value\":\"" + primary + " [^\"]*" + standby)) {
      standby.reconfigureAgent("may_lead = on");
      Until.holds("the primary tries to record its standby", () -> !relay.held().isEmpty());
      standby.killAgentAndPostgres();
      cluster.awaitAlone();

      for (String request : relay.held()) {
        assertThat(cluster.witness().askRaled(request)).contains("\"succeeded\":false");
      }
      assertThat(cluster.synchronousStandbys()).isEmpty();
    }
  }

  @ClusterTest
  void synchronousStandbyRestoredFromOldSnapshotIsNotPromoted(PgCluster cluster) {
    Server standby = cluster.standby();
    Fault pause = standby.agent().and(standby.postgres()).suspend();
    standby.run("cp", "-a", Server.DATA, "snapshot").require();
    pause.heal();
    cluster.awaitHealthy();
    writeAndAwaitReport(cluster, 1);

    // Neither may react to the loss of the other.
    cluster.servers().forEach(server -> server.agent().suspend());
    cluster.servers().forEach(Server::killAgentAndPostgres);
    standby.guard().awaitExit();
    assertThat(cluster.synchronousStandbys()).contains(standby);
    standby.shell("rm -r " + Server.DATA + "; mv snapshot " + Server.DATA);
    standby.startAgent();
    assertNotPromoted(cluster, standby, ProblemCode.MISSING_WAL);
  }

  /** Writes WAL, and waits until the store knows that it was acknowledged. */
  static void writeAndAwaitReport(PgCluster cluster, int megabytes) {
    Server primary = cluster.primary();
    primary.writeWal(megabytes);
    long end = Long.parseLong(primary.sql("select pg_current_wal_lsn() - '0/0'"));
    Until.holds("the position is reported", () -> cluster.store().state().position().lsn() >= end);
  }

  /** The standby lacks commits, and leaves the free lock alone. */
  static void assertNotPromoted(PgCluster cluster, Server standby, ProblemCode reason) {
    Until.holds("the lock is free", () -> cluster.store().state().holder().isEmpty());
    standby.awaitProblem(reason);
    Until.remains(
        "the lock is free",
        Duration.ofSeconds(5),
        () -> cluster.store().state().holder().isEmpty());
    assertThat(standby.sql("select pg_is_in_recovery()")).isEqualTo("t");
    assertThat(cluster.load().missingOn(standby)).isNotEmpty();
  }

  private static void assertAwaitedButNotRecorded(PgCluster cluster, Server standby) {
    Server primary = cluster.primary();
    Until.holds("commits wait for " + standby, () -> primary.waitsFor(standby));
    Until.remains(
        "the key sync omits " + standby,
        Duration.ofSeconds(3),
        () -> cluster.synchronousStandbys().isEmpty());
  }
}
