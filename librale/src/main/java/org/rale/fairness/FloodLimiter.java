package org.rale.fairness;

import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The fairness rule: <i>heavy</i> connections, which want many requests in flight, must not delay
 * <i>light</i> ones. It applies in both places where requests queue up: in the node ({@code
 * FairScheduler}) and on raled's event loops.
 *
 * <p>Many requests in flight make large batches, which are cheap but slow. So heavy connections are
 * limited only while a light one is active. They then share the limit as {@link #fits} describes.
 *
 * <p>Times are in any unit of the caller's monotonic clock. Each {@link Connection} belongs to one
 * thread, and different ones may belong to different threads. A race between those can only
 * misjudge a batch.
 */
public final class FloodLimiter {
  private final int limit;
  private final long memory;
  private final AtomicInteger heavyInFlight = new AtomicInteger();

  /** The ID of the light connection that was answered last. */
  private volatile @Nullable Object lastLight;

  private volatile long lastLightAt;

  /** When a light connection other than {@link #lastLight} was last answered. */
  private volatile long otherLightAt;

  /**
   * @param limit the requests in flight that heavy connections share
   * @param memory how long a connection is remembered as light or heavy
   */
  public FloodLimiter(int limit, long memory, long now) {
    this.limit = limit;
    this.memory = memory;
    this.lastLightAt = now - memory;
    this.otherLightAt = now - memory;
  }

  /**
   * Whether a connection may begin another request under a shared limit. It may have as much in
   * flight as all together leave free (dynamic thresholds, Choudhury and Hahne 1998). So each of n
   * connections gets one part in n + 1, and the last part stays free for a newcomer. One request is
   * always allowed, so a connection waits only for its own replies.
   *
   * @param total includes {@code own}
   */
  public static boolean fits(int own, int total, int limit) {
    return own == 0 || own < limit - total;
  }

  /**
   * Records a reply to a light connection.
   *
   * @param id null for a request without a connection
   */
  public void lightAnswered(@Nullable Object id, long now) {
    if (!Objects.equals(id, lastLight)) {
      otherLightAt = lastLightAt;
      lastLight = id;
    }
    lastLightAt = now;
  }

  /** One connection. It is light at first. */
  public final class Connection {
    private final Object id;
    private int inFlight;
    private boolean heavy;
    private long heavyAt;

    /**
     * @param id identifies the client's connection, so that it is never limited for its own sake
     */
    public Connection(Object id) {
      this.id = id;
    }

    public int inFlight() {
      return inFlight;
    }

    /** Counts requests that begin, or with a negative number, that end. */
    public void add(int requests) {
      inFlight += requests;
      if (heavy) {
        heavyInFlight.addAndGet(requests);
      }
    }

    /** Records that the connection wants more than a light one may have. */
    public void markHeavy(long now) {
      heavyAt = now;
      if (!heavy) {
        heavy = true;
        heavyInFlight.addAndGet(inFlight);
      }
    }

    /** Makes the connection light again if it has not been marked heavy for long enough. */
    public void expire(long now) {
      if (heavy && now - heavyAt >= memory) {
        heavy = false;
        heavyInFlight.addAndGet(-inFlight);
      }
    }

    /** Returns when it was last marked heavy, or null if it is light. */
    public @Nullable Long heavyAt() {
      return heavy ? heavyAt : null;
    }

    /**
     * Records a reply. Only now does a light connection count, because a flood also begins with few
     * requests.
     */
    public void answered(long now) {
      if (!heavy) {
        lightAnswered(id, now);
      }
    }

    /** Whether another request may begin. */
    public boolean admits(long now) {
      return !heavy
          || now - (id.equals(lastLight) ? otherLightAt : lastLightAt) >= memory
          || fits(inFlight, heavyInFlight.get(), limit);
    }
  }
}
