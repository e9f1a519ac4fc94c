package org.rale.pg.setup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.StoredValue;
import org.rale.client.output.Failure;
import org.rale.pg.managers.DebianCluster;
import org.rale.request.NodeInfo;

class SetupTest {
  private static final Path TEMPLATE = Path.of("../../conf/package/rale-pg.conf");
  private static final NodeInfo RALED =
      new NodeInfo(1, "DB1", "10.0.0.1", 7400, 7401, "leader", true, 1, false);

  @TempDir Path home;
  private final List<String> changes = new ArrayList<>();
  private final SetupListener listener =
      new SetupListener() {
        @Override
        public void changed(String what) {
          changes.add(what);
        }

        @Override
        public void warn(String warning) {}

        @Override
        public void waiting(String text) {}

        @Override
        public void confirm(String question) {
          throw new AssertionError(question);
        }
      };

  private DraftSettings draft(Map<String, String> options) throws Failure {
    return new DraftSettings(home.resolve("pg.conf"), options, Map.of(), RALED, Account.SELF);
  }

  @Test
  void firstSetupReplacesTheTemplateAndSecondKeepsTheSettings() throws Exception {
    Files.copy(TEMPLATE, home.resolve("pg.conf"));
    DraftSettings first = draft(Map.of("--port", "5433"));
    assertThat(first.fresh).as("Draft.TEMPLATES has the hash of " + TEMPLATE).isTrue();
    first.save(listener);
    assertThat(changes).containsExactly("wrote " + first.file);

    DraftSettings second = draft(Map.of("--port", "5433"));
    assertThat(second.fresh).isFalse();
    assertThat(second.settings())
        .usingRecursiveComparison()
        .ignoringFields("sharing.file")
        .isEqualTo(first.settings());
    assertThat(second.settings().node()).isEqualTo("db1");
    assertThat(second.settings().address()).hasToString("10.0.0.1:5433");
    assertThat(second.settings().policy().fast()).isTrue();
    assertThatThrownBy(() -> draft(Map.of("--port", "5434")))
        .hasMessageContaining("has port = 5433, but --port is 5434");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "listen_addresses = localhost, 127.0.2.1 | listen_addresses = localhost,127.0.3.1",
        "listen_addresses = * # for the virtual address | listen_addresses = * # for the virtual"
            + " address",
        "port = 5432 | port = 5432"
      })
  void moveReplacesTheAddressInListenAddressesOnlyIfItIsThere(String before, String after)
      throws Exception {
    String text = "node = a\ndata_directory = /srv/a\nhost = %1$s\nrale = %1$s:7401\n%2$s\n";
    Path file = Files.writeString(home.resolve("pg.conf"), text.formatted("127.0.2.1", before));
    NodeInfo moved = new NodeInfo(1, "a", "127.0.3.1", 7400, 7401, "leader", true, 1, false);
    Map<String, String> options = Map.of("--host", moved.host());

    new DraftSettings(file, options, Map.of(), moved, Account.SELF).save(listener);

    assertThat(file).hasContent(text.formatted("127.0.3.1", after));
    assertThat(new DraftSettings(file, options, Map.of(), moved, Account.SELF).moved()).isFalse();
  }

  @Test
  void adoptedServerWhoseNameLeadsToLoopbackListensWhereRaledDoes() throws Exception {
    DraftSettings draft = draft(Map.of("--host", "localhost"));
    draft.keepListening("localhost");
    assertThat(draft.settings().listenAddresses()).isEqualTo("localhost,10.0.0.1");
  }

  @Test
  void setupFailsWithHintIfTemplateWasEdited() throws Exception {
    Files.writeString(home.resolve("pg.conf"), Files.readString(TEMPLATE) + "# mine\n");

    assertThatThrownBy(() -> draft(Map.of()))
        .isInstanceOfSatisfying(Failure.class, e -> assertThat(e.hint()).contains("edited file"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--node",
        "--host",
        "--port",
        "--cluster",
        "--directory",
        "--bin-directory",
        "--adopt"
      })
  void optionValueWithNewlineIsAUsageError(String option) {
    assertThatThrownBy(() -> draft(Map.of(option, "/a\non_promote = x")))
        .isInstanceOfSatisfying(Failure.class, e -> assertThat(e.exitCode()).isEqualTo(2));
  }

  @Test
  void writingAFileDoesNotFollowSymlinks() throws Exception {
    Path other = Files.writeString(home.resolve("other"), "kept");
    Files.createSymbolicLink(home.resolve("file"), other);
    Files.createSymbolicLink(home.resolve("file.new"), other);

    Account.SELF.write(home.resolve("file"), "caf\u00e9", true);

    assertThat(other).hasContent("kept");
    assertThat(Files.readString(home.resolve("file"), ISO_8859_1)).isEqualTo("caf\u00e9");
    assertThat(Files.getPosixFilePermissions(home.resolve("file"))).hasSize(2);
  }

  @Test
  void choosesRequestedOrNewestPostgresVersionAndRejectsMissingOrPre14Ones() throws Exception {
    List<Installation> all =
        Stream.of(13, 17, 15).map(version -> new Installation(home, version)).toList();

    assertThat(Installation.choose(all, Installation.NEWEST).version()).isEqualTo(17);
    assertThat(Installation.choose(all, 15).version()).isEqualTo(15);
    assertThatThrownBy(() -> Installation.choose(all, 16))
        .hasMessageContaining("16, which was not");
    assertThatThrownBy(() -> Installation.choose(all, 13)).hasMessageContaining("14 or later");
    assertThatThrownBy(() -> Installation.choose(all.subList(0, 1), Installation.NEWEST))
        .hasMessageContaining("14 or later");
  }

  @Test
  void onlyTheFirstServerMayInitializeTheDatabaseAndOnlyIfNoneExists() {
    Founder none = new Founder("", false, false, 0);
    Founder first = new Founder("pg1", true, false, 7);
    ClusterState made = new ClusterState(Map.of("system", new StoredValue(8, "1")), null);
    ClusterState byHand =
        new ClusterState(Map.of("node/pg2", new StoredValue(8, "state=initdb")), null);

    assertThat(none.admits("pg1", ClusterState.EMPTY)).isTrue();
    assertThat(first.admits("pg1", ClusterState.EMPTY)).isTrue();
    assertThat(first.admits("pg2", ClusterState.EMPTY)).isFalse();
    assertThat(first.admits("pg1", made)).as("a machine that replaces the first").isFalse();
    assertThat(none.admits("pg1", byHand)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-16LE", "UTF-16BE"})
  void passfileInUtf16IsRefused(String encoding) throws Exception {
    Path file =
        Files.writeString(
            home.resolve("pgpass"), "\ufeff*:*:*:repl:x\r\n", Charset.forName(encoding));

    assertThatThrownBy(() -> AccessSetup.readPassfile(file))
        .hasMessageContainingAll(file + ": the file is not UTF-8 text", "UTF-16");
  }

  @Test
  void passfileLosesBomAndCrlfButKeepsAllOtherBytes() throws Exception {
    String saved = "\u00ef\u00bb\u00bf# a:b:c:d:e\0\r\n\\:\\:1:*:*:repl:gr\u00fcn\r\n";

    String text =
        AccessSetup.readPassfile(Files.writeString(home.resolve("pgpass"), saved, ISO_8859_1));

    assertThat(text).isEqualTo("# a:b:c:d:e\0\n\\:\\:1:*:*:repl:gr\u00fcn\n");
    assertThat(AccessSetup.userIn(text)).isEqualTo("repl");
  }

  @Test
  void adoptionMovesDebiansConfigurationIntoTheDataDirectoryIdempotently() throws Exception {
    Path etc = Files.createDirectories(home.resolve("etc/conf.d")).getParent();
    Path data = Files.createDirectory(home.toRealPath().resolve("data"));
    Files.writeString(
        etc.resolve("postgresql.conf"), "hba_file = 'x'\ninclude_dir '" + etc + "/conf.d'\n");
    Files.writeString(etc.resolve("pg_hba.conf"), "clients\n");
    Files.writeString(etc.resolve("start.conf"), "# how\nauto\n");
    Files.writeString(data.resolve("pg_hba.conf"), "older\n");
    // Answers "postgres -C NAME -D DIRECTORY". Without pg_ctl, the server counts as stopped.
    Path program =
        Files.writeString(home.resolve("postgres"), "#!/bin/sh\necho \"$4/pg_${2%_file}.conf\"\n");
    assertThat(program.toFile().setExecutable(true)).isTrue();
    DatabaseAdoption adoption =
        new DatabaseAdoption(
            new Database(
                Account.SELF, new Installation(home, 15), data, etc, new DebianCluster(home, etc)));

    adoption.carryOut("standbys\n", "replicator", listener);
    adoption.carryOut("standbys\n", "replicator", listener);

    assertThat(data.toFile().list())
        .containsExactlyInAnyOrder(
            "conf.d", "postgresql.conf", "pg_ident.conf", "pg_hba.conf", "pg_hba.conf.~1~");
    assertThat(data.resolve("postgresql.conf"))
        .hasContent("#hba_file = 'x'\ninclude_dir 'conf.d'\n");
    assertThat(data.resolve("pg_hba.conf")).hasContent("standbys\n\nclients\n");
    assertThat(data.resolve("pg_hba.conf.~1~")).hasContent("older\n");
    assertThat(etc.resolve("start.conf")).hasContent("# how\ndisabled\n");
  }

  @Test
  void portInUseIsReportedEvenIfAStoppedClusterIsConfiguredForIt() throws Exception {
    try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String port = Integer.toString(other.getLocalPort());
      Files.writeString(home.resolve("postgresql.conf"), "port = " + port);
      Database stopped =
          new Database(
              Account.SELF,
              new Installation(home, 15),
              home.resolve("empty"),
              home,
              new DebianCluster(home, home));
      DraftSettings draft = draft(Map.of("--port", port, "--directory", home.toString()));

      assertThatThrownBy(() -> LocalDatabases.holders(List.of(stopped), draft, null))
          .isInstanceOfSatisfying(Failure.class, e -> assertThat(e.hint()).contains("--adopt"));
    }
  }

  @Test
  void adoptionCommentsOutFileLocationSettings() {
    String text =
        DatabaseAdoption.withoutPlaces(
            "  HBA_file='/etc/x'\r\ndata_directory_mode = 1\n#ident_file\n");

    assertThat(text).isEqualTo("#  HBA_file='/etc/x'\r\ndata_directory_mode = 1\n#ident_file\n");
    assertThat(DatabaseAdoption.withoutPlaces(text)).isEqualTo(text);
  }

  @Test
  void optionsAreComparedWithTheValuesInTheFileNotTheirSpelling() throws Exception {
    Files.writeString(
        home.resolve("pg.conf"),
        "node = a\nhost = [fd00::1]\nport = 05433\ndata_directory = /srv/data/\n");

    DraftSettings draft =
        draft(Map.of("--host", "fd00::1", "--port", "5433", "--adopt", "/srv/data"));

    assertThat(draft.get("host")).isEqualTo("fd00::1");
  }

  @Test
  void S_22_loneNewNodeIsWatchedUntilRaledReportsACaller() {
    Map<String, String> alone = Map.of("voters", "1", "leader_known_ms", "900");
    var replies = List.of(alone, alone, Map.of("cluster_warning", "10.0.0.2 calls")).iterator();
    assertThatThrownBy(() -> SecondClusterCheck.run(replies::next, true, listener))
        .isInstanceOfSatisfying(
            Failure.class,
            e -> assertThat(e.sentence()).contains("10.0.0.2", "--ignore-other-cluster"));
  }

  @Test
  void nodeThatHasPeersOrHasLongBeenAloneIsAskedOnlyOnce() throws Exception {
    var replies =
        List.of(
                Map.of("voters", "3", "leader_known_ms", "900"),
                Map.of("voters", "1", "leader_known_ms", "60000"))
            .iterator();
    SecondClusterCheck.run(replies::next, true, listener);
    SecondClusterCheck.run(replies::next, true, listener);
    assertThat(replies.hasNext()).isFalse();
  }
}
