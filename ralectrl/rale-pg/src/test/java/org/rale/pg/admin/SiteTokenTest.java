package org.rale.pg.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.rale.pg.admin.SiteStates.TOKEN;

import java.util.Base64;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.OtherSite;
import org.rale.client.output.Failure;

final class SiteTokenTest {
  private static final String WORD = TOKEN.encode();

  private static final String FIELDS =
      "pairing=p1 side=first paired-on=2 salt=s1 password=5ecre7 role=writing number=1"
          + " servers=pg1/far1:5432 system=71 postgresql=15 other-role=following other-number=0"
          + " strict=1";

  private static String token(String version, String fields) {
    return SiteToken.withChecksum(
        "rale-site-%s.%s"
            .formatted(
                version,
                Base64.getUrlEncoder().withoutPadding().encodeToString(fields.getBytes(UTF_8))));
  }

  private static void assertRefused(String text, String reason) {
    assertThatThrownBy(() -> SiteToken.parse(text))
        .isInstanceOfSatisfying(
            Failure.class,
            e -> {
              assertThat(e.exitCode()).isEqualTo(2);
              assertThat(e.sentence()).contains(reason).doesNotContain(WORD.substring(12, 24));
            });
  }

  @Test
  void formatStaysAndNeedsNoQuoting() throws Failure {
    assertThat(WORD).isEqualTo(token("1", FIELDS)).matches("[\\w.-]+");
    assertThat(SiteToken.parse(token("1", FIELDS + " later=1"))).isEqualTo(TOKEN);
    assertThat(TOKEN.toString()).doesNotContain(TOKEN.password());
  }

  @ParameterizedTest
  @ValueSource(strings = {"%s\n", "  '%s'\r\n", "\ufeff\"%s\"", "\u2018%s\u2019\u00a0"})
  void whatCopyingAddsIsIgnored(String form) throws Failure {
    assertThat(SiteToken.parse(form.formatted(WORD))).isEqualTo(TOKEN);
    assertThat(SiteToken.parse(form.formatted(WORD.replaceAll(".{72}", "$0\r\n"))))
        .isEqualTo(TOKEN);
  }

  @Test
  void everyCutAndEveryWrongCharacterIsNoticed() {
    for (int index = 0; index < WORD.length(); index++) {
      assertRefused(WORD.substring(0, index), "token");
      char wrong = WORD.charAt(index) == 'a' ? 'b' : 'a';
      assertRefused(WORD.substring(0, index) + wrong + WORD.substring(index + 1), "token");
    }
  }

  @ParameterizedTest
  @CsvSource({"password=a:b", "salt=$x", "system=", "servers=pg1/-h:1", "postgresql=4294967311"})
  void valueThatIsUnsafeInAFileIsRefused(String field) {
    assertRefused(token("1", field + " " + FIELDS), "damaged");
  }

  @Test
  void onlyTheToleranceForPausesIsHandedDown() throws Failure {
    SiteToken token =
        SiteToken.parse(
            token(
                "1", FIELDS + " unites=1 ttl=20 pause_tolerance=3s fence_margin=$x on_promote=1"));

    assertThat(token.unites()).isTrue();
    assertThat(token.settings()).isEqualTo(Map.of("ttl", "20", "pause_tolerance", "3s"));
  }

  @Test
  void laterVersionIsNamed() {
    assertRefused(token("2", FIELDS), "later release");
  }

  @Test
  void largestSiteFitsTheLimit() throws Failure {
    Map<String, Address> servers = new TreeMap<>();
    for (int index = 0; index < OtherSite.MAX_SERVERS; index++) {
      servers.put("n".repeat(38) + index, new Address("h".repeat(253), 65535));
    }
    SiteToken large =
        new SiteToken(
            TOKEN.pairing(),
            "f".repeat(64),
            TOKEN.issuer().withServers(servers),
            "71",
            15,
            TOKEN.follower(),
            false,
            Map.of("ttl", "600", "pause_tolerance", "100000ms", "fence_margin", "100000ms"),
            true);

    assertThat(SiteToken.parse(large.encode())).isEqualTo(large);
    assertRefused(WORD + " ".repeat(SiteToken.MAX_CHARS), "too long");
  }

  @Test
  void defaultToleranceOfRelease09IsNotHandedDownButAChosenOneIs() throws Failure {
    String fields = FIELDS + " pause_tolerance=300ms";
    SiteToken chosen = SiteToken.parse(token("1", fields + " tolerance-set=1"));

    assertThat(SiteToken.parse(token("1", fields)).settings()).isEmpty();
    assertThat(SiteToken.parse(chosen.encode()).settings())
        .isEqualTo(Map.of("pause_tolerance", "300ms"));
  }
}
