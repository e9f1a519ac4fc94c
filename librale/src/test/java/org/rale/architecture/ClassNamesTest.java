package org.rale.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Within one program, a name means one class, in a stack trace as in a conversation. */
class ClassNamesTest {
  private static final String SHARED = "librale librale/agent-keys librale/common ";

  @ParameterizedTest
  @ValueSource(strings = {"raled", "ralectrl/client ralectrl", "ralectrl/client ralectrl/rale-pg"})
  void noTwoClassesOfAProgramShareAName(String modules) throws IOException {
    List<String> names = new ArrayList<>();
    for (String module : (SHARED + modules).split(" ")) {
      try (Stream<Path> files = Files.walk(Path.of("..", module, "src/main/java"))) {
        files
            .map(file -> file.getFileName().toString())
            .filter(name -> name.matches("[A-Z]\\w*\\.java"))
            .forEach(names::add);
      }
    }

    assertThat(names).contains("Main.java").doesNotHaveDuplicates();
  }
}
