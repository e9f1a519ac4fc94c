package org.rale.raled.limits;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.StoreLimits;
import org.rale.dstore.TxnOp;
import org.rale.request.Request;

/**
 * Limits the requests that all clients of this node have in flight, so that a flood from one client
 * does not delay the others. The node serves requests in the order of their arrival, so a new
 * request waits for all that are in flight.
 *
 * <p>A connection may have as much in flight as the limit leaves free, and always one request
 * (dynamic thresholds, Choudhury and Hahne 1998). So each of n busy connections gets one part in n
 * + 1, and the last part stays free for a newcomer. A connection waits only for its own replies, so
 * a node without a leader blocks no queue.
 *
 * <p>Many requests in flight make large batches, which are cheap but slow. So while a <i>light</i>
 * connection is active, one that wants no more than {@link #LIGHT}, all others get only that many.
 */
public final class FairShare {
  /**
   * The limit, in short requests. The half that one connection can get covers the batches that are
   * being synced and sent, and the next ones.
   */
  public static final int SIZE = 512;

  /** A range counts as this many requests, because its reply may take long to build. */
  private static final int RANGE_WEIGHT = 16;

  /** Enough for a batch that is being synced, and for the next one. */
  static final int LIGHT = 32;

  /** How long a connection counts as light or busy. A client that pauses longer is in no hurry. */
  static final long MEMORY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /** More would only lengthen the batches that a short request waits for. */
  private static final long MAX_BYTES_IN_FLIGHT = 8 << 20;

  private final long bytesPerRequest;
  private final int txnReadWeight;
  private final LongSupplier nanoClock;

  /** The light connection that was answered last, and when; and the same time for any other one. */
  private volatile @Nullable Part lastLight;

  private volatile long lastLightNanos;
  private volatile long otherLightNanos;

  private final AtomicInteger total = new AtomicInteger();

  /**
   * @param memoryBytes of all clients. The less there is, the more a long request counts
   */
  public FairShare(long memoryBytes, LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.lastLightNanos = nanoClock.getAsLong() - MEMORY_NANOS;
    this.otherLightNanos = lastLightNanos;
    this.bytesPerRequest = Math.min(MAX_BYTES_IN_FLIGHT, memoryBytes / 4) / SIZE;
    this.txnReadWeight = 1 + (int) (StoreLimits.MAX_TXN_READ_BYTES / (memoryBytes / 2 / SIZE));
  }

  /** Returns how much the request counts; 0 for a watch, which delays no other request. */
  public int weight(Request request) {
    if (request.awaitsNews()) {
      return 0;
    }
    int forReply = request.coversRange() ? RANGE_WEIGHT : readsInTxn(request) ? txnReadWeight : 1;
    return forReply + (int) (request.bytes() / bytesPerRequest);
  }

  /** A follower gets the values that a TXN has read as copies, which can't be read again later. */
  private static boolean readsInTxn(Request request) {
    return request instanceof Request.Change change
        && change.command() instanceof StoreCommand.Txn txn
        && !Stream.concat(txn.then().stream(), txn.otherwise().stream()).allMatch(TxnOp::changes);
  }

  /** The share of one connection. Confined to its event loop. */
  public final class Part {
    private int inFlight;
    private long busyNanos = nanoClock.getAsLong() - MEMORY_NANOS;

    /** Whether the connection has wanted more than a light one since its last batch of replies. */
    private boolean busy;

    /** Whether another, light connection was active when this one became busy. */
    private boolean yields;

    /** Whether another request may begin. */
    public boolean hasRoom() {
      boolean free = inFlight == 0 || inFlight < SIZE - total.get();
      if (free && inFlight < LIGHT) {
        return true;
      }
      if (!busy) {
        busy = true;
        busyNanos = nanoClock.getAsLong();
        yields = busyNanos - (lastLight == this ? otherLightNanos : lastLightNanos) < MEMORY_NANOS;
      }
      return free && !yields;
    }

    /** Counts a request that begins. */
    public void begin(int weight) {
      inFlight += weight;
      total.addAndGet(weight);
    }

    /** Counts a request that was answered. */
    public void end(int weight) {
      inFlight -= weight;
      total.addAndGet(-weight);
    }

    /**
     * Called after a batch of replies. Only now is it known whether the connection is light: a
     * flood, too, begins with few requests.
     */
    public void endBatch() {
      busy = false;
      long now = nanoClock.getAsLong();
      if (now - busyNanos >= MEMORY_NANOS) {
        if (lastLight != this) {
          otherLightNanos = lastLightNanos;
          lastLight = this;
        }
        lastLightNanos = now;
      }
    }
  }
}
