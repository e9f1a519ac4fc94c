package org.rale.pg.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Position;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Runner;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.Wal;
import org.rale.pg.server.data.PrivateServer;
import org.rale.pg.server.data.Replacement;
import org.rale.pg.server.session.Source;
import org.rale.pg.server.session.Tools;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestServer;

@JobTests
final class RewindJobIT {
  @ParameterizedTest
  @EnumSource
  void crashedPrimaryFollowsItsSuccessorAndKeepsItsOwnFiles(Layout layout, TestCluster cluster)
      throws Exception {
    TestServer server = cluster.primary(layout);
    TestServer primary = cluster.divergeFrom(server);
    server.configure("work_mem = 5MB");
    Path small = Files.writeString(server.data().file("notes"), "mine");
    Path large = Files.write(server.data().file("dump"), new byte[2 << 20]);

    server.complete(server.rewindTo(primary));

    assertThat(server.poll().data().role()).isEqualTo(Data.Role.STANDBY);
    assertThat(server.data().file("standby.signal")).exists();
    assertThat(small).hasContent("mine");
    assertThat(large).hasSize(2 << 20);
    server.follow(primary);
    assertThat(server.rows()).containsExactly("shared", "new");
    assertThat(server.value("show work_mem")).isEqualTo("5MB");
  }

  @Test
  void p07SuccessorsWalFromTheArchiveDoesNotHideTheDivergence(TestCluster cluster)
      throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    assertDivergenceIsSeenDespiteTheArchive(server, cluster.divergeFrom(server));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void p07SuccessorsWalFromTheArchiveDoesNotHideTheDivergenceOfAStandby(
      boolean walDumpFails, TestCluster cluster) throws Exception {
    TestServer former = cluster.primary(Layout.PLAIN);
    former.insert("shared");
    TestServer server = cluster.standbyOf(former);
    TestServer primary = cluster.standbyOf(former);
    primary.promote(2);
    primary.insert("new");
    former.insert("lost");
    server.catchUp(former);
    // After a crash, the control file does not show how far the WAL goes.
    server.kill();
    former.kill();
    if (walDumpFails) {
      server.breakProgram("pg_waldump");
    }

    assertDivergenceIsSeenDespiteTheArchive(server, primary);
  }

  @Test
  void preallocatedSegmentsAreNotTakenForCommits(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    TestServer primary = cluster.failOverFrom(server);
    ControlFile control = server.data().control();
    long size = control.segmentSize();
    // Several, because the order in which the directory lists them matters.
    for (int ahead = 1; ahead <= 10; ahead++) {
      String name = WalDirectory.segmentAt(1, control.checkpoint() + ahead * size, size);
      Files.write(server.data().file("pg_wal/" + name), new byte[(int) size]);
    }

    assertThat(server.inspect(primary).commits()).isFalse();
  }

  private static void assertDivergenceIsSeenDespiteTheArchive(TestServer server, TestServer primary)
      throws Exception {
    String segment = primary.switchWal();
    server.configure(restoreSecondTimelineFrom(primary));

    for (int start = 0; start < 2; start++) {
      server.poll(new Command.Start(null, ""));
      awaitEndOfReplay(server);

      assertThat(server.rows()).containsExactly("shared", "lost");
      assertThat(server.data().file("pg_wal/" + segment)).doesNotExist();
      assertThat(server.poll().data().wal().end().timeline()).isEqualTo(1);
      server.stop();
    }

    assertThat(server.inspect(primary).commits()).isTrue();
    server.complete(server.rewindTo(primary));
    assertThat(Disk.list(server.disk().resolve("data.wal-kept"))).hasSize(1);
    server.follow(primary);
    assertThat(server.rows()).containsExactly("shared", "new");
  }

  @Test
  void formerPrimaryThatHasNotDivergedReplaysItsSuccessorsWalFromTheArchive(TestCluster cluster)
      throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    TestServer primary = cluster.standbyOf(server);
    server.insert("shared");
    server.stop();
    primary.promote(2);
    primary.insert("new");
    primary.switchWal();
    server.configure(restoreSecondTimelineFrom(primary));

    server.poll(new Command.Start(null, ""));

    server.await("it has the new row", () -> server.rows().equals(List.of("shared", "new")));
    assertThat(server.poll().data().wal().end().timeline()).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void standbyThatHasNotDivergedDoesNotPassTheForkInTheArchive(boolean lags, TestCluster cluster)
      throws Exception {
    TestServer former = cluster.primary(Layout.PLAIN, "wal_keep_size = 256MB");
    former.insert("shared");
    TestServer server = cluster.standbyOf(former);
    TestServer primary = cluster.standbyOf(former);
    server.catchUp(former);
    server.stop();
    if (lags) {
      former.switchWal();
    }
    primary.catchUp(former);
    primary.promote(2);
    primary.insert("new");
    primary.switchWal();
    former.insert("lost");
    former.kill();
    server.configure(
        "restore_command = 'cp %s/%%f %%p || cp %s/%%f %%p'"
            .formatted(former.data().file("pg_wal"), primary.data().file("pg_wal")));

    server.poll(new Command.Start(null, ""));

    server.await(
        "it has the new row, and not the lost one",
        () -> server.rows().equals(List.of("shared", "new")));
  }

  /** A new primary archives its history file at once, but its first segment only when full. */
  @Test
  void laggingStandbyStreamsTheSegmentOfTheForkIfOnlyTheAbandonedOneIsArchived(TestCluster cluster)
      throws Exception {
    TestServer former = cluster.primary(Layout.PLAIN, "wal_keep_size = 256MB");
    TestServer server = cluster.standbyOf(former);
    TestServer primary = cluster.standbyOf(former);
    server.stop();
    former.insert("archived");
    former.switchWal();
    former.insert("shared");
    primary.catchUp(former);
    primary.promote(2);
    primary.insert("new");
    former.insert("lost");
    former.switchWal();
    former.kill();
    Path archive = former.data().file("pg_wal");
    Files.copy(primary.data().file("pg_wal/00000002.history"), archive.resolve("00000002.history"));
    server.configure("restore_command = 'cp " + archive + "/%f %p'");

    server.poll(new Command.Start(null, ""));
    awaitEndOfReplay(server);
    assertThat(server.rows()).containsExactly("archived");
    assertThat(server.inspect(primary).streamable())
        .isBetween(1L, server.poll().data().wal().end().lsn());

    server.stop();
    server.follow(primary);
    assertThat(server.rows()).containsExactly("archived", "shared", "new");
  }

  private static void awaitEndOfReplay(TestServer server) {
    server.await(
        "it has replayed all that it can",
        () ->
            server.poll().server() instanceof Server.Standby standby
                && standby.hot()
                && standby.replay() == Server.Replay.IDLE);
  }

  private static String restoreSecondTimelineFrom(TestServer primary) {
    return "restore_command = 'expr %f : 00000002 && cp "
        + primary.data().file("pg_wal")
        + "/%f %p'";
  }

  @Test
  void p07DivergedCommitsAreKept(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    TestServer primary = cluster.divergeFrom(server);
    Job.Rewind rewind = server.rewindTo(primary);
    assertThat(server.inspect(primary).commits()).isTrue();

    server.complete(rewind);

    List<Path> kept = Disk.list(server.disk().resolve("data.wal-kept"));
    assertThat(kept).hasSize(1);
    Runner.Output records =
        new Runner(server.host())
            .run(
                60,
                server.host().program("pg_waldump"),
                "--path=" + kept.get(0),
                "--start=" + Position.format(rewind.fork().lsn()));
    assertThat(records.lines()).anyMatch(line -> line.contains("desc: COMMIT"));
  }

  /** Equal work ends at equal LSNs, so PostgreSQL could replay one timeline after the other. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void p07TimelinesWithTheSameHistoryAreToldApartByTheirWal(
      boolean forksBetweenSegments, TestCluster cluster) throws Exception {
    TestServer former = cluster.primary(Layout.PLAIN, "wal_keep_size = 256MB");
    TestServer server = cluster.standbyOf(former);
    TestServer primary = cluster.standbyOf(former);
    former.stop();
    for (TestServer each : List.of(server, primary)) {
      each.promote(2);
      each.insert(each.name());
      if (forksBetweenSegments) {
        each.switchWal();
      }
      each.kill();
    }
    primary.poll(new Command.Start(null, ""));
    awaitEndOfReplay(primary);
    primary.promote(3);
    cluster.put(Key.ABANDONED.path(), "2");
    assertThat(server.rewindTo(primary).fork().timeline()).as("the histories agree").isEqualTo(2);

    assertThat(server.inspect(primary).differs()).as("after a crash").isTrue();
    server.poll(new Command.Start(null, ""));
    awaitEndOfReplay(server);
    assertThat(server.inspect(primary).differs()).as("in recovery").isTrue();
    assertThat(former.inspect(primary).differs()).as("their common ancestor").isFalse();
  }

  @Test
  void sharedWalShowsNoDifferenceAfterAForcedFailover(TestCluster cluster) throws Exception {
    TestServer former = cluster.primary(Layout.PLAIN, "wal_keep_size = 256MB");
    TestServer primary = cluster.standbyOf(former);
    TestServer behind = cluster.standbyOf(former);
    former.insert("shared");
    behind.catchUp(former);
    behind.kill();
    former.insert("later");
    primary.catchUp(former);
    primary.promote(2);
    primary.insert("new");
    former.insert("lost");
    former.kill();
    cluster.put(Key.ABANDONED.path(), "1");

    assertThat(former.inspect(primary).differs()).isFalse();
    assertThat(behind.inspect(primary).differs()).isFalse();
    behind.poll(new Command.Start(null, ""));
    awaitEndOfReplay(behind);
    assertThat(behind.inspect(primary).differs()).isFalse();

    primary.sql(
        "revoke all on function pg_read_binary_file(text, bigint, bigint, boolean) from "
            + primary.host().settings().replicationUser());
    assertThat(behind.inspect(primary).differs()).as("a standby needs no such right").isFalse();
  }

  @ParameterizedTest
  @CsvSource({"rollback, false", "prepare transaction 'p', true"})
  void p07PreparedTransactionCountsAsACommitButAnAbortedOneDoesNot(
      String ending, boolean counts, TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN, "max_prepared_transactions = 1");
    TestServer primary = cluster.standbyOf(server);
    primary.promote(2);
    server.sql("begin; insert into twin values ('open'); " + ending);
    server.stop();

    assertThat(server.inspect(primary).commits()).isEqualTo(counts);
  }

  @Test
  void walThatACheckpointHasRemovedIsFetchedFromThePrimary(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    TestServer primary = cluster.standbyOf(server);
    String needed = server.switchWal();
    String present = server.switchWal();
    server.insert("shared");
    primary.catchUp(server);
    primary.promote(2);
    server.insert("lost");
    server.stop();
    Files.delete(server.data().file("pg_wal/" + needed));

    Path original = primary.data().file("pg_wal/" + needed);
    byte[] content = Files.readAllBytes(original);
    Files.write(original, new byte[content.length]);
    assertThat(server.run(server.rewindTo(primary)).problem()).contains("pg_rewind failed");
    assertThat(server.poll().data().role()).as("nothing was changed").isEqualTo(Data.Role.PRIMARY);
    assertThat(server.data().file("pg_wal/" + present)).exists();
    Files.write(original, content);

    server.complete(server.rewindTo(primary));

    server.follow(primary);
    assertThat(server.rows()).containsExactly("shared");
  }

  @Test
  void rewindThatWouldDeleteAFileBesideATablespaceChangesNothing(TestCluster cluster)
      throws Exception {
    TestServer server = cluster.primary(Layout.LINKED);
    TestServer primary = cluster.divergeFrom(server);
    Path locked = Files.createDirectory(server.data().file("locked"));
    Files.setPosixFilePermissions(locked, PosixFilePermissions.fromString("r-x------"));
    for (Job job :
        List.of(server.rewindTo(primary), new Job.Clone(primary.address(), null, false))) {
      assertThat(server.run(job).problem()).contains("could not preserve " + locked);
    }
    Files.delete(locked);
    Path dump = Files.writeString(server.disk().resolve("space/dump"), "mine");

    assertThat(server.run(server.rewindTo(primary)).problem()).contains("would delete " + dump);

    assertThat(server.rowsIn(server.data().path())).containsExactly("shared", "lost");
    server.complete(server.cloneOf(primary, /* keep= */ false));
    new Replacement(server.host()).removeReplaced();
    assertThat(Disk.list(dump.getParent())).containsExactly(dump);
  }

  @Test
  void halfRewoundDataDoNotStartUntilTheyAreCloned(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    TestServer primary = cluster.divergeFrom(server);
    server.configure("work_mem = 5MB");
    Job.Rewind rewind = server.rewindTo(primary);
    // pg_rewind comes to this file after it has overwritten the configuration.
    Path unreadable = Files.writeString(primary.data().file("zzz"), "secret");
    Files.setPosixFilePermissions(unreadable, Set.of());

    assertThat(server.run(rewind)).isInstanceOf(Job.Result.Failed.class);

    Files.delete(unreadable);
    server.restartAgent();
    assertThat(server.poll().data().role()).isEqualTo(Data.Role.HALF_REWOUND);
    for (Command start :
        List.of(new Command.Start(primary.address(), ""), new Command.Resume(""))) {
      assertThat(server.poll(start).failure()).contains("a rewind or clone is incomplete");
    }
    assertThat(server.run(rewind).problem()).contains("must be cloned");
    server.complete(server.cloneOf(primary, /* keep= */ false));
    server.follow(primary);
    assertThat(server.rows()).containsExactly("shared", "new");
    assertThat(server.value("show work_mem")).isEqualTo("5MB");
  }

  @Test
  void p07CommitsAreFoundOnEveryTimelineAndAssumedInWalThatIsUnreadable(TestCluster cluster)
      throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    long beforeCommit = server.data().control().checkpoint();
    server.insert("one");
    server.stop();
    ControlFile control = server.data().control();
    promoteByHand(server, "select 1");
    assertThat(hasCommits(server, Data.Role.PRIMARY, forkedAt(beforeCommit))).isTrue();
    Wal complete = forkedAt(control.checkpoint());
    assertThat(hasCommits(server, Data.Role.PRIMARY, complete)).isFalse();

    Path segment =
        server
            .data()
            .file(
                "pg_wal/" + WalDirectory.segmentAt(1, control.checkpoint(), control.segmentSize()));
    Files.writeString(segment, "damaged");
    assertThat(hasCommits(server, Data.Role.PRIMARY, complete)).isTrue();
    Files.delete(segment);
    assertThat(hasCommits(server, Data.Role.PRIMARY, complete)).isTrue();

    promoteByHand(server, "insert into twin values ('two')");
    Wal sameNumber = server.poll().data().wal();
    assertThat(hasCommits(server, Data.Role.STANDBY, sameNumber)).isFalse();
    assertThat(hasCommits(server, Data.Role.UNMANAGED, sameNumber)).isTrue();
  }

  private static Wal forkedAt(long lsn) {
    return new Wal(new Position(9, lsn), List.of(new Position(1, lsn)));
  }

  private static boolean hasCommits(TestServer server, Data.Role role, Wal primary)
      throws Exception {
    Data data = server.poll().data();
    return new Divergence(
            server.host(), new Runner(server.host()), new Data(data.system(), data.wal(), 0, role))
        .hasCommits(new Source.Facts(data.system(), server.host().version(), primary, 0, 1 << 20));
  }

  private static void promoteByHand(TestServer server, String statement) throws Exception {
    Path data = server.data().path();
    Files.deleteIfExists(data.resolve("standby.signal"));
    Files.createFile(data.resolve("recovery.signal"));
    try (PrivateServer postgres =
        PrivateServer.start(
            new Tools(server.host(), new Runner(server.host())),
            data,
            data,
            List.of("restore_command=false", "hot_standby=off", "shared_buffers=8MB"))) {
      postgres.awaitReady(segment -> {});
      postgres.query("set search_path = public; " + statement);
      postgres.stop();
    }
  }
}
