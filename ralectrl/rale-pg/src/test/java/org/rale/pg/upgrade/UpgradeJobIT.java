package org.rale.pg.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Order;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Runner;
import org.rale.pg.rules.model.Job;
import org.rale.pg.server.configuration.SecretCipher;
import org.rale.pg.server.data.Staging;
import org.rale.pg.supervisor.Installation;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestRepository;
import org.rale.pg.supervisor.TestServer;

@JobTests
final class UpgradeJobIT {
  private final String to = "to=" + Installation.CURRENT.programs();

  @Test
  void upgradeKeepsRowsSettingsSecretsAndBackupsAndTheStandbyKeepsTheOldVersion(TestCluster cluster)
      throws Exception {
    TestRepository repository = TestRepository.create(cluster, Installation.OLDER, Layout.LINKED);
    TestServer primary = repository.primary();
    primary.insert("old");
    primary.sql("alter system set work_mem = '5MB'");
    TestServer standby = cluster.standbyOf(primary);
    standby.configure("temp_buffers = 9MB");
    String formerSystem = cluster.state().system();
    String key = secretKey(primary);
    Files.setPosixFilePermissions(
        primary.data().path(), PosixFilePermissions.fromString("rwxr-x---"));

    primary.complete(Order.Task.PREPARE_UPGRADE, to, repository.argument());
    standby.complete(Order.Task.PREPARE_UPGRADE, to, repository.argument());
    assertThat(new Staging(standby.host()).plan().inPlace()).isFalse();
    standby.stop();
    primary.cutOver();
    commit(cluster, primary, formerSystem);
    primary.complete(Order.Task.FINISH_UPGRADE, repository.argument());
    assertThat(primary.value("show data_directory_mode")).isEqualTo("0750");
    primary.insert("new");

    assertThat(primary.host().settings().programs()).isEqualTo(Installation.CURRENT.programs());
    assertThat(primary.value("show work_mem")).isEqualTo("5MB");
    assertThat(secretKey(primary)).isEqualTo(key);
    assertThat(repository.backups())
        .extracting(each -> each.database().version())
        .containsExactly(primary.data().version());
    assertThat(standby.poll().reinit()).isTrue();
    standby.complete(standby.cloneOf(primary, /* keep= */ true));
    standby.follow(primary);
    assertThat(standby.rows()).containsExactly("old", "new");
    assertThat(standby.value("show temp_buffers")).isEqualTo("9MB");
    assertThat(standby.rowsIn(standby.data().kept().get(0))).containsExactly("old");

    standby.stop();
    assertThat(standby.keptWarnings()).singleElement().asString().contains("before the upgrade");
    // Going back leaves the later version as kept data, here beside that of an earlier failover.
    Files.writeString(standby.data().kept().get(0).resolve("PG_VERSION"), "99");
    Path diverged = Files.createDirectory(standby.disk().resolve("data.kept-20200101-000000"));
    Files.writeString(diverged.resolve("PG_VERSION"), "13");
    assertThat(standby.keptWarnings()).hasSize(2).allMatch(text -> text.contains("primary lacks"));
  }

  @Test
  void wayBackOutlastsAnUpgradeInPlaceThatKeepsOneBackup(TestCluster cluster) throws Exception {
    TestRepository created = TestRepository.create(cluster, Installation.OLDER, Layout.PLAIN);
    TestServer primary = created.primary();
    TestRepository repository = new TestRepository(created.policy().withKeep(1), primary);
    String formerSystem = cluster.state().system();
    String formerVersion = primary.data().version();

    primary.complete(Order.Task.PREPARE_UPGRADE, to, repository.argument(), "in-place=true");
    Path wal = repository.archiveWal();
    primary.cutOver();
    commit(cluster, primary, formerSystem);
    primary.complete(Order.Task.FINISH_UPGRADE, repository.argument());

    assertThat(repository.backups())
        .extracting(each -> each.database().version())
        .containsExactly(formerVersion, primary.data().version());
    assertThat(wal).exists();

    primary.complete(Order.Task.TAKE_BACKUP, repository.argument(), "full=true");
    assertThat(repository.backups()).hasSize(1);
    assertThat(wal).doesNotExist();
  }

  @Test
  void p14FailureAfterLinkingBringsTheOldVersionBack(TestCluster cluster) throws Exception {
    TestServer primary = cluster.primary(Installation.OLDER, Layout.LINKED);
    primary.insert("old");
    primary.complete(Order.Task.PREPARE_UPGRADE, to);
    primary.stop();
    primary.data().autoConf().manage(Map.of("max_slot_wal_keep_size", "1GB"));
    // pg_upgrade has rules of its own, so only the start after it fails.
    Path rules = primary.data().file("pg_hba.conf");
    String working = Files.readString(rules);
    Files.writeString(rules, "local all all reject\n");
    assertThat(primary.run(new Job.Convert(TestServer.ORDER)).problem())
        .contains("pg_hba.conf rejects");
    assertThat(primary.data().file("global/pg_control")).doesNotExist();
    assertThat(primary.data().autoConf().get("max_slot_wal_keep_size")).isNull();
    Files.writeString(rules, working);

    primary.complete(new Job.Revert());
    new Staging(primary.host()).discard();

    assertThat(primary.data().file("standby.signal")).exists();
    primary.resume();
    assertThat(primary.rows()).containsExactly("old");
    assertThat(Disk.list(primary.disk().resolve("space"))).hasSize(1);
  }

  @Test
  void rehearsalWarnsOfLostSlotsAndSharedPlacesAndLeavesNothingBehind(TestCluster cluster)
      throws Exception {
    TestServer primary = cluster.primary(Installation.OLDER, Layout.PLAIN);
    primary.insert("old");
    primary.sql("select pg_create_physical_replication_slot('client')");
    primary.addTablespace(primary.disk().resolve("pg" + primary.data().version()));
    primary.configure("archive_mode = on", "archive_command = 'cp %p ../archive/%f'");
    cluster.put(Key.TIMELINE.path(), "2");

    Order.Reply reply = primary.complete(Order.Task.CHECK_UPGRADE, to, "policy=");

    assertThat(reply.warnings())
        .satisfiesExactly(
            first -> assertThat(first).contains("the old one's WAL archive"),
            second -> assertThat(second).contains("named after the old version"),
            third ->
                assertThat(third)
                    .isEqualTo("pg_upgrade does not keep the replication slot client"));
    assertThat(reply.text("overwrites")).isEqualTo("true");
    assertThat(reply.number("seconds")).isPositive();
    assertThat(primary.disk().resolve("data.staging")).doesNotExist();
    assertThat(primary.rows()).containsExactly("old");
  }

  @Test
  void tablespaceThatWouldBeDeletedWithTheOldDirectoryIsRefused(TestCluster cluster)
      throws Exception {
    TestServer primary = cluster.primary(Installation.OLDER, Layout.LINKED_INSIDE);

    assertThat(primary.refusal(Order.Task.PREPARE_UPGRADE, to))
        .contains("lies inside the data directory");
  }

  @Test
  void upgradeThatWouldDeleteOtherFilesIsRefused(TestCluster cluster) throws Exception {
    TestServer primary = cluster.primary(Installation.OLDER, Layout.LINKED);
    int version = primary.host().withPrograms(Installation.CURRENT.programs()).version();
    Path foreign = Files.createDirectory(primary.disk().resolve("space/PG_" + version + "_1"));

    assertThat(primary.refusal(Order.Task.PREPARE_UPGRADE, to))
        .contains(foreign + " is in the way");
    assertThat(primary.refusal(Order.Task.PREPARE_UPGRADE, "to=" + Installation.OLDER.programs()))
        .contains("is not later");
    new Staging(primary.host()).discard();

    assertThat(foreign).exists();
    assertThat(primary.rows()).isEmpty();

    primary.stop();
    Path data = primary.data().path();
    Files.createSymbolicLink(data, Files.move(data, primary.disk().resolve("real")));
    assertThat(primary.refusal(Order.Task.PREPARE_UPGRADE, to)).contains("is a link");
  }

  private static void commit(TestCluster cluster, TestServer primary, String formerSystem) {
    cluster.put(
        new Cutover(
            TestServer.ORDER,
            Cutover.Kind.UPGRADE,
            Cutover.Phase.COMMITTED,
            primary.name(),
            formerSystem,
            "",
            false,
            Cutover.Method.BESIDE,
            ""));
  }

  private static String secretKey(TestServer server) throws Exception {
    return SecretCipher.read(server.host(), new Runner(server.host())).export();
  }
}
