package org.rale.pg.rules.lock;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.AgentStatus;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.States;
import org.rale.agentkeys.Update;

final class CriterionTest {
  /** If a third agent ranked these two differently, all three could wait for each other. */
  @ParameterizedTest
  @CsvSource({
    "release=0.10.0, '', pg2",
    "release=0.9.0, '', pg1",
    "release=0.9.0 lead=off, '', pg2",
    "release=0.10.0, listen_address_missing, pg1"
  })
  void missingAddressCountsOnlyIfEveryRivalKnowsThatOrder(
      String third, String accepted, String winner) {
    Problem missing = Problem.of(ProblemCode.LISTEN_ADDRESS_MISSING, "it does not listen");
    Inventory inventory = Inventory.NONE.withSettings(Map.of("accepted_warnings", accepted));
    Update reports =
        States.report(new AgentStatus("any", null, List.of(missing), null, -1, inventory))
            .put(ClusterState.NODE + "pg2", "state=replica release=0.10.0", 0)
            .put(ClusterState.NODE + "pg3", "state=replica " + third, 0);
    ClusterState cluster = States.after(reports);

    assertThat(
            Criterion.amongEquals(cluster)
                .best(List.of(cluster.member("pg1"), cluster.member("pg2"))))
        .extracting(AgentReport::name)
        .containsExactly(winner);
  }

  @Test
  void missingAddressIsLessGraveThanAnUnusableDatabase() {
    ClusterState cluster =
        States.healthy(
            States.warns("pg1", Problem.of(ProblemCode.DATABASE_UNUSABLE, "it does not open")),
            States.warns(
                "pg2", Problem.of(ProblemCode.LISTEN_ADDRESS_MISSING, "it does not listen")));

    assertThat(Criterion.unimpaired(cluster).best(List.copyOf(cluster.members())))
        .extracting(AgentReport::name)
        .containsExactly("pg2");
  }
}
