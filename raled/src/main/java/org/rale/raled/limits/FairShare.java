package org.rale.raled.limits;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.StoreLimits;
import org.rale.dstore.TxnOp;
import org.rale.fairness.FloodLimiter;
import org.rale.request.Request;

/**
 * Weighs the requests of this node's clients, and bounds the total in flight.
 *
 * <p>It also applies the {@link FloodLimiter}, because a flood's large batches of replies delay the
 * other connections of its event loop, where the node can't see it.
 */
public final class FairShare {
  /**
   * The limit, in short requests. The half that one connection can get covers the batches that are
   * being synced and sent, and the next ones.
   */
  public static final int SIZE = 512;

  /** A range counts as this many requests, because its reply may take long to build. */
  private static final int RANGE_WEIGHT = 16;

  /**
   * The most that a light connection wants, and what each flood gets beside it: enough for a batch
   * that is being synced, and for the next one.
   */
  static final int LIGHT = 32;

  /** How long a connection counts as light or heavy. A client that pauses longer is in no hurry. */
  static final long MEMORY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /** More would only lengthen the batches that a short request waits for. */
  private static final long MAX_BYTES_IN_FLIGHT = 8 << 20;

  private final long bytesPerRequest;
  private final int txnReadWeight;
  private final LongSupplier nanoClock;
  private final FloodLimiter limiter;
  private final AtomicInteger total = new AtomicInteger();

  /**
   * @param memoryBytes of all clients. The less there is, the more a long request counts
   */
  public FairShare(long memoryBytes, LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.limiter = new FloodLimiter(2 * LIGHT, MEMORY_NANOS, nanoClock.getAsLong());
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
    private final FloodLimiter.Connection connection = limiter.new Connection(this);

    /** Read at most twice for a batch, because a reading for each request slows GET measurably. */
    private long now;

    private boolean heavyInThisBatch;

    /** Whether another request may begin. */
    public boolean hasRoom() {
      int inFlight = connection.inFlight();
      boolean fits = FloodLimiter.fits(inFlight, total.get(), SIZE);
      // Even a heavy connection gets this much, or it could never show that it wants no more.
      if (fits && inFlight < LIGHT) {
        return true;
      }
      if (!heavyInThisBatch) {
        heavyInThisBatch = true;
        now = nanoClock.getAsLong();
        connection.markHeavy(now);
      }
      return fits && connection.admits(now);
    }

    /** Counts a request that begins. */
    public void begin(int weight) {
      connection.add(weight);
      total.addAndGet(weight);
    }

    /** Counts a request that was answered. */
    public void end(int weight) {
      connection.add(-weight);
      total.addAndGet(-weight);
    }

    /** Called after a batch of replies. */
    public void endBatch() {
      heavyInThisBatch = false;
      now = nanoClock.getAsLong();
      connection.expire(now);
      connection.answered(now);
    }
  }
}
