package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.rale.process.Until;
import org.rale.process.lab.Baseline;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Release;
import org.rale.process.lab.Server;
import org.rale.process.lab.WithCluster;

/**
 * A running cluster that an earlier release has set up is upgraded, as operate/OPERATIONS.md
 * describes.
 */
class UpgradeIT {
  /** On a busy machine, an agent can take longer to restart than the default allows. */
  static final int TTL_SECONDS = 30;

  @ClusterTest
  @WithCluster(
      olderMachines = "all",
      agentSettings = {"http_port = 8008", "ttl = " + TTL_SECONDS},
      limitSeconds = 600)
  void switchoverToNewReleaseAndFailoverToOldOneWorkDuringRollingUpgrade(PgCluster cluster) {
    Server first = cluster.standby();
    upgrade(cluster, first);
    awaitHealthyStatus(cluster).ralePg("switchover", "--to", first.name()).require();
    assertThat(awaitHealthyStatus(cluster)).isSameAs(first);

    Baseline before = cluster.baseline();
    Fault crash = first.killAgentAndPostgres();
    assertThat(cluster.awaitNewPrimary(first).release()).isNotEqualTo(Release.CURRENT);
    crash.heal();
    cluster.awaitHealthy();

    for (Machine machine : cluster.machines()) {
      if (machine != first) {
        upgrade(cluster, machine);
      }
    }
    awaitHealthyStatus(cluster);
    if (cluster.spec().writesWithoutOneServer()) {
      assertThat(before.longestGap()).isLessThan(Duration.ofSeconds(TTL_SECONDS + 10));
    }
  }

  @ClusterTest
  @WithCluster(
      olderMachines = "all",
      servers = 2,
      mode = "on",
      agentSettings = {"synchronous_mode", "http_port = 8008", "ttl = " + TTL_SECONDS},
      limitSeconds = 600)
  void clusterWithoutAModeStaysSynchronousAndLosesNoCommit(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    upgrade(cluster, standby);
    cluster.machines().stream()
        .filter(machine -> machine != standby)
        .forEach(machine -> upgrade(cluster, machine));
    Until.holds(
        "a failover is safe", () -> standby.ralePg("list").output().contains("lose nothing"));
    primary.link().cut();
    assertThat(cluster.awaitNewPrimary(primary)).isSameAs(standby);
    assertThat(cluster.load().missingOn(standby)).isEmpty();
  }

  static void upgrade(PgCluster cluster, Machine machine) {
    List<String> starts = cluster.servers().stream().map(Server::startTime).toList();
    assertRunsInstalledRelease(machine);
    machine.install(Release.CURRENT);
    machine.restartRaled();
    if (machine instanceof Server server) {
      server.restartAgent();
    }
    cluster.awaitHealthy();
    assertRunsInstalledRelease(machine);
    assertThat(cluster.servers())
        .map(Server::startTime)
        .as("the starts of PostgreSQL after the upgrade of " + machine)
        .isEqualTo(starts);
  }

  private static void assertRunsInstalledRelease(Machine machine) {
    List<Long> installed =
        machine.processes(Pattern.quote(machine.release().root() + "/") + "\\S*\\.jar").pids();
    assertThat(installed).as("processes of " + machine.release()).contains(machine.raled().pid());
    if (machine instanceof Server server) {
      assertThat(installed).as("processes of " + machine.release()).contains(server.agent().pid());
    }
  }

  /** The command of each release must understand the agents of the other. Returns the primary. */
  private static Server awaitHealthyStatus(PgCluster cluster) {
    cluster.awaitHealthy();
    for (Server server : cluster.servers()) {
      Until.holds(
          "status succeeds on " + server, () -> !server.ralePg("status").require().isEmpty());
    }
    return cluster.awaitHealthy();
  }
}
