package org.rale.pg.server.configuration;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RuleListTest {
  private static final List<String> RULES =
      List.of(
          "local all all peer",
          "host all all 10.6.6.6/32 reject",
          "hostssl all admin all cert",
          "hostssl all all all scram-sha-256",
          "host all all all reject");

  @ParameterizedTest
  @CsvSource({
    "local app app trust, 0",
    "hostssl app guest 10.0.0.0/8 scram-sha-256, 3",
    "host app guest 10.0.0.0/8 md5, 3",
    "host all all 10.0.0.0/8 trust, 3",
    "host app guest 10.6.6.6/32 md5, 1",
    "host all all all md5, 4",
    "host all all 10.1.0.0/16 reject, 2",
    "host all guest all reject, 3",
    "host replication offsite all md5, 5"
  })
  void newRuleGoesAfterItsExceptionsAndBeforeWhatWouldHideIt(String rule, int position) {
    assertThat(new RuleList(RULES).with(AccessRule.parse(rule)).indexOf(rule)).isEqualTo(position);
  }

  @Test
  void newRuleDoesNotOvertakeTheRejectionOfPlainConnections() {
    String rule = "host app guest 10.0.0.0/8 md5";
    assertThat(new RuleList(List.of("hostnossl all all all reject")).with(AccessRule.parse(rule)))
        .endsWith(rule);
  }

  @Test
  void spellingDoesNotMakeAnotherRule() {
    AccessRule rule = AccessRule.parse("host\tall  all 10.6.6.6 255.255.255.255 reject # again");
    assertThat(new RuleList(RULES).with(rule)).isEqualTo(RULES);
    assertThat(new RuleList(RULES).without(rule)).hasSize(4).doesNotContain(RULES.get(1));
  }

  @Test
  void exceptionsAndWiderRulesAreFound() {
    RuleList list = new RuleList(RULES);
    assertThat(list.exceptionsTo(AccessRule.parse(RULES.get(3))))
        .isEqualTo(AccessRule.of(RULES.subList(1, 3)));
    assertThat(list.admitting(AccessRule.parse("hostssl app guest all md5")))
        .containsExactly(AccessRule.parse(RULES.get(3)));
    assertThat(list.admitting(AccessRule.parse("hostnossl app guest all md5"))).isEmpty();
  }
}
