package org.rale.raled.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Variables that override a key since release 0.4, and that earlier files may use otherwise. */
class VariableCompatibilityTest {
  @ParameterizedTest
  @CsvSource({
    "log_directory = ${RALE_LOG_DIR}/node2, /logs/node2, 0",
    "LOG_DIR = \"${RALE_LOG_DIR:/var/log}/node2\", /logs/node2, 0",
    "node_id = 2, /logs, 0",
    "log_directory = /other # ${RALE_LOG_DIR}, /logs, 1",
    "log_directory = /$${RALE_LOG_DIR}, /logs, 1"
  })
  void environmentVariableOverridesSettingUnlessTheFileExpandsThatVariable(
      String line, String directory, int warnings) {
    Loaded loaded = ConfigReader.parse("a.conf", line, Map.of("RALE_LOG_DIR", "/logs"));
    assertThat(loaded.config().orElseThrow().logging().directory()).hasToString(directory);
    assertThat(loaded.problems()).hasSize(warnings);
  }

  @Test
  void conflictingOrInvalidVariablesStillYieldAValidConfiguration() {
    Loaded loaded =
        ConfigReader.parse(
            "a.conf",
            "path = ${RALE_STATE_DIR}/2",
            Map.of(
                "RALE_LOG_DIR",
                "/logs",
                "RALE_LOG_DIRECTORY",
                "/logs/2",
                "RALE_STATE_DIR",
                "/state",
                "RALE_NODE_ZONE",
                "eu/west"));
    assertThat(loaded.config().orElseThrow().logging().directory()).hasToString("/logs/2");
    assertThat(loaded.problems()).singleElement().asString().contains("does not set node_zone");
  }

  @Test
  void dataDirVariableOverridesEvenAPathSettingThatExpandsIt() {
    Loaded loaded =
        ConfigReader.parse("a.conf", "path = ${RALE_DATA_DIR}/2", Map.of("RALE_DATA_DIR", "/data"));
    assertThat(loaded.config().orElseThrow().dataDirectory()).hasToString("/data");
    assertThat(loaded.problems()).singleElement().asString().contains("overrides path");
  }
}
