package org.rale.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.raft.Node.HEARTBEAT;
import static org.rale.raft.Node.LEASE;
import static org.rale.raft.Node.TIMEOUT_MAX;
import static org.rale.raft.Node.append;
import static org.rale.raft.Node.member;
import static org.rale.raft.Node.members;
import static org.rale.raft.Node.node;
import static org.rale.raft.Node.voters;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests followers that need entries that their leader has discarded. */
class ClusterSnapshotTest {

  /** Raft paper, section 7. */
  @Test
  void followerCatchesUpBySnapshotWhenLostEntriesWereDiscarded() {
    ManualCluster cluster = new ManualCluster().memory(0).founders(voters(1, 2, 3));
    cluster.elect(1);
    cluster.run(HEARTBEAT);
    cluster.cutOff(3);
    cluster.write(1, 7);
    cluster.heal();
    cluster.run(3 * TIMEOUT_MAX);
    assertThat(cluster.effects(3, Effect.Install.class)).hasSize(1);
    assertThat(cluster.commit(3)).isEqualTo(8);
    assertThat(cluster.peer(1, 3).mode()).isEqualTo("replicate");
  }

  /** Raft paper, section 7. */
  @Test
  void followerResumesReplicationAfterSnapshotWithoutFurtherWrites() {
    ManualCluster cluster = new ManualCluster().memory(0).founders(voters(1, 2, 3));
    cluster.cutOff(3);
    cluster.elect(1);
    cluster.write(1, 1);
    cluster.heal();
    cluster.run(3 * HEARTBEAT);
    assertThat(cluster.effects(3, Effect.Install.class)).hasSize(1);
    assertThat(cluster.status(3).appliedIndex()).isEqualTo(2);
    assertThat(cluster.peer(1, 3).mode()).isEqualTo("replicate");
  }

  /** Raft paper, section 7. */
  @Test
  void fewWritesDuringSnapshotTransferNeedNoSecondSnapshot() {
    // Two entries stay in memory, and four times as many while somebody gets a snapshot.
    ManualCluster cluster = new ManualCluster().memory(130).founders(voters(1, 2, 3));
    cluster.cutOff(3);
    cluster.elect(1);
    cluster.write(1, 6);
    cluster.heal();
    cluster.hold(packet -> packet.is(Message.SnapshotPiece.class));
    cluster.run(3 * HEARTBEAT);
    cluster.write(1, 5);
    cluster.release();
    cluster.run(2 * HEARTBEAT);
    assertThat(cluster.commit(3)).isEqualTo(12);
    assertThat(cluster.effects(3, Effect.Install.class))
        .extracting(install -> install.meta().index())
        .containsExactly(7L);
  }

  @Test
  void stalledSnapshotBlocksNeitherWritesNorRemovalOfItsTarget() {
    ManualCluster cluster = new ManualCluster().memory(0).founders(voters(1, 2, 3));
    cluster.elect(1);
    cluster.run(HEARTBEAT);
    cluster.lose(packet -> packet.to() == 3 && packet.is(Message.AppendRequest.class));
    cluster.write(1, 10);
    cluster.run(1);
    cluster.lose(packet -> packet.is(Message.SnapshotPiece.class));
    cluster.run(2 * TIMEOUT_MAX);
    assertThat(cluster.peer(1, 3).mode()).isEqualTo("snapshot");
    cluster.write(1, 1);
    assertThat(cluster.commit(1)).isEqualTo(12);
    cluster.change(1, voters(1, 2));
    cluster.run(3 * LEASE);
    assertThat(cluster.status(1).peers()).extracting(PeerStatus::id).containsExactly(2);
    assertThat(cluster.leader()).isEqualTo(1);
  }

  @Test
  void S_09_snapshotReplacesLongerConflictingLogAndItsMembership() {
    ManualCluster cluster = new ManualCluster();
    cluster.start(node(1, 1, 2, 3).log(1, 1, 1, 1, 1, 1, 1, 1, 1, 1));
    cluster.receive(1, 2, append(1, 1, 10, 1, 1, members(11, 1, voters(1, 2))));
    assertThat(cluster.raft(1).membership()).isEqualTo(voters(1, 2));
    cluster.receive(1, 2, ManualCluster.snapshot(5, 9, 5, voters(1, 2, 3, 4)));
    assertThat(cluster.status(1).lastIndex()).isEqualTo(9);
    assertThat(cluster.status(1).lastTerm()).isEqualTo(5);
    assertThat(cluster.raft(1).membership()).isEqualTo(voters(1, 2, 3, 4));
  }

  @ParameterizedTest(name = "voter: {0}")
  @ValueSource(booleans = {true, false})
  void S_09_aSnapshotMakesALearnerAVoterOrAVoterALearner(boolean voter) {
    Membership then = voters(2, 3).with(member(1, voter));
    ManualCluster cluster = new ManualCluster();
    cluster.start(node(1).membership(voters(2, 3).with(member(1, !voter))));
    cluster.receive(1, 2, ManualCluster.snapshot(11, 11, 11, then));
    assertThat(cluster.raft(1).membership()).isEqualTo(then);
  }
}
