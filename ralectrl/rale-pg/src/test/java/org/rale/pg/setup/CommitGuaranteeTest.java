package org.rale.pg.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.client.output.Failure;
import org.rale.pg.rules.model.Policy;

class CommitGuaranteeTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          '' | OFF | 0
          * | STRICT | 0
          2, 3 | STRICT | 0
          ANY 1 (a, b) | STRICT | 0
          a | ON | 1
          a | OFF | 1
          2 (a, b) | STRICT | 1
          First 2(*) | STRICT | 1
          any 12 (*) | ON | 2
          """)
  void reportsLostGuaranteesUnlessModeIsStrictAndAtMostOneStandbyWasRequired(
      String names, Policy.Mode mode, int losses) {
    assertThat(CommitGuarantee.ofNames(names).weakenedBy(mode, List.of())).hasSize(losses);
  }

  @Test
  void patroniSynchronousNodeCountIsReportedAsLostOnlyInSynchronousMode() throws Failure {
    assertThat(lossesOf("{synchronous_node_count: 2}")).isEmpty();
    assertThat(lossesOf("{synchronous_mode: quorum, synchronous_node_count: 2}"))
        .singleElement()
        .asString()
        .contains("synchronous_node_count");
  }

  private static List<String> lossesOf(String dynamic) throws Failure {
    return CommitGuarantee.ofPatroni(Yaml.parse("dynamic", dynamic))
        .weakenedBy(Policy.Mode.ON, List.of());
  }

  @ParameterizedTest
  @CsvSource({
    "synchronous_commit, remote_apply, on, true",
    "synchronous_commit, local, on, false",
    "fsync, on, off, true",
    "archive_command, cp, '', true",
    "work_mem, 2, 1, false"
  })
  void detectsSettingChangesThatWeakenDurability(
      String name, String before, String after, boolean weakens) {
    assertThat(CommitGuarantee.weakens(new EffectiveSettings.Change(name, before, after)))
        .isEqualTo(weakens);
  }

  @Test
  void parsesSettingsFromAPostmasterOptsCommandLine() {
    assertThat(
            EffectiveSettings.options(
                "postgres \"-D\" \"/d\" \"-c\" \"Fsync=on\" \"--synchronous-standby-names=\"a"
                    + " b\"\"\n"))
        .isEqualTo(Map.of("fsync", "on", "synchronous_standby_names", "\"a b\""));
  }

  @Test
  void shortOptionsForAddressesCountAsTheirSettings() {
    assertThat(EffectiveSettings.options("postgres \"-h\" \"a,b\" \"-p5433\" \"-k\" \"/s\"\n"))
        .isEqualTo(
            Map.of("listen_addresses", "a,b", "port", "5433", "unix_socket_directories", "/s"));
    assertThat(EffectiveSettings.options("postgres \"-i\"\n"))
        .isEqualTo(Map.of("listen_addresses", "*"));
  }

  @Test
  void stalePatroniSettingsDoNotOverrideExplicitSynchronousStandbyNames() throws Failure {
    CommitGuarantee saved =
        CommitGuarantee.ofPatroni(Yaml.parse("dynamic", "{synchronous_mode: true}"));
    CommitGuarantee fixed = CommitGuarantee.ofNames("a");
    assertThat(fixed.withPatroni(saved, false)).isEqualTo(fixed);
    assertThat(fixed.withPatroni(saved, true)).isEqualTo(saved);
    assertThat(CommitGuarantee.ofNames("").withPatroni(saved, false)).isEqualTo(saved);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "\"pg2\" | ON",
        "ANY 2 (\"a\",\"b\") | ON",
        "rale_nobody | ON",
        "pg2 | STRICT",
        "ANY 1 (a, b) | STRICT"
      })
  void standbyNamesWrittenByAnAgentDoNotImplyStrictMode(String names, Policy.Mode mode) {
    assertThat(CommitGuarantee.ofNamesAfterAgent(names).mode()).isEqualTo(mode);
  }
}
