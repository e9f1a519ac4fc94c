package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.rale.process.lab.Baseline;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Processes;
import org.rale.process.lab.StandardFault;

/** Processes are killed, and return at once or after the lock would have expired. */
class KillIT {
  private static final Duration BRIEFLY = Duration.ofSeconds(1);
  private static final Duration BEYOND_TTL = PgCluster.TTL.plusSeconds(2);

  @ClusterTest
  void writesResumeAfterPostgresIsKilled(PgCluster cluster) {
    StandardFault.KILL_POSTGRES.survive(cluster, Duration.ZERO);
  }

  @ClusterTest
  void sessionsEndWithTheirPostmaster(PgCluster cluster) {
    Processes postgres = cluster.primary().postgres();
    StandardFault.KILL_POSTMASTER.survive(cluster, Duration.ZERO);
    assertThat(postgres.isAlive()).isFalse();
  }

  @ClusterTest
  void postgresExitsWhenItsGuardProcessIsKilled(PgCluster cluster) {
    Processes postgres = cluster.primary().postgres();
    StandardFault.KILL_GUARD.survive(cluster, Duration.ZERO);
    assertThat(postgres.isAlive()).isFalse();
  }

  @ClusterTest
  void writesResumeAfterAgentIsKilled(PgCluster cluster) {
    StandardFault.KILL_AGENT.survive(cluster, BRIEFLY);
    StandardFault.KILL_AGENT.survive(cluster, BEYOND_TTL);
  }

  @ClusterTest
  void primaryKeepsItsRoleWhenLocalRaledIsKilled(PgCluster cluster) {
    Baseline before = cluster.baseline();
    StandardFault.KILL_RALED.survive(cluster, BEYOND_TTL);
    before.assertSamePrimary();
  }

  @ClusterTest
  void writesResumeAfterAllProcessesOfPrimaryAreKilled(PgCluster cluster) {
    StandardFault.KILL_ALL.survive(cluster, BRIEFLY);
  }

  @ClusterTest
  void primaryKeepsItsRoleWhenStandbyIsKilled(PgCluster cluster) {
    Baseline before = cluster.baseline();
    StandardFault.KILL_STANDBY.survive(cluster, BRIEFLY);
    before.assertSamePrimary();
  }
}
