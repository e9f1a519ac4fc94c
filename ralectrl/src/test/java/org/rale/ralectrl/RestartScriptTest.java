package org.rale.ralectrl;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * scripts/rale-restart on node 1 of three, with stand-ins for the programs that it calls, and for
 * the clock.
 */
@Timeout(120)
@Tag("slow")
class RestartScriptTest {
  private static final String WELL =
      "state=ok, cluster_id=c1, voters=3, role=follower, commit_index=100, last_applied=100";

  @TempDir Path dir;
  private String output = "";

  @BeforeEach
  void install() throws IOException {
    script("rale-restart", Files.readString(Path.of("../scripts/rale-restart")));
    Files.writeString(dir.resolve("now"), "0");
    Files.createFile(dir.resolve("raled.conf"));
    script("date", "cat now");
    script("sleep", "echo $(($(cat now) + 100)) >now");
    script("raled", "echo 'ok      dstore port 10.0.0.1:7401/tcp'");
    script("systemctl", "case $1 in show) echo 7 ;; restart) cp now restarted ;; esac");
    script(
        "ralectrl",
        """
        case $* in
          '_TRY-JAVA raled.service '*/raled) exec ./trial ;;
          *' LOCK '*) ./acquire || exit; while [ "$1" != -- ]; do shift; done; shift; exec "$@" ;;
          *' GET '*) exec ./lock ;;
          *LIST) printf '%s\\n' 'id name ip' '1 a 10.0.0.1 7400 7401' '2 b 10.0.0.2 7400 7401' '3 c 10.0.0.3 7400 7401' ;;
          *--server=*) test -f "$RALE_NODE_CONFIG" && address=${3%:*} && exec "./node${address##*.}" ;;
          *) exec ./node1 ;;
        esac
        """);
    script("lock", "exit 4");
    script("acquire", "true");
    script("trial", "true");
    for (int id = 1; id <= 3; id++) {
      node(id, WELL);
    }
  }

  private void script(String name, String text) throws IOException {
    Files.setPosixFilePermissions(
        Files.writeString(dir.resolve(name), "#!/bin/sh\n" + text + "\n"),
        PosixFilePermissions.fromString("rwx------"));
  }

  /** The fields may use {@code $now}. If a field is repeated, the last one wins. */
  private void node(int id, String fields) throws IOException {
    script(
        "node" + id,
        "now=$(cat now); echo \"STATUS: node_id=%d, pid=7, %s\"".formatted(id, fields));
  }

  private int run() throws Exception {
    ProcessBuilder builder =
        new ProcessBuilder(dir + "/rale-restart", "--config", "raled.conf")
            .directory(dir.toFile())
            .redirectErrorStream(true);
    builder.environment().merge("PATH", dir + ":", (path, first) -> first + path);
    Process process = builder.start();
    output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return process.waitFor();
  }

  private void assertRefused(String reason) throws Exception {
    assertThat(run()).as(output).isEqualTo(1);
    assertThat(output)
        .contains("nothing was restarted", reason)
        .doesNotContain("systemctl restart");
    assertThat(dir.resolve("restarted")).doesNotExist();
  }

  @Test
  void restartsImmediatelyIfOtherNodesAreHealthy() throws Exception {
    assertThat(run()).isZero();
    assertThat(output).isEqualTo("rale-restart: node 1 was restarted\n");
    assertThat(dir.resolve("restarted")).hasContent("0");
  }

  @Test
  void restartIsRefusedIfTheServiceUsesADifferentConfigurationFile() throws Exception {
    Files.writeString(dir.resolve("service.conf"), "node_id = 2");
    script(
        "systemctl",
        """
        case $* in
          *ExecStart*) echo "{ path=raled ; argv[]=raled --config $PWD/service.conf ; pid=7 }" ;;
          show*) echo 7 ;;
          restart*) cp now restarted ;;
        esac
        """);
    assertRefused("service.conf, which differs from raled.conf");
  }

  @Test
  void configurationIsCheckedInTheWorkingDirectoryOfTheService() throws Exception {
    Files.createDirectories(dir.resolve("service/data"));
    script(
        "systemctl",
        """
        case $* in
          *WorkingDirectory*) echo "!$PWD/service" ;;
          show*) echo 7 ;;
          restart*) cp now restarted ;;
        esac
        """);
    script("raled", "[ -d data ] && [ -f \"$3\" ] || echo 'FAILED  data directory data'");
    assertThat(run()).as(output).isZero();
    assertThat(dir.resolve("restarted")).exists();
  }

  @Test
  void mistakeInTheConfigurationPreventsTheRestart() throws Exception {
    script("raled", "echo 'error: other users can read or write raled.conf'; exit 2");
    assertRefused("other users can read or write raled.conf");
  }

  @Test
  void optionThatJavaRefusesPreventsTheRestart() throws Exception {
    script("trial", "echo 'Unrecognized VM option' >&2; exit 1");
    assertRefused("Unrecognized VM option");
  }

  @Test
  void unreachablePeerPreventsTheRestartAndTheCauseIsShown() throws Exception {
    script(
        "node3",
        "printf 'ralectrl: %s\\n' 'error: no server' 'detail: bad certificate' >&2; exit 3");
    assertRefused("node 3 at 10.0.0.3:7401 did not answer: no server; bad certificate");
  }

  @ParameterizedTest
  @CsvSource({
    "last_applied=99, is catching up",
    "state=disk_full, is in state disk_full",
    "role=learner, does not vote yet",
    "cluster_id=c2, is not the node that the cluster expects",
    "peer_2_path=none, 'is up to date, but has no link to node 2'"
  })
  void unhealthyPeerPreventsTheRestart(String field, String reason) throws Exception {
    node(3, WELL + ", " + field);
    assertRefused("node 3 at 10.0.0.3:7401 " + reason);
  }

  @Test
  void restartWaitsAsLongAsALaggingPeerMakesProgress() throws Exception {
    node(3, WELL + ", last_applied=$((now / 8))");
    assertThat(run()).as(output).isZero();
    assertThat(dir.resolve("restarted")).hasContent("800");
  }

  @Test
  void restartWaitsForSlowlyStartingPeerThatHoldsTheLock() throws Exception {
    script("lock", "[ $(cat now) -lt 800 ] && echo c");
    node(
        3,
        WELL + "$([ $now -eq 0 ] || [ $now -ge 800 ] || echo , state=starting, read_bytes=$now)");
    assertThat(run()).as(output).isZero();
    assertThat(dir.resolve("restarted")).hasContent("800");
  }

  @Test
  void restartTimesOutIfAPeerKeepsCrashing() throws Exception {
    script(
        "node3",
        "[ $(($(cat now) % 200)) = 0 ] && echo 'STATUS: node_id=3, state=starting, read_bytes=5'");
    assertRefused("no progress for 300 s");
  }

  @Test
  void unreleasedLockPreventsTheRestartAndItsHolderIsNamed() throws Exception {
    script("lock", "echo c");
    assertRefused("another node is being restarted: c");
  }

  @Test
  void losingTheRaceForTheLockIsNotReportedAsAnError() throws Exception {
    script("acquire", "[ $(cat now) -ge 200 ] || { echo 'ralectrl: error: held' >&2; exit 121; }");
    assertThat(run()).isZero();
    assertThat(output)
        .contains("another node is being restarted", "node 1 was restarted")
        .doesNotContain("error");
  }
}
