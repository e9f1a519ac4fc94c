package org.rale.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Message;
import org.rale.replica.requests.RequestForwarder;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;
import org.rale.wire.PeerMessage.Forward;
import org.rale.wire.PeerMessage.ForwardLost;
import org.rale.wire.PeerMessage.ForwardReply;

/** Tests the requests that node 1 forwards to a leader, and those forwarded to it. */
final class ForwardingTest {
  private static final Bytes LONG = Bytes.wrap(new byte[1 << 20]);
  private static final Response STORED = new Response.Stored(12, 12, 1);
  private static final Failed FORGOTTEN =
      Failed.of(ErrorCode.UNKNOWN_OUTCOME, "its outcome is no longer known");

  private static Request put(String key, Bytes value) {
    return new Request.Change(new StoreCommand.Put(Origin.NONE, Bytes.utf8(key), value));
  }

  private static ReplicaInput from(int node, PeerMessage message) {
    return new ReplicaInput.FromPeer(
        new Identity(ManualReplica.CLUSTER, node, 100 + node), message);
  }

  private static Origin origin(Forward forward) {
    return ((Request.Change) forward.request()).command().origin();
  }

  private static ErrorCode code(Response response) {
    return response instanceof Failed failed ? failed.code() : null;
  }

  /** Node 3 leads term 3 from now on. */
  private static void followThree(ManualReplica node) {
    node.link(3);
    node.hear(3, new Message.Heartbeat(3, 10, 0, 1));
    node.sync();
  }

  @Test
  void S_15_writeLostByLeaderIsRetriedAtNextLeader() {
    ManualReplica node = ManualReplica.inCluster().following();
    long client = node.put("k", "v", Origin.NONE);
    Forward first = node.forwards(2).get(0);
    assertThat(origin(first).retry()).isFalse();

    node.turn(from(2, new ForwardLost(first.id())));
    assertThat(node.answer(client)).isNull();

    followThree(node);
    Forward second = node.forwards(3).get(0);
    assertThat(origin(second)).isEqualTo(origin(first).asRetry());
    node.turn(from(3, new ForwardReply(second.id(), STORED)));
    assertThat(node.answer(client)).isEqualTo(STORED);
  }

  @Test
  void requestWithoutConnectionUsesItsIdAsConnectionId() {
    ManualReplica node = ManualReplica.inCluster().following();
    node.put("a", "1", Origin.NONE);
    node.put("b", "2", Origin.NONE);
    assertThat(node.forwards(2))
        .hasSize(2)
        .allSatisfy(each -> assertThat(each.connection()).isEqualTo(each.id()));
  }

  @Test
  void S_15_retriesPreserveClientsDeduplicationFields() {
    ManualReplica node = ManualReplica.inCluster().following();
    Origin own = new Origin(5, 6, 7, 3, false, 9);
    node.put("k", "v", own);

    node.turn(from(2, new ForwardLost(node.forwards(2).get(0).id())));
    followThree(node);

    assertThat(origin(node.forwards(2).get(0))).isEqualTo(own);
    assertThat(origin(node.forwards(3).get(0))).isEqualTo(new Origin(5, 6, 7, 3, true, 9));
  }

  @Test
  void S_15_lostWriteReportsUnknownOutcomeOnlyAtDeadline() {
    ManualReplica node = ManualReplica.inCluster().following();
    long client = node.put("k", "v", Origin.NONE);
    node.turn(from(2, new ForwardLost(node.forwards(2).get(0).id())));

    node.ticks(ManualReplica.PATIENCE - 1);
    assertThat(node.answer(client)).isNull();
    node.ticks(1);
    assertThat(code(node.answer(client))).isEqualTo(ErrorCode.UNKNOWN_OUTCOME);
  }

  @Test
  void S_15_leadersUnknownOutcomeReplyIsReturnedToClientWithoutRetry() {
    ManualReplica node = ManualReplica.inCluster().following();
    long client = node.put("k", "v", Origin.NONE);

    node.turn(from(2, new ForwardReply(node.forwards(2).get(0).id(), FORGOTTEN)));

    assertThat(node.answer(client)).isEqualTo(FORGOTTEN);
    node.ticks(2);
    assertThat(node.forwards(2)).hasSize(1);
  }

  @Test
  void S_15_inDoubtWriteIsRetriedWhenNewLeaderIsOverloaded() {
    ManualReplica node = ManualReplica.inCluster().following();
    long client = node.put("k", "v", Origin.NONE);
    node.turn(from(2, new ForwardLost(node.forwards(2).get(0).id())));
    followThree(node);

    Failed full = Failed.of(ErrorCode.OVERLOADED, "too much waits");
    node.turn(from(3, new ForwardReply(node.forwards(3).get(0).id(), full)));
    assertThat(node.answer(client)).isNull();
    assertThat(node.forwards(3)).hasSize(1);
    // The retry is delayed.
    node.ticks(2);
    assertThat(node.forwards(3)).hasSize(2);
    node.turn(from(3, new ForwardReply(node.forwards(3).get(1).id(), STORED)));
    assertThat(node.answer(client)).isEqualTo(STORED);
  }

  @Test
  void overloadOnFirstAttemptIsReturnedToClient() {
    ManualReplica node = ManualReplica.inCluster().following();
    long client = node.put("k", "v", Origin.NONE);
    Failed full = Failed.of(ErrorCode.OVERLOADED, "too much waits");

    node.turn(from(2, new ForwardReply(node.forwards(2).get(0).id(), full)));

    assertThat(node.answer(client)).isEqualTo(full);
  }

  @Test
  void S_15_deposedLeaderReportsAppendedWriteAsLostNotFailed() {
    ManualReplica leader = ManualReplica.inCluster().leading();
    leader.turn(from(2, new Forward(77, 77, 0, 1000, put("k", Bytes.utf8("v")))));

    followThree(leader);

    assertThat(leader.sent).contains(new ManualReplica.Sent(2, new ForwardLost(77)));
    assertThat(leader.sent).noneMatch(each -> each.message() instanceof ForwardReply);
  }

  @Test
  void followerRejectsWriteForwardedToItWithNoLeaderError() {
    ManualReplica node = ManualReplica.inCluster().following();

    node.turn(from(3, new Forward(78, 78, 0, 1000, put("k", Bytes.utf8("v")))));

    assertThat(node.sent)
        .filteredOn(each -> each.message() instanceof ForwardReply)
        .singleElement()
        .matches(each -> code(((ForwardReply) each.message()).response()) == ErrorCode.NO_LEADER);
  }

  @Test
  void S_15_writeNotCommittedInTimeIsReportedLostToForwarder() {
    ManualReplica leader = ManualReplica.inCluster().leading();
    leader.turn(from(2, new Forward(79, 79, 0, 20, put("k", Bytes.utf8("v")))));

    leader.ticks(2);

    assertThat(leader.sent).contains(new ManualReplica.Sent(2, new ForwardLost(79)));
  }

  @Test
  void S_16_writesBeyondForwardingWindowAreQueuedInOrder() {
    ManualReplica node = ManualReplica.inCluster().following();
    List<Long> clients =
        IntStream.range(0, 20).mapToObj(i -> node.submit(put("k" + i, LONG))).toList();
    int atOnce = (int) (RequestForwarder.WINDOW_BYTES >> 20) - 1;
    assertThat(node.forwards(2)).hasSize(atOnce);

    // A later small write does not overtake the queue.
    node.submit(put("last", Bytes.utf8("v")));
    assertThat(node.forwards(2)).hasSize(atOnce);
    for (int i = 0; i < 20; i++) {
      node.turn(from(2, new ForwardReply(node.forwards(2).get(i).id(), STORED)));
    }

    assertThat(clients).allMatch(client -> STORED.equals(node.answer(client)));
    assertThat(node.forwards(2))
        .extracting(each ->
            ((StoreCommand.OfKey) ((Request.Change) each.request()).command()).key().toText())
        .containsExactlyElementsOf(
            IntStream.rangeClosed(0, 20).mapToObj(i -> i == 20 ? "last" : "k" + i).toList());
  }

  @Test
  void S_15_writeStillQueuedAtDeadlineReportsTimeoutNotUnknownOutcome() {
    ManualReplica node = ManualReplica.inCluster().following();
    int atOnce = (int) (RequestForwarder.WINDOW_BYTES >> 20) - 1;
    List<Long> clients =
        IntStream.range(0, 12).mapToObj(i -> node.submit(put("k" + i, LONG))).toList();

    // The leader is heard all the time, and answers no request.
    for (int i = 0; i < ManualReplica.PATIENCE; i++) {
      node.turn(
          new ReplicaInput.Tick(), ManualReplica.heard(2, new Message.Heartbeat(2, 10, 0, 1)));
    }

    assertThat(clients.subList(0, atOnce))
        .allMatch(client -> code(node.answer(client)) == ErrorCode.UNKNOWN_OUTCOME);
    assertThat(clients.subList(atOnce, 12))
        .allMatch(client -> code(node.answer(client)) == ErrorCode.TIMEOUT);
    assertThat(node.forwards(2)).hasSize(atOnce);
  }

  @Test
  void newLeaderReceivesBothInFlightAndQueuedWrites() {
    ManualReplica node = ManualReplica.inCluster().following();
    for (int i = 0; i < 12; i++) {
      node.submit(put("k" + i, LONG));
    }
    node.turn(new ReplicaInput.LinkDown(2));
    assertThat(node.answers).isEmpty();

    followThree(node);

    List<Forward> again = node.forwards(3);
    assertThat(again).hasSize((int) (RequestForwarder.WINDOW_BYTES >> 20) - 1);
    assertThat(again).allMatch(each -> origin(each).retry());
    again.forEach(each -> node.turn(from(3, new ForwardReply(each.id(), STORED))));
    // The queued writes were never sent, so they are not marked as retries.
    assertThat(node.forwards(3)).hasSize(12);
    assertThat(node.forwards(3).subList(again.size(), 12)).noneMatch(each -> origin(each).retry());
  }

  @Test
  void S_16_writesOnBrokenLinkAreResentOverRemainingLink() {
    ManualReplica node = ManualReplica.inCluster().following();
    for (int i = 0; i < 12; i++) {
      node.submit(put("k" + i, LONG));
    }
    int atOnce = (int) (RequestForwarder.WINDOW_BYTES >> 20) - 1;

    node.turn(new ReplicaInput.LinkBroke(2));
    node.ticks(1);

    List<Forward> first = node.forwards(2).subList(0, atOnce);
    List<Forward> again = node.forwards(2).subList(atOnce, node.forwards(2).size());
    assertThat(again).hasSize(atOnce);
    for (int i = 0; i < atOnce; i++) {
      assertThat(origin(again.get(i))).isEqualTo(origin(first.get(i)).asRetry());
    }
  }

  @Test
  void S_16_writeDroppedByFullLinkIsResentAsFirstAttempt() {
    ManualReplica node = ManualReplica.inCluster().following();
    node.put("k", "v", Origin.NONE);
    Forward first = node.forwards(2).get(0);

    node.turn(new ReplicaInput.ForwardDropped(2, first.id()));
    assertThat(node.forwards(2)).hasSize(1);
    node.ticks(2);

    assertThat(node.forwards(2)).hasSize(2);
    assertThat(origin(node.forwards(2).get(1))).isEqualTo(origin(first));
  }

  @Test
  void S_16_requestsWaitingForLeaderAreBoundedInBytesAndAllAnswered() {
    ManualReplica node = ManualReplica.inCluster();
    List<Long> clients =
        IntStream.range(0, 90).mapToObj(i -> node.submit(put("k" + i, LONG))).toList();
    long waiting = clients.stream().filter(client -> node.answer(client) == null).count();
    assertThat(waiting << 20)
        .isBetween(
            ManualReplica.MAX_OPERATION_BYTES / 2, ManualReplica.MAX_OPERATION_BYTES * 7 / 8);
    assertThat(node.answers).hasSize(90 - (int) waiting);
    assertThat(node.answers).allMatch(each -> code(each.response()) == ErrorCode.OVERLOADED);

    // A short one still finds room.
    long small = node.submit(put("small", Bytes.utf8("v")));
    assertThat(node.answer(small)).isNull();

    node.ticks(ManualReplica.PATIENCE);
    assertThat(code(node.answer(small))).isEqualTo(ErrorCode.NO_LEADER);
    assertThat(node.answers).hasSize(91);
    assertThat(node.answer(node.submit(put("again", LONG)))).isNull();
  }

  @Test
  void S_16_writeBeyondPendingRequestLimitIsRejectedAsOverloaded() {
    ManualReplica node = ManualReplica.inCluster();
    List<Long> clients =
        IntStream.range(0, 101).mapToObj(i -> node.submit(put("k" + i, Bytes.utf8("v")))).toList();
    assertThat(node.answers).hasSize(1);
    assertThat(code(node.answer(clients.get(100)))).isEqualTo(ErrorCode.OVERLOADED);
  }

  @Test
  void S_15_writeTimingOutRightAfterBeingProposedReportsUnknownOutcome() {
    ManualReplica leader = ManualReplica.inCluster().leading();

    leader.turn(new ReplicaInput.Submit(1, put("k", Bytes.utf8("v")), 10), new ReplicaInput.Tick());

    assertThat(code(leader.answer(1))).isEqualTo(ErrorCode.UNKNOWN_OUTCOME);
  }
}
