package org.rale.agentkeys;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PauseRisksTest {
  private static final long NOW = 1_700_000_000;
  private static final long DAY = 86_400;

  private static PauseRisks at(long second, PauseRisks before, String... present) {
    return before.next(List.of(present), name -> false, second);
  }

  private static PauseRisks read(String value) {
    return PauseRisks.of(States.healthy("pause-risks=" + value));
  }

  @Test
  void riskIsForgottenADayAfterItsEnd() {
    PauseRisks present = at(NOW - 5 * DAY, PauseRisks.NONE, "feed");
    assertThat(at(NOW, present, "feed")).isEqualTo(present);

    PauseRisks ended = at(NOW, present);
    assertThat(at(NOW + DAY - 1, ended)).isEqualTo(ended).isNotEqualTo(PauseRisks.NONE);
    assertThat(at(NOW + DAY, ended)).isEqualTo(PauseRisks.NONE);
    assertThat(at(NOW + DAY, ended, "feed")).isEqualTo(present);
  }

  @Test
  void clockThatWasSetBackKeepsARiskOnlyForADay() {
    PauseRisks future = new PauseRisks(Map.of("feed", NOW + 365 * DAY));

    assertThat(at(NOW + DAY, at(NOW, future))).isEqualTo(PauseRisks.NONE);
  }

  @Test
  void manyEndedRisksDisplaceNeitherAPresentNorTheLatest() {
    String[] slots = IntStream.range(0, 128).mapToObj(each -> "a" + each).toArray(String[]::new);
    PauseRisks ended = at(NOW, at(NOW, PauseRisks.NONE, slots), "y");

    assertThat(at(NOW + 1, ended, "z").endedAt())
        .hasSize(PauseRisks.MAX_ENTRIES)
        .containsKeys("y", "z");
  }

  @Test
  void reasonNamesOnlyPresentRisksIfThereAreAny() {
    PauseRisks risks = new PauseRisks(Map.of("a", 0L, "b", 0L, PauseRisks.UNLOGGED, NOW));

    assertThat(read(risks.encode())).isEqualTo(risks);
    assertThat(risks.reason()).isEqualTo("a failover would lose the slots a, b");
    assertThat(read("version=1 risks=unlogged-tables:5").reason())
        .isEqualTo("less than a day ago, a failover would have lost the rows of unlogged tables");
  }

  @ParameterizedTest
  @ValueSource(strings = {"version=2 risks=a:0", "version=1", "version=1 risks=a,b:x,c;d:0,:0"})
  void unreadableEntriesAreIgnored(String value) {
    assertThat(read(value)).isEqualTo(PauseRisks.NONE);
  }
}
