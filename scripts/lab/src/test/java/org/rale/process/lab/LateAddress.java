package org.rale.process.lab;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;

/**
 * With {@link Trait#LATE_ADDRESS}, each server also listens on an address for applications. After a
 * boot, its machine gets that address only when PostgreSQL runs.
 */
public record LateAddress(PgCluster cluster) {
  /** Runs before the agents start. */
  void prepare() {
    for (Server server : servers()) {
      server.configureAgent(
          "listen_addresses = localhost,%s,%s".formatted(server.address(), of(server)));
      bringUp(server);
    }
  }

  /** Gives the address to each machine, once its PostgreSQL has bound the others. */
  public void bringUp() {
    for (Server server : servers()) {
      Until.holds(server + " listens", Site.PATIENCE, () -> listens(server, server.address()));
      bringUp(server);
    }
  }

  /**
   * Requires that each server comes to serve its address. Only a primary, and a standby in mode
   * strict, may leave the restart to the administrator, and check must then name it.
   */
  public void judge() {
    for (Server server : servers()) {
      boolean mayNeedHelp = server.isPrimary() || cluster.spec().mode().equals("strict");
      Until.holds(
          server + " serves its address, or check says that it does not",
          Site.PATIENCE,
          () -> listens(server, of(server)) || (mayNeedHelp && isReported(server)));
      if (!listens(server, of(server))) {
        cluster.expectDisruption(server + " is restarted for its address");
        Until.holds(
            server + " serves its address after a restart",
            Site.PATIENCE,
            () -> {
              // The agent may be restarting it already.
              var _ = server.ralePg("restart", "--node", server.name());
              return listens(server, of(server));
            });
      }
      server.awaitNoProblem(ProblemCode.LISTEN_ADDRESS_MISSING);
    }
  }

  private boolean isReported(Server server) {
    return cluster.store().diagnosis().has(server.name(), ProblemCode.LISTEN_ADDRESS_MISSING);
  }

  /** An earlier release would never notice. */
  private List<Server> servers() {
    return cluster.servers().stream()
        .filter(server -> cluster.spec().database().has(Trait.LATE_ADDRESS))
        .filter(server -> server.release().equals(Release.CURRENT))
        .toList();
  }

  private String of(Server server) {
    return "198.51.100." + (1 + cluster.servers().indexOf(server));
  }

  private void bringUp(Server server) {
    server.runAsRoot("ip", "address", "replace", of(server) + "/32", "dev", "lo").require();
  }

  private static boolean listens(Server server, String address) {
    return server.inNetwork(() -> {
      try (Socket socket = new Socket()) {
        socket.connect(new InetSocketAddress(address, Server.PORT), 1000);
        return true;
      } catch (IOException e) {
        return false;
      }
    });
  }
}
