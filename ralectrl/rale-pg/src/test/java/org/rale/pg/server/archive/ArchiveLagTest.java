package org.rale.pg.server.archive;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ArchiveLagTest {
  @ParameterizedTest
  @CsvSource({
    "0, 0, 9999, false",
    "1, 5, 9999, false",
    "900, 299, 1, false",
    "900, 300, 1, true",
    "1, 90, 90, true"
  })
  void idlenessAndAShortBacklogAreNoProblem(int segments, long age, long idle, boolean warns) {
    assertThat(new ArchiveLag(segments, age).problem(idle).isPresent()).isEqualTo(warns);
  }
}
