package org.rale.replica;

import java.util.List;
import org.rale.clusterdb.RewriteLimits;
import org.rale.dstore.HistoryLimits;
import org.rale.raft.Member;
import org.rale.raft.RaftSettings;
import org.rale.request.Limits;
import org.rale.request.Request;

/**
 * The configuration of a node.
 *
 * @param self this node as a member, with the incarnation of its cluster.db once that is open
 * @param tickMs length of a tick in milliseconds
 * @param maxSizeBytes the most live data that the table may hold, in bytes; 0: unlimited
 * @param maxOperations how many requests may be under way at once, not counting watches (S-16)
 * @param maxOperationBytes how much memory the requests under way may take, in bytes. This is less
 *     than what a leader lets wait for a majority. So a flood of long values hits this limit first,
 *     and short requests still find room at the leader
 * @param rewrite when cluster.db is rewritten
 * @param history how much the node remembers of past changes
 * @param applyBytesATurn about how many bytes of entries one turn applies; the next turn goes on
 * @param readBytesATurn about how many bytes of replies to reads one turn gives; the next turn goes
 *     on
 * @param fairness how many requests heavy connections may have under way while others send few
 * @param pieceBytes length of the pieces in which a snapshot is sent to another node, in bytes
 * @param founders the nodes that bootstrap the cluster together at the first start, this node among
 *     them; empty: an ADD bootstraps it
 * @param foundingWaitMs how long an empty node listens for a former cluster before it founds one
 * @param heap how much data fits into memory
 */
public record ReplicaConfig(
    Member self,
    RaftSettings raft,
    int tickMs,
    long maxSizeBytes,
    int maxOperations,
    long maxOperationBytes,
    RewriteLimits rewrite,
    HistoryLimits history,
    long applyBytesATurn,
    long readBytesATurn,
    FairnessLimits fairness,
    int pieceBytes,
    List<Member> founders,
    int foundingWaitMs,
    HeapLimits heap) {
  public ReplicaConfig {
    founders = List.copyOf(founders);
  }

  /** Returns this configuration with other limits on memory. */
  public ReplicaConfig withHeap(HeapLimits limits) {
    return new ReplicaConfig(
        self,
        raft,
        tickMs,
        maxSizeBytes,
        maxOperations,
        maxOperationBytes,
        rewrite,
        history,
        applyBytesATurn,
        readBytesATurn,
        fairness,
        pieceBytes,
        founders,
        foundingWaitMs,
        limits);
  }

  /** Returns the configuration of a node that waits for an ADD. */
  ReplicaConfig withoutFounders() {
    return new ReplicaConfig(
        self,
        raft,
        tickMs,
        maxSizeBytes,
        maxOperations,
        maxOperationBytes,
        rewrite,
        history,
        applyBytesATurn,
        readBytesATurn,
        fairness,
        pieceBytes,
        List.of(),
        foundingWaitMs,
        heap);
  }

  /** Returns how many requests may wait for a change of a key. */
  public int maxWaiting() {
    return maxWaiting(maxOperations, maxOperationBytes);
  }

  /** Beyond the least number, even watches of the longest keys leave half of the bytes free. */
  public static int maxWaiting(int maxOperations, long maxOperationBytes) {
    long fitting = maxOperationBytes / 2 / (Request.FIXED_BYTES + Limits.MAX_KEY_BYTES);
    return (int) Math.max(Math.max(1, maxOperations / 4), Math.min(maxOperations, fitting));
  }

  public int nodeId() {
    return self.id();
  }

  /** Converts milliseconds to ticks, at least 1. Rounds up, so that a deadline is never early. */
  public long ticks(long ms) {
    return Math.max(1, (ms + tickMs - 1) / tickMs);
  }
}
