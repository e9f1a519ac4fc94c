package org.rale.pg.supervisor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.host.ControlFile.State.IN_ARCHIVE_RECOVERY;
import static org.rale.pg.host.FakeWal.FIRST;
import static org.rale.pg.host.FakeWal.SEGMENT;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.Position;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.FakePrograms;
import org.rale.pg.host.FakeWal;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.host.Processes;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.Server;
import org.rale.pg.server.fencing.Postmaster;
import org.rale.process.Until;

/** Idle shells with the titles of PostgreSQL's processes play the server. */
final class WarmStandbyTest {
  private static final String STARTUP = "become startup";
  private static final String RESTORING_STARTUP = "cat <&0 & become startup";
  private static final String RECEIVER = "become walreceiver";

  private final FakeWal wal = new FakeWal();
  private Host host;
  private Path directory;
  private Process shell;
  private WarmStandby warm;
  private long now;
  private long activity;

  @BeforeEach
  void createStandby(@TempDir Path home) throws Exception {
    host = PlainFiles.host(home);
    directory = host.data().file("pg_wal");
    wal.append(100);
    wal.save(directory);
    FakePrograms.control(host, IN_ARCHIVE_RECOVERY);
    configure("");
  }

  @AfterEach
  void endProcesses() throws Exception {
    shell.getOutputStream().close();
    shell.waitFor();
  }

  @Test
  void p06PositionIsTheEndOfTheLastValidRecord() throws Exception {
    start(STARTUP);
    assertThat(standby().replayed()).isEqualTo(wal.end());

    long end = wal.append(100);
    wal.at(end).putInt(100);
    wal.save(directory);
    activity++;

    Server.Standby standby = standby();
    assertThat(standby.replayed()).isEqualTo(end);
    assertThat(standby.replay()).isEqualTo(Server.Replay.IDLE);
    assertThat(standby.hot()).isFalse();
    assertThat(standby.delayed()).isFalse();
    assertThat(standby.syncNamesEmpty()).isTrue();
  }

  @Test
  void p06WalBehindAGapLeavesThePositionUnknown() throws Exception {
    start(STARTUP);
    assertThat(poll()).isPresent();

    wal.save(directory, 1, appendSegments(2));

    assertThat(poll()).isEmpty();
  }

  @Test
  void p06WalMustReachTheMinimumRecoveryPoint() throws Exception {
    start(STARTUP);
    replayUpTo(wal.end() + 1);
    assertThat(poll()).isEmpty();
    replayUpTo(wal.end());
    assertThat(poll()).isPresent();
  }

  @Test
  void p06WalMustIncludeTheCheckpoint() throws Exception {
    start(STARTUP);
    assertThat(poll()).isPresent();

    FakePrograms.control(host, IN_ARCHIVE_RECOVERY, wal.end(), 0, 0);

    assertThat(poll()).isEmpty();
  }

  @Test
  void p06CrashRecoveryAndUnfinishedCopiesHaveNoPosition() throws Exception {
    start(STARTUP);
    FakePrograms.control(host, ControlFile.State.IN_CRASH_RECOVERY);
    assertThat(poll()).as("in crash recovery").isEmpty();

    FakePrograms.control(host, IN_ARCHIVE_RECOVERY, FIRST, 0, /* backupStart= */ FIRST);
    assertThat(poll()).as("before the end of a backup").isEmpty();

    FakePrograms.control(host, IN_ARCHIVE_RECOVERY);
    Files.createFile(host.data().file("backup_label"));
    assertThat(poll()).as("with the control file of the copied server").isEmpty();
  }

  @Test
  void p06TruncatedSegmentLeavesThePositionUnknown() throws Exception {
    start(STARTUP);
    Files.createFile(FakeWal.file(directory, 1, wal.switchSegment()));
    wal.save(directory);

    assertThat(poll()).isEmpty();
  }

  @Test
  void serverThatReplaysItsLocalWalIsStillStarting() throws Exception {
    start(STARTUP);
    activity++;
    assertThat(poll()).isEmpty();
    now += 1999;
    assertThat(poll()).isEmpty();
    now++;
    assertThat(poll()).isPresent();
  }

  @ParameterizedTest
  @ValueSource(strings = {RESTORING_STARTUP, "become checkpointer"})
  void serverThatDoesNotWaitForWalIsStillStarting(String child) throws Exception {
    start(child);

    assertThat(poll()).isEmpty();
  }

  @Test
  void receiverShowsThatTheLocalWalIsReplayed() throws Exception {
    start(RESTORING_STARTUP, RECEIVER);
    activity++;

    assertThat(standby().replay()).isEqualTo(Server.Replay.RESTORING);
  }

  /** Each poll reads 32 segments. */
  @Test
  void p10PositionIsNotFinalUntilAllWalIsRead() throws Exception {
    start(STARTUP);
    appendSegments(110);
    wal.save(directory);
    replayUpTo(40 * SEGMENT);
    assertThat(poll()).as("before the minimum recovery point").isEmpty();

    Server.Standby reading = standby();
    assertThat(reading.replay()).isEqualTo(Server.Replay.BUSY);
    assertThat(reading.upstream().detached()).isFalse();

    replayUpTo(105 * SEGMENT);
    assertThat(standby().replayed()).as("with replay ahead of the reader").isEqualTo(105 * SEGMENT);

    Server.Standby finished = standby();
    assertThat(finished.replayed()).isEqualTo(wal.end());
    assertThat(finished.upstream().detached()).isTrue();
  }

  @Test
  void p06PositionFollowsANewTimeline() throws Exception {
    start(STARTUP);
    long fork = standby().replayed();
    wal.append(100);
    wal.save(directory, 2, fork);
    FakeWal.saveHistory(directory, 2, List.of(new Position(1, fork)));

    assertThat(standby().replayed()).isEqualTo(wal.end());
  }

  @Test
  void readingSkipsTheWalThatARestartpointHasRemoved() throws Exception {
    start(STARTUP);
    assertThat(poll()).isPresent();
    long checkpoint = appendSegments(2);
    wal.append(100);
    wal.save(directory, 1, checkpoint);
    FakePrograms.control(host, IN_ARCHIVE_RECOVERY, checkpoint, 0, 0);

    assertThat(standby().replayed()).isEqualTo(wal.end());
  }

  @ParameterizedTest
  @CsvSource({"'', checkpointer, true", "host=b, checkpointer, false", "'', walreceiver, false"})
  void p10StandbyIsDetachedOnlyWithoutASourceAndAReceiver(
      String source, String child, boolean detached) throws Exception {
    configure("primary_conninfo = '" + source + "'");
    start(STARTUP, "become " + child);

    assertThat(standby().upstream())
        .isEqualTo(new Server.UpstreamLink(0, 0, -1, detached, detached, !source.isEmpty()));
  }

  @Test
  void p09SettingsAreThoseInTheFiles() throws Exception {
    configure(
        "rale.term = '7'", "synchronous_standby_names = 'b'", "recovery_min_apply_delay = '1s'");
    FakePrograms.install(host, "postgres", "echo 1000");
    start(STARTUP);

    Server.Standby standby = standby();
    assertThat(standby.upstream().grant()).isEqualTo(7);
    assertThat(standby.upstream().grantInFile()).isEqualTo(7);
    assertThat(standby.syncNamesEmpty()).isFalse();
    assertThat(standby.delayed()).isTrue();

    Files.delete(host.data().autoConf().file());
    assertThat(poll()).as("an unreadable grant is not a withdrawn one").isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # title,               connected, streams at once, streams a second later
          walreceiver streaming, true,      true,            true
          walreceiver,           true,      false,           true
          walreceiver,           false,     false,           false
          walreceiver idle,      true,      false,           false
          """)
  void receiverStreamsIfItSaysSoOrStaysConnected(
      String title, boolean connected, boolean atOnce, boolean later) throws Exception {
    try (var primary = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      String connection = connected ? " 3<>/dev/tcp/127.0.0.1/" + primary.getLocalPort() : "";
      start(STARTUP, "become " + title + connection);

      assertThat(standby().streaming()).isEqualTo(atOnce);
      now += 1000;
      assertThat(standby().streaming()).isEqualTo(later);
    }
  }

  /** Starts a postmaster with these children, and lets the time of a usual start pass. */
  private void start(String... children) throws Exception {
    StringBuilder script =
        new StringBuilder(
            "become() { exec -a \"postgres: a: $*\" bash <<<'echo; read -u 4'; }; exec 4<&0;");
    for (String child : children) {
      script.append(" (").append(child).append(") <&0 &");
    }
    shell = new ProcessBuilder("bash", "-c", script + " wait").start();
    // Each child prints an empty line, and then waits for the end of the input.
    assertThat(shell.getInputStream().readNBytes(children.length)).hasSize(children.length);
    Until.holds(
        "all children sleep",
        () ->
            Processes.children(shell.pid()).stream()
                .allMatch(pid -> Processes.status(pid).state() == 'S'));
    Files.writeString(host.data().file("postmaster.pid"), shell.pid() + "\n");
    Postmaster postmaster = new Postmaster(host, ProcessHandle.current().pid());
    postmaster.refresh();
    postmaster.findChildren(/* recovering= */ true);

    warm = new WarmStandby(host, postmaster, new WalDirectory(directory), () -> now);
    assertThat(poll()).as("just after the start").isEmpty();
    now += 2000;
  }

  /** Returns the end of a record in the last of the new segments. */
  private long appendSegments(int count) {
    for (int index = 0; index < count; index++) {
      wal.switchSegment();
    }
    return wal.append(100);
  }

  private void replayUpTo(long lsn) throws IOException {
    FakePrograms.control(host, IN_ARCHIVE_RECOVERY, FIRST, lsn, 0);
  }

  private void configure(String... lines) throws IOException {
    Files.write(host.data().autoConf().file(), List.of(lines));
  }

  private Optional<ServerSample> poll() {
    return warm.poll(new Server.Vitals(activity, 0, 0, 0, 0, null, 0));
  }

  private Server.Standby standby() {
    return (Server.Standby) poll().orElseThrow().server();
  }
}
