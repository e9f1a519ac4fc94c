package org.rale.pg.setup;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Every machine has the addresses 127.0.0.0/8, and none has 203.0.113.0/24. */
class ListenAddressesTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # the server's value    | host        | bind_ip   | result
          localhost               | 127.0.2.1   | ''        | localhost,127.0.2.1
          localhost               | 127.0.0.1   | ''        | localhost
          ''                      | 127.0.2.1   | ''        | 127.0.2.1
          *                       | 127.0.2.1   | ''        | *
          0.0.0.0                 | 127.0.2.1   | ''        | 0.0.0.0
          ::                      | 127.0.2.1   | ''        | ::,127.0.2.1
          "127.0.0.5" , 127.0.2.1 | 127.0.2.1   | 0.0.0.0   | 127.0.0.5,127.0.2.1
          127.0.0.5,$(id)         | 127.0.2.1   | ''        | 127.0.0.5,127.0.2.1
          127.0.0.5               | localhost   | 127.0.2.1 | 127.0.0.5,127.0.2.1
          localhost               | 203.0.113.1 | 127.0.2.1 | localhost,127.0.2.1
          localhost               | 203.0.113.1 | 0.0.0.0   | *
          0.0.0.0                 | 203.0.113.1 | ::        | 0.0.0.0
          """)
  void adoptionAddsOnlyWhatReplicationNeeds(
      String present, String host, String bindIp, String result) {
    assertThat(ListenAddresses.of(present).reachableAt(host, bindIp)).hasToString(result);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # before                | former host | host        | bind_ip   | result
          localhost,127.0.2.1     | 127.0.2.1   | 127.0.3.1   | ''        | localhost,127.0.3.1
          127.0.2.1,127.0.2.10    | 127.0.2.1   | 127.0.3.1   | ''        | 127.0.2.10,127.0.3.1
          [fd00::1] localhost     | fd00::1     | 127.0.3.1   | ''        | localhost,127.0.3.1
          localhost               | 127.0.0.1   | 127.0.3.1   | ''        | localhost,127.0.3.1
          *                       | 127.0.2.1   | 127.0.3.1   | ''        | *
          0.0.0.0                 | 127.0.2.1   | 127.0.3.1   | ''        | 0.0.0.0
          localhost,203.0.113.9   | 203.0.113.1 | 203.0.113.2 | 127.0.3.1 | localhost,127.0.3.1
          localhost,203.0.113.9   | 203.0.113.1 | 203.0.113.1 | 127.0.3.1 | localhost,127.0.3.1
          127.0.2.1,203.0.113.100 | 127.0.2.1   | 127.0.2.1   | ''        | 127.0.2.1,203.0.113.100
          """)
  void moveReplacesOnlyTheAddressForReplication(
      String before, String former, String host, String bindIp, String result) {
    assertThat(ListenAddresses.of(before).moved(former, host, bindIp)).hasToString(result);
  }
}
