package org.rale.ralectrl.setup;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LocalNetworkTest {
  @Test
  void anyHostNameGivesANodeName() {
    assertThat(LocalNetwork.nodeName("pg1.example.org\n")).isEqualTo("pg1");
    assertThat(LocalNetwork.nodeName("_db+1")).isEqualTo("db-1");
    assertThat(LocalNetwork.nodeName("")).isEqualTo("node");
    assertThat(LocalNetwork.nodeName("x".repeat(70))).hasSize(64);
  }
}
