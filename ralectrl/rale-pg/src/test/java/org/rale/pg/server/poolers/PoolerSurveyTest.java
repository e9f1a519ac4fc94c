package org.rale.pg.server.poolers;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.rale.postgres.Address;

class PoolerSurveyTest {
  private static final List<Address> SERVERS =
      List.of(new Address("pg1", 5432), new Address("pg2", 5432));
  private static final Map<String, String> CONSOLE = database("pgbouncer", "", 6432);
  private static final Map<String, String> APP = database("app", "PG2", 5432);
  private static final Map<String, String> PROXIED = database("other", "127.0.0.1", 5000);

  private static Map<String, String> database(String name, String host, int port) {
    return Map.of("name", name, "host", host, "port", Integer.toString(port));
  }

  private static Set<String> toPause(List<Map<String, String>> databases, String backend) {
    List<Map<String, String>> connections = List.of(Map.of("database", "other", "remote_pid", "7"));
    return new PoolerSurvey(new Address("pg1", 6432), false, databases, connections)
        .toPause(SERVERS, Set.of(backend));
  }

  @Test
  void onlyThisClustersDatabasesAreChosenForPausingInASharedPooler() {
    List<Map<String, String>> databases =
        List.of(
            CONSOLE,
            APP,
            PROXIED,
            database("local", "/run/postgresql", 5432),
            database("second", "pg1", 5433));
    assertThat(toPause(databases, "8")).containsExactly("app", "local");
  }

  @Test
  void wholePoolerIsPausedIfAllOrNoneOfItsDatabasesPointAtThisCluster() {
    assertThat(toPause(List.of(CONSOLE, APP), "8")).isEmpty();
    assertThat(toPause(List.of(CONSOLE, PROXIED), "8")).isEmpty();
  }

  @Test
  void wholePoolerIsPausedIfItsOtherDatabaseReachesThisClusterThroughAProxy() {
    assertThat(toPause(List.of(CONSOLE, APP, PROXIED), "7")).isEmpty();
  }
}
