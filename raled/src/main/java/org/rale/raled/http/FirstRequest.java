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

  private final HttpPort.Protocol http1;
  private final HttpPort.Protocol http2;
  private final ByteBuf received;
  private boolean decided;

  /**
   * @param received an empty buffer of its own
   */
  FirstRequest(HttpPort.Protocol http1, HttpPort.Protocol http2, ByteBuf received) {
    this.http1 = http1;
    this.http2 = http2;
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
    (same == HTTP_2.length ? http2 : http1).accept(ctx.channel(), received);
    // A malformed request closes the connection, which empties the pipeline.
    if (!ctx.isRemoved()) {
      ctx.pipeline().remove(this);
    }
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
