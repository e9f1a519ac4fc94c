package org.rale.sim;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Seeds that failed with the bug named, seen by putting it back. A change of the simulator's dice
 * makes another run of each: then look for new seeds in the same way.
 */
final class SimRegressionTest {
  private static void holds(long seed) {
    assertThat(Simulation.run(seed).writes()).isPositive();
  }

  /** A change that the rules held already was answered with TIMEOUT, "nothing was changed". */
  @ParameterizedTest
  @ValueSource(longs = 26)
  void S_15_timeThatRunsOutInTheTurnOfAChangeMakesItsOutcomeUnknown(long seed) {
    holds(seed);
  }

  /**
   * A full disk took a batch now and then, in the same instant as it said that it was full: the
   * judge {@link ActiveQuorum} had looked too seldom, and called its leader one that nobody hears.
   */
  @ParameterizedTest
  @ValueSource(longs = 9017701)
  void aDiskThatTakesABatchNowAndThenIsAVoice(long seed) {
    holds(seed);
  }

  /** The judge {@link FarNodes} allowed the time to notice one dead link, and there were two. */
  @ParameterizedTest
  @ValueSource(longs = 90018261)
  void aNodeMayBeCutOffFromThePreferredLeaderToo(long seed) {
    holds(seed);
  }

  /** The judge {@link AbandonedLease} overlooked a renewal that came through late. */
  @ParameterizedTest
  @ValueSource(longs = 139101511)
  void aLateRenewalCountsAsTheLastOne(long seed) {
    holds(seed);
  }

  /** The judge {@link ActiveQuorum} gave a leader no tick to see the next overdue entry. */
  @ParameterizedTest
  @ValueSource(longs = 139107322)
  void aLeaderStepsDownAtATick(long seed) {
    holds(seed);
  }

  /** A {@link Mirror} asked such a node again and again, and ran out of time. */
  @ParameterizedTest
  @ValueSource(longs = {90023107, 90098845})
  void aWatcherMayLoseTimeAtANodeThatIsNoMember(long seed) {
    holds(seed);
  }

  /**
   * Both the follower and the leader kept back a fifth of an ADD's time, which a snapshot needed.
   */
  @ParameterizedTest
  @ValueSource(longs = 43000328)
  void aForwardedAddHasTimeForALongSnapshot(long seed) {
    holds(seed);
  }
}
