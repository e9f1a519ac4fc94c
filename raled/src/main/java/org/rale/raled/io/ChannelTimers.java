package org.rale.raled.io;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Timers that end with their connection. Others would keep its memory until they are due. */
public final class ChannelTimers {
  private ChannelTimers() {}

  /** Runs the work on the connection's event loop, unless the connection is closed before. */
  public static void schedule(Channel connection, long delayMs, Runnable work) {
    Future<?> timer = connection.eventLoop().schedule(work, delayMs, TimeUnit.MILLISECONDS);
    ChannelFutureListener cancel = _ -> timer.cancel(false);
    connection.closeFuture().addListener(cancel);
    timer.addListener(_ -> connection.closeFuture().removeListener(cancel));
  }
}
