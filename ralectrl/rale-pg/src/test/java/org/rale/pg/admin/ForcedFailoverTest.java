package org.rale.pg.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.States;
import org.rale.client.output.Failure;

final class ForcedFailoverTest {
  @Test
  void p25PlanForAResetServerNamesTheSoundCopyAndComparesNoPosition() throws Failure {
    assertThat(ForcedFailover.plan(withStoppedPrimary(ProblemCode.WAL_RESET), "pg1").consequences())
        .satisfiesExactly(
            line -> assertThat(line).startsWith("The WAL of pg1 was reset."),
            line -> assertThat(line).endsWith("keep their former data."),
            line -> assertThat(line).startsWith("pg2 has WAL that was not reset"));
  }

  @Test
  void serverThatIsStoppedForAnotherReasonIsRefused() {
    assertThatThrownBy(
            () -> ForcedFailover.plan(withStoppedPrimary(ProblemCode.START_FAILED), "pg1"))
        .hasMessageContaining("pg1 is not a running standby");
  }

  @Test
  void hintForAServerThatMayNotLeadCoversItsDelay() {
    ClusterState state = States.healthy("primary", States.STANDBY + " lead=off delayed=1");

    assertThatThrownBy(() -> ForcedFailover.plan(state, "pg2"))
        .isInstanceOfSatisfying(
            Failure.class,
            refusal ->
                assertThat(refusal.hint()).contains("may_lead = on", "remove any apply_delay"));
  }

  private static ClusterState withStoppedPrimary(ProblemCode code) {
    return States.healthy(
        "primary",
        "sync=pg1 pg2 term=3",
        "server/pg1=conn=db1:5432",
        "server/pg2=conn=db2:5432",
        "node/pg1=conn=db1:5432 state=dead tl=0 lsn=0",
        States.says("pg1", Problem.of(code, "it is stopped")));
  }
}
