package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.config.Sibling;
import org.rale.pg.rules.model.Job;
import org.rale.pg.server.data.Staging;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestRepository;
import org.rale.pg.supervisor.TestServer;

/** What a restore in place tries before it overwrites, and what becomes of its way back (P-15). */
@JobTests
final class InPlaceRestoreJobIT {
  private TestRepository repository;
  private TestServer server;

  private void backUp(TestCluster cluster, Layout layout) throws Exception {
    repository = TestRepository.create(cluster, layout);
    server = repository.primary();
    // 17.0 to 17.5 reject this in the mode of pg_upgrade.
    server.configure("max_slot_wal_keep_size = 10GB");
    server.insert("saved");
    repository.backUp();
  }

  private String[] order(String target) {
    return repository.inPlace(/* alone= */ true, "reserved=2", target);
  }

  @Test
  void nothingIsOverwrittenWithoutAProvenWayBack(TestCluster cluster) throws Exception {
    backUp(cluster, Layout.PLAIN);
    String[] order = order(TestRepository.now());
    server.configure("shared_preload_libraries = 'absent'");
    assertThat(server.refusal(Order.Task.PREPARE_RESTORE, order))
        .contains("would not start", "absent");
    server.configure("shared_preload_libraries = ''");

    Path unreadable = Files.createSymbolicLink(server.data().file("dangling"), Path.of("/absent"));
    assertThat(server.refusal(Order.Task.PREPARE_RESTORE, order))
        .contains("could not back up the present database");
    Files.delete(unreadable);

    server.complete(Order.Task.PREPARE_RESTORE, order);
    server.insert("unarchived");
    server.kill();
    assertThat(server.run(new Job.Convert(TestServer.ORDER)).problem())
        .contains("may lack the last commits");
    assertThat(server.rowsIn(server.data().path())).containsExactly("saved", "unarchived");
  }

  @Test
  void tablespaceThatNoBackupHasKeepsTheDataFromBeingOverwritten(TestCluster cluster)
      throws Exception {
    backUp(cluster, Layout.PLAIN);
    server.complete(
        Order.Task.PREPARE_RESTORE,
        repository.inPlace(/* alone= */ false, "reserved=2", TestRepository.now()));
    server.addTablespace(server.disk().resolve("space"));
    server.stop();

    assertThat(server.run(new Job.Convert(TestServer.ORDER)).problem())
        .contains("a tablespace is newer");
    assertThat(server.data().isOverwritten()).isFalse();
  }

  @Test
  void droppedTablespaceThatNoBackupHasKeepsTheDataFromBeingOverwritten(TestCluster cluster)
      throws Exception {
    backUp(cluster, Layout.PLAIN);
    server.complete(
        Order.Task.PREPARE_RESTORE,
        repository.inPlace(/* alone= */ false, "reserved=2", TestRepository.now()));
    server.addTablespace(server.disk().resolve("space"));
    server.dropTablespace();
    server.stop();

    assertThat(server.run(new Job.Convert(TestServer.ORDER)).problem())
        .contains("tablespaces may have changed");
    assertThat(server.data().isOverwritten()).isFalse();
  }

  @Test
  void failedTrialStartDoesNotVetoTheWayBack(TestCluster cluster) throws Exception {
    backUp(cluster, Layout.PLAIN);
    server.complete(Order.Task.PREPARE_RESTORE, order(TestRepository.now()));
    server.insert("last");
    server.stop();
    server.configure("ssl = on");

    assertThat(server.run(new Job.Convert(TestServer.ORDER)).problem()).contains("server.crt");
    assertThat(server.data().isOverwritten()).isTrue();
    server.complete(new Job.Revert());

    assertThat(server.rowsIn(server.data().path())).containsExactly("saved", "last");
  }

  @Test
  void wayBackOfRelease06IsJudgedByThePositionInTheStore(TestCluster cluster) throws Exception {
    backUp(cluster, Layout.PLAIN);
    server.complete(Order.Task.PREPARE_RESTORE, order(TestRepository.now()));
    server.insert("last");
    String segment = server.value("select pg_walfile_name(pg_current_wal_lsn())");
    server.stop();
    cluster.put(Key.POSITION.path(), server.poll().data().wal().end().encode());
    server.complete(new Job.Convert(TestServer.ORDER));
    Files.delete(new Staging(server.host()).file("promised"));
    Path last = repository.archived(segment + "-").get(0);
    Path hidden = Files.move(last, cluster.shared("hidden").resolve(segment));

    server.complete(new Job.Revert());
    assertThat(server.data().whyNotRecovered()).contains("lacks commits");

    Files.move(hidden, last);
    Files.writeString(server.data().beside(Sibling.INCOMPLETE), "version=1 in-place=true\n");
    server.complete(new Job.Revert());
    assertThat(server.rowsIn(server.data().path())).containsExactly("saved", "last");
  }

  @Test
  void tablespacesDatedInTheFutureNeedATouchAndABackup(TestCluster cluster) throws Exception {
    backUp(cluster, Layout.PLAIN);
    Path links = server.data().file("pg_tblspc");
    String[] order = repository.inPlace(/* alone= */ false, "leader=" + server.name());
    Files.setLastModifiedTime(links, FileTime.from(Instant.now().plusSeconds(86_400)));
    assertThat(server.complete(Order.Task.CHECK_RESTORE, order).warnings())
        .anyMatch(each -> each.contains("touch it"));

    Files.setLastModifiedTime(links, FileTime.from(Instant.now()));
    repository.backUp();
    assertThat(server.complete(Order.Task.CHECK_RESTORE, order).facts())
        .containsEntry("archived", "true");
  }

  @Test
  void wayBackThatLacksCommitsIsKeptButNotStarted(TestCluster cluster) throws Exception {
    backUp(cluster, Layout.LINKED);
    server.complete(Order.Task.PREPARE_RESTORE, order(TestRepository.now()));
    server.insert("archived");
    repository.archiveWal();
    server.insert("last");
    String segment = server.value("select pg_walfile_name(pg_current_wal_lsn())");
    server.stop();
    server.complete(new Job.Convert(TestServer.ORDER));
    Path last = repository.archived(segment + "-").get(0);
    Path hidden = Files.move(last, cluster.shared("hidden").resolve(segment));

    server.complete(new Job.Revert());

    new Staging(server.host()).discard();

    assertThat(server.data().file("global/pg_control")).doesNotExist();
    assertThat(server.data().kept()).hasSize(1);
    Path kept = server.data().kept().get(0);
    assertThat(kept.resolve("standby.signal")).exists();
    assertThat(server.poll().notes().warnings())
        .filteredOn(warning -> warning.code() == ProblemCode.RESTORE_NOT_UNDONE)
        .singleElement()
        .asString()
        .contains("lacks commits", kept.toString());

    Files.move(hidden, last);
    server.complete(
        Order.Task.PREPARE_RESTORE, repository.argument(), "in-place=true", "reserved=3");
    server.complete(new Job.Convert(TestServer.ORDER));
    server.complete(new Job.Install());
    server.resume();
    new Staging(server.host()).discard();
    assertThat(server.rows()).containsExactly("saved", "archived", "last");
    assertThat(server.warnings()).doesNotContain(ProblemCode.RESTORE_NOT_UNDONE);
    assertThat(server.rowsIn(kept)).containsExactly("saved", "archived");
  }
}
