package org.rale.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.dstore.Origin;
import org.rale.raft.Denial;
import org.rale.raft.Entry;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.Message;
import org.rale.raft.Payload;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.rale.wire.Handshake;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

final class AddVoterTest {
  /** The token of an ADD with a timeout of its own. */
  private static final long ADD = 1_000_000;

  @Test
  void S_15_timedOutAddKeepsExistingLearnerAndReportsUnknownOutcome() {
    Member third = ManualReplica.member(3);
    Member learner =
        new Member(
            third.id(),
            third.name(),
            third.host(),
            third.ralePort(),
            third.dstorePort(),
            103,
            false);
    Membership members =
        new Membership(List.of(ManualReplica.member(1), ManualReplica.member(2), learner));
    ManualReplica node = ManualReplica.inCluster(members).leading();

    Request add =
        new Request.Add(
            third.id(), third.name(), third.host(), third.ralePort(), third.dstorePort());
    node.turn(new ReplicaInput.Submit(1, add, 100));
    for (int i = 0; i < 12; i++) {
      node.turn(new ReplicaInput.Tick());
    }
    node.sync();

    assertThat(node.answers)
        .singleElement()
        .extracting(answer -> ((Response.Failed) answer.response()).code())
        .isEqualTo(ErrorCode.UNKNOWN_OUTCOME);
    assertThat(node.replica().raftStatus().membership()).isEqualTo(members);
  }

  /** Nodes 1 and 2, led by node 1, which was just asked to ADD node 3. */
  private static ManualReplica addingThree() {
    ManualReplica node =
        ManualReplica.inCluster(
                new Membership(List.of(ManualReplica.member(1), ManualReplica.member(2))))
            .leading();
    node.turn(new ReplicaInput.LinkDown(3));
    Member third = ManualReplica.member(3);
    node.submit(
        new Request.Add(
            third.id(), third.name(), third.host(), third.ralePort(), third.dstorePort()));
    return node;
  }

  private static ReplicaInput refusal(Identity by, Handshake.Refusal refusal) {
    return new ReplicaInput.LinkRefused(3, new Handshake.Refused(by, refusal, "so it is"));
  }

  @Test
  void addContinuesAfterLeaderFirstRejectsHandshakeFromNodesNewDisk() {
    ManualReplica node = addingThree();

    node.turn(refusal(node.replica().identity(), Handshake.Refusal.OTHER_INCARNATION));
    assertThat(node.answers).isEmpty();

    node.link(3, 0);
    node.sync();
    assertThat(node.replica().raftStatus().membership().contains(3)).isTrue();
  }

  /** A link can outlive its machine, and so name a disk that no longer exists. */
  @Test
  void S_06_addRestartsIfJoiningNodeReconnectsWithDifferentDisk() {
    ManualReplica node = addingThree();
    node.link(3);
    commit(node);
    assertThat(incarnationOfThree(node)).isEqualTo(103);

    node.turn(refusal(node.replica().identity(), Handshake.Refusal.OTHER_INCARNATION));
    node.ticks(1);
    commit(node);
    assertThat(node.replica().raftStatus().membership().contains(3)).isFalse();
    assertThat(node.answers).as("the ADD goes on").isEmpty();

    node.turn(new ReplicaInput.LinkDown(3));
    node.turn(new ReplicaInput.LinkUp(new Identity(0, 3, 203), 1));
    commit(node);
    assertThat(incarnationOfThree(node)).isEqualTo(203);
  }

  private static long incarnationOfThree(ManualReplica node) {
    return node.replica().raftStatus().membership().member(3).orElseThrow().incarnation();
  }

  @Test
  void addFailsWhenNodeRejectsHandshake() {
    ManualReplica node = addingThree();

    node.turn(
        refusal(new Identity(ManualReplica.CLUSTER + 2, 3, 7), Handshake.Refusal.OTHER_CLUSTER));
    assertThat(node.answers)
        .singleElement()
        .extracting(answer -> ((Response.Failed) answer.response()).message())
        .isEqualTo("node 3 can't join: so it is");
  }

  /** Commits the whole log with node 2's acknowledgement. */
  private static void commit(ManualReplica node) {
    node.sync();
    node.hear(2, node.accepted(node.replica().raftStatus().lastIndex()));
    node.sync();
  }

  private static Request.Add add(int id) {
    Member node = ManualReplica.member(id);
    return new Request.Add(id, node.name(), node.host(), node.ralePort(), node.dstorePort());
  }

  private static Membership voters(int count) {
    return new Membership(
        java.util.stream.IntStream.rangeClosed(1, count).mapToObj(ManualReplica::member).toList());
  }

  /** Node 2 leads term 2, gets an ADD of this node from node 1, and is replaced by node 3. */
  private static Response addAcrossAChangeOfLeader(int id) {
    ManualReplica node = ManualReplica.inCluster().following();
    node.link(3);
    long add = node.submit(add(id));
    assertThat(node.forwards(2)).hasSize(1);
    node.hear(3, new Message.Heartbeat(3, 10, 0, 1));
    node.sync();
    long retry = node.forwards(3).get(0).id();
    node.turn(
        new ReplicaInput.FromPeer(
            new Identity(ManualReplica.CLUSTER, 3, 103),
            new PeerMessage.ForwardReply(retry, new Response.Added(id, true, false))));
    return node.answer(add);
  }

  @Test
  void addCompletedAcrossLeaderChangeIsReportedAsAdded() {
    assertThat(addAcrossAChangeOfLeader(4)).isEqualTo(new Response.Added(4, false, false));
  }

  @Test
  void existingVoterIsReportedAsAlreadyMemberAcrossLeaderChange() {
    assertThat(addAcrossAChangeOfLeader(3)).isEqualTo(new Response.Added(3, true, false));
  }

  @Test
  void S_15_aNewLeaderConfirmsAPromotionOnlyWhenItIsCommitted() {
    ManualReplica node = ManualReplica.inCluster(voters(2));
    node.link(2);
    Entry promotion = new Entry(11, 1, new Payload.Members(voters(3)));
    node.hear(2, new Message.AppendRequest(1, 1, 10, 1, 10, List.of(promotion)));
    node.sync();
    while (node.messages(2, Message.PreVoteRequest.class).isEmpty()) {
      node.ticks(1);
    }
    node.hear(2, new Message.PreVoteResponse(1, 2, Denial.NONE));
    node.sync();
    node.hear(2, new Message.VoteResponse(2, Denial.NONE, 101));
    node.sync();

    long add = node.submit(add(3));
    assertThat(node.answer(add)).isNull();
    commit(node);
    node.ticks(1);
    assertThat(node.answer(add)).isInstanceOf(Response.Added.class);
  }

  /** Returns a leader of three voters whose ADD of node 4 has made it a learner. */
  private static ManualReplica addingFour(int timeoutMs) {
    ManualReplica node = ManualReplica.inCluster().leading();
    node.turn(new ReplicaInput.Submit(ADD, add(4), timeoutMs));
    node.link(4);
    commit(node);
    return node;
  }

  private static void acknowledge(ManualReplica node, int id, long index) {
    node.hear(id, new Message.AppendResponse(2, node.sequence(id), true, index, 0, 0, index));
  }

  private static long last(ManualReplica node) {
    return node.replica().raftStatus().lastIndex();
  }

  /** Lets time pass in which the voters keep up, and node 4 answers only heartbeats. */
  private static void pass(ManualReplica node, int ticks) {
    for (int i = 0; i < ticks; i++) {
      node.ticks(1);
      commit(node);
      acknowledge(node, 3, last(node));
      node.hear(4, new Message.HeartbeatResponse(2, 0, 0));
    }
  }

  /** Node 4 takes 400 ms, two election timeouts, while so many entries are written. */
  private static void slowRound(ManualReplica node, int writes) {
    long target = last(node);
    for (int i = 0; i < writes; i++) {
      node.put("k", "v", Origin.NONE);
    }
    pass(node, 40);
    acknowledge(node, 4, target);
  }

  @Test
  void aSlowLearnerThatAlwaysLacksOneEntryIsAdded() {
    ManualReplica node = addingFour(5_000);
    for (int round = 0; round < 12; round++) {
      slowRound(node, 1);
    }
    assertThat(node.answer(ADD)).isEqualTo(new Response.Added(4, false, false));
  }

  @Test
  void learnerThatStaysFarBehindIsRemovedAndAddFails() {
    ManualReplica node = addingFour(5_000);
    for (int round = 0; round < 12; round++) {
      slowRound(node, 40);
    }
    assertThat(failure(node, ADD).message()).isEqualTo("node 4 did not catch up in time");
    assertThat(node.replica().raftStatus().membership()).isEqualTo(ManualReplica.THREE);
  }

  @Test
  void learnerOneEntryBehindAtAddTimeoutIsKeptAndPromotedOnceCaughtUp() {
    ManualReplica node = addingFour(1_000);
    acknowledge(node, 4, last(node) - 1);
    pass(node, 100);
    assertThat(failure(node, ADD).code()).isEqualTo(ErrorCode.UNKNOWN_OUTCOME);
    assertThat(node.replica().raftStatus().membership().voters()).hasSize(3);

    acknowledge(node, 4, last(node));
    assertThat(node.replica().raftStatus().membership().voters()).hasSize(4);
  }

  @Test
  void addOfExistingLearnerIsAcceptedAtMemberLimit() {
    int id = Membership.MAX_MEMBERS;
    Member learner = new Member(id, "node" + id, "10.0.0." + id, 7400, 7401, 100 + id, false);
    Membership members = voters(2).with(learner);
    for (int other = 3; other < id; other++) {
      members =
          members.with(
              new Member(other, "n" + other, "10.0.0." + other, 7400, 7401, 100 + other, false));
    }
    ManualReplica node = ManualReplica.inCluster(members).leading();
    assertThat(node.answer(node.submit(add(id)))).as("it waits for the learner").isNull();
  }

  private static Failed failure(ManualReplica node, long token) {
    return (Failed) node.answer(token);
  }

  @Test
  void removeCancelsAddOfUnreachableNode() {
    ManualReplica node = addingThree();
    long remove = node.submit(new Request.Remove(3));
    node.sync();
    assertThat(node.answers).hasSize(2);
    assertThat(((Failed) node.answers.get(0).response()).message())
        .isEqualTo("a REMOVE of node 3 arrived in the meantime");
    assertThat(failure(node, remove).message()).isEqualTo("node 3 is not a member");
  }

  @Test
  void removeCancelsAddOfLaggingLearner() {
    ManualReplica node = addingThree();
    node.link(3, 0);
    commit(node);
    assertThat(node.replica().raftStatus().membership().contains(3)).isTrue();
    assertThat(node.answers).as("it gets nothing").isEmpty();
    long remove = node.submit(new Request.Remove(3));
    commit(node);
    assertThat(((Failed) node.answers.get(0).response()).code())
        .isEqualTo(ErrorCode.UNKNOWN_OUTCOME);
    assertThat(node.answer(remove)).isEqualTo(new Response.Removed(3));
    assertThat(node.replica().raftStatus().membership().contains(3)).isFalse();
  }

  @Test
  void removeOfOtherNodeTimesOutNamingThePendingAdd() {
    ManualReplica node = addingThree();
    node.link(3, 0);
    commit(node);
    long remove = 99;
    node.turn(new ReplicaInput.Submit(remove, new Request.Remove(2), 50));
    node.ticks(8);
    assertThat(failure(node, remove).detail())
        .isEqualTo("ADD of node 3 is still under way, and members are changed one at a time");
    assertThat(failure(node, remove).hint()).startsWith("wait, or end it with REMOVE 3");
  }

  /** The retried REMOVE targets a disk that is already gone; the ADD is for its successor. */
  @Test
  void S_15_retriedRemoveOfOldIncarnationDoesNotCancelAddOfLearner() {
    ManualReplica node = addingThree();
    node.link(3, 0);
    commit(node);
    assertThat(node.replica().raftStatus().membership().contains(3)).isTrue();
    node.turn(
        new ReplicaInput.FromPeer(
            new Identity(ManualReplica.CLUSTER, 2, 102),
            new PeerMessage.Forward(5, 5, 0, 1_000, new Request.Remove(3, 3))));
    assertThat(node.answers).isEmpty();
  }

  @Test
  void S_15_retriedRemoveOfOldIncarnationDoesNotCancelAddStillConnecting() {
    ManualReplica node = addingThree();
    node.turn(
        new ReplicaInput.FromPeer(
            new Identity(ManualReplica.CLUSTER, 2, 102),
            new PeerMessage.Forward(5, 5, 0, 1_000, new Request.Remove(3, 3))));
    assertThat(node.answers).isEmpty();
  }

  @Test
  void addForwardedByFollowerKeepsItsFullTimeout() {
    ManualReplica node = ManualReplica.inCluster().following();
    node.turn(new ReplicaInput.Submit(ADD, add(4), 4_000));

    assertThat(node.forwards(2).get(0).timeoutMs()).isEqualTo(4_000);
  }
}
