package org.rale;

import java.util.List;
import org.rale.dstore.StoreLimits;
import org.rale.raft.Member;
import org.rale.raft.RaftSettings;
import org.rale.replica.FairnessLimits;
import org.rale.replica.ReplicaConfig;

/**
 * The settings of a node's parts, derived from a {@link RaleConfig}. Times in milliseconds become
 * numbers of ticks.
 *
 * @param tickMs the length of a tick in milliseconds
 */
record NodeSettings(int tickMs, ReplicaConfig replica) {
  /**
   * How many client requests a node may have in progress at once (S-16). The node may have to send
   * all of them again, so this must not exceed the number of outcomes that the table remembers for
   * one client.
   */
  static final int MAX_OPERATIONS = StoreLimits.MAX_SESSION_OUTCOMES;

  /** How many bytes of entries a turn applies: about 3,000 short changes, which take some 10 ms. */
  private static final long APPLY_BYTES_A_TURN = 1L << 20;

  /**
   * The size of a snapshot piece. Four of them are sent at once: half a megabyte, which a fast
   * network carries in a millisecond or two.
   */
  private static final int PIECE_BYTES = 128 << 10;

  /**
   * How many bytes of read replies a turn produces: a list of some 60,000 keys, or thousands of
   * short values. That takes a few milliseconds.
   */
  private static final long READ_BYTES_A_TURN = 4L << 20;

  static NodeSettings of(RaleConfig config, int foundingWaitMs) {
    // Five ticks per heartbeat are fine enough for the timeouts and cost next to nothing.
    int tickMs = Math.max(1, config.heartbeatIntervalMs() / 5);
    int minTicks = Math.max(2, config.electionTimeoutMinMs() / tickMs);
    int maxTicks = Math.max(minTicks + 1, config.electionTimeoutMaxMs() / tickMs);
    int heartbeatTicks = Math.min(minTicks - 1, Math.max(1, config.heartbeatIntervalMs() / tickMs));
    HeapBudget budget = HeapBudget.ofProcess();
    RaftSettings raft =
        RaftSettings.of(
                tickMs, config.nodeId(), config.priority(), minTicks, maxTicks, heartbeatTicks)
            .withMemory(budget.queueBytes(), budget.trailingLogBytes());
    Member self =
        new Member(
            config.nodeId(),
            config.nodeName(),
            config.host(),
            config.ralePort(),
            config.dstorePort(),
            0,
            true);
    List<Member> founders =
        config.founders().stream()
            .map(node ->
                new Member(
                    node.id(),
                    node.name(),
                    node.host(),
                    node.ralePort(),
                    node.dstorePort(),
                    0,
                    true))
            .toList();
    ReplicaConfig replica =
        new ReplicaConfig(
            self,
            raft,
            tickMs,
            config.maxSizeBytes(),
            MAX_OPERATIONS,
            budget.operationBytes(),
            config.rewrite(),
            budget.historyLimits(),
            APPLY_BYTES_A_TURN,
            READ_BYTES_A_TURN,
            FairnessLimits.DEFAULT,
            PIECE_BYTES,
            founders,
            foundingWaitMs,
            budget.heapLimits());
    return new NodeSettings(tickMs, replica);
  }
}
