package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.TaskProgress;
import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Job;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.WithCluster;

/** Slow work shows how far it is. */
class ProgressIT {
  @ClusterTest
  @WithCluster(settings = "shared_buffers = 16MB")
  void rewindAndCloneShowProgress(PgCluster cluster) {
    Server former = cluster.primary();
    // Replay is measured in whole segments.
    former.writeWalSegments(1);
    former.dirtyBuffers(32);
    former.writeWalSegments(1);
    cluster.awaitHealthy();
    former.divergeAndKill();
    cluster.awaitNewPrimary(former);
    Fault slowDisk = former.disk().limitPageWrites(300);
    Fault slowLink = former.link().limit(20);
    former.startAgent();
    awaitProgress(cluster, former, TaskProgress.Task.CRASH_RECOVERY);
    awaitProgress(cluster, former, TaskProgress.Task.CHECKPOINT);
    slowDisk.heal();
    awaitProgress(cluster, former, TaskProgress.Task.REWIND);
    slowLink.heal();
    cluster.awaitHealthy();
    assertThat(former.cloneCount()).isZero();
    assertThat(former.ralePg("status", "-o", "json").json().findValue("failover_seconds").asLong())
        .isPositive();

    former.link().limit(20);
    former.startRalePg("reinit");
    awaitProgress(cluster, former, TaskProgress.Task.CLONE);
  }

  @ClusterTest
  void checkpointBeforeRestartShowsProgress(PgCluster cluster) {
    Server primary = cluster.primary();
    primary.dirtyBuffers(64);
    // The trial of the configuration comes first, and its scratch cluster has thousands of pages.
    Fault slow = primary.disk().limitPageWrites(400);
    Job restart = primary.startRalePg("restart");
    awaitProgress(cluster, primary, TaskProgress.Task.CHECKPOINT);
    slow.heal();
    restart.await().require();
  }

  private static void awaitProgress(PgCluster cluster, Server server, TaskProgress.Task task) {
    Until.holds(
        server + " reports progress of " + task,
        () -> {
          AgentReport member = cluster.store().state().member(server.name());
          TaskProgress progress = member == null ? null : member.agent().progress();
          return progress != null && progress.task() == task && progress.done() > 0;
        });
  }
}
