package org.rale.raled;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.LoggerContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.raled.config.ConfigReader;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.log.Logs;
import org.rale.raled.security.TestCertificates;
import org.slf4j.LoggerFactory;

class DaemonTest {
  @TempDir Path dir;
  private Path file;
  private FakeNode node;
  private Logs logs;
  private Daemon daemon;

  @BeforeEach
  void make() throws IOException {
    file = dir.resolve("n.conf");
    NodeConfig config = write("");
    logs = Logs.ofProcess(new Logs.Mode(false, true));
    logs.apply(config);
    node = new FakeNode(config);
    daemon =
        new Daemon(file, /* foreign= */ null, Map.of(), config, node, /* rejoin= */ null, logs);
  }

  @AfterEach
  void close() {
    logs.close();
    ((LoggerContext) LoggerFactory.getILoggerFactory()).reset();
  }

  private NodeConfig write(String more) throws IOException {
    Files.writeString(file, "log_directory = " + dir + "\n" + more);
    return ConfigReader.read(file, Map.of()).config().orElseThrow();
  }

  private String log() throws IOException {
    logs.close();
    return Files.readString(dir.resolve("raled1.log")).replaceAll("(?m)^.*\\[rale/1\\] ", "");
  }

  private void signal(String name) {
    daemon.actions(dir).get(name).run();
  }

  @Test
  void firstSignalStopsGracefullyAndSecondStopsImmediately() throws IOException {
    signal("TERM");
    signal("INT");
    assertThat(node.calls).containsExactly("stop gracefully", "stop at once");
    assertThat(log())
        .isEqualTo("INFO raled: SIGTERM: stopping\nINFO raled: SIGINT: stopping at once\n");
  }

  @Test
  void reloadKeepsCurrentCertificateIfNewOneIsExpiredNotYetValidOrForAnotherHost()
      throws IOException {
    TestCertificates certificates = TestCertificates.make(dir.resolve("ca"), "n1=127.0.0.1");
    write(certificates.config("n1"));
    signal("HUP");
    certificates.replace("n1", "127.0.0.1", "20200101", "20200301");
    signal("HUP");
    certificates.replace("n1", "127.0.0.1", "20990101", "20990301");
    signal("HUP");
    certificates.replace("n1", "127.0.0.2", "20200101", "20990301");
    signal("HUP");
    assertThat(log())
        .containsOnlyOnce("INFO raled: reloaded: ")
        .contains(
            "stays in force: the new certificate is valid only from 2020-01-01T00:00:00Z to"
                + " 2020-03",
            "stays in force: the new certificate is valid only from 2099-01-01",
            "stays in force: the new certificate does not name 127.0.0.1.");
  }

  @Test
  void sigusr1LogsStatusSigusr2LogsHealthAndSigpipeIsIgnored() throws IOException {
    signal("USR1");
    signal("USR2");
    signal("PIPE");
    assertThat(log())
        .isEqualTo("INFO raled: status: all is fake\nINFO raled: health: never better\n");
    assertThat(node.calls).isEmpty();
  }

  @Test
  void reloadAppliesReloadableSettingsAndWarnsOfOthers() throws IOException {
    write("dstore_keep_alive_timeout = 20\nnode_id = 2\n");
    signal("HUP");
    assertThat(node.calls).containsExactly("reload 20");
    signal("HUP");
    assertThat(log())
        .isEqualTo(
            """
            INFO raled: SIGHUP: reloading FILE
            WARNING raled: FILE:3: warning: node_id cannot be changed while raled is running
            \t  detail: It was changed from 1 to 2. The new value takes effect after a restart.
            INFO raled: reloaded: dstore_keep_alive_timeout: 10 to 20
            INFO raled: SIGHUP: reloading FILE
            WARNING raled: FILE:3: warning: node_id cannot be changed while raled is running
            \t  detail: It was changed from 1 to 2. The new value takes effect after a restart.
            INFO raled: reloaded: nothing changed
            """
                .replace("FILE", file.toString()));
  }

  @Test
  void sighupReopensLogFilesEvenIfTheConfigurationIsInvalid() throws IOException {
    Files.writeString(file, "node_id = x\n");
    Files.move(dir.resolve("raled1.log"), dir.resolve("raled1.log.1"));
    signal("HUP");
    assertThat(log()).startsWith("INFO raled: SIGHUP: reloading");
    assertThat(dir.resolve("raled1.log.1")).isEmptyFile();
  }

  /** Runs ExecReload for a process that turns SIGHUP into a line, and passes the signal on. */
  private Process systemctlReload() throws Exception {
    String relay = "trap 'echo HUP' HUP; echo ready; while :; do sleep 0.05; done";
    // A shell can't trap a signal that it inherits as ignored, as under nohup.
    Process standIn = new ProcessBuilder("env", "--default-signal=HUP", "sh", "-c", relay).start();
    try {
      assertThat(standIn.inputReader().readLine()).isEqualTo("ready");
      Process reload =
          new ProcessBuilder("../conf/package/reload", "" + standIn.pid(), dir.toString()).start();
      assertThat(standIn.inputReader().readLine()).isEqualTo("HUP");
      assertThat(reload.isAlive()).as("it waits for the outcome").isTrue();
      signal("HUP");
      reload.waitFor();
      return reload;
    } finally {
      standIn.destroyForcibly();
    }
  }

  @Test
  void systemctlReloadPrintsTheChangedSettings() throws Exception {
    write("dstore_keep_alive_timeout = 20\n");
    Process reload = systemctlReload();
    assertThat(reload.exitValue()).isZero();
    assertThat(reload.inputReader().lines())
        .containsExactly("reloaded: dstore_keep_alive_timeout: 10 to 20");
    assertThat(dir).isDirectoryNotContaining("glob:**/reload.*");
  }

  @Test
  void systemctlReloadFailsAndPrintsTheConfigurationError() throws Exception {
    Files.writeString(file, "node_id = x\n");
    Process reload = systemctlReload();
    assertThat(reload.exitValue()).isEqualTo(1);
    assertThat(reload.errorReader().readLine())
        .startsWith(file + ":1: error: invalid value for node_id");
  }

  @Test
  void reloadResultIsNotWrittenToSymlinkOrNonEmptyFile() throws IOException {
    Path target = Files.createFile(dir.resolve("target"));
    Files.createSymbolicLink(dir.resolve("reload.link"), target);
    Path notes = Files.writeString(dir.resolve("reload.txt"), "notes");
    signal("HUP");
    assertThat(target).isEmptyFile();
    assertThat(notes).hasContent("notes");
  }

  @Test
  void aReloadWithAnErrorChangesNothing() throws IOException {
    Files.writeString(file, "node_id = x\ndstore_keep_alive_timeout = 20\n");
    signal("HUP");
    assertThat(node.calls).isEmpty();
    assertThat(log())
        .contains("ERROR raled: " + file + ":1: error: invalid value for node_id")
        .endsWith("ERROR raled: the configuration was not reloaded, the old one stays in force\n");
  }
}
