package org.rale.raled.io;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ChannelTimersTest {
  @Test
  void closingAConnectionCancelsItsPendingTimer() {
    List<String> ran = new ArrayList<>();
    EmbeddedChannel connection = new EmbeddedChannel();
    connection.freezeTime();
    ChannelTimers.schedule(connection, 10, () -> ran.add("early"));
    ChannelTimers.schedule(connection, 20, () -> ran.add("late"));
    connection.advanceTimeBy(10, TimeUnit.MILLISECONDS);
    assertThat(connection.runScheduledPendingTasks()).isPositive();

    // EmbeddedChannel.close would cancel all timers by itself.
    connection.pipeline().close();

    assertThat(connection.runScheduledPendingTasks()).isEqualTo(-1);
    assertThat(ran).containsExactly("early");
  }
}
