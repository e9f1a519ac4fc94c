package org.rale.pg.managers;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ManagersTest {
  @TempDir Path root;
  private Managers ours;
  private Managers others;

  @BeforeEach
  void twoDatabasesThatPatroniOnceManaged() throws IOException {
    write("db/patroni.dynamic.json", "{}");
    write("db2/patroni.dynamic.json", "{}");
    Files.createSymbolicLink(root.resolve("link"), Path.of("db"));
    ours = new Managers(root, root.resolve("db"), root.resolve("own.conf"));
    others = new Managers(root, root.resolve("db2"), root.resolve("own.conf"));
  }

  /** A tilde stands for the end of a line. */
  private Path write(String name, String text) throws IOException {
    Files.createDirectories(root.resolve(name).getParent());
    return Files.writeString(root.resolve(name), text.replace("~", "\r\n"));
  }

  private void run(String command) throws IOException {
    write("proc/7/cmdline", command.replace(' ', '\0'));
    Files.createSymbolicLink(root.resolve("proc/7/cwd"), root);
  }

  private void enable(String text) throws IOException {
    write("lib/systemd/system/ha@.service", "[Service]~" + text);
    write("etc/systemd/system/multi-user.target.wants/ha@db.service", "");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          python3 /usr/bin/patroni /p.yml | p.yml | postgresql:~#  data_dir: /db2~  data_dir: "/db/" # x
          python3 -m patroni conf | conf/a.yaml | {"postgresql": {"data_dir": link}}
          repmgrd --config-file=/r.conf | r.conf | data_directory='/db'
          repmgrd | etc/repmgr/15/repmgr.conf | data_directory = /db
          pg_autoctl run --pgdata /db | none | none
          pacemakerd | var/lib/pacemaker/cib/cib.xml | <primitive type="pgsqlms"><nvpair value="/db" name="pgdata"/>
          python3 supervisord -c /s.conf | s.conf | [program:a]~command=postgres~environment=A="1",PGDATA="/db"
          java org.rale.pg.Main --config /b.conf run | b.conf | data_directory = /db
          """)
  void detectsAClusterManagerOnlyIfItManagesThisDataDirectory(
      String command, String file, String text) throws IOException {
    write(file, text);
    assertThat(ours.running()).as("leftovers").isEmpty();
    run(command);
    enable("ExecStart=" + command);

    assertThat(ours.running()).extracting(Managers.Manager::source).containsExactly("process 7");
    assertThat(ours.atBoot()).extracting(Managers.Manager::source).containsExactly("ha@db.service");
    assertThat(others.running()).isEmpty();
    assertThat(others.atBoot()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          1 | a/*.ini b/*.ini | true
          1 | a/*.ini~  %(here)s/b/*.ini | true
          0 | a/*.ini ; b/*.ini | true
          0 | b/*.ini | False ; replaced by rale-pg
          """)
  void detectsSupervisordProgramInAnIncludedFileUnlessAutostartIsOff(
      int found, String files, String autostart) throws IOException {
    write("etc/supervisor/supervisord.conf", "[include]~files = " + files);
    write(
        "etc/supervisor/b/db.ini", "[program:db]~command=postgres~  -D /db~autostart=" + autostart);
    run("supervisord");

    assertThat(ours.running()).hasSize(found);
  }

  @Test
  void patroniWithUnknownDataDirectoryIsAssumedToManageThisDatabase() throws IOException {
    run("patroni /deleted.yml");
    assertThat(ours.running()).hasSize(1);

    write("proc/7/environ", "A=1\0PATRONI_POSTGRESQL_DATA_DIR=/db2\0");
    assertThat(ours.running()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "less patroni /p.yml",
        "python3 patronictl -c /p.yml list",
        "rale-pg --config /own.conf run"
      })
  void pagerPatronictlAndOwnAgentAreNotDetectedAsClusterManagers(String command)
      throws IOException {
    write("p.yml", "data_dir: /db");
    write("own.conf", "data_directory = /db");
    run(command);

    assertThat(ours.running()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          1 | ExecStart=-/bin/pg_ctl start \\~ --pgdata=/%i
          1 | EnvironmentFile=-/env~ExecStart=/bin/postmaster -D ${PGDATA}
          1 | Environment = 'PGDATA=/db'~ExecStart=/bin/unknown
          1 | ExecStart=/start
          0 | ExecStart=/start~ExecStart=~ExecStart=/bin/true
          0 | ExecStart=/usr/bin/patroni /missing.yml
          0 | EnvironmentFile=/env~ExecStart=sudo -u postgres pg_dump postgres
          0 | Environment=PGDATA=/db~ExecStart=rale-pg --config /own.conf run
          """)
  void findsEnabledSystemdUnitsThatStartThisDatabase(int found, String unit) throws IOException {
    write("env", "PGDATA=/db");
    write("start", "#!/bin/sh~D=/db~su postgres -c \"pg_ctl -D $D start\"");
    enable(unit);

    assertThat(ours.atBoot()).hasSize(found);
  }

  @ParameterizedTest
  @ValueSource(strings = {"etc/rc.local", "etc/service/db/run", "etc/cron.d/db"})
  void findsBootScriptsAndCronJobsThatStartThisDatabase(String file) throws IOException {
    String line = (file.contains("cron") ? "@reboot postgres" : "exec") + " postgres -D /db";
    assertThat(write(file, line).toFile().setExecutable(true)).isTrue();

    assertThat(ours.atBoot()).hasSize(1);
    assertThat(others.atBoot()).isEmpty();

    write(file, line.replace(" postgres -D", " true # postgres -D"));
    assertThat(ours.atBoot()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--config /other.conf run",
        "run --config=/other.conf",
        "-c /own.conf RUN -c/other.conf"
      })
  void detectsAnotherAgentWithAnySyntaxOfItsConfigOption(String arguments) throws IOException {
    write("other.conf", "data_directory = /db");
    run("java -cp ralectrl.jar org.rale.pg.Main " + arguments);

    assertThat(ours.running()).hasSize(1);
  }
}
