package org.rale.agentkeys.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.States;

class ZonesTest {
  private static ClusterState cluster(String primaryZone, String standbyZone) {
    return States.healthy(
        States.PRIMARY + " zone=" + primaryZone, States.STANDBY + " zone=" + standbyZone);
  }

  @Test
  void synchronousStandbyInAnotherZoneAllowsLossOfEitherZone() {
    assertThat(Zones.commitsAreInTwo(cluster("a", "b"))).isTrue();
    assertThat(Zones.obstacle(cluster("a", "b"), "a")).isEmpty();
    assertThat(Zones.obstacle(cluster("a", "b"), "b")).isEmpty();
  }

  @Test
  void standbyInSameOrUnknownZoneGivesNoZoneRedundancy() {
    assertThat(Zones.areUsed(States.healthy())).isFalse();
    for (String zone : List.of("a", "")) {
      assertThat(Zones.commitsAreInTwo(cluster("a", zone))).isFalse();
      assertThat(Zones.obstacle(cluster("a", zone), "a")).contains("only in that zone");
    }
  }
}
