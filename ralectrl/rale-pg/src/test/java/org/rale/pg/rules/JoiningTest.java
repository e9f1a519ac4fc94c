package org.rale.pg.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Roster;
import org.rale.agentkeys.States;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Observations;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.Policy;

final class JoiningTest {
  private final Components parts =
      new Components(Observations.policy(Policy.Mode.ON), null, Roster.NONE);

  private static Observation seen(ClusterState cluster) {
    return Observation.initial(
            Observations.policy(Policy.Mode.ON), new Observation.Identity("i", ""))
        .withCluster(cluster);
  }

  private List<String> logged() {
    return parts.out.takeActions().stream().map(each -> ((Action.Log) each).message()).toList();
  }

  @Test
  void keyOfTheOwnPreviousAgentIsNoObstacle() {
    assertThat(Joining.unsupportedAgents(seen(States.healthy()))).containsExactly("pg1");
    assertThat(Joining.unsupportedAgents(seen(States.healthy(States.PRIMARY + " release=0.9.0"))))
        .isEmpty();
  }

  @Test
  void refusalNamesTheAgentAndTheWayOn() {
    Joining joining = new Joining(parts);
    Observation first = seen(States.healthy()).at(0, 0);

    joining.awaitUnsupportedAgents(first);
    joining.awaitUnsupportedAgents(first.at(25_000, 0));
    assertThat(logged()).singleElement().asString().contains("of pg1", "waiting up to 25 s");

    joining.awaitUnsupportedAgents(first.at(25_001, 0));
    assertThat(logged())
        .singleElement()
        .asString()
        .contains("does not start", "of pg1", "to 0.9 first", "or stop all agents");
  }
}
