package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.rale.pg.host.Runner;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Server;
import org.rale.pg.server.session.Tools;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestRepository;
import org.rale.pg.supervisor.TestServer;

/** The segment in which a timeline has ended. The standby has stopped in the middle of it. */
@JobTests
final class ForkJobIT {
  private TestRepository repository;
  private TestServer primary;
  private TestServer standby;
  private Tools tools;
  private String segment;

  /** The timelines that a spare machine finds in the archive. */
  private record Reading(List<Long> candidates, List<Long> overtaken) {}

  @BeforeEach
  void stopStandby(TestCluster cluster) throws Exception {
    repository = TestRepository.create(cluster, Layout.PLAIN);
    primary = repository.primary();
    tools = new Tools(primary.host(), new Runner(primary.host()));
    standby = cluster.standbyOf(primary);
    repository.backUp();
    primary.insert("shared");
    standby.catchUp(primary);
    segment = primary.value("select pg_walfile_name(pg_current_wal_insert_lsn())");
    standby.stop();
  }

  @Test
  void b01UnfinishedSegmentIsNotArchivedAndMakesNoBranchIfItWas(TestCluster cluster)
      throws Exception {
    primary.insert("missed");
    primary.kill();
    promote(primary, 2);
    repository.archiveWal();
    repository.introduceTo(standby);
    standby.configure("wal_keep_size = 0");
    standby.follow(primary);
    Path file = standby.data().file("pg_wal/" + segment);
    byte[] unfinished = Files.readAllBytes(file);
    assertThat(standby.data().file("pg_wal/archive_status/" + segment + ".done")).doesNotExist();

    primary.stop();
    standby.promote(3);
    standby.insert("new");
    standby.await(
        "a checkpoint has removed the segment",
        () -> {
          standby.sql("select pg_drop_replication_slot(slot_name) from pg_replication_slots");
          new TestRepository(repository.policy(), standby).archiveWal();
          standby.sql("checkpoint");
          return Files.notExists(file);
        });
    assertThat(repository.archived(segment + "-")).isEmpty();

    archive(unfinished, cluster);
    assertThat(read()).isEqualTo(new Reading(List.of(3L), List.of()));
    try (TestCopy copy = TestCopy.in(cluster.shared("copy"), standby)) {
      copy.open(repository.policy(), Optional.empty(), 0);
      assertThat(copy.sql("select word from ledger order by id"))
          .containsExactly("shared", "missed", "new");
    }
  }

  @Test
  void b01CommitsBeyondTheForkAreNotOverlookedBehindDamage(TestCluster cluster) throws Exception {
    primary.insert("left behind");
    Path archived = repository.archiveWal();
    primary.kill();
    byte[] complete = Files.readAllBytes(primary.data().file("pg_wal/" + segment));
    promote(standby, 2);
    new TestRepository(repository.policy(), standby).archiveWal();
    assertThat(read()).isEqualTo(new Reading(List.of(2L), List.of(1L)));

    String history = Files.readString(standby.data().file("pg_wal/00000002.history"));
    long fork = TimelineHistory.parse(history).get(0).lsn() % complete.length;
    // The last record before the fork is longer than this, and has a checksum.
    complete[(int) fork - 16]++;
    Files.delete(archived);
    archive(complete, cluster);

    assertThat(read().candidates()).containsExactly(1L, 2L);
  }

  private static void promote(TestServer server, long timeline) throws Exception {
    server.poll(new Command.Start(null, ""));
    server.await("it is in recovery", () -> server.poll().server() instanceof Server.Standby);
    server.promote(timeline);
  }

  private void archive(byte[] content, TestCluster cluster) throws Exception {
    List<String> command = new ArrayList<>(List.of("pgbackrest"));
    command.addAll(repository.policy().options());
    command.addAll(
        List.of(
            "--log-level-file=off",
            "--pg1-path=" + standby.data().path(),
            "archive-push",
            Files.write(cluster.shared("wal").resolve(segment), content).toString()));
    tools.require(command);
  }

  private Reading read() throws Exception {
    Stanza stanza = new Stanza(tools, repository.policy(), warning -> {});
    Catalog.Database database = stanza.catalog().current().orElseThrow();
    try (WalDump events = new WalDump(tools, stanza, database)) {
      Branches branches =
          new Branches(
              new ArchivedWal(stanza, stanza.catalog(), database), events, Optional.empty());
      return new Reading(
          branches.candidates().stream().map(Lineage::timeline).toList(),
          branches.overtaken().stream().map(Lineage::timeline).toList());
    }
  }
}
