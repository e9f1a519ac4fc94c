package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import org.rale.process.lab.Alone;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.WithCluster;

/** Routine work beside eight busy loops for each core. */
@Alone
class BusyMachineIT {
  @ClusterTest
  @WithCluster(limitSeconds = 600)
  void restartedRaledClusterRegainsQuorumAndAcceptsUserAddUnderCpuLoad(PgCluster cluster) {
    startBusyLoops(cluster);
    cluster.machines().forEach(Machine::stopRaled);
    cluster.recover();
    Machine first = cluster.machine(1);
    first.shell("echo a-long-password | ralectrl -c " + Machine.RALED_CONF + " USER add bob");

    for (Machine machine : cluster.machines()) {
      assertThat(machine.log("raled").text())
          .doesNotContain("answers in plain text", "handshake timed out", "no handshake within");
    }
    cluster.client().processes("busy-loop").kill();
  }

  @ClusterTest
  @WithCluster(limitSeconds = 600, agentSettings = "http_port = 8008")
  void restartsOfAgentsAndPostgresUnderCpuLoadCauseNoFailover(PgCluster cluster) {
    Server primary = cluster.primary();
    String started = primary.startTime();
    startBusyLoops(cluster);

    cluster.servers().forEach(Server::restartAgent);
    cluster.awaitWritesAfter(PgCluster.TTL);
    assertThat(primary.startTime()).isEqualTo(started);

    primary
        .ralePg(
            "config",
            "set",
            "max_connections=120",
            "--restart",
            "--yes",
            "--raled-config",
            Machine.RALED_CONF)
        .require();
    assertThat(cluster.awaitHealthy()).isSameAs(primary);
    assertThat(primary.sql("show max_connections")).isEqualTo("120");
    cluster.client().processes("busy-loop").kill();
  }

  private static void startBusyLoops(PgCluster cluster) {
    for (int loop = 0; loop < 8 * Runtime.getRuntime().availableProcessors(); loop++) {
      cluster.client().start("sh", "-c", "while :; do :; done", "busy-loop");
    }
  }
}
