package org.rale.pg.rules;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.rale.agentkeys.TaskProgress;

class ReplayMeterTest {
  private final ReplayMeter meter = new ReplayMeter();

  @Test
  void standbyThatKeepsUpHasNoBacklog() {
    meter.measure(0, 100, 200, true);
    meter.measure(1000, 5000, 5100, true);
    assertThat(meter.progress()).isNull();
    assertThat(meter.remainingMs()).hasValue(0);
  }

  @Test
  void remainingTimeIsBacklogDividedByReplayRateIgnoringPausedIntervals() {
    meter.measure(0, 1000, 11_000, true);
    meter.measure(1000, 3000, 11_000, true);
    meter.measure(2000, 3000, 13_000, false);
    assertThat(meter.progress())
        .isEqualTo(new TaskProgress(TaskProgress.Task.REPLAY, 2000, 12_000));
    assertThat(meter.remainingMs()).hasValue(5000);
  }

  @Test
  void replayThatStandsStillGivesNoEstimate() {
    meter.measure(0, 1000, 11_000, true);
    meter.measure(1000, 1000, 11_000, true);
    assertThat(meter.remainingMs()).isEmpty();
  }
}
