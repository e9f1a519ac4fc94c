package org.rale.raled.listen;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class PlainClientsTest {
  private long seconds;
  private boolean tolerated = true;
  private final PlainClients clients =
      new PlainClients(() -> tolerated, () -> TimeUnit.SECONDS.toNanos(seconds));

  private EmbeddedChannel connect(int host, boolean refused) {
    EmbeddedChannel channel =
        new EmbeddedChannel() {
          @Override
          protected SocketAddress remoteAddress0() {
            return new InetSocketAddress("10.0.0." + host, 5000);
          }
        };
    clients.add(channel, refused);
    return channel;
  }

  @Test
  void closedConnectionIsCountedForAMinuteAndListedForAnHour() {
    connect(5, false).close();
    seconds = 60;
    assertThat(clients.count()).isEqualTo(1);
    seconds = 61;
    assertThat(clients.count()).isZero();
    assertThat(clients.hosts()).isEqualTo("10.0.0.5 (61 s ago)");
    seconds = 3_601;
    assertThat(clients.hosts()).isEmpty();
  }

  @Test
  void hostWithAnOpenConnectionIsListedAsSeenJustNow() {
    connect(5, false);
    connect(5, false);
    connect(6, false).close();
    seconds = 100;
    assertThat(clients.count()).isEqualTo(2);
    assertThat(clients.hosts()).isEqualTo("10.0.0.5 (0 s ago); 10.0.0.6 (100 s ago)");
  }

  @Test
  void withoutAllowPlainOnlyOpenConnectionsCountAndRefusedOnesAreNotNamed() {
    connect(5, false).close();
    tolerated = false;
    EmbeddedChannel refused = connect(6, true);
    assertThat(clients.count()).isEqualTo(1);
    refused.close();
    assertThat(clients.count()).isZero();
    assertThat(clients.hosts()).doesNotContain("10.0.0.6");
  }

  @Test
  void onlyTheEightLatestHostsAreListed() {
    for (int host = 1; host <= 100; host++) {
      connect(host, false).close();
    }
    assertThat(clients.hosts().split("; "))
        .containsExactlyElementsOf(
            IntStream.range(0, 8).mapToObj(age -> "10.0.0." + (100 - age) + " (0 s ago)").toList());
  }
}
