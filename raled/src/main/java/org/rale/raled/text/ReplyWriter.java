package org.rale.raled.text;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.raled.limits.MemoryBudget;

/**
 * Writes the replies to one client: it collects short ones in one buffer, and splits long ones, so
 * that it can be seen whether a slow client reads at all. Confined to the connection's event loop.
 */
final class ReplyWriter {
  /** A buffer is passed to the channel when it has reached this size. */
  static final int PIECE_BYTES = 64 << 10;

  /** So much of a burst of replies is sent before the rest is rendered. */
  private static final int FIRST_PART_BYTES = 24 << 10;

  /** How long to wait before asking again for memory that other clients hold, in milliseconds. */
  private static final long RETRY_MS = 50;

  private final ChannelHandlerContext ctx;
  private final MemoryBudget.Share share;
  private @Nullable ByteBuf pending;
  private boolean needsMemory;
  private boolean retryScheduled;
  private boolean unflushed;
  private boolean firstPartSent;
  private long startedWrites;
  private long completedWrites;
  private @Nullable ChannelFuture lastWrite;

  ReplyWriter(ChannelHandlerContext ctx, MemoryBudget.Share share) {
    this.ctx = ctx;
    this.share = share;
  }

  /** Whether the client reads its replies fast enough to let it send more requests. */
  boolean hasRoom() {
    return ctx.channel().isWritable() && !needsMemory;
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
   * Writes the available answers, oldest first, as long as there is room. Returns whether it wrote
   * any.
   */
  boolean write(ReplyQueue replies) {
    boolean any = false;
    needsMemory = false;
    while (ctx.channel().isWritable()) {
      byte[] reply = replies.peek();
      if (reply == null) {
        break;
      }
      if (!share.holdOrExceed(share.held() + reply.length + 1)) {
        needsMemory = true;
        break;
      }
      replies.remove();
      append(reply);
      any = true;
      sendFirstPart();
    }
    return any;
  }

  /** Lets the client work on the first replies of a burst, instead of waiting for the last. */
  private void sendFirstPart() {
    if (!firstPartSent && pending != null && pending.readableBytes() >= FIRST_PART_BYTES) {
      firstPartSent = true;
      writePending();
      ctx.flush();
    }
  }

  private void append(byte[] reply) {
    if (reply.length >= PIECE_BYTES) {
      writePending();
      for (int at = 0; at < reply.length; at += PIECE_BYTES) {
        writeBuffer(Unpooled.wrappedBuffer(reply, at, Math.min(PIECE_BYTES, reply.length - at)));
      }
    }
    ByteBuf buffer = pending;
    if (buffer == null) {
      buffer = ctx.alloc().ioBuffer(1024);
      pending = buffer;
    }
    if (reply.length < PIECE_BYTES) {
      buffer.writeBytes(reply);
    }
    buffer.writeByte('\n');
    if (buffer.readableBytes() >= PIECE_BYTES) {
      writePending();
    }
  }

  /**
   * Sends what was written.
   *
   * @param again is called later if there was not enough memory
   */
  void flush(Runnable again) {
    writePending();
    firstPartSent = false;
    if (unflushed) {
      unflushed = false;
      ctx.flush();
    }
    if (needsMemory && !retryScheduled) {
      retryScheduled = true;
      ctx.executor()
          .schedule(
              () -> {
                retryScheduled = false;
                again.run();
              },
              RETRY_MS,
              TimeUnit.MILLISECONDS);
    }
  }

  /** Calls {@code then} once the last reply was sent. */
  void whenWritten(Consumer<Channel> then) {
    ChannelFuture write = lastWrite;
    if (write == null) {
      then.accept(ctx.channel());
    } else {
      write.addListener(done -> then.accept(ctx.channel()));
    }
  }

  private void writePending() {
    ByteBuf buffer = pending;
    pending = null;
    if (buffer != null) {
      writeBuffer(buffer);
    }
  }

  private void writeBuffer(ByteBuf bytes) {
    int size = bytes.readableBytes();
    startedWrites++;
    unflushed = true;
    ChannelFuture write = ctx.write(bytes);
    write.addListener(
        done -> {
          completedWrites++;
          share.hold(share.held() - size);
        });
    lastWrite = write;
  }
}
