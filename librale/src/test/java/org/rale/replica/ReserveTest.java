package org.rale.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.dstore.KeyRange;
import org.rale.dstore.LeaseKind;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.StoreLimits;
import org.rale.raft.Entry;
import org.rale.raft.Message;
import org.rale.raft.Payload;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.wire.Capacity;
import org.rale.wire.Identity;
import org.rale.wire.LeaseMessage;
import org.rale.wire.PeerMessage;

/** An application exhausts each limit of a leader, and an agent goes on (S-29). */
final class ReserveTest {
  /** The reserve is 4,000 bytes. */
  private static final HeapLimits HEAP = new HeapLimits(128 << 20, 64_000, 100_000, 400_000);

  private static final StoreCommand GRANT = new StoreCommand.LeaseGrant(Origin.NONE, 60_000);
  private static final StoreCommand GRANT_FOR_KEY =
      new StoreCommand.LeaseGrant(Origin.NONE, 60_000, LeaseKind.ENDS_WITH_KEYS);

  private ManualReplica node = ManualReplica.inCluster();
  private int keys;

  private long submit(StoreCommand command, boolean reserved) {
    return node.submit(new Request.Change(command, reserved));
  }

  private void commit() {
    node.sync();
    node.hear(2, node.accepted(node.replica().raftStatus().lastIndex()));
  }

  private Response change(StoreCommand command, boolean reserved) {
    long token = submit(command, reserved);
    commit();
    if (node.answer(token) == null) {
      node.noteRenewals(2);
    }
    return Objects.requireNonNull(node.answer(token));
  }

  private StoreCommand put(int bytes) {
    return new StoreCommand.Put(
        Origin.NONE, Bytes.utf8("pg/" + keys++), Bytes.wrap(new byte[bytes]));
  }

  /** Returns how many keys of 100 bytes were stored before the store was full. */
  private int fill(boolean reserved) {
    for (int stored = 0; stored < 1_000; stored++) {
      if (change(put(100), reserved) instanceof Response.Failed failed) {
        assertThat(failed.code()).isEqualTo(ErrorCode.STORE_FULL);
        return stored;
      }
    }
    throw new AssertionError("the store has no limit");
  }

  private void addSessionsAndLeases(int count) {
    for (int client = 1; client <= count; client++) {
      change(GRANT.withOrigin(new Origin(7, client, 1, 0, false, 0)), false);
    }
  }

  private static @Nullable ErrorCode code(@Nullable Response response) {
    return response instanceof Response.Failed failed ? failed.code() : null;
  }

  private void linkOlder(int id) {
    node.turn(new ReplicaInput.LinkUp(new Identity(ManualReplica.CLUSTER, id, 100 + id), 1, 11));
  }

  @Test
  void S_29_agentGetsALeaseAfterAnApplicationHasTakenAllOfItsOwn() {
    node.leading();
    assertThat(change(GRANT, true)).isInstanceOf(Response.LeaseGranted.class);
    for (int i = 1; i <= StoreLimits.MAX_LEASES; i++) {
      submit(GRANT, false);
      if (i % 50 == 0) {
        commit();
        node.noteRenewals(2);
        assertThat(node.answers).noneMatch(each -> each.response() instanceof Response.Failed);
        node.answers.clear();
        node.sent.clear();
      }
    }
    assertThat(code(change(GRANT, false))).isEqualTo(ErrorCode.LEASE_LIMIT);
    assertThat(change(GRANT, true)).isInstanceOf(Response.LeaseGranted.class);
    assertThat(node.replica().status().number("leases")).isEqualTo(StoreLimits.MAX_LEASES);
  }

  @Test
  void S_29_reserveOfMemoryIsBoundedAndLiesWithinTheCapacity() {
    node = ManualReplica.withHeap(ManualReplica.THREE, HEAP).leading();
    fill(false);
    assertThat(node.replica().metrics().memoryLimitBytes()).isEqualTo(60_000);
    assertThat(node.replica().metrics().memoryBytes()).isBetween(59_700L, 60_000L);
    // Each of these keys takes 250 bytes.
    assertThat(fill(true)).isBetween(16, 18);
    assertThat(fill(false)).isZero();
  }

  @Test
  void S_29_sessionsLeasesAndWritesUnderWayDoNotUseUpTheReserve() {
    node = ManualReplica.withHeap(ManualReplica.THREE, HEAP).leading();
    StoreCommand overwrite = put(6_000);
    change(overwrite, false);
    fill(false);
    addSessionsAndLeases(40);
    assertThat(node.replica().metrics().memoryBytes()).isGreaterThan(HEAP.tableBytes());
    assertThat(node.answer(submit(overwrite, false))).isNull();
    assertThat(change(put(3_000), true)).isInstanceOf(Response.Stored.class);
  }

  @Test
  void agentsWritesUnderWayCountAgainstTheReserveUntilTheyAreApplied() {
    node = ManualReplica.withHeap(ManualReplica.THREE, HEAP).leading();
    fill(false);
    assertThat(node.answer(submit(put(2_000), true))).isNull();
    assertThat(code(node.answer(submit(put(3_000), true)))).isEqualTo(ErrorCode.STORE_FULL);
    commit();
    assertThat(change(put(1_500), true)).isInstanceOf(Response.Stored.class);
  }

  @Test
  void S_29_agentMayExceedMaxSizeByTheReserve() {
    node = ManualReplica.inCluster(ManualReplica.THREE, 2_000).leading();
    node.turn(
        new ReplicaInput.FromPeer(
            new Identity(ManualReplica.CLUSTER, 2, 102),
            new PeerMessage.Capacities(
                List.of(new Capacity(2, 102, 1 << 26, 64_000, Long.MAX_VALUE)))));
    fill(false);
    addSessionsAndLeases(100);
    // Each of these keys counts 135 bytes.
    assertThat(fill(true)).isBetween(29, 31);
  }

  @Test
  void S_29_agentsWatchWaitsWhenAllOtherPlacesAreTaken() {
    node.leading();
    Bytes prefix = Bytes.utf8("pg/");
    Request reserved = new Request.Watch(prefix, 11, false, KeyRange.startingWith(prefix), true);
    assertThat(waitingOf(new Request.Watch(prefix, 11))).isEqualTo(100);
    assertThat(node.replica().status().number("watches")).isEqualTo(100);
    assertThat(node.replica().status().number("watches_limit")).isEqualTo(100);
    assertThat(waitingOf(reserved)).isEqualTo(7);
  }

  private int waitingOf(Request watch) {
    for (int waiting = 0; ; waiting++) {
      Response answer = node.answer(node.submit(watch));
      if (answer != null) {
        assertThat(code(answer)).isEqualTo(ErrorCode.OVERLOADED);
        return waiting;
      }
    }
  }

  @Test
  void S_29_watchesOfTheLeaderLeaveRoomForOtherRequests() {
    node.leading();
    assertThat(waitingOf(new Request.WatchLeader(1, 2))).isEqualTo(50);
    assertThat(change(GRANT, true)).isInstanceOf(Response.LeaseGranted.class);
  }

  @Test
  void noSpaceIsSetAsideWhileAMemberRunsRelease09() {
    node = ManualReplica.withFirstFormat(HEAP);
    node.link(2);
    linkOlder(3);
    node.elected();
    commit();
    fill(false);
    assertThat(node.replica().metrics().memoryBytes()).isBetween(63_700L, 64_000L);
  }

  @Test
  void leaderForgetsALeaseThatHasEndedWithItsKey() {
    node.leading();
    long lease = ((Response.LeaseGranted) change(GRANT_FOR_KEY, false)).lease();
    Bytes key = Bytes.utf8("job");
    change(new StoreCommand.Put(Origin.NONE, key, key, lease), false);
    change(new StoreCommand.Delete(Origin.NONE, key), false);
    assertThat(node.replica().metrics().leases()).isZero();

    node.sent.removeIf(each -> each.message() instanceof PeerMessage.Leases);
    node.hear(2, new LeaseMessage.Report(2, 0, 0, 0, List.of()));
    node.hear(3, new LeaseMessage.Report(2, 0, 0, 0, List.of()));
    node.link(3);
    node.ticks(2);
    assertThat(node.aboutLeases(2, LeaseMessage.Summary.class))
        .isNotEmpty()
        .allMatch(summary -> summary.renewals().isEmpty());
  }

  @Test
  void followerForwardsNothingThatALeaderOfRelease09CannotRead() {
    node.following();
    submit(GRANT, true);
    linkOlder(2);
    submit(GRANT, true);
    long refused = submit(GRANT_FOR_KEY, false);
    assertThat(node.forwards(2))
        .extracting(forward -> ((Request.Change) forward.request()).reserved())
        .containsExactly(true, false);
    assertThat(code(node.answer(refused))).isEqualTo(ErrorCode.NOT_SUPPORTED);
  }

  @Test
  void S_20_format6WaitsUntilEveryMemberIsLinkedWithThisRelease() {
    node = ManualReplica.withFirstFormat();
    node.link(2);
    linkOlder(3);
    node.elected();
    commit();
    assertThat(change(GRANT, true)).isInstanceOf(Response.LeaseGranted.class);
    assertThat(code(change(GRANT_FOR_KEY, false))).isEqualTo(ErrorCode.NOT_SUPPORTED);
    node.turn(new ReplicaInput.LinkDown(3));
    node.ticks(2);
    assertThat(highestFormat()).isEqualTo(StoreCodec.FORMAT_5);

    linkOlder(4);
    node.link(3);
    assertThat(highestFormat()).as("a node that is no member").isEqualTo(StoreCodec.FORMAT_5);
    node.turn(new ReplicaInput.LinkDown(4));
    long last = node.replica().raftStatus().lastIndex();
    assertThat(highestFormat()).isEqualTo(StoreCodec.LEASE_KINDS_FORMAT);
    node.ticks(2);
    assertThat(node.replica().raftStatus().lastIndex()).as("raised once").isEqualTo(last);
    assertThat(change(GRANT_FOR_KEY, false)).isInstanceOf(Response.LeaseGranted.class);
  }

  @Test
  void S_20_nodeOfRelease09IsNotAddedToATableOfFormat6() {
    node.leading();
    long add = node.submit(new Request.Add(4, "node4", "10.0.0.4", 7400, 7401));
    node.turn(new ReplicaInput.LinkUp(new Identity(0, 4, 104), 1, 11));
    assertThat(code(node.answer(add))).isEqualTo(ErrorCode.MEMBERSHIP_REFUSED);
    assertThat(node.replica().raftStatus().membership().contains(4)).isFalse();
  }

  private int highestFormat() {
    return node.messages(2, Message.AppendRequest.class).stream()
        .flatMap(request -> request.entries().stream())
        .map(Entry::payload)
        .mapToInt(payload -> payload instanceof Payload.Command command ? command.bytes().at(0) : 0)
        .max()
        .orElse(0);
  }
}
