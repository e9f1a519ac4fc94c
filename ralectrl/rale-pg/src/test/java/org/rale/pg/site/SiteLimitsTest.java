package org.rale.pg.site;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.States;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;

/** The last primary has had the value 100 for each limit. */
final class SiteLimitsTest {
  private static final String CONTROL_DATA =
      """
      cat <<END
      Database system identifier: 42
      Database cluster state: in archive recovery
      Latest checkpoint location: 0/1
      Latest checkpoint's REDO location: 0/1
      Latest checkpoint's TimeLineID: 1
      Latest checkpoint's NextOID: 1
      Latest checkpoint's NextXID: 0:1
      Latest checkpoint's NextMultiXactId: 1
      Minimum recovery ending location: 0/1
      Min recovery ending loc's timeline: 1
      Backup start location: 0/0
      max_connections setting: 100
      max_worker_processes setting: 100
      max_wal_senders setting: 100
      max_prepared_xacts setting: 100
      max_locks_per_xact setting: 100
      Bytes per WAL segment: 16777216
      WAL block size: 8192
      Database block size: 8192
      END
      """;

  /**
   * @param raised whether the server was started with the last primary's max_connections
   * @param own the max_connections in its files
   */
  @ParameterizedTest
  @CsvSource({
    "following, false, false, 100, ''",
    "following, false, false, 50, other limits: max_connections is 100 there and 50 here",
    "following, true, false, 50, other limits: max_connections is 100 there and 50 here",
    "following, false, false, 200, other limits: max_connections is 100 there and 200 here",
    "following, true, false, 200, ''",
    "writing, false, true, 50, would lower max_connections from 100 to 50",
    "writing, false, false, 50, ''",
    "writing, false, true, 200, ''",
    "unpaired, false, true, 50, ''"
  })
  void limitIsReportedOnlyIfATakeoverOrARestartWouldChangeItUnnoticed(
      String role, boolean united, boolean raised, int own, String expected, @TempDir Path home)
      throws Exception {
    Host host = PlainFiles.host(home);
    script(home.resolve("bin/pg_controldata"), CONTROL_DATA);
    script(
        home.resolve("bin/postgres"),
        """
        case "$*" in
          *"-C max_connections") echo %d ;;
          *"-C "*) echo 100 ;;
          *) echo '(PostgreSQL) 15.1' ;;
        esac
        """
            .formatted(own));
    Files.writeString(
        host.data().file("postmaster.opts"),
        raised ? "postgres \"-c\" \"max_connections=100\"" : "postgres");
    ClusterState cluster =
        States.of(
            "site=version=1 role=" + role + " number=2 pairing=id",
            "united=version=1 pairing=" + (united ? "id" : "former"));

    String message = new SiteLimits(host).compare(cluster).map(Problem::message).orElse("");

    assertThat(message).endsWith(expected);
    assertThat(message.isEmpty()).as(message).isEqualTo(expected.isEmpty());
  }

  private static void script(Path file, String text) throws IOException {
    assertThat(PlainFiles.write(file, "#!/bin/sh\n" + text).toFile().setExecutable(true)).isTrue();
  }
}
