package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Order;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Job;
import org.rale.pg.server.data.Staging;
import org.rale.pg.server.session.Tools;
import org.rale.pg.supervisor.Installation;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestRepository;
import org.rale.pg.supervisor.TestServer;
import org.rale.settings.Kind;

/** When a recovery tries again, when it gives up, and where it puts tablespaces. */
@JobTests
@Tag("release")
final class BackupRecoveryJobIT {
  private static final String PASSED_OVER = "so another one is tried";
  private static final BackupRecovery.Copy SCRATCH =
      new BackupRecovery.Copy(
          BackupRecovery.Place.SCRATCH, 0, /* ownSettings= */ true, /* force= */ true);

  private TestRepository repository;
  private TestServer primary;

  private String backUp(TestCluster cluster, Layout layout) throws Exception {
    repository = TestRepository.create(cluster, layout);
    primary = repository.primary();
    primary.insert("saved");
    return repository.backUp();
  }

  @Test
  void b02EarlierFullBackupIsTriedUnlessTheWalIsAtFault(TestCluster cluster) throws Exception {
    String full = backUp(cluster, Layout.PLAIN);
    // Without this file, template1 does not open.
    Files.delete(primary.data().file("base/1/PG_VERSION"));
    repository.backUp();
    String latest = repository.backUp();
    primary.insert("archived");
    Path segment = repository.archiveWal();
    primary.insert("last");

    Order.Reply restored = primary.complete(Order.Task.PREPARE_RESTORE, order());
    assertThat(restored.facts()).containsEntry("backup", full);
    assertThat(restored.warnings()).singleElement().asString().contains(latest, PASSED_OVER);

    Files.writeString(segment, "damaged");
    Order.Reply refused = primary.run(Order.Task.PREPARE_RESTORE, order());
    assertThat(refused.message()).contains("before the end of the archive");
    assertThat(refused.warnings()).noneMatch(warning -> warning.contains(PASSED_OVER));
  }

  @Test
  void b02RecoveryIsNotRepeatedUpToACommitThatIsNotTheLast(TestCluster cluster) throws Exception {
    backUp(cluster, Layout.PLAIN);
    // A database that does not open may be in the middle of its DROP, so the recovery is repeated.
    primary.sql("update pg_database set datcollate = 'xx_XX' where datname = 'template1'");
    primary.insert("wanted");
    repository.archiveWal();

    assertThatThrownBy(() -> recoverWith(WalEvents.Found.NOTHING, cluster))
        .hasMessageContaining("could not find the last commit");
  }

  @Test
  void reportedTimeIncludesEveryRestoredCommit(TestCluster cluster) throws Exception {
    Instant began = Instant.now();
    backUp(cluster, Layout.PLAIN);
    primary.insert("wanted");
    repository.archiveWal();
    var outOfOrder = new WalEvents.Event(0, Instant.now());

    assertThat(
            recoverWith(
                new WalEvents.Found(Optional.empty(), Optional.of(outOfOrder), ""), cluster))
        .isEqualTo(outOfOrder.time());
    assertThat(recoverWith(WalEvents.Found.NOTHING, cluster)).isBetween(began, outOfOrder.time());
  }

  @Test
  void replayCreatesATablespaceOnlyWhereNoOtherDatabaseCanBeInTheWay(TestCluster cluster)
      throws Exception {
    String refused = "a backup after any CREATE TABLESPACE";
    backUp(cluster, Layout.PLAIN);
    primary.addTablespace(cluster.shared("volume").resolve("space"));
    primary.dropTablespace();
    assertThat(primary.refusal(Order.Task.PREPARE_RESTORE, order()))
        .as("in the same cluster")
        .contains(refused);
    primary.kill();

    TestServer spare = cluster.another().add(Installation.CURRENT);
    spare.complete(new Job.Initdb());
    assertThat(spare.refusal(Order.Task.VERIFY_BACKUP, repository.argument()))
        .as("in a scratch copy")
        .contains(refused);

    Path link =
        Files.createSymbolicLink(spare.data().file("pg_tblspc/20000"), cluster.shared("own"));
    assertThat(spare.refusal(Order.Task.PREPARE_RESTORE, order()))
        .as("beside a tablespace")
        .contains(refused);
    Files.delete(link);

    Path kept = Files.createDirectory(Sibling.KEPT.of(spare.data().path(), Sibling.timestamp()));
    assertThat(spare.refusal(Order.Task.PREPARE_RESTORE, order()))
        .as("beside kept data")
        .contains(refused);
    Files.delete(kept);

    // Another cluster's database is tried with the settings of its backup.
    spare.configure("shared_preload_libraries = 'absent'");
    spare.complete(Order.Task.PREPARE_RESTORE, order());
  }

  @Test
  void p15RestoreInPlaceKeepsAMovedTablespaceAndAvoidsAnOccupiedLocation(TestCluster cluster)
      throws Exception {
    repository = TestRepository.create(cluster, Layout.LINKED);
    primary = repository.primary();
    Path link = Disk.list(primary.data().file("pg_tblspc")).get(0);
    Path occupied = Files.createDirectory(primary.disk().resolve("occupied"));
    primary.sql("create tablespace dropped location '" + occupied + "'");
    repository.backUp();
    String target = TestRepository.now();
    primary.insert("mistake");
    primary.sql("drop tablespace dropped");
    Path foreign = Files.writeString(occupied.resolve("notes"), "mine");
    primary.stop();
    Path moved = Files.move(link.toRealPath(), primary.disk().resolve("moved"));
    Disk.relink(link, moved);
    primary.resume();

    primary.complete(
        Order.Task.PREPARE_RESTORE, repository.inPlace(/* alone= */ true, target, "reserved=2"));
    primary.cutOver();

    assertThat(link.toRealPath()).isEqualTo(moved);
    assertThat(Disk.withSuffix(moved, ".clone")).doesNotExist();
    assertThat(Disk.list(occupied)).containsExactly(foreign);
  }

  @Test
  void b01SkippedTimelinesKeepTheHistoryFilesOfTheArchive(TestCluster cluster) throws Exception {
    backUp(cluster, Layout.PLAIN);
    Path archive = repository.archiveWal().getParent().getParent();
    String history =
        "1\t%s\ta copy was opened\n".formatted(primary.value("select pg_current_wal_lsn()"));
    Files.writeString(archive.resolve("00000002.history"), history);

    primary.complete(Order.Task.PREPARE_RESTORE, repository.argument(), "reserved=4");

    Path wal = new Staging(primary.host()).database().resolve("pg_wal");
    assertThat(wal.resolve("00000001.history")).doesNotExist();
    assertThat(wal.resolve("00000002.history")).hasContent(history);
  }

  @Test
  void b02ScratchCopyGetsTheHistoryFileThatTheArchiveLacks(TestCluster cluster) throws Exception {
    backUp(cluster, Layout.PLAIN);
    primary.stop();
    primary.poll(new Command.Start(null, ""));
    primary.await("it is a standby", () -> primary.poll().server().answers());
    primary.promote(2);
    repository.archiveWal();
    Files.delete(repository.archived("00000002.history").get(0));

    assertThat(primary.complete(Order.Task.VERIFY_BACKUP, repository.argument()).facts())
        .containsEntry("timeline", "2");
  }

  @Test
  void p15HalfFetchedBackupDoesNotPassForTheEarlierRecovery(TestCluster cluster) throws Exception {
    String label = backUp(cluster, Layout.PLAIN);
    try (Restore restore = toLatest(cluster)) {
      Branches branches = restore.branches();
      BackupRecovery recovery = restore.recovery(branches, restore.choose(branches), SCRATCH);
      recovery.run();
      assertThat(recovery.reached()).isPositive();

      Disk.delete(Path.of(repository.policy().path(), "backup/main", label, "pg_data/global"));
      assertThatThrownBy(recovery::run).isInstanceOf(OperationException.class);
      assertThat(recovery.reached()).isZero();
    }
  }

  private String[] order() {
    return new String[] {repository.argument(), "leader=pg1", "reserved=2"};
  }

  /**
   * Recovers all WAL by a sound plan, while each later search for commits has this result. Returns
   * the reported time of the last commit.
   */
  private Instant recoverWith(WalEvents.Found commits, TestCluster cluster) throws Exception {
    try (Restore restore = toLatest(cluster)) {
      RestorePlan plan = restore.choose(restore.branches());
      var branches =
          new Branches(restore.readArchive(), new FixedEvents(commits), Optional.empty());
      return restore.recovery(branches, plan, SCRATCH).run().lastCommit().orElseThrow();
    }
  }

  private Restore toLatest(TestCluster cluster) throws Exception {
    Host host = primary.host();
    var run = new OrderContext(new Tools(host, new Runner(host)), cluster.state(), progress -> {});
    return new Restore(run, host, repository.policy(), new RestorePlan.Target(Instant.MAX, "", 0));
  }

  private record FixedEvents(WalEvents.Found found) implements WalEvents {
    @Override
    public Found read(Lineage lineage, Kind kind, long from, long to) {
      return found;
    }

    @Override
    public boolean endsBy(Lineage lineage, long lsn) {
      return false;
    }
  }
}
