package org.rale.raled.etcd.grpc;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelPromise;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.AbstractEventExecutorGroup;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import java.util.Iterator;
import java.util.concurrent.TimeUnit;

/**
 * Leaves each connection on the event loop that it already has. A server registers a connection
 * after it has added its handlers, so this is also the moment at which they may get input: {@link
 * Ready} is fired in the connection's pipeline.
 */
final class SharedEventLoops extends AbstractEventExecutorGroup implements EventLoopGroup {
  private final EventLoopGroup loops;

  SharedEventLoops(EventLoopGroup loops) {
    this.loops = loops;
  }

  /** The event that follows when the server's handlers are in the pipeline. */
  enum Ready {
    EVENT
  }

  @Override
  public EventLoop next() {
    return loops.next();
  }

  @Override
  public ChannelFuture register(Channel channel) {
    channel.pipeline().fireUserEventTriggered(Ready.EVENT);
    return channel.newSucceededFuture();
  }

  @Override
  public ChannelFuture register(ChannelPromise promise) {
    register(promise.channel());
    return promise.setSuccess();
  }

  @Override
  @Deprecated
  @SuppressWarnings("InlineMeSuggester") // The interface is Netty's.
  public ChannelFuture register(Channel channel, ChannelPromise promise) {
    return register(promise);
  }

  @Override
  public Iterator<EventExecutor> iterator() {
    return loops.iterator();
  }

  @Override
  public boolean isShuttingDown() {
    return loops.isShuttingDown();
  }

  @Override
  public boolean isShutdown() {
    return loops.isShutdown();
  }

  @Override
  public boolean isTerminated() {
    return loops.isTerminated();
  }

  @Override
  public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
    return loops.awaitTermination(timeout, unit);
  }

  @Override
  public Future<?> terminationFuture() {
    return loops.terminationFuture();
  }

  /** The event loops belong to the whole daemon, so grpc must not stop them. */
  @Override
  public Future<?> shutdownGracefully(long quietPeriod, long timeout, TimeUnit unit) {
    throw new IllegalStateException("the server does not own these threads");
  }

  @Override
  @Deprecated
  public void shutdown() {
    throw new IllegalStateException("the server does not own these threads");
  }
}
