package org.rale.pg.supervisor;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.supervisor.WraparoundWatch.Counter;
import org.rale.pg.supervisor.WraparoundWatch.Usage;

final class WraparoundWatchTest {
  @ParameterizedTest
  @CsvSource({
    "200000000, 1000000000, false",
    "200000000, 1200000000, true",
    "100000, 900000000, false",
    "2000000000, 2050000000, false",
    "2000000000, 2080000000, true"
  })
  void autovacuumGetsTimeWhateverItsThreshold(long freezeAge, long age, boolean alarming) {
    assertThat(new Usage(Counter.TRANSACTIONS, age, freezeAge).isAlarming()).isEqualTo(alarming);
  }

  @ParameterizedTest
  @CsvSource({"2144483646, WRAPAROUND_APPROACHING", "2144483647, WRAPAROUND_STOP"})
  void onlyARefusalIsCritical(long age, ProblemCode code) {
    Usage usage = new Usage(Counter.TRANSACTIONS, age, 200_000_000);
    assertThat(usage.problem(FreezeObstacle.ofDatabase("app")).code()).isEqualTo(code);
  }

  @ParameterizedTest
  @EnumSource(names = {"WRAPAROUND_APPROACHING", "WRAPAROUND_STOP", "READ_ONLY_BY_DEFAULT"})
  void refusedWritesHaveNoEffectOnTheChoiceOfAPrimary(ProblemCode code) {
    assertThat(code.impairsPrimary()).isFalse();
    assertThat(code.isDamage()).isFalse();
  }
}
