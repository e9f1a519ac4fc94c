package org.rale.raled.limits;

import java.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * The hosts whose clients have recently done without a protection, such as TLS. A count of open
 * connections would miss the short ones. Any thread may call all methods.
 */
public final class RecentHosts {
  private static final int MAX_HOSTS = 8;
  private static final long MEMORY_NANOS = TimeUnit.HOURS.toNanos(1);

  private final LongSupplier nanoClock;

  /** When each host was last seen, the latest last. */
  private final SequencedMap<String, Long> seen = new LinkedHashMap<>();

  public RecentHosts(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /** Takes note of a client. */
  public synchronized void add(SocketAddress client) {
    String host = ConnectionFailureLog.host(client);
    seen.putLast(host, nanoClock.getAsLong());
    if (seen.size() > MAX_HOSTS) {
      seen.pollFirstEntry();
    }
  }

  /** Forgets the hosts whose addresses match. */
  public synchronized void forget(Predicate<String> host) {
    seen.keySet().removeIf(host);
  }

  /** Whether a client was seen within this time. */
  public synchronized boolean anyWithin(Duration time) {
    long now = nanoClock.getAsLong();
    return seen.values().stream().anyMatch(nanos -> now - nanos <= time.toNanos());
  }

  /**
   * The latest hosts of the last hour, as in {@code 10.0.0.5 (3 s ago); 10.0.0.6 (70 s ago)}; empty
   * if there are none.
   */
  public synchronized String describe() {
    long now = nanoClock.getAsLong();
    seen.values().removeIf(nanos -> now - nanos > MEMORY_NANOS);
    List<String> hosts = new ArrayList<>();
    seen.forEach((host, nanos) ->
        hosts.addFirst(host + " (" + TimeUnit.NANOSECONDS.toSeconds(now - nanos) + " s ago)"));
    return String.join("; ", hosts);
  }
}
