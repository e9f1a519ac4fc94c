package org.rale.pg.store;

import java.io.Closeable;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.client.connection.Deadline;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Waits for changes of a cluster's keys, on a connection of its own to the endpoint that a channel
 * uses. It only saves time, so it reports a change whenever it can't rule one out.
 */
public final class StoreWatch implements Closeable {
  private static final long UNKNOWN = -1;

  /** Limits how often a stream of changes makes the caller read the cluster. */
  private static final long PAUSE_MS = 20;

  private static final long FIRST_ERROR_PAUSE_MS = 200;

  private final Supplier<StoreChannel> channel;
  private final Bytes prefix;
  private @Nullable Endpoint followed;
  private @Nullable Endpoint own;
  private long revision = UNKNOWN;
  private long pauseMs;

  public StoreWatch(Supplier<StoreChannel> channel, String cluster) {
    this(channel, Bytes.utf8(ClusterStore.prefix(cluster)));
  }

  /** Watches the keys that begin with a prefix. */
  public StoreWatch(Supplier<StoreChannel> channel, Bytes prefix) {
    this.channel = channel;
    this.prefix = prefix;
  }

  /**
   * Returns true as soon as a key may have changed since the previous call, and false after about
   * this time if none has. While the watch fails at once, it pauses for up to this time too.
   */
  public boolean await(Duration time) throws InterruptedException {
    Thread.sleep(pauseMs);
    Endpoint inUse = channel.get().inUse();
    if (own == null || !inUse.equals(followed)) {
      close();
      followed = inUse;
      own = inUse.copy();
    }
    Deadline soon = Deadline.in(time.dividedBy(2));
    try {
      if (own.ask(new Request.Watch(prefix, revision), time) instanceof Response.Events events) {
        boolean changed = revision == UNKNOWN || !events.changes().isEmpty();
        pauseMs = revision == UNKNOWN ? 0 : PAUSE_MS;
        revision = events.revision();
        return changed;
      }
    } catch (Endpoint.Unusable e) {
      // The channel finds and reports the same problem.
    }
    revision = UNKNOWN;
    // A node without a leader keeps the request waiting. A further pause would only make the caller
    // miss the store's return.
    pauseMs =
        soon.isOver() ? 0 : Math.min(time.toMillis(), Math.max(FIRST_ERROR_PAUSE_MS, 2 * pauseMs));
    return true;
  }

  /** Returns how long the next call pauses before it asks. */
  long pauseMs() {
    return pauseMs;
  }

  @Override
  public void close() {
    if (own != null) {
      own.close();
    }
  }
}
