package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;
import org.rale.process.lab.Advice;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Log;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.Versions;
import org.rale.process.lab.WithCluster;

/** The commands that rale-pg list prints for everyday problems end those problems. */
@WithCluster(servers = 2, mode = "on")
class AdviceIT {
  @ClusterTest
  void remediesForStoppedServicesAndForgottenStepsWork(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();

    primary.ralePg("pause").require();
    Advice.on(primary, "paused for maintenance").follow("rale-pg resume");

    standby.sql("select pg_wal_replay_pause()");
    Advice.on(primary, "replay is paused on request").follow("runuser");

    standby.sql("alter system set max_files_per_process = 999", "select pg_reload_conf()");
    Advice.on(primary, "a restart is pending").follow("rale-pg restart");

    standby.reconfigureAgent("maximum_lag = 7MB");
    Advice differs = Advice.on(primary, "maximum_lag is");
    standby.configureAgent("maximum_lag");
    differs.follow("rale-pg reload");

    standby.stopAgent();
    Advice.on(primary, "does not report").follow("systemctl start");

    cluster.witness().stopRaled();
    Advice.on(primary, "raled on " + cluster.witness()).follow("systemctl start");
  }

  @ClusterTest
  @Versions(oldestAndNewest = true)
  @WithCluster(
      servers = 2,
      settings = {
        "wal_level = logical",
        "wal_keep_size = 0",
        "min_wal_size = 32MB",
        "max_wal_size = 32MB",
        "max_slot_wal_keep_size = 128MB"
      })
  void warningsAboutSlotsOutlastTheirLossAndEndWithTheirRemedies(PgCluster cluster) {
    Server former = cluster.primary();
    String create = "select pg_create_physical_replication_slot('barman', true)";
    former.sql(create);
    former.writeWalSegments(4);
    Advice.on(former, "barman is unused").follow("select pg_drop");

    former.sql(create);
    Until.holds(
        "the slot is invalid",
        () -> {
          former.writeWalSegments(2);
          return former
              .sql(
                  "checkpoint",
                  "select wal_status from pg_replication_slots where slot_name = 'barman'")
              .equals("lost");
        });
    cluster.standby().awaitNoProblem(ProblemCode.SLOT_LOST);
    Advice.on(former, "invalidated the slot barman").follow("select pg_drop");

    former.sql("select pg_create_logical_replication_slot('cdc', 'pgoutput')");
    Advice.on(former, "cdc would be missing");
    former.ralePg("switchover", "--force").require();
    cluster.awaitNewPrimary(former);
    if (former.majorVersion() < 16) {
      Advice.on(former, "m1, m2: the slot cdc was lost").run("rm ");
      cluster.server("m1").awaitNoProblem(ProblemCode.SLOT_LOST);
    }
    Advice.on(former, "cdc was lost").follow("rm ");
  }

  @ClusterTest
  @WithCluster(servers = 2, mode = "on", failover = "fast")
  void nearMissesAreNotedAndCountedButAreNoProblem(PgCluster cluster) {
    Server primary = cluster.primary();
    Log log = primary.agentLog().fromNow();
    Fault outage = primary.link().cutAll();
    log.await("PostgreSQL is frozen");
    outage.heal();

    assertThat(Advice.on(primary, "was frozen").text())
        .contains("pause_tolerance")
        .doesNotContain("frozen 0");
    Until.holds("check passes", () -> primary.ralePg("check").succeeded());
  }

  @ClusterTest
  void storeThatIsLeftWithTwoVotersIsReported(PgCluster cluster) {
    Server primary = cluster.primary();
    cluster.expectDisruption("the store loses a member");
    primary.ralectrl("REMOVE", "3").require();

    assertThat(Advice.on(primary, "only two voters").text())
        .contains("ralectrl TOKEN", "ralectrl JOIN - <<<'TOKEN'");
    primary.ralePg("check").requireExit(1);
    Machine witness = cluster.witness();
    witness.stopRaled();
    witness.shell("rm -rf store store.* tls");
    String token = primary.shell("ralectrl --config " + Machine.RALED_CONF + " TOKEN 2>/dev/null");
    witness.ralectrl("JOIN", token, "--address", witness.address()).require();
    cluster.store().awaitNoProblem(ProblemCode.STORE_TOO_FEW_VOTERS);
  }
}
