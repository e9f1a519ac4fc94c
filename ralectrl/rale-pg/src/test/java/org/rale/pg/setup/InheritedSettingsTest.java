package org.rale.pg.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.agentkeys.AgentStatus;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.States;
import org.rale.client.output.Failure;
import org.rale.pg.config.Settings;
import org.rale.pg.config.SettingsFile;
import org.rale.request.NodeInfo;

class InheritedSettingsTest {
  @TempDir Path home;
  private DraftSettings draft;

  @BeforeEach
  void beginDraft() throws Failure {
    draft = draftWith(Map.of());
  }

  private DraftSettings draftWith(Map<String, String> options) throws Failure {
    NodeInfo raled = new NodeInfo(2, "pg2", "10.0.0.2", 7400, 7401, "follower", true, 1, false);
    return new DraftSettings(home.resolve("pg.conf"), options, Map.of(), raled, Account.SELF);
  }

  private Map<String, String> reportOf(Map<String, String> changes) throws Failure {
    Map<String, String> values = new HashMap<>(draft.values());
    values.putAll(changes);
    return Settings.of(SettingsFile.of(draft.file, values)).ofCluster().values();
  }

  private InheritedSettings inherit(Map<String, String> reported) throws Failure {
    AgentStatus status =
        new AgentStatus("leader", null, List.of(), null, -1, Inventory.NONE.withSettings(reported));
    ClusterState state = States.after(States.report(status));
    return InheritedSettings.applyTo(draft, state, Map.of());
  }

  @Test
  void additionalServerInheritsThePrimarysSettings() throws Failure {
    Map<String, String> primary =
        reportOf(
            Map.of(
                "synchronous_mode", "Strict",
                "ttl", "30",
                "pause_tolerance", "2500",
                "health_timeout", "8",
                "maximum_lag", "2MB",
                "slot_size", "5GB",
                "pgbouncers", "b:6432 [fd00::1]:6432",
                "durability_exceptions", "role:batch, database:\"Test Data\"",
                "accepted_warnings", "Access_Rules_Differ slot_lost_at_failover : feed",
                "superuser", "dba"));
    assertThat(inherit(primary).taken()).hasSize(10).contains(entry("pause_tolerance", "2500ms"));
    assertThat(draft.settings().ofCluster().values()).isEqualTo(primary);
  }

  @Test
  void hooksAndMachineSpecificSettingsAreNotInherited() throws Failure {
    InheritedSettings inherited =
        inherit(
            Map.of(
                "on_promote", "touch /tmp/x",
                "shared_configuration", "on",
                "bin_directory", "/tmp",
                "may_lead", "off"));
    assertThat(inherited.taken()).isEmpty();
    assertThat(inherited.warnings())
        .singleElement()
        .asString()
        .startsWith("on_promote is set on pg1");
    assertThat(draft.settings().onPromote()).isEmpty();
  }

  @Test
  void invalidSettingsAreLeftOutWithAWarning() throws Failure {
    InheritedSettings inherited = inherit(Map.of("ttl", "1"));
    assertThat(inherited.warnings()).singleElement().asString().contains("were not copied", "ttl");
    assertThat(draft.values()).doesNotContainKey("ttl");
  }

  @Test
  void nothingIsInheritedFromAnAgentOfRelease04() throws Failure {
    assertThat(InheritedSettings.applyTo(draft, States.healthy(), Map.of())).isNull();
  }

  @Test
  void chosenToleranceIsInheritedEvenIfItIsTheShortest() throws Failure {
    assertThat(inherit(reportOf(Map.of())).taken()).isEmpty();
    assertThat(inherit(reportOf(Map.of("pause_tolerance", "300"))).taken())
        .containsExactly(entry("pause_tolerance", "300ms"));
  }

  @Test
  void optionOverridesTheInheritedToleranceWithinTheInheritedTtl() throws Failure {
    Map<String, String> primary = reportOf(Map.of("ttl", "30", "pause_tolerance", "2s"));
    draft = draftWith(Map.of("--pause-tolerance", "12s"));

    assertThat(inherit(primary).taken()).containsOnlyKeys("ttl");
    draft.applyTolerance();
    assertThat(draft.values()).containsEntry("pause_tolerance", "12s");
  }

  @Test
  void optionBeyondTheLimitOfTtlIsRefused() throws Failure {
    assertThatThrownBy(draftWith(Map.of("--pause-tolerance", "12s"))::applyTolerance)
        .hasMessageContaining("at most 5000 ms");
  }

  @Test
  void optionMustAgreeWithAnExistingFile() throws Exception {
    Map<String, String> options = Map.of("--pause-tolerance", "2s");
    String text = "node = pg2\ndata_directory = /srv/data\nsynchronous_mode = on\n";
    Files.writeString(draft.file, text);
    assertThatThrownBy(() -> draftWith(options)).hasMessageContaining("has no pause_tolerance");

    Files.writeString(draft.file, text + "pause_tolerance = 2000\n");
    assertThat(draftWith(options).settings().policy().pauseToleranceMs()).isEqualTo(2000);
  }
}
