package org.rale.raled.io;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Threads for work that must not block an event loop. An idle node has none of them. */
public final class Workers {
  /** For a queue that its callers bound. */
  public static final int UNBOUNDED = Integer.MAX_VALUE;

  private static final int IDLE_S = 60;

  private Workers() {}

  /** Returns a pool of daemon threads that rejects tasks beyond {@code maxWaiting}. */
  public static ThreadPoolExecutor pool(String name, int threads, int maxWaiting) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            IDLE_S,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(maxWaiting),
            new DefaultThreadFactory(name, /* daemon= */ true));
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }
}
