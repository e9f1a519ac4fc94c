package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.WithCluster;

/** A standby with may_lead = off is neither waited for nor promoted. */
class MayLeadIT {
  @ClusterTest
  @WithCluster(servers = 2)
  void standbyThatMayNotLeadIsNotPromotedAndSaysWhy(PgCluster cluster) {
    assumeTrue(cluster.spec().writesWithoutOneServer(), "the reload is refused in mode strict");
    Server primary = cluster.primary();
    Server barred = barStandby(cluster);
    Fault crash = primary.killAgentAndPostgres();
    // The graver obstacle is reported: a standby that was not synchronous may lack commits.
    barred.awaitProblem(
        cluster.spec().isSynchronous() ? ProblemCode.NOT_SYNCHRONOUS : ProblemCode.MAY_LEAD_OFF);
    assertThat(barred.sql("select pg_is_in_recovery()")).isEqualTo("t");
    crash.heal();
    Until.holds(primary + " is the primary again", primary::isPrimary);
    barred.reconfigureAgent("may_lead");
    if (cluster.spec().isSynchronous()) {
      Until.holds(
          barred + " is synchronous again", () -> cluster.synchronousStandbys().contains(barred));
    }
  }

  @ClusterTest
  @WithCluster(servers = 3)
  void failoverSkipsHigherPriorityStandbyWithMayLeadOff(PgCluster cluster) {
    Server barred = barStandby(cluster);
    Server former = cluster.awaitHealthy();
    former.killAgentAndPostgres();
    assertThat(cluster.awaitNewPrimary(former)).isNotSameAs(barred);
    barred.awaitStreaming();
  }

  private static Server barStandby(PgCluster cluster) {
    Server standby = cluster.standby();
    // Without may_lead = off, this priority would make it the successor.
    standby.configureAgent("may_lead = off", "priority = 100");
    standby.ralePg("reload").require();
    Until.holds(
        standby + " is not synchronous", () -> !cluster.synchronousStandbys().contains(standby));
    return standby;
  }
}
