package org.rale.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class DurationsTest {
  @Test
  void keepsOnlyTheLatest32Samples() {
    Durations durations = new Durations();
    durations.add(5_000);
    assertThat(durations.latestMicros()).containsExactly(5);
    for (int i = 0; i < 32; i++) {
      durations.add(7_000);
    }
    assertThat(durations.latestMicros()).hasSize(32).containsOnly(7);
  }

  @Test
  void histogramBucketsHaveInclusiveUpperBounds() {
    Durations durations = new Durations();
    durations.add(TimeUnit.MICROSECONDS.toNanos(100));
    durations.add(TimeUnit.MICROSECONDS.toNanos(101));
    durations.add(TimeUnit.SECONDS.toNanos(11));

    Durations.Histogram histogram = durations.histogram();

    assertThat(histogram.boundsMicros()).startsWith(100L, 250L).isSorted();
    assertThat(histogram.counts()).hasSize(histogram.boundsMicros().size() + 1);
    assertThat(histogram.counts()).startsWith(1L, 1L, 0L).endsWith(0L, 1L);
    assertThat(histogram.sumMicros()).isEqualTo(11_000_201);
  }
}
