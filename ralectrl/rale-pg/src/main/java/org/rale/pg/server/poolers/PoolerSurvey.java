package org.rale.pg.server.poolers;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.rale.agentkeys.Address;

/**
 * What one process of a PgBouncer shows of itself, and which of its databases are this cluster's.
 *
 * @param settings the values of SHOW CONFIG
 * @param databases the rows of SHOW DATABASES
 * @param connections the rows of SHOW SERVERS
 * @param pools the rows of SHOW POOLS
 */
record PoolerSurvey(
    Address pooler,
    Map<String, String> settings,
    List<Map<String, String>> databases,
    List<Map<String, String>> connections,
    List<Map<String, String>> pools) {

  boolean sharesPort() {
    return "1".equals(settings.get("so_reuseport"));
  }

  /** A member of stats_users may run SHOW, but not PAUSE. */
  boolean isAdmin(String user) {
    return "any".equals(settings.get("auth_type"))
        || List.of(settings.getOrDefault("admin_users", user).strip().split("[,\\s]+"))
            .contains(user);
  }

  boolean lists(String database) {
    return databases.stream().anyMatch(row -> database.equals(row.get("name")));
  }

  /**
   * Returns whether a client of the databases, or of any if none is named, keeps its connection.
   */
  boolean hasSessionClient(Set<String> names) {
    return pools.stream()
        .filter(row -> names.isEmpty() || names.contains(row.getOrDefault("database", "")))
        .anyMatch(
            row -> "session".equals(row.get("pool_mode")) && !"0".equals(row.get("sv_active")));
  }

  /** Returns the databases whose host and port are those of one of the servers. */
  Set<String> leadingTo(Collection<Address> servers) {
    Set<String> names = new TreeSet<>();
    for (Map<String, String> row : databases) {
      for (String host : row.getOrDefault("host", "").split(",", -1)) {
        boolean local = host.matches("(?i)|[/@].*|localhost|127\\.0\\.0\\.1|::1");
        Address target = Address.parse((local ? pooler.host() : host) + ":" + row.get("port"));
        if (target != null
            && servers.stream()
                .anyMatch(server -> server.toString().equalsIgnoreCase(target.toString()))) {
          names.add(row.getOrDefault("name", ""));
        }
      }
    }
    names.remove("pgbouncer");
    return names;
  }

  /**
   * Returns the databases to pause one by one; none if the whole pooler is to be paused. That is
   * better wherever it touches no other cluster, because it covers databases that are not in use
   * yet.
   *
   * @param backends the process IDs of the local server
   */
  Set<String> toPause(Collection<Address> servers, Set<String> backends) {
    Set<String> own = leadingTo(servers);
    Set<String> others = new TreeSet<>();
    databases.forEach(row -> others.add(row.getOrDefault("name", "")));
    others.removeAll(own);
    others.remove("pgbouncer");
    // One of the others may lead here through a proxy.
    return others.isEmpty() || !backendsOf(others, backends).isEmpty() ? Set.of() : own;
  }

  /** Returns those of the processes that serve one of the databases, or any if none is named. */
  List<String> backendsOf(Set<String> names, Set<String> processes) {
    return connections.stream()
        .filter(row -> names.isEmpty() || names.contains(row.getOrDefault("database", "")))
        .map(row -> row.getOrDefault("remote_pid", ""))
        .filter(processes::contains)
        .toList();
  }
}
