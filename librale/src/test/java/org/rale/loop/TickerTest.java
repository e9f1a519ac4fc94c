package org.rale.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.rale.replica.ReplicaInput;

final class TickerTest {
  private static final long TICK = 10_000_000;

  private final AtomicLong nanos = new AtomicLong(-5);
  private final Ticker ticker = new Ticker(nanos::get, 10, 4);

  private List<ReplicaInput> after(long passed) {
    nanos.addAndGet(passed);
    return ticker.passed().due();
  }

  @Test
  void eachTickIsReportedOnceAndNoneIsLostToRounding() {
    assertThat(after(TICK - 1)).isEmpty();
    assertThat(after(1)).containsExactly(new ReplicaInput.Tick());
    assertThat(after(TICK * 5 / 2))
        .containsExactly(new ReplicaInput.Tick(), new ReplicaInput.Tick());
    assertThat(after(TICK / 2)).containsExactly(new ReplicaInput.Tick());
  }

  @Test
  void S_13_processPauseYieldsOneWakeEventFollowedByATick() {
    // A permanently starved process sees only pauses. Without a tick after each, it would never
    // send a heartbeat or time out a request again.
    assertThat(after(4 * TICK)).containsExactly(new ReplicaInput.Woke(3), new ReplicaInput.Tick());
    assertThat(after(1_000 * TICK))
        .containsExactly(new ReplicaInput.Woke(999), new ReplicaInput.Tick());
  }

  @Test
  void reportsTimeUntilNextTick() {
    assertThat(ticker.nanosToNext()).isEqualTo(TICK);
    nanos.addAndGet(TICK / 4);
    assertThat(ticker.nanosToNext()).isEqualTo(TICK * 3 / 4);
    nanos.addAndGet(TICK);
    assertThat(ticker.nanosToNext()).isZero();
  }

  @Test
  void idleTicksCauseNoWakeupAndAreDeliveredLater() {
    ticker.rest(2);
    assertThat(ticker.nanosToNext()).isEqualTo(3 * TICK);
    nanos.addAndGet(2 * TICK);
    assertThat(ticker.isDue()).isFalse();
    nanos.addAndGet(2 * TICK);
    assertThat(ticker.isDue()).isTrue();
    Ticker.Passed passed = ticker.passed();
    assertThat(passed.idle()).hasSize(2);
    assertThat(passed.due()).hasSize(2);
    assertThat(ticker.nanosToNext()).isEqualTo(TICK);
  }

  @Test
  void S_13_processPauseAfterIdleTicksIsReported() {
    ticker.rest(3);
    nanos.addAndGet(7 * TICK);
    assertThat(ticker.passed())
        .isEqualTo(
            new Ticker.Passed(
                Collections.nCopies(3, new ReplicaInput.Tick()),
                List.of(new ReplicaInput.Woke(3), new ReplicaInput.Tick())));
  }

  @Test
  void S_13_idleSleepIsCappedAtFiveTicks() {
    ticker.rest(Long.MAX_VALUE);
    assertThat(ticker.nanosToNext()).isEqualTo(5 * TICK);
  }

  @Test
  void settingIdleTicksReportsWhetherNextWakeupMovedEarlier() {
    assertThat(ticker.rest(3)).isFalse();
    assertThat(ticker.rest(1)).isTrue();
  }
}
