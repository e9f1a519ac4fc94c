package org.rale.raled.limits;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/** Tells the machines of clients apart, so that one machine can't use up a shared resource. */
final class ClientHost {
  /** One machine may use all addresses of its IPv6 network. */
  private static final int NETWORK_BYTES = 8;

  private ClientHost() {}

  /** Returns the same key for all addresses that one machine may have. */
  static String key(@Nullable SocketAddress client) {
    if (client instanceof InetSocketAddress inet && inet.getAddress() != null) {
      byte[] address = inet.getAddress().getAddress();
      return HexFormat.of().formatHex(address, 0, Math.min(NETWORK_BYTES, address.length));
    }
    return "";
  }
}
