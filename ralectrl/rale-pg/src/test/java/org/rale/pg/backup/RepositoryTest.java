package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.pg.host.Runner;

class RepositoryTest {
  @Test
  void failureSaysWhyPgBackRestHasFoundNoServer() {
    List<String> lines =
        List.of(
            "WARN: option 'repo1-retention-full' is not set",
            "WARN: unable to check pg1: unexpected control version = 1800",
            "ERROR: [056]: unable to find primary cluster");

    assertThat(Repository.failure("stanza-create", new Runner.Output(56, lines)).text())
        .contains("[056]", "control version = 1800", "supports its version")
        .doesNotContain("retention");
  }
}
