package org.rale.raled.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.raled.security.TestConnections.from;

import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.rale.raft.Member;
import org.rale.raled.peer.TestNode;
import org.rale.settings.IpNetwork;
import org.rale.wire.Identity;

/** Which connections need no login, as the members and {@code trusted_networks} change. */
final class TrustedHostsTest {
  private static final Identity SELF = new Identity(7, 1, 11);
  private static final Member ONE = new Member(1, "n1", "203.0.113.1", 7400, 7401, 11, true);
  private static final Member TWO = new Member(2, "n2", "203.0.113.2", 7400, 7401, 22, true);
  private static final List<IpNetwork> OFFICE =
      List.of(new IpNetwork(InetAddress.ofLiteral("198.51.100.0"), 24));

  private final List<InetAddress> judged = new ArrayList<>();
  private final TrustedHosts hosts =
      new TrustedHosts(host -> judged.add(host) && host.isLoopbackAddress());

  @AfterEach
  void close() {
    hosts.cluster().close();
  }

  private void members(Member... members) {
    hosts.cluster().viewChanged(TestNode.view(SELF, members));
  }

  @Test
  void S_26_openConnectionIsTrustedOnlyWhileItsHostIsAMember() {
    Channel connection = from(TWO.host());
    members(ONE);
    assertThat(hosts.trusts(connection)).isFalse();
    members(ONE, TWO);
    assertThat(hosts.trusts(connection)).isTrue();
    members(ONE);
    assertThat(hosts.trusts(connection)).isFalse();
  }

  @Test
  void S_26_openConnectionIsTrustedOnlyWhileItsNetworkIs() {
    Channel connection = from("198.51.100.7");
    assertThat(hosts.trusts(connection)).isFalse();
    assertThat(hosts.configure(OFFICE)).as("changed").isTrue();
    assertThat(hosts.trusts(connection)).isTrue();
    assertThat(hosts.trusts(from("203.0.113.7"))).isFalse();
    assertThat(hosts.configure(OFFICE)).as("changed").isFalse();
    hosts.configure(List.of());
    assertThat(hosts.trusts(connection)).isFalse();
  }

  @Test
  void connectionIsJudgedOnceWhileNoAddressChanges() {
    Channel connection = from(TWO.host());
    members(ONE, TWO);
    hosts.trusts(connection);
    members(ONE, TWO);
    hosts.trusts(connection);
    assertThat(judged).hasSize(1);
  }

  @Test
  void ownMachineAndControlSocketAreTrusted() {
    assertThat(hosts.trusts(from("127.0.0.1"))).isTrue();
    assertThat(hosts.trusts(from(TestConnections.OWN_ADDRESS))).isTrue();
    assertThat(hosts.trusts(new EmbeddedChannel())).isTrue();
  }

  @Test
  void S_26_tcpConnectionWithoutAnAddressIsNotTrusted() {
    Channel reset = new NioSocketChannel();
    try {
      assertThat(hosts.trusts(reset)).isFalse();
      assertThat(TrustedHosts.reason(reset)).startsWith("its address is neither");
      hosts.noteRefusal(reset);
      assertThat(hosts.describeRefused()).isEmpty();
    } finally {
      reset.unsafe().closeForcibly();
    }
  }

  @Test
  void refusedHostIsListedUntilItIsTrusted() {
    Channel connection = from("198.51.100.7");
    assertThat(TrustedHosts.reason(connection)).startsWith("198.51.100.7 is neither");
    assertThat(TrustedHosts.remedy(connection)).contains("\"trusted_networks = 198.51.100.7\"");
    hosts.noteRefusal(connection);
    assertThat(hosts.describeRefused()).startsWith("198.51.100.7 (");
    hosts.configure(OFFICE);
    assertThat(hosts.describeRefused()).isEmpty();
  }
}
