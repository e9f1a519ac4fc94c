package org.rale.raled.limits;

import java.util.concurrent.atomic.AtomicInteger;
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
 */
public final class FairShare {
  /**
   * The limit, in short requests. The half that one connection can get covers the batches that are
   * being synced and sent, and the next ones.
   */
  public static final int SIZE = 512;

  /** A range counts as this many requests, because its reply may take long to build. */
  private static final int RANGE_WEIGHT = 16;

  private final long bytesPerRequest;
  private final AtomicInteger total = new AtomicInteger();

  /**
   * @param maxBytes the most bytes of requests in flight. A long request counts as several
   */
  public FairShare(long maxBytes) {
    this.bytesPerRequest = maxBytes / SIZE;
  }

  /** Returns how much the request counts; 0 for a watch, which delays no other request. */
  public int weight(Request request) {
    if (request.awaitsNews()) {
      return 0;
    }
    return (request.coversRange() ? RANGE_WEIGHT : 1) + (int) (request.bytes() / bytesPerRequest);
  }

  /** The share of one connection. Confined to its event loop. */
  public final class Part {
    private int inFlight;

    /** Whether another request may begin. */
    public boolean hasRoom() {
      return inFlight == 0 || inFlight < SIZE - total.get();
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
  }
}
