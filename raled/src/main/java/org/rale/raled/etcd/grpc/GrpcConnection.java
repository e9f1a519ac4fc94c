package org.rale.raled.etcd.grpc;

import io.grpc.Attributes;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import org.rale.MemoryShare;
import org.rale.raled.auth.Caller;
import org.rale.raled.io.ChannelTimers;
import org.rale.raled.limits.AnonymousConnections;
import org.rale.raled.limits.ClientLimits;
import org.rale.raled.limits.MemoryBudget;

/**
 * What one connection costs. Flow control does not bound that: a connection may have thousands of
 * calls, each with a part of a request or an answer that nobody reads. Confined to its event loop.
 */
final class GrpcConnection extends ChannelDuplexHandler {
  static final Attributes.Key<GrpcConnection> KEY = Attributes.Key.create("connection");

  /** Open calls may last for ever, so one connection must leave room for the others. */
  private static final long MAX_REQUEST_BYTES = MemoryShare.bytes() / 4 * 3;

  /** About what is kept of a stream that its client has not ended, even if its call was refused. */
  private static final long STREAM_BYTES = 4 << 10;

  final Channel channel;
  final Caller caller;
  private final MemoryBudget.Share requests;
  private final MemoryBudget.Share streams;
  private final MemoryBudget.Share answers;

  /** Whether the client has read an answer since the last check. */
  private boolean moved;

  private boolean checking;

  /**
   * @param requests for the calls of all connections, and what they have received
   * @param answers for their unread answers
   */
  GrpcConnection(Channel channel, MemoryBudget requests, MemoryBudget answers) {
    this.channel = channel;
    this.caller = Caller.of(channel);
    this.requests = requests.shareOf(channel);
    this.streams = requests.shareOf(channel);
    this.answers = answers.shareOf(channel);
  }

  /** Returns false if there is no room for {@code more} bytes, which may be negative. */
  boolean holdRequest(long more) {
    long bytes = requests.held() + more;
    return bytes <= MAX_REQUEST_BYTES && requests.hold(bytes);
  }

  /** Returns false if there is no room for an answer of this length. */
  boolean holdAnswer(long bytes) {
    boolean hasRoom = answers.holdOrExceed(answers.held() + bytes);
    checkLater();
    return hasRoom;
  }

  void releaseAnswers(long bytes) {
    moved |= bytes > 0;
    answers.hold(answers.held() - bytes);
  }

  /** The end of a call would wait behind its answers, so only closing the connection frees them. */
  private void checkLater() {
    if (!checking && answers.isShared()) {
      checking = true;
      moved = false;
      ChannelTimers.schedule(channel, ClientLimits.STALL_CHECK_MS, this::check);
    }
  }

  private void check() {
    checking = false;
    ChannelHandlerContext ctx = channel.pipeline().context(this);
    if (moved || !answers.isScarce()) {
      checkLater();
    } else if (ctx != null) {
      // Below grpc's handler, which would wait for the calls.
      ctx.close();
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ctx.fireChannelRead(message);
    Http2ConnectionHandler http2 =
        AnonymousConnections.include(channel)
            ? ctx.pipeline().get(Http2ConnectionHandler.class)
            : null;
    if (!streams.hold(http2 == null ? 0 : http2.connection().numActiveStreams() * STREAM_BYTES)) {
      ctx.close();
    }
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    streams.hold(0);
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
