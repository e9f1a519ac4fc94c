package org.rale.pg.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.pg.cluster.Text;
import org.rale.pg.server.host.Disk;
import org.rale.pg.server.host.Processes;

/** Runs scripts/postgresql/guard with sleep in the role of the postmaster. */
class GuardScriptTest {
  static final Path SCRIPTS = Path.of("../scripts/postgresql").toAbsolutePath().normalize();

  @TempDir Path root;
  private Path state;
  private Path data;
  private Process guard;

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
  void kill() {
    guard.descendants().forEach(ProcessHandle::destroyForcibly);
    guard.destroyForcibly();
  }

  @Test
  void killsAtTheDeadlineAndRunsTheHook() throws Exception {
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
  void killsWhenNoAgentHasLivedForTheTtl() throws Exception {
    long postmaster = startSleeping();
    write("lock", Integer.MAX_VALUE);

    assertKilled(postmaster, "its agent is gone");
  }

  @Test
  void survivesHangupAndAMalformedDeadlineButNotTerm() throws Exception {
    long postmaster = startSleeping();
    write("deadline", "1+1");
    Processes.signal("HUP", List.of(guard.pid()));
    Processes.signal("PIPE", List.of(guard.pid()));
    long signalled = Uptime.now();
    await(() -> Text.number(Disk.read(state.resolve("armed")).substring(19).strip()) > signalled);
    assertThat(Disk.read(state.resolve("armed"))).startsWith("none ");

    guard.destroy();

    assertKilled(postmaster, "asked for it");
  }

  @Test
  void startsNothingAfterTheDeadline() throws Exception {
    write("deadline", Uptime.now() - 1);
    start("true");

    assertThat(exitCode()).isEqualTo(3);
    assertThat(state.resolve("postmaster")).doesNotExist();
  }

  @Test
  void startsNoPrimaryWithoutADeadline() throws Exception {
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

  private long startSleeping() throws IOException {
    start("sleep", "600");
    await(() -> Disk.readNumber(state.resolve("postmaster")) > 0);
    return Disk.readNumber(state.resolve("postmaster"));
  }

  private void start(String... postmaster) throws IOException {
    List<String> command = new ArrayList<>(List.of("bash", SCRIPTS + "/guard", state.toString()));
    command.addAll(List.of(data.toString(), "1000", root + "/postgresql.log"));
    command.addAll(List.of(postmaster));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put("RALE_PG_NODE", "pg-1");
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
