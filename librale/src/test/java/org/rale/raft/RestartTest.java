package org.rale.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.rale.raft.Node.node;

import java.util.List;
import org.junit.jupiter.api.Test;

/** What a node knows when it starts, and how long it waits ({@link Timer}). */
class RestartTest {

  /** Raft paper, figure 2, persistent state. */
  @Test
  void S_01_restartedNodeKeepsStoredVoteWhenRivalAsksInSameTerm() {
    Node node = node(1, 1, 2, 3).term(4).votedFor(3).start();
    // A node that has just started might refuse any candidate.
    node.ticks(Node.TIMEOUT);
    assertThat(
            Node.messages(
                node.receive(2, new Message.VoteRequest(4, 9, 9, false, 0)),
                Message.VoteResponse.class))
        .extracting(Message.VoteResponse::denial)
        .containsExactly(Denial.VOTED_OTHER);
    assertThat(node.status().votedFor()).isEqualTo(3);
    assertThat(node.raft().term()).isEqualTo(4);
  }

  /** Raft paper, figure 2, volatile state. */
  @Test
  void commitIndexRestartsAtSnapshotIndex() {
    RaftStatus status = node(1, 1, 2, 3).snapshot(5, 1).log(1, 2).start().status();
    assertThat(status.commitIndex()).isEqualTo(5);
    assertThat(status.appliedIndex()).isEqualTo(5);
    assertThat(status.lastIndex()).isEqualTo(7);
    assertThat(status.durableIndex()).isEqualTo(7);
    assertThat(status.role()).isEqualTo(Role.FOLLOWER);
  }

  @Test
  void S_09_anUncommittedMembershipInTheLogIsInForce() {
    Restored restored =
        new Restored(
            new HardState(1, 0),
            new SnapshotMeta(0, 0, Node.voters(1, 2, 3)),
            List.of(Node.members(1, 1, Node.voters(1, 2))),
            0);
    Raft raft = new Raft(Node.settings(1), restored, () -> 0L);
    assertThat(raft.membership()).isEqualTo(Node.voters(1, 2));
    assertThat(raft.membershipAt(0)).isEqualTo(Node.voters(1, 2, 3));
  }

  @Test
  void S_19_startupFailsIfStoredTermIsBelowLastLogTerm() {
    Restored restored =
        new Restored(new HardState(1, 0), SnapshotMeta.NONE, List.of(Node.entry(1, 2)), 0);
    assertThatThrownBy(() -> new Raft(Node.settings(1), restored, () -> 0L))
        .isInstanceOf(IllegalStateException.class);
  }

  @Test
  void singleVoterElectsItselfAndCommitsFirstEntry() {
    Node node = node(1, 1).leading();
    assertThat(node.status().ready()).isTrue();
    assertThat(node.status().commitIndex()).isEqualTo(1);
  }

  @Test
  void connectedHigherPriorityVoterDelaysElectionByHalfATimeout() {
    Node node = node(1, 1, 2, 3).term(1).start();
    node.step(new Input.PeerPriority(2, 50), new Input.PeerPriority(3, 5));
    assertThat(node.status().timeoutTicks()).isEqualTo(Node.TIMEOUT + Node.TIMEOUT_MAX / 2);
    node.ticks(Node.TIMEOUT);
    assertThat(node.raft().role()).isEqualTo(Role.FOLLOWER);
    node.step(new Input.LinkBroken(2));
    node.ticks(1);
    assertThat(node.raft().role()).as("another link stands").isEqualTo(Role.FOLLOWER);
    node.step(new Input.Unlinked(2));
    node.ticks(1);
    assertThat(node.raft().role()).isEqualTo(Role.PRE_CANDIDATE);
  }

  @Test
  void leadersOwnPriorityDoesNotDelayElection() {
    Node node = node(1, 1, 2, 3).term(1).start();
    node.step(new Input.PeerPriority(2, 50));
    node.receive(2, new Message.Heartbeat(1, 0, 0, 1));
    assertThat(node.status().timeoutTicks()).isEqualTo(Node.TIMEOUT);
  }

  @Test
  void highPriorityCandidateWithOutdatedLogGetsNoVote() {
    Node node = node(1, 1, 2, 3).log(1, 1).start();
    node.step(new Input.PeerPriority(2, 100));
    assertThat(
            Node.messages(
                node.receive(2, new Message.VoteRequest(2, 1, 1, false, 0)),
                Message.VoteResponse.class))
        .containsExactly(new Message.VoteResponse(2, Denial.LOG_BEHIND, 0));
  }
}
