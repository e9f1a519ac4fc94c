package org.rale.pg.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.client.output.Failure;

class RewindRulesTest {
  private static final String ADMIT = "host replication rep all md5\n";

  @Test
  void rejectRuleForAGroupIsCopiedOnlyIfTheUserIsAMember() throws Failure {
    String file = "host replication +contractors 10.0.0.0/8 reject\n" + ADMIT;
    assertThat(RewindRules.of(file, "rep", List.of("rep")).lines().skip(1))
        .containsExactly("host postgres rep all md5");
    assertThat(RewindRules.of(file, "rep", List.of("rep", "contractors")).lines().skip(1))
        .containsExactly("host postgres rep 10.0.0.0/8 reject", "host postgres rep all md5");
  }

  @ParameterizedTest
  @ValueSource(strings = {"@barred", "/^guest", "+contractors"})
  void unresolvableRejectRuleIsAnErrorOnlyBeforeTheAdmittingRule(String users) throws Failure {
    String reject = "host replication " + users + " all reject\n";
    assertThatThrownBy(() -> RewindRules.of(reject + ADMIT, "rep", List.of()))
        .isInstanceOf(Failure.class);
    assertThat(RewindRules.of(ADMIT + reject, "rep", List.of())).doesNotContain("reject");
  }
}
