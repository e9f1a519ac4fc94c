package org.rale.pg.server.fencing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Text;
import org.rale.pg.host.Disk;
import org.rale.pg.host.DrillOptions;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Signal;
import org.rale.pg.host.Uptime;

/** Runs scripts/postgresql/guard with sleep in the role of the postmaster. */
public @Tag("slow") class GuardScriptTest {
  public static final Path SCRIPTS =
      Path.of("../../scripts/postgresql").toAbsolutePath().normalize();

  @TempDir Path root;
  private Path state;
  private Path data;
  private Process guard;
  private long ttlMs = 2500;
  private final Map<String, String> environment = new HashMap<>();

  @BeforeEach
  void prepare() throws Exception {
    state = Files.createDirectory(root.resolve("state"));
    data = Files.createDirectory(root.resolve("data"));
    Files.createDirectory(data.resolve("pg_wal"));
    Files.createFile(data.resolve("PG_VERSION"));
    Files.createFile(data.resolve("standby.signal"));
    write("lock", ProcessHandle.current().pid());
    write("on_demote", "echo \"$RALE_PG_NODE\" >'" + root.resolve("demoted") + "'");
    write("deadline", "none");
    write("armed", "");
    assertThat(new ProcessBuilder("mkfifo", state + "/wake").start().waitFor()).isZero();
  }

  @AfterEach
  void kill() throws InterruptedException {
    if (guard == null) {
      return;
    }
    List<ProcessHandle> children = guard.descendants().toList();
    guard.destroyForcibly().waitFor();
    children.forEach(ProcessHandle::destroyForcibly);
    // The hook outlives the guard, and must not write while the directory is being removed.
    long hook = Disk.readNumber(state.resolve("hook"));
    assertThat(Processes.await(30_000, 5, () -> !Processes.status(hook).alive())).isTrue();
  }

  @Test
  void killsPostmasterAtTheLockDeadlineAndRunsTheOnDemoteHook() throws Exception {
    long postmaster = startSleeping();
    long far = Uptime.now() + 600_000;
    write("deadline", far);
    await(() -> Disk.read(state.resolve("armed")).startsWith(far + " "));
    Files.delete(data.resolve("standby.signal"));
    long deadline = Uptime.now() + 500;
    write("deadline", deadline);

    assertKilled(postmaster, "the lock was not renewed in time");
    assertThat(Uptime.now()).isGreaterThanOrEqualTo(deadline);
    await(() -> Disk.read(root.resolve("demoted")).equals("pg-1\n"));
  }

  @Test
  void runsNoHookForADrill() throws Exception {
    start("env", DrillOptions.MARK, "sleep", "600");
    await(() -> Disk.readNumber(state.resolve("postmaster")) > 0);
    long postmaster = Disk.readNumber(state.resolve("postmaster"));
    long far = Uptime.now() + 600_000;
    write("deadline", far);
    await(() -> Disk.read(state.resolve("armed")).startsWith(far + " "));
    write("deadline", Uptime.now());

    assertKilled(postmaster, "the lock was not renewed in time");
    assertThat(state.resolve("hook")).doesNotExist();
  }

  @Test
  void killsAStandbyThatIsPromotedByHand() throws Exception {
    long postmaster = startSleeping();
    Path history = Files.createFile(data.resolve("pg_wal/00000002.history"));
    assertThat(history.toFile().setLastModified(System.currentTimeMillis() + 600_000)).isTrue();
    Files.delete(data.resolve("standby.signal"));

    assertKilled(postmaster, "without the lock");
    assertThat(root.resolve("data.unmanaged")).exists();
    assertThat(state.resolve("hook")).doesNotExist();
  }

  @Test
  void killsPostmasterIfTheAgentProcessIsGone() throws Exception {
    long postmaster = startSleeping();
    write("lock", Integer.MAX_VALUE);

    assertKilled(postmaster, "its agent is gone");
  }

  @Test
  void survivesSighupSigpipeAndMalformedDeadlineButKillsPostmasterOnSigterm() throws Exception {
    long postmaster = startSleeping();
    write("deadline", "1+1");
    Signal.HUP.send(guard.pid());
    Signal.PIPE.send(guard.pid());
    long signalled = Uptime.now();
    await(() -> Text.number(Disk.read(state.resolve("armed")).substring(19).strip()) > signalled);
    assertThat(Disk.read(state.resolve("armed"))).startsWith("none ");

    guard.destroy();

    assertKilled(postmaster, "received SIGTERM");
  }

  @Test
  void doesNotStartPostmasterIfTheLockDeadlineHasPassed() throws Exception {
    write("deadline", Uptime.now() - 1);
    start("true");

    assertThat(exitCode()).isEqualTo(3);
    assertThat(state.resolve("postmaster")).doesNotExist();
  }

  @Test
  void doesNotStartAPrimaryWithoutALockDeadline() throws Exception {
    Files.delete(data.resolve("standby.signal"));
    start("true");

    assertThat(exitCode()).isEqualTo(3);
    assertThat(state.resolve("postmaster")).doesNotExist();
    assertThat(data.resolve("standby.signal")).exists();
  }

  @Test
  void reportsTheExitCodeOfThePostmaster() throws Exception {
    start("sh", "-c", "echo failed; exit 7");

    assertThat(exitCode()).isZero();
    assertThat(Disk.read(state.resolve("armed")).strip().split(" +")).containsExactly("ended", "7");
    assertThat(root.resolve("postgresql.log")).hasContent("failed");
  }

  @Test
  void freezesPostmasterAndChildrenWhileTheShortLeaseIsExpired() throws Exception {
    write("deadline", 1);
    lease(far(), 1, "-");
    List<Long> family = startFamily();

    lease(0, 1, "-");
    awaitFrozen(family, true);
    lease(far(), 1, "-");
    awaitFrozen(family, false);

    lease(0, 1, "-");
    awaitFrozen(family, true);
    write("deadline", far());
    write("short_lease", "off");
    awaitFrozen(family, false);
    await(() -> Disk.read(root.resolve("out")).contains("runs again"));
  }

  @Test
  void killsFrozenProcessesWithoutResumingThemIfShortLeaseStaysExpiredForTheTtl() throws Exception {
    write("deadline", far());
    lease(far(), 1, "-");
    List<Long> family = startFamily();
    long expired = Uptime.now();
    lease(0, 1, "-");

    assertKilled(family.get(0), "the short lease was not renewed");
    assertThat(Uptime.now() - expired).isGreaterThanOrEqualTo(ttlMs);
    assertThat(Processes.status(family.get(1)).alive()).isFalse();
    assertThat(root.resolve("ran")).doesNotExist();
    assertThat(state.resolve("frozen")).hasContent("0");
  }

  @Test
  void startsPostmasterOnlyOnceTheShortLeaseIsValid() throws Exception {
    write("deadline", far());
    lease(1, 1, "-");
    start("true");
    awaitCheck();
    awaitCheck();
    assertThat(state.resolve("postmaster")).doesNotExist();

    lease(far(), 1, "-");

    assertThat(exitCode()).isZero();
  }

  @Test
  void exitsWithoutStartingPostmasterIfLockDeadlinePassesWithoutAShortLease() throws Exception {
    write("deadline", Uptime.now() + 300);
    lease(1, 1, "-");
    start("true");

    assertThat(exitCode()).isEqualTo(3);
    assertThat(state.resolve("postmaster")).doesNotExist();
  }

  @Test
  void shortLeaseNeedsGrantsFromEnoughCurrentStandbys() throws Exception {
    fakePsql();
    write("answer.a", 7);
    write("answer.b", 7);
    write("answer.c", "ERROR: unrecognized configuration parameter");
    write("deadline", 1);
    lease(far(), 2, "a:1,b:1,c:1");
    List<Long> family = startFamily();
    awaitQuestion("a", Uptime.now());
    awaitQuestion("b", Uptime.now());

    lease(0, 2, "a:1,b:1,c:1");
    awaitQuestion("c", Uptime.now() + ttlMs + 1000);
    awaitFrozen(family, false);
    write("answer.b", 6);
    awaitFrozen(family, true);
    write("answer.c", 7);
    awaitFrozen(family, false);
    lease(0, 2, "b:1,c:1");

    assertKilled(family.get(0), "the short lease was not renewed");
    assertThat(Files.readAllLines(state.resolve("connections"))).hasSize(3);
  }

  @Test
  void killsFrozenPrimaryOnceItsStandbyIsPromoted() throws Exception {
    ttlMs = 600_000;
    List<Long> family = startWithGrantor();
    write("answer.a", 0);
    lease(0, 1, "a:1");
    awaitFrozen(family, true);
    awaitQuestion("a", Uptime.now() + 200);
    awaitCheck();
    assertThat(guard.isAlive()).isTrue();

    write("promoted", "");

    assertKilled(family.get(0), "the standby at a:1 has been promoted");
    assertThat(root.resolve("ran")).doesNotExist();
  }

  @Test
  void promotedStandbyDoesNotStopAPrimaryWhoseLeaseHolds() throws Exception {
    List<Long> family = startWithGrantor();
    write("answer.a", 0);
    write("promoted", "");

    await(() -> Disk.read(state.resolve("grant.a:1")).contains("promoted"));
    awaitCheck();
    awaitCheck();

    awaitFrozen(family, false);
  }

  @Test
  void slowStandbyReplyDoesNotRenewTheShortLease() throws Exception {
    fakePsql();
    write("answer.a", 7);
    write("delay", 0.5);
    write("deadline", 1);
    lease(far(), 1, "a:1");
    List<Long> family = startFamily();
    awaitQuestion("a", Uptime.now());
    lease(0, 1, "a:1");

    assertKilled(family.get(0), "the short lease was not renewed");
    assertThat(root.resolve("ran")).doesNotExist();
  }

  @Test
  void reconnectsToAStandbyThatFallsSilent() throws Exception {
    startWithGrantor();

    write("delay", 4);
    await(() -> Disk.read(state.resolve("grant.a:1")).contains("no answer"));
    write("delay", 0);
    awaitQuestion("a", Uptime.now());
    assertThat(Files.readAllLines(state.resolve("connections"))).hasSizeGreaterThan(1);
  }

  @ParameterizedTest
  @CsvSource({"true, 2", "false, 3"})
  void suppressesLoggingOfItsQueriesIfTheStandbyAllowsIt(boolean allowed, int connections)
      throws Exception {
    write("logs", allowed);
    startWithGrantor();

    await(() -> Disk.read(state.resolve("connections")).lines().count() == connections);
    awaitQuestion("a", Uptime.now() + 500);
    assertThat(Files.readAllLines(state.resolve("connections"))).hasSize(connections);
  }

  @ParameterizedTest
  @CsvSource({"guard-caller", "guard-helper"})
  void killedHelperProcessIsRestartedAndReconnectsToTheStandby(String script) throws Exception {
    List<Long> family = startWithGrantor();

    Processes.kill(descendant(script));

    await(() -> Disk.read(state.resolve("connections")).lines().count() == 2);
    awaitQuestion("a", Uptime.now());
    awaitFrozen(family, false);
  }

  @Test
  void enforcesTheLeaseEvenIfItsHelperProcessesHang() throws Exception {
    List<Long> family = startWithGrantor();
    long caller = descendant("guard-caller");
    Signal.STOP.send(List.of(descendant("guard-helper"), descendant("cat")));

    lease(0, 1, "b:1");
    awaitFrozen(family, true);
    Processes.kill(descendant("cat"));
    guard.destroy();

    assertKilled(family.get(0), "is stopped");
    await(() -> !Processes.status(caller).alive());
  }

  @Test
  void freezesThawsAndKillsWhenItCannotFork() throws Exception {
    assumeTrue(!System.getProperty("user.name").equals("root"), "the limit does not bind root");
    write("on_demote", "");
    List<Long> family = startWithGrantor();
    assertThat(new ProcessBuilder("prlimit", "--nproc=1", "--pid=" + guard.pid()).start().waitFor())
        .isZero();

    lease(0, 1, "-");
    awaitFrozen(family, true);
    lease(0, 1, "a:1");
    awaitFrozen(family, false);
    guard.destroy();

    assertKilled(family.get(0), "received SIGTERM");
  }

  @Test
  void freezesAndKillsThroughAControlGroup() throws Exception {
    Path mount = Path.of("/sys/fs/cgroup/unified");
    String own = Disk.read(Path.of("/proc/self/cgroup")).replaceFirst("(?sm).*^0::", "").strip();
    Path parent = Path.of((Files.exists(mount) ? mount : mount.getParent()) + own);
    assumeTrue(Files.isWritable(parent.resolve("cgroup.procs")), "no control group is delegated");
    Path group = parent.resolve(root.getFileName());
    environment.put("RALE_PG_CGROUP", root.getFileName().toString());
    List<Long> family = startWithGrantor();
    assertThat(Files.readAllLines(group.resolve("cgroup.procs")))
        .map(Long::valueOf)
        .hasSameElementsAs(family);

    lease(0, 1, "-");
    await(() -> Disk.read(group.resolve("cgroup.events")).contains("frozen 1"));
    lease(far(), 1, "-");
    await(() -> Disk.read(group.resolve("cgroup.events")).contains("frozen 0"));
    lease(0, 1, "-");

    assertKilled(family.get(0), "the short lease was not renewed");
    assertThat(root.resolve("ran")).doesNotExist();
    await(() -> group.toFile().delete());
  }

  @Test
  void feedsTheWatchdogOnlyWhileItsTimeoutWouldExpireBeforeTheDeadline() throws Exception {
    Path watchdog = Files.createFile(root.resolve("watchdog"));
    environment.put("RALE_PG_WATCHDOG", watchdog.toString());
    ttlMs = 60_000;
    long postmaster = startSleeping();
    assertThat(watchdog).isEmptyFile();
    write("deadline", far());
    await(() -> Disk.read(watchdog).startsWith("..."));

    long near = Uptime.now() + ttlMs / 2;
    write("deadline", near);
    await(() -> Disk.read(state.resolve("armed")).startsWith(near + " "));
    String fed = Disk.read(watchdog);
    awaitCheck();
    write("deadline", 1);

    assertKilled(postmaster, "the lock was not renewed in time");
    assertThat(watchdog).hasContent(fed + "V");
  }

  @Test
  void doesNotStartPostmasterIfTheConfiguredWatchdogDeviceIsMissing() throws Exception {
    environment.put("RALE_PG_WATCHDOG", root.resolve("missing").toString());
    write("deadline", far());
    start("true");

    assertThat(exitCode()).isEqualTo(3);
    assertThat(state.resolve("postmaster")).doesNotExist();
    assertThat(root.resolve("missing")).doesNotExist();
    assertThat(Disk.read(state.resolve("armed"))).contains("watchdog");
  }

  @ParameterizedTest
  @CsvSource({"4, 4", "5, 5", "6, refused", "'', refused"})
  void refusesWatchdogTimeoutLongerThanRequested(String actual, String expected) throws Exception {
    program(
        "wdctl", "echo 'Pre-timeout:    1 seconds'; echo 'Timeout:       " + actual + " seconds'");
    String script =
        "source \"$0\"; seconds=5; set_watchdog_timeout && echo $seconds || echo refused";
    run(List.of("bash", "-c", script, SCRIPTS + "/guard-watchdog"));

    assertThat(exitCode()).isZero();
    assertThat(root.resolve("out")).hasContent(expected);
  }

  private static long far() {
    return Uptime.now() + 600_000;
  }

  private void lease(long until, int required, String grantors) throws IOException {
    write("short_lease", until + " 7 " + required + " " + grantors + " user=replicator");
  }

  /** Starts a postmaster with one child. It creates the file "ran" if it is ever thawed. */
  private List<Long> startFamily() throws IOException {
    Files.createSymbolicLink(root.resolve("postgres"), Path.of("/bin/sleep"));
    start("bash", "-c", "cd data; trap ': >../ran' CONT; ../postgres 600 & until wait; do :; done");
    await(() -> Processes.children(Disk.readNumber(state.resolve("postmaster"))).size() == 1);
    long postmaster = Disk.readNumber(state.resolve("postmaster"));
    return List.of(postmaster, Processes.children(postmaster).get(0));
  }

  private List<Long> startWithGrantor() throws IOException {
    fakePsql();
    write("answer.a", 7);
    write("deadline", 1);
    lease(far(), 1, "a:1");
    List<Long> family = startFamily();
    awaitQuestion("a", Uptime.now());
    return family;
  }

  private long descendant(String program) {
    return guard
        .descendants()
        .map(ProcessHandle::pid)
        .filter(pid -> Processes.commandLine(pid).matches("(bash .*/)?" + program + "( .*)?"))
        .findFirst()
        .orElseThrow();
  }

  private void awaitCheck() {
    String report = Disk.read(state.resolve("armed"));
    await(() -> !Disk.read(state.resolve("armed")).equals(report));
  }

  private void awaitFrozen(List<Long> pids, boolean frozen) {
    await(
        () -> pids.stream().allMatch(pid -> Processes.status(pid).state() == (frozen ? 'T' : 'S')));
    await(() -> Disk.read(state.resolve("frozen")).startsWith("1") == frozen);
  }

  /** Waits for the answer to a question that was sent after this time. */
  private void awaitQuestion(String host, long after) {
    Path file = state.resolve("grant." + host + ":1");
    await(() -> Text.number(Disk.read(file).split(" ", 2)[0]) > after);
  }

  /** Answers with the file answer.HOST, after the seconds in the file "delay". */
  private void fakePsql() throws IOException {
    program(
        "psql",
        """
        cd state; host=${3#host=}; host=${host%% *}; echo "$host" >>connections
        [[ $3 != *log_replication* || $(<logs) == true ]] || exit 2
        while read -r line; do
          case $line in
            'SHOW log'*) [[ -e logs && $3 != *log_replication* ]] && echo on || echo off ;;
            'SHOW in_hot_standby'*) ;;
            *:in_hot_standby) [[ -e promoted ]] && echo standby off || echo standby on ;;
            'SHOW rale.term;')
              [[ ! -e delay ]] || sleep "$(<delay)"
              read -r answer <"answer.$host"; echo "$answer" ;;
            *) echo "${line#* }" ;;
          esac
        done
        """);
  }

  private void program(String name, String script) throws IOException {
    Path file = Files.writeString(root.resolve(name), "#!/bin/bash\n" + script);
    assertThat(file.toFile().setExecutable(true)).isTrue();
    environment.put("PATH", root + ":" + System.getenv("PATH"));
  }

  private long startSleeping() throws IOException {
    start("sleep", "600");
    await(() -> Disk.readNumber(state.resolve("postmaster")) > 0);
    return Disk.readNumber(state.resolve("postmaster"));
  }

  private void start(String... postmaster) throws IOException {
    List<String> command = new ArrayList<>(List.of("bash", SCRIPTS + "/guard", state.toString()));
    command.addAll(List.of(data.toString(), Long.toString(ttlMs), root + "/postgresql.log"));
    command.addAll(List.of(postmaster));
    run(command);
  }

  private void run(List<String> command) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(command).directory(root.toFile()).redirectErrorStream(true);
    builder.environment().remove("RALE_PG_WATCHDOG");
    builder.environment().putAll(environment);
    builder.environment().put("RALE_PG_NODE", "pg-1");
    builder.environment().put("RALE_PG_HOOK_SHELL", "sh");
    guard = builder.redirectOutput(root.resolve("out").toFile()).start();
  }

  private void assertKilled(long postmaster, String reason) throws InterruptedException {
    assertThat(exitCode()).isEqualTo(3);
    assertThat(Processes.status(postmaster).alive()).isFalse();
    assertThat(Disk.read(root.resolve("out"))).contains(reason);
    assertThat(data.resolve("standby.signal")).exists();
  }

  private int exitCode() throws InterruptedException {
    assertThat(guard.waitFor(30, TimeUnit.SECONDS)).isTrue();
    return guard.exitValue();
  }

  private void write(String name, Object value) throws IOException {
    Disk.replace(state.resolve(name), value + "\n");
  }

  private static void await(BooleanSupplier condition) {
    assertThat(Processes.await(30_000, 5, condition)).isTrue();
  }
}
