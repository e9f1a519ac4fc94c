package org.rale.pg.server.configuration;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.pg.host.RemoteSite;
import org.rale.pg.host.Runner;
import org.rale.pg.server.session.SqlSession;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestServer;

@JobTests
final class SecretsJobIT {
  private static final String COMMAND = "echo 'größer' hunter2";

  @Test
  void serverWithAnotherKeyAppliesTheRestAndNamesWhatItLacks(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    SecretCipher cipher = SecretCipher.read(server.host(), new Runner(server.host()));
    var first = version(cipher, 1, Map.of("archive_cleanup_command", COMMAND), List.of());
    SharedFiles before = filesOf(server);
    server.await("it is applied", () -> before.apply(first) instanceof SharedFiles.Outcome.Applied);
    Path rules = server.data().file("pg_hba.conf");
    String ownRules = Files.readString(rules);

    Path key = server.data().file(SecretCipher.KEPT_KEY);
    Files.writeString(key, "Mock authentication nonce: " + "a".repeat(64));
    var second =
        version(
            cipher,
            2,
            Map.of(
                "archive_cleanup_command", COMMAND,
                "recovery_end_command", "echo done",
                "random_page_cost", "1.5"),
            List.of("local all all trust", "host all all all reject # password: hunter2"));
    SharedFiles files = filesOf(server);
    String lacking = "decrypt archive_cleanup_command, recovery_end_command, the access rules,";
    assertThat(files.test(second)).contains(lacking);
    server.await("it says what it lacks", () -> files.apply(second).reason().contains(lacking));

    assertThat(server.value("show random_page_cost")).isEqualTo("1.5");
    assertThat(server.data().file("postgresql.conf"))
        .content(UTF_8)
        .contains("archive_cleanup_command = 'echo ''größer'' hunter2'")
        .doesNotContain(SharedConfiguration.ENCRYPTED_PREFIX, "echo done");
    assertThat(rules).hasContent(ownRules);

    Files.writeString(key, cipher.export());
    server.await("it is applied", () -> files.apply(second) instanceof SharedFiles.Outcome.Applied);
    assertThat(server.value("show recovery_end_command")).isEqualTo("echo done");
  }

  @Test
  void reportOfTheSettingsHidesEvenAShortCommand(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    server.configure("archive_cleanup_command = '/opt/hunter2'", "random_page_cost = 1.5");
    server.sql("select pg_reload_conf()");
    server.await("it has reloaded", () -> server.value("show random_page_cost").equals("1.5"));

    try (SqlSession session = server.session()) {
      assertThat(Configuration.read(session).report(session))
          .contains("archive_cleanup_command=#", "random_page_cost=1.5")
          .doesNotContain("hunter2");
    }
  }

  @Test
  void versionOfTheOtherSiteNeedsItsSealAndMustPassTheTest(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    SharedFiles files = filesOf(server);
    Path settings = server.data().file("postgresql.conf");
    RemoteSite.Shared first = received(files, 5, 1, "random_page_cost", "1.5");
    RemoteSite.Shared broken = received(files, 6, 2, "shared_preload_libraries", "only_there");

    assertThat(files.apply(new RemoteSite.Shared(first.version(), broken.seal())).reason())
        .isEqualTo(SharedFiles.NOT_GENUINE);
    assertThat(settings).content(UTF_8).doesNotContain("'1.5'");
    server.await("it is applied", () -> files.apply(first) instanceof SharedFiles.Outcome.Applied);
    assertThat(files.apply(broken).reason()).contains("only_there");
    assertThat(settings).content(UTF_8).contains("'1.5'").doesNotContain("only_there");

    // A store that was restored gives a later version a lower number.
    RemoteSite.Shared later = received(files, 2, 3, "seq_page_cost", "2");
    server.await("it is applied", () -> files.apply(later) instanceof SharedFiles.Outcome.Applied);
    assertThat(server.value("show random_page_cost")).isEqualTo("4");
  }

  private static RemoteSite.Shared received(
      SharedFiles files, long number, long madeAt, String name, String value) throws Exception {
    SharedConfiguration version =
        new SharedConfiguration(number, madeAt, "", Map.of(name, value), List.of());
    return new RemoteSite.Shared(version, files.secrets().seal(version));
  }

  private static SharedConfiguration version(
      SecretCipher cipher, long number, Map<String, String> settings, List<String> rules) {
    return cipher.encrypt(new SharedConfiguration(number, number, "root", settings, rules));
  }

  private static SharedFiles filesOf(TestServer server) {
    return new SharedFiles(server.host(), new ConfigurationKeeper(server.host()), () -> false);
  }
}
