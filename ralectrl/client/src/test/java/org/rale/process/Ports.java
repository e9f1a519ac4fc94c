package org.rale.process;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;

/**
 * A block of ports on 127.0.0.1 that no other test run uses. A run reserves its block by listening
 * on the first port, and gives each of the others to one server.
 *
 * <p>The blocks lie below Linux's ephemeral range. Otherwise an outgoing connection could take the
 * port of a node that is restarting.
 */
public final class Ports implements AutoCloseable {
  private static final int FIRST = 20_000;
  private static final int END = 32_000;
  private static final int BLOCK = 1_000;

  /** Reserved on first use, because it is never released and each canary loads this class again. */
  private static final class Shared {
    static final Ports PORTS = new Ports();
  }

  private final ServerSocket mark = mark();
  private int last = mark.getLocalPort();

  private static ServerSocket mark() {
    for (int first = FIRST; first < END; first += BLOCK) {
      try {
        return new ServerSocket(first, 1, InetAddress.getLoopbackAddress());
      } catch (IOException e) {
        // Another run has this block.
      }
    }
    throw new IllegalStateException("all ports for tests are taken, from " + FIRST + " on");
  }

  /** Returns a port that is free for both UDP and TCP, and that no other test gets. */
  public static int free() {
    return Shared.PORTS.next();
  }

  /** Reuses the ports of stopped servers only after all others. */
  public synchronized int next() {
    int first = mark.getLocalPort();
    for (int tries = 1; tries < BLOCK; tries++) {
      last = last + 1 < first + BLOCK ? last + 1 : first + 1;
      if (isFree(last)) {
        return last;
      }
    }
    throw new IllegalStateException("all ports from " + first + " on are taken");
  }

  private static boolean isFree(int port) {
    InetAddress host = InetAddress.getLoopbackAddress();
    try (DatagramSocket udp = new DatagramSocket(port, host);
        ServerSocket tcp = new ServerSocket()) {
      tcp.bind(new InetSocketAddress(host, port));
      return udp.isBound();
    } catch (IOException e) {
      return false;
    }
  }

  @Override
  public void close() throws IOException {
    mark.close();
  }
}
