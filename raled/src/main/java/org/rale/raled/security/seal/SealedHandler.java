package org.rale.raled.security.seal;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.ByteToMessageCodec;
import io.netty.util.AttributeKey;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.raled.io.ChannelTimers;

/**
 * A sealed channel in a pipeline: first the handshake, then frames. Writes are held until the
 * handshake is over. If the connection is {@link SealKeys#isBound bound} to its TLS, there are no
 * frames, and the handler leaves the pipeline.
 *
 * <p>After the handshake, {@link #SESSION} is set. If the other side violates the protocol, a
 * {@link SealException} is fired and the connection closed.
 */
public final class SealedHandler extends ByteToMessageCodec<ByteBuf> {
  /** The session keys. Null on a channel without a handshake. */
  public static final AttributeKey<SealKeys> SESSION =
      AttributeKey.valueOf(SealedHandler.class, "session");

  /** How long a handshake may take, in milliseconds. It includes that of TLS below it. */
  private static final int TIMEOUT_MS = 30_000;

  private record Waiting(ByteBuf message, ChannelPromise promise) {}

  private final SealHandshake handshake;

  /** Runs the expensive steps; null if the channel's own thread does. */
  private final @Nullable Executor steps;

  private final Queue<Waiting> waiting = new ArrayDeque<>();
  private @Nullable Frames frames;
  private boolean begun;
  private boolean failed;

  /** Holds one frame each, as long as the longest one so far. */
  private byte[] frame = {};

  private byte[] content = {};

  /** Whether another thread is still computing the answer to the last message. */
  private boolean computing;

  private SealedHandler(SealHandshake handshake, @Nullable Executor steps) {
    this.handshake = handshake;
    this.steps = steps;
  }

  /** Whether a connection that begins with this byte is a sealed channel. */
  public static boolean begins(byte first) {
    return first == SealHandshake.FIRST_BYTE;
  }

  /**
   * @param secrets at least one
   * @param binding is asked once the other side has answered; see {@link #accepting}
   */
  public static SealedHandler dialling(Secrets secrets, Supplier<Bytes> binding) {
    return new SealedHandler(new DialerHandshake(secrets, binding), null);
  }

  /**
   * @param secrets if there are none, the other side is told so and refused
   * @param binding 32 bytes that name the TLS around this channel, or none
   * @param steps runs the expensive steps of the handshake
   */
  public static SealedHandler accepting(Secrets secrets, Bytes binding, Executor steps) {
    return new SealedHandler(new AcceptorHandshake(secrets, binding), steps);
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    if (ctx.channel().isActive()) {
      begin(ctx);
    }
  }

  @Override
  public void channelActive(ChannelHandlerContext ctx) throws Exception {
    begin(ctx);
    super.channelActive(ctx);
  }

  private void begin(ChannelHandlerContext ctx) {
    if (begun) {
      return;
    }
    begun = true;
    byte[] first = handshake.begin();
    if (first.length > 0) {
      ctx.writeAndFlush(Unpooled.wrappedBuffer(first));
    }
    ChannelTimers.schedule(
        ctx.channel(),
        TIMEOUT_MS,
        () -> {
          if (ctx.channel().attr(SESSION).get() == null) {
            fail(ctx, SealException.timeout("it did not finish the handshake in time"));
          }
        });
  }

  @Override
  protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
    if (failed) {
      in.skipBytes(in.readableBytes());
      return;
    }
    try {
      Frames open = frames;
      if (open == null) {
        shakeHands(ctx, in);
      } else {
        readFrame(ctx, open, in, out);
      }
    } catch (SealException e) {
      in.skipBytes(in.readableBytes());
      fail(ctx, e);
    }
  }

  private void shakeHands(ChannelHandlerContext ctx, ByteBuf in) throws SealException {
    if (computing) {
      throw new SealException("it sent a handshake message out of turn");
    }
    int wanted = handshake.wanted(in.getByte(in.readerIndex()));
    if (in.readableBytes() < wanted) {
      return;
    }
    byte[] message = new byte[wanted];
    in.readBytes(message);
    Executor thread = steps;
    if (thread == null) {
      answer(ctx, handshake.take(message));
    } else {
      computing = true;
      thread.execute(() -> compute(ctx, message));
    }
  }

  /** Runs off the channel's event loop. */
  private void compute(ChannelHandlerContext ctx, byte[] message) {
    if (!ctx.channel().isOpen()) {
      return;
    }
    try {
      SealHandshake.Step step = handshake.take(message);
      runInLoop(ctx, () -> answer(ctx, step));
    } catch (SealException | RuntimeException e) {
      runInLoop(ctx, () -> fail(ctx, e));
    }
  }

  private void runInLoop(ChannelHandlerContext ctx, Runnable next) {
    try {
      ctx.executor()
          .execute(() -> {
            computing = false;
            if (!failed && ctx.channel().isActive()) {
              next.run();
            }
          });
    } catch (RejectedExecutionException _) {
      // The node ends, and its connections with it.
    }
  }

  private void answer(ChannelHandlerContext ctx, SealHandshake.Step step) {
    if (step.answer().length() > 0) {
      ctx.writeAndFlush(Unpooled.wrappedBuffer(step.answer().toByteArray()));
    }
    SealException refusal = step.refusal();
    SealKeys session = step.session();
    if (refusal != null) {
      fail(ctx, refusal);
    } else if (session != null) {
      ctx.channel().attr(SESSION).set(session);
      if (session.isBound()) {
        leave(ctx);
      } else {
        beginFrames(ctx, session);
      }
      ctx.flush();
    }
  }

  /** Netty passes on the bytes that have arrived after the handshake. */
  private void leave(ChannelHandlerContext ctx) {
    while (!waiting.isEmpty()) {
      Waiting next = waiting.remove();
      ctx.write(next.message(), next.promise());
    }
    if (!ctx.isRemoved()) {
      ctx.pipeline().remove(this);
    }
  }

  private void beginFrames(ChannelHandlerContext ctx, SealKeys session) {
    frames = new Frames(session);
    while (!waiting.isEmpty()) {
      Waiting next = waiting.remove();
      ByteBuf sealed = ctx.alloc().ioBuffer();
      encode(ctx, next.message(), sealed);
      next.message().release();
      ctx.write(sealed, next.promise());
    }
  }

  private void readFrame(ChannelHandlerContext ctx, Frames open, ByteBuf in, List<Object> out)
      throws SealException {
    if (in.readableBytes() < Frames.LENGTH_BYTES) {
      return;
    }
    int length = Frames.contentBytes(in.getUnsignedShort(in.readerIndex()));
    if (in.readableBytes() < length + Frames.EXTRA_BYTES) {
      return;
    }
    ensureCapacity(length);
    in.skipBytes(Frames.LENGTH_BYTES).readBytes(frame, 0, length + AesGcm.TAG_BYTES);
    open.open(frame, length, content);
    out.add(ctx.alloc().buffer(length).writeBytes(content, 0, length));
  }

  private void ensureCapacity(int length) {
    if (content.length < length) {
      content = new byte[length];
      frame = new byte[length + Frames.EXTRA_BYTES];
    }
  }

  private void fail(ChannelHandlerContext ctx, Exception reason) {
    failed = true;
    ctx.fireExceptionCaught(reason);
    // Close after the refusal, if there is one, has been sent.
    ctx.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise)
      throws Exception {
    if (frames != null) {
      super.write(ctx, message, promise);
    } else {
      waiting.add(new Waiting((ByteBuf) message, promise));
    }
  }

  @Override
  protected void encode(ChannelHandlerContext ctx, ByteBuf message, ByteBuf out) {
    Frames open = frames;
    if (open == null) {
      throw new IllegalStateException("nothing is sent before the handshake is over");
    }
    int frameCount = message.readableBytes() / Frames.MAX_CONTENT_BYTES + 1;
    out.ensureWritable(message.readableBytes() + frameCount * Frames.EXTRA_BYTES);
    while (message.isReadable()) {
      int length = Math.min(message.readableBytes(), Frames.MAX_CONTENT_BYTES);
      ensureCapacity(length);
      message.readBytes(content, 0, length);
      open.seal(content, 0, length, frame);
      out.writeBytes(frame, 0, length + Frames.EXTRA_BYTES);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) throws Exception {
    while (!waiting.isEmpty()) {
      Waiting next = waiting.remove();
      next.message().release();
      next.promise().tryFailure(new ClosedChannelException());
    }
    super.channelInactive(ctx);
  }
}
