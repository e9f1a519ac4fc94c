package org.rale.agentkeys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.ConfigurationReport.LocalValue;
import org.rale.agentkeys.ConfigurationReport.Source;
import org.rale.bytes.MalformedException;

class SharedConfigurationTest {
  private static SharedConfiguration with(String name, String value) {
    return SharedConfiguration.NONE.with(Map.of(name, value), List.of());
  }

  @Test
  void version1RoundTripsAndUnknownVersionIsRejected() throws MalformedException {
    String stored =
        """
        {"version":1,"number":3,"at":1700000000000,"author":"root on pg1",\
        "settings":{"work_mem":"16MB"},"rules":["local all all peer"]}\
        """;
    SharedConfiguration expected =
        new SharedConfiguration(
            3,
            1_700_000_000_000L,
            "root on pg1",
            Map.of("work_mem", "16MB"),
            List.of("local all all peer"));
    assertThat(SharedConfiguration.parse(stored)).isEqualTo(expected);
    assertThat(expected.encode()).isEqualTo(stored);
    assertThatThrownBy(
            () -> SharedConfiguration.parse(stored.replace("\"version\":1", "\"version\":4")))
        .hasMessageContaining("later release");
  }

  @Test
  void settingValuesAreEscapedAndCannotContainNewlines() {
    assertThat(with("archive_command", "a'\\' # b").settingLines())
        .containsExactly("archive_command = 'a''\\\\'' # b'");
    assertThatThrownBy(() -> SharedConfiguration.parse(with("work_mem", "1\nport = 1").encode()))
        .hasMessageContaining("control character");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "port",
        "include",
        "include_dir",
        "hba_file",
        "recovery_target_lsn",
        "rale.x",
        "a = 1 #",
        ""
      })
  void unshareableSettingNamesAreRejected(String name) {
    assertThat(with(name, "1").fault()).isPresent();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "local all all peer\n# END rale-pg config",
        "local all all \\",
        "# END rale-pg config"
      })
  void hbaRuleMustBeOneSelfContainedLine(String rule) {
    assertThat(SharedConfiguration.NONE.with(Map.of(), List.of(rule)).fault()).isPresent();
  }

  @Test
  void oversizedConfigurationIsRejected() {
    assertThat(with("a.b", "x".repeat(200_000)).fault()).isEmpty();
    assertThat(with("a.b", "x".repeat(SharedConfiguration.MAX_BYTES)).fault()).isPresent();
  }

  @Test
  void encryptedValueRaisesFormatVersionToExcludeOlderAgents() throws MalformedException {
    SharedConfiguration encrypted = with("app.secret", "rale-encrypted:00ff");
    assertThat(encrypted.encode()).startsWith("{\"version\":2,");
    assertThat(SharedConfiguration.parse(encrypted.encode())).isEqualTo(encrypted);
  }

  @Test
  void overridesHaveFormat3AndPrecedeWhatIsShared() throws MalformedException {
    String stored =
        """
        {"version":3,"number":4,"at":1,"author":"root",\
        "settings":{"jit":"off","work_mem":"16MB"},"rules":["local all all peer"],\
        "site":{"settings":{"work_mem":"1MB"},"rules":["local all x reject"],"inherited":["jit"]}}\
        """;
    SharedConfiguration version = SharedConfiguration.parse(stored);

    assertThat(version.encode()).isEqualTo(stored);
    assertThat(version.effective().settings()).isEqualTo(Map.of("jit", "off", "work_mem", "1MB"));
    assertThat(version.effective().rules())
        .containsExactly("local all x reject", "local all all peer");
    assertThat(version.common().encode()).contains("16MB").doesNotContain("1MB", "reject");
    assertThat(version.with(Map.of(), List.of()).effective().rules()).isEmpty();
    assertThatThrownBy(() -> SharedConfiguration.parse(stored.replace("1MB", "1\\nport = 1")))
        .hasMessageContaining("control character");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "archive_mode",
        "archive_command",
        "archive_library",
        "archive_timeout",
        "restore_command",
        "recovery_end_command",
        "ssl_passphrase_command",
        "ssl_key_file",
        "synchronized_standby_slots",
        "basebackup_to_shell.command"
      })
  void whatBelongsToASiteNeitherLeavesNorIsReplaced(String name) {
    SharedConfiguration here =
        with(name, "here").with(Map.of(name, "here", "jit", "on"), List.of());
    SharedConfiguration there = here.with(Map.of(name, "there", "work_mem", "1MB"), List.of());

    assertThat(there.common()).isEqualTo(with("work_mem", "1MB"));
    assertThat(here.withCommonOf(there).settings())
        .isEqualTo(Map.of(name, "here", "work_mem", "1MB"));
  }

  @Test
  void configurationReportWrittenByRelease04IsParsed() {
    String stored =
        """
        {"version":1,"current":0,"current_error":"","proposal":0,"proposal_error":"",\
        "pending_restart":[],"overrides":[],"local_rules":2}\
        """;
    ConfigurationReport.Result none = ConfigurationReport.Result.NONE;
    assertThat(ConfigurationReport.parse(stored))
        .isEqualTo(
            new ConfigurationReport(
                none,
                none,
                List.of(),
                List.of(),
                List.of(),
                2,
                List.of(),
                false,
                false,
                Text.UNKNOWN));
  }

  @Test
  void overrideInReportOfRelease05CountsAsServersOwn() {
    String stored =
        """
        {"version":1,"current":7,"current_error":"","proposal":0,"proposal_error":"",\
        "pending_restart":[],"overrides":["work_mem"],"local_rules":0,"hidden_rules":[],"format":2}\
        """;
    ConfigurationReport report = ConfigurationReport.parse(stored);
    assertThat(report.localValue("work_mem"))
        .contains(new LocalValue("work_mem", "", Source.FILES));
    assertThat(report.localValue("jit")).isEmpty();
  }

  @Test
  void reportCarriesLocalValuesButNoCommands() {
    ConfigurationReport.Result none = ConfigurationReport.Result.NONE;
    List<LocalValue> values =
        List.of(
            new LocalValue("work_mem", "6MB", Source.ALTER_ROLE_ALL),
            new LocalValue("archive_command", "upload -p hunter2", Source.ALTER_SYSTEM));
    ConfigurationReport report =
        new ConfigurationReport(
            none, none, List.of(), List.of(), values, 0, List.of(), true, true, 7);
    // BESIDE-0.9: its commands look for this.
    assertThat(report.encode()).contains("\"format\":3");
    assertThat(report.encode()).contains("6MB").doesNotContain("hunter2");
    assertThat(ConfigurationReport.parse(report.encode())).isEqualTo(report);
  }
}
