package org.rale.raled.page;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class WriteRateTest {
  private static final long SECOND = 1_000_000_000;

  private final WriteRate rate = new WriteRate();

  @Test
  void rateCoversTheLastTenSeconds() {
    assertThat(rate.at(0, 1_000)).isEqualTo(-1);
    assertThat(rate.at(2 * SECOND, 3_000)).isEqualTo(1_000);
    assertThat(rate.at(11 * SECOND, 3_000)).isZero();
  }

  @Test
  void decreasingIndexRestartsTheMeasurement() {
    rate.at(0, 1_000);
    assertThat(rate.at(2 * SECOND, 900)).isEqualTo(-1);
    assertThat(rate.at(3 * SECOND, 1_000)).isEqualTo(100);
  }
}
