package org.rale.pg;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The simulator proves the agent only as long as its decisions depend on their inputs alone. */
class PurityTest {
  /** Names that must not occur in a class file's constant pool. */
  private static final String IMPURE =
      "java/(io/(?!Serializable)|nio/|net/|sql/|time/|security/|util/(concurrent/|Random|Timer|Date))"
          + "|java/lang/(Thread|Process|Runtime(?!Exception))|currentTimeMillis|nanoTime|getenv"
          + "|org/rale/pg/(server|store|config|cli)/";

  @ParameterizedTest
  @ValueSource(strings = "rules")
  void usesNoInputOutputClockOrThread(String name) throws IOException {
    try (Stream<Path> files = Files.list(Path.of("target/classes/org/rale/pg", name))) {
      List<Path> classes = files.toList();
      assertThat(classes).isNotEmpty();
      for (Path file : classes) {
        Matcher impure = Pattern.compile(IMPURE).matcher(Files.readString(file, ISO_8859_1));
        assertThat(impure.results().map(each -> each.group())).as("%s", file).isEmpty();
      }
    }
  }
}
