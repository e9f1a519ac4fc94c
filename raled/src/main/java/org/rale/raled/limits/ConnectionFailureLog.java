package org.rale.raled.limits;

import io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/**
 * Logs the failures of connections, at a limited rate, so that no client can fill the log. Each of
 * at most {@value #MAX_HOSTS} hosts gets one warning a minute. The hosts of members are counted
 * separately, and get one warning a minute for each reason. Any thread may call this.
 */
public final class ConnectionFailureLog {
  static final int MAX_HOSTS = 20;

  /** More than the members have reasons, unless one of them makes them up. */
  private static final int MAX_OF_MEMBERS = 100;

  private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Logger log;

  /** When each host was last warned of. */
  private final Map<String, Long> others = new HashMap<>();

  /** The same by host and reason. */
  private final Map<String, Long> members = new HashMap<>();

  public ConnectionFailureLog(Logger log) {
    this.log = log;
  }

  public void warn(SocketAddress from, String message) {
    log.atLevel(level(from)).log("{}", message);
  }

  /** Says why this node closes a connection. Call it before that, while it has an address. */
  public void closing(Channel connection, String reason, String hint) {
    SocketAddress from = connection.remoteAddress();
    if (from != null) {
      warn(from, "closed a connection from " + host(from) + ": " + reason + "; " + hint);
    }
  }

  /** The same as {@link #warn} for the host of a member. */
  public void warnOfMember(SocketAddress from, String reason, String message) {
    log.atLevel(levelOfMember(from, reason)).log("{}", message);
  }

  synchronized Level level(SocketAddress from) {
    return level(others, host(from), MAX_HOSTS);
  }

  synchronized Level levelOfMember(SocketAddress from, String reason) {
    return level(members, host(from) + " " + reason, MAX_OF_MEMBERS);
  }

  private static Level level(Map<String, Long> warned, String what, int max) {
    long now = System.nanoTime();
    warned.values().removeIf(nanos -> now - nanos > PAUSE_NANOS);
    return warned.size() >= max || warned.putIfAbsent(what, now) != null ? Level.DEBUG : Level.WARN;
  }

  /** Returns the host of this address, for the log. */
  public static String host(SocketAddress from) {
    return from instanceof InetSocketAddress address
        ? address.getAddress().getHostAddress()
        : from.toString();
  }
}
