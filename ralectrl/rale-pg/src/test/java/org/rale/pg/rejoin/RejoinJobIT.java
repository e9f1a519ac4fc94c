package org.rale.pg.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Signal;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestServer;

/** A server returns without a rewind or a clone where none is needed, and only there. */
@JobTests
final class RejoinJobIT {
  private static final int SEGMENT = 1 << 20;
  private static final int PAGE = 8192;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void crashedPrimaryWhoseWalEndsAtTheForkFollowsAsItIs(boolean endsSegment, TestCluster cluster)
      throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    TestServer primary = crashWithoutDiverging(cluster, server, endsSegment);

    assertThat(server.inspect(primary).endsAtFork()).isTrue();
    server.follow(primary);
    assertThat(server.rows()).containsExactly("shared", "new");
  }

  @Test
  void p07AnyDoubtAboutTheEndOfTheWalMeansARewind(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    TestServer primary = crashWithoutDiverging(cluster, server, /* endsSegment= */ false);
    long fork = server.rewindTo(primary).fork().lsn();
    long laterPage = fork - fork % PAGE + 2 * PAGE;
    // Damage before the fork, the start of a record after it, and a written page behind a gap.
    for (long lsn : List.of(fork - SEGMENT, fork, laterPage + Long.BYTES)) {
      Path file = segmentAt(server, lsn);
      byte[] original = Files.readAllBytes(file);
      Files.write(
          file,
          ByteBuffer.wrap(original.clone())
              .order(ByteOrder.nativeOrder())
              .putLong((int) (lsn % SEGMENT), laterPage)
              .array());
      assertThat(server.inspect(primary).endsAtFork())
          .as("with a change at %d", lsn - fork)
          .isFalse();
      Files.write(file, original);
    }
    assertThat(server.inspect(primary).endsAtFork()).isTrue();

    Files.write(segmentAt(server, fork - SEGMENT), new byte[0]);
    assertThat(server.inspect(primary).endsAtFork()).as("with a truncated file").isFalse();
    Files.delete(segmentAt(server, fork - SEGMENT));
    assertThat(server.inspect(primary).endsAtFork()).as("with a missing file").isFalse();
    assertThat(server.run(server.rewindTo(primary)).problem())
        .contains("lacks WAL that it once wrote");
    assertThat(server.data().control().state())
        .as("no recovery has written")
        .isEqualTo(ControlFile.State.IN_PRODUCTION);
  }

  @Test
  void p07DataWithoutTheirMarksCountOnlyIfThePrimaryHasTheSameWal(TestCluster cluster)
      throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    TestServer primary = cluster.failOverFrom(server);
    Files.delete(server.data().beside(Sibling.PROMOTED));
    assertThat(server.poll().data().role()).isEqualTo(Data.Role.UNMANAGED);
    assertThat(server.inspect(primary).endsAtFork()).isTrue();

    assertThat(server.poll().data().role()).isEqualTo(Data.Role.PRIMARY);

    long last = server.rewindTo(primary).fork().lsn() - 32;
    Files.delete(server.data().beside(Sibling.PROMOTED));
    try (RandomAccessFile file =
        new RandomAccessFile(
            primary.data().file("pg_wal/" + WalDirectory.segmentAt(2, last, SEGMENT)).toFile(),
            "rw")) {
      file.seek(last % SEGMENT);
      file.writeBytes("other");
    }
    assertThat(server.inspect(primary).endsAtFork()).as("with other WAL").isFalse();
    primary.sql(
        "revoke all on function pg_read_binary_file(text, bigint, bigint, boolean) from"
            + " replicator");
    assertThat(server.inspect(primary).endsAtFork()).as("without a comparison").isFalse();
  }

  @Test
  void rewindThatFailsWhileItOnlyReadsRuinsNothingAndCanBeRepeated(TestCluster cluster)
      throws Exception {
    TestServer server = cluster.primary(Layout.LINKED);
    Path notes = Files.writeString(server.data().file("notes"), "mine");
    Files.setPosixFilePermissions(notes, PosixFilePermissions.fromString("r--------"));
    TestServer primary = cluster.divergeFrom(server);
    assertThat(server.inspect(primary).endsAtFork()).isFalse();
    server.complete(new Job.Recover(server.rewindTo(primary).fork()));
    assertThat(RewindObstacles.find(primary.data().path())).isEmpty();

    Path closed =
        Files.createDirectory(
            Disk.list(primary.data().file("pg_tblspc")).get(0).toRealPath().resolve("lost+found"));
    Files.setPosixFilePermissions(closed, Set.of());
    assertThat(RewindObstacles.find(primary.data().path()).orElseThrow().text())
        .contains(closed.toString(), "rmdir");
    assertThat(server.run(server.rewindTo(primary))).isInstanceOf(Job.Result.Failed.class);
    assertThat(server.poll().data().role()).isEqualTo(Data.Role.PRIMARY);
    Files.delete(closed);

    Path recovered =
        Files.writeString(
            Files.createDirectory(server.disk().resolve("space/lost+found")).resolve("#12"),
            "found");
    assertThat(RewindObstacles.find(server.data().path()).orElseThrow().code())
        .isEqualTo(ProblemCode.REWIND_IMPOSSIBLE);
    assertThat(server.run(server.rewindTo(primary)).problem()).contains("would delete");
    Files.move(recovered.getParent(), server.data().file("lost+found"));

    server.complete(server.rewindTo(primary));
    assertThat(server.data().file("lost+found/#12")).hasContent("found");
    assertThat(Files.isWritable(notes)).isFalse();
    server.follow(primary);
    assertThat(server.rows()).containsExactly("shared", "new");
  }

  @Test
  void rewoundServerGetsARecordFromAPrimaryThatStandsAtAPageHeader(TestCluster cluster)
      throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    TestServer primary = cluster.divergeFrom(server);
    // Otherwise pg_rewind's own queries would set hint bits, and so write WAL.
    primary.sql("vacuum");
    silenceBackgroundWriter(primary);
    primary.sql("select pg_switch_wal()");
    server.complete(server.rewindTo(primary));
    String reached =
        "select pg_current_wal_flush_lsn() >= '"
            + Position.format(server.data().control().minRecoveryPoint())
            + "'";
    assertThat(primary.value(reached)).isEqualTo("f");

    server.poll(new Command.Start(primary.address(), ""));
    server.complete(new Job.SupplyWal(primary.address()));
    server.await("it admits sessions", () -> server.poll().server().answers());
    primary.kill();
  }

  @Test
  void standbyGetsTheSegmentInWhichSeveralTimelinesBegin(TestCluster cluster) throws Exception {
    TestServer primary =
        cluster.primary(Layout.PLAIN, "archive_mode = on", "archive_command = true");
    TestServer server = cluster.standbyOf(primary);
    server.stop();
    primary.switchWal();
    for (int timeline = 2; timeline <= 4; timeline++) {
      primary.insert("before " + timeline);
      primary.kill();
      primary.poll(new Command.Start(null, ""));
      primary.await("it is a standby", () -> primary.poll().server().answers());
      primary.promote(timeline);
    }
    assertThat(server.inspect(primary).streamable())
        .isGreaterThan(server.poll().data().wal().end().lsn());

    WalDirectory wal = new WalDirectory(server.data().file("pg_wal"));
    List<String> files = wal.names();
    server.complete(new Job.SupplyWal(primary.address()));
    assertThat(wal.names()).as("while the preceding segment is incomplete").isEqualTo(files);

    server.poll(new Command.Start(primary.address(), ""));
    server.await(
        "it has passed the forks",
        () -> {
          server.complete(new Job.SupplyWal(primary.address()));
          return server.rows().size() == 3;
        });
    server.catchUp(primary);
  }

  /** Returns the successor. The WAL has a record that spans segments. */
  private static TestServer crashWithoutDiverging(
      TestCluster cluster, TestServer server, boolean endsSegment) throws Exception {
    TestServer successor = cluster.standbyOf(server);
    silenceBackgroundWriter(server);
    server.switchWal();
    server.sql("select pg_logical_emit_message(true, 'test', repeat('x', 2500000))");
    server.insert("shared");
    if (endsSegment) {
      server.sql("select pg_switch_wal()");
    }
    successor.await(
        "it has all WAL",
        () ->
            successor
                .value("select pg_last_wal_replay_lsn()")
                .equals(server.value("select pg_current_wal_flush_lsn()")));
    server.kill();
    successor.promote(2);
    successor.insert("new");
    return successor;
  }

  /** It logs the running transactions every 15 s. */
  private static void silenceBackgroundWriter(TestServer server) throws Exception {
    Signal.STOP.send(
        Long.parseLong(
            server.value(
                "select pid from pg_stat_activity where backend_type = 'background writer'")));
  }

  private static Path segmentAt(TestServer server, long lsn) {
    return server.data().file("pg_wal/" + WalDirectory.segmentAt(1, lsn, SEGMENT));
  }
}
