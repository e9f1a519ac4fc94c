package org.rale.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.raft.Node.HEARTBEAT;
import static org.rale.raft.Node.TIMEOUT;
import static org.rale.raft.Node.TIMEOUT_MAX;
import static org.rale.raft.Node.node;

import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.raft.ManualCluster.Packet;

/** Tests who wins elections among nodes with different logs and terms, and under partitions. */
class ClusterElectionTest {

  /** Raft paper, section 5.4.1. */
  @Test
  void leaderOverwritesUncommittedEntryOfHigherTerm() {
    int[] voters = {1, 2, 3, 4, 5};
    ManualCluster cluster = new ManualCluster();
    cluster.start(node(1, voters).log(1));
    cluster.start(node(2, voters).log(1));
    cluster.start(node(3, voters).log(2));
    cluster.start(node(4, voters).term(2).votedFor(3));
    cluster.start(node(5, voters).term(2).votedFor(3));
    cluster.campaign(1);
    assertThat(cluster.leader()).as("it learns the term first").isZero();
    assertThat(cluster.raft(1).term()).isEqualTo(2);

    cluster.campaign(1);
    assertThat(cluster.leader()).isEqualTo(1);
    cluster.run(HEARTBEAT);
    for (int id : voters) {
      assertThat(cluster.terms(id)).as("log of node %s", id).containsExactly(1L, 3L);
    }
  }

  /** Raft paper, section 5.4.1. */
  @Test
  void theNodeWithTheNewerLastTermLeadsThoughItsLogIsShorter() {
    ManualCluster cluster = new ManualCluster();
    cluster.start(node(1, 1, 2).log(2));
    cluster.start(node(2, 1, 2).log(1, 1));
    cluster.run(8 * TIMEOUT_MAX);
    assertThat(cluster.leader()).isEqualTo(1);
    assertThat(cluster.terms(2)).isEqualTo(cluster.terms(1)).startsWith(2L);
  }

  /** Raft paper, section 5.4.1. */
  @Test
  void longerLogWinsElectionDespiteLowerCurrentTerm() {
    ManualCluster cluster = new ManualCluster();
    cluster.start(node(2, 1, 2, 3).log(2, 2));
    cluster.start(node(3, 1, 2, 3).log(2).term(4).votedFor(3));
    cluster.run(8 * TIMEOUT_MAX);
    assertThat(cluster.leader()).isEqualTo(2);
    assertThat(cluster.raft(2).term()).isGreaterThan(4);
    assertThat(cluster.terms(3)).isEqualTo(cluster.terms(2));
  }

  @Test
  void S_10_nodePartitionedFromLeaderDoesNotDisruptItAfterHealing() {
    ManualCluster cluster = ManualCluster.of(1, 2, 3);
    cluster.cutWay(1, 3);
    cluster.cutWay(3, 1);
    cluster.campaign(1);
    cluster.tick(3, 2 * TIMEOUT_MAX);
    cluster.settle();
    assertThat(cluster.raft(3).term()).as("node 2 tells it the term").isEqualTo(1);

    cluster.heal();
    cluster.tick(3, 2 * TIMEOUT_MAX);
    cluster.settle();
    cluster.run(HEARTBEAT);
    assertThat(cluster.leader()).isEqualTo(1);
    assertThat(cluster.raft(1).term()).isEqualTo(1);
    assertThat(cluster.terms(3)).isEqualTo(cluster.terms(1));
  }

  @Test
  void S_10_nodeThatCanReceiveButNotSendStaysFollower() {
    ManualCluster cluster = ManualCluster.led();
    cluster.cutWay(2, 1);
    cluster.cutWay(2, 3);
    cluster.run(5 * TIMEOUT_MAX);
    assertThat(cluster.raft(2).role()).isEqualTo(Role.FOLLOWER);
    assertThat(cluster.leader()).isEqualTo(1);
  }

  @Test
  void S_10_nodeThatCanSendButNotReceiveDoesNotDisruptLeader() {
    ManualCluster cluster = ManualCluster.led();
    cluster.cutWay(1, 2);
    cluster.cutWay(3, 2);
    cluster.run(10 * TIMEOUT_MAX);
    assertThat(cluster.raft(2).role()).isEqualTo(Role.PRE_CANDIDATE);
    assertThat(cluster.leader()).isEqualTo(1);
    assertThat(cluster.raft(1).term()).isEqualTo(1);
  }

  @Test
  void S_10_preVoteIsGrantedOnlyAfterVoterStopsHearingLeader() {
    ManualCluster cluster = ManualCluster.led();
    cluster.tick(3, TIMEOUT_MAX);
    cluster.settle();
    assertThat(cluster.raft(3).role()).isEqualTo(Role.PRE_CANDIDATE);
    assertThat(cluster.raft(2).term()).isEqualTo(1);
    cluster.campaign(3);
    assertThat(cluster.leader()).isEqualTo(3);
  }

  @Test
  void candidateStepsDownAndReplicatesFromLeaderOfSameTerm() {
    ManualCluster cluster = ManualCluster.of(1, 2, 3);
    cluster.lose(packet -> packet.from() == 1 && packet.is(Message.VoteRequest.class));
    cluster.campaign(1);
    assertThat(cluster.raft(1).role()).isEqualTo(Role.CANDIDATE);
    cluster.stop(1);
    cluster.campaign(3);
    assertThat(cluster.leader()).isEqualTo(3);
    assertThat(cluster.raft(3).term()).isEqualTo(cluster.raft(1).term());

    cluster.resume(1);
    cluster.heal();
    cluster.propose(3, "x");
    cluster.run(2 * HEARTBEAT);
    assertThat(cluster.raft(1).role()).isEqualTo(Role.FOLLOWER);
    assertThat(cluster.terms(1)).isEqualTo(cluster.terms(3));
    assertThat(cluster.commit(1)).isEqualTo(2);
  }

  @ParameterizedTest(name = "by a heartbeat: {0}")
  @ValueSource(booleans = {true, false})
  void stalePreCandidateFollowsLeaderOfNewerTerm(boolean heartbeat) {
    ManualCluster cluster = ManualCluster.led();
    cluster.cutOff(3);
    cluster.elect(2);
    cluster.elect(1);
    cluster.tick(3, 2 * TIMEOUT_MAX);
    assertThat(cluster.raft(3).role()).isEqualTo(Role.PRE_CANDIDATE);
    long term = cluster.raft(1).term();
    cluster.receive(
        3, 1, heartbeat ? new Message.Heartbeat(term, 0, 0, 1) : Node.append(term, 1, 0, 0, 0));
    assertThat(cluster.raft(3).role()).isEqualTo(Role.FOLLOWER);
    assertThat(cluster.raft(3).term()).isEqualTo(term);
  }

  @Test
  void S_11_idleLeaderNeedsAppendResponsesNotJustHeartbeatsToStayLeader() {
    ManualCluster cluster = ManualCluster.led();
    runLeader(cluster, 3 * Node.LEASE);
    assertThat(cluster.leader()).isEqualTo(1);
    cluster.lose(packet -> packet.is(Message.AppendRequest.class));
    runLeader(cluster, Node.LEASE + 2);
    assertThat(cluster.leader()).isZero();
  }

  /** Ticks only the leader, so that no follower campaigns. */
  private static void runLeader(ManualCluster cluster, int ticks) {
    for (int i = 0; i < ticks; i++) {
      cluster.tick(1, 1);
      cluster.settle();
    }
  }

  @Test
  void nodeWithHigherTermThanLeaderEventuallyCatchesUp() {
    ManualCluster cluster = new ManualCluster();
    cluster.start(node(1, 1, 2, 3));
    cluster.start(node(2, 1, 2, 3));
    cluster.elect(1);
    cluster.start(node(3, 1, 2, 3).term(5).votedFor(3));
    cluster.run(6 * TIMEOUT_MAX);
    int leader = cluster.leader();
    assertThat(cluster.raft(leader).term()).isGreaterThanOrEqualTo(5);
    cluster.propose(leader, "x");
    cluster.run(2 * HEARTBEAT);
    assertThat(cluster.commit(3)).isEqualTo(cluster.commit(leader)).isGreaterThan(1);
  }

  @Test
  void electionSucceedsAfterLeaderDiesDespiteVoterWithStaleTerm() {
    ManualCluster cluster = ManualCluster.of(1, 2, 3);
    cluster.cutOff(3);
    cluster.elect(1);
    // After a pause it would be elected again, since nobody could replace it.
    cluster.step(1, new Input.Transfer(1, 2));
    cluster.run(HEARTBEAT);
    assertThat(cluster.leader()).isEqualTo(2);
    assertThat(cluster.raft(3).term()).isZero();
    cluster.heal();
    cluster.stop(2);
    cluster.run(8 * TIMEOUT_MAX);
    assertThat(cluster.leader()).isEqualTo(1);
  }

  @Test
  void splitVoteIsResolvedByLaterElection() {
    ManualCluster cluster = ManualCluster.led();
    cluster.stop(1);
    cluster.hold(packet -> packet.is(Message.VoteRequest.class));
    for (int id : List.of(2, 3)) {
      // Each gets its pre-vote before it sees the other's request.
      cluster.tick(id, TIMEOUT_MAX);
      cluster.receive(id, 5 - id, new Message.PreVoteResponse(1, 2, Denial.NONE));
      assertThat(cluster.raft(id).role()).isEqualTo(Role.CANDIDATE);
    }
    cluster.release();
    assertThat(cluster.leader()).isZero();
    cluster.run(4 * TIMEOUT_MAX);
    assertThat(cluster.leader()).isIn(2, 3);
  }

  @Test
  void electionAmongFiveToleratesTwoSlowVoters() {
    ManualCluster cluster = ManualCluster.of(1, 2, 3, 4, 5);
    Predicate<Packet> late =
        packet ->
            packet.from() >= 4
                && (packet.is(Message.PreVoteResponse.class)
                    || packet.is(Message.VoteResponse.class));
    cluster.hold(late);
    cluster.campaign(1);
    assertThat(cluster.leader()).isEqualTo(1);
    cluster.release();
    cluster.run(TIMEOUT_MAX);
    assertThat(cluster.leader()).as("what comes late disturbs nobody").isEqualTo(1);
    assertThat(cluster.raft(1).term()).isEqualTo(1);

    cluster.stop(1);
    cluster.hold(late);
    cluster.campaign(2);
    for (Role role : List.of(Role.PRE_CANDIDATE, Role.CANDIDATE)) {
      assertThat(cluster.raft(2).role()).isEqualTo(role);
      cluster.tick(2, TIMEOUT - 1);
      List<Packet> votes = cluster.takeHeld();
      cluster.hold(late);
      votes.forEach(vote -> cluster.receive(vote.to(), vote.from(), vote.message()));
      cluster.settle();
    }
    assertThat(cluster.leader()).as("late within the candidate's patience").isEqualTo(2);
  }

  @Test
  void S_01_candidateThatSteppedDownStaysFollowerDespiteLateVotes() {
    Node node = node(1, 1, 2, 3).start();
    node.ticks(TIMEOUT);
    node.receive(2, new Message.PreVoteResponse(0, 1, Denial.NONE));
    assertThat(node.raft().role()).isEqualTo(Role.CANDIDATE);
    node.receive(2, new Message.Heartbeat(1, 0, 0, 1));
    node.sync();
    node.receive(3, new Message.VoteResponse(1, Denial.NONE, 0));
    assertThat(node.raft().role()).isEqualTo(Role.FOLLOWER);
  }
}
