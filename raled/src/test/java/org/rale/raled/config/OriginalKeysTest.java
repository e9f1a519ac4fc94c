package org.rale.raled.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.raled.config.ConfigKeysTest.read;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.RaleConfig.Founder;
import org.rale.settings.ConfigProblem;

/** The C project's keys external_ip and bootstrap_cluster. */
class OriginalKeysTest {
  @Test
  void externalIpIsTheAddressForPeers() {
    Loaded loaded = read("bind_ip = 0.0.0.0\nexternal_ip = 192.0.2.1");
    assertThat(loaded.problems())
        .map(ConfigProblem::message)
        .noneMatch(text -> text.contains("effect"));
    assertThat(loaded.config().orElseThrow().raleConfig().host()).isEqualTo("192.0.2.1");
    assertThat(loaded.config().orElseThrow().bindIp()).isEqualTo("0.0.0.0");
  }

  @Test
  void externalIpWithoutBindIpWarnsAndNodeStaysOnLoopback() {
    Loaded loaded = read("external_ip = 192.0.2.1");
    assertThat(loaded.config().orElseThrow().bindIp()).isEqualTo("127.0.0.1");
    assertThat(loaded.problems())
        .map(ConfigProblem::message)
        .contains("external_ip has no effect without bind_ip");
  }

  @Test
  void variableDoesNotOverrideAFileThatExpandsIt() {
    String text = "bind_ip = 0.0.0.0\nexternal_ip = ${RALE_EXTERNAL_IP}.example";
    Loaded loaded = ConfigReader.parse("a", text, Map.of("RALE_EXTERNAL_IP", "db1"));
    assertThat(loaded.config().orElseThrow().nodeIp()).isEqualTo("db1.example");
  }

  @Test
  void nodeIpOverridesExternalIpWithAWarning() {
    Loaded loaded = read("external_ip = 192.0.2.1\nnode_ip = 192.0.2.2");
    assertThat(loaded.config().orElseThrow().nodeIp()).isEqualTo("192.0.2.2");
    assertThat(loaded.problems())
        .map(ConfigProblem::message)
        .contains("external_ip has no effect, because node_ip is set");
  }

  @Test
  void invalidExternalIpOrBootstrapClusterIsAnError() {
    Loaded loaded = read("node_id = 1\nexternal_ip = 0.0.0.0\nbootstrap_cluster = maybe");
    assertThat(loaded.config()).isEmpty();
    assertThat(loaded.problems())
        .map(ConfigProblem::message)
        .containsExactly(
            "invalid value for external_ip: \"0.0.0.0\"",
            "invalid value for bootstrap_cluster: \"maybe\"");
  }

  @Test
  void externalIpAndBootstrapClusterAreIgnoredIfTheirVariablesAreUnset() {
    Loaded loaded = read("external_ip = ${A:}\nbootstrap_cluster = ${B:}");
    assertThat(loaded.problems()).isEmpty();
    assertThat(loaded.config().orElseThrow().raleConfig())
        .isEqualTo(read("").config().orElseThrow().raleConfig());
  }

  @Test
  void bootstrapClusterMakesNodeTheSoleInitialMemberUnlessFoundersAreCleared() {
    NodeConfig config =
        ConfigReader.parse("a", "", Map.of("RALE_BOOTSTRAP_CLUSTER", "on")).config().orElseThrow();
    assertThat(config.raleConfig().founders())
        .containsExactly(new Founder(1, "default", "127.0.0.1", 5001, 6001));
    assertThat(config.withoutFounders().raleConfig().founders()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "cluster_members = a:127.0.0.1:5001, b:192.0.2.2:5001|true",
        "cluster_members = default:192.0.2.1:5001, b:192.0.2.2:5001|true",
        "cluster_members = b:192.0.2.2:5001, a:127.0.0.1:5001|false",
        "cluster_members = 1:default:127.0.0.1:5001:6001, 2:b:192.0.2.2:5001:6001|false",
        "cluster_size = 3|true",
        "'cluster_size = 3\nnode_id = 2'|false",
        "'cluster_size = 1\nnode_id = 2'|true",
        "join_cluster = true|false",
        "join_cluster = false|true"
      })
  void bootstrapClusterIsIgnoredWithAWarningIfAnotherSettingConflicts(String line, boolean founds) {
    Loaded loaded = read("bootstrap_cluster = true\n" + line);
    assertThat(loaded.config().orElseThrow().foundsAlone()).isEqualTo(founds);
    assertThat(
            loaded.problems().stream()
                .map(ConfigProblem::message)
                .anyMatch("bootstrap_cluster has no effect"::equals))
        .isNotEqualTo(founds);
  }
}
