package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.Versions;
import org.rale.process.lab.WithCluster;

/** A logical slot that was created with the option failover follows the primary. */
@Versions(since = 17, oldestAndNewest = true)
class LogicalSlotIT {

  @ClusterTest
  @WithCluster(settings = "wal_level = logical", limitSeconds = 480)
  void unconsumedChangesSurviveSwitchoverAndFailover(PgCluster cluster) {
    followSlotUntilDropped(cluster);
  }

  /** The slot itself enables logical decoding, which therefore ends before its copies are gone. */
  @ClusterTest
  @Versions(since = 19)
  @WithCluster(limitSeconds = 480)
  void slotAlsoFollowsWithWalLevelReplica(PgCluster cluster) {
    followSlotUntilDropped(cluster);
  }

  @ClusterTest
  @WithCluster(settings = "wal_level = logical", limitSeconds = 480)
  void formerPrimaryDropsASlotThatWasDroppedWhileItWasDown(PgCluster cluster) {
    Server first = cluster.primary();
    first.sql(
        "select pg_create_logical_replication_slot('changes', 'test_decoding', failover => true)");
    awaitSynchronized(cluster);
    // Unlike the original, the promoted copy counts as synchronized when its server returns.
    first.ralePg("switchover").require();
    Server second = cluster.awaitNewPrimary(first);
    awaitSynchronized(cluster);

    Fault crash = second.killAgentAndPostgres();
    cluster.awaitNewPrimary(second).sql("select pg_drop_replication_slot('changes')");
    crash.heal();
    cluster.awaitHealthy();
    second.awaitSql("select count(*) from pg_replication_slots where slot_name = 'changes'", "0");
    second.awaitSql("show hot_standby_feedback", "off");
  }

  private static void followSlotUntilDropped(PgCluster cluster) {
    Server first = cluster.primary();
    first.sql(
        "create table marks (event text)",
        "select pg_create_logical_replication_slot('changes', 'test_decoding', failover => true)");
    awaitSynchronized(cluster);
    first.sql("insert into marks values ('switchover')");
    first.ralePg("switchover").require();
    Server second = cluster.awaitNewPrimary(first);
    assertThat(consume(second)).contains("'switchover'");

    awaitSynchronized(cluster);
    second.sql("insert into marks values ('failover')");
    if (!cluster.spec().isSynchronous()) {
      cluster.standbys().forEach(standby -> standby.awaitSql("select count(*) from marks", "2"));
    }
    Fault crash = second.killAgentAndPostgres();
    Server third = cluster.awaitNewPrimary(second);
    // This also shows that the slot does not wait for the lost server.
    assertThat(consume(third)).contains("'failover'");

    crash.heal();
    awaitSynchronized(cluster);
    third.sql("select pg_drop_replication_slot('changes')");
    cluster.servers().forEach(server -> server.awaitSql("show hot_standby_feedback", "off"));
    for (Server server : cluster.servers()) {
      assertThat(server.sql("select slot_name from pg_replication_slots"))
          .doesNotContain("changes");
    }
  }

  private static String consume(Server primary) {
    return primary.sql(
        "select data from pg_logical_slot_get_changes('changes', null, null) where data ~ 'marks'");
  }

  private static void awaitSynchronized(PgCluster cluster) {
    Server primary = cluster.awaitHealthy();
    for (Server standby : cluster.standbys()) {
      // A former primary's slot looks synchronized even before its agent has enabled that.
      standby.awaitSql("show sync_replication_slots", "on");
      Until.holds(
          standby + " has a usable copy of the slot",
          Duration.ofMinutes(2),
          () -> {
            // A copy becomes usable only when the original has moved past it.
            primary.sql("select pg_log_standby_snapshot()");
            consume(primary);
            return standby.yields(
                "select synced and not temporary and invalidation_reason is null"
                    + " from pg_replication_slots where slot_name = 'changes'",
                "t");
          });
    }
    for (Server standby : cluster.synchronousStandbys()) {
      primary.awaitSql(
          "select current_setting('synchronized_standby_slots') ~ 'rale_" + standby + "'", "t");
    }
  }
}
