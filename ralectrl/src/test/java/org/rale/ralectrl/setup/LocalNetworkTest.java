package org.rale.ralectrl.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetAddress;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LocalNetworkTest {
  @Test
  void hostNameIsSanitizedIntoAValidNodeName() {
    assertThat(LocalNetwork.nodeName("pg1.example.org\n")).isEqualTo("pg1");
    assertThat(LocalNetwork.nodeName("_db+1")).isEqualTo("db-1");
    assertThat(LocalNetwork.nodeName("")).isEqualTo("node");
    assertThat(LocalNetwork.nodeName("x".repeat(70))).hasSize(64);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"10.0.0.1", "fd00::1", "::1", "fd00:10::", "fd00:0:1:2:3:4:5:6", "a0::b:0:0:c"})
  void addressIsFormattedInShortForm(String text) throws Exception {
    assertThat(LocalNetwork.text(InetAddress.getByName(text))).isEqualTo(text);
  }

  @Test
  void refusesAnAddressThatOtherNodesCannotUse() throws Exception {
    LocalNetwork.requireReachable("localhost", Optional.empty());
    LocalNetwork.requireReachable("127.0.0.2", Optional.of("127.0.0.1"));
    assertThatThrownBy(() -> LocalNetwork.requireReachable("localhost", Optional.of("10.0.0.2")))
        .hasMessageContaining("loopback");
    assertThatThrownBy(() -> LocalNetwork.requireReachable("224.0.0.1", Optional.empty()))
        .hasMessageContaining("not an address of this machine");
  }
}
