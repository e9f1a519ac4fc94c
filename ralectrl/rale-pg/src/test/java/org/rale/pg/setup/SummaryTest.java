package org.rale.pg.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.States;
import org.rale.client.output.Failure;
import org.rale.pg.admin.SiteStates;
import org.rale.pg.config.Settings;
import org.rale.pg.config.SettingsFile;

class SummaryTest {
  private static String summary(Map<String, String> changes) throws Failure {
    return summary(changes, ClusterState.EMPTY);
  }

  private static String summary(Map<String, String> changes, ClusterState state) throws Failure {
    Map<String, String> values = new HashMap<>();
    values.put("node", "pg1");
    values.put("data_directory", "/srv/data");
    values.put("synchronous_mode", "on");
    values.put("failover", "fast");
    values.putAll(changes);
    Settings settings = Settings.of(SettingsFile.of(Path.of("rale-pg.conf"), values));
    return new Summary(settings, state, Summary.Origin.EXISTING, false).text();
  }

  @Test
  void followingSiteIsPromisedNoFailover() throws Failure {
    assertThat(summary(Map.of(), SiteStates.following()))
        .contains("follows the other site", "asynchronous")
        .doesNotContain("takes over", "target_session_attrs");
  }

  @Test
  void fastFailoverComesWithAdviceOnPauses() throws Failure {
    for (String mode : new String[] {"on", "strict"}) {
      assertThat(summary(Map.of("synchronous_mode", mode)))
          .contains("pauses for one second", "pause_tolerance", "start/PRODUCTION.md");
    }
    assertThat(Path.of("../../docs/start/PRODUCTION.md")).content().contains("pause_tolerance");
  }

  @Test
  void serverThatToleratesPausesGetsNoSuchAdvice() throws Failure {
    assertThat(summary(Map.of("pause_tolerance", "5s"))).doesNotContain("pauses for one second");
    assertThat(summary(Map.of("failover", "lease"))).doesNotContain("pauses for one second");
  }

  @Test
  void clusterWithDataAtRiskIsPromisedNoFailoverInASecond() throws Failure {
    ClusterState atRisk = States.healthy("pause-risks=version=1 risks=feed:0");

    assertThat(summary(Map.of(), atRisk))
        .contains("the agents wait longer")
        .doesNotContain("about a second", "pauses for one second");
    assertThat(summary(Map.of("pause_tolerance", "300ms"), atRisk))
        .contains("pauses for one second")
        .doesNotContain("the agents wait longer");
  }
}
