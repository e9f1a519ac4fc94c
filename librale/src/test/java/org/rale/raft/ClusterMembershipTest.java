package org.rale.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.raft.Node.HEARTBEAT;
import static org.rale.raft.Node.LEASE;
import static org.rale.raft.Node.TIMEOUT_MAX;
import static org.rale.raft.Node.member;
import static org.rale.raft.Node.node;
import static org.rale.raft.Node.voters;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Members that come and go while nodes are away, and leaders that change in the middle of it. */
class ClusterMembershipTest {

  private static boolean isAccepted(List<Effect> effects) {
    return Node.only(effects, Effect.Accepted.class).size() == 1;
  }

  @Test
  void S_08_S_09_newLeaderCommitsInheritedMembershipChangeBeforeAcceptingAnother() {
    ManualCluster cluster = ManualCluster.led();
    cluster.start(node(4));
    cluster.cutOff(3);
    cluster.lose(packet -> packet.is(Message.AppendResponse.class));
    cluster.change(1, voters(1, 2, 3).with(member(4, false)));
    cluster.settle();
    cluster.heal();
    cluster.stop(1);
    cluster.lose(packet -> packet.is(Message.AppendRequest.class));
    cluster.elect(2);
    assertThat(isAccepted(cluster.change(2, cluster.raft(2).membership().without(4)))).isFalse();

    cluster.heal();
    cluster.run(2 * HEARTBEAT);
    assertThat(cluster.status(2).committedMembership().contains(4)).isTrue();
    assertThat(isAccepted(cluster.change(2, cluster.raft(2).membership().without(4)))).isTrue();
  }

  @Test
  void S_09_entriesWaitingForRemovedNodeCommitWithoutIt() {
    ManualCluster cluster = ManualCluster.of(1, 2);
    cluster.elect(1);
    cluster.run(HEARTBEAT);
    cluster.cutOff(2);
    cluster.write(1, 1);
    assertThat(cluster.commit(1)).isEqualTo(1);
    cluster.change(1, voters(1));
    assertThat(cluster.commit(1)).isEqualTo(3);
  }

  @Test
  void S_11_leaderStepsDownOnlyAfterQuorumTimeoutIfNewVoterIsSilent() {
    ManualCluster cluster = ManualCluster.of(1);
    cluster.elect(1);
    cluster.tick(1, 3 * LEASE);
    cluster.change(1, voters(1, 2));
    cluster.tick(1, TIMEOUT_MAX);
    assertThat(cluster.leader()).isEqualTo(1);
    cluster.tick(1, LEASE);
    assertThat(cluster.leader()).isZero();
  }

  /** Raft dissertation, section 4.2.1. */
  @Test
  void promotedLearnerCanWinElectionAfterLeaderDies() {
    ManualCluster cluster = new ManualCluster().founders(voters(1, 3).with(member(2, false)));
    cluster.elect(1);
    cluster.run(HEARTBEAT);
    cluster.change(1, voters(1, 2, 3));
    cluster.run(2 * HEARTBEAT);
    cluster.stop(1);
    cluster.campaign(2);
    assertThat(cluster.leader()).isEqualTo(2);
  }

  /** Raft dissertation, section 4.2.1. (etcd campaign_learner_must_vote) */
  @Test
  void learnerUnawareOfItsPromotionStillVotes() {
    ManualCluster cluster = new ManualCluster().founders(voters(1, 2).with(member(3, false)));
    cluster.elect(1);
    cluster.run(HEARTBEAT);
    cluster.lose(packet -> packet.to() == 3);
    cluster.change(1, voters(1, 2, 3));
    cluster.run(HEARTBEAT);
    cluster.stop(1);
    cluster.heal();
    assertThat(cluster.raft(3).membership().isVoter(3)).isFalse();
    cluster.campaign(2);
    assertThat(cluster.leader()).isEqualTo(2);
    cluster.run(HEARTBEAT);
    assertThat(cluster.raft(3).membership().isVoter(3)).isTrue();
  }

  /** Raft dissertation, section 4.2.2. */
  @Test
  void entriesAcceptedDuringLeadersSelfRemovalAreCommitted() {
    ManualCluster cluster = ManualCluster.led();
    cluster.cutOff(3);
    cluster.change(1, voters(2, 3));
    cluster.write(1, 2);
    assertThat(cluster.commit(1)).as("one of the two that stay has them").isEqualTo(1);
    cluster.heal();
    cluster.run(2 * HEARTBEAT);
    assertThat(cluster.raft(1).role()).isEqualTo(Role.FOLLOWER);
    cluster.run(6 * TIMEOUT_MAX);
    assertThat(cluster.leader()).isIn(2, 3);
    assertThat(cluster.terms(cluster.leader())).containsExactly(1L, 1L, 1L, 1L, 2L);
    assertThat(cluster.commit(cluster.leader())).isEqualTo(5);
  }

  @Test
  void clusterGrownFromOneToFiveSurvivesLeaderPartition() {
    ManualCluster cluster = ManualCluster.of(1);
    cluster.elect(1);
    for (int id = 2; id <= 5; id++) {
      cluster.start(node(id));
      for (boolean voter : new boolean[] {false, true}) {
        cluster.change(1, cluster.raft(1).membership().with(member(id, voter)));
        cluster.run(2 * HEARTBEAT);
      }
    }
    assertThat(cluster.raft(1).membership().voters()).containsExactly(1, 2, 3, 4, 5);
    cluster.cutOff(1);
    cluster.run(6 * TIMEOUT_MAX);
    int leader = cluster.leader();
    assertThat(leader).isIn(2, 3, 4, 5);
    long term = cluster.raft(leader).term();
    cluster.heal();
    cluster.run(6 * TIMEOUT_MAX);
    assertThat(cluster.leader()).isEqualTo(leader);
    assertThat(cluster.raft(1).term()).isEqualTo(term);
  }

  @Test
  void S_10_nodeRemovedWhilePartitionedLearnsOfRemovalWithoutDisruptingLeader() {
    ManualCluster cluster = ManualCluster.of(1, 2, 3, 4);
    cluster.elect(1);
    cluster.run(HEARTBEAT);
    cluster.cutOff(4);
    cluster.change(1, voters(1, 2, 3));
    cluster.run(3 * LEASE);
    assertThat(cluster.status(1).peers()).extracting(PeerStatus::id).containsExactly(2, 3);
    cluster.heal();
    cluster.run(5 * TIMEOUT_MAX);
    assertThat(cluster.status(4).lastIndex()).isEqualTo(1);
    assertThat(cluster.raft(4).isRemoved()).isTrue();
    assertThat(cluster.leader()).isEqualTo(1);
    assertThat(cluster.raft(1).term()).isEqualTo(1);
  }
}
