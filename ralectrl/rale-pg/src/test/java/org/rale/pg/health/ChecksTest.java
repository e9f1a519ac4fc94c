package org.rale.pg.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.pg.rules.RoleStatus;
import org.rale.postgres.Position;

class ChecksTest {
  private static final Position AT = new Position(2, 9000);
  static final RoleStatus PRIMARY =
      new RoleStatus(true, false, false, false, false, AT, 0, 0, false, List.of());
  private static final Map<String, RoleStatus> SERVERS =
      Map.of(
          "primary", PRIMARY,
          "sync", new RoleStatus(false, true, true, true, false, AT, 9000, 0, false, List.of()),
          "quorum", new RoleStatus(false, true, true, true, true, AT, 9000, 0, false, List.of()),
          "async", new RoleStatus(false, true, true, false, false, AT, 6952, 2048, true, List.of()),
          "detached",
              new RoleStatus(false, true, false, false, false, AT, 9000, 0, false, List.of()),
          "down", Checks.DOWN);

  private static String ask(String server, String line) {
    Reply reply =
        new Checks("main", "pg1", SERVERS.get(server), true, ClusterView.UNKNOWN).answer(line);
    return new String(reply.encode(), StandardCharsets.US_ASCII);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          / /primary /primary/ /master /leader /read-write /primary?tag_a=b | primary
          /replica /replica?lag=2048 /replica?lag=2kB /replica?lag=0.5MB | sync quorum async detached
          /replica?lag= /replica?lag=soon /replica?lag=999999999999999999TB | sync quorum async detached
          /replica?lag=2047 /replica?a&lag=1kB /replica?lag=1%20kB | sync quorum detached
          /replica?replication_state=streaming | sync quorum async
          /cluster /history /replica?replication_state=other | ''
          /sync /synchronous | sync
          /quorum | quorum
          /async /asynchronous | async detached
          /read-only /health | primary sync quorum async detached
          /read-only-sync | primary sync
          /read-only-quorum | primary quorum
          /readiness | primary sync quorum async
          /liveness /patroni | primary sync quorum async detached down
          /standby-leader /replica?tag_a=b /switchover | ''
          """)
  void eachPathReturns200OnlyForMatchingServers(String paths, String passing) {
    for (String path : paths.split(" ", -1)) {
      for (String server : SERVERS.keySet()) {
        int code = List.of(passing.split(" ", -1)).contains(server) ? 200 : 503;
        for (String method : List.of("GET", "HEAD", "OPTIONS")) {
          assertThat(ask(server, method + " " + path + " HTTP/1.0"))
              .as("%s %s on %s", method, path, server)
              .startsWith("HTTP/1.0 " + code)
              .endsWith(method.equals("GET") ? "}\n" : "\r\n\r\n");
        }
      }
    }
  }

  @Test
  void responseBodyHasPatroniCompatibleJsonFields() {
    assertThat(ask("quorum", "GET /patroni HTTP/1.1"))
        .endsWith(
            """
            {"state": "running", "role": "replica", "timeline": 2, \
            "xlog": {"received_location": 9000, "replayed_location": 9000}, \
            "replication_state": "streaming", "quorum_standby": true, \
            "patroni": {"scope": "main", "name": "pg1", "version": "4.0.0"}}
            """);
  }

  @ParameterizedTest
  @CsvSource({"POST /primary HTTP/1.1,501", "'',400", "GET /,400", "GET ? HTTP/1.0,400"})
  void unsupportedRequestGetsAnHttpErrorStatus(String line, int code) {
    assertThat(ask("primary", line)).startsWith("HTTP/1.0 " + code);
  }
}
