package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;

/** An agent acts on what the disk says, whether or not it was the one that wrote it. */
class AgentMemoryIT {
  @ClusterTest
  void alterSystemOfSynchronousStandbyNamesIsCorrectedBeforeAnyReload(PgCluster cluster) {
    Server primary = cluster.primary();
    cluster.expectDisruption("the next reload would end synchronous commit");
    primary.sql("alter system set synchronous_standby_names = ''");

    primary.awaitSql(
        "select setting <> '' from pg_file_settings where name = 'synchronous_standby_names'", "t");
    assertThat(cluster.awaitHealthy()).isSameAs(primary);
  }

  @ClusterTest
  void reinitRequestedWhilePausedSurvivesRebootAndRunsAfterResume(PgCluster cluster) {
    Server standby = cluster.standby();
    standby.ralePg("pause").require();
    standby.ralePg("reinit").require();
    cluster.store().awaitProblem(ProblemCode.REINIT_PENDING);
    standby.powerOff().heal();
    cluster.primary().ralePg("resume").require();

    Until.holds("the standby is cloned", () -> standby.cloneCount() == 1);
    cluster.awaitHealthy();
    cluster.store().awaitNoProblem(ProblemCode.REINIT_PENDING);
  }
}
