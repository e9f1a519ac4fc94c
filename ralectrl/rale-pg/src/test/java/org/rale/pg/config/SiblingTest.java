package org.rale.pg.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class SiblingTest {
  @Test
  void manualHasARowForExactlyTheseNames() throws IOException {
    Pattern name = Pattern.compile("`(DATA\\.[a-z.-]+)(TIME|OID)?`");
    Stream<String> documented =
        Files.readAllLines(Path.of("../../docs/reference/FILES.md")).stream()
            .filter(line -> line.startsWith("| "))
            .flatMap(row -> name.matcher(row.split("\\|")[1]).results())
            .map(found -> found.group(1));

    assertThat(documented)
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(Sibling.values()).map(each -> each.of(Path.of("DATA")).toString()).toList());
  }

  @Test
  void guardLeavesTheMarkThatTheAgentReads() {
    assertThat(Path.of("../../scripts/postgresql/guard"))
        .content()
        .contains(">\"" + Sibling.UNMANAGED.of(Path.of("$data")) + "\"");
  }
}
