package org.rale.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.rale.wire.Handshake;
import org.rale.wire.HandshakeCodec;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

final class AddVoterTest {
  @Test
  void S_15_anAddThatGivesUpLeavesALearnerThatWasThereBeforeItAndSaysSo() {
    Member third = HandDriven.member(3);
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
        new Membership(List.of(HandDriven.member(1), HandDriven.member(2), learner));
    HandDriven node = HandDriven.inCluster(members).leading();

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
  private static HandDriven addingThree() {
    HandDriven node =
        HandDriven.inCluster(new Membership(List.of(HandDriven.member(1), HandDriven.member(2))))
            .leading();
    node.turn(new ReplicaInput.LinkDown(3));
    Member third = HandDriven.member(3);
    node.submit(
        new Request.Add(
            third.id(), third.name(), third.host(), third.ralePort(), third.dstorePort()));
    return node;
  }

  private static ReplicaInput refusal(Identity by, Handshake.Refusal refusal) {
    return new ReplicaInput.LinkRefused(3, new Handshake.Refused(by, refusal, "so it is"));
  }

  @Test
  void whatThisNodeRefusedBeforeTheAddWhenItKnewTheOldDiskDoesNotEndIt() {
    HandDriven node = addingThree();

    node.turn(refusal(node.replica().identity(), Handshake.Refusal.OTHER_INCARNATION));
    assertThat(node.answers).isEmpty();

    node.link(3, 0);
    node.sync();
    assertThat(node.replica().raftStatus().membership().contains(3)).isTrue();
  }

  /** A link that outlived its machine names a disk that is no more: the next counts. */
  @Test
  void S_06_theNextDiskCountsWhenALinkHasOutlivedItsMachine() {
    HandDriven node = addingThree();
    node.link(3);
    commit(node);
    assertThat(incarnationOfThree(node)).isEqualTo(103);

    node.turn(refusal(node.replica().identity(), Handshake.Refusal.OTHER_INCARNATION));
    node.ticks(1);
    commit(node);
    assertThat(node.replica().raftStatus().membership().contains(3)).isFalse();
    assertThat(node.answers).as("the ADD goes on").isEmpty();

    node.turn(new ReplicaInput.LinkDown(3));
    node.turn(new ReplicaInput.LinkUp(new Identity(0, 3, 203), 1, HandshakeCodec.VERSION));
    commit(node);
    assertThat(incarnationOfThree(node)).isEqualTo(203);
  }

  private static long incarnationOfThree(HandDriven node) {
    return node.replica().raftStatus().membership().member(3).orElseThrow().incarnation();
  }

  @Test
  void aRefusalEndsTheAdd() {
    HandDriven node = addingThree();

    node.turn(refusal(new Identity(HandDriven.CLUSTER + 2, 3, 7), Handshake.Refusal.OTHER_CLUSTER));
    assertThat(node.answers)
        .singleElement()
        .extracting(answer -> ((Response.Failed) answer.response()).message())
        .isEqualTo("node 3 can't join: so it is");
  }

  /** Whatever stands in the log is committed, with node 2. */
  private static void commit(HandDriven node) {
    node.sync();
    node.hear(2, node.accepted(node.replica().raftStatus().lastIndex()));
    node.sync();
  }

  private static Failed failure(HandDriven node, long token) {
    return (Failed) node.answer(token);
  }

  @Test
  void aRemoveEndsTheAddOfANodeThatCantBeReached() {
    HandDriven node = addingThree();
    long remove = node.submit(new Request.Remove(3));
    node.sync();
    assertThat(node.answers).hasSize(2);
    assertThat(((Failed) node.answers.get(0).response()).message())
        .isEqualTo("a REMOVE of node 3 arrived in the meantime");
    assertThat(failure(node, remove).message()).isEqualTo("node 3 is not a member");
  }

  @Test
  void aRemoveEndsTheAddOfANodeThatDoesNotCatchUp() {
    HandDriven node = addingThree();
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
  void anotherRemoveWaitsAndIsToldWhy() {
    HandDriven node = addingThree();
    node.link(3, 0);
    commit(node);
    long remove = 99;
    node.turn(new ReplicaInput.Submit(remove, new Request.Remove(2), 50));
    node.ticks(8);
    assertThat(failure(node, remove).detail())
        .isEqualTo("ADD of node 3 is still under way, and members are changed one at a time");
    assertThat(failure(node, remove).hint()).startsWith("wait, or end it with REMOVE 3");
  }

  /** What an earlier REMOVE, lost sight of, meant is gone; the ADD is of the disk after it. */
  @Test
  void S_15_aRemoveThatIsTriedAgainAndMeansAnotherDiskEndsNoAdd() {
    HandDriven node = addingThree();
    node.link(3, 0);
    commit(node);
    assertThat(node.replica().raftStatus().membership().contains(3)).isTrue();
    node.turn(
        new ReplicaInput.FromPeer(
            new Identity(HandDriven.CLUSTER, 2, 102),
            new PeerMessage.Forward(5, 5, 0, 1_000, new Request.Remove(3, 3))));
    assertThat(node.answers).isEmpty();
  }

  @Test
  void S_15_aRetriedRemoveOfAnotherDiskEndsNoAddOfANodeStillToBeReached() {
    HandDriven node = addingThree();
    node.turn(
        new ReplicaInput.FromPeer(
            new Identity(HandDriven.CLUSTER, 2, 102),
            new PeerMessage.Forward(5, 5, 0, 1_000, new Request.Remove(3, 3))));
    assertThat(node.answers).isEmpty();
  }
}
