package org.rale.pg.server.session;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class PassfileTest {
  private static final List<List<String>> WANTED =
      List.of(List.of("localhost", "/run"), List.of("5432"), List.of("postgres"), List.of("admin"));

  @Test
  void firstMatchingLineGivesTheUnescapedPassword() {
    String text =
        """
        #*:*:*:*:comment
        *:*:*:replicator:other
        *:5433:*:*:other
        /run:*:postgres:admin:a\\:b\\\\c
        *:*:*:*:later
        """;

    assertThat(Passfile.find(text, WANTED)).isEqualTo("a:b\\c");
  }

  @Test
  void anIncompleteLineMatchesNothing() {
    assertThat(Passfile.find("*:*:*:*\n", WANTED)).isEmpty();
  }
}
