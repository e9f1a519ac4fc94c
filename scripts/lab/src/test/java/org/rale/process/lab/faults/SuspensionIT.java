package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.rale.process.Until;
import org.rale.process.lab.Alone;
import org.rale.process.lab.Baseline;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Processes;
import org.rale.process.lab.Server;
import org.rale.process.lab.StandardFault;
import org.rale.process.lab.WithCluster;

/** A process of the primary stands still for longer than the lock lasts. */
class SuspensionIT {
  private static final Duration BEYOND_TTL = PgCluster.TTL.plusSeconds(2);
  private static final Duration FENCE_MARGIN = Duration.ofMillis(1500);

  @ClusterTest
  void postgresThatHangsIsKilled(PgCluster cluster) {
    surviveWithFence(cluster, StandardFault.SUSPEND_POSTGRES);
  }

  @ClusterTest
  void postmasterThatHangsIsKilledWithItsSessions(PgCluster cluster) {
    surviveWithFence(cluster, StandardFault.SUSPEND_POSTMASTER);
  }

  @ClusterTest
  void guardFencesPrimaryWhoseAgentHangs(PgCluster cluster) {
    surviveWithFence(cluster, StandardFault.SUSPEND_AGENT);
  }

  @ClusterTest
  @WithCluster(failover = "fast")
  void frozenPrimaryDisconnectsItsClientsOnceItHasASuccessor(PgCluster cluster) {
    Server primary = cluster.primary();
    Processes postgres = primary.postgres();

    primary.agent().suspend();
    cluster.awaitNewPrimary(primary);

    Until.holds("PostgreSQL has exited", PgCluster.TTL.dividedBy(2), () -> !postgres.isAlive());
  }

  @ClusterTest
  void agentFencesPrimaryWhoseGuardHangs(PgCluster cluster) {
    surviveWithFence(cluster, StandardFault.SUSPEND_GUARD);
  }

  @ClusterTest
  void primaryKeepsItsRoleWhileLocalRaledHangs(PgCluster cluster) {
    Baseline before = cluster.baseline();
    StandardFault.SUSPEND_RALED.survive(cluster, BEYOND_TTL);
    before.assertSamePrimary();
  }

  /** Only the agent is left to watch the time, and it is waiting for answers. */
  @ClusterTest
  @Alone
  void agentFencesInTimeWhileStoreAndGuardHang(PgCluster cluster) {
    Server primary = cluster.primary();
    Processes postgres = primary.postgres();
    cluster.machines().forEach(machine -> machine.raled().suspend());
    cluster.awaitWritesAfter(Duration.ofSeconds(4));
    primary.guard().suspend();

    // While the standbys renew the short lease, the deadline does not apply.
    Duration left = cluster.spec().isFast() ? PgCluster.TTL.dividedBy(2) : untilDeadline(primary);
    Until.holds("PostgreSQL has exited", left.plus(FENCE_MARGIN), () -> !postgres.isAlive());
  }

  private static Duration untilDeadline(Server server) {
    long deadline = Long.parseLong(server.read(Server.STATE + "/deadline").strip());
    double uptime = Double.parseDouble(server.read("/proc/uptime").split(" ", 2)[0]);
    return Duration.ofMillis(deadline - Math.round(uptime * 1000));
  }

  private static void surviveWithFence(PgCluster cluster, StandardFault fault) {
    Processes postgres = cluster.primary().postgres();
    fault.survive(cluster, BEYOND_TTL);
    assertThat(postgres.isAlive()).as("the earlier PostgreSQL still runs").isFalse();
  }
}
