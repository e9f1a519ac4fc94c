package org.rale.raled.security;

import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.rale.settings.IpNetwork;

/** Connections without a socket, which appear to come from any address. */
public final class TestConnections {
  /** The address at which the connections arrive. */
  public static final String OWN_ADDRESS = "192.0.2.200";

  private TestConnections() {}

  public static Channel from(String address) {
    return new EmbeddedChannel() {
      @Override
      protected SocketAddress remoteAddress0() {
        return socketAddress(address);
      }

      @Override
      protected SocketAddress localAddress0() {
        return socketAddress(OWN_ADDRESS);
      }
    };
  }

  private static SocketAddress socketAddress(String address) {
    return new InetSocketAddress(IpNetwork.parseAddress(address).orElseThrow(), 7401);
  }
}
