package org.rale.pg.server.poolers;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Address;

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
    return new PoolerSurvey(new Address("pg1", 6432), Map.of(), databases, connections, List.of())
        .toPause(SERVERS, Set.of(backend));
  }

  @Test
  void missingRightsAndClientsInSessionPoolingAreFound() {
    PoolerSurvey survey =
        new PoolerSurvey(
            new Address("pg1", 6432),
            Map.of("admin_users", "root, rale_pg2", "stats_users", "rale_pg"),
            List.of(),
            List.of(),
            List.of(
                Map.of("database", "app", "pool_mode", "transaction", "sv_active", "3"),
                Map.of("database", "unused", "pool_mode", "session", "sv_active", "0"),
                Map.of("database", "other", "pool_mode", "session", "sv_active", "1")));
    assertThat(survey.isAdmin("rale_pg")).isFalse();
    assertThat(survey.isAdmin("rale_pg2")).isTrue();
    assertThat(survey.hasSessionClient(Set.of("app", "unused"))).isFalse();
    assertThat(survey.hasSessionClient(Set.of())).isTrue();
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
