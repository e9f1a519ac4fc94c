package org.rale.pg.rules.lock;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import java.util.Arrays;
import java.util.Map;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.Policy;

/**
 * Lengthens the short lease that a read of the store gives, to cover pause_tolerance and the round
 * trip. Standbys wait as long as {@link Key#LEASE_EXTENSION} says, whatever their own settings, so
 * the primary never uses more than that key has or may come to have (P-09).
 *
 * <p>A standby's grant is never extended. A guard of any release can therefore enforce the lease,
 * and a primary without the store soon holds no more than any agent expects.
 */
public final class LeaseExtension {
  /** No lease outlasts the lock, and this is the highest ttl. */
  private static final long LONGEST_MS = 300_000;

  private static final long WRITE_AGAIN_MS = 1000;
  private static final long ROUND_TRIP_STEP_MS = 50;
  private static final long LONGEST_ROUND_TRIP_MS = 500;

  /** A lease must last for the exchange that won it and the next, each with a retransmission. */
  private static final long ROUND_TRIPS = 4;

  private final Outbox out;
  private final long[] exchangesMs = new long[8];
  private int nextExchange;
  private long roundTripMs;
  private long wantedMs;
  private long writtenAt = LONG_AGO;

  /**
   * The least that a write under way could leave in the key. An earlier agent's write may still
   * arrive too, so this is 0 until the store has confirmed one of this agent.
   */
  private long certainMs;

  LeaseExtension(Outbox out) {
    this.out = out;
  }

  /** Returns the extension that the last holder of the lock has announced. */
  public static long announcedMs(ClusterState cluster) {
    if (!cluster.has(Key.LEASE_EXTENSION)) {
      return 0;
    }
    Map<String, String> fields = Text.fields(cluster.get(Key.LEASE_EXTENSION).value());
    return Text.number(fields.getOrDefault("token", "")) == cluster.get(Key.LAST).revision()
        ? Math.clamp(Text.number(fields.getOrDefault("ms", "")), 0, LONGEST_MS)
        : 0;
  }

  /** Returns the extension that this primary may rely on. */
  long usableMs(Observation seen) {
    return Math.min(certainMs, announcedMs(seen.cluster()));
  }

  /** The quickest recent exchange shows the distance; the others also show passing load. */
  void measure(long exchangeMs) {
    exchangesMs[nextExchange] = Math.min(LONGEST_ROUND_TRIP_MS, exchangeMs);
    nextExchange = (nextExchange + 1) % exchangesMs.length;
    long quickest = Arrays.stream(exchangesMs).min().orElseThrow();
    // A read takes a third as long as a write, and must not shorten the lease that writes need.
    boolean nearer = quickest < Math.max(ROUND_TRIP_STEP_MS * 2 / 3, roundTripMs / 4);
    if (nearer || quickest >= roundTripMs + ROUND_TRIP_STEP_MS) {
      roundTripMs = quickest - quickest % ROUND_TRIP_STEP_MS;
    }
  }

  /** Chooses the extension. A shorter one applies at once, and so before it is announced. */
  void choose(Observation seen, boolean allowed) {
    long pauseMs = Math.max(0, seen.policy().pauseToleranceMs() - Policy.SHORTEST_TOLERANCE_MS);
    // A pause may begin just before a renewal, and those become rarer as the lease grows.
    wantedMs = allowed ? pauseMs + pauseMs / 10 + ROUND_TRIPS * roundTripMs : 0;
    certainMs = Math.min(certainMs, wantedMs);
  }

  /** Writes the chosen extension, unless the key has it. Only the holder of the lock may. */
  void announce(Observation seen) {
    ClusterState cluster = seen.cluster();
    long ms = wantedMs;
    boolean settled =
        ms == 0 ? !cluster.has(Key.LEASE_EXTENSION) : certainMs == ms && announcedMs(cluster) == ms;
    if (settled || cluster.has(Key.SUSPECT) || seen.since(writtenAt) < WRITE_AGAIN_MS) {
      return;
    }
    writtenAt = seen.now();
    Update update = seen.asHolder().ifUnchanged(cluster, Key.SUSPECT, Key.LEASE_EXTENSION);
    out.write(
        seen,
        ms == 0
            ? update.delete(Key.LEASE_EXTENSION)
            : update.put(Key.LEASE_EXTENSION, "version=1 token=" + seen.token() + " ms=" + ms),
        _ -> {
          certainMs = ms;
          out.debug("the short lease lasts " + (Action.ShortLease.LENGTH_MS + ms) + " ms");
        });
  }
}
