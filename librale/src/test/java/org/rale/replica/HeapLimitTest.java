package org.rale.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.dstore.DStore;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnOp;
import org.rale.raft.Entry;
import org.rale.raft.Event;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.Message;
import org.rale.raft.Payload;
import org.rale.raft.SnapshotMeta;
import org.rale.replica.node.HeapGuard;
import org.rale.replica.snapshot.SnapshotSender;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.wire.Capacity;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

/**
 * Beside the reserve, node 1 has room for its own session, of 295 bytes, and ten keys of 2,000
 * bytes each.
 */
final class HeapLimitTest {
  private static final HeapLimits HEAP = new HeapLimits(128 << 20, 21_648, 10_000, 60_000);
  private static final String VALUE = "v".repeat(1_854);
  private static final Capacity SMALL_THREE = new Capacity(3, 103, 64 << 20, 4_581, 1_000);

  private ManualReplica node = ManualReplica.withHeap(ManualReplica.THREE, HEAP);

  private void commit() {
    node.sync();
    node.hear(2, node.accepted(node.replica().raftStatus().lastIndex()));
  }

  private Response put(String key, String value) {
    return committed(node.put(key, value, Origin.NONE));
  }

  private Response committed(long token) {
    commit();
    return Objects.requireNonNull(node.answer(token));
  }

  private Response change(StoreCommand command) {
    return committed(node.submit(new Request.Change(command)));
  }

  private void fill(int keys) {
    for (int i = 0; i < keys; i++) {
      assertThat(put("k" + i, VALUE)).isInstanceOf(Response.Stored.class);
    }
  }

  private void report(int from, Capacity... nodes) {
    node.turn(
        new ReplicaInput.FromPeer(
            new Identity(ManualReplica.CLUSTER, from, 100 + from),
            new PeerMessage.Capacities(List.of(nodes))));
  }

  private Map<String, String> status() {
    return node.replica().status().fields().stream()
        .collect(Collectors.toMap(Response.Field::name, Response.Field::value));
  }

  private List<PeerMessage> reportsTo(int peer) {
    return node.sent.stream()
        .filter(each -> each.to() == peer)
        .map(ManualReplica.Sent::message)
        .filter(PeerMessage.Capacities.class::isInstance)
        .toList();
  }

  private List<String> logged(Event.Level level) {
    return node.notes.stream().filter(note -> note.level() == level).map(Event::text).toList();
  }

  private static void assertFails(@Nullable Response response, ErrorCode code, String... words) {
    assertThat(response)
        .isInstanceOfSatisfying(
            Response.Failed.class,
            failed -> {
              assertThat(failed.code()).isEqualTo(code);
              assertThat(failed.text()).contains(words);
            });
  }

  private static StoreCommand putOf(int key) {
    return new StoreCommand.Put(Origin.NONE, Bytes.utf8("k" + key), Bytes.utf8(VALUE));
  }

  @Test
  void S_16_aFullStoreRefusesOnlyWritesThatAddData() {
    node.leading();
    fill(10);
    assertFails(put("new", ""), ErrorCode.STORE_FULL, "heap of node 1", "RALE_JAVA_OPTS=-Xmx256m");
    assertFails(put("k0", VALUE + "v"), ErrorCode.STORE_FULL, "k0 needs 1 more");
    assertThat(put("k0", VALUE)).isInstanceOf(Response.Stored.class);
    assertThat(change(new StoreCommand.Delete(Origin.NONE, Bytes.utf8("k1"))))
        .isInstanceOf(Response.Deleted.class);
    assertThat(put("new", "")).isInstanceOf(Response.Stored.class);
  }

  @Test
  void uncommittedSmallKeysCountAtFullHeapCostTowardStoreLimit() {
    node.leading();
    List<TxnOp> puts =
        IntStream.range(0, 100)
            .<TxnOp>mapToObj(i -> new TxnOp.Put(Bytes.utf8("" + i), Bytes.EMPTY, 0))
            .toList();
    Request txn = new Request.Change(new StoreCommand.Txn(Origin.NONE, List.of(), puts, List.of()));
    assertThat(node.answer(node.submit(txn))).isNull();
    assertFails(
        node.answer(node.submit(txn)), ErrorCode.STORE_FULL, "writes under way may add 14590");
  }

  @Test
  void nearingMemoryLimitIsLoggedOnceAndShownInStatus() {
    node.leading();
    fill(7);
    assertThat(status())
        .containsEntry("memory_bytes", "14295")
        .containsEntry("memory_limit_bytes", "20295")
        .doesNotContainKey("memory_warning");
    fill(9);
    assertThat(status()).containsEntry("state", "ok");
    assertThat(status().get("memory_warning")).contains("90 %", "node 1").doesNotContain(",");
    assertThat(logged(Event.Level.WARNING)).singleElement().asString().contains("80 %");
  }

  @Test
  void voterWithSmallestHeapLimitsStoreSizeEvenWhileDown() {
    node.leading();
    report(3, SMALL_THREE);
    node.turn(new ReplicaInput.LinkDown(3));
    fill(2);
    assertFails(put("k2", ""), ErrorCode.STORE_FULL, "restart node 3", "-Xmx128m");
  }

  @Test
  void votersOwnCapacityReportOverridesRelayedOne() {
    node.leading();
    report(2, SMALL_THREE);
    assertThat(status()).containsEntry("memory_limit_node", "3");
    report(3, new Capacity(3, 103, 1 << 30, 90_000, 50_000));
    report(2, SMALL_THREE);
    assertThat(status()).containsEntry("memory_limit_node", "1");
  }

  @Test
  void heapCapacityReportsAreRelayed() {
    node.link(3);
    report(3, SMALL_THREE);
    node.link(2);
    assertThat(reportsTo(2))
        .containsExactly(
            new PeerMessage.Capacities(
                List.of(new Capacity(1, 101, 128 << 20, 21_648, 10_000), SMALL_THREE)));
  }

  @Test
  void uncommittedEntriesAreLimitedBySmallestVotersHeap() {
    node.leading();
    report(3, new Capacity(3, 103, 64 << 20, 19_000, 500));
    node.put("k0", VALUE, Origin.NONE);
    assertFails(node.answer(node.put("k1", VALUE, Origin.NONE)), ErrorCode.OVERLOADED, "majority");
    commit();
    assertThat(put("k1", VALUE)).isInstanceOf(Response.Stored.class);
  }

  @Test
  void aNodeThatIsTooSmallForTheDataIsNotAdded() {
    Membership two = new Membership(List.of(ManualReplica.member(1), ManualReplica.member(2)));
    node = ManualReplica.withHeap(two, HEAP).leading();
    fill(3);
    report(3, SMALL_THREE);
    Member third = ManualReplica.member(3);
    long add =
        node.submit(
            new Request.Add(3, third.name(), third.host(), third.ralePort(), third.dstorePort()));
    assertThat(status())
        .as("a learner sets no limit")
        .containsEntry("cluster_size", "3")
        .containsEntry("memory_limit_node", "1");
    for (int i = 0; i < 5; i++) {
      node.ticks(1);
      commit();
    }
    assertFails(node.answer(add), ErrorCode.MEMBERSHIP_REFUSED, "the heap of node 3 is too small");
    assertThat(node.replica().raftStatus().membership()).isEqualTo(two);
  }

  @Test
  void S_16_aFollowerStopsReplicatingBeforeItsHeapIsExhausted() {
    node.following();
    for (int i = 0; i < 50; i++) {
      Entry entry = new Entry(11 + i, 2, new Payload.Command(StoreCodec.encode(putOf(i))));
      node.hear(
          2, new Message.AppendRequest(2, i + 1, 10 + i, i == 0 ? 1 : 2, 11 + i, List.of(entry)));
      node.sync();
    }
    assertThat(status()).containsEntry("state", "heap_full").containsEntry("keys", "30");
    assertThat(status().get("problem")).contains("restart node 1 with a larger heap");
    assertThat(logged(Event.Level.ERROR)).hasSize(1);

    // A new leader must be able to commit, however full its followers are.
    long last = node.replica().raftStatus().lastIndex();
    Entry first = new Entry(last + 1, 3, new Payload.Command(StoreCodec.encode(putOf(99))));
    node.hear(3, new Message.AppendRequest(3, 1, last, 2, last, List.of(first)));
    assertThat(node.replica().raftStatus().lastIndex()).isEqualTo(last + 1);
  }

  @Test
  void S_16_aSnapshotThatDoesNotFitIsNotInstalled() throws Exception {
    DStore large = new DStore();
    for (int i = 1; i <= 40; i++) {
      large.apply(i, StoreCodec.encode(putOf(i)));
    }
    SnapshotSender sender =
        new SnapshotSender(
            new SnapshotMeta(40, 2, ManualReplica.THREE), large.freeze(), 1 << 20, 0);
    node.following();
    for (Message piece = sender.next(2); piece != null; piece = sender.next(2)) {
      node.hear(2, piece);
      node.sync();
    }
    assertThat(status()).containsEntry("state", "heap_full").containsEntry("keys", "0");
  }

  @Test
  void S_16_oldestBackupIsCancelledWhenBackupsRetainMoreThanOneCopyOfStore() {
    node.leading();
    fill(10);
    long first = backup();
    fill(10);
    fill(10);
    long second = backup();
    assertThat(piece(first, 0)).isInstanceOf(Response.BackupPart.class);
    fill(1);
    assertFails(piece(first, 1), ErrorCode.BAD_REQUEST, "has no backup");
    assertThat(piece(second, 0)).isInstanceOf(Response.BackupPart.class);
  }

  @Test
  void S_16_unreadRepliesMayUseOnlyMemoryLeftByBackups() {
    node.leading();
    fill(10);
    HeapGuard heap = node.replica().heap();
    assertThat(heap.admitsReplies(0)).isTrue();
    assertThat(heap.admitsReplies(1 << 30)).as("they share the table's rows").isTrue();
    fill(10);
    long backup = backup();
    assertThat(heap.admitsReplies(20_000)).isTrue();

    fill(1);

    assertThat(heap.admitsReplies(20_000)).isFalse();
    assertThat(piece(backup, 0)).isInstanceOf(Response.BackupPart.class);
  }

  @Test
  void S_16_backupIsCancelledToMakeRoomForIncomingSnapshot() throws Exception {
    node.leading();
    fill(10);
    long backup = backup();
    fill(10);
    DStore other = new DStore();
    for (int i = 1; i <= 10; i++) {
      other.apply(90 + i, StoreCodec.encode(putOf(i)));
    }
    SnapshotSender sender =
        new SnapshotSender(
            new SnapshotMeta(100, 3, ManualReplica.THREE), other.freeze(), 1 << 20, 0);

    node.hear(2, sender.next(3));
    node.hear(2, sender.next(3));

    assertThat(logged(Event.Level.WARNING))
        .anyMatch(line -> line.startsWith("cancelled backup " + backup));
  }

  @Test
  void S_16_secondBackupOfLargeValuesIsRejectedForLackOfBufferMemory() {
    node =
        ManualReplica.withHeap(
                ManualReplica.THREE, new HeapLimits(64 << 20, 4 << 20, 3 << 20, 10 << 20))
            .leading();
    put("k", "v".repeat(600_000));
    backup();

    assertFails(
        committed(node.submit(new Request.Backup(true))), ErrorCode.OVERLOADED, "no memory");
  }

  @Test
  void S_16_overwritesAreRefusedWhileCompactionRetainsTooManyOldValues() {
    node =
        ManualReplica.withHeap(
                ManualReplica.THREE, new HeapLimits(128 << 20, 21_648, 10_000, 25_000))
            .leading();
    fill(10);
    AtomicBoolean rewriting = new AtomicBoolean(true);
    // A backup freezes the table as a rewrite does.
    backup();
    node.replica().heap().frozeForRewrite(rewriting::get);
    fill(3);

    assertFails(put("k3", VALUE), ErrorCode.STORE_FULL, "heap of node 1");
    rewriting.set(false);
    fill(10);
  }

  @Test
  void secondBackupIsAdmittedOnlyAfterLargestValueIsOverwrittenWithShortOne() {
    node =
        ManualReplica.withHeap(
                ManualReplica.THREE, new HeapLimits(64 << 20, 16 << 20, 3 << 20, 16 << 20))
            .leading();
    assertThat(put("long", "v".repeat(1 << 20))).isInstanceOf(Response.Stored.class);
    for (int i = 0; i < 40; i++) {
      assertThat(put("k" + i, "v".repeat(100_000))).isInstanceOf(Response.Stored.class);
    }
    HeapGuard heap = node.replica().heap();
    assertThat(heap.admitsBackups(1)).isTrue();
    assertThat(heap.admitsBackups(2)).isFalse();

    put("long", "short");

    assertThat(heap.admitsBackups(2)).isTrue();
  }

  private long backup() {
    return ((Response.BackupBegun) committed(node.submit(new Request.Backup(true)))).id();
  }

  private Response piece(long id, int number) {
    return committed(node.submit(new Request.BackupPiece(id, number)));
  }
}
