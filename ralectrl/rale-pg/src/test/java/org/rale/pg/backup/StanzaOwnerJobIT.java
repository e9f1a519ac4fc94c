package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.Order;
import org.rale.pg.host.Disk;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Server;
import org.rale.pg.supervisor.Installation;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestRepository;
import org.rale.pg.supervisor.TestServer;

/** Which cluster may use a stanza, after restores of the original and of copies. */
@JobTests
final class StanzaOwnerJobIT {
  private TestRepository repository;
  private TestServer original;
  private BackupPolicy main;

  @BeforeEach
  void backUp(TestCluster cluster) throws Exception {
    repository = TestRepository.create(cluster, Layout.PLAIN);
    original = repository.primary();
    main = repository.policy();
    repository.backUp();
  }

  @Test
  void b03CopyIsAskedAboutItsOriginalHoweverIdleThatIs(TestCluster cluster) throws Exception {
    String target = TestRepository.now();
    original.insert("after the target");
    promote(original, 2);
    repository.archiveWal();
    TestServer copy = bareMachine(cluster);
    copy.complete(Order.Task.PREPARE_RESTORE, repository.argument(), target, "reserved=3");
    copy.cutOver();
    assertThat(check(copy, main)).containsEntry("idle", "true").containsKey("original");

    // It now has the original's system identifier, and still is another cluster.
    restore(copy, 4);
    assertThat(check(copy, main)).containsKey("original");

    // So it is after it has lost its files, and must take the backup's settings.
    copy.stop();
    Disk.delete(copy.data().path());
    copy.complete(Order.Task.PREPARE_RESTORE, repository.argument(), "source=named", "reserved=5");
    copy.complete(new Job.Convert(TestServer.ORDER));
    copy.complete(new Job.Install());
    copy.resume();
    assertThat(copy.value("show archive_mode")).isEqualTo("off");
    promote(copy, 6);
    assertThat(check(copy, main)).containsKey("original");

    original.insert("after the restore");
    repository.archiveWal();
    assertThat(check(copy, main)).containsEntry("idle", "false");
    assertThat(check(copy, main).get("original")).startsWith("timeline 2 ");

    promote(original, 5);
    repository.archiveWal();
    assertThat(copy.refusal(Order.Task.CHECK_REPOSITORY, repository.argument()))
        .contains("begun timeline 5", "unused --stanza");
  }

  @Test
  void b03ClusterKeepsItsStanzaThroughItsOwnRestores() throws Exception {
    original.configure("archive_command = 'true'");
    assertThat(check(original, main)).doesNotContainKey("original");

    // The stanza learns nothing of these.
    restore(original, 2);
    restore(original, 3);

    assertThat(check(original, main)).doesNotContainKey("original");
  }

  @Test
  void b03CopyHasItsOwnStanzaAndARestoreMustThenChoose(TestCluster cluster) throws Exception {
    TestServer copy = bareMachine(cluster);
    String guess = "source=guessed";
    copy.complete(Order.Task.CHECK_RESTORE, repository.argument(), guess);
    restore(copy, 2);
    TestRepository own = new TestRepository(main.withStanza("copy"), copy);
    Path file = cluster.shared("etc").resolve("pgbackrest.conf");
    String configured = "policy=version=1 location=configuration stanza=copy path=" + file;
    String section = "repo1-path=" + main.path() + "\n";
    Files.writeString(file, "[main]\n" + section);
    assertThat(copy.refusal(Order.Task.CHECK_REPOSITORY, configured)).contains("section [copy]");
    Files.writeString(file, "[main]\n" + section + "[copy]\n" + section);
    copy.complete(Order.Task.CHECK_REPOSITORY, configured);
    copy.complete(Order.Task.CREATE_STANZA, own.argument());
    assertThat(check(copy, own.policy())).doesNotContainKey("original");

    copy.configure(
        "archive_mode = on", "archive_command = '%s'".formatted(own.policy().archiveCommand()));
    promote(copy, 3);
    copy.insert("of the copy");
    own.backUp();
    copy.configure("archive_mode = off");

    assertThat(check(copy, own.policy())).doesNotContainKey("original");
    assertThat(check(copy, main)).containsKey("original");
    assertThat(original.refusal(Order.Task.CHECK_REPOSITORY, own.argument()))
        .contains("another cluster");
    for (String policy : new String[] {repository.argument(), configured}) {
      assertThat(copy.refusal(Order.Task.CHECK_RESTORE, policy, guess))
          .contains("several stanzas", "copy (last commit at 2", "main (", "--stanza");
    }
    String missing = "policy=" + main.withStanza("other").encode();
    assertThat(copy.refusal(Order.Task.CHECK_RESTORE, missing, guess))
        .contains("no backup in the stanza other, but has some in copy");
    copy.complete(Order.Task.CHECK_RESTORE, own.argument());
  }

  private static TestServer bareMachine(TestCluster cluster) throws Exception {
    TestServer server = cluster.another().add(Installation.CURRENT);
    server.complete(new Job.Initdb());
    server.resume();
    return server;
  }

  private void restore(TestServer server, long timeline) throws Exception {
    server.complete(Order.Task.PREPARE_RESTORE, repository.argument(), "reserved=" + timeline);
    server.cutOver();
  }

  private static void promote(TestServer server, long timeline) throws Exception {
    server.stop();
    server.poll(new Command.Start(null, ""));
    server.await("it is in recovery", () -> server.poll().server() instanceof Server.Standby);
    server.promote(timeline);
  }

  private static Map<String, String> check(TestServer server, BackupPolicy policy) {
    return server.complete(Order.Task.CHECK_REPOSITORY, "policy=" + policy.encode()).facts();
  }
}
