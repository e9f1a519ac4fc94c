package org.rale.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import java.util.List;
import org.junit.jupiter.api.Test;

class AssignmentsTest {
  private static final List<String> ENTRIES = List.of("z=1", "a=x=y", "bare", "=v", "e=", "z=2");

  @Test
  void firstValueCountsInAnEnvironment() {
    assertThat(Assignments.firstWins(ENTRIES))
        .containsExactly(entry("z", "1"), entry("a", "x=y"), entry("e", ""));
  }

  @Test
  void lastValueCountsOnACommandLine() {
    assertThat(Assignments.lastWins(ENTRIES))
        .containsExactly(entry("z", "2"), entry("a", "x=y"), entry("e", ""));
  }
}
