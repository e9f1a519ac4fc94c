package org.rale.pg.server.configuration;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HiddenRulesTest {
  private static List<String> warnings(String rules) {
    return HiddenRules.among(AccessRule.in(rules.replace(';', '\n')), "replicator");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "hostssl all all all md5; hostssl app app 127.0.0.0/8 reject",
        "hostssl all all all md5; hostssl app guest 10.0.0.0/24 md5",
        "host all all all reject; hostssl app +staff db.example.com cert",
        "local all all peer; local \"replication\" app md5",
        "host a, b all 10.0.0.0 255.0.0.0 md5; host \"b\" c 10.1.2.3/16 reject # why",
        "host all all fd00::/8 md5; host all all FD00:0::1/128 trust",
        "hostssl all all all md5; hostnossl all all all md5; host a b all reject",
        "host all all 0.0.0.0/0 md5; host all all ::/0 md5; host a b all reject"
      })
  void hbaRuleFullyShadowedByEarlierRulesIsReportedAsHavingNoEffect(String rules) {
    assertThat(warnings(rules)).singleElement().asString().contains("has no effect");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "hostssl all all all md5; host app app 10.0.0.0/8 reject",
        "hostssl all all all md5; host app app 10.0.0.0/8 gss",
        "host app +staff all md5; host all bob all reject",
        "host replication replicator all md5; host all,replication all 10.0.0.0/8 reject"
      })
  void restrictiveHbaRulePartlyShadowedByAnEarlierRuleIsReported(String rules) {
    assertThat(warnings(rules)).singleElement().asString().contains("is hidden from");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "host app app 10.0.0.0/8 md5; host all all all reject",
        "host all bob all reject; host all all all md5",
        "host all all all md5; host replication all all reject; local all all peer",
        "host all all 10.0.0.0/9 md5; host all all 10.128.0.0/9 reject",
        "host all all 0.0.0.0/0 md5; host all all ::1/128 reject",
        "host \"all\" all all md5; host app all all reject",
        "host postgres replicator all md5; host all all 10.0.0.0/8 reject",
        "include more.conf; host a b 10.0.0.1; \"; host a b :x:/999 reject"
      })
  void specificBeforeGeneralDisjointAndUnparsableHbaRulesAreNotReported(String rules) {
    assertThat(warnings(rules)).isEmpty();
  }

  @Test
  void warningOmitsAuthenticationOptionsSuchAsPasswords() {
    assertThat(warnings("local all all ldap ldapbindpasswd=hunter2; local a b reject"))
        .singleElement()
        .asString()
        .contains("\"local all all ldap\"")
        .doesNotContain("hunter2");
  }
}
