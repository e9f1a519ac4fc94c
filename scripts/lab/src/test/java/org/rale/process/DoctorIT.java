package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DoctorIT {
  @TempDir Path home;

  private static Cli.Ended doctor(Daemon node) throws Exception {
    return Cli.run("--config", node.config().toString(), "--timeout", "60", "DOCTOR");
  }

  @Test
  void passesHealthySecuredClusterAndReportsInjectedFaults() throws Exception {
    try (Cluster cluster = Cluster.of(home)) {
      cluster.secure(home.resolve("ca"));
      cluster.form();
      Daemon node = cluster.follower();
      cluster.put("pg/own/last", "db1");
      cluster.put("pg/main/system", "7728554955324095161");
      cluster.put("pg/main/primary", "pg1");
      cluster.put("pg/main/node/pg1", "state=primary");
      cluster.put("pg/main/node/pg2", "state=replica streaming=1");

      Until.holds(
          "a clean report",
          () -> {
            Cli.Ended well = doctor(node);
            // The disk of a busy machine may be slow or nearly full.
            if (well.exitCode() != 0
                || !Stream.of(
                        "nodes", "network", "security", "certificates", "clients", "postgresql")
                    .allMatch(check -> well.out().contains("ok       " + check))) {
              throw new IOException(well.toString());
            }
            assertThat(well.out())
                .contains(
                    "TCP and datagrams pass",
                    "on Java " + Runtime.version(),
                    "a sync takes",
                    "cluster main: pg1 is the primary");
            return true;
          });

      Daemon leader = cluster.leader();
      leader.set("allow_plain", "true").set("require_auth", "false").signal("HUP");
      Until.holds(
          "a plain client is served",
          () -> {
            try (Client plain = Client.tcp(leader.dstorePort)) {
              return plain.ask("DELETE pg/main/node/pg2").startsWith("OK");
            }
          });
      node.kill9();
      Until.holds("the leader misses it", () -> leader.says("voters_online", "2"));

      Cli.Ended faulty = doctor(node);
      assertThat(faulty.exitCode()).isEqualTo(1);
      assertThat(faulty.out())
          .contains(
              "problem  nodes         node" + node.id + " does not answer",
              "serves clients without TLS: 127.0.0.1",
              "serves clients without a login: 127.0.0.1",
              "cluster main: no standby could take over");
      assertThat(leader.status().get("clients_plain")).isNotEqualTo("0");
    }
  }
}
