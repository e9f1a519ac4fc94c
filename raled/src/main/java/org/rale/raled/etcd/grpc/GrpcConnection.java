package org.rale.raled.etcd.grpc;

import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import org.rale.raled.limits.MemoryPool;
import org.rale.raled.session.ClientSession;

/** Bounds the parts of a connection that flow control does not. Confined to its event loop. */
final class GrpcConnection extends ChannelDuplexHandler {
  /**
   * The approximate memory of a stream that its client has not ended, even if its call was refused.
   */
  private static final long STREAM_BYTES = 4 << 10;

  private final ClientSession session;
  private final Channel channel;
  private long streamBytes;

  GrpcConnection(ClientSession session) {
    this.session = session;
    this.channel = session.channel();
  }

  /**
   * Adds to the memory for requests, and returns false if there is no room. Calls may stay open for
   * ever, so one connection must leave room for the others.
   */
  static boolean holdRequest(ClientSession session, long bytes) {
    MemoryPool.Account memory = session.requestMemory();
    return (bytes <= 0 || memory.held() + bytes <= memory.maxLastingBytes())
        && memory.tryAdd(bytes);
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ctx.fireChannelRead(message);
    Http2ConnectionHandler http2 =
        session.isAnonymous() ? ctx.pipeline().get(Http2ConnectionHandler.class) : null;
    long bytes = http2 == null ? 0 : http2.connection().numActiveStreams() * STREAM_BYTES;
    if (session.requestMemory().tryAdd(bytes - streamBytes)) {
      streamBytes = bytes;
    } else {
      ctx.close();
    }
  }

  /** Headers and refusals are not under flow control, so a client that reads none gets no more. */
  @Override
  public void channelWritabilityChanged(ChannelHandlerContext ctx) {
    channel.config().setAutoRead(channel.isWritable());
    ctx.fireChannelWritabilityChanged();
  }

  @Override
  public void read(ChannelHandlerContext ctx) {
    if (channel.isWritable()) {
      ctx.read();
    }
  }
}
