package org.rale.pg.server.slots;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SlotClient;
import org.rale.agentkeys.SlotClient.State;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Signal;
import org.rale.pg.rules.model.Command;
import org.rale.pg.server.session.SqlSession;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestServer;
import org.rale.process.Until;

/** Real clients use the slot "far", and the test moves the clock. */
@JobTests
final class ClientProgressJobIT {
  private static final String CREATE = "select pg_create_physical_replication_slot('far', true)";
  private static final String SLOT =
      " from pg_replication_slots left join pg_stat_replication on pid = active_pid where slot_name"
          + " = 'far'";

  private final List<Process> programs = new ArrayList<>();
  private ClientProgress progress = new ClientProgress(List.of(), List.of());
  private long now;

  @AfterEach
  void endPrograms() throws InterruptedException {
    for (Process program : programs) {
      List<ProcessHandle> children = program.descendants().toList();
      program.destroyForcibly().waitFor();
      children.forEach(ProcessHandle::destroyForcibly);
    }
  }

  @Test
  void walReceiverIsStalledOnlyWhileItLeavesWalUnreceived(TestCluster cluster) throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    primary.switchWal();
    primary.sql("checkpoint");
    primary.sql(CREATE);
    Process receiver = start(cluster, primary, "pg_receivewal", "--no-loop");
    writeAndAwaitReceipt(primary);
    assertThat(muchLater(primary).state()).isEqualTo(State.STREAMING);

    String flushed = primary.value("select restart_lsn" + SLOT);
    writeAndAwaitReceipt(primary);
    primary.insert("not reported yet");
    assertThat(muchLater(primary).state()).as("under a light load").isEqualTo(State.STREAMING);
    assertThat(primary.value("select restart_lsn" + SLOT)).isEqualTo(flushed);

    // PostgreSQL may write a record of its own at any time.
    Until.holds(
        "a quiet primary raises nothing",
        () -> {
          String end = primary.value("select pg_current_wal_flush_lsn()");
          return muchLater(primary).lagBytes() == 0
              && muchLater(primary).equals(new SlotClient(State.STREAMING, 0))
              && primary.value("select pg_current_wal_flush_lsn()").equals(end);
        });

    Signal.STOP.send(receiver.pid());
    primary.insert("missed");
    Until.holds("it is stalled", () -> muchLater(primary).state() == State.STALLED);
    Signal.CONT.send(receiver.pid());
    writeAndAwaitReceipt(primary);
    assertThat(muchLater(primary).state()).isEqualTo(State.STREAMING);
  }

  @Test
  void baseBackupRaisesNothingButItsForgottenSlotIsReportedBeforeItIsLost(TestCluster cluster)
      throws Exception {
    TestServer primary =
        cluster.primary(Layout.PLAIN, "wal_keep_size = 0", "max_slot_wal_keep_size = 8MB");
    start(cluster, primary, "pg_basebackup", "--create-slot", "--checkpoint=fast", "--max-rate=1M");
    Until.holds("it streams", () -> primary.sql("select state" + SLOT).contains("streaming"));
    for (int round = 0; round < 2; round++) {
      primary.insert("during");
      assertThat(muchLater(primary).state()).isEqualTo(State.BACKUP);
    }
    endPrograms();
    Until.holds("it has left", () -> primary.value("select active" + SLOT).equals("f"));
    for (int round = 0; round < 2; round++) {
      primary.insert("after");
      assertThat(muchLater(primary).state()).isEqualTo(State.UNUSED);
    }
    awaitReport(primary, State.UNUSED);
    assertThat(primary.warnings()).doesNotContain(ProblemCode.SLOT_RETAINS_WAL);

    String fiveMegabytes = "select pg_logical_emit_message(true, '', repeat('x', 5 << 20))";
    primary.sql(fiveMegabytes);
    primary.sql("checkpoint");
    primary.sql("select pg_reload_conf()");
    primary.await(
        "it warns of the limit",
        () ->
            primary.poll().notes().warnings().stream()
                .anyMatch(each ->
                    each.code() == ProblemCode.SLOT_RETAINS_WAL
                        && each.message().contains("max_slot_wal_keep_size")));
    assertThat(primary.value("select safe_wal_size > 0" + SLOT)).isEqualTo("t");

    primary.sql(fiveMegabytes);
    primary.sql("checkpoint");
    awaitReport(primary, State.INVALIDATED);
    assertThat(primary.warnings())
        .contains(ProblemCode.SLOT_LOST)
        .doesNotContain(ProblemCode.SLOT_RETAINS_WAL);
  }

  @Test
  void standbyThatDelaysItsReplayIsNotStalled(TestCluster cluster) throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    TestServer remote = remoteStandby(cluster, primary);
    remote.configure("recovery_min_apply_delay = 1d");
    remote.sql("select pg_reload_conf()");
    Until.holds(
        "it delays",
        () -> {
          primary.insert("early");
          return remote
              .sql("select wait_event from pg_stat_activity")
              .contains("RecoveryApplyDelay");
        });
    for (int round = 0; round < 3; round++) {
      writeAndAwaitReceipt(primary);
      assertThat(muchLater(primary).state()).isEqualTo(State.STREAMING);
    }
    assertThat(remote.rows()).doesNotContain("received");
  }

  @Test
  void standbyThatForkedAtAFailoverIsStalledAlthoughItIsConnected(TestCluster cluster)
      throws Exception {
    TestServer former = cluster.primary(Layout.PLAIN);
    TestServer successor = cluster.standbyOf(former);
    TestServer remote = remoteStandby(cluster, former);
    awaitReport(former, State.STREAMING);
    successor.await("it has a copy", () -> !successor.sql("select 1" + SLOT).isEmpty());
    successor.promote(2);
    former.insert("lost");
    remote.catchUp(former);
    former.kill();

    successor.stop();
    successor.restartAgent();
    successor.resume();
    awaitReport(successor, State.DISCONNECTED);
    progress = new ClientProgress(successor.data().autoConf().followingSlots(), List.of());
    remote.poll(new Command.Follow(successor.address()));
    for (int round = 0; round < 4; round++) {
      long before = complaints(remote);
      successor.insert("new");
      Until.holds("it has tried again", () -> complaints(remote) > before + 1);
      muchLater(successor);
    }

    assertThat(muchLater(successor).state()).isEqualTo(State.STALLED);
    assertThat(successor.sql("select application_name from pg_stat_replication"))
        .contains(remote.name());
  }

  private static long complaints(TestServer server) {
    return Disk.read(server.host().state("postgresql.log"))
        .lines()
        .filter(line -> line.contains("forked off"))
        .count();
  }

  private static TestServer remoteStandby(TestCluster cluster, TestServer primary)
      throws Exception {
    TestServer remote = cluster.standbyOf(primary);
    remote.stop();
    primary.sql(CREATE);
    remote.data().autoConf().set("primary_slot_name", "far");
    remote.data().autoConf().set("wal_retrieve_retry_interval", "100");
    remote.follow(primary);
    cluster.forget(remote);
    return remote;
  }

  private Process start(TestCluster cluster, TestServer primary, String program, String... options)
      throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                System.getProperty("rale.jobs.postgresql") + "/" + program,
                "--slot=far",
                "--status-interval=1",
                "-D",
                cluster.shared("far").toString(),
                "--dbname=host=127.0.0.1 user=replicator application_name=far port="
                    + primary.address().port()));
    command.addAll(List.of(options));
    Process process = new ProcessBuilder(command).inheritIO().start();
    programs.add(process);
    return process;
  }

  private static void writeAndAwaitReceipt(TestServer primary) throws SQLException {
    primary.insert("received");
    String query =
        "select write_lsn >= '" + primary.value("select pg_current_wal_flush_lsn()") + "'" + SLOT;
    Until.holds("the client has it", () -> primary.value(query).equals("t"));
  }

  /** A reload makes the agent look at its slots at once. */
  private static void awaitReport(TestServer primary, State state) throws SQLException {
    primary.sql("select pg_reload_conf()");
    primary.await(
        "it reports " + state,
        () -> primary.poll().notes().inventory().client("far").state() == state);
  }

  private SlotClient muchLater(TestServer primary) throws SQLException {
    now += SlotClient.PATIENCE.toMillis();
    try (SqlSession session = primary.session()) {
      progress.update(ClientProgress.Sample.list(session), List.of(), now);
    }
    return progress.clients().get("far");
  }
}
