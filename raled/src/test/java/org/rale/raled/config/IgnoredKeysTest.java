package org.rale.raled.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.raled.config.ConfigKeysTest.read;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Files that were written for the C project. */
class IgnoredKeysTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "state_dir = /srv/state|Use path",
        "cluster_size = 5|ralectrl ADD",
        "log_max_size = 20MB|raled_log_rotation_size",
        "db_sync_mode = off|Every write is synced",
        "auth_method = None|require_auth",
        "cluster_members = a:10.1.0.1:9000, b:[fd00::2]:9000|id:name:ip:rale_port:dstore_port"
      })
  void aSettingWithoutEffectOnlyWarns(String line, String advice) {
    Loaded loaded = read(line);
    assertThat(loaded.config().orElseThrow().raleConfig())
        .isEqualTo(read("").config().orElseThrow().raleConfig());
    assertThat(loaded.problems())
        .singleElement()
        .satisfies(problem -> assertThat(problem.render()).contains("no effect", advice));
  }

  @Test
  void legacyAuthMethodSettingIsAnErrorThatPointsToRequireAuth() {
    Loaded loaded = read("auth_method = password");
    assertThat(loaded.config()).isEmpty();
    assertThat(loaded.errors().get(0).render()).contains("require_auth");
  }

  @Test
  void legacyLogDirectoryAndLogLevelSettingsStillApply() {
    NodeConfig.Logging logs =
        read("log_dir = /srv/log\nlog_level_dstore = DEBUG\nlog_level_network = error")
            .config()
            .orElseThrow()
            .logging();
    assertThat(logs.directory()).hasToString("/srv/log");
    assertThat(logs.all())
        .extracting(LogConfig::level)
        .containsExactly(LogLevel.INFO, LogLevel.DEBUG, LogLevel.ERROR);
  }

  @Test
  void legacyVariablesCauseWarningsUnlessTheFileExpandsOneOfThem() {
    Map<String, String> variables = Map.of("RALE_PORT", "9000", "RALE_CONFIG", "a.conf");
    assertThat(ConfigReader.parse("a.conf", "rale_port = ${RALE_PORT}", variables).problems())
        .isEmpty();
    assertThat(ConfigReader.parse("b.conf", "node_id = 2", variables).problems())
        .map(problem -> problem.detail())
        .containsExactly("Use --config.", "Use RALE_RALE_PORT.");
  }
}
