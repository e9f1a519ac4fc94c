package org.rale.pg.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.rale.agentkeys.BackupHold;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.StoredValue;
import org.rale.agentkeys.Update;
import org.rale.bytes.Bytes;
import org.rale.client.output.Failure;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnOp;
import org.rale.dstore.TxnResult;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.jobs.OrderRun;
import org.rale.pg.server.data.Staging;
import org.rale.pg.store.ClusterStore;
import org.rale.pg.store.ConfigurationStore;
import org.rale.request.Request;
import org.rale.request.Response;

/** The server has prepared a restore. Its orders lack arguments, and so fail when they run. */
final class OrderWatcherTest {
  private static final String ID = "7f";
  private static final BackupPolicy LATEST =
      BackupPolicy.parse("version=1 path=/backups stanza=main keep=10");
  private final Map<String, StoredValue> entries = new HashMap<>();
  private final ClusterStore keys = new ClusterStore(this::answer, "main");
  private final ConfigurationStore orders = new ConfigurationStore(this::answer, "main");
  private final Queue<Runnable> worker = new ArrayDeque<>();
  private long revision;

  @TempDir Path home;
  private Host host;
  private Staging staging;
  private OrderWatcher watcher;

  @BeforeEach
  void createDatabase() throws Exception {
    home = home.toRealPath();
    host = PlainFiles.host(home);
    staging = new Staging(host);
    staging.begin(15);
    staging.complete(
        new Staging.Plan(
            ID,
            Cutover.Kind.RESTORE,
            host.programs(),
            1,
            /* ownSettings= */ true,
            /* inPlace= */ false));
    watcher = new OrderWatcher(host, worker::add);
  }

  @Test
  void orderRunsOnceAndItsReplyIsRepeatedOnlyOnANewLease() throws Exception {
    order(ID, Order.Task.CHECK_STANZA, "a");
    assertThat(step()).isTrue();
    assertThat(step()).isTrue();
    assertThat(keys.reply("a").state()).isEqualTo(Order.Reply.State.RUNNING);
    worker.remove().run();
    assertThat(step()).isFalse();
    assertThat(keys.reply("a").message()).contains("does not understand the order");

    long written = revision;
    step();
    assertThat(revision).isEqualTo(written);
    watcher.step(orders, keys, 2);
    assertThat(revision).isEqualTo(written + 1);
    assertThat(worker).isEmpty();
  }

  @Test
  void replyIsRepeatedIfARestoredStoreHasAnEarlierOne() throws Exception {
    order(ID, Order.Task.CHECK_STANZA, "a");
    step();
    Map<String, StoredValue> backup = Map.copyOf(entries);
    worker.remove().run();
    step();

    entries.putAll(backup);
    assertThat(keys.reply("a").state()).isEqualTo(Order.Reply.State.RUNNING);
    step();
    assertThat(keys.reply("a").message()).contains("does not understand the order");
  }

  @Test
  void nextOrderCancelsTheLastAndGetsItsOwnReply() throws Exception {
    order(ID, Order.Task.CHECK_STANZA, "a");
    step();
    OrderRun first = (OrderRun) worker.remove();
    order("80", Order.Task.CHECK_STANZA, "a");
    step();
    first.run();
    assertThat(first.reply().message()).isEqualTo("the command has ended");
    assertThat(keys.reply("a").revision()).isEqualTo(orders.instructions().revision());
  }

  @Test
  void orderForAnotherServerNeitherRunsNorDiscardsThePreparation() throws Exception {
    order(ID, Order.Task.PREPARE_RESTORE, "b");
    assertThat(step()).isFalse();
    assertThat(worker).isEmpty();
  }

  @Test
  void p14NewAgentDoesNotPrepareAgainWhatACutoverUsesButFinishesAnUpgrade() throws Exception {
    cutOver(ID, Cutover.Phase.COMMITTED);
    order(ID, Order.Task.PREPARE_UPGRADE, "a");
    assertThat(step()).isFalse();
    order(ID, Order.Task.FINISH_UPGRADE, "a");
    assertThat(step()).isTrue();
  }

  @ParameterizedTest
  @EnumSource(names = {"STOPPING", "CONVERTING", "COMMITTED"})
  void p14OtherOrderIsRefusedUntilTheCutoverHasEndedHere(Cutover.Phase phase) throws Exception {
    cutOver(ID, phase);
    order("80", Order.Task.VERIFY_BACKUP, "a");
    step();
    worker.remove().run();
    step();
    assertThat(keys.reply("a").message()).contains("has not ended here");
  }

  @ParameterizedTest
  @CsvSource({
    "7f, STOPPING, 42, primary, true",
    "7f, CONVERTING, 42, dead, true",
    "7f, COMMITTED, 42, dead, true",
    "7f, COMMITTED, 42, primary, false",
    "7f, FINISHED, 7, primary, true",
    "7f, CANCELED, 7, primary, false",
    "80, FINISHED, 7, primary, false"
  })
  void p14PreparationStaysUntilItsCutoverHasAPrimaryAndNeedsNoCloneHere(
      String id, Cutover.Phase phase, String system, String leader, boolean stays)
      throws Exception {
    cutOver(id, phase);
    keys.write(
        Update.NONE
            .put(Key.SYSTEM, system)
            .put(Key.PRIMARY, "b")
            .put(ClusterState.NODE + "b", "state=" + leader, 0));
    step();
    worker.forEach(Runnable::run);
    assertThat(staging.exists()).isEqualTo(stays);
  }

  @Test
  void b03ServerConfirmsTheRestoredPolicyThatItKnew() throws Exception {
    know(LATEST);
    restoreStore(LATEST);

    step();

    assertThat(BackupHold.of(keys.read())).isEqualTo(BackupHold.CONFIRMED);
    assertThat(watcher.warnings()).isEmpty();
  }

  @Test
  void b03StandbyObjectsToAnOlderPolicyAtEveryRestore() throws Exception {
    know(LATEST);
    for (int restore = 0; restore < 2; restore++) {
      restoreStore(LATEST.withKeep(2));
      watcher = new OrderWatcher(host, worker::add);

      step();
      step();

      assertThat(BackupHold.of(keys.read())).isEqualTo(BackupHold.DIFFERS);
      assertThat(watcher.warnings())
          .singleElement()
          .extracting(Problem::hint)
          .asString()
          .endsWith("backup enable --repository /backups --stanza main --at never --keep 10");
    }
  }

  private void know(BackupPolicy policy) throws Exception {
    Disk.replace(
        host.data().file("postgresql.conf"),
        "archive_mode = on\narchive_command = '%s'\n".formatted(policy.archiveCommand()));
    orders.setBackupPolicy(policy);
    step();
  }

  private void restoreStore(BackupPolicy policy) throws Failure {
    orders.setBackupPolicy(policy);
    keys.write(Update.NONE.put(Key.BACKUP_HOLD, BackupHold.UNCONFIRMED.encode()));
  }

  private boolean step() throws Failure {
    return watcher.step(orders, keys, 1);
  }

  private void order(String id, Order.Task task, String server) throws Failure {
    orders.order(
        new Order(id, task, List.of(server), Map.of()), orders.instructions().revision(), 1);
  }

  private void cutOver(String id, Cutover.Phase phase) throws Failure {
    keys.write(
        new Cutover(
                id,
                Cutover.Kind.RESTORE,
                phase,
                "b",
                PlainFiles.SYSTEM,
                "",
                false,
                Cutover.Method.BESIDE,
                "")
            .replacing(keys.read()));
  }

  /** Stands in for raled, without conditions, deletions or leases. */
  private Response answer(Request request) {
    if (request instanceof Request.Keys list) {
      return new Response.KeyList(
          entries.keySet().stream()
              .filter(key -> key.startsWith(list.prefix().toText()))
              .map(Bytes::utf8)
              .toList(),
          false,
          revision);
    }
    List<TxnResult> results = new ArrayList<>();
    for (TxnOp step : ((StoreCommand.Txn) ((Request.Change) request).command()).then()) {
      if (step instanceof TxnOp.Put put) {
        entries.put(put.key().toText(), new StoredValue(++revision, put.value().toText()));
      }
      StoredValue entry = entries.getOrDefault(step.key().toText(), StoredValue.ABSENT);
      results.add(
          new TxnResult.Got(
              entry.revision(), 0, 0, entry.exists() ? Bytes.utf8(entry.value()) : null));
    }
    return new Response.Txn(true, revision, results);
  }
}
