package org.rale.pg.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CloneAddressesTest {
  /** Its host is 10.0.0.2, which a later step adds. */
  private static final List<CloneAddresses.Own> MACHINE =
      Stream.of(
              "127.0.0.1/8",
              "10.0.0.2/24",
              "10.0.0.51/24",
              "10.9.0.200/24",
              "10.9.0.2/24",
              "192.0.2.2/24",
              "172.17.0.1/16",
              "100.64.0.2/0",
              "fd00::9:9:9:9/64",
              "fd00::2/64",
              "fe80::2/64")
          .map(text -> text.split("/", -1))
          .map(parts ->
              new CloneAddresses.Own(InetAddress.ofLiteral(parts[0]), Integer.parseInt(parts[1])))
          .toList();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          localhost,10.0.0.1   | 10.0.0.1  | localhost         |
          10.0.0.1,10.9.0.1    | 10.0.0.1  | 10.9.0.2          |
          10.0.0.1,fd00::1,::1 | 10.0.0.1  | ::1,fd00:0:0:0:0:0:0:2 |
          0.0.0.0,::           | 10.0.0.1  | 0.0.0.0,::        |
          10.0.0.1,172.17.0.1  | 10.0.0.1  | 172.17.0.1        |
          127.0.0.1,10.5.0.1   | 10.5.0.1  | 127.0.0.1         |
          10.9.0.1             | 10.9.0.1  | 10.9.0.2          |
          127.0.2.1            | 127.0.2.1 | ''                |
          10.0.0.1,10.0.0.99   | 10.0.0.1  | 10.0.0.99         |
          10.0.0.50,10.0.0.1   | 10.0.0.1  | ''                | also listens on 10.0.0.50
          10.0.0.1,10.7.0.1    | 10.0.0.1  | ''                | 10.7.0.1, but this machine has no address
          10.0.0.1,fe80::1     | 10.0.0.1  | ''                | fe80::1, but this machine has no address
          """)
  void eachAddressGetsItsCounterpartInTheSameSubnet(
      String list, String host, String expected, String warning) {
    CloneAddresses own =
        CloneAddresses.of(
            new CloneAddresses.Source(
                "pg1", ListenAddresses.of(list), List.of(host), List.of("10.0.0.99")),
            MACHINE,
            List.of(InetAddress.ofLiteral("10.0.0.2")));

    assertThat(own.list()).hasToString(expected);
    if (warning == null) {
      assertThat(own.warnings()).isEmpty();
    } else {
      assertThat(own.warnings()).singleElement().asString().contains(warning);
    }
  }
}
