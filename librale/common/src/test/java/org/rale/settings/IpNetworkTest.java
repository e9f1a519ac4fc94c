package org.rale.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.net.InetAddress;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class IpNetworkTest {
  @ParameterizedTest
  @CsvSource({
    "10.0.0.5, 10.0.0.5, true",
    "10.0.0.5, 10.0.0.4, false",
    "10.0.0.0/23, 10.0.1.255, true",
    "10.0.0.0/23, 10.0.2.0, false",
    "10.0.0.77/24, 10.0.0.1, true",
    "192.168.0.0/16, 64.168.0.0, false",
    "0.0.0.0/0, 255.255.255.255, true",
    "0.0.0.0/0, 2001:db8::1, false",
    "::/0, 2001:db8::1, true",
    "::/0, 10.0.0.1, false",
    "2001:DB8::/33, 2001:db8:7fff::1, true",
    "2001:db8::/33, 2001:db8:8000::1, false",
    "[2001:db8::1], 2001:db8:0:0:0:0:0:1, true",
    "fe80::1%eth7, fe80::1%2, true",
    "::ffff:10.0.0.0/120, 10.0.0.9, true",
    "::ffff:10.0.0.0/120, 10.0.1.9, false",
    "10.0.0.9, ::ffff:10.0.0.9, true"
  })
  void networkContainsTheAddressesWithItsPrefix(String network, String host, boolean contained)
      throws BadValueException {
    InetAddress address = IpNetwork.parseAddress(host).orElseThrow();
    assertThat(IpNetwork.LIST.parse(network).get(0).contains(address)).isEqualTo(contained);
  }

  @Test
  void listMayBeEmptyOrSeparatedByCommasAndBlanks() throws BadValueException {
    assertThat(IpNetwork.LIST.parse("")).isEmpty();
    assertThat(IpNetwork.LIST.parse("0.0.0.0/0, ::/0 10.0.0.1,")).hasSize(3);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "localhost",
        "*",
        "10",
        "10.1/16",
        "10.0.0.256",
        "010.0.0.1",
        "10.0.0.1.",
        "10.0.0.1.2",
        "10.0.0.1:7401",
        "[10.0.0.1]",
        "10.0.0.0/",
        "10.0.0.0/33",
        "10.0.0.0/-1",
        "10.0.0.0/255.0.0.0",
        "10.0.0.0/8/8",
        "/8",
        "::/129",
        "1:2:3",
        "::ffff:10.0.0.0/8"
      })
  void refusalNamesTheItemThatIsWrong(String item) {
    assertThatExceptionOfType(BadValueException.class)
        .isThrownBy(() -> IpNetwork.LIST.parse("10.9.9.9, " + item))
        .satisfies(e -> assertThat(e.reason()).contains('"' + item + '"'));
  }
}
