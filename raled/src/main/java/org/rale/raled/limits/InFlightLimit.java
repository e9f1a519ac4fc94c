package org.rale.raled.limits;

import java.util.concurrent.atomic.AtomicInteger;
import org.rale.request.Request;

/**
 * Limits the requests that all clients of this node together have under way, so that a client that
 * floods the node does not delay the others. Requests are served in the order of their arrival, so
 * a new one waits for all that are there.
 *
 * <p>A connection may have at most as much under way as the limit still leaves free, and always at
 * least one request. So one busy connection gets half of the limit. With n busy ones, each gets one
 * part of n + 1, and the last part stays free for clients that ask for little. A connection without
 * room waits for one of its own replies, never for another client's. So no queue forms that a node
 * without a leader could block.
 *
 * <p>Requests that only wait for news (a watch) delay nobody, and are not counted.
 */
public final class InFlightLimit {
  /**
   * The limit, in requests with short lines. The half that one connection can get covers the
   * batches that are being synced and sent, and the next ones.
   */
  public static final int SIZE = 512;

  /**
   * This many bytes of a line count as much as one request. So one connection alone can have 4 MiB
   * under way.
   */
  public static final int UNIT_BYTES = 16 << 10;

  private final AtomicInteger total = new AtomicInteger();

  private static int weight(int lineBytes) {
    return 1 + lineBytes / UNIT_BYTES;
  }

  /** The share of one connection. */
  public final class Part {
    private final AtomicInteger own = new AtomicInteger();

    public boolean hasRoom() {
      int weight = own.get();
      return weight == 0 || weight < SIZE - total.get();
    }

    /** Counts a request that begins. */
    public void begin(Request request, int lineBytes) {
      count(request, weight(lineBytes));
    }

    /** Called when the request was answered. Any thread may call this. */
    public void end(Request request, int lineBytes) {
      count(request, -weight(lineBytes));
    }

    private void count(Request request, int by) {
      if (!request.awaitsNews()) {
        total.addAndGet(by);
        own.addAndGet(by);
      }
    }
  }
}
