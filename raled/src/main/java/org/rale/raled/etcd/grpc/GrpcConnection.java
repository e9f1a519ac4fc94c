package org.rale.raled.etcd.grpc;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import org.rale.raled.limits.MemoryPool;
import org.rale.raled.session.ClientSession;

/** Bounds the parts of a connection that flow control does not. Confined to its event loop. */
final class GrpcConnection extends ChannelDuplexHandler {
  /**
   * The approximate memory of a stream that its client has not ended, even if its call was refused.
   */
  private static final long STREAM_BYTES = 4 << 10;

  /** Input is decoded in slices of this length, which hold a few dozen short calls at most. */
  private static final int SLICE_BYTES = 4 << 10;

  /** After this time in one round of the event loop, the rest of the input waits for the next. */
  private static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(8);

  /** The same while calls of this connection are waiting anyway. */
  private static final long BACKLOGGED_TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final Deque<ByteBuf> input = new ArrayDeque<>();
  private final ClientSession session;
  private final Channel channel;
  private long streamBytes;
  private long turnNanos;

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
    input.add((ByteBuf) message);
    if (input.size() == 1) {
      decode(ctx);
    }
  }

  /** grpc starts every call that it decodes, and that takes far longer than reading it. */
  private void decode(ChannelHandlerContext ctx) {
    long began = System.nanoTime() - turnNanos;
    while (!input.isEmpty()
        && turnNanos < (session.isBacklogged() ? BACKLOGGED_TURN_NANOS : TURN_NANOS)) {
      ByteBuf bytes = input.element();
      ctx.fireChannelRead(
          bytes.readableBytes() > SLICE_BYTES
              ? bytes.readRetainedSlice(SLICE_BYTES)
              : input.remove());
      turnNanos = System.nanoTime() - began;
    }
    if (!input.isEmpty()) {
      session.loop().executeNextRound(() -> resume(ctx));
    }
    channel.config().setAutoRead(mayRead());
    countStreams(ctx);
  }

  private void resume(ChannelHandlerContext ctx) {
    if (!ctx.isRemoved()) {
      turnNanos = 0;
      decode(ctx);
      channelReadComplete(ctx);
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    turnNanos = 0;
    ctx.fireChannelReadComplete();
  }

  /** Headers and refusals are not under flow control, so a client that reads none gets no more. */
  private boolean mayRead() {
    return input.isEmpty() && channel.isWritable();
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    input.forEach(ByteBuf::release);
    input.clear();
  }

  private void countStreams(ChannelHandlerContext ctx) {
    Http2ConnectionHandler http2 =
        session.isAnonymous() ? ctx.pipeline().get(Http2ConnectionHandler.class) : null;
    long bytes = http2 == null ? 0 : http2.connection().numActiveStreams() * STREAM_BYTES;
    if (session.requestMemory().tryAdd(bytes - streamBytes)) {
      streamBytes = bytes;
    } else {
      ctx.close();
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext ctx) {
    channel.config().setAutoRead(mayRead());
    ctx.fireChannelWritabilityChanged();
  }

  @Override
  public void read(ChannelHandlerContext ctx) {
    if (mayRead()) {
      ctx.read();
    }
  }
}
