package org.rale.process.lab.faults;

import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.WithCluster;

/** The example keepalived.conf, as it is shipped. */
class VirtualAddressIT {
  private static final String ADDRESS = "10.0.0.100";

  @ClusterTest
  @WithCluster(servers = 2, agentSettings = "http_port = 8008")
  void keepalivedPutsTheAddressBackAndKeepsItOnlyOnThePrimary(PgCluster cluster) {
    Server first = cluster.primary();
    Server second = cluster.standby();
    for (Server server : cluster.servers()) {
      server.startAsRoot(
          "keepalived",
          "-nlP",
          "-f",
          server.release().script("postgresql/examples/keepalived.conf"));
    }
    awaitOnlyOn(cluster, first);

    first.shellAsRoot("ip address del " + ADDRESS + "/24 dev eth0");
    awaitOnlyOn(cluster, first);

    cluster.switchOver();
    awaitOnlyOn(cluster, second);

    cluster.awaitHealthy();
    second.link().cut();
    cluster.awaitNewPrimary(second);
    awaitOnlyOn(cluster, first);
  }

  private static void awaitOnlyOn(PgCluster cluster, Server primary) {
    Until.holds(
        "only " + primary + " has the address",
        () ->
            cluster.servers().stream()
                .allMatch(server ->
                    server.shell("ip -o address").contains(ADDRESS + "/") == (server == primary)));
    Until.holds(
        "it leads to PostgreSQL",
        () -> cluster.witness().run("pg_isready", "-h", ADDRESS).succeeded());
  }
}
