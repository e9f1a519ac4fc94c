package org.rale.raft;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class HostsTest {
  @ParameterizedTest
  @CsvSource({
    "::1, 0:0:0:0:0:0:0:1, true",
    "2001:db8::a, 2001:0DB8:0::000A, true",
    "1::, 1:0:0:0:0:0:0::, true",
    "64:ff9b::10.0.1.255, 64:ff9b::a00:1ff, true",
    "10.0.0.1, ::ffff:a00:1, true",
    "fe80::1%eth0, FE80:0::1%eth0, true",
    "db1.example, DB1.Example, true",
    "::1, 1::, false",
    "::1, ::10, false",
    "1::2:0, 1::2, false",
    "10.0.0.1, ::10.0.0.1, false",
    "10.0.0.256, 10.0.1.0, false",
    "fe80::1%eth0, fe80::1%ETH0, false",
    "fe80::1%eth0, fe80::1, false",
    "db1, 0db1, false",
    "::1, :::1, false",
    "::1, ::0::1, false",
    "::1, 0:0:0:0:0:0:0::1, false",
    "::1, 0:1, false",
    "::1, localhost, false"
  })
  void onlySpellingsOfOneHostAreTheSame(String one, String other, boolean same) {
    assertThat(Hosts.same(one, other)).isEqualTo(same);
    assertThat(Hosts.same(other, one)).isEqualTo(same);
  }
}
