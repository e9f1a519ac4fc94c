package org.rale.raft;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Thousands of random clusters. Others: {@code -Drale.raft.from=1000 -Drale.raft.seeds=5000}; one
 * of them: {@code -Drale.raft.seed=4711}.
 */
@Tag("slow")
class RandomClusterTest {
  @ParameterizedTest(name = "{0} founders")
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7})
  void S_01_S_02_S_07_S_08_S_09_S_12_S_15_randomFaultsBreakNoneOfRaftsProperties(int founders) {
    Long one = Long.getLong("rale.raft.seed");
    long first = one == null ? Long.getLong("rale.raft.from", 1) : one;
    long last =
        one == null ? first + Long.getLong("rale.raft.seeds", founders < 3 ? 100 : 250) - 1 : one;
    long committed = 0;
    for (long seed = first; seed <= last; seed++) {
      committed += run(seed, founders);
    }
    // A cluster in which nothing happens breaks no property either.
    assertThat(committed / (last - first + 1)).isGreaterThanOrEqualTo(3);
  }

  static int run(long seed, int founders) {
    RandomCluster cluster = new RandomCluster(seed, founders);
    try {
      cluster.run();
      cluster.heal();
    } catch (AssertionError | RuntimeException broken) {
      throw new AssertionError(
          "seed " + seed + " with " + founders + " founders: " + broken.getMessage(), broken);
    }
    return cluster.committedCount();
  }
}
