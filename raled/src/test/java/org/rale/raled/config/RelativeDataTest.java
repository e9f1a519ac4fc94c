package org.rale.raled.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RelativeDataTest {
  private static final Path HERE = Path.of("").toAbsolutePath();
  private static final String FOUNDS = "bootstrap_cluster = true\n";

  @TempDir Path dir;

  private static NodeConfig config(String text, Map<String, String> environment) {
    return ConfigReader.parse("n.conf", text, environment).config().orElseThrow();
  }

  private static Optional<String> refusal(String text) {
    return RelativeData.refusalToStart(config(text, Map.of()), Path.of("n.conf"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "bootstrap_cluster = true | true",
        "cluster_members = 1:default:127.0.0.1:5001:6001 | true",
        "node_id = 2;cluster_members = 1:a:192.0.2.1:1:2, 2:default:127.0.0.1:5001:6001 | true",
        "node_id = 1 | false",
        "bootstrap_cluster = true;join_cluster = true | false",
        "cluster_size = 2;cluster_members = a:127.0.0.1:5001, b:192.0.2.2:5001 | false"
      })
  void onlyANodeThatWouldFormAClusterNeedsAnAbsolutePath(String lines, boolean refused) {
    String text = lines.replace(';', '\n');
    assertThat(refusal(text + "\npath = absent").isPresent()).isEqualTo(refused);
    assertThat(refusal(text + "\npath = " + dir)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"cluster.db, false", "cluster.db.saved, false", "cluster.db.new, true"})
  void existingDataIsUsedWhereItIs(String file, boolean refused) throws IOException {
    Files.createFile(dir.resolve(file));
    NodeConfig config = config(FOUNDS + "path = " + HERE.relativize(dir), Map.of());
    assertThat(RelativeData.refusalToStart(config, Path.of("n.conf")).isPresent())
        .isEqualTo(refused);
    assertThat(RelativeData.refusalToRestore(config).isPresent()).isEqualTo(refused);
  }

  @ParameterizedTest
  @CsvSource({
    "n.conf, 1, false",
    "conf/n.conf, 1, false",
    "./conf/../n.conf, 1, false",
    "../n.conf, 1, true",
    "../conf/n.conf, 1, true",
    "etc/n.conf, 1, true",
    "n.conf, 3, true"
  })
  void sampleOfTheCProjectFoundsItsClusterInOneDirectoryOnly(Path file, int size, boolean refused) {
    NodeConfig config = config(FOUNDS + "data_dir = ./absent\ncluster_size = " + size, Map.of());
    assertThat(RelativeData.refusalToStart(config, file).isPresent()).isEqualTo(refused);
  }

  @Test
  void refusalSaysWhereThePathIsSet() {
    assertThat(refusal(FOUNDS).orElseThrow())
        .contains("no cluster.db in " + HERE.resolve("db1") + ",", "former working directory")
        .contains("add this line to the configuration: path = ");
    assertThat(refusal(FOUNDS + "data_dir = ./a").orElseThrow())
        .contains("replace the line n.conf:2 with: path = ");
    NodeConfig config = config(FOUNDS + "path = /a", Map.of("RALE_DATA_DIR", "b c"));
    assertThat(RelativeData.refusalToRestore(config).orElseThrow())
        .endsWith("To restore here, set the variable: RALE_DATA_DIR='" + HERE + "/b c'");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "./a/b | a/b",
        "./../../a | ../../a",
        "\"a \\\" #$${b}\" | a \" #${b}",
      })
  void printedLineNamesTheSameDirectory(String value, Path meant) {
    assertThat(following(refusal(FOUNDS + "path = " + value)))
        .isEqualTo(HERE.resolve(meant).normalize());
  }

  @ParameterizedTest
  @ValueSource(strings = {"link/../a", "link/./../a"})
  void printedLineKeepsAStepBackFromWhatMayBeALink(String value) {
    assertThat(following(refusal(FOUNDS + "path = " + value))).isEqualTo(HERE.resolve(value));
  }

  private static Path following(Optional<String> refusal) {
    String message = refusal.orElseThrow();
    return config(message.substring(message.indexOf("path = ")), Map.of()).dataDirectory();
  }
}
