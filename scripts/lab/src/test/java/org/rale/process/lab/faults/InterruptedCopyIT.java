package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.rale.process.Until;
import org.rale.process.lab.Advice;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Job;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Processes;
import org.rale.process.lab.Server;

/** The primary is lost while another server copies from it. */
class InterruptedCopyIT {
  @ClusterTest
  void cloneIsRepeatedAfterItsSourceIsKilled(PgCluster cluster) {
    Server source = cluster.primary();
    Server standby = cluster.standby();
    Fault slow = source.disk().limitPageReads(400);
    Job reinit = standby.startRalePg("reinit");
    Until.holds("the copy has begun", () -> standby.exists(Server.DATA + ".new/base"));
    Fault halt = standby.processes("^[^ ]*pg_basebackup -D").suspend();
    slow.heal();
    reinit.await().require();
    assertThat(standby.cloneCount()).isZero();

    killSource(cluster, source, standby);
    halt.heal();
    cluster.recover();
    assertThat(standby.cloneCount()).isOne();
  }

  @ClusterTest
  void halfRewoundServerIsClonedAfterItsSourceIsKilled(PgCluster cluster) {
    Server former = cluster.primary();
    Fault halt = suspendWritingRewind(cluster, former);
    killSource(cluster, cluster.primary(), former);
    halt.heal();
    cluster.recover();
    assertThat(former.cloneCount()).isOne();
  }

  @ClusterTest
  void interruptedReinitIsCompletedByFollowingTheAdvice(PgCluster cluster) {
    Server source = cluster.primary();
    Server standby = cluster.standby();
    standby.ralePg("reinit", "--dry-run").require();
    standby.ralePg("reinit", "--dry-run", "--in-place", "--yes").require();
    assertThat(standby.exists(Server.DATA + ".reinit")).isFalse();
    Fault slow = source.disk().limitPageReads(400);
    standby.ralePg("reinit", "--in-place", "--yes").require();
    Until.holds("the copy has begun", () -> standby.exists(Server.DATA + ".new/base"));
    standby.endAgent("KILL");
    slow.heal();

    Advice.on(source, "does not report").follow("systemctl start");
    Until.holds("check passes", () -> source.ralePg("check").succeeded());
    assertThat(standby.cloneCount()).isOne();
  }

  @ClusterTest
  void restartOfTheAgentWaitsForARewindThatWrites(PgCluster cluster) {
    Server former = cluster.primary();
    Fault halt = suspendWritingRewind(cluster, former);
    Processes agent = former.agent().signal("USR1");
    former.agentLog().await("waits for pg_rewind");
    halt.heal();
    agent.awaitExit();

    former.startAgent();
    cluster.recover();
    assertThat(former.cloneCount()).isZero();
  }

  private static Fault suspendWritingRewind(PgCluster cluster, Server former) {
    Fault crash = former.divergeAndKill();
    Server source = cluster.awaitNewPrimary(former);
    // More than the connection buffers, so that pg_rewind can't finish without its source.
    source.sql(
        "set synchronous_commit = local",
        "create table wide with (fillfactor = 10) as select repeat('x', 800) from"
            + " generate_series(1, 6000)");
    String table = Server.DATA + "/" + source.sql("select pg_relation_filepath('wide')");
    Fault slow = former.disk().limitPageWrites(400);
    crash.heal();
    Until.holds("pg_rewind has changed files", () -> former.exists(table));
    Fault halt = former.processes("^[^ ]*pg_rewind -D").suspend();
    slow.heal();
    return halt;
  }

  private static void killSource(PgCluster cluster, Server source, Server copying) {
    boolean replaceable = cluster.servers().size() > 2;
    if (cluster.spec().isSynchronous()) {
      Until.holds(
          "only complete servers are synchronous",
          () -> {
            List<Server> synchronous = cluster.synchronousStandbys();
            return !synchronous.contains(copying) && synchronous.isEmpty() != replaceable;
          });
    }
    Fault crash = source.killAgentAndPostgres();
    if (!replaceable) {
      crash.heal();
    }
    if (!cluster.spec().mode().equals("strict")) {
      assertThat(cluster.awaitWrites()).isNotSameAs(copying);
    }
  }
}
