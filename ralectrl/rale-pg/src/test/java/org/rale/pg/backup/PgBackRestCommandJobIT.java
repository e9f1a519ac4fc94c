package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.pg.host.Host;
import org.rale.pg.host.Runner;
import org.rale.pg.server.session.Tools;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestRepository;
import org.rale.pg.supervisor.TestServer;

/** Pastes each printed command of pgBackRest into a shell. */
@JobTests
final class PgBackRestCommandJobIT {
  /** The tests are not root, but already the user whom a command must become. */
  private static final String RUNUSER =
      "runuser() { [ \"$1 $2 $3\" = \"-u $(id -un) --\" ] && shift 3 && \"$@\"; }; ";

  @Test
  void commandsWorkOnADirectory(TestCluster cluster) throws Exception {
    TestRepository repository = TestRepository.create(cluster, Layout.PLAIN);
    TestServer primary = repository.primary();
    Host host = primary.host();
    String backup =
        PgBackRestCommand.inPlaceOfAgent(
            Host.user(), repository.policy().withKeep(1), host.settings());

    String first = repository.backUp();
    paste(primary, backup.replace(" backup", " --start-fast backup"));
    assertThat(repository.backups()).map(Catalog.Backup::label).hasSize(1).doesNotContain(first);

    paste(primary, PgBackRestCommand.ofArchiver(host).orElseThrow().upgradeStanza(host));

    String verify = Repository.of(tools(primary), repository.policy()).printed().verify(1);
    Path segment = repository.archiveWal();
    assertThat(paste(primary, verify)).doesNotContain(segment.toFile().getName());
    Files.writeString(segment, "damage");
    assertThat(paste(primary, verify + " || true")).contains(segment.toFile().getName());
  }

  @Test
  void commandsWorkWithAPathThatNeedsQuotes(TestCluster cluster) throws Exception {
    TestRepository repository =
        TestRepository.configured(cluster, "repo1-path=" + cluster.shared("first"));
    TestServer primary = repository.primary();
    Path odd = cluster.shared("it's $HOME; a \"(dir)\"").resolve("*.conf");
    Files.copy(Path.of(repository.policy().path()), odd);
    PgBackRestCommand commands =
        new PgBackRestCommand(
            Host.user(),
            List.of("pgbackrest", "--config=" + odd, "--stanza=" + repository.policy().stanza()));

    paste(primary, commands.backup(1, primary.host().settings()) + " --start-fast");
    paste(primary, commands.upgradeStanza(primary.host()));
    paste(primary, commands.verify(1));

    assertThat(repository.backups()).hasSize(1);
  }

  private static String paste(TestServer server, String command) throws Exception {
    Runner.Output output = new Runner(server.host()).run(60, "sh", "-c", RUNUSER + command);
    assertThat(output.succeeded()).as("%s: %s", command, output.lines()).isTrue();
    return String.join("\n", output.lines());
  }

  private static Tools tools(TestServer server) {
    return new Tools(server.host(), new Runner(server.host()));
  }
}
