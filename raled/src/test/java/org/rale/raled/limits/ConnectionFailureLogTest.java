package org.rale.raled.limits;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

class ConnectionFailureLogTest {
  private final ConnectionFailureLog log =
      new ConnectionFailureLog(LoggerFactory.getLogger(ConnectionFailureLogTest.class));

  private static InetSocketAddress host(int number) {
    return new InetSocketAddress("10.0.0." + number, 40_000 + number);
  }

  @Test
  void warnsOncePerHostForALimitedNumberOfHosts() {
    for (int i = 0; i < ConnectionFailureLog.MAX_HOSTS; i++) {
      assertThat(log.level(host(i))).isEqualTo(Level.WARN);
      assertThat(log.level(host(i))).isEqualTo(Level.DEBUG);
    }
    assertThat(log.level(host(ConnectionFailureLog.MAX_HOSTS))).isEqualTo(Level.DEBUG);
  }

  @Test
  void memberFailureWarnsOncePerReasonEvenAtTheHostLimit() {
    for (int i = 0; i <= ConnectionFailureLog.MAX_HOSTS; i++) {
      log.level(host(i));
    }
    assertThat(log.levelOfMember(host(1), "it has expired")).isEqualTo(Level.WARN);
    assertThat(log.levelOfMember(host(1), "it has expired")).isEqualTo(Level.DEBUG);
    assertThat(log.levelOfMember(host(1), "it is a client's")).isEqualTo(Level.WARN);
  }
}
