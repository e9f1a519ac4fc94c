package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.Position;
import org.rale.pg.host.Disk;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Server;
import org.rale.pg.server.data.Staging;
import org.rale.pg.supervisor.Initdb;
import org.rale.pg.supervisor.Installation;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestRepository;
import org.rale.pg.supervisor.TestServer;

@JobTests
final class RestoreJobIT {
  private TestRepository repository;
  private TestServer primary;

  private void backUp(TestCluster cluster, Layout layout) throws Exception {
    repository = TestRepository.create(cluster, layout);
    primary = repository.primary();
    primary.insert("saved");
    repository.backUp();
  }

  @Test
  void restoreStopsAtItsTargetAndKeepsThePreviousDatabase(TestCluster cluster) throws Exception {
    backUp(cluster, Layout.LINKED);
    primary.insert("wanted");
    String target = TestRepository.now();
    primary.insert("mistake");
    assertThat(
            primary.refusal(
                Order.Task.PREPARE_RESTORE, repository.argument(), "micros=noon", "reserved=4"))
        .contains("invalid value for micros");
    primary.configure("work_mem = 5MB");
    primary.sql("alter system set temp_buffers = '9MB'");
    Path notes = Files.writeString(primary.data().file("notes"), "mine");

    primary.complete(Order.Task.PREPARE_RESTORE, repository.argument(), target, "reserved=4");
    primary.insert("meanwhile");
    primary.cutOver();

    assertThat(primary.rows()).containsExactly("saved", "wanted");
    assertThat(primary.poll().data().wal().end().timeline()).isEqualTo(4);
    assertThat(primary.value("show work_mem")).isEqualTo("5MB");
    assertThat(primary.value("show temp_buffers")).isEqualTo("9MB");
    assertThat(notes).hasContent("mine");
    assertThat(primary.data().file("pg_wal")).isSymbolicLink();
    assertThat(primary.data().kept()).hasSize(1);
    Path kept = primary.data().kept().get(0);
    assertThat(kept.resolve("standby.signal")).exists();
    assertThat(primary.rowsIn(kept)).containsExactly("saved", "wanted", "mistake", "meanwhile");
  }

  @Test
  void secondRestoreReachesATimeThatTheFirstHasAbandoned(TestCluster cluster) throws Exception {
    backUp(cluster, Layout.PLAIN);
    String early = TestRepository.now();
    primary.insert("abandoned");
    String late = TestRepository.now();
    primary.complete(Order.Task.PREPARE_RESTORE, repository.argument(), early, "reserved=2");
    primary.cutOver();
    primary.insert("second life");
    primary.sql("select pg_create_physical_replication_slot('barman')");
    assertThat(primary.complete(Order.Task.CHECK_RESTORE, repository.argument()).facts())
        .containsEntry("timeline", "2")
        .containsEntry("highest", "2")
        .containsEntry("slots", "barman");
    assertThat(
            primary.refusal(Order.Task.PREPARE_RESTORE, repository.argument(), late, "reserved=2"))
        .contains("has begun a timeline");

    primary.complete(Order.Task.PREPARE_RESTORE, repository.argument(), late, "reserved=3");
    primary.cutOver();

    assertThat(primary.rows()).containsExactly("saved", "abandoned");
  }

  @Test
  void standbyDoesNotStreamPastARestoreToBeforeAPromotion(TestCluster cluster) throws Exception {
    backUp(cluster, Layout.PLAIN);
    primary.configure("wal_keep_size = 256MB");
    TestServer standby = cluster.standbyOf(primary);
    standby.stop();
    primary.insert("wanted");
    String target = TestRepository.now();
    primary.insert("mistake");
    primary.switchWal();
    primary.stop();
    primary.poll(new Command.Start(null, ""));
    primary.await("it is in recovery", () -> primary.poll().server() instanceof Server.Standby);
    primary.promote(2);
    primary.insert("later");
    primary.complete(Order.Task.PREPARE_RESTORE, repository.argument(), target, "reserved=3");
    primary.cutOver();
    primary.insert("new");
    primary.switchWal();

    standby.poll(new Command.Start(primary.address(), ""));
    standby.await(
        "the primary has sent all that it can",
        () ->
            Disk.read(standby.host().state("postgresql.log")).contains("already been removed")
                || standby.rows().size() > 1);

    assertThat(standby.rows()).containsExactly("saved");
    assertThat(standby.inspect(primary).streamable())
        .as("the agent must not skip the archive")
        .isGreaterThan(standby.poll().data().wal().end().lsn());
    standby.stop();
    repository.introduceTo(standby);
    standby.follow(primary);
    assertThat(standby.rows()).containsExactly("saved", "wanted", "new");
  }

  @Test
  void replayDoesNotTouchATablespaceOfTheRunningServer(TestCluster cluster) throws Exception {
    backUp(cluster, Layout.PLAIN);
    primary.addTablespace(primary.disk().resolve("space"));
    String target = TestRepository.now();
    primary.insert("later");
    primary.sql("checkpoint");

    Order.Reply reply =
        primary.run(Order.Task.PREPARE_RESTORE, repository.argument(), target, "reserved=2");
    new Staging(primary.host()).discard();

    primary.stop();
    assertThat(primary.rowsIn(primary.data().path())).containsExactly("saved", "later");
    assertThat(reply.message()).contains("a backup after any CREATE TABLESPACE");
  }

  @Test
  void p14OnlyThePreparedCutoverConvertsAndItsCancellationKeepsEveryRow(TestCluster cluster)
      throws Exception {
    backUp(cluster, Layout.LINKED);
    primary.complete(Order.Task.PREPARE_RESTORE, repository.argument(), "reserved=2");
    primary.insert("later");
    primary.stop();
    assertThat(primary.run(new Job.Convert("other"))).isInstanceOf(Job.Result.Refused.class);
    primary.complete(new Job.Convert(TestServer.ORDER));
    assertThat(primary.refusal(Order.Task.VERIFY_BACKUP, repository.argument()))
        .contains("has not concluded");
    assertThat(primary.poll().server()).isEqualTo(new Server.Undecided(TestServer.ORDER));

    primary.complete(new Job.Revert());
    new Staging(primary.host()).discard();

    assertThat(repository.archived("00000002")).isEmpty();
    primary.resume();
    assertThat(primary.rows()).containsExactly("saved", "later");
  }

  @Test
  void newClusterGetsAllArchivedRowsAndDoesNotArchiveToTheirRepository(TestCluster cluster)
      throws Exception {
    backUp(cluster, Layout.PLAIN);
    primary.insert("archived");
    repository.archiveWal();
    String beyond = TestRepository.now();
    primary.kill();
    TestServer spare = cluster.add(Installation.CURRENT);
    spare.complete(new Job.Initdb());
    spare.resume();

    String nearest = spare.refusal(Order.Task.CHECK_RESTORE, repository.argument(), beyond);
    Instant last = Instant.parse(nearest.replaceAll(".*--to '(.*) (.*) UTC'.*", "$1T$2Z"));
    String target = "micros=" + ChronoUnit.MICROS.between(Instant.EPOCH, last);
    assertThat(
            spare
                .complete(Order.Task.PREPARE_RESTORE, repository.argument(), target, "reserved=2")
                .facts())
        .containsEntry("last-commit", last.toString());
    spare.cutOver();

    assertThat(spare.rows()).containsExactly("saved", "archived");
    assertThat(spare.value("show archive_mode")).isEqualTo("off");
    assertThat(spare.value("show max_connections")).as("a setting of the backup").isEqualTo("20");
  }

  @Test
  void onlyTheClusterThatArchivesToTheRepositoryKeepsItsSubscriptionsEnabled(TestCluster cluster)
      throws Exception {
    backUp(cluster, Layout.PLAIN);
    for (String name : List.of("feed", "idle")) {
      primary.sql(
          "create subscription %s connection 'host=%s' publication feed with (connect = false)"
              .formatted(name, cluster.shared("publisher")));
    }
    primary.sql("alter subscription feed enable");
    repository.archiveWal();
    String enabled = "select subname from pg_subscription where subenabled";
    TestServer copy = cluster.another().add(Installation.CURRENT);
    copy.complete(new Job.Initdb());
    copy.resume();

    // The second time, the copy has the original's system identifier.
    for (String timeline : List.of("reserved=2", "reserved=3")) {
      Order.Reply reply =
          copy.complete(Order.Task.PREPARE_RESTORE, repository.argument(), timeline);
      copy.cutOver();
      assertThat(copy.sql(enabled)).isEmpty();
      assertThat(reply.warnings())
          .filteredOn(warning -> warning.contains("subscription"))
          .singleElement()
          .asString()
          .contains("\"feed\" in the database \"postgres\" is disabled");
    }
    copy.sql("alter subscription feed enable");
    assertThat(copy.sql(enabled)).containsExactly("feed");

    primary.complete(Order.Task.PREPARE_RESTORE, repository.argument(), "reserved=2");
    primary.cutOver();
    assertThat(primary.sql(enabled)).containsExactly("feed");
  }

  @Test
  void droppedDatabaseReturnsAndOnlyOneThatDoesNotOpenPreventsARestore(TestCluster cluster)
      throws Exception {
    backUp(cluster, Layout.PLAIN);
    String name = "\"host=x 'y' é\"";
    primary.sql("create database " + name);
    primary.sql("alter database " + name + " set session_preload_libraries = 'missing'");
    primary.sql("update pg_database set datconnlimit = -2 where datname = 'template1'");
    String target = TestRepository.now();
    primary.sql("drop database " + name);

    Order.Reply reply =
        primary.complete(Order.Task.PREPARE_RESTORE, repository.argument(), target, "reserved=2");
    primary.cutOver();
    assertThat(reply.warnings()).singleElement().asString().contains("\"template1\" is invalid");
    assertThat(primary.sql("select datconnlimit from pg_database where datname ~ '^host'"))
        .containsExactly("-1");

    primary.sql("update pg_database set datcollate = 'xx_XX' where datname ~ '^host'");
    assertThat(primary.refusal(Order.Task.PREPARE_RESTORE, repository.argument(), "reserved=3"))
        .contains("could not open the database " + name);
    assertThat(
            primary
                .complete(
                    Order.Task.PREPARE_RESTORE, repository.argument(), "reserved=3", "force=true")
                .warnings())
        .anyMatch(warning -> warning.startsWith("could not open"));
  }

  @Test
  void earlierBackupReachesTheSamePointAfterAQuietNight(TestCluster cluster) throws Exception {
    cluster.use(new Initdb(2, /* checksums= */ false, (1L << 32) - (2 << 20)));
    backUp(cluster, Layout.PLAIN);
    assertThat(repository.backups().get(0).segmentSize()).as("what the names tell").isEmpty();
    primary.insert("evening");
    repository.archiveWal();
    TestServer spare = cluster.another().add(Installation.CURRENT);
    spare.complete(new Job.Initdb());
    assertThat(
            spare.complete(Order.Task.CHECK_RESTORE, repository.argument(), "leader=pg1").facts())
        .containsKey("last-archived");
    Disk.delete(
        Path.of(repository.policy().path(), "backup/main", repository.backUp(), "pg_data/global"));
    Catalog.Backup damaged = repository.backups().get(1);
    String target = "micros=" + ChronoUnit.MICROS.between(Instant.EPOCH, damaged.ended());

    Order.Reply reply =
        spare.complete(
            Order.Task.PREPARE_RESTORE, repository.argument(), target, "leader=pg1", "reserved=2");

    assertThat(spare.rowsIn(new Staging(spare.host()).database()))
        .containsExactly("saved", "evening");
    assertThat(reply.facts())
        .containsEntry("backup", repository.backups().get(0).label())
        .containsEntry("lsn", Position.format(damaged.end().lsn()));
  }

  @Test
  void passwordsThatWereChangedAfterTheTargetAreNamed(TestCluster cluster) throws Exception {
    backUp(cluster, Layout.PLAIN);
    setPasswords("former", "former");
    String[] order = {repository.argument(), TestRepository.now(), "reserved=2", "force=true"};
    Files.writeString(primary.data().file("pg_hba.conf"), "local all all scram-sha-256\n");

    setPasswords("present", "present");
    assertThat(primary.refusal(Order.Task.PREPARE_RESTORE, order))
        .contains("postgres has the password that it had at the target", "passfile");
    setPasswords("former", "present");
    assertThat(primary.complete(Order.Task.PREPARE_RESTORE, order).warnings())
        .singleElement()
        .asString()
        .contains("\\password replicator");
    setPasswords("former", "former");
    assertThat(primary.complete(Order.Task.PREPARE_RESTORE, order).warnings()).isEmpty();
  }

  private void setPasswords(String superuser, String replicator) throws Exception {
    primary.sql(
        "alter role postgres password '%s'; alter role replicator password '%s'"
            .formatted(superuser, replicator));
    Files.writeString(
        primary.host().settings().passfile(),
        "*:*:*:postgres:%s\n*:*:*:replicator:%s\n".formatted(superuser, replicator));
  }

  @Test
  void backupOfOneRepositoryIsRecoveredWithWalOfAnother(TestCluster cluster) throws Exception {
    backUp(cluster, Layout.PLAIN);
    primary.insert("archived");
    Path segment = repository.archiveWal();
    repository.archiveWal();
    primary.stop();
    Path first = Path.of(repository.policy().path());
    Path second = cluster.shared("second");
    Disk.copyInto(first.resolve("archive"), second);
    Disk.copyInto(first.resolve("backup"), second);
    Files.delete(second.resolve(first.relativize(segment)));
    Path file =
        Files.writeString(
            second.resolveSibling("pgbackrest.conf"),
            "[global]\nlog-level-file=off\nrepo1-path=%s\nrepo2-path=%s\nrepo3-path=%s\n"
                .formatted(cluster.shared("lost"), second, first));
    var policy =
        new BackupPolicy(BackupPolicy.Location.CONFIGURATION, file.toString(), "main", null, 0);

    primary.complete(Order.Task.PREPARE_RESTORE, "policy=" + policy.encode(), "reserved=2");

    assertThat(primary.rowsIn(new Staging(primary.host()).database()))
        .containsExactly("saved", "archived");
  }
}
