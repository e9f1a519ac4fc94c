package org.rale.sim;

import java.util.ArrayList;
import java.util.List;
import org.rale.history.History;

/**
 * Adds clients that use transactions and leases to half of the runs. They have a separate random
 * stream, so they don't affect the other runs.
 */
final class TransactionWorkload {
  private static final long SALT = 0x7472_616e_7361_6374L;

  private static final int PAIRS = 2;

  /**
   * The lowest seed of runs with {@link RangeClient}s. Known bugs are found with lower seeds, whose
   * runs stay as they are.
   */
  static final long RANGES_FROM = 50_000_000;

  private final World world;
  private final History history;
  private final Dice dice;
  private final List<PairClient> pairs = new ArrayList<>();
  private final List<LeaseHolder> holders = new ArrayList<>();
  private final List<RangeClient> ranges = new ArrayList<>();

  TransactionWorkload(long seed, World world, History history) {
    this.world = world;
    this.history = history;
    this.dice = new Dice(seed ^ SALT);
    if (dice.chance(0.5)) {
      for (int id = 1 + dice.below(3); id > 0; id--) {
        pairs.add(new PairClient(100 + id, world, history, dice.split()));
      }
      for (int id = 1 + dice.below(4); id > 0; id--) {
        holders.add(new LeaseHolder(id, world, dice.split()));
      }
    }
    if (seed >= RANGES_FROM && dice.chance(0.5)) {
      for (int id = 1 + dice.below(3); id > 0; id--) {
        ranges.add(new RangeClient(id, world, dice.split()));
      }
    }
  }

  void begin() {
    pairs.forEach(PairClient::begin);
    holders.forEach(LeaseHolder::begin);
    ranges.forEach(RangeClient::begin);
  }

  /** Stops new requests and lease renewals. */
  void end() {
    pairs.forEach(PairClient::end);
    holders.forEach(LeaseHolder::end);
    ranges.forEach(RangeClient::end);
  }

  boolean isIdle() {
    return pairs.stream().allMatch(PairClient::isIdle)
        && holders.stream().allMatch(LeaseHolder::isIdle)
        && ranges.stream().allMatch(RangeClient::isIdle);
  }

  /** The number of final reads. */
  int looks() {
    return pairs.isEmpty() ? 0 : PAIRS;
  }

  void lookAtAll() {
    for (int i = 0; i < looks(); i++) {
      PairClient.lookAt("pair" + i, world, dice, history);
    }
  }
}
