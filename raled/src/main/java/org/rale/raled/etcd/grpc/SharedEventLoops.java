package org.rale.raled.etcd.grpc;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.local.LocalIoHandler;

/**
 * Leaves each connection on the event loop that it already has, and so never starts a thread of its
 * own. A server registers a connection after it has added its handlers, so this is also the moment
 * from which they may get input: {@link Ready} is fired in the connection's pipeline.
 */
final class SharedEventLoops extends MultiThreadIoEventLoopGroup {
  /** The event that follows when the server's handlers are in the pipeline. */
  enum Ready {
    EVENT
  }

  SharedEventLoops() {
    super(1, LocalIoHandler.newFactory());
  }

  @Override
  public ChannelFuture register(Channel channel) {
    channel.pipeline().fireUserEventTriggered(Ready.EVENT);
    return channel.newSucceededFuture();
  }
}
