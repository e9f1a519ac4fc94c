package org.rale;

import org.rale.clusterdb.Opening;
import org.rale.dstore.HistoryLimits;
import org.rale.replica.HeapLimits;
import org.rale.replica.ReplicaConfig;

/**
 * Divides the Java heap among the parts of a node (S-16). Every limit on memory derives from this
 * class, and from 64 MiB on, the parts add up to the heap. All sizes are in bytes.
 *
 * <p>G1 gives whole regions to an array of half a region or more, so a value of 1 MiB can occupy 2
 * MiB. The table and the history count what their arrays occupy. The queues count lengths, so their
 * part is twice their limits.
 *
 * <p>The data limit covers more than the keys. Leases count too, and so do the outcomes kept for
 * retries, which can exceed 18 MiB and leave the smallest heap no room for a snapshot.
 *
 * <p>A node whose data exceeds its limit still starts if the data fits in the heap. The less heap
 * is left, the shorter the requests and replies that it accepts, and it may refuse backups and
 * overwrites. A read whose reply can't fit fails at once with OVERLOADED.
 *
 * <p>Backups, snapshots and unread replies keep overwritten values in memory, and share a reserve
 * as large as the data limit. When it is used up, the client with the most unread replies is
 * disconnected, and then the oldest backup or outgoing snapshot is cancelled.
 *
 * @param heapBytes the maximum size of the heap
 */
public record HeapBudget(long heapBytes) {
  private static final long MIB = 1L << 20;

  /** The live objects of an idle daemon, and the fixed buffers for the disk and for snapshots. */
  static final long RUNTIME_BYTES = 10 * MIB;

  /** While a peer receives a snapshot, Raft keeps this many times {@link #trailingLogBytes}. */
  private static final int HELD_LOG_FACTOR = 4;

  /** The least memory for clients: enough to list and delete keys. */
  public static final long MIN_CLIENT_BYTES = MIB / 2;

  /** Returns the budget of this process. */
  public static HeapBudget ofProcess() {
    return new HeapBudget(Runtime.getRuntime().maxMemory());
  }

  /**
   * Returns the memory for the requests and replies of all clients of this process, whatever their
   * protocol: an eighth of the heap, at most 256 MiB.
   */
  public static long clientBytes() {
    return ofProcess().clientBufferBytes();
  }

  long clientBufferBytes() {
    return Math.min(256 * MIB, heapBytes / 8);
  }

  /** The limit for requests that wait for a turn, and for entries that no majority has yet. */
  long queueBytes() {
    return Math.clamp(2 * MIB + heapBytes / 64, 3 * MIB, 64 * MIB);
  }

  /**
   * The limit for requests in progress. It is below {@link #queueBytes}, so that a flood of long
   * values is refused at the node that receives it, and leaves room at the leader.
   */
  long operationBytes() {
    return queueBytes() * 7 / 8;
  }

  /** Returns how many requests may wait for a change of a key. */
  public int waitingRequests() {
    return ReplicaConfig.maxWaiting(NodeSettings.MAX_OPERATIONS, operationBytes());
  }

  /** The limit for applied entries that stay in memory for peers that lag. */
  long trailingLogBytes() {
    return Math.clamp(heapBytes / 256, MIB, 32 * MIB);
  }

  /**
   * The part for the inbox, the requests in progress and the log. Messages and disk batches refer
   * to the same arrays. Long requests may fill only seven eighths of a quota.
   */
  long queuesPartBytes() {
    long requests = (queueBytes() + operationBytes()) * 7 / 8;
    return 2 * (requests + queueBytes() + HELD_LOG_FACTOR * trailingLogBytes());
  }

  /** The history's own part. It also uses the room that the table leaves free. */
  long historyBytes() {
    return Math.min(18 * MIB, heapBytes / 64);
  }

  /** The free regions that the garbage collector needs to move objects. */
  long collectorBytes() {
    return Math.max(4 * MIB, heapBytes / 32);
  }

  /**
   * Returns the size of the table from which writes that add data are refused. The same amount
   * again is reserved for snapshots: for the rows that a frozen image keeps alive, or for the
   * second table while a snapshot is received.
   */
  public long tableBytes() {
    long others =
        RUNTIME_BYTES + clientBufferBytes() + queuesPartBytes() + historyBytes() + collectorBytes();
    return Math.max(heapBytes / 16, (heapBytes - others) / 2);
  }

  /**
   * The limit for messages of other nodes that wait for a turn. They have no part of their own,
   * because the next turn makes them log entries or requests in progress.
   */
  long messageBytes() {
    return Math.min(64 * MIB, 2 * queueBytes());
  }

  /**
   * The most data with which a node starts: every reserve is given up, so that DELETE can run. This
   * must never fall, or an upgraded node could refuse its own file.
   */
  long openingBytes() {
    return Math.max(
        2 * tableBytes(), heapBytes - RUNTIME_BYTES - historyBytes() - collectorBytes());
  }

  /** The memory that an overfull node divides between its data and its work. */
  private long workingBytes() {
    return openingBytes() - queueBytes();
  }

  /** Returns the limits for reading a cluster.db or a backup before the node starts. */
  public Opening opening() {
    return new Opening(0, openingBytes(), historyLimits(), (_, _) -> {});
  }

  /**
   * Returns the memory for clients beside data of this size. It is less than {@link #clientBytes}
   * only if the data is far beyond its limit. The queues and the copies of a long request must then
   * fit into what is left, too.
   */
  long clientBytesBeside(long dataBytes) {
    return dataBytes <= 2 * tableBytes()
        ? clientBufferBytes()
        : Math.min(
            clientBufferBytes(), Math.max(MIN_CLIENT_BYTES, (workingBytes() - dataBytes) / 4));
  }

  HistoryLimits historyLimits() {
    HistoryLimits most = HistoryLimits.DEFAULT;
    long sparse = Math.min(most.sparseBytes(), historyBytes() / 3);
    return new HistoryLimits(
        most.recentBytes(), sparse, tableBytes() + historyBytes() - 2 * sparse);
  }

  HeapLimits heapLimits() {
    // A follower stops early enough to start again with the entries that it has taken.
    long ceiling = Math.max(2 * tableBytes(), workingBytes() - 2 * queueBytes());
    return new HeapLimits(heapBytes, tableBytes(), queueBytes(), ceiling);
  }
}
