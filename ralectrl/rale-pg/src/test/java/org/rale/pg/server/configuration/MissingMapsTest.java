package org.rale.pg.server.configuration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MissingMapsTest {
  @TempDir private Path directory;

  private Optional<String> objection(String rule, String ident) throws IOException {
    Files.createDirectories(directory.resolve("maps"));
    Files.writeString(directory.resolve("maps/a.conf"), "jobs root app\n");
    Files.writeString(directory.resolve("names"), "jobs\n");
    return MissingMaps.objection(
        List.of(AccessRule.parse(rule)), Files.writeString(directory.resolve("ident"), ident));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\"jobs\" /^(.*)$ \\1 # all",
        "jobs \\\n root app\r\n",
        "include maps/a.conf",
        "include_if_exists none\ninclude_dir \"maps\"",
        "@names root app"
      })
  void mapIsFound(String ident) throws IOException {
    assertThat(objection("local all all peer map=jobs", ident)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "# jobs root app", "Jobs root app", "other jobs jobs", "jobs root"})
  void mapIsMissing(String ident) throws IOException {
    assertThat(objection("local all all peer map=jobs", ident).orElseThrow()).contains("\"jobs\"");
  }

  @ParameterizedTest
  @ValueSource(strings = {"include ident", "include none", "include_dir none", "@none root app"})
  void mapInFileThatPostgresqlCannotLoadDoesNotCount(String line) {
    assertThatIOException()
        .isThrownBy(() -> objection("local all all peer map=jobs", "jobs root app\n" + line));
  }

  @Test
  void missingFileHasNoMaps() throws IOException {
    List<AccessRule> rules = List.of(AccessRule.parse("local all all peer map=jobs"));

    assertThat(MissingMaps.objection(rules, directory.resolve("none"))).isPresent();
  }

  @ParameterizedTest
  @ValueSource(strings = {"map=\"jobs\"", "\"map=jobs\"", "clientname=DN,map=jobs # x"})
  void everySpellingOfTheOptionCounts(String options) throws IOException {
    assertThat(objection("hostssl all all all cert " + options, "")).isPresent();
  }

  @ParameterizedTest
  @ValueSource(strings = {"local all all peer # map=jobs", "local map=jobs all peer", "include x"})
  void ruleWithoutTheOptionNeedsNoMap(String rule) throws IOException {
    assertThat(objection(rule, "include none")).isEmpty();
  }
}
