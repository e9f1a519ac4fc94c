package org.rale.raled.text;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.protocol.Pieces;
import org.rale.raled.io.GuardedLoop;
import org.rale.raled.limits.ClientLimits;
import org.rale.raled.limits.MemoryPool;

/**
 * Writes the replies to one client. It collects short replies in one buffer, and renders long ones
 * only as fast as the client reads. Confined to the connection's event loop.
 */
final class ReplyWriter {
  /**
   * A buffer of this size is sent at once, so that the client can work on the first replies of a
   * burst while the rest is rendered.
   */
  static final int BUFFER_BYTES = 24 << 10;

  private final ChannelHandlerContext ctx;
  private final MemoryPool.Account memory;
  private final Runnable resume;
  private @Nullable ByteBuf buffer;
  private long startedWrites;
  private long completedWrites;
  private long bytesSinceFlush;
  private boolean paused;
  private @Nullable ChannelFuture lastWrite;

  /**
   * @param resume called in a later round of the event loop, when a pause has ended
   */
  ReplyWriter(ChannelHandlerContext ctx, MemoryPool.Account memory, Runnable resume) {
    this.ctx = ctx;
    this.memory = memory;
    this.resume = resume;
  }

  /** Whether more replies may be written, and so more lines be read. */
  boolean hasRoom() {
    return !paused;
  }

  /** Whether there are replies that the client has not read. */
  boolean hasUnreadReplies() {
    return completedWrites < startedWrites;
  }

  /** The number of completed writes, which rises as long as the client reads. */
  long completedWrites() {
    return completedWrites;
  }

  /**
   * Writes the replies that have arrived, as long as there is room. Returns whether it ended any.
   */
  boolean write(ReplyQueue replies) {
    boolean any = false;
    for (Pieces reply = replies.oldest(); reply != null && !paused; reply = replies.oldest()) {
      ByteBuf out = buffer == null ? ctx.alloc().ioBuffer(1024) : buffer;
      buffer = out;
      byte[] piece = reply.next();
      if (piece == null) {
        out.writeByte('\n');
        replies.remove();
        any = true;
      } else {
        out.writeBytes(piece);
      }
      if (out.readableBytes() >= BUFFER_BYTES) {
        send();
      }
    }
    return any;
  }

  /** Sends the rest of what was written. */
  void flush() {
    send();
    bytesSinceFlush = 0;
  }

  private void send() {
    ByteBuf bytes = buffer;
    if (bytes == null) {
      return;
    }
    buffer = null;
    int size = bytes.readableBytes();
    memory.add(size);
    startedWrites++;
    ChannelFuture write = ctx.writeAndFlush(bytes);
    lastWrite = write;
    write.addListener(_ -> {
      completedWrites++;
      memory.add(-size);
    });
    bytesSinceFlush += size;
    // A client that reads long replies quickly must not keep the event loop to itself either.
    if (bytesSinceFlush >= ClientLimits.MAX_UNREAD_BYTES
        || !ctx.channel().isWritable()
        || (hasUnreadReplies() && memory.isExhausted())) {
      paused = true;
      write.addListener(
          _ -> new GuardedLoop(ctx.channel().eventLoop()).executeNextRound(this::endPause));
    }
  }

  private void endPause() {
    paused = false;
    resume.run();
  }

  /** Calls {@code then} once the last reply was sent. */
  void whenWritten(Consumer<Channel> then) {
    ChannelFuture write = lastWrite;
    if (write == null) {
      then.accept(ctx.channel());
    } else {
      write.addListener(_ -> then.accept(ctx.channel()));
    }
  }
}
