package org.rale.raled.io;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.UnknownHostException;
import org.junit.jupiter.api.Test;

class BindAddressTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  private static InetAddress address(String text) throws UnknownHostException {
    return InetAddress.getByName(text);
  }

  @Test
  void numericAddressesAndLocalhostResolveWithoutWarning() throws UnknownHostException {
    assertThat(BindAddress.of("0.0.0.0")).isEqualTo(address("0.0.0.0"));
    assertThat(BindAddress.of("198.51.100.1")).isEqualTo(address("198.51.100.1"));
    assertThat(BindAddress.of("localhost").isLoopbackAddress()).isTrue();
    assertThat(BindAddress.warning("localhost", LOOPBACK)).isEmpty();
    assertThat(BindAddress.warning("127.0.0.1", LOOPBACK)).isEmpty();
  }

  @Test
  void warnsIfHostNameResolvesToLoopback() throws UnknownHostException {
    assertThat(BindAddress.warning("db1", address("127.0.1.1")))
        .hasValueSatisfying(text ->
            assertThat(text)
                .startsWith("the name db1 is 127.0.1.1 on this machine")
                .contains("/etc/hosts", "bind_ip"));
    assertThat(BindAddress.warning("db1", address("198.51.100.1"))).isEmpty();
  }

  @Test
  void loopbackListenerWarnsOnlyOfMembersOnOtherHosts() throws UnknownHostException {
    assertThat(BindAddress.warning(LOOPBACK, 2, address("198.51.100.2")))
        .hasValueSatisfying(
            text -> assertThat(text).contains("node 2 is on another host, at 198.51.100.2"));
    assertThat(BindAddress.warning(LOOPBACK, 2, address("127.0.0.2"))).isEmpty();
    assertThat(BindAddress.warning(address("0.0.0.0"), 2, address("198.51.100.2"))).isEmpty();
  }
}
