package org.rale.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.proc.ProcessStatus;

/** LOCK with real nodes, real commands and real signals. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LockIT {

  /** For a holder that must keep its lock, however busy the machine is. */
  private static final String LONG_TTL = "--ttl 120";

  @TempDir Path home;
  private final List<Process> processes = new ArrayList<>();
  private Daemon node;

  @BeforeEach
  void found() throws Exception {
    node = new Daemon(home, 1).start();
    assertThat(node.ask("ADD " + node.words())).isEqualTo("OK: node 1 added");
  }

  @AfterEach
  void end() throws Exception {
    node.signal("CONT");
    processes.forEach(Process::destroyForcibly);
    node.close();
  }

  private Path file(String name) {
    return home.resolve(name);
  }

  private String read(String name) throws IOException {
    return Files.exists(file(name)) ? Files.readString(file(name)) : "";
  }

  /** Starts LOCK with a script that runs in {@link #home}. Its messages go to {@code err}. */
  private Process lock(String server, String options, String script) throws IOException {
    List<String> words = new ArrayList<>();
    // Tests that run in the background inherit SIGINT as ignored.
    words.addAll(
        List.of("env", "--default-signal=INT,HUP", Cli.RALECTRL.toString(), "--server", server));
    words.addAll(List.of(("LOCK job " + options).strip().split(" ")));
    words.addAll(List.of("--", "sh", "-c", script));
    ProcessBuilder builder = new ProcessBuilder(words).directory(home.toFile());
    SmallJvm.environment(builder);
    Process process = builder.redirectError(file("err").toFile()).start();
    processes.add(process);
    return process;
  }

  private Process lock(String options, String script) throws IOException {
    return lock("127.0.0.1:" + node.dstorePort, options, script);
  }

  private void awaitFile(String name) {
    Until.holds("there is " + name, () -> !read(name).isEmpty());
  }

  private static boolean runs(String pid) {
    return ProcessHandle.of(Long.parseLong(pid.strip())).isPresent();
  }

  @Test
  void standardStreamsAndExitCodeArePassedThrough() throws Exception {
    byte[] input = "by way of stdin".getBytes(UTF_8);
    String server = "127.0.0.1:" + node.dstorePort;
    Cli.Ended ended =
        Cli.runWithInput(
            input, "--server", server, "LOCK", "job", "--", "sh", "-c", "cat; echo e >&2; exit 7");
    assertThat(ended).isEqualTo(new Cli.Ended(7, "by way of stdin", "e\n"));
    assertThat(node.ask("LEASE LIST")).isEqualTo("{\"leases\":[],\"count\":0}");
    assertThat(Cli.to(node, "LOCK", "job", "--", "nosuchcommand").exitCode()).isEqualTo(127);
    Cli.Ended inside =
        Cli.to(
            node,
            "LOCK",
            "job",
            "--",
            Cli.RALECTRL.toString(),
            "-s",
            server,
            "LOCK",
            "job",
            "--",
            "true");
    assertThat(inside.exitCode()).isEqualTo(121);
    assertThat(inside.err()).contains("is held by another client").contains("Holder: host=");
  }

  @Test
  void holdersNeverOverlapAndTheirFencingTokensIncrease() throws Exception {
    String script =
        "mkdir held || echo overlap >>overlaps; echo $RALE_LOCK_TOKEN >>tokens; sleep 0.1; rmdir"
            + " held";
    List<Process> all = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      all.add(lock(LONG_TTL + " --wait 200", script));
    }
    for (Process each : all) {
      assertThat(each.waitFor()).as(read("err")).isZero();
    }
    assertThat(read("overlaps")).isEmpty();
    List<Long> tokens = read("tokens").lines().map(Long::parseLong).toList();
    assertThat(tokens).hasSize(6).isSorted().doesNotHaveDuplicates();
  }

  @Test
  void commandOfKilledHolderEndsBeforeTheNextOneGetsTheLock() throws Exception {
    Process holder = lock("--ttl 6", "echo $$ >pid; sleep 1000 & echo $! >child; wait");
    awaitFile("child");
    Signal.send("KILL", holder.pid());
    Process next =
        lock(
            LONG_TTL + " --wait 100",
            "for p in $(cat pid child); do kill -0 $p && echo $p; done >left; exit 0");
    assertThat(next.waitFor()).as(read("err")).isZero();
    assertThat(read("left")).isEmpty();
  }

  /**
   * Writes a step that timeout runs in a process group of its own. It records its signals, outlasts
   * them, and ends when there is a file "go". Its name is hard to parse in /proc.
   */
  private String step() throws IOException {
    Files.createSymbolicLink(file("a) S\n1 1 1"), Path.of("/bin/sh"));
    Files.writeString(
        file("step"),
        """
        for name in HUP INT TERM; do trap "echo >got$name" $name; done
        echo $$ >step.pid
        until [ -e go ]; do sleep 0.05; done
        """);
    return "timeout 300 ./a\\)* step";
  }

  private boolean stepRuns() throws IOException {
    return ProcessStatus.read(Long.parseLong(read("step.pid").strip())).alive();
  }

  @Test
  void killedHolderEndsItsWholeSessionButNoDaemon() throws Exception {
    Process holder =
        lock(
            LONG_TTL,
            "setsid sh -c 'echo $$ >daemon; exec sleep 300' & %s; exit".formatted(step()));
    awaitFile("step.pid");
    awaitFile("daemon");
    ProcessHandle daemon = ProcessHandle.of(Long.parseLong(read("daemon").strip())).orElseThrow();
    try {
      Signal.send("KILL", holder.pid());
      Until.holds("the step has ended", () -> !stepRuns());
      assertThat(ProcessStatus.read(daemon.pid()).alive()).isTrue();
    } finally {
      daemon.destroy();
    }
  }

  @Test
  void lostLockTerminatesAndThenKillsStepInAnotherProcessGroup() throws Exception {
    Process holder = lock("--ttl 6", step() + "; exit");
    awaitFile("step.pid");
    node.signal("STOP");
    assertThat(holder.waitFor()).isEqualTo(122);
    assertThat(stepRuns()).isFalse();
    assertThat(file("gotTERM")).exists();
  }

  @ParameterizedTest
  @CsvSource({"TERM, true", "INT, true", "HUP, false"})
  void afterForwardedSignalLockLastsUntilSessionHasEnded(String name, boolean reachesStep)
      throws Exception {
    Process holder =
        lock(LONG_TTL, "trap 'exit 5' %s; echo $$ >pid; %s & wait".formatted(name, step()));
    awaitFile("step.pid");
    Signal.send(name, holder.pid());
    Until.holds("the command has exited", () -> !runs(read("pid")));
    if (reachesStep) {
      awaitFile("got" + name);
    }
    assertThat(Cli.to(node, "LOCK", "job", "--", "true").exitCode()).isEqualTo(121);
    assertThat(stepRuns()).isTrue();
    Files.writeString(file("go"), "");
    assertThat(holder.waitFor()).isEqualTo(5);
    assertThat(Files.exists(file("got" + name))).isEqualTo(reachesStep);
  }

  @Test
  void stepInAnotherProcessGroupSurvivesNormalEnd() throws Exception {
    Process holder = lock(LONG_TTL, step() + " & until [ -s step.pid ]; do sleep 0.05; done");
    assertThat(holder.waitFor()).isZero();
    assertThat(Cli.to(node, "LOCK", "job", "--", "true").exitCode()).isZero();
    assertThat(stepRuns()).isTrue();
    Files.writeString(file("go"), "");
    Until.holds("the step has ended", () -> !stepRuns());
  }

  /** The command ignores SIGTERM, and records when it last ran. */
  @Test
  void commandIsKilledBeforeTheLeaseExpiresIfTheServerStopsAnswering() throws Exception {
    Process holder =
        lock(
            "--ttl 8",
            "trap 'echo >term' TERM; while :; do date +%s%3N >now && mv now last; sleep 0.02;"
                + " done");
    awaitFile("last");
    node.signal("STOP");
    // No KEEPALIVE that is sent from here on is answered.
    long end = System.currentTimeMillis() + Duration.ofSeconds(8).toMillis();
    assertThat(holder.waitFor()).isEqualTo(122);
    assertThat(Long.parseLong(read("last").strip())).isLessThan(end);
    assertThat(Files.exists(file("term"))).isTrue();
    assertThat(read("err")).contains("the lock was lost, and the command was killed: ");
  }

  @Test
  @Tag("release")
  void lostLockSendsSigtermAndLetsTheCommandExitGracefully() throws Exception {
    Process holder =
        lock(
            "--ttl 8",
            "trap 'echo in order >term; exit 0' TERM; echo >up; while :; do sleep 0.1; done");
    awaitFile("up");
    node.kill9();
    assertThat(holder.waitFor()).isEqualTo(122);
    assertThat(read("term")).isEqualTo("in order\n");
    assertThat(read("err")).contains("the lock was lost, and the command was terminated by TERM: ");
    node.start();
  }

  @Test
  @Tag("release")
  void holderSuspendedPastItsLeaseKillsItsCommandOnResume() throws Exception {
    Process holder = lock("--ttl 6", "trap '' TERM; echo $$ >pid; while :; do sleep 0.1; done");
    awaitFile("pid");
    Signal.send("STOP", holder.pid());
    assertThat(lock(LONG_TTL + " --wait 100", "echo $RALE_LOCK_TOKEN >next").waitFor()).isZero();
    assertThat(runs(read("pid"))).as("what fencing tokens are for").isTrue();
    Signal.send("CONT", holder.pid());
    assertThat(holder.waitFor()).isEqualTo(122);
    assertThat(runs(read("pid"))).isFalse();
  }

  /** The command's own exit code would imply that it held the lock throughout. */
  @Test
  @Tag("release")
  void commandThatExitsAfterTheLeaseExpiredReportsLostLock() throws Exception {
    Process holder = lock("--ttl 6", "echo $$ >pid; while [ ! -e go ]; do sleep 0.05; done");
    awaitFile("pid");
    Signal.send("STOP", holder.pid());
    assertThat(lock(LONG_TTL + " --wait 100", "true").waitFor()).isZero();
    Files.writeString(file("go"), "");
    Path stat = Path.of("/proc/" + read("pid").strip() + "/stat");
    Until.holds(
        "it has ended, and its parent stands still",
        () -> Files.readString(stat).replaceAll(".*\\) ", "").startsWith("Z"));
    Signal.send("CONT", holder.pid());
    assertThat(holder.waitFor()).isEqualTo(122);
  }

  @Test
  void revokedLeaseKillsTheCommand() throws Exception {
    Process holder = lock("--ttl 6", "trap '' TERM; echo $RALE_LOCK_LEASE >lease; exec sleep 1000");
    awaitFile("lease");
    assertThat(node.ask("LEASE REVOKE " + read("lease").strip())).isEqualTo("OK: deleted 1");
    assertThat(holder.waitFor()).isEqualTo(122);
    assertThat(read("err")).contains("lease not found");
  }

  @Test
  @Tag("release")
  void signalsAreForwardedAndTheLockIsReleased() throws Exception {
    for (String name : List.of("TERM", "HUP", "INT")) {
      Process holder =
          lock(
              LONG_TTL,
              "trap 'exit 5' " + name + "; echo >up" + name + "; while :; do sleep 0.1; done");
      awaitFile("up" + name);
      Signal.send(name, holder.pid());
      assertThat(holder.waitFor()).as(name).isEqualTo(5);
      assertThat(node.ask("LEASE LIST")).isEqualTo("{\"leases\":[],\"count\":0}");
    }
  }

  @Test
  @Tag("release")
  void waitingForTheLockCanBeInterrupted() throws Exception {
    Process holder = lock(LONG_TTL, "echo >up; exec sleep 1000");
    awaitFile("up");
    Process waiting = lock("--wait 1000", "echo never >never");
    Path pid = Path.of("/proc/" + waiting.pid() + "/status");
    // Bit 19 of SigCgt is SIGTSTP. Java never handles it, and LOCK installs that handler last.
    Until.holds(
        "it handles signals by itself",
        () ->
            Files.readString(pid)
                .lines()
                .filter(line -> line.startsWith("SigCgt:"))
                .anyMatch(line ->
                    (Long.parseUnsignedLong(line.substring(7).strip(), 16) & 0x80000) != 0));
    Signal.send("INT", waiting.pid());
    assertThat(waiting.waitFor()).isEqualTo(130);
    assertThat(read("never")).isEmpty();
    assertThat(holder.isAlive()).isTrue();
  }

  @Test
  @Tag("release")
  void lockIsHeldUntilAllChildProcessesExit() throws Exception {
    Process holder =
        lock(LONG_TTL, "(while [ ! -e go ]; do sleep 0.05; done; echo >done) & echo >up; exit 3");
    awaitFile("up");
    assertThat(Cli.to(node, "LOCK", "job", "--", "true").exitCode()).isEqualTo(121);
    assertThat(holder.isAlive()).isTrue();
    Files.writeString(file("go"), "");
    assertThat(holder.waitFor()).isEqualTo(3);
    assertThat(Files.exists(file("done"))).isTrue();
  }

  /** A new leader is elected within the TTL, so the command notices nothing. */
  @Test
  @Tag("release")
  void lockSurvivesLeaderFailover() throws Exception {
    try (Cluster cluster = Cluster.of(home.resolve("c")).shortTimeouts().form().whole()) {
      Daemon leader = cluster.leader();
      List<String> servers = new ArrayList<>(List.of("127.0.0.1:" + leader.dstorePort));
      cluster.nodes.stream()
          .filter(other -> other != leader)
          .forEach(other -> servers.add("127.0.0.1:" + other.dstorePort));
      Process holder =
          lock(
              String.join(",", servers),
              "--ttl 8",
              // The command runs for longer than the TTL after the leader is suspended.
              "echo >up; while [ ! -e go ]; do sleep 0.1; done; sleep 10; exit 4");
      awaitFile("up");
      leader.signal("STOP");
      Files.writeString(file("go"), "");
      assertThat(holder.waitFor()).as(read("err")).isEqualTo(4);
      leader.signal("CONT");
    }
  }
}
