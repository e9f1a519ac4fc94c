package org.rale.pg.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.rale.pg.config.StoreSettings;
import org.rale.ralectrl.FakeServer;

@Timeout(60)
class StoreWatchTest {
  private static long pauseAfterFailure(FakeServer.Conduct conduct, Duration time)
      throws Exception {
    try (FakeServer raled = FakeServer.tcp(conduct);
        StoreChannel channel =
            new StoreChannel(new StoreSettings(List.of(raled.address()), null, null), _ -> {});
        StoreWatch watch = new StoreWatch(() -> channel, "main")) {
      assertThat(watch.await(time)).as("a change can't be ruled out").isTrue();
      return watch.pauseMs();
    }
  }

  @Test
  void pausesAfterAnImmediateRefusal() throws Exception {
    FakeServer.Conduct refusing = FakeServer.failing("NO_LEADER", "cannot tell");
    assertThat(pauseAfterFailure(refusing, Duration.ofSeconds(50))).isPositive();
  }

  @Test
  void asksAgainAtOnceAfterARequestThatHasWaitedInVain() throws Exception {
    assertThat(pauseAfterFailure(FakeServer.silent(), Duration.ofMillis(400))).isZero();
  }
}
