package org.rale.sim;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.rale.bytes.Bytes;
import org.rale.dstore.HistoryLimits;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Adds WATCH and WAIT clients to about one run in seven. They have a separate random stream, so
 * they don't affect the other runs.
 */
final class Watchers {
  private static final long SALT = 0x7761_7463_6865_7273L;
  private static final List<String> PREFIXES = List.of("", "k", "k1", "pair", "held", "none");

  /** Enough for two or three replies. */
  private static final long FEW_BYTES = 1_500;

  private final long readBytesATurn;
  private final List<MirroringClient> mirrors = new ArrayList<>();
  private final List<Waiter> waiters = new ArrayList<>();
  private final QuietKeys quietKeys;

  /** A client that sends WAIT for various keys. */
  private static final class Waiter {
    private final World world;
    private final Dice dice;
    private final RetryingClient caller;
    private final Map<String, Long> known = new HashMap<>();
    private boolean ending;
    private boolean idle = true;

    Waiter(World world, Dice dice) {
      this.world = world;
      this.dice = dice;
      this.caller = new RetryingClient(world, dice);
    }

    void begin() {
      idle = true;
      world.schedule.after(dice.between(0, 50_000), this::next);
    }

    private void next() {
      if (ending) {
        return;
      }
      idle = false;
      String key = dice.chance(0.3) ? "held1-" + dice.below(4) : "k" + dice.below(6);
      long revision = dice.chance(0.3) ? 0 : known.getOrDefault(key, 0L);
      caller.call(
          new Request.Wait(Bytes.utf8(key), revision),
          (response, sent) -> {
            if (response instanceof Response.Value value) {
              known.put(key, value.revision());
            }
            begin();
          });
    }
  }

  Watchers(long seed, World world) {
    Dice dice = new Dice(seed ^ SALT);
    boolean some = dice.chance(0.15);
    // A reply gets a sixteenth of this budget, so a small one limits it to a single revision.
    readBytesATurn = some ? dice.pick(List.of(FEW_BYTES, 8_000L, 60_000L)) : FEW_BYTES;
    if (some) {
      for (int i = 1 + dice.below(4); i > 0; i--) {
        mirrors.add(new MirroringClient(world, dice.split(), dice.pick(PREFIXES)));
      }
      for (int i = dice.below(4); i > 0; i--) {
        waiters.add(new Waiter(world, dice.split()));
      }
    }
    quietKeys = new QuietKeys(world, dice.split());
  }

  /** What a node remembers of past changes, in this run. */
  HistoryLimits historyLimits() {
    return quietKeys.limits();
  }

  /** The bytes of read replies that a node may produce per turn, in this run. */
  long readBytesATurn() {
    return readBytesATurn;
  }

  void begin() {
    mirrors.forEach(MirroringClient::begin);
    waiters.forEach(Waiter::begin);
    quietKeys.begin();
  }

  void end() {
    mirrors.forEach(MirroringClient::end);
    waiters.forEach(waiter -> waiter.ending = true);
    quietKeys.end();
  }

  boolean isIdle() {
    return mirrors.stream().allMatch(MirroringClient::isIdle)
        && waiters.stream().allMatch(waiter -> waiter.idle)
        && quietKeys.isIdle();
  }

  /** After the faults, the watchers must receive all changes up to the revision. */
  void catchUp(long revision) {
    mirrors.forEach(mirror -> mirror.catchUp(revision));
  }

  /** A progress counter that rises as the watchers catch up. */
  long told() {
    return mirrors.stream().mapToLong(MirroringClient::told).sum();
  }

  boolean haveCaughtUp() {
    return mirrors.stream().allMatch(MirroringClient::hasCaughtUp);
  }
}
