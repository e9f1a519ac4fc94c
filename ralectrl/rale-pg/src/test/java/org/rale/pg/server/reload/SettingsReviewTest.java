package org.rale.pg.server.reload;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.StoredValue;
import org.rale.agentkeys.Traits;
import org.rale.pg.rules.model.Policy;

/** Server a is the primary, and the others stream from it. */
class SettingsReviewTest {
  private static final Policy A = strict("a", "main", true);
  private static final Policy B = strict("b", "main", true);
  private static final Policy REPLICA = strict("c", "remote", false);
  private static final Policy STANDBY = strict("c", "remote", true);

  @Test
  void zoneThatLeavesNoEligibleStandbyIsRefusedWhicheverServerReloadsLast() {
    assertThat(objection(strict("a", "", true), A, B, REPLICA)).contains("primary's zone");
    assertThat(objection(strict("c", "", false), REPLICA, A, B)).contains("primary's zone");
    assertThat(objection(strict("b", "third", true), B, A, REPLICA)).contains("primary's zone");
  }

  @Test
  void standbyInThePrimarysZoneDoesNotExcuseModeStrictOrMayLeadOff() {
    assertThat(objection(STANDBY, REPLICA, A, B)).contains("may_lead = off");
    assertThat(objection(policy("a", Policy.Mode.ON, "main", true), A, B, REPLICA))
        .contains("every commit would wait");
  }

  @Test
  void changeIsAcceptedIfAStandbyRemainsOrCommitsWaitAlready() {
    assertThat(objection(strict("a", "", true), A, B, STANDBY)).isEmpty();
    assertThat(objection(STANDBY, strict("c", "main", true), A, B)).isEmpty();
    assertThat(objection(B, strict("b", "main", false), A, REPLICA)).isEmpty();
    assertThat(
            objection(strict("a", "", true), policy("a", Policy.Mode.ON, "main", true), B, REPLICA))
        .isEmpty();
  }

  private static String objection(Policy present, Policy next, Policy second, Policy third) {
    Map<String, StoredValue> keys = new HashMap<>(Map.of("primary", new StoredValue(1, "a")));
    for (Policy server : List.of(present, second, third)) {
      String state = server.node().equals("a") ? "primary" : "replica streaming=1";
      String zone = "zone=" + server.traits().zone();
      keys.put("server/" + server.node(), new StoredValue(1, zone));
      keys.put(
          "node/" + server.node(),
          new StoredValue(2, zone + " state=" + state + (server.mayLead() ? "" : " lead=off")));
    }
    return SettingsReview.toPolicy(present, next, new ClusterState(keys, null)).orElse("");
  }

  private static Policy strict(String node, String zone, boolean mayLead) {
    return policy(node, Policy.Mode.STRICT, zone, mayLead);
  }

  private static Policy policy(String node, Policy.Mode mode, String zone, boolean mayLead) {
    Traits traits = new Traits(zone, 1, 0);
    return new Policy(
        node,
        new Address(node, 5432),
        0,
        0,
        mode,
        0,
        0,
        0,
        0,
        mayLead,
        true,
        true,
        traits,
        "",
        true,
        0);
  }
}
