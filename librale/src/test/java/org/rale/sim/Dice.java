package org.rale.sim;

import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/** A source of randomness, determined by one seed. */
public final class Dice {
  private final SplittableRandom random;

  public Dice(long seed) {
    this(new SplittableRandom(seed));
  }

  private Dice(SplittableRandom random) {
    this.random = random;
  }

  /** Returns an independent stream, so that one component's draws don't shift another's. */
  public Dice split() {
    return new Dice(random.split());
  }

  RandomGenerator generator() {
    return random.split();
  }

  public boolean chance(double probability) {
    return random.nextDouble() < probability;
  }

  public int below(int bound) {
    return random.nextInt(bound);
  }

  long number() {
    return random.nextLong();
  }

  /** Both ends included. */
  public long between(long low, long high) {
    return random.nextLong(low, high + 1);
  }

  /** Usually near {@code usual}, and occasionally ten times as much. */
  public long latency(long usual) {
    return chance(0.02) ? between(usual, 10 * usual) : between(usual / 4, usual + usual / 4);
  }

  public <T> T pick(List<T> from) {
    return from.get(random.nextInt(from.size()));
  }
}
