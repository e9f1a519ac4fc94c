package org.rale.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.raft.Message;

/** A node starts with a log that is already long enough for a rewrite. */
final class RewriteAfterStartTest {
  /** Above the rewrite threshold of 1 MiB. */
  private static final long LOG_BYTES = 2 << 20;

  /** A tick of 10 ms. */
  private static final int TICKS_A_SECOND = 100;

  private static List<Long> tick(ManualReplica node, int seconds) {
    List<Long> compactions = new ArrayList<>();
    for (int i = 0; i < seconds * TICKS_A_SECOND; i++) {
      node.turn(new ReplicaInput.Tick());
      compactions.addAll(node.syncAllButCompactions());
    }
    return compactions;
  }

  @Test
  void compactionDueAtStartWaitsUpToTenSecondsForLeader() {
    ManualReplica node = ManualReplica.withLog(LOG_BYTES);
    assertThat(tick(node, 9)).isEmpty();
    assertThat(tick(node, 2)).hasSize(1);
  }

  @Test
  void compactionDueAtStartBeginsAsSoonAsLeaderIsKnown() {
    ManualReplica node = ManualReplica.withLog(LOG_BYTES);
    node.turn(new ReplicaInput.Tick());
    assertThat(node.syncAllButCompactions()).isEmpty();
    node.link(2);
    node.hear(2, new Message.Heartbeat(2, 10, 0, 1));
    assertThat(node.syncAllButCompactions()).hasSize(1);
  }
}
