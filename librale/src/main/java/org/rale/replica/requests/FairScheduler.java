package org.rale.replica.requests;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.rale.fairness.FloodLimiter;
import org.rale.replica.FairnessLimits;

/**
 * Applies the {@link FloodLimiter} to the requests in a node. {@link FairnessLimits} says which
 * connections are heavy; their surplus is held in their {@link ConnectionQueue}.
 *
 * <p>The leader counts the connections of other nodes' clients like its own, so it makes no
 * difference which node a client asks.
 */
public final class FairScheduler {
  private final FairnessLimits limits;
  private final long memoryTicks;
  private final FloodLimiter limiter;
  private long now;
  private int queues;

  /**
   * For heavy connections whose queue is gone: the tick in which they were last heavy, as long as
   * it is remembered.
   *
   * <p>A flood that is not limited is answered in batches, so its queue becomes empty again and
   * again. If its next request counted as light, all other connections would be limited in its
   * favour.
   */
  private final Map<ConnectionId, Long> heavyAtClose = new LinkedHashMap<>();

  /**
   * @param memoryTicks {@link FairnessLimits#memoryMs} in ticks
   */
  public FairScheduler(FairnessLimits limits, long memoryTicks) {
    this.limits = limits;
    this.memoryTicks = memoryTicks;
    this.limiter = new FloodLimiter(limits.together(), memoryTicks, 0);
  }

  public void tick(long tick) {
    now = tick;
    Iterator<Long> oldest = heavyAtClose.values().iterator();
    while (oldest.hasNext() && now - oldest.next() >= memoryTicks) {
      oldest.remove();
    }
  }

  /** Registers the new queue of a connection. */
  public Part part(ConnectionId connection) {
    queues++;
    return new Part(connection);
  }

  /** A request without a queue was answered. That counts as a light connection. */
  public void answeredAlone() {
    limiter.lightAnswered(null, now);
  }

  /** The scheduler's view of one queue. */
  public final class Part {
    private final ConnectionId id;
    private final FloodLimiter.Connection connection;

    private Part(ConnectionId id) {
      this.id = id;
      this.connection = limiter.new Connection(id);
      Long heavyAt = heavyAtClose.remove(id);
      if (heavyAt != null) {
        connection.markHeavy(heavyAt);
      }
    }

    /** The queue is empty and gone. */
    void close() {
      if (connection.inFlight() != 0) {
        throw new IllegalStateException("an empty queue has requests in flight");
      }
      queues--;
      Long heavyAt = connection.heavyAt();
      if (heavyAt != null) {
        heavyAtClose.put(id, heavyAt);
      }
    }

    /** Records how many requests of the queue are in flight or held. */
    void setDemand(int requests) {
      if (requests > limits.light(queues)) {
        connection.markHeavy(now);
      } else {
        connection.expire(now);
      }
    }

    void begin() {
      connection.add(1);
    }

    /** A request has ended, or will have to begin again. */
    void end() {
      connection.add(-1);
    }

    void answered() {
      connection.answered(now);
    }

    boolean admits() {
      return connection.admits(now);
    }
  }
}
