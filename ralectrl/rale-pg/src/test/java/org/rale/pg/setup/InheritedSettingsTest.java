package org.rale.pg.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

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
    NodeInfo raled = new NodeInfo(2, "pg2", "10.0.0.2", 7400, 7401, "follower", true, 1, false);
    draft = new DraftSettings(home.resolve("pg.conf"), Map.of(), Map.of(), raled, Account.SELF);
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
}
