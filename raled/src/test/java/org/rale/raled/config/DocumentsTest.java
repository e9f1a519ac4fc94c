package org.rale.raled.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The manual and the sample file must match the declared keys. After a change of a key: {@code mvn
 * -pl raled -am test -Dtest=DocumentsTest -Dsurefire.failIfNoSpecifiedTests=false
 * -Drale.write=true}
 */
class DocumentsTest {
  private static final Path SAMPLE = Path.of("../conf/raled.conf.sample");
  private static final Path MANUAL = Path.of("../docs/store/CONFIGURATION.md");

  private static void assertContent(Path file, String expected) throws IOException {
    if (Boolean.getBoolean("rale.write")) {
      Files.writeString(file, expected);
    }
    assertThat(Files.readString(file))
        .as("%s is old: see the comment of this test", file)
        .isEqualTo(expected);
  }

  @Test
  void sampleFileMatchesTheTextGeneratedFromTheDeclaredKeys() throws IOException {
    assertContent(SAMPLE, KeyDocuments.sample());
  }

  @Test
  void manualMatchesGeneratedTablesAndListsEveryKeyThatHasAnEffect() throws IOException {
    String manual = Files.readString(MANUAL);
    int mark = manual.indexOf(KeyDocuments.MARK);
    assertThat(mark).isPositive();
    String tables = KeyDocuments.tables();
    assertContent(MANUAL, manual.substring(0, mark) + KeyDocuments.MARK + tables);
    for (ConfigKey<?> key : ConfigKeys.ALL) {
      if (!key.is(ConfigKey.Trait.IGNORED)) {
        assertThat(tables).contains("`" + key.name() + "`");
      }
    }
  }

  @Test
  void sampleFileShowsTheDefaultValues() {
    NodeConfig asItStands = read(KeyDocuments.sample());
    String uncommented =
        Pattern.compile("(?m)^#(?=[a-z_]+ = \\S)").matcher(KeyDocuments.sample()).replaceAll("");
    NodeConfig spelledOut = read(uncommented);
    assertThat(spelledOut.settings().given()).hasSizeGreaterThan(40);
    assertThat(spelledOut.raleConfig()).isEqualTo(asItStands.raleConfig());
    assertThat(spelledOut.logging()).isEqualTo(asItStands.logging());
    assertThat(Reload.between(asItStands, spelledOut).needRestart()).isEmpty();
  }

  private static NodeConfig read(String text) {
    Loaded loaded = ConfigReader.parse("sample", text, Map.of());
    assertThat(loaded.errors()).isEmpty();
    return loaded.config().orElseThrow();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void quickStartFilesAreValidWithDistinctIdsPortsAndDirectories(int id) {
    Loaded loaded = ConfigReader.read(Path.of("../conf/raled" + id + ".conf"), Map.of());
    assertThat(loaded.problems()).isEmpty();
    NodeConfig config = loaded.config().orElseThrow();
    assertThat(
            List.of(
                config.nodeId(),
                config.nodeName(),
                config.nodeIp(),
                config.ralePort(),
                config.dstorePort(),
                config.controlSocket().toString()))
        .containsExactly(
            id,
            "node" + id,
            "127.0.0.1",
            7390 + 10 * id,
            7391 + 10 * id,
            "/tmp/rale_" + (7390 + 10 * id) + ".sock");
    assertThat(config.dataDirectory()).isEqualTo(Path.of("./data/node" + id));
    assertThat(config.founders()).isEmpty();
  }
}
