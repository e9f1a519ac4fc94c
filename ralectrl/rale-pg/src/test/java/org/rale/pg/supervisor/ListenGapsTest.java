package org.rale.pg.supervisor;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.pg.rules.model.Listening;

class ListenGapsTest {
  private static final InetAddress TAKEN = InetAddress.ofLiteral("10.0.0.66");

  private static List<InetAddress> addresses(String text) {
    return text == null
        ? List.of()
        : Stream.of(text.split(" ")).map(InetAddress::ofLiteral).toList();
  }

  private static ListenGaps comparison(String bound, String present) {
    return new ListenGaps(
        addresses(bound).stream().map(each -> new InetSocketAddress(each, 5432)).toList(),
        (address, port) ->
            addresses(present).contains(address) && (port == 0 || !address.equals(TAKEN)));
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # the case                    | the item           | sockets   | the machine's        | cause
          bound                         | 10.0.0.1           | 10.0.0.1  | 10.0.0.1             |
          bound, and gone since         | 10.0.0.1           | 10.0.0.1  |                      |
          absent                        | 10.0.0.1           | 127.0.0.1 |                      | ABSENT
          late                          | 10.0.0.1           | 127.0.0.1 | 10.0.0.1             | LATE
          port in use                   | 10.0.0.66          | 127.0.0.1 | 10.0.0.66            | TAKEN
          unknown name                  |                    | 127.0.0.1 |                      | ABSENT
          beside a wildcard             | 10.0.0.1           | 0.0.0.0   | 10.0.0.1             |
          wildcard after an address     | 0.0.0.0            | 10.0.0.1  | 0.0.0.0              |
          wildcard of the other family  | 10.0.0.1           | ::        | 10.0.0.1             | LATE
          localhost without ::1         | 127.0.0.1 ::1      | 127.0.0.1 | 127.0.0.1            |
          localhost with a late ::1     | 127.0.0.1 ::1      | 127.0.0.1 | 127.0.0.1 ::1        |
          IPv6 disabled                 | fd00::1            | 10.0.0.1  | 10.0.0.1             |
          IPv6 disabled, its wildcard   | ::                 | 0.0.0.0   | 10.0.0.1             |
          IPv6 enabled                  | fd00::1            | 10.0.0.1  | ::1                  | ABSENT
          name of several machines      | 10.0.0.1 10.0.0.2  | 10.0.0.1  | 10.0.0.1             |
          name of all local addresses   | 10.0.0.1 10.9.0.1  | 10.0.0.1  | 10.0.0.1 10.9.0.1    |
          name with an unused family    | 10.0.0.1 fd00::1   | 10.0.0.1  | 10.0.0.1 ::1         |
          name with a link-local one    | 10.0.0.1 fe80::1   | 10.0.0.1  | 10.0.0.1 ::1 fe80::1 |
          name with a late family       | 10.0.0.1 fd00::1   | fd00::1   | 10.0.0.1 fd00::1     | LATE
          name bound only on loopback   | 127.0.1.1 10.0.0.1 | 127.0.1.1 | 127.0.1.1 10.0.0.1   | LATE
          """)
  void itemIsMissingOnlyIfClientsCouldUseIt(
      String name, String item, String bound, String present, Listening.Cause cause) {
    assertThat(comparison(bound, present).of(addresses(item)).orElse(null)).isEqualTo(cause);
  }

  @ParameterizedTest
  @CsvSource({"127.0.0.1 ::1, true", "127.0.0.1 10.0.0.1, false", "0.0.0.0, false"})
  void anyOtherSocketMakesTheServerReachable(String bound, boolean loopbackOnly) {
    assertThat(comparison(bound, null).isLoopbackOnly()).isEqualTo(loopbackOnly);
  }
}
