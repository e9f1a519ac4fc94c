package org.rale.pg.rules.model;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.States;
import org.rale.agentkeys.Traits;

/** The limits that follow from the settings. */
final class PolicyLimitsTest {

  private static Policy policy(Policy.Mode mode, boolean standIn, long toleranceMs) {
    Traits traits = Traits.DEFAULT.withTolerance(toleranceMs);
    return new Policy(
        "pg2",
        new Address("db2", 5432),
        10_000,
        1500,
        mode,
        5000,
        1500,
        30_000,
        0,
        true,
        true,
        standIn,
        traits,
        "",
        true,
        5000);
  }

  @ParameterizedTest
  @CsvSource({
    // The tolerance that is set, a key, and the limits of the tolerance, a stall and a silence.
    "300,  pause-risks,           300,  1500, 5000",
    "300,  pause-risks=version=1, 5000, 5000, 6500",
    "6000, pause-risks=version=1, 6000, 6000, 7500"
  })
  void p09RisksOnlyRaiseTheToleranceAndEveryLimitOutlastsIt(
      long set, String key, long tolerance, long stall, long silence) {
    assertThat(policy(Policy.Mode.ON, true, set).in(States.of(key)))
        .returns(tolerance, Policy::pauseToleranceMs)
        .returns(stall, Policy::stallTimeoutMs)
        .returns(silence, Policy::healthTimeoutMs)
        .returns(silence, Policy::guardTimeoutMs);
  }

  @ParameterizedTest
  @CsvSource({"ON, true, true", "ON, false, false", "STRICT, true, false", "OFF, true, false"})
  void p05OnlyTheModeOnGoesOnAloneWithAStandIn(Policy.Mode mode, boolean set, boolean uses) {
    assertThat(policy(mode, set, 300).usesStandIn()).isEqualTo(uses);
  }

  @Test
  void p24ServerInADrillReportsItsRealAddressAndTheWayBack() {
    Policy confined = policy(Policy.Mode.ON, true, 300).under(Confinement.ofDrill(7));

    assertThat(confined.address()).isEqualTo(new Address("db2", 5439));
    assertThat(confined.traits().drillShift()).isEqualTo(7);
  }
}
