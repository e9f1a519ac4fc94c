package org.rale.pg.rules.sites;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Text;
import org.rale.pg.rules.model.Wal;

final class SiteLagTest {
  private final SiteLag lag = new SiteLag();

  private void written(long second, long lsn) {
    lag.written(1000 * second, new Position(2, lsn));
  }

  private void received(long lsn) {
    lag.received(new Wal(new Position(2, lsn), List.of()));
  }

  @Test
  void lossCountsFromTheLastSampleThatWasReached() {
    written(10, 100);
    written(20, 200);
    written(30, 300);
    received(99);
    assertThat(lag.seconds(30_000)).isEqualTo(Text.UNKNOWN);
    received(299);
    assertThat(lag.seconds(35_000)).isEqualTo(15);
    lag.forget();
    received(300);
    assertThat(lag.seconds(35_000)).isEqualTo(Text.UNKNOWN);
  }

  @Test
  void quietPrimaryHasNothingToLose() {
    written(10, 100);
    written(500, 100);
    received(100);
    assertThat(lag.seconds(500_000)).isZero();
  }

  @Test
  void walOfAnotherHistoryDoesNotCount() {
    written(10, 100);
    lag.received(new Wal(new Position(3, 900), List.of(new Position(2, 50))));
    assertThat(lag.seconds(10_000)).isEqualTo(Text.UNKNOWN);
  }

  @Test
  void longOutageNeverUnderstatesTheLoss() {
    for (long second = 1; second <= 10_000; second++) {
      written(second, second);
    }
    received(5000);
    assertThat(lag.seconds(10_000_000)).isBetween(5000L, 9999L);
  }

  @Test
  void longOutageKeepsOnlySomeOfItsSamples() {
    for (long second = 1; second <= 10_000; second++) {
      written(second, second);
    }
    received(100);
    assertThat(lag.seconds(10_000_000)).isGreaterThan(9900);
  }
}
