package org.rale.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class JoinTokenTest {
  private static final JoinToken ONE = token("10.0.0.1");

  private static JoinToken token(String... hosts) {
    return new JoinToken(
        "00" + "f1".repeat(19),
        "a5".repeat(16),
        Stream.of(hosts).map(host -> InetSocketAddress.createUnresolved(host, 65_001)).toList());
  }

  @Test
  void tokenIsOneShortWordInStableFormat() {
    assertThat(ONE.text())
        .matches("rale1[0-9a-z]{60,75}")
        .isEqualTo("rale1fy17uxhcfo03xft8oro22mz4ycj3nozts5q9rrzd6gpgfkxtr3t1fcgtftfs2eo0j2mh5v");
    assertThat(ONE.toString()).doesNotContain(ONE.secret());
  }

  @Test
  void tokenWithIpv4Ipv6AndHostNameRoundTripsEvenInUpperCase() {
    JoinToken token = token("10.0.0.1", "fd00:0:0:0:0:0:0:2", "db_3.example.org", "fe80::1%eth0");
    assertThat(JoinToken.parse(token.text())).isEqualTo(token);
    assertThat(JoinToken.parse(token.text().toUpperCase(Locale.ROOT))).isEqualTo(token);
  }

  @Test
  void rejectsEveryTruncationAndMistypedCharacter() {
    String text = ONE.text();
    for (int at = 0; at < text.length(); at++) {
      String cut = text.substring(0, at);
      String mistyped = cut + (text.charAt(at) == 'x' ? 'y' : 'x') + text.substring(at + 1);
      for (String wrong : List.of(cut, mistyped)) {
        assertThatThrownBy(() -> JoinToken.parse(wrong))
            .isInstanceOf(IllegalArgumentException.class)
            .hasMessageEndingWith(".");
      }
    }
  }

  @Test
  void tokenOfLaterReleaseIsRejectedWithExplanation() {
    assertThatThrownBy(() -> JoinToken.parse("rale2abc")).hasMessageContaining("later release");
  }
}
