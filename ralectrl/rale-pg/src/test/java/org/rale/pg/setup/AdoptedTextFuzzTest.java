package org.rale.pg.setup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.client.output.Failure;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.server.configuration.AccessRule;

/** Text that setup reads from a server that it adopts. Every parser gets the whole input. */
final class AdoptedTextFuzzTest {
  static Stream<byte[]> seeds() {
    return Stream.of(
            "ANY 2 (\"a\",\"b\",\"c\")",
            "first 1 (a, *)",
            "/usr/bin/postgres \"-D\" \"/d\" \"--max-connections=9\" \"-c\" \"Port=1\"",
            "host replication +g 10.1.0.0/16 reject\nhostssl replication r,@f 10.0.0.0/8 md5\n")
        .map(text -> text.getBytes(UTF_8));
  }

  @MethodSource("seeds")
  @FuzzTest
  void text(byte[] input) {
    String text = new String(input, UTF_8);
    assertThat(
            CommitGuarantee.ofNamesAfterAgent(text)
                .weakenedBy(Policy.Mode.OFF, List.of())
                .isEmpty())
        .isEqualTo(text.isBlank());
    assertThat(EffectiveSettings.options(text).keySet()).allMatch(name -> name.matches("[^A-Z-]+"));
    for (List<String> roles : List.of(List.<String>of(), List.of("r", "g"))) {
      try {
        assertThat(AccessRule.in(RewindRules.of(text, "r", roles)))
            .as("the rules for pg_rewind grant no replication")
            .noneMatch(rule -> rule.governsReplicationBy("r"));
      } catch (Failure e) {
        assertThat(e).hasMessageContaining("the rule");
      }
    }
  }
}
