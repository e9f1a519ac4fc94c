package org.rale.raled.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import org.rale.raled.io.ChannelTimers;
import org.rale.raled.io.FatalErrors;

/**
 * Detects the version of HTTP by a connection's first bytes, and then removes itself. Everything
 * that is not HTTP/2 counts as HTTP/1.1, whose decoder refuses any other protocol.
 */
final class FirstRequest extends ChannelInboundHandlerAdapter {
  /** How HTTP/2 begins. No method of HTTP/1.1 does. */
  private static final byte[] HTTP_2 = {'P', 'R', 'I'};

  private static final int TIMEOUT_MS = 30_000;

  /** Gets the connection, with the input so far and a pipeline without this handler. */
  interface Decision {
    void http2(ChannelHandlerContext ctx, ByteBuf received);

    void http1(ChannelHandlerContext ctx, ByteBuf received);
  }

  private final Decision decision;
  private final ByteBuf received;
  private boolean decided;

  /**
   * @param received an empty buffer of its own
   */
  FirstRequest(Decision decision, ByteBuf received) {
    this.decision = decision;
    this.received = received;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    ChannelTimers.schedule(
        ctx.channel(),
        TIMEOUT_MS,
        () -> {
          if (!decided) {
            ctx.close();
          }
        });
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    received.writeBytes(bytes);
    bytes.release();
    int length = Math.min(HTTP_2.length, received.readableBytes());
    int same = 0;
    while (same < length && received.getByte(same) == HTTP_2[same]) {
      same++;
    }
    if (same == length && length < HTTP_2.length) {
      return;
    }
    decided = true;
    if (same == HTTP_2.length) {
      decision.http2(ctx, received);
    } else {
      decision.http1(ctx, received);
    }
    ctx.pipeline().remove(this);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    if (!decided) {
      decided = true;
      received.release();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    FatalErrors.endConnection(ctx, cause);
  }
}
