package org.rale.pg.server.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Runner;
import org.rale.pg.rules.Command;
import org.rale.pg.rules.Data;
import org.rale.pg.rules.Job;
import org.rale.pg.server.JobTests;
import org.rale.pg.server.Layout;
import org.rale.pg.server.TestCluster;
import org.rale.pg.server.TestServer;
import org.rale.pg.server.data.Replacement;
import org.rale.postgres.Position;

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
    server.insert("shared");
    primary.catchUp(server);
    primary.promote(2);
    server.insert("lost");
    server.stop();
    Files.delete(server.data().file("pg_wal/" + needed));

    server.complete(server.rewindTo(primary));

    server.follow(primary);
    assertThat(server.rows()).containsExactly("shared");
  }

  @Test
  void rewindThatWouldDeleteAFileBesideATablespaceChangesNothing(TestCluster cluster)
      throws Exception {
    TestServer server = cluster.primary(Layout.LINKED);
    TestServer primary = cluster.divergeFrom(server);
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
}
