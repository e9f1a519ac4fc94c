package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.PgCluster;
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
}
