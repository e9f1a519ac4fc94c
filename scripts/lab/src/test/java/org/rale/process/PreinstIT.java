package org.rale.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The check before an upgrade, on real nodes. No test builds a release before 0.9, so the installed
 * ralectrl falsifies a member's version, and a shell poses as an old process.
 */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class PreinstIT {
  private static final Path PREINST = Checkout.ROOT.resolve("conf/package/deb/preinst");
  private static final String RALED = "org.rale.raled.Main";
  private static final String AGENT = "org.rale.pg.Main";

  private record Outcome(int status, String output) {
    List<String> findings() {
      assertThat(status).as(output).isEqualTo(output.isEmpty() ? 0 : 1);
      return output.lines().filter(line -> line.contains(" runs ")).map(String::strip).toList();
    }
  }

  @TempDir Path home;
  private Path prefix;
  private final List<Daemon> nodes = new ArrayList<>();
  private final List<Process> posers = new ArrayList<>();

  @BeforeEach
  void install() throws IOException {
    prefix = home.resolve("an installation");
    Path ralectrl = Files.createDirectories(prefix.resolve("bin")).resolve("ralectrl");
    Files.writeString(
        ralectrl,
        """
        #!/bin/sh
        reply=$('%s/scripts/ralectrl' "$@") || exit
        printf '%%s\\n' "$reply" | sed -f '%s/falsify'
        """
            .formatted(Checkout.ROOT, home));
    assertThat(ralectrl.toFile().setExecutable(true)).isTrue();
    falsify("");
  }

  @AfterEach
  void stop() {
    posers.forEach(Process::destroyForcibly);
    nodes.forEach(Daemon::close);
  }

  @Test
  void findsOldProcessesOfThisInstallationOnly() throws Exception {
    pose(home.resolve("another"), "0.8.0", RALED);
    pose(prefix, "0.8.0", AGENT, "list");
    pose(prefix, "0.10.0", AGENT, "run");
    assertThat(preinst().findings()).isEmpty();

    pose(prefix, "0.8.0", RALED);
    pose(prefix, "0.1.0-SNAPSHOT", AGENT, "run");
    Path script = Files.writeString(prefix.resolve("bin/rale-pg"), "echo; read -r line\n");
    start("bash", script.toString(), "run");
    Outcome outcome = preinst();

    assertThat(outcome.findings())
        .containsExactly(
            "rale-pg on this machine runs release 0.2 or earlier",
            "rale-pg on this machine runs release 0.3 or earlier",
            "raled on this machine runs release 0.8");
    assertThat(outcome.output()).contains("install release 0.9", "systemctl stop rale-pg");
  }

  @Test
  void installerReplacesNothingWhileAnOldProcessRuns() throws Exception {
    pose(prefix, "0.8.0", RALED);

    assertThat(run(Checkout.ROOT + "/scripts/install", "--prefix", "" + prefix).findings())
        .containsExactly("raled on this machine runs release 0.8");
    assertThat(prefix.resolve("lib").toFile().list()).containsExactly("rale");
    assertThat(prefix.resolve("lib/rale/lib/librale-0.8.0.jar")).exists();
  }

  @Test
  void findsOldMembersAndAgentsUntilTheClusterIsStopped() throws Exception {
    Cluster cluster = Cluster.of(home);
    Stream.of(1, 2, 3).forEach(id -> nodes.add(cluster.node(id)));
    cluster.form().whole();
    Daemon own = cluster.node(1);
    Process raled = pose(prefix, "0.9.0", RALED, "--config", "" + own.config());
    cluster.put("pg/main/node/new", "id=1 conn=a:5432 state=primary release=0.10.0");
    cluster.put("pg/main/node/previous", "id=2 conn=b:5432 state=replica release=0.9.0");
    cluster.put("pg/main/node/note", "not written by an agent");
    assertThat(preinst().findings()).isEmpty();

    cluster.put("pg/main/node/old", "id=3 conn=c:5432 state=replica");
    cluster.put("pg/main/detail/node/old", "{\"version\":1,\"site\":{}}");
    falsify("/node_id=3,/s/ version=[^,]*/ version=0.8.0/");
    String[] old = {
      "raled at 127.0.0.1:" + cluster.node(3).dstorePort + " runs release 0.8",
      "the agent old of cluster main runs a release before 0.9"
    };
    assertThat(preinst().findings()).containsExactly(old);

    raled.destroyForcibly().waitFor();
    own.kill9();
    Until.holds("a leader is elected", () -> cluster.node(2).ask("PUT k v").startsWith("OK"));
    assertThat(preinst(own.config()).findings()).as("its node is stopped").containsExactly(old);
    Path agent =
        Files.writeString(
            home.resolve("rale-pg.conf"),
            "node = pg1\r\nrale = unix:/none 127.0.0.1:%d # no node here\r\n"
                .formatted(cluster.node(3).dstorePort));
    assertThat(preinst(agent).findings()).as("it has only an agent").containsExactly(old);

    cluster.node(2).kill9();
    cluster.node(3).kill9();
    assertThat(preinst(own.config(), agent).findings()).isEmpty();
  }

  @Test
  void refusesConfigurationFilesInUtf16() throws Exception {
    Path node = Files.writeString(home.resolve("raled.conf"), "node_id = 1\r\n", UTF_16);
    Path agent = Files.writeString(home.resolve("rale-pg.conf"), "node = pg1\n", UTF_16LE);
    Path client = Files.writeString(home.resolve("ralectrl.conf"), "server = a:1\n", UTF_16);
    Path running = Files.writeString(home.resolve("running.conf"), "node = pg2\n# \0\n");
    Path foreign = Files.writeString(home.resolve("notes.conf"), "a = b\n", UTF_16);
    Path latin = Files.writeString(home.resolve("latin.conf"), "node = pg3 # grün\n", ISO_8859_1);
    Path marked = Files.writeString(home.resolve("marked.conf"), "\uFEFFnode = pg4\r\n");
    assertThat(preinst(foreign, latin, marked)).isEqualTo(new Outcome(0, ""));

    pose(prefix, "0.9.0", AGENT, "--config", "" + running, "run");
    Outcome outcome = preinst(node, agent, client, foreign, latin, marked);

    assertThat(outcome.status()).isEqualTo(1);
    assertThat(outcome.output().lines().filter(line -> line.startsWith("  ")).map(String::strip))
        .containsExactlyInAnyOrder("" + node, "" + agent, "" + client, "" + running);
    assertThat(outcome.output()).contains("nothing was replaced", "iconv -f UTF-16 -t UTF-8");
  }

  @Test
  void refusesAnAgentsCertificateOrLoginInUtf16() throws Exception {
    String block = "-----BEGIN CERTIFICATE-----\n";
    Path authority = Files.writeString(home.resolve("ca.crt"), block, UTF_16);
    Path certificate = Files.writeString(home.resolve("pg1.crt"), "\0\n" + block);
    Path login = Files.writeString(home.resolve("login"), "agent:secret\n", UTF_16LE);
    Path agent =
        Files.writeString(
            home.resolve("rale-pg.conf"),
            "node = pg1\nrale_ca_file = %s\nrale_cert_file = %s\nrale_login_file = %s\n"
                .formatted(authority, certificate, login));

    Outcome outcome = preinst(agent);

    assertThat(outcome.status()).isEqualTo(1);
    assertThat(outcome.output().lines().filter(line -> line.startsWith("  ")).map(String::strip))
        .containsExactlyInAnyOrder("" + authority, "" + login);
  }

  @Test
  void previousReleaseIsTheOneBeforeThisVersion() throws Exception {
    String version = run(Checkout.ROOT + "/scripts/ralectrl", "--version").output();
    int minor = Integer.parseInt(version.split("\\.", 3)[1]);

    assertThat(PREINST).content().contains("\nprevious=0." + (minor - 1) + "\n");
  }

  /** Sets the script with which sed edits the output of the installed ralectrl. */
  private void falsify(String script) throws IOException {
    Files.writeString(home.resolve("falsify"), script + "\n");
  }

  /** Starts a process with the command line and the open jar of a program of that release. */
  private Process pose(Path installation, String release, String... arguments) throws IOException {
    Path lib = Files.createDirectories(installation.resolve("lib/rale/lib"));
    Path jar = Files.writeString(lib.resolve("librale-" + release + ".jar"), "");
    Path script = Files.createTempFile(home, "java", "");
    Files.writeString(script, "exec 3<\"$1\"; echo; read -r line\n");
    List<String> command = new ArrayList<>(List.of("sh", script.toString(), jar.toString()));
    command.addAll(List.of("-cp", lib + "/../raled.jar"));
    command.addAll(List.of(arguments));
    if (!command.contains("--config")) {
      command.add("--config=" + home.resolve("missing.conf"));
    }
    return start(command.toArray(String[]::new));
  }

  private Process start(String... command) throws IOException {
    Process process = new ProcessBuilder(command).directory(home.toFile()).start();
    posers.add(process);
    assertThat(process.inputReader().readLine()).isEmpty();
    return process;
  }

  private Outcome preinst(Path... files) throws Exception {
    return run(
        Stream.concat(Stream.of(PREINST, "--prefix", prefix), Stream.of(files))
            .map(Object::toString)
            .toArray(String[]::new));
  }

  private static Outcome run(String... command) throws Exception {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    return new Outcome(process.waitFor(), output);
  }
}
