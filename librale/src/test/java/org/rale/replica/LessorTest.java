package org.rale.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.dstore.Compare;
import org.rale.dstore.LeaseItem;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnOp;
import org.rale.dstore.TxnResult;
import org.rale.raft.Denial;
import org.rale.raft.Entry;
import org.rale.raft.Message;
import org.rale.raft.Payload;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.rale.wire.Identity;
import org.rale.wire.LeaseMessage;
import org.rale.wire.PeerMessage;

/** Leases at the leader and its followers, with ticks that the test gives. A tick is 10 ms. */
final class LessorTest {
  private static final long TTL_MS = 1_000;

  /** The ttl, plus one tick for requests that arrived after the clock was read. */
  private static final int TTL_TICKS = 101;

  private long last = 11;

  /** The lease of the latest grant. That of {@link #followed} has its log index as its id. */
  private long lease = 12;

  private long submit(ManualReplica node, StoreCommand command) {
    return node.submit(new Request.Change(command));
  }

  /** The change is in the log, durable, and acknowledged by node 2. */
  private Response commit(ManualReplica node, StoreCommand command) {
    long token = submit(node, command);
    last = node.replica().raftStatus().lastIndex() - 1;
    commitNext(node);
    if (command instanceof StoreCommand.LeaseGrant) {
      node.noteRenewals(2);
      lease = ((Response.LeaseGranted) node.answer(token)).lease();
    }
    return node.answer(token);
  }

  private void commitNext(ManualReplica node) {
    last++;
    node.sync();
    node.hear(2, node.accepted(last));
  }

  private static StoreCommand grant() {
    return new StoreCommand.LeaseGrant(Origin.NONE, TTL_MS);
  }

  private ManualReplica granted() {
    ManualReplica node = ManualReplica.inCluster().leading();
    assertThat(commit(node, grant())).isEqualTo(new Response.LeaseGranted(lease, TTL_MS));
    return node;
  }

  /** Ticks, while node 2 acknowledges what it has: so node 1 stays in power. */
  private void ticks(ManualReplica node, int count) {
    for (int i = 0; i < count; i++) {
      node.ticks(1);
      if (i % 5 == 0) {
        node.hear(2, node.accepted(last));
      }
    }
  }

  private static void confirm(ManualReplica node) {
    List<Message.Heartbeat> asked = node.messages(2, Message.Heartbeat.class);
    Message.Heartbeat question = asked.get(asked.size() - 1);
    node.hear(
        2,
        new Message.HeartbeatResponse(
            question.term(), question.round(), Message.HeartbeatResponse.LOSS_UNKNOWN));
  }

  private static List<Long> expiries(ManualReplica node) {
    return Stream.of(2, 3)
        .flatMap(peer -> node.messages(peer, Message.AppendRequest.class).stream())
        .flatMap(request -> request.entries().stream())
        .distinct() // Unacknowledged entries are resent, to both followers.
        .flatMap(LessorTest::expiry)
        .toList();
  }

  private static Stream<Long> expiry(Entry entry) {
    try {
      return entry.payload() instanceof Payload.Command command
              && StoreCodec.decode(command.bytes()) instanceof StoreCommand.LeaseExpire expire
          ? Stream.of(expire.lease())
          : Stream.of();
    } catch (org.rale.bytes.MalformedException e) {
      throw new AssertionError(e);
    }
  }

  private static void denied(Response response) {
    assertThat(response).isInstanceOf(Failed.class);
    assertThat(((Failed) response).code()).isEqualTo(ErrorCode.LEASE_NOT_FOUND);
  }

  @Test
  void S_13_leaseExpiresExactlyAtItsTtlOnLeadersClock() {
    ManualReplica node = granted();
    assertThat(
            commit(
                node, new StoreCommand.Put(Origin.NONE, Bytes.utf8("k"), Bytes.utf8("v"), lease)))
        .isEqualTo(new Response.Stored(14, 14, 1));
    ticks(node, TTL_TICKS - 1);
    assertThat(expiries(node)).isEmpty();
    ticks(node, 1);
    assertThat(expiries(node)).containsExactly(lease);
    long read = node.submit(new Request.Get(Bytes.utf8("k"), true));
    assertThat(node.answer(read)).as("until it is committed").isInstanceOf(Response.Value.class);
    commitNext(node);
    denied(commit(node, new StoreCommand.LeaseRevoke(Origin.NONE, lease)));
    read = node.submit(new Request.Get(Bytes.utf8("k"), true));
    assertThat(((Failed) node.answer(read)).code()).isEqualTo(ErrorCode.KEY_NOT_FOUND);
    ticks(node, 5 * TTL_TICKS);
    assertThat(expiries(node)).as("once").containsExactly(lease);
  }

  @Test
  void S_12_keepAliveSucceedsOnlyAfterMajorityConfirmsLeader() {
    ManualReplica node = granted();
    long old = node.aboutLeases(2, LeaseMessage.Renewed.class).get(0).number();
    ticks(node, 50);
    long token = node.submit(new Request.LeaseKeepAlive(lease));
    assertThat(node.answer(token)).isNull();
    node.hear(2, new LeaseMessage.Noted(2, old));
    assertThat(node.answer(token)).as("an answer to an older question").isNull();
    node.noteRenewals(2);
    assertThat(node.answer(token)).isEqualTo(new Response.LeaseKept(lease, TTL_MS));
    ticks(node, TTL_TICKS - 1);
    assertThat(expiries(node)).as("its time counts from the renewal").isEmpty();
    ticks(node, 1);
    assertThat(expiries(node)).containsExactly(lease);
  }

  @Test
  void S_12_keepAliveFailsWithoutMajorityConfirmation() {
    ManualReplica node = granted();
    long token = node.submit(new Request.LeaseKeepAlive(lease));
    node.ticks(ManualReplica.PATIENCE + 1);
    assertThat(((Failed) node.answer(token)).code()).isIn(ErrorCode.NO_LEADER, ErrorCode.TIMEOUT);
  }

  @Test
  void keepAliveFailsOnceExpiryIsProposed() {
    ManualReplica node = granted();
    ticks(node, TTL_TICKS);
    assertThat(expiries(node)).containsExactly(lease);
    long token = node.submit(new Request.LeaseKeepAlive(lease));
    confirm(node);
    denied(node.answer(token));
  }

  @Test
  void keepAliveFailsOnceRevocationIsProposed() {
    ManualReplica node = granted();
    long revoke = submit(node, new StoreCommand.LeaseRevoke(Origin.NONE, lease));
    long token = node.submit(new Request.LeaseKeepAlive(lease));
    confirm(node);
    denied(node.answer(token));
    commitNext(node);
    assertThat(node.answer(revoke)).isEqualTo(new Response.LeaseRevoked(lease, 0, 14));
  }

  @Test
  void keepAliveOfUnknownLeaseFailsOnlyAfterLeaderIsConfirmed() {
    ManualReplica node = granted();
    long token = node.submit(new Request.LeaseKeepAlive(99));
    assertThat(node.answer(token)).isNull();
    confirm(node);
    denied(node.answer(token));
  }

  @Test
  void S_13_leadersProcessPauseDoesNotCountAgainstTtl() {
    ManualReplica node = granted();
    ticks(node, TTL_TICKS - 10);
    // Inputs that arrived during the pause are handled first, since their send time is unknown.
    node.turn(new ReplicaInput.Woke(15), new ReplicaInput.Tick());
    node.hear(2, node.accepted(last));
    assertThat(expiries(node)).isEmpty();
    ticks(node, 8);
    assertThat(expiries(node)).isEmpty();
    ticks(node, 1);
    assertThat(expiries(node)).containsExactly(lease);
  }

  /** Node 1 follows node 2 in term 2, and gets these entries, all of which are committed. */
  private ManualReplica followed(StoreCommand... commands) {
    ManualReplica node = ManualReplica.withFirstFormat().following();
    node.link(3);
    List<Entry> entries = new ArrayList<>();
    entries.add(new Entry(11, 2, new Payload.Empty()));
    for (StoreCommand command : commands) {
      last++;
      entries.add(new Entry(last, 2, new Payload.Command(StoreCodec.encode(command))));
    }
    node.hear(2, new Message.AppendRequest(2, 1, 10, 1, last, entries));
    node.sync();
    return node;
  }

  /** Node 3 votes for it in term 3; its two entries are the next ones, and not committed. */
  private void elect(ManualReplica node) {
    while (node.messages(3, Message.PreVoteRequest.class).isEmpty()) {
      node.turn(new ReplicaInput.Tick());
    }
    node.hear(3, new Message.PreVoteResponse(2, 3, Denial.NONE));
    node.sync();
    node.hear(3, new Message.VoteResponse(3, Denial.NONE, 101));
    node.sync();
    last += 2;
  }

  private static void accepted(ManualReplica node, long index) {
    node.hear(3, new Message.AppendResponse(3, node.sequence(3), true, index, 0, 0, index));
  }

  @Test
  void S_08_newLeaderRestartsFullLeaseTtlAtItsFirstCommit() {
    ManualReplica node = followed(grant());
    elect(node);
    node.ticks(15);
    accepted(node, last);
    for (int i = 0; i < TTL_TICKS - 1; i++) {
      node.ticks(1);
      if (i % 5 == 0) {
        accepted(node, last);
      }
    }
    assertThat(expiries(node)).isEmpty();
    node.ticks(1);
    assertThat(expiries(node)).containsExactly(lease);
  }

  @Test
  void S_08_newLeaderDoesNotRenewLeaseExpiredByPredecessor() {
    ManualReplica node = followed(grant(), new StoreCommand.LeaseExpire(lease));
    elect(node);
    long token = node.submit(new Request.LeaseKeepAlive(lease));
    accepted(node, last);
    List<Message.Heartbeat> asked = node.messages(3, Message.Heartbeat.class);
    node.hear(
        3,
        new Message.HeartbeatResponse(
            3, asked.get(asked.size() - 1).round(), Message.HeartbeatResponse.LOSS_UNKNOWN));
    denied(node.answer(token));
    assertThat(expiries(node)).isEmpty();
  }

  @Test
  void S_12_leaseListingWaitsForMajorityConfirmation() {
    ManualReplica node = granted();
    long token = node.submit(new Request.Leases());
    assertThat(node.answer(token)).isNull();
    confirm(node);
    assertThat(node.answer(token))
        .isEqualTo(new Response.LeaseList(List.of(new LeaseItem(lease, TTL_MS, 0))));
  }

  @Test
  void followerForwardsKeepAliveToLeader() {
    ManualReplica node = followed(grant());
    long token = node.submit(new Request.LeaseKeepAlive(lease));
    List<PeerMessage.Forward> forwards = node.forwards(2);
    assertThat(forwards)
        .extracting(PeerMessage.Forward::request)
        .containsExactly(new Request.LeaseKeepAlive(lease));
    assertThat(node.answer(token)).isNull();
    node.turn(
        new ReplicaInput.FromPeer(
            new Identity(ManualReplica.CLUSTER, 2, 102),
            new PeerMessage.ForwardReply(
                forwards.get(0).id(), new Response.LeaseKept(lease, TTL_MS))));
    assertThat(node.answer(token)).isEqualTo(new Response.LeaseKept(lease, TTL_MS));
  }

  @Test
  void S_15_retriedGrantRenewsSameLeaseButFailsOnceItHasExpired() {
    ManualReplica node = ManualReplica.inCluster().leading();
    Origin origin = new Origin(1, 2, 3, 2, false, 0);
    StoreCommand first = new StoreCommand.LeaseGrant(origin, TTL_MS);
    StoreCommand again = first.withOrigin(origin.asRetry());
    assertThat(commit(node, first)).isEqualTo(new Response.LeaseGranted(lease, TTL_MS));
    ticks(node, 90);
    assertThat(commit(node, again)).isEqualTo(new Response.LeaseGranted(lease, TTL_MS));
    ticks(node, TTL_TICKS - 1);
    assertThat(expiries(node)).isEmpty();
    ticks(node, 1);
    long late = submit(node, again);
    last++;
    commitNext(node);
    node.noteRenewals(2);
    denied(node.answer(late));
  }

  @Test
  void S_15_deposedLeaderDoesNotConfirmRetriedGrantOfExpiredLease() {
    ManualReplica node = ManualReplica.inCluster().leading();
    Origin origin = new Origin(1, 2, 3, 2, false, 0);
    StoreCommand first = new StoreCommand.LeaseGrant(origin, TTL_MS);
    assertThat(commit(node, first)).isEqualTo(new Response.LeaseGranted(lease, TTL_MS));
    ticks(node, TTL_TICKS - 1);
    long again = submit(node, first.withOrigin(origin.asRetry()));
    last++;
    node.ticks(1);
    last++;
    assertThat(expiries(node)).containsExactly(lease);
    node.sync();
    // Node 2 leads in term 3: what was not committed yet is, and the lease has ended.
    List<Entry> opening = List.of(new Entry(last + 1, 3, new Payload.Empty()));
    node.turn(
        ManualReplica.heard(2, new Message.AppendRequest(3, 1, last, 2, last, opening)),
        new ReplicaInput.Tick());
    node.sync();
    assertThat(node.answer(again)).as("node 2 is asked").isNull();
    assertThat(node.forwards(2)).isNotEmpty();
  }

  @Test
  void readOnlyTransactionAddsNoLogEntry() {
    ManualReplica node = ManualReplica.inCluster().leading();
    Bytes key = Bytes.utf8("k");
    commit(node, new StoreCommand.Put(Origin.NONE, key, Bytes.utf8("v")));
    long token =
        submit(
            node,
            new StoreCommand.Txn(
                Origin.NONE,
                List.of(Compare.value(key, Compare.Relation.EQUAL, Bytes.utf8("v"))),
                List.of(new TxnOp.Get(key)),
                List.of()));
    assertThat(node.answer(token)).as("not without a round").isNull();
    confirm(node);
    assertThat(node.answer(token))
        .isEqualTo(
            new Response.Txn(true, 12, List.of(new TxnResult.Got(12, 12, 1, Bytes.utf8("v")))));
    assertThat(node.replica().raftStatus().lastIndex()).isEqualTo(12);
  }

  @Test
  void S_16_transactionExceedingSizeLimitIsRejectedEntirely() {
    ManualReplica node = ManualReplica.inCluster(ManualReplica.THREE, 1_000).leading();
    Bytes value = Bytes.wrap(new byte[400]);
    List<TxnOp> two =
        List.of(new TxnOp.Put(Bytes.utf8("a"), value, 0), new TxnOp.Put(Bytes.utf8("b"), value, 0));
    assertThat(commit(node, new StoreCommand.Put(Origin.NONE, Bytes.utf8("k"), value)))
        .isInstanceOf(Response.Stored.class);
    for (boolean then : new boolean[] {true, false}) {
      StoreCommand txn =
          new StoreCommand.Txn(
              Origin.NONE, List.of(), then ? two : List.of(), then ? List.of() : two);
      Response response = node.answer(submit(node, txn));
      assertThat(((Failed) response).code()).isEqualTo(ErrorCode.STORE_FULL);
    }
    StoreCommand deletes =
        new StoreCommand.Txn(
            Origin.NONE, List.of(), List.of(new TxnOp.Delete(Bytes.utf8("k"))), List.of());
    assertThat(commit(node, deletes)).isInstanceOf(Response.Txn.class);
  }

  @Test
  void S_16_expiriesOfLargeLeasesAreProposedInBatches() throws Exception {
    ManualReplica node = ManualReplica.inCluster().leading();
    List<Long> leases = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      leases.add(((Response.LeaseGranted) commit(node, grant())).lease());
    }
    for (long id : leases) {
      for (int part = 0; part < 8; part++) {
        List<TxnOp> steps = new ArrayList<>();
        for (int i = 0; i < 125; i++) {
          steps.add(new TxnOp.Put(Bytes.utf8(id + "-" + part + "-" + i), Bytes.EMPTY, id));
        }
        commit(node, new StoreCommand.Txn(Origin.NONE, List.of(), steps, List.of()));
      }
    }
    ticks(node, TTL_TICKS);
    assertThat(expiries(node)).hasSize(5);
    for (int i = 0; i < 5; i++) {
      commitNext(node);
    }
    ticks(node, 1);
    assertThat(expiries(node)).containsExactlyElementsOf(leases);
  }
}
