package org.rale.pg.cli;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.agentkeys.SiteOverrides;
import org.rale.client.output.Failure;

final class TwoSiteConfigTest {
  private static final List<String> RULES = List.of("local all all peer");
  private static final SharedConfiguration BASE =
      SharedConfiguration.NONE.with(Map.of("jit", "on"), RULES);

  private static SiteOverrides own(String name, List<String> rules) {
    return new SiteOverrides(Map.of(name, "x"), rules, List.of());
  }

  @Test
  void followingSiteOfAUnitedPairChangesOnlyWhatIsItsOwn() throws Failure {
    for (SharedConfiguration next :
        List.of(BASE.with(Map.of(), RULES), BASE.with(BASE.settings(), List.of()))) {
      assertThatThrownBy(() -> TwoSiteConfig.requireAllowed(BASE, next, true))
          .hasMessageContaining("from the writing site");
      TwoSiteConfig.requireAllowed(BASE, next, false);
    }
    TwoSiteConfig.requireAllowed(BASE, BASE.with(own("jit", RULES)), true);
    TwoSiteConfig.requireAllowed(
        BASE, BASE.with(Map.of("jit", "on", "archive_mode", "on"), RULES), true);
  }

  @Test
  void overrideWithoutEffectIsRefused() {
    SharedConfiguration none = SharedConfiguration.NONE;

    assertThatThrownBy(
            () -> TwoSiteConfig.requireAllowed(none, none.with(own("jit", RULES)), false))
        .hasMessageContaining("only to shared ones");
    assertThatThrownBy(() ->
            TwoSiteConfig.requireAllowed(none, none.with(own("archive_mode", List.of())), false))
        .hasMessageContaining("needs no override");
  }
}
