package org.rale.raled.limits;

import io.netty.channel.Channel;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadPoolExecutor;
import org.rale.raled.io.FatalErrors;
import org.rale.raled.io.Workers;

/**
 * Runs the expensive steps of handshakes that others begin. A flood of them delays only further
 * handshakes of the same host, and no heartbeat. Its queue is bounded by the connections, which
 * have one step each at a time.
 */
public final class HandshakeThread {

  private static final ThreadPoolExecutor THREAD =
      Workers.pool("rale-handshakes", 1, Workers.UNBOUNDED);

  private static final FairQueue STEPS =
      new FairQueue(THREAD, Integer.MAX_VALUE, Integer.MAX_VALUE);

  private HandshakeThread() {}

  /** Returns the executor for the steps of this connection. */
  public static Executor executor(Channel connection) {
    return step -> {
      // A closed connection must not keep its memory until its turn.
      FutureTask<Void> task = new FutureTask<>(FatalErrors.guarded(step), null);
      connection.closeFuture().addListener(_ -> task.cancel(false));
      STEPS.offer(connection.remoteAddress(), task);
    };
  }
}
