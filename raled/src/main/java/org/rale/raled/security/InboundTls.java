package org.rale.raled.security;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.ssl.SslHandler;
import java.util.List;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * TLS on an accepted connection. Nothing is read while a step of the handshake is queued, so that
 * input from unauthenticated clients does not pile up.
 */
final class InboundTls extends SslHandler {
  private static final byte ALERT_RECORD = 21;

  /** The record's type, version and length, then the alert's level and code. */
  private static final int PLAIN_ALERT_BYTES = 7;

  private final Steps steps;

  /**
   * @param thread runs the expensive steps of the handshake
   */
  InboundTls(SSLEngine engine, Executor thread) {
    this(engine, new Steps(thread));
  }

  private InboundTls(SSLEngine engine, Steps steps) {
    super(engine, /* startTls= */ false, steps);
    this.steps = steps;
    setHandshakeTimeoutMillis(Tls.HANDSHAKE_MS);
  }

  /** Used by the channel's event loop. */
  private static final class Steps implements Executor {
    private final Executor thread;
    private @Nullable Channel channel;
    private boolean waiting;

    Steps(Executor thread) {
      this.thread = thread;
    }

    @Override
    public void execute(Runnable step) {
      Channel connection = channel;
      waiting = true;
      thread.execute(() -> {
        if (connection == null || connection.isOpen()) {
          step.run();
        }
      });
    }
  }

  /** Without automatic reading, Netty reads when the handshake needs more. */
  @Override
  public void handlerAdded(ChannelHandlerContext ctx) throws Exception {
    steps.channel = ctx.channel();
    ctx.channel().config().setAutoRead(false);
    super.handlerAdded(ctx);
    handshakeFuture().addListener(_ -> ctx.channel().config().setAutoRead(true));
  }

  /** Netty passes an empty buffer when a step is done. */
  @Override
  @SuppressWarnings("ReferenceEquality") // Any empty buffer would be equal.
  public void channelRead(ChannelHandlerContext ctx, Object message) throws Exception {
    if (message == Unpooled.EMPTY_BUFFER) {
      steps.waiting = false;
    }
    super.channelRead(ctx, message);
  }

  /**
   * Keeps the code of an alert that is in plain text where Java expects it encrypted. OpenSSL sends
   * one to reject a certificate, and other clients when they give up waiting. Java's exception is
   * the same for both.
   */
  @Override
  protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out)
      throws SSLException {
    int at = in.readerIndex();
    boolean plainAlert =
        !handshakeFuture().isDone()
            && in.readableBytes() >= PLAIN_ALERT_BYTES
            && in.getByte(at) == ALERT_RECORD
            && in.getShort(at + 3) == 2;
    int code = plainAlert ? in.getUnsignedByte(at + PLAIN_ALERT_BYTES - 1) : -1;
    try {
      super.decode(ctx, in, out);
    } catch (SSLException e) {
      throw plainAlert ? new TlsFailure.PlainAlertException(code, e) : e;
    }
  }

  /** Netty would continue reading here, as it also does after each step. */
  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) throws Exception {
    if (!steps.waiting) {
      super.channelReadComplete(ctx);
    }
  }

  /**
   * Passes the end of the input on. Netty then drops undecoded bytes, so the event waits for the
   * handshake, which a whole request may follow.
   */
  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
    if (event instanceof ChannelInputShutdownEvent && !handshakeFuture().isDone()) {
      handshakeFuture()
          .addListener(
              _ -> ctx.executor().execute(() -> ctx.pipeline().fireUserEventTriggered(event)));
    } else {
      super.userEventTriggered(ctx, event);
    }
  }
}
