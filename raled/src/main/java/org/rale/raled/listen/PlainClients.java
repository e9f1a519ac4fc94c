package org.rale.raled.listen;

import io.netty.channel.Channel;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.rale.raled.limits.RecentHosts;

/** Keeps track of the clients that come over TCP without TLS. Any thread may call all methods. */
public final class PlainClients {
  /** How long a closed connection keeps {@link #count} above 0. */
  private static final Duration LINGER = Duration.ofMinutes(1);

  private final BooleanSupplier tolerated;
  private final RecentHosts served;

  /** The open connections, each with its client if it is served. */
  private final Map<Channel, Optional<SocketAddress>> open = new ConcurrentHashMap<>();

  /**
   * @param tolerated whether TLS is on together with {@code allow_plain}
   */
  PlainClients(BooleanSupplier tolerated, LongSupplier nanoClock) {
    this.tolerated = tolerated;
    this.served = new RecentHosts(nanoClock);
  }

  void add(Channel channel, boolean refused) {
    open.put(channel, refused ? Optional.empty() : Optional.ofNullable(channel.remoteAddress()));
    channel
        .closeFuture()
        .addListener(_ -> {
          open.getOrDefault(channel, Optional.empty()).ifPresent(served::add);
          open.remove(channel);
        });
  }

  /**
   * The number of open connections. With {@code allow_plain} it is at least 1 for a minute after a
   * client was served, because operators remove that setting when they read 0.
   */
  public int count() {
    return Math.max(open.size(), tolerated.getAsBoolean() && served.anyWithin(LINGER) ? 1 : 0);
  }

  /**
   * The hosts that are being served, or were in the last hour; see {@link RecentHosts#describe}.
   */
  public String hosts() {
    open.values().forEach(client -> client.ifPresent(served::add));
    return served.describe();
  }
}
