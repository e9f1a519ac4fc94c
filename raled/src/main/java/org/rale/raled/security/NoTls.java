package org.rale.raled.security;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import javax.net.ssl.SSLException;

/**
 * Replaces the TLS handler while TLS is off. It sends the alert handshake_failure, so that the
 * other side need not wait for its timeout, and fires an {@link OffException}.
 */
final class NoTls extends ChannelInboundHandlerAdapter {
  private static final byte[] HANDSHAKE_FAILURE = {0x15, 3, 3, 0, 2, 2, 40};

  private boolean answered;

  /** The other side has tried TLS, which is off here. */
  static final class OffException extends SSLException {
    OffException() {
      super(
          "it uses TLS, which is disabled here: set enable_tls = true, or have it connect without"
              + " TLS");
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ReferenceCountUtil.release(message);
    if (!answered) {
      answered = true;
      ctx.writeAndFlush(Unpooled.wrappedBuffer(HANDSHAKE_FAILURE));
      ctx.fireExceptionCaught(new OffException());
    }
  }
}
