package org.rale.raled.io;

import io.netty.channel.Channel;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.ssl.SslHandler;
import java.util.concurrent.TimeUnit;

/**
 * Closes a connection whose client may still be sending.
 *
 * <p>If it were closed at once, the system would answer unread input with a TCP reset, and the
 * client would lose the last reply. So the output is ended first. Input is then read and discarded
 * for a second, and only then is the connection closed.
 */
public final class Linger {
  private static final int LINGER_MS = 1_000;

  private Linger() {}

  public static void begin(Channel channel) {
    if (channel instanceof DuplexChannel duplex) {
      SslHandler tls = channel.pipeline().get(SslHandler.class);
      if (tls == null) {
        duplex.shutdownOutput();
      } else {
        // A TLS client treats a close without close_notify as a truncation attack.
        tls.closeOutbound().addListener(_ -> duplex.shutdownOutput());
      }
      channel.config().setAutoRead(true);
      channel.eventLoop().schedule(() -> channel.close(), LINGER_MS, TimeUnit.MILLISECONDS);
    } else {
      channel.close();
    }
  }
}
