package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Result;
import org.rale.process.lab.Server;
import org.rale.process.lab.WithCluster;

/** No planned change of the primary destroys data without saying so first. */
@WithCluster(servers = 2, mode = "on", settings = "wal_level = logical")
class PlannedLossIT {
  @ClusterTest
  void switchoverRefusesForSlotsAndAsksForTablesBeforeAnythingRestarts(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    String started = standby.startTime();
    primary.sql(
        "create unlogged table unused (id int)",
        "create unlogged table staging as select 1",
        "select pg_create_logical_replication_slot('capture', 'pgoutput')");

    assertThat(primary.ralePg("switchover", "--yes").requireExit(1))
        .contains("logical slot capture", "--force", "slot_lost_at_failover:capture");
    assertThat(primary.ralePg("restart", "--all", "--switchover", "--yes").requireExit(1))
        .contains("nothing was restarted", "capture");
    assertThat(standby.ralePg("switchover", "--force").requireExit(1))
        .contains("public.staging in the database postgres", "--yes")
        .doesNotContain("unused");
    assertThat(primary.ralePg("restart", "--all", "--switchover", "--force").requireExit(1))
        .contains("public.staging");
    assertThat(standby.startTime()).isEqualTo(started);
    assertThat(primary.sql("select count(*) from staging")).isEqualTo("1");

    primary.reconfigureAgent("accepted_warnings = slot_lost_at_failover:capture");
    assertThat(primary.ralePg("switchover", "--yes").require()).contains("public.staging");
    assertThat(cluster.awaitNewPrimary(primary)).isSameAs(standby);
    if (primary.majorVersion() < 16) {
      primary.awaitSql(
          "select count(*) from pg_replication_slots where slot_type = 'logical'", "0");
    }
  }

  @ClusterTest
  void setupAsksBeforeItStopsThePrimaryForANewAddress(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    primary.sql(
        "create unlogged table staging as select 1",
        "select pg_create_logical_replication_slot('capture', 'pgoutput')");
    // As after a move, the file lacks the machine's address.
    primary.configureAgent("listen_addresses = localhost");
    standby.configureAgent("listen_addresses = localhost");

    assertThat(move(primary).requireExit(1))
        .contains("public.staging", "slot capture", "--host " + primary.address() + " --yes");
    assertThat(primary.sql("select count(*) from staging")).isEqualTo("1");

    cluster.expectDisruption("the servers stop for their new addresses");
    assertThat(move(standby).require()).contains("stopped the agent").doesNotContain("staging");
    assertThat(primary.setup("--host", primary.address()).require()).contains("public.staging");
    assertThat(cluster.awaitNewPrimary(primary)).isSameAs(standby);
  }

  /** Runs the set-up as MOVE does, without --yes. */
  private static Result move(Server server) {
    return server.ralePg("setup", "--raled-config", Machine.RALED_CONF, "--host", server.address());
  }
}
