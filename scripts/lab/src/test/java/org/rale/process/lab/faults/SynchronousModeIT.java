package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Job;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.StandardFault;
import org.rale.process.lab.WithCluster;

/** What sets the modes strict and off apart. */
class SynchronousModeIT {
  @ClusterTest
  @WithCluster(servers = 2, mode = "strict")
  void strictSynchronousModeBlocksCommitUntilAStandbyReturns(PgCluster cluster) {
    Server first = cluster.primary();
    StandardFault.KILL_STANDBY.inject(cluster);
    assertCommitWaitsUntilRecovery(cluster, first);

    StandardFault.CUT.inject(cluster);
    assertCommitWaitsUntilRecovery(cluster, cluster.awaitNewPrimary(first));
  }

  private static void assertCommitWaitsUntilRecovery(PgCluster cluster, Server primary) {
    Job commit = primary.startSql("create table made_on_" + primary + " ()");
    primary.awaitProblem(ProblemCode.WAITING_FOR_SYNC_STANDBY);
    Until.remains("the commit waits", PgCluster.TTL.plusSeconds(2), commit::isRunning);
    assertThat(cluster.recover()).isSameAs(primary);
    commit.await().require();
  }

  @ClusterTest
  @WithCluster(servers = 2, mode = "off")
  void modeOffWaitsForNoStandbyAndPromotesOnlyWithinMaximumLag(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    standby.walReceiver().suspend();
    assertThat(primary.waitsFor(standby)).isFalse();
    cluster.awaitWrites();
    MissingWalIT.writeAndAwaitReport(cluster, 4);
    primary.killAgentAndPostgres();
    standby.postgres().kill();
    MissingWalIT.assertNotPromoted(cluster, standby, ProblemCode.MISSING_WAL);

    Server former = cluster.recover();
    assertThat(StandardFault.CUT.survive(cluster, PgCluster.TTL)).isNotSameAs(former);
  }
}
