package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Site;
import org.rale.agentkeys.SiteState;
import org.rale.pg.host.Disk;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Server;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestRepository;
import org.rale.pg.supervisor.TestServer;

/** One cluster stands for both sites, which take turns in its store. */
@JobTests
@Tag("release")
class SiteBackupJobIT {
  private static final Site FIRST = SiteBackupsTest.site("first", 1);
  private static final Site SECOND = SiteBackupsTest.site("second", 1);

  @Test
  void eachPromotionOfASiteIsFollowedByAFullBackupInItsOwnRepository(TestCluster cluster)
      throws Exception {
    TestRepository first = TestRepository.create(cluster, Layout.PLAIN);
    first.backUp();
    BackupPolicy own =
        new BackupPolicy(
            BackupPolicy.Location.DIRECTORY, cluster.shared("second").toString(), "main", null, 2);
    TestRepository second = new TestRepository(own, standby(cluster, first.primary(), own));

    cluster.put(Key.SITE.path(), SECOND.become(SiteState.Role.FOLLOWING, FIRST.state()).encode());
    assertThat(second.primary().refusal(Order.Task.CHECK_REPOSITORY, first.argument()))
        .contains("at the other site");
    assertThat(second.primary().refusal(Order.Task.TAKE_BACKUP, second.argument()))
        .contains("this site follows");
    second.primary().complete(Order.Task.CHECK_REPOSITORY, second.argument());
    assertThat(Path.of(own.path())).isEmptyDirectory();

    takeOver(cluster, SECOND, first, second, 2);
    assertThat(second.backups()).map(Catalog.Backup::type).containsExactly("full");

    TestRepository again =
        new TestRepository(first.policy(), standby(cluster, second.primary(), first.policy()));
    cluster.put(Key.LAST_BACKUP.path(), "1");
    takeOver(cluster, FIRST, second, again, 3);
    assertThat(again.backups()).map(Catalog.Backup::type).containsExactly("full", "full");

    // A repository that is no longer mounted must not be replaced by a new one.
    Disk.delete(Path.of(first.policy().path()));
    assertThat(look(cluster, again)).containsExactly(ProblemCode.BACKUP_FAILED);
    assertThat(Path.of(first.policy().path())).doesNotExist();
  }

  @Test
  void backupsOfADrillDisplaceNoRealOneAndExpireWithIt(TestCluster cluster) throws Exception {
    TestRepository first = TestRepository.create(cluster, Layout.PLAIN);
    String real = first.backUp();
    first.archiveWal();
    TestServer production = cluster.standbyOf(first.primary());
    production.configure("archive_command = 'true'");
    production.sql("select pg_reload_conf()");
    production.await(
        "it archives nothing", () -> production.value("show archive_command").equals("true"));
    production.catchUp(first.primary());
    first.primary().stop();
    production.promote(2);
    TestRepository drill =
        new TestRepository(first.policy(), standby(cluster, production, first.policy()));
    TestRepository again =
        new TestRepository(first.policy(), standby(cluster, production, first.policy()));
    drill.primary().catchUp(production);
    drill.primary().stop();
    production.insert("real");
    again.primary().catchUp(production);
    production.stop();

    SiteState other = new SiteState(SiteState.Role.WRITING, 2);
    cluster.put(Key.OTHER_SITE.path(), new OtherSite(other, Map.of()).encode());
    cluster.put(Key.SITE.path(), FIRST.become(SiteState.Role.WRITING, other).encode());
    drill.primary().poll(new Command.Start(null, ""));
    drill
        .primary()
        .await(
            "it is a standby",
            () ->
                drill.primary().poll().server() instanceof Server.Standby standby && standby.hot());
    drill.primary().promote(3);
    List<String> givenUp = List.of(backUpInFull(drill), backUpInFull(drill));
    assertThat(labels(drill)).containsExactly(real, givenUp.get(0), givenUp.get(1));
    drill.primary().stop();

    other = new SiteState(SiteState.Role.FOLLOWING, 4);
    cluster.put(Key.OTHER_SITE.path(), new OtherSite(other, Map.of()).encode());
    cluster.put(Key.SITE.path(), FIRST.become(SiteState.Role.WRITING, other).encode());
    again.primary().promote(5);
    String next = backUpInFull(again);
    assertThat(labels(again)).containsExactly(real, givenUp.get(0), givenUp.get(1), next);

    String last = backUpInFull(again);
    assertThat(labels(again)).containsExactly(next, last);
  }

  private static String backUpInFull(TestRepository repository) {
    return repository
        .primary()
        .complete(Order.Task.TAKE_BACKUP, repository.argument(), "full=true")
        .text("backup");
  }

  private static List<String> labels(TestRepository repository) throws Exception {
    return repository.backups().stream().map(Catalog.Backup::label).toList();
  }

  private static TestServer standby(TestCluster cluster, TestServer primary, BackupPolicy policy)
      throws Exception {
    TestServer standby = cluster.standbyOf(primary);
    standby.configure("archive_command = '%s'".formatted(policy.archiveCommand()));
    standby.sql("select pg_reload_conf()");
    standby.await(
        "it has its own command",
        () -> standby.value("show archive_command").contains(policy.path()));
    return standby;
  }

  private static void takeOver(
      TestCluster cluster, Site site, TestRepository from, TestRepository to, long timeline)
      throws Exception {
    from.archiveWal();
    to.primary().catchUp(from.primary());
    from.primary().stop();
    cluster.put(Key.SITE.path(), site.encode());
    to.primary().promote(timeline);

    assertThat(look(cluster, to)).isEmpty();
    to.archiveWal();
    assertThat(look(cluster, to)).isEmpty();
    to.primary().complete(Order.Task.VERIFY_BACKUP, to.argument());
  }

  private static List<ProblemCode> look(TestCluster cluster, TestRepository repository) {
    BackupTimer timer = new BackupTimer(repository.primary().host(), Runnable::run);
    timer.step(repository.policy(), cluster.state());
    return timer.step(repository.policy(), cluster.state()).stream().map(Problem::code).toList();
  }
}
