package org.rale.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** rale-pg setup without systemd, beside a raled with TLS and logins. */
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class PgSetupIT {
  private static final Path BIN =
      Path.of(System.getenv().getOrDefault("RALE_PG_BIN", "/usr/lib/postgresql/15/bin"));
  private static final String LAUNCHER =
      Checkout.ROOT.resolve("scripts/postgresql/rale-pg").toString();

  /** What PostgreSQL and its agent write while they run, by rules of their own. */
  private static final String OF_RUNNING_SERVER =
      "a/data(/(base|global|pg_(?!replslot)[a-z_]+|postmaster\\.[a-z]+)|\\.(rale|trial|lock|probe|.*log))(/.*)?";

  @TempDir Path home;
  private final Map<String, Integer> ports = Map.of("a", Ports.free(), "b", Ports.free());

  @BeforeEach
  void needsPostgres() throws Exception {
    assumeTrue(Files.isExecutable(BIN.resolve("initdb")), "no PostgreSQL; set RALE_PG_BIN");
    assumeTrue(
        !System.getProperty("user.name").equals("root")
            || new ProcessBuilder("setpriv", "--reuid=postgres", "test", "-r", LAUNCHER)
                    .start()
                    .waitFor()
                == 0,
        "the user postgres can't read this checkout");
  }

  @Test
  @Tag("release")
  void concurrentSetupsCreatePrimaryAndStandbyThatStillReplicateAfterRelease() throws Exception {
    try (Daemon raled = new Daemon(home, 1)) {
      startSecured(raled);

      RalePg first = setUp(raled, "a");
      RalePg second = setUp(raled, "b");
      String both = succeeded(first) + succeeded(second);

      assertThat(both)
          .containsOnlyOnce("\"role\":\"primary\"")
          .containsOnlyOnce("\"role\":\"standby\"");
      assertThat(both).contains("port=%d,%d ".formatted(ports.get("a"), ports.get("b")));
      assertThat(log("a") + log("b"))
          .containsOnlyOnce("initdb begins")
          .contains("cloned from")
          .doesNotContain("failed");
      assertThat(
              query(
                  "select string_agg(concat_ws(' ', ssl, client_dn), '') from pg_stat_ssl where pid"
                      + " = pg_backend_pid()"))
          .isEqualTo("t /CN=rale_main");
      assertThat(succeeded(setUp(raled, "a"))).contains("\"changed\":false");
      releasedServersNeedNoFileOfRale();
    }
  }

  @Test
  @Tag("release")
  void whatAnAdoptionAndAReleaseHaveChangedIsOnDisk() throws Exception {
    SyncTrace.assumePossible();
    home = home.toRealPath();
    Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxrwxrwx"));
    assertThat(asOwner(BIN + "/initdb --no-sync -D a/data >/dev/null").waitFor()).isZero();
    try (Daemon raled = new Daemon(home, 1)) {
      startSecured(raled);
      // The certificates must then be copied.
      Files.setPosixFilePermissions(
          home.resolve("tls"), PosixFilePermissions.fromString("rwx------"));
      String data = home.resolve("a/data").toString();

      assertThat(unsynced(setUpCommand(raled, "a", "--yes", "--adopt", data))).isEmpty();
      assertThat(sql("a", "select pg_create_physical_replication_slot($$rale_b$$)")).isNotEmpty();
      assertThat(unsynced(List.of("release", "--yes"))).isEmpty();
    }
  }

  private List<String> unsynced(List<String> words) throws Exception {
    return SyncTrace.faultsOf(
        command("a", words),
        path ->
            path.startsWith(home) && !home.relativize(path).toString().matches(OF_RUNNING_SERVER));
  }

  private void startSecured(Daemon raled) throws Exception {
    Path tls = home.resolve("tls");
    Certificates.run("new", tls.toString(), "node1=127.0.0.1");
    Files.setPosixFilePermissions(tls, PosixFilePermissions.fromString("rwxr-xr-x"));
    Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxr-xr-x"));
    raled.secure(tls).set("tls_ca_key_file", tls.resolve("ca.key").toString());
    raled.set("cluster_members", raled.founder()).start();
    Until.holds("a leader", () -> raled.says("role", "leader"));
  }

  private void releasedServersNeedNoFileOfRale() throws Exception {
    List<String> nodes =
        sql("a", "select pg_is_in_recovery()").equals("t") ? List.of("a", "b") : List.of("b", "a");
    for (String node : nodes) {
      assertThat(
              asOwner("mkdir -p %1$s/data.site && touch %1$s/data.site/left".formatted(node))
                  .waitFor())
          .isZero();
      succeeded(run(node, List.of("release", "--yes")));
      assertThat(home.resolve(node + "/data.site")).doesNotExist();
    }
    Files.move(home.resolve("tls"), home.resolve("purged"));
    for (String node : nodes) {
      assertThat(
              asOwner(
                      "rm %2$s/*.key && %1$s/pg_ctl restart -D $PWD/%2$s/data -l %2$s/restart.log"
                          .formatted(BIN, node))
                  .waitFor())
          .isZero();
    }
    Until.holds(
        "replication",
        () -> sql(nodes.get(0), "select status from pg_stat_wal_receiver").equals("streaming"));
  }

  @Test
  @Tag("release")
  void adoptionKeepsSynchronousReplicationAndImportEncryptsSecretsInTheStore() throws Exception {
    Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxrwxrwx"));
    String create =
        """
        %1$s/initdb --no-sync -D a/data >/dev/null &&
        echo 'host all staff 192.0.2.0/24 ldap ldapserver=ldap.invalid ldapbasedn=a' \
          'ldapbindpasswd=hunter2' >>a/data/pg_hba.conf &&
        %1$s/pg_ctl start -D $PWD/a/data -l a/log -o "-k $PWD/a -h '' -c work_mem=9MB \
          -c synchronous_standby_names=old -c synchronous_commit=remote_apply"
        """;
    assertThat(asOwner(create.formatted(BIN)).waitFor()).isZero();
    try (Daemon raled = new Daemon(home, 1)) {
      startSecured(raled);
      assertThat(setUp(raled, "a", "--yes").end().err())
          .contains("not adopted", "synchronous_commit changes from 'remote_apply' to 'on'");
      assertThat(home.resolve("a.conf")).doesNotExist();

      assertThat(succeeded(setUp(raled, "a", "--yes", "--allow-weaker-durability")))
          .contains("work_mem changes from '9216' to '4096'", "rale-pg:alone", "stand_in = off")
          .doesNotContain("shared_buffers", "could not compare");
      assertThat(sql("a", "show synchronous_standby_names")).isNotEmpty();
      succeeded(setUp(raled, "b"));
      assertThat(home.resolve("b.conf")).content().contains("synchronous_mode = strict");

      String ofOlderRelease =
          """
          {"version":1,"number":50,"at":1,"author":"root","settings":{"a.key":"hunter1","archive_command":"push hunter0"},"rules":[]}\
          """;
      Cli.run(
          "--config",
          raled.config().toString(),
          "PUT",
          "pg-config/main/history/50",
          ofOlderRelease);
      assertThat(config(raled, "import", "--yes", "--force")).contains("are now encrypted");
      config(raled, "set", "archive_cleanup_command=true hunter4", "--yes");
      assertThat(sql("b", "show archive_cleanup_command")).isEqualTo("true hunter4");
      String shown = config(raled, "show");
      Path edit =
          Files.writeString(
              home.resolve("edit"),
              shown.replace("hunter2", "hunter3")
                  + "hostssl postgres rale_main 192.0.2.0/24 reject\n");
      assertThat(config(raled, "apply", edit.toString(), "--yes"))
          .contains("b: the rule", "has no effect");
      assertThat(home.resolve("b/data/pg_hba.conf")).content().contains("ldapbindpasswd=hunter3");
      for (String key : List.of("current", "history/1", "history/50")) {
        assertThat(
                Cli.run("--config", raled.config().toString(), "GET", "pg-config/main/" + key)
                    .out())
            .contains("rale-encrypted:")
            .doesNotContain("hunter");
      }
    }
  }

  @Test
  @Tag("release")
  void agentDoesNotAskForAModeAfterSetupHasHadConsentToTheDefault() throws Exception {
    Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxrwxrwx"));
    String create =
        "%s/initdb --no-sync -D a/data && echo synchronous_standby_names = old"
            + " >>a/data/postgresql.conf";
    assertThat(asOwner(create.formatted(BIN)).waitFor()).isZero();
    try (Daemon raled = new Daemon(home, 1)) {
      raled.set("cluster_members", raled.founder()).start();
      Until.holds("a leader", () -> raled.says("role", "leader"));
      Files.writeString(
          home.resolve("a.conf"),
          """
          node = a
          port = %2$d
          data_directory = %1$s/a/data
          socket_directory = %1$s/a
          bin_directory = %3$s
          rale = 127.0.0.1:%4$d
          """
              .formatted(home, ports.get("a"), BIN, raled.dstorePort));
      assertThat(setUp(raled, "a", "--yes").end().err()).contains("not adopted");

      succeeded(setUp(raled, "a", "--yes", "--allow-weaker-durability"));

      assertThat(sql("a", "show synchronous_standby_names")).isNotEqualTo("old");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void adoptionKeepsListenAddressesAndAnnouncesWhatLeavesItsDefault(boolean running)
      throws Exception {
    Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxrwxrwx"));
    String create =
        "%s/initdb --no-sync -D a/data >/dev/null && echo port = %d >>a/data/postgresql.conf"
            .formatted(BIN, ports.get("a"));
    String start = " && %s/pg_ctl start -D $PWD/a/data -l a/log -o \"-k $PWD/a\"".formatted(BIN);
    assertThat(asOwner(create + (running ? start : "")).waitFor()).isZero();
    try (Daemon raled = new Daemon(home, 1)) {
      startSecured(raled);
      List<String> asText = setUpCommand(raled, "a", "--host", "127.0.2.1");
      asText.set(asText.indexOf("json"), "text");
      String plan = run("a", asText).end().err();
      assertThat(plan)
          .contains(
              "listen_addresses changes from 'localhost' to 'localhost,127.0.2.1'",
              "wal_log_hints changes from 'off' to 'on'",
              "wal_sender_timeout changes from '60000'",
              "wal_keep_size changes from '0' to '256'",
              "ssl changes from 'off' to 'on'",
              "restore_command gets a wrapper",
              "Type yes")
          .doesNotContain("hot_standby", "full_page_writes");

      String done = succeeded(setUp(raled, "a", "--host", "127.0.2.1", "--yes"));
      assertThat(
              Pattern.compile("\\w+ changes from").matcher(done).results().map(MatchResult::group))
          .as("the changes that the running server shows")
          .isNotEmpty()
          .doesNotHaveDuplicates()
          .allMatch(plan::contains);
      assertThat(sql("a", "show listen_addresses")).isEqualTo("localhost,127.0.2.1");
    }
  }

  private String config(Daemon raled, String... words) throws Exception {
    List<String> command =
        new ArrayList<>(List.of("config", "--raled-config", raled.config().toString()));
    command.addAll(List.of(words));
    RalePg config = run("a", command);
    return succeeded(config) + Files.readString(config.err());
  }

  private String sql(String node, String sql) throws IOException {
    String socket = Files.readAllLines(home.resolve(node + "/data/postmaster.pid")).get(4);
    return output(
        asOwner(
            "%s/psql -XAt -h %s -p %d -c '%s' postgres"
                .formatted(BIN, socket, ports.get(node), sql)));
  }

  @Test
  void setupRefusesToAdoptPostgresThatAnotherProgramManages() throws Exception {
    Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxrwxrwx"));
    Path data = home.resolve("a/data");
    assertThat(asOwner("%s/initdb --no-sync -D %s".formatted(BIN, data)).waitFor()).isZero();
    Process supervisor =
        asOwner("%s/postgres -D %s -k %s -h '' >/dev/null 2>&1 & wait".formatted(BIN, data, home));
    try (Daemon raled = new Daemon(home, 1)) {
      raled.set("cluster_members", raled.founder()).start();
      Until.holds("a leader", () -> raled.says("role", "leader"));
      Until.holds(
          "PostgreSQL", () -> Files.readString(data.resolve("postmaster.pid")).contains("ready"));
      assertThat(setUp(raled, "a").end().err())
          .contains("(process " + supervisor.pid() + ") supervises");
      supervisor.destroyForcibly().waitFor();

      Files.writeString(home.resolve("patroni"), "echo; read -r line\n");
      Files.writeString(home.resolve("patroni.yml"), "postgresql: {data_dir: a/data}\n");
      Files.writeString(
          home.resolve("hand.conf"),
          "node = a\ndata_directory = %s\nbin_directory = %s\nrale = unix:%s\n"
              .formatted(data, BIN, raled.socket()));
      Process patroni = asOwner("exec sh patroni patroni.yml");
      try {
        assertThat(patroni.getInputStream().read()).isEqualTo('\n');
        assertThat(setUp(raled, "a").end().err()).contains("Patroni (process");
        assertThat(output(asOwner("'" + LAUNCHER + "' --config hand.conf run")))
            .contains("Patroni (process");
      } finally {
        patroni.destroyForcibly().waitFor();
      }

      Files.createFile(data.resolve("patroni.dynamic.json"));
      String system =
          output(
              asOwner(
                  "%s/psql -XAt -h %s -c 'select system_identifier from pg_control_system()' postgres"
                      .formatted(BIN, home)));
      try (ServerSocket api = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
        Cli.to(raled, "PUT", "/service/old/initialize", system);
        Cli.to(
            raled,
            "PUT",
            "/service/old/members/b",
            "{\"api_url\":\"https://127.0.0.1:" + api.getLocalPort() + "/patroni\"}");
        assertThat(setUp(raled, "a").end().err()).contains("Patroni still manages");
      }
      assertThat(setUp(raled, "a").end().err()).as("only leftovers").contains("Type yes");
      assertThat(data.resolve("postmaster.pid")).content().contains("ready");
      assertThat(home.resolve("a.conf")).doesNotExist();
    }
  }

  private Process asOwner(String script) throws IOException {
    List<String> command = new ArrayList<>(List.of("sh", "-c", script));
    if (System.getProperty("user.name").equals("root")) {
      command.addAll(
          0, List.of("setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups"));
    }
    return new ProcessBuilder(command).directory(home.toFile()).start();
  }

  private static String output(Process process) throws IOException {
    return new String(process.getInputStream().readAllBytes(), UTF_8).strip();
  }

  private RalePg setUp(Daemon raled, String node, String... options) throws IOException {
    return run(node, setUpCommand(raled, node, options));
  }

  private List<String> setUpCommand(Daemon raled, String node, String... options) {
    List<String> command = new ArrayList<>(List.of("setup", "--output", "json", "--node", node));
    command.addAll(List.of(options));
    command.addAll(List.of("--raled-config", raled.config().toString()));
    command.addAll(List.of("--directory", home + "/" + node, "--port", "" + ports.get(node)));
    command.addAll(List.of("--bin-directory", BIN.toString()));
    return command;
  }

  private ProcessBuilder command(String node, List<String> words) {
    List<String> command =
        new ArrayList<>(List.of(LAUNCHER, "--config", home + "/" + node + ".conf"));
    command.addAll(words);
    return new ProcessBuilder(command);
  }

  private RalePg run(String node, List<String> words) throws IOException {
    Path out = home.resolve(node + ".out");
    Path err = home.resolve(node + ".err");
    ProcessBuilder builder =
        command(node, words).redirectOutput(out.toFile()).redirectError(err.toFile());
    return new RalePg(builder.redirectInput(new File("/dev/null")).start(), out, err);
  }

  private String succeeded(RalePg setup) throws Exception {
    assertThat(setup.process().waitFor()).as(Files.readString(setup.err())).isZero();
    return Files.readString(setup.out());
  }

  private String log(String node) throws IOException {
    return Files.readString(home.resolve(node + "/data.log"));
  }

  /** Asks the primary through the connection string that the set-up has printed. */
  private String query(String sql) throws Exception {
    String connection =
        Files.readString(home.resolve("a.out"))
            .replaceFirst("(?s).*\"connection\":\"([^\"]*)\".*", "$1");
    String login =
        " dbname=postgres user=rale_main sslcert=%1$s/tls/pg-main-a-client.crt sslkey=%1$s/a/client.key"
            .formatted(home);
    Process psql =
        new ProcessBuilder(
                BIN + "/psql", "-XwAt", "-c", sql, connection + login + " connect_timeout=60")
            .redirectErrorStream(true)
            .start();
    return new String(psql.getInputStream().readAllBytes(), UTF_8).strip();
  }

  /** PostgreSQL and its guard are no children of this process, but each names the directory. */
  @AfterEach
  void killServers() {
    List<ProcessHandle> all = new ArrayList<>();
    for (String file :
        List.of(
            "a/data.lock",
            "b/data.lock",
            "a/data.rale/guard",
            "b/data.rale/guard",
            "a/data/postmaster.pid",
            "b/data/postmaster.pid")) {
      try (Stream<String> lines = Files.lines(home.resolve(file))) {
        lines
            .limit(1)
            .flatMap(pid -> ProcessHandle.of(Long.parseLong(pid.strip().split(" ")[0])).stream())
            .filter(process -> process.info().commandLine().orElse("").contains(home.toString()))
            .forEach(process -> {
              all.add(process);
              process.descendants().forEach(all::add);
            });
      } catch (IOException e) {
        // That process was never started.
      }
    }
    all.forEach(ProcessHandle::destroyForcibly);
    Until.holds(
        "the end of the servers",
        () -> all.stream().allMatch(process -> process.info().command().isEmpty()));
  }
}
