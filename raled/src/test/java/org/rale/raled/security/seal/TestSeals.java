package org.rale.raled.security.seal;

import io.netty.channel.Channel;

/** Stands in for the handshake of the shared secret. */
public final class TestSeals {
  private TestSeals() {}

  /** Marks the connection as one whose other side has proved the secret. */
  public static Channel sealed(Channel connection) {
    connection
        .attr(SealedHandler.SESSION)
        .set(new SealKeys(new byte[32], new byte[32], /* dialled= */ false, /* bound= */ false));
    return connection;
  }
}
