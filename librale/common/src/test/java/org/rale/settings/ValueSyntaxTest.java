package org.rale.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ValueSyntaxTest {
  @ParameterizedTest
  @CsvSource({
    "30, SECONDS, 30000",
    ".5, SECONDS, 500",
    "500ms, SECONDS, 500",
    "2 MIN, MILLISECONDS, 120000",
    "1.5kB, BYTES, 1536",
    "16, MEGABYTES, 16777216"
  })
  void convertsUnits(String text, Unit bare, long expected) throws BadValueException {
    assertThat(ValueSyntax.amount(text, bare, 0, Long.MAX_VALUE)).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "s",
        "-1",
        "-0.0001",
        "1e3",
        "1MB",
        "1m",
        "1.5ms",
        "1,5",
        "1 0",
        "٣",
        "18446744073709552s"
      })
  void refusesInvalidTimes(String text) {
    assertThatThrownBy(() -> ValueSyntax.amount(text, Unit.SECONDS, 0, Long.MAX_VALUE))
        .isInstanceOf(BadValueException.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "74o1", "0", "-1", "65536", "1.0", "1s", "18446744073709551617"})
  void refusesInvalidIntegers(String text) {
    assertThatThrownBy(() -> ValueSyntax.integer(text, 1, 65535))
        .isInstanceOf(BadValueException.class);
  }

  @Test
  void splitsListsAtCommasAndBlanks() {
    assertThat(ValueSyntax.list(" a,b\tc , d,")).containsExactly("a", "b", "c", "d");
  }
}
