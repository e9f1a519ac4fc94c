package org.rale.agentkeys;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.diagnosis.Diagnosis;

final class AgeTest {
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

  @ParameterizedTest
  @CsvSource({"-61, 1 min 1 s ago", "300, 0 s ago", "301, 5 min 1 s in the future"})
  void onlyASmallDifferenceOfTheClocksPassesForThePresent(long ahead, String phrase) {
    assertThat(Age.of(NOW.plusSeconds(ahead), NOW).phrase()).isEqualTo(phrase);
  }

  @Test
  void extremeTimesHaveAnAge() {
    assertThat(Age.ofEpochSecond(Long.MAX_VALUE, NOW).phrase()).endsWith("future");
    assertThat(Age.of(Instant.MIN, NOW).phrase()).endsWith("ago");
  }

  @Test
  void recordsOfNextYearAreNotRecent() {
    Instant then = NOW.plus(Duration.ofDays(365));
    PrimaryChange failover = PrimaryChange.parse("from=a to=b at=" + then.toEpochMilli());

    assertThat(failover.isRecentFailover(then)).isTrue();
    assertThat(failover.isRecentFailover(NOW)).isFalse();
    assertThat(new NearMisses(1, 1, then.getEpochSecond()).note(NOW)).isEmpty();
    assertThat(new Diagnosis(List.of(), List.of(), then.getEpochSecond()).backupAge(NOW))
        .isEqualTo("the last backup is dated 365 d 0 h in the future");
  }
}
