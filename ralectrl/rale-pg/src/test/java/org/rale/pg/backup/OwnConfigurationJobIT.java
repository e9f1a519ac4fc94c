package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Runner;
import org.rale.pg.server.session.Tools;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestRepository;
import org.rale.pg.supervisor.TestServer;

/** Backups with a pgbackrest.conf of the administrator's. */
@JobTests
final class OwnConfigurationJobIT {
  @Test
  void retentionIsThatOfABackupAndEveryRepositoryIsWatched(TestCluster cluster) throws Exception {
    Path other = cluster.shared("other");
    TestRepository repository =
        TestRepository.configured(
            cluster,
            "repo1-path=" + cluster.shared("first"),
            "repo3-path=" + other,
            "repo1-retention-full=1",
            "repo3-retention-full=1",
            "[global:expire]",
            "repo1-retention-diff=1",
            "[global:backup]",
            "repo1-retention-full=30",
            "repo1-retention-full-type=time");
    TestServer primary = repository.primary();
    assertThat(plan(repository)).contains("last 30 days");
    repository.backUp();
    repository.backUp();
    primary.complete(Order.Task.TAKE_BACKUP, repository.argument(), "full=true");
    assertThat(repository.backups()).hasSize(3);
    List<Catalog.Backup> before = repository.backups();
    Files.writeString(
        Path.of(repository.policy().path()),
        "expire-auto=n\nrepo1-retention-diff=1\n",
        StandardOpenOption.APPEND);
    assertThat(plan(repository)).startsWith("Delete no backup");
    repository.backUp();
    assertThat(repository.backups()).containsAll(before);

    Problem none = look(cluster, repository).get(0);
    assertThat(none.message()).startsWith("repo3: there is no backup");
    String command = none.hint().substring(none.hint().indexOf("pgbackrest")) + " --start-fast";
    tools(primary).require(List.of("sh", "-c", command));
    assertThat(look(cluster, repository)).isEmpty();

    // The other repository is the administrator's, although it has more than its retention.
    tools(primary).require(List.of("sh", "-c", command + " --type=full"));
    primary.complete(Order.Task.EXPIRE_BACKUPS, repository.argument());
    assertThat(Repository.of(tools(primary), repository.policy()).numbered(3).catalog().backups())
        .hasSize(2);

    Disk.delete(other);
    assertThat(look(cluster, repository))
        .extracting(Problem::code)
        .containsExactly(ProblemCode.BACKUP_FAILED);
    assertThat(new ArchiveCheck(primary.host()).run().orElseThrow().message()).contains("repo3");

    for (String typo : List.of("repo1-cipher-pass: s3cr3t", "repo1-cipher-type=s3cr3t")) {
      Files.writeString(
          Path.of(repository.policy().path()),
          "[global]\nrepo1-path=" + other + "\n" + typo + "\n");
      assertThat(primary.refusal(Order.Task.TAKE_BACKUP, repository.argument()))
          .contains("[0")
          .doesNotContain("s3cr3t");
    }
  }

  @Test
  void stanzaUpgradeWaitsForTheLockOfTheArchiver(TestCluster cluster) throws Exception {
    TestRepository repository =
        TestRepository.configured(cluster, "repo1-path=" + cluster.shared("first"));
    Path locks = cluster.shared("locks");
    // The first attempt runs while the lock is held, under either of the names that it has had.
    String script =
        """
        [ -e "$0.lock" ] && exec pgbackrest "$@"
        flock -o "$0.lock" flock -o "$0-1.lock" pgbackrest "$@" && exit 1
        """;
    List<String> base =
        new ArrayList<>(
            List.of(
                "sh",
                "-c",
                script,
                locks + "/" + repository.policy().stanza() + "-archive",
                "--lock-path=" + locks));
    base.addAll(repository.policy().options());

    new Repository(tools(repository.primary()), base).administer("stanza-upgrade");
  }

  @Test
  void plainDirectoryIsListedWithoutPgBackRestAndAsByIt(TestCluster cluster) throws Exception {
    Path first = cluster.shared("first");
    TestRepository repository = TestRepository.configured(cluster, "repo1-path=" + first);
    repository.backUp();
    Catalog.Database database = repository.backups().get(0).database();
    List<String> expected = new ArrayList<>();
    Repository.of(tools(repository.primary()), repository.policy())
        .listArchive(database, expected::add);
    String stanza = "--stanza=" + repository.policy().stanza();
    Repository plain =
        new Repository(
            tools(repository.primary()),
            List.of("false", "--no-config", "--repo1-path=" + first, stanza));

    List<String> found = new ArrayList<>();
    plain.listArchive(database, found::add);

    assertThat(expected).anyMatch(path -> path.contains("/"));
    assertThat(found).containsExactlyInAnyOrderElementsOf(expected);
    // An archive that can't be read must not look empty.
    Disk.delete(first.resolve("archive"));
    assertThatThrownBy(() -> plain.listArchive(database, path -> {}))
        .hasMessageContaining("repo-ls failed");
  }

  @Test
  void b02TablespacesAreFoundWithAPgBackRestBefore241(TestCluster cluster) throws Exception {
    Path first = cluster.shared("first");
    TestRepository repository =
        TestRepository.configured(
            cluster, "repo1-path=" + first, "repo1-cipher-type=aes-256-cbc", "repo1-cipher-pass=a");
    TestServer primary = repository.primary();
    Path location = primary.disk().resolve("a (1) => b");
    primary.addTablespace(location);
    String oid = primary.value("select oid from pg_tablespace where spcname = 'space'");
    // PostgreSQL 19 refuses a line break in this name.
    String gap = primary.host().version() < 19 ? "\n" : " ";
    primary.sql("alter tablespace space rename to \"x (2) => /y" + gap + "[db]\"");
    repository.backUp();
    Catalog.Backup backup = repository.backups().get(0);
    String script =
        """
        case "$*" in *--set=*--output=json* | *--output=json*--set=*) exit 27 ;; esac
        pgbackrest "$@" | head -n "$0"
        """;

    assertThat(behind(script, "-0", repository).tablespaces(backup))
        .isEqualTo(Map.of(oid, location));
    assertThatThrownBy(() -> behind(script, "-2", repository).tablespaces(backup))
        .hasMessageContaining("manifest (it is incomplete)");
  }

  /** Returns a repository whose pgBackRest is a script, which gets this word as $0. */
  private static Repository behind(String script, String word, TestRepository repository) {
    List<String> base = new ArrayList<>(List.of("sh", "-c", script, word));
    base.addAll(repository.policy().options());
    return new Repository(tools(repository.primary()), base);
  }

  private static Tools tools(TestServer server) {
    return new Tools(server.host(), new Runner(server.host()));
  }

  private static String plan(TestRepository repository) {
    return repository
        .primary()
        .complete(Order.Task.CHECK_REPOSITORY, repository.argument(), "expiry-after=full_backup")
        .text("plan");
  }

  private static List<Problem> look(TestCluster cluster, TestRepository repository) {
    BackupTimer timer = new BackupTimer(repository.primary().host(), Runnable::run);
    timer.step(repository.policy(), cluster.state());
    return timer.step(repository.policy(), cluster.state());
  }
}
