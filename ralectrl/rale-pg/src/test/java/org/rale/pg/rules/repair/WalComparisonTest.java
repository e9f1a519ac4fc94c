package org.rale.pg.rules.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.rules.repair.StandbyFixture.source;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Wal;

/** A forced failover has abandoned the standby's timeline, which is 3. */
final class WalComparisonTest {
  private static final Upstream FORCED = source(Upstream.State.PRIMARY, 1);
  private static final Upstream NEXT = source(Upstream.State.PRIMARY, 2);

  private final StandbyFixture f = new StandbyFixture();
  private final WalComparison comparison = new WalComparison(f.out);

  WalComparisonTest() {
    f.put("abandoned=3");
  }

  @ParameterizedTest
  @CsvSource({"abandoned=3, true", "abandoned=2, false", "abandoned, false"})
  void p07OnlyAnAbandonedTimelineIsHeldBack(String key, boolean held) {
    f.put(key);

    assertThat(holdsBack(FORCED)).isEqualTo(held);
  }

  @ParameterizedTest
  @CsvSource({"PRIMARY, 10000", "BUSY, 10000", "NOT_READY,"})
  void p07StandbyFollowsUncomparedOnlyAfterThePrimaryHasServedForTenSeconds(
      Upstream.State state, @Nullable Long followsAfterMs) {
    assertThat(f.msUntil(11_000, () -> !holdsBack(source(state, 1)))).isEqualTo(followsAfterMs);
    assertThat(f.out.takeActions()).as("warnings").hasSize(followsAfterMs == null ? 0 : 1);
  }

  @Test
  void p07EqualWalClearsTheStandbyForOneTenure() {
    inspect(FORCED, /* differs= */ false);
    f.now += 60_000;

    assertThat(holdsBack(FORCED)).isFalse();
    assertThat(holdsBack(NEXT)).isTrue();
  }

  @Test
  void p07DifferenceOutlastsTimeLaterInspectionsAndTheNextPrimary() {
    inspect(FORCED, /* differs= */ true);
    f.now += 60_000;
    assertThat(holdsBack(FORCED)).isTrue();

    inspect(NEXT, /* differs= */ false);

    assertThat(comparison.differs()).isTrue();
    assertThat(holdsBack(NEXT)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void p07AnotherForcedFailoverNeedsAnotherComparison(boolean differed) {
    inspect(FORCED, differed);
    f.put("abandoned=4");

    assertThat(holdsBack(FORCED)).isTrue();
    assertThat(comparison.differs()).isFalse();
  }

  @Test
  void p07RepairEndsTheDifference() {
    inspect(FORCED, /* differs= */ true);

    comparison.settle();

    assertThat(holdsBack(FORCED)).isFalse();
  }

  private boolean holdsBack(Upstream source) {
    return comparison.holdsBack(f.seen(), source);
  }

  private void inspect(Upstream source, boolean differs) {
    comparison.inspected(
        f.seen(), source, new Job.Result.Inspected(Wal.NONE, 0, 0, false, differs, false));
  }
}
