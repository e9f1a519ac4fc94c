package org.rale.raled.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpObjectAggregator;
import org.rale.raled.io.ChannelTimers;
import org.rale.raled.limits.ClientLimits;
import org.rale.raled.limits.MemoryPool;

/**
 * Watches over a request until it is complete. The connection is closed if the request stalls, and
 * after a refusal if there is no memory for it. Between two requests, a connection may be silent
 * for any time and costs nothing.
 */
final class PartialRequest extends ChannelInboundHandlerAdapter {
  /** The event that tells the later handlers of a request without memory. No input follows it. */
  static final Object NO_MEMORY = new Object();

  private final MemoryPool.Account memory;

  /** The bytes of all requests that are not answered, and of the incomplete one among them. */
  private long heldBytes;

  private long bytes;
  private boolean moved;
  private boolean scheduled;
  private boolean refused;

  PartialRequest(MemoryPool.Account memory) {
    this.memory = memory;
  }

  /** Called when the request is complete. */
  void completed() {
    bytes = 0;
  }

  /** Called when all complete requests are answered. Until then they take memory. */
  void answered() {
    memory.add(bytes - heldBytes);
    heldBytes = bytes;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ByteBuf part = (ByteBuf) message;
    if (refused) {
      part.release();
      return;
    }
    if (!memory.tryAdd(part.readableBytes())) {
      part.release();
      refuse(ctx);
      return;
    }
    bytes += part.readableBytes();
    moved = true;
    heldBytes += part.readableBytes();
    ctx.fireChannelRead(part);
    if (bytes > 0 && !scheduled) {
      schedule(ctx);
    }
  }

  /** Releases the memory at once, so that other long requests can be completed. */
  private void refuse(ChannelHandlerContext ctx) {
    refused = true;
    ctx.pipeline().remove(HttpObjectAggregator.class);
    memory.add(-bytes);
    heldBytes -= bytes;
    bytes = 0;
    ctx.fireUserEventTriggered(NO_MEMORY);
  }

  private void schedule(ChannelHandlerContext ctx) {
    scheduled = true;
    moved = false;
    ChannelTimers.schedule(ctx.channel(), ClientLimits.STALL_CHECK_MS, () -> check(ctx));
  }

  private void check(ChannelHandlerContext ctx) {
    scheduled = false;
    if (bytes == 0) {
      return;
    }
    if (moved) {
      schedule(ctx);
    } else {
      ctx.close();
    }
  }
}
