package org.rale.raled.page;

import java.util.List;
import java.util.Optional;

/**
 * A PostgreSQL cluster, as its agents describe it in the store.
 *
 * @param chosen the server that holds the leader lock, or empty. It may not be primary yet
 * @param paused whether an operator has paused failover
 * @param servers by name. Those that are gone have taken their keys with them
 * @param leftOut how many more servers there are
 */
record PostgresCluster(
    Agent agent, String name, String chosen, boolean paused, List<Server> servers, int leftOut) {
  static final long UNKNOWN = -1;

  /** The program that looks after PostgreSQL. */
  enum Agent {
    RALE_PG("rale-pg", "rale-pg status", "rale-pg resume", "journalctl -u rale-pg -n 50"),
    PATRONI(
        "Patroni",
        "patronictl -c /etc/patroni/config.yml list",
        "patronictl -c /etc/patroni/config.yml resume",
        "journalctl -u patroni -n 50");

    final String title;

    /** The command that tells more. */
    final String status;

    /** The command that ends a pause. */
    final String resume;

    /** The command that shows its log on a server. */
    final String log;

    Agent(String title, String status, String resume, String log) {
      this.title = title;
      this.status = status;
      this.resume = resume;
      this.log = log;
    }
  }

  /**
   * A PostgreSQL server. Figures are -1 if they are not known.
   *
   * @param primary whether it takes writes
   * @param well whether it fills its role: takes writes, or follows the primary
   * @param state in the words of its agent. It is shown if the server is not well
   * @param synchronous whether the primary's commits wait for it
   * @param lagBytes how much WAL it has not replayed
   * @param lagSeconds for how long
   * @param notes further messages of its agent
   */
  record Server(
      String name,
      String address,
      boolean primary,
      boolean well,
      String state,
      boolean synchronous,
      long lagBytes,
      long lagSeconds,
      List<String> notes) {
    Server {
      notes = List.copyOf(notes);
    }
  }

  PostgresCluster {
    servers = List.copyOf(servers);
  }

  Optional<Server> primary() {
    return servers.stream().filter(Server::primary).findFirst();
  }
}
