package org.rale.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.raft.Node.HEARTBEAT;
import static org.rale.raft.Node.TIMEOUT_MAX;
import static org.rale.raft.Node.voters;

import org.junit.jupiter.api.Test;

/** Which applied entries stay in memory. There is room for 95, of which 15 are spare. */
class LogRetentionTest {
  private static ManualCluster withSnapshotsOf(long bytes) {
    ManualCluster cluster =
        new ManualCluster().memory(6400).snapshotsOf(bytes).founders(voters(1, 2, 3));
    cluster.elect(1);
    cluster.run(HEARTBEAT);
    return cluster;
  }

  private static long entriesAt(ManualCluster cluster, int id) {
    long last = cluster.commit(id);
    long base = last;
    while (base > 0 && cluster.raft(id).termAt(base - 1) != RaftLog.UNKNOWN_TERM) {
      base--;
    }
    return last - base;
  }

  @Test
  void leaderKeepsEntriesForLaggingPeerAndTrimsLogOnceItCatchesUp() {
    ManualCluster cluster = withSnapshotsOf(0);
    cluster.cutOff(3);
    cluster.write(1, 80);
    assertThat(entriesAt(cluster, 1)).isEqualTo(80);

    cluster.heal();
    cluster.run(3 * TIMEOUT_MAX);

    assertThat(cluster.commit(3)).isEqualTo(81);
    assertThat(cluster.effects(3, Effect.Install.class)).isEmpty();
    assertThat(entriesAt(cluster, 1)).isEqualTo(15);
  }

  @Test
  void followerRetainsLogUpToSnapshotSizeWithinMinimumAndMaximum() {
    assertThat(keptByFollower(0)).isEqualTo(15);
    assertThat(keptByFollower(3400)).isEqualTo(50);
    assertThat(keptByFollower(1 << 20)).isEqualTo(95);
  }

  private static long keptByFollower(long snapshotBytes) {
    ManualCluster cluster = withSnapshotsOf(snapshotBytes);
    cluster.write(1, 100);
    cluster.run(HEARTBEAT);
    return entriesAt(cluster, 2);
  }

  @Test
  void aPeerThatLagsALittleNeedsNoSnapshotAfterAFailover() {
    ManualCluster cluster = withSnapshotsOf(0);
    cluster.write(1, 40);
    cluster.cutOff(3);
    cluster.write(1, 10);
    cluster.run(HEARTBEAT);
    // Node 2 gets more entries than are spare, and can't apply them.
    cluster.cutWay(2, 1);
    for (int i = 0; i < 3; i++) {
      cluster.propose(1, "y".repeat(500));
      cluster.settle();
    }

    cluster.stop(1);
    cluster.heal();
    cluster.run(3 * TIMEOUT_MAX);

    assertThat(cluster.commit(3)).isEqualTo(55);
    assertThat(cluster.effects(3, Effect.Install.class)).isEmpty();
  }
}
