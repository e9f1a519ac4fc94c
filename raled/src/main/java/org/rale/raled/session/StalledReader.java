package org.rale.raled.session;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import org.rale.raled.io.ChannelTimers;
import org.rale.raled.limits.ConnectionFailureLog;
import org.rale.raled.limits.MemoryPool;
import org.slf4j.LoggerFactory;

/**
 * Closes a connection whose client does not read its replies, if other clients lack the memory that
 * it holds. Every protocol stops writing when the client stops reading, so the bytes that pass this
 * handler show the client's progress.
 */
final class StalledReader extends ChannelOutboundHandlerAdapter {
  private static final ConnectionFailureLog log =
      new ConnectionFailureLog(LoggerFactory.getLogger(StalledReader.class));

  private static final int CHECK_INTERVAL_MS = 2_000;
  private static final int MIN_PROGRESS_BYTES = 64 << 10;

  private final MemoryPool.Account requests;
  private final MemoryPool.Account replies;
  private long writtenBytes;
  private boolean checking;

  StalledReader(MemoryPool.Account requests, MemoryPool.Account replies) {
    this.requests = requests;
    this.replies = replies;
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    writtenBytes += message instanceof ByteBuf bytes ? bytes.readableBytes() : 0;
    ctx.write(message, promise);
  }

  /** Begins to watch the connection if it holds shared memory, and has replies to send. */
  void watch(ChannelHandlerContext ctx) {
    if (!checking && replies.held() > 0 && (requests.isPooled() || replies.isPooled())) {
      checking = true;
      writtenBytes = 0;
      blocksOthers();
      ChannelTimers.schedule(ctx.channel(), CHECK_INTERVAL_MS, () -> check(ctx));
    }
  }

  private boolean blocksOthers() {
    boolean byRequests = requests.blocksOthers();
    return replies.blocksOthers() || byRequests;
  }

  private void check(ChannelHandlerContext ctx) {
    checking = false;
    if (writtenBytes < MIN_PROGRESS_BYTES && replies.held() > 0 && blocksOthers()) {
      close(ctx, "it does not read its replies, and other clients need the memory");
    } else {
      watch(ctx);
    }
  }

  static void close(ChannelHandlerContext ctx, String reason) {
    if (ctx.channel().isOpen()) {
      log.closing(ctx.channel(), reason, "check that client, or give raled more heap");
      // From here, the protocol's handlers can't wait for their calls to end.
      ctx.close();
    }
  }
}
