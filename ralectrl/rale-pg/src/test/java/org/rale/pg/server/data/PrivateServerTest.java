package org.rale.pg.server.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.rale.pg.host.PlainFiles.database;
import static org.rale.pg.host.PlainFiles.write;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.host.Runner;
import org.rale.pg.server.session.Tools;

/** How a server on a copy of the database is run. Scripts stand in for postgres and psql. */
final class PrivateServerTest {
  /** Records its arguments and the signal that ends it. The second argument is the directory. */
  private static final String POSTMASTER =
      """
      printf '%%s\\n' "$@" >"$0.arguments"
      sleep 60 &
      trap 'kill $!; echo INT >"$0.signal"; exit %d' INT
      trap 'kill $!; echo QUIT >"$0.signal"; exit' QUIT
      printf '%%s\\nready\\n' $$ >"$2/postmaster.pid"
      wait
      """;

  @TempDir Path home;
  private Host host;
  private Tools tools;
  private Path copy;

  @BeforeEach
  void createDatabase() throws Exception {
    home = home.toRealPath();
    host = PlainFiles.host(home);
    Path file = host.settings().file();
    String more = "state_directory = %1$s/state\npassfile = %1$s/passfile\n".formatted(home);
    write(home.resolve("passfile"), "");
    host.configure(Settings.read(write(file, Disk.read(file) + more)));
    tools = new Tools(host, new Runner(host));
    copy = database(home.resolve("copy"));
    program("postgres", POSTMASTER.formatted(0));
    program("psql", "printf '%s\\n' \"$@\"");
  }

  private void program(String name, String script) throws Exception {
    Path file =
        write(home.resolve("bin/" + name), "#!/usr/bin/env -S --default-signal sh\n" + script);
    assertThat(file.toFile().setExecutable(true)).isTrue();
  }

  private List<String> recorded(String name) {
    return Disk.read(home.resolve("bin/postgres." + name)).lines().toList();
  }

  /** Of two values for one setting, PostgreSQL takes the later one. */
  private static Map<String, String> effective(List<String> arguments) {
    Map<String, String> settings = new HashMap<>();
    for (int index = 1; index < arguments.size(); index++) {
      if (arguments.get(index - 1).equals("-c")) {
        String[] parts = arguments.get(index).split("=", 2);
        settings.put(parts[0], parts[1]);
      }
    }
    return settings;
  }

  @Test
  void serverRunsOnTheCopyAndOnlyItsOwnerCanReachIt() throws Exception {
    Path data = host.data().path();
    Path sockets = home.resolve("state/staging");
    try (PrivateServer server = PrivateServer.start(tools, copy, data, List.of("huge_pages=on"))) {
      server.awaitReady(_ -> {});

      assertThat(server.query("select 2")).contains("--host=" + sockets, "--command=select 2");
    }

    assertThat(recorded("signal")).containsExactly("QUIT");
    assertThat(recorded("arguments")).containsSequence("-k", sockets.toString());
    assertThat(effective(recorded("arguments")))
        .containsEntry("data_directory", copy.toString())
        .containsEntry("config_file", data + "/postgresql.conf")
        .containsEntry("hba_file", sockets + "/pg_hba.conf")
        .containsEntry("listen_addresses", "")
        .containsEntry("archive_command", "")
        .containsEntry("huge_pages", "on");
    assertThat(sockets.resolve("pg_hba.conf")).hasContent("local all all trust");
    assertThat(Files.getPosixFilePermissions(sockets))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));
  }

  @Test
  void trialUsesTheRealAccessRulesArchivesNothingAndShutsDownCleanly() throws Exception {
    write(copy.resolve("postgresql.conf"), "ssl = on\n");

    PrivateServer.tryStart(tools, copy, copy, "work_mem=1MB");

    assertThat(recorded("signal")).containsExactly("INT");
    assertThat(recorded("arguments")).contains("-b");
    assertThat(effective(recorded("arguments")))
        .containsEntry("hba_file", copy + "/pg_hba.conf")
        .containsEntry("ssl", "on")
        .containsEntry("ssl_key_file", copy + "/server.key")
        .containsEntry("archive_mode", "off")
        .containsEntry("work_mem", "1MB");
  }

  @Test
  void trialFailsWithTheServersComplaintIfItDoesNotStart() throws Exception {
    program("postgres", "echo 'LOG: starting'; echo 'FATAL: no key'; echo 'FATAL: no key'; exit 1");
    program("psql", "exit 2");

    assertThatThrownBy(() -> PrivateServer.tryStart(tools, copy, copy))
        .hasMessageContaining("PostgreSQL 15 has stopped (FATAL: no key)");
  }

  @ParameterizedTest
  @CsvSource({"2, 0, psql failed", "0, 1, has stopped"})
  void trialFailsUnlessTheAgentIsAdmittedAndTheShutdownIsClean(int psql, int stop, String failure)
      throws Exception {
    program("psql", "exit " + psql);
    program("postgres", POSTMASTER.formatted(stop));

    assertThatThrownBy(() -> PrivateServer.tryStart(tools, copy, copy))
        .hasMessageContaining(failure);
  }

  @ParameterizedTest
  @CsvSource({"16,", "17, off"})
  void eventTriggersAreOffFromTheVersionThatHasTheSetting(int version, String value)
      throws Exception {
    program("postgres", "echo '(PostgreSQL) " + version + ".1'");
    host.usePrograms(host.programs());

    assertThat(
            effective(PrivateServer.arguments(host, copy, copy, List.of())).get("event_triggers"))
        .isEqualTo(value);
  }
}
