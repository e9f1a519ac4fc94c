package org.rale.pg.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Position;
import org.rale.pg.rules.RoleStatus;
import org.rale.pg.rules.RoleStatus.Sync;

class ChecksTest {
  private static final Position AT = new Position(2, 9000);
  static final RoleStatus PRIMARY =
      new RoleStatus(true, false, false, false, Sync.ASYNCHRONOUS, AT, 0, 0, false, List.of());
  private static final Map<String, RoleStatus> SERVERS =
      Map.of(
          "primary", PRIMARY,
          "sync", standby(true, false, Sync.SYNCHRONOUS, 0),
          "quorum", standby(true, false, Sync.QUORUM, 0),
          "async",
              new RoleStatus(
                  false, true, true, false, Sync.ASYNCHRONOUS, AT, 6952, 2048, true, List.of()),
          "detached", standby(false, false, Sync.ASYNCHRONOUS, 0),
          "cut", standby(false, false, Sync.UNKNOWN, RoleStatus.UNKNOWN_LAG),
          "barred", standby(true, true, Sync.SYNCHRONOUS, 0),
          "down", Checks.DOWN);

  private static RoleStatus standby(boolean streaming, boolean barred, Sync sync, long lag) {
    return new RoleStatus(false, true, streaming, barred, sync, AT, 9000, lag, false, List.of());
  }

  private static String ask(String server, String line) {
    Reply reply =
        new Checks("main", "pg1", SERVERS.get(server), true, PatroniView.UNKNOWN).answer(line);
    return new String(reply.encode(), StandardCharsets.US_ASCII);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          / /primary /primary/ /master /leader /read-write /primary?tag_a=b | primary
          /replica | sync quorum async detached cut
          /replica?lag=2048 /replica?lag=2kB /replica?lag=0.5MB | sync quorum async detached
          /replica?lag= /replica?lag=soon /replica?lag=999999999999999999TB | sync quorum async detached
          /replica?lag=2047 /replica?a&lag=1kB /replica?lag=1%20kB | sync quorum detached
          /replica?replication_state=streaming | sync quorum async
          /cluster /history /replica?replication_state=other | ''
          /sync /synchronous | sync
          /quorum | quorum
          /async /asynchronous | async detached
          /read-only | primary sync quorum async detached cut
          /health | primary sync quorum async detached cut barred
          /read-only-sync | primary sync
          /read-only-quorum | primary quorum
          /readiness | primary sync quorum async
          /liveness /patroni | primary sync quorum async detached cut barred down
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
