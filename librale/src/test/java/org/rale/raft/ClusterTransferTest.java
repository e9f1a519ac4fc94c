package org.rale.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.raft.Node.HEARTBEAT;
import static org.rale.raft.Node.LEASE;
import static org.rale.raft.Node.voters;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Handing leadership over to nodes that lag, are dead or are on their way out. */
class ClusterTransferTest {

  private static List<Refusal> refusals(List<Effect> effects) {
    return Node.only(effects, Effect.Refused.class).stream().map(Effect.Refused::refusal).toList();
  }

  private static boolean isAccepted(List<Effect> effects) {
    return Node.only(effects, Effect.Accepted.class).size() == 1;
  }

  /** Raft dissertation, section 3.10. */
  @Test
  void leadershipTransfersBackAndForthWithoutElectionTimeout() {
    ManualCluster cluster = ManualCluster.led();
    cluster.transfer(1, 2);
    cluster.settle();
    assertThat(cluster.leader()).isEqualTo(2);
    cluster.run(HEARTBEAT);
    cluster.write(2, 1);
    cluster.transfer(2, 1);
    cluster.settle();
    assertThat(cluster.leader()).isEqualTo(1);
    assertThat(cluster.raft(2).role()).isEqualTo(Role.FOLLOWER);
  }

  /** Raft dissertation, section 3.10 step 2. */
  @Test
  void laggingTargetCatchesUpBeforeTakingOver() {
    ManualCluster cluster = ManualCluster.led();
    cluster.cutOff(3);
    cluster.write(1, 10);
    cluster.heal();
    cluster.step(1, new Input.LinkBroken(3));
    cluster.transfer(1, 3);
    cluster.run(2 * HEARTBEAT);
    assertThat(cluster.leader()).isEqualTo(3);
    assertThat(cluster.status(3).lastIndex()).isEqualTo(12);
  }

  /** Raft dissertation, section 3.10 step 2. */
  @Test
  void leadershipTransferWaitsUntilTargetHasInstalledSnapshot() {
    ManualCluster cluster = new ManualCluster().memory(0).founders(voters(1, 2, 3));
    cluster.elect(1);
    cluster.run(HEARTBEAT);
    cluster.cutOff(3);
    cluster.write(1, 10);
    cluster.run(1);
    cluster.heal();
    cluster.step(1, new Input.LinkBroken(3));
    cluster.hold(packet -> packet.is(Message.SnapshotResponse.class));
    cluster.transfer(1, 3);
    cluster.run(3 * HEARTBEAT);
    assertThat(cluster.peer(1, 3).mode()).isEqualTo("snapshot");
    assertThat(cluster.leader()).isEqualTo(1);
    cluster.release();
    cluster.run(2 * HEARTBEAT);
    assertThat(cluster.leader()).isEqualTo(3);
  }

  @Test
  void transferToDeadNodeBlocksWritesForOnlyOneTimeoutEvenIfRepeated() {
    ManualCluster cluster = ManualCluster.led();
    cluster.cutOff(3);
    cluster.write(1, 1);
    cluster.transfer(1, 3);
    assertThat(refusals(cluster.propose(1, "x"))).containsExactly(Refusal.TRANSFERRING);
    int ticks = 0;
    while (cluster.raft(1).refusal() == Refusal.TRANSFERRING && ticks <= LEASE) {
      cluster.run(1);
      ticks++;
      if (ticks == Node.TIMEOUT) {
        cluster.transfer(1, 3);
      }
    }
    assertThat(ticks).isBetween(Node.TIMEOUT + 1, LEASE);
    assertThat(cluster.leader()).isEqualTo(1);
    assertThat(isAccepted(cluster.propose(1, "x"))).isTrue();
  }

  @Test
  void readsAreAnsweredWhileLeadershipIsHandedToADeadNode() {
    ManualCluster cluster = ManualCluster.led();
    cluster.cutOff(2);
    cluster.write(1, 1);
    cluster.transfer(1, 2);
    cluster.read(1);
    cluster.settle();
    assertThat(cluster.raft(1).refusal()).isEqualTo(Refusal.TRANSFERRING);
    assertThat(cluster.effects(1, Effect.ReadReady.class))
        .extracting(Effect.ReadReady::index)
        .containsExactly(2L);
  }

  @Test
  void leaderDeposedDuringTransferAcceptsWritesAfterReelection() {
    ManualCluster cluster = ManualCluster.led();
    cluster.lose(packet -> packet.is(Message.TimeoutNow.class));
    cluster.transfer(1, 3);
    cluster.elect(2);
    cluster.run(HEARTBEAT);
    assertThat(cluster.raft(1).role()).isEqualTo(Role.FOLLOWER);
    cluster.elect(1);
    assertThat(isAccepted(cluster.propose(1, "x"))).isTrue();
  }

  @Test
  void secondTransferIsRejectedWhileOneIsInProgress() {
    ManualCluster cluster = ManualCluster.led();
    cluster.lose(packet -> packet.is(Message.TimeoutNow.class));
    cluster.transfer(1, 3);
    assertThat(refusals(cluster.transfer(1, 2))).containsExactly(Refusal.TRANSFERRING);
  }

  @Test
  void transferBlocksMembershipChangesAndRejectsRemovedTarget() {
    ManualCluster cluster = ManualCluster.led();
    cluster.lose(packet -> packet.is(Message.TimeoutNow.class));
    cluster.transfer(1, 3);
    assertThat(refusals(cluster.change(1, voters(1, 2)))).containsExactly(Refusal.TRANSFERRING);
    cluster.run(LEASE + 1);
    assertThat(isAccepted(cluster.change(1, voters(1, 2)))).isTrue();
    assertThat(refusals(cluster.transfer(1, 3))).containsExactly(Refusal.BAD_TARGET);
  }
}
