package org.rale.pg.server.configuration;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.ConfigurationReport.Result;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.pg.admin.ConfigurationText;
import org.rale.pg.host.Runner;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.server.session.SqlSession;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestRepository;
import org.rale.pg.supervisor.TestServer;

@JobTests
final class ArchiveCommandJobIT {
  private static final String HISTORY = "00000009.history";

  @Test
  void commandOfRelease05IsRestrictedAndStillCountsAsTheSharedOne(TestCluster cluster)
      throws Exception {
    TestRepository repository = TestRepository.create(cluster, Layout.PLAIN);
    TestServer server = repository.primary();
    String former =
        "pgbackrest --no-config --repo1-path=%s --stanza=main --pg1-path=\"$(pwd -P)\" archive-push %%p"
            .formatted(repository.policy().path());
    var shared = SharedConfiguration.NONE.with(Map.of("archive_command", former), List.of());
    Path file = server.data().file("postgresql.conf");
    String written = SharedBlock.withSettings(Files.readString(file), shared);
    Files.writeString(file, written);
    server.sql("select pg_reload_conf()");
    server.await("it has reloaded", () -> server.value("show archive_command").equals(former));
    String reported = reportedSettings(server);
    var files = new SharedFiles(server.host(), new ConfigurationKeeper(server.host()), () -> false);

    server.await(
        "the version is applied", () -> files.apply(shared) instanceof SharedFiles.Outcome.Applied);

    assertThat(server.value("show archive_command")).contains(ArchiveCommand.AGENTS_DIRECTORY);
    assertThat(reportedSettings(server)).isEqualTo(reported);
    assertThat(files.report(shared, new Result(1, ""), Result.NONE, 0).overrides()).isEmpty();
    assertThat(ConfigurationText.ofServer(server.host().settings(), shared).settings())
        .containsEntry("archive_command", former);
    String policy = repository.argument();
    assertThat(replaces(server, policy)).isFalse();
    assertThat(replaces(server, policy.replace("stanza=main", "stanza=other"))).isFalse();
    assertThat(
            replaces(
                server,
                policy.replace(repository.policy().path(), cluster.shared("other").toString())))
        .isTrue();

    Files.writeString(file, written);
    files.disown();
    assertThat(file).content().doesNotContain(former);
  }

  @Test
  void onlyTheRealDirectoryArchivesAlsoBehindALinkAndAfterItsRelease(TestCluster cluster)
      throws Exception {
    TestRepository repository = TestRepository.create(cluster, Layout.PLAIN);
    TestServer server = repository.primary();
    Path data = server.data().path();
    Path lock = server.disk().resolve("data.lock");
    server.stop();
    Files.writeString(data.resolve("pg_wal").resolve(HISTORY), "1\t0/1000000\ttest\n");

    Path kept = Files.move(data, server.disk().resolve("data.kept-1"));
    Files.createFile(server.disk().resolve("data.kept-1.lock")); // As flock leaves it.
    assertThat(archiveIn(kept, server).error()).contains("a-copy-must-not-archive");
    Files.move(kept, data);
    Path away = Files.move(lock, server.disk().resolve("away"));
    assertThat(archiveIn(data, server).code()).as("on a spare machine").isBetween(1, 125);
    assertThat(repository.archived(HISTORY)).isEmpty();
    Files.move(away, lock);

    Path real = Files.move(data, cluster.shared("volume").resolve("it's \"100%p\" $größer"));
    Files.createSymbolicLink(data, real);
    server.resume();
    assertThat(repository.archiveWal()).exists();

    Path file = data.resolve("postgresql.conf");
    String managed = Files.readString(file, StandardCharsets.ISO_8859_1);
    String released = ArchiveCommand.restrictTo(real, managed);
    Files.writeString(file, released, StandardCharsets.ISO_8859_1);
    server.sql("select pg_reload_conf()");
    Files.delete(lock);
    assertThat(repository.archiveWal()).exists();
    assertThat(ArchiveCommand.restrictToAgents(released)).isEqualTo(managed);

    Path copy = cluster.shared("copy");
    Files.writeString(copy.resolve("postgresql.conf"), ArchiveCommand.restrictTo(data, managed));
    assertThat(archiveIn(copy, server).code())
        .as("pgBackRest rejects the value of pg1-path")
        .isEqualTo(32);
  }

  /** Runs a directory's archive_command as PostgreSQL would. */
  private static Runner.Output archiveIn(Path directory, TestServer server) throws Exception {
    Files.writeString(directory.resolve("postmaster.pid"), "0\n" + directory + "\n");
    String command = ServerConfiguration.ofData(directory).unescaped("archive_command");
    ProcessBuilder shell =
        server.host().process(List.of("sh", "-c", command.replace("%p", "pg_wal/" + HISTORY)));
    return new Runner(server.host()).run(60, shell.directory(directory.toFile()), line -> true);
  }

  private static boolean replaces(TestServer server, String policy) {
    return server.complete(Order.Task.CHECK_REPOSITORY, policy).text("replaces").equals("true");
  }

  private static String reportedSettings(TestServer server) throws Exception {
    try (SqlSession session = server.session()) {
      return Configuration.read(session).report(session);
    }
  }
}
