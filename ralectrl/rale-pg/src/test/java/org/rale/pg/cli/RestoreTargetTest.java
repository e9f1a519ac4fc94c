package org.rale.pg.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.client.output.Failure;

final class RestoreTargetTest {
  private static final Instant NOON = Instant.parse("2026-07-01T12:00:00Z");
  private static final List<String> SERVERS =
      List.of("GMT", "Europe/Berlin", "Asia/Kolkata", "Asia/Shanghai", "America/Regina");

  @ParameterizedTest
  @ValueSource(
      strings = {
        "2026-07-01 14:00:00+02",
        "2026-07-01T12:00Z",
        "2026-07-01 14:00:00.000 CEST",
        "2026-07-01 17:30:00 IST",
        " 2026-07-01\u00a012:00:00.000 utc ",
        "2026-07-01 17:30 +0530",
        "2026-07-01T08:00:00,0-04:00",
        "2026-07-01 14:00 europe/berlin"
      })
  void acceptsPostgresAndIso8601TimestampFormats(String text) throws Failure {
    assertThat(RestoreTarget.parse(text, List.of(), SERVERS)).isEqualTo(NOON);
  }

  @Test
  void timeWithoutZoneIsAcceptedIfMachineAndDatabaseAgree() throws Failure {
    assertThat(RestoreTarget.parse("2026-07-01 12:00", List.of("Etc/UTC", "GMT"), SERVERS))
        .isEqualTo(NOON);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "2026-07-01 12:00",
        "2026-07-01 12:00 CST",
        "2026-07-01 12:00 CET",
        "2026-07-01 12:00 EDT",
        "2026-07-01 12:00 UTC+2",
        "2026-10-25 02:30 Europe/Berlin",
        "2026-03-29 02:30 Europe/Berlin"
      })
  void ambiguousTimeIsRefused(String text) {
    assertThatThrownBy(() -> RestoreTarget.parse(text, List.of("UTC", "Europe/Berlin"), SERVERS))
        .isInstanceOf(Failure.class)
        .hasMessageContaining("ambiguous");
  }

  @ParameterizedTest
  @ValueSource(strings = {"yesterday", "2026-07-01", "2026-02-30 12:00Z", "2026-07-01 12:00+99"})
  void malformedTimeIsRefused(String text) {
    assertThatThrownBy(() -> RestoreTarget.parse(text, List.of("UTC"), SERVERS))
        .isInstanceOf(Failure.class)
        .hasMessageContaining("not a valid time");
  }

  @Test
  void abbreviationTellsTheTwoHoursOfAChangeOfClocksApart() throws Failure {
    assertThat(RestoreTarget.parse("2026-10-25 02:30 CEST", List.of(), SERVERS))
        .isEqualTo("2026-10-25T00:30:00Z");
    assertThat(RestoreTarget.parse("2026-10-25 02:30 CET", List.of(), SERVERS))
        .isEqualTo("2026-10-25T01:30:00Z");
  }
}
