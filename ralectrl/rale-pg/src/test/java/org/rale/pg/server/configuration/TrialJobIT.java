package org.rale.pg.server.configuration;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Problem;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Host;
import org.rale.pg.host.Runner;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.server.session.Tools;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestServer;

/** When the trial is repeated although the configuration's text is the same. */
@JobTests
final class TrialJobIT {
  @Test
  void renewalIsTestedOnceBothFilesAreReplaced(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    Path starts = server.data().file("starts");
    Path key = server.data().file("server.key");
    Files.writeString(server.data().file("phrase"), "secret\n");
    issue(server, "server.crt");
    server.configure("ssl = on", "ssl_passphrase_command = 'printf x >>starts; cat phrase'");
    ConfigurationKeeper keeper = restart(server);
    assertThat(look(keeper, 3)).isEmpty();
    assertThat(starts).as("an idle server runs no trial").hasContent("x");

    issue(server, "new.crt");
    assertThat(look(keeper, 1)).isEmpty();
    Files.write(
        server.data().file("server.crt"), Files.readAllBytes(server.data().file("new.crt")));
    assertThat(look(keeper, 5)).isEmpty();
    assertThat(starts).hasContent("xx");

    assertThat(keeper.testAgain()).isEmpty();
    assertThat(starts).hasContent("xxx");

    Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-r--r--"));
    ConfigurationKeeper nextAgent = new ConfigurationKeeper(server.host());
    assertThat(look(nextAgent, 2)).singleElement().asString().contains("server.key");
    Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-------"));
    assertThat(look(nextAgent, 1)).isEmpty();
  }

  @Test
  void missingLibraryOrListOfRolesIsReportedUntilItReturns(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    Path libdir = Path.of(server.value("select setting from pg_config where name = 'PKGLIBDIR'"));
    Path library = Files.copy(libdir.resolve("auto_explain.so"), server.disk().resolve("own.so"));
    server.configure(
        "dynamic_library_path = '$libdir:" + server.disk() + "'",
        "session_preload_libraries = own");
    // The scratch cluster lacks this role, which must not count against rules that work.
    server.sql("create role admins role current_user");
    Path roles = Files.writeString(server.data().file("roles"), "+admins\n");
    Files.writeString(server.data().file("pg_hba.conf"), "local all @roles trust\n");
    ConfigurationKeeper keeper = restart(server);

    for (Path file : List.of(library, roles)) {
      Path away = Files.move(file, server.disk().resolve("away"));
      assertThat(look(keeper, 2)).singleElement().asString().contains("would not start again");
      Files.move(away, file);
      assertThat(look(keeper, 1)).isEmpty();
    }
  }

  @Test
  void passingFailureEndsByItselfAndCostsNoEdit(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    Path phrase = Files.writeString(server.data().file("phrase"), "secret\n");
    issue(server, "server.crt");
    // The pattern hides the file from the agent, like a service that the command asks.
    server.configure("ssl = on", "ssl_passphrase_command = 'cat phras?'");
    ConfigurationKeeper keeper = restart(server);
    Files.delete(phrase);
    assertThat(keeper.testAgain()).isPresent();
    Files.writeString(phrase, "secret\n");
    assertThat(look(keeper, 5)).hasSize(1);
    assertThat(look(keeper, 1)).isEmpty();

    Files.delete(phrase);
    server.configure("work_mem = 9MB");
    assertThat(keeper.test()).isPresent();
    Files.writeString(phrase, "secret\n");
    server.stop();
    keeper.recoverFromFailedStart();
    assertThat(keeper.isBroken()).isFalse();
    assertThat(server.data().file("postgresql.conf")).content().contains("work_mem = 9MB");
  }

  @Test
  void laterTrialsGetAnUnusedCopyOfTheFirstScratchCluster(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    ScratchTemplate template = new ScratchTemplate();
    Set<String> systems = new HashSet<>();
    for (String library : List.of("''", "missing", "auto_explain")) {
      server.configure("shared_preload_libraries = " + library);
      try (ScratchCluster scratch =
          new ScratchCluster(server.host(), new Runner(server.host()), template)) {
        ConfigurationCheck check =
            new ConfigurationCheck(scratch, ServerConfiguration.ofData(server.data().path()));
        assertThat(check.run(ConfigurationCheck.Goal.WRITES).isPresent())
            .isEqualTo(library.equals("missing"));
        systems.add(DataDirectory.system(scratch.directory));
        Files.createFile(scratch.directory.resolve("used"));
      }
    }
    assertThat(systems).as("each initdb makes another system").hasSize(1);

    Host host = server.host();
    Path unused = server.disk().resolve("unused");
    var otherPassword =
        new ScratchTemplate.Recipe(
            host.programs(), host.version(), host.settings().superuser(), "changed", 1);
    assertThat(template.unpack(otherPassword, unused)).isFalse();
    assertThat(unused).doesNotExist();
  }

  private static ConfigurationKeeper restart(TestServer server) throws Exception {
    ConfigurationKeeper keeper = new ConfigurationKeeper(server.host());
    server.stop();
    server.resume();
    keeper.launching();
    keeper.serverAnswered();
    keeper.review();
    return keeper;
  }

  private static List<Problem> look(ConfigurationKeeper keeper, int times) throws Exception {
    for (int count = 0; count < times; count++) {
      keeper.watchFiles();
      keeper.review();
    }
    return keeper.warnings();
  }

  /** Replaces server.key, and writes the certificate for it. */
  private static void issue(TestServer server, String certificate) throws Exception {
    String script =
        "cd \"$0\" && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=pg"
            + " -passout file:phrase -keyout server.key -out \"$1\"";
    new Tools(server.host(), new Runner(server.host()))
        .require(List.of("sh", "-c", script, server.data().path().toString(), certificate));
  }
}
