package org.rale.pg.server.slots;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.host.Signal;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestServer;

@JobTests
final class SlotsJobIT {
  private static final String SLOTS =
      "select slot_name from pg_replication_slots where not temporary";

  @Test
  void slotRetainsWalForAStoppedStandbyUntilThatIsForgotten(TestCluster cluster) throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN, "wal_keep_size = 0");
    primary.sql("select pg_create_physical_replication_slot('rale_by_hand')");
    TestServer standby = cluster.standbyOf(primary);
    awaitSlot(primary, "rale_pg2");
    awaitSlot(standby, "rale_pg1");
    standby.stop();
    for (String word : List.of("one", "two", "three")) {
      primary.insert(word);
      primary.switchWal();
      primary.sql("checkpoint");
      primary.poll();
    }

    standby.follow(primary);
    assertThat(standby.rows()).containsExactly("one", "two", "three");

    standby.stop();
    cluster.forget(standby);
    cluster.forget(primary);
    primary.poll();
    assertThat(primary.sql(SLOTS)).as("before the store has been read").contains("rale_pg2");
    cluster.put(ClusterState.SERVER + primary.name(), "conn=" + primary.address());
    primary.await("the slot is dropped", () -> !primary.sql(SLOTS).contains("rale_pg2"));
    assertThat(primary.sql(SLOTS)).containsExactly("rale_by_hand");
  }

  @Test
  void idleTimeoutSparesOnlyTheAgentsSlots(TestCluster cluster) throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    assumeTrue(primary.host().version() >= 18, "there is no idle_replication_slot_timeout");
    TestServer standby = cluster.standbyOf(primary);
    awaitSlot(primary, "rale_pg2");
    standby.stop();
    primary.sql("select pg_create_physical_replication_slot('client', true)");
    primary.sql("alter system set idle_replication_slot_timeout = '20s'");
    primary.sql("select pg_reload_conf()");
    primary.await(
        "it warns of the timeout", () -> primary.warnings().contains(ProblemCode.SLOT_LOST));

    primary.await(
        "the younger slot has expired",
        () -> {
          primary.sql("checkpoint");
          return primary.sql(SLOTS + " and wal_status = 'lost'").contains("client");
        });
    assertThat(primary.sql(SLOTS + " and wal_status <> 'lost'")).containsExactly("rale_pg2");

    primary.sql("select pg_drop_replication_slot('client')");
    primary.sql("alter system set idle_replication_slot_timeout = '1d'");
    primary.sql("select pg_reload_conf()");
    primary.await("the warning ends", () -> !primary.warnings().contains(ProblemCode.SLOT_LOST));
  }

  @Test
  void receiverIsDisconnectedOnlyFromTheSlotOfAnotherServer(TestCluster cluster) throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    TestServer owner = cluster.standbyOf(primary);
    TestServer intruder = cluster.standbyOf(primary);
    awaitSlot(primary, "rale_pg2");
    awaitSlot(primary, "rale_pg3");
    owner.await("it uses its slot", () -> primary.sql(SLOTS + " and active").contains("rale_pg2"));
    // A change of any server's state makes the primary look at its slots.
    intruder.stop();
    primary.poll();
    awaitSlot(primary, "rale_pg2");
    assertThat(primary.warnings()).doesNotContain(ProblemCode.UNKNOWN_WAL_RECEIVER);

    owner.stop();
    intruder.data().autoConf().set("primary_slot_name", "rale_pg2");
    intruder.follow(primary);
    String sender = "select pid from pg_stat_replication where application_name = 'pg3'";
    String pid = primary.value(sender);

    primary.await(
        "it has ended the sender",
        () ->
            primary.warnings().contains(ProblemCode.UNKNOWN_WAL_RECEIVER)
                && !primary.sql(sender).contains(pid));
  }

  @Test
  void idleLogicalSlotOfAPrimaryIsReportedButNotDropped(TestCluster cluster) throws Exception {
    TestServer primary =
        cluster.primary(
            Layout.PLAIN, "wal_level = logical", "wal_keep_size = 0", "max_wal_size = 2MB");
    primary.sql("select pg_create_logical_replication_slot('client', 'pgoutput')");
    primary.sql("select pg_logical_emit_message(true, '', repeat('x', 3000000))");
    primary.sql("select pg_reload_conf()");

    primary.await("it warns", () -> primary.warnings().contains(ProblemCode.SLOT_RETAINS_WAL));

    assertThat(primary.sql(SLOTS)).containsExactly("client");
  }

  @Test
  void copiesFollowTheirOriginalsAndYieldToServers(TestCluster cluster) throws Exception {
    TestServer primary =
        cluster.primary(Layout.PLAIN, "wal_keep_size = 0", "max_replication_slots = 5");
    TestServer standby = cluster.standbyOf(primary);
    standby.sql("select pg_create_physical_replication_slot('local', true)");
    standby.sql("select pg_create_physical_replication_slot('barman', true)");
    primary.sql("select pg_create_physical_replication_slot('barman', true)");
    primary.sql("select pg_create_physical_replication_slot('unused')");
    primary.insert("received");
    String needed =
        primary.value(
            "select end_lsn from pg_replication_slot_advance('barman', pg_current_wal_lsn())");
    primary.switchWal();
    standby.catchUp(primary);
    // The standby looks at its slots before the primary has reported the original.
    standby.sql("select pg_reload_conf()");
    awaitSlots(primary, standby, "restart_lsn = '" + needed + "'", "barman");
    awaitSlots(primary, standby, "restart_lsn is null", "unused");

    cluster.put(ClusterState.SERVER + "pg3", "conn=" + primary.address());
    cluster.put(ClusterState.NODE + "pg3", "state=empty");
    awaitSlots(primary, standby, "true", "barman", "local", "rale_pg1", "rale_pg3");

    standby.stop();
    standby.restartAgent();
    primary.sql("select pg_drop_replication_slot('barman'), pg_reload_conf()");
    primary.await(
        "it reports that",
        () -> cluster.state().leader().agent().inventory().lacksPhysicalSlot("barman"));
    standby.follow(primary);
    awaitSlots(primary, standby, "true", "local", "rale_pg1", "rale_pg3", "unused");
  }

  @Test
  void copyOfTheSlotThatEnabledLogicalDecodingIsDroppedWithIt(TestCluster cluster)
      throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    TestServer standby = standbyWithLogicalCopy(cluster, primary);
    // The worker can sleep for 30 s, while replay goes on.
    String asleep = "select pid from pg_stat_activity where wait_event = 'ReplicationSlotsyncMain'";
    List<Long> worker = new ArrayList<>();
    standby.await(
        "its worker sleeps",
        () -> worker.addAll(standby.sql(asleep).stream().map(Long::valueOf).toList()));
    Signal.STOP.send(worker);

    primary.sql("select pg_drop_replication_slot('client')");
    awaitEndOfDecoding(primary, standby);
    Signal.CONT.send(worker);

    awaitSlots(primary, standby, "synced");
    standby.await(
        "its feedback ends", () -> standby.value("show hot_standby_feedback").equals("off"));
  }

  @Test
  void copyThatOutlivesLogicalDecodingIsNotSaidToRetainWal(TestCluster cluster) throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    TestServer standby = standbyWithLogicalCopy(cluster, primary);
    standby.stop();
    // Otherwise a worker might start before replay has disabled logical decoding.
    standby.data().autoConf().manage(Map.of(SlotSettings.SYNCHRONIZE, ""));
    standby.configure("sync_replication_slots = off");

    primary.sql("select pg_drop_replication_slot('client')");
    standby.follow(primary);
    awaitEndOfDecoding(primary, standby);

    assertThat(standby.warnings()).doesNotContain(ProblemCode.SLOT_RETAINS_WAL);
  }

  private static TestServer standbyWithLogicalCopy(TestCluster cluster, TestServer primary)
      throws Exception {
    assumeTrue(primary.host().version() >= 19, "it needs PostgreSQL 19 or later");
    TestServer standby = cluster.standbyOf(primary);
    primary.sql(
        "select pg_create_logical_replication_slot('client', 'pgoutput', failover => true)");
    primary.await(
        "the standby uses its slot",
        () -> {
          standby.poll();
          return primary.sql(SLOTS + " and active").contains("rale_pg2");
        });
    standby.await(
        "it has a copy",
        () -> {
          primary.poll();
          primary.sql("select pg_log_standby_snapshot()");
          primary.sql("select pg_replication_slot_advance('client', pg_current_wal_flush_lsn())");
          return standby.sql(SLOTS + " and synced").contains("client");
        });
    return standby;
  }

  /** The copy of a new slot proves that the agent has looked at its slots afterwards. */
  private static void awaitEndOfDecoding(TestServer primary, TestServer standby) throws Exception {
    awaitSlots(primary, standby, "wal_status = 'lost'", "client");
    primary.sql("select pg_create_physical_replication_slot('later')");
    awaitSlots(primary, standby, "slot_name = 'later'", "later");
  }

  private static void awaitSlots(
      TestServer primary, TestServer standby, String condition, String... names) {
    standby.await(
        "the slots with " + condition + " are " + List.of(names),
        () -> {
          primary.poll();
          return standby.sql(SLOTS + " and " + condition + " order by 1").equals(List.of(names));
        });
  }

  private static void awaitSlot(TestServer server, String slot) {
    server.await("it offers " + slot, () -> server.poll().notes().slots().names().contains(slot));
  }
}
