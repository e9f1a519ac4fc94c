package org.rale.pg.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Execution(ExecutionMode.CONCURRENT)
final class AgentScenarioTest {
  static List<String> names() throws IOException {
    try (Stream<Path> files = Files.list(Scenario.DIRECTORY)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(".scenario"))
          .map(name -> name.replace(".scenario", ""))
          .sorted()
          .toList();
    }
  }

  /** The property rale.scenarios selects the names that contain a regular expression. */
  static Stream<String> selected() throws IOException {
    return names().stream()
        .filter(Pattern.compile(System.getProperty("rale.scenarios", "")).asPredicate());
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("selected")
  void scenarioPasses(String name) {
    Scenario.run(name);
  }

  @Test
  void everySafetyRuleHasAScenario() throws IOException {
    List<String> rules =
        Pattern.compile("\\*\\*P-(\\d\\d) ")
            .matcher(Files.readString(Path.of("../../docs/dev/SAFETY.md")))
            .results()
            .map(rule -> "p" + rule.group(1))
            .toList();
    assertThat(rules)
        .isNotEmpty()
        .isSubsetOf(names().stream().map(name -> name.split("-")[0]).toList());
  }
}
