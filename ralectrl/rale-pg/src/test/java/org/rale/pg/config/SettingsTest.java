package org.rale.pg.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.Build;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.ServeReads;
import org.rale.agentkeys.States;
import org.rale.agentkeys.Traits;
import org.rale.client.output.Failure;
import org.rale.pg.rules.model.Policy;
import org.rale.request.AccessRequest;
import org.rale.request.Secret;

class SettingsTest {
  @TempDir Path home;
  private String least;

  @BeforeEach
  void installPostgres() throws IOException {
    assertThat(Files.createFile(home.resolve("postgres")).toFile().setExecutable(true)).isTrue();
    least = "node = pg1\ndata_directory = /srv/data\nbin_directory = " + home + "\n";
  }

  private Path file(String more) throws IOException {
    return Files.writeString(home.resolve("conf"), least + more);
  }

  @Test
  void omittedSettingsGetTheirDefaultValues() throws Exception {
    Settings settings = Settings.read(file(""));

    assertThat(settings.policy())
        .isEqualTo(
            new Policy(
                "pg1",
                new Address("127.0.0.1", 5432),
                10_000,
                1500,
                Policy.Mode.ON,
                5000,
                1500,
                30_000,
                1 << 20,
                true,
                false,
                true,
                new Traits("", 1, 0, 300, Build.CURRENT.version()),
                "",
                true,
                5000));
    assertThat(settings.fixed())
        .isEqualTo(
            "main pg1 /srv/data %s 127.0.0.1 5432 * /var/run/postgresql /srv/data.rale 10 1500 postgres off replicator"
                .formatted(home));
    assertThat(settings.store())
        .isEqualTo(new StoreSettings(List.of("unix:/tmp/rale_7400.sock"), null, null));
  }

  @Test
  void P_06_shutdownTimeoutOfWalSendersIsDisabledInVersionsThatHaveIt() throws Exception {
    Settings settings = Settings.read(file(""));

    assertThat(settings.serverOptions(19)).contains("wal_sender_shutdown_timeout=-1");
    assertThat(settings.serverOptions(18)).noneMatch(option -> option.contains("shutdown"));
  }

  @Test
  void codeThatCannotBeAcceptedIsIgnoredWithAWarning() throws Exception {
    ClusterSettings read =
        Settings.read(file("accepted_warnings = no_primary, replay_paused, of_tomorrow:x"))
            .ofCluster();
    assertThat(read.values()).containsEntry("accepted_warnings", "replay_paused");
    assertThat(read.warnings()).singleElement().asString().contains("no_primary, of_tomorrow");
    assertThat(Settings.read(file("accepted_warnings = replay_paused")).ofCluster().warnings())
        .isEmpty();
  }

  @Test
  void acceptedWarningTakesANameOnlyForSlotsAndSettings() {
    assertThatThrownBy(() -> Settings.read(file("accepted_warnings = standby_lagging:pg2")))
        .hasMessageContaining("accepted_warnings");
  }

  @Test
  void durabilityExceptionsAreSeparatedByCommasOrBlanks() throws Exception {
    Settings settings =
        Settings.read(
            file(
                "durability_exceptions = FSYNC, Role:Batch database:\"a, \"\"b\",subscription:"
                    + " \"feed\"\n"));

    assertThat(settings.durabilityExceptions().entries())
        .containsExactlyInAnyOrder(
            "fsync", "role:Batch", "database:\"a, \"\"b\"", "subscription:feed");
    assertThatThrownBy(() -> Settings.read(file("durability_exceptions = server batch\n")))
        .isInstanceOfSatisfying(Failure.class, e -> assertThat(e.hint()).contains("role:NAME"));
  }

  @Test
  void certificateSettingsBecomeReplicationConninfoAndServerSslOptions() throws Exception {
    Path pem = Files.createFile(home.resolve("pem"));
    Settings plain = Settings.read(file("passfile = /p\n"));
    Settings settings =
        Settings.read(
            file(
                """
                replication_ca_file = %1$s
                replication_cert_file = %1$s
                replication_key_file = %1$s
                ssl_cert_file = %1$s
                ssl_key_file = %1$s
                """
                    .formatted(pem)));

    assertThat(plain.replicationLogin("a=b")).isEqualTo("user=replicator a=b passfile=/p");
    assertThat(plain.sslOptions()).isEmpty();
    assertThat(settings.replicationLogin("a=b"))
        .isEqualTo(
            "user=replicator a=b sslmode=verify-full sslrootcert=%1$s sslcert=%1$s sslkey=%1$s"
                .formatted(pem));
    assertThat(settings.sslOptions())
        .containsExactly("ssl=on", "ssl_cert_file=" + pem, "ssl_key_file=" + pem);
    assertThat(settings.fixed()).isNotEqualTo(plain.fixed());
  }

  @ParameterizedTest
  @CsvSource({
    "ssl_cert_file = /a, ssl_cert_file needs ssl_key_file",
    "ssl_ca_file = /a, needs ssl_cert_file",
    "replication_cert_file = /a;replication_key_file = /b, needs replication_ca_file",
    "replication_ca_file = /missing, can't read /missing",
  })
  void refusesAnIncompleteSetOfCertificates(String lines, String message) {
    assertThatThrownBy(() -> Settings.read(file(lines.replace(';', '\n'))))
        .hasMessageContaining(message);
  }

  @Test
  void membersFileAddsEndpointsAfterTheConfiguredOnes() throws Exception {
    Path members = home.resolve("members");
    Path conf = file("rale = b:1\nrale_members_file = " + members + "\n");
    assertThat(ClientSettings.read(conf).store().endpoints()).containsExactly("b:1");

    Files.writeString(members, "a:1\r\nb:1\nunix:/tmp/x\n$(x):1\n\n c:2\n");
    assertThat(ClientSettings.read(conf).store().endpoints()).containsExactly("b:1", "a:1", "c:2");
  }

  @Test
  void slotSizeDefaultsToMegabytesAndSlotTimeoutToSecondsAndBadValuesAreRejected()
      throws Exception {
    assertThat(Settings.read(file("")).slots())
        .isEqualTo(new SlotLimits(SlotLimits.AUTO, 1_800_000));
    assertThat(Settings.read(file("slot_size = 64\nslot_timeout = 90\n")).slots())
        .isEqualTo(new SlotLimits(64 << 20, 90_000));
    for (String line : List.of("", "slot_size = 'Auto'\n")) {
      assertThat(Settings.read(file(line)).slots().bytes()).isEqualTo(SlotLimits.AUTO);
    }
    assertThat(Settings.read(file("slot_size = 0\n")).slots().enabled()).isFalse();
    for (String line : List.of("slot_size = 1s", "slot_size = 99999999999TB", "slot_timeout = 0")) {
      assertThatThrownBy(() -> Settings.read(file(line + "\n"))).isInstanceOf(Failure.class);
    }
  }

  @Test
  void keysAreCaseInsensitiveLastDuplicateWinsAndVariablesAreNotExpanded() throws Exception {
    Settings settings =
        Settings.read(file("TTL = 20\nTtl = '30' # s\non_promote = up ${HOME} \\\n  $(id)#1\n"));

    assertThat(settings.policy().ttlMs()).isEqualTo(30_000);
    assertThat(settings.policy().healthTimeoutMs()).isEqualTo(15_000);
    assertThat(settings.onPromote()).isEqualTo("up ${HOME} $(id)#1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "ISO-8859-1"})
  void settingsFileMayUseCrlfAndCommentsInUtf8OrLatin1(String charset) throws Exception {
    String text = (least + "# für später\nport = 6000 # geändert\n").replace("\n", "\r\n");
    Path file = Files.write(home.resolve("conf"), text.getBytes(charset));

    assertThat(Settings.read(file).address().port()).isEqualTo(6000);
  }

  @ParameterizedTest
  @CsvSource({
    "UTF-16, port = 6000, UTF-16",
    "UTF-16LE, port = 6000, UTF-16",
    "ISO-8859-1, on_promote = /opt/grün, LATIN1",
    "ISO-8859-1, port\u00a0= 6000, LATIN1",
    "ISO-8859-1, für später, LATIN1"
  })
  void otherEncodingOutsideCommentsIsRefusedWithItsConversion(
      String charset, String line, String named) throws Exception {
    Path file = Files.write(home.resolve("conf"), (least + line + "\n").getBytes(charset));

    assertThatThrownBy(() -> Settings.read(file))
        .hasMessageStartingWith(file + ": the file is not UTF-8 text")
        .isInstanceOfSatisfying(
            Failure.class, e -> assertThat(e.hint()).contains("iconv -f " + named));
  }

  @Test
  void syntaxErrorIsNotBlamedOnALatin1Comment() throws Exception {
    Path file = Files.write(home.resolve("conf"), "# für\nport 6000\n".getBytes(ISO_8859_1));

    assertThatThrownBy(() -> Settings.read(file)).hasMessageContaining(":2: this line is not a");
  }

  @Test
  void endlessSettingsFileIsRefused() {
    assertThatThrownBy(() -> Settings.read(Path.of("/dev/zero")))
        .hasMessageContaining("larger than 1 MiB");
  }

  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void pipeWithALatin1CommentIsReadOnce() throws Exception {
    Files.write(home.resolve("text"), (least + "# für später\nport = 6000\n").getBytes(ISO_8859_1));
    Path pipe = home.resolve("pipe");
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    new ProcessBuilder("sh", "-c", "cat text >pipe").directory(home.toFile()).start();

    assertThat(SettingsFile.read(pipe).values()).containsEntry("port", "6000");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          colour = red | there is no setting "colour"
          synchronus_mode = on | Did you mean synchronous_mode?
          passfile = "/a | the quote " is not closed
          node = Pg1 | lower-case
          node = any | reserved
          cluster = a/b | letters, digits
          ttl = 4 | from 5 to 300
          ttl = 7500ms | whole number of seconds
          ttl = 10MB | whole number of seconds
          ttl = -10 | from 5 to 300
          fence_margin = 7s | raise ttl
          pause_tolerance = 6s | at most 5000 ms
          pause_tolerance = 5 | from 300 ms
          health_timeout = 500ms | from 2 s to 5 min
          maximum_lag = -1 | number of bytes
          maximum_lag = 16777216TB | number of bytes
          port = 54e2 | from 1 to 65535
          port = 0 | from 1 to 65535
          http_port = 70000 | from 0 to 65535
          http_port = 5432 | must differ
          synchronous_mode = maybe | off, on or strict
          may_lead = never | true or false
          watchdog = on | /dev/watchdog
          host = -h | an IPv4 address
          host = db1:5432 | without a port
          host = fd00::1%eth0 | an IPv4 address
          data_directory = data | absolute path
          data_directory = / | absolute path
          data_directory = /srv/../data | absolute path
          hba_file = /my files/hba | path of letters
          state_directory = /srv/data/state | inside data_directory
          rale = , | at least one raled
          rale = db1 | the port is missing
          rale = fd00::1 | the port is missing
          rale = a:1, b:74o1 | In "b:74o1", the port must be a number
          rale = a:0 | from 1 to 65535
          rale = a:70000 | from 1 to 65535
          rale = [fd00::1:7401 | the bracket is not closed
          rale = db1:7400:7401 | the host is not
          rale = http://db1:7401 | slash
          rale_ca_file = /nowhere | can't read /nowhere
          """)
  void invalidSettingIsRejectedWithItsLineNumberByAgentAndClientReaders(String line, String message)
      throws Exception {
    Path file = file(line);

    assertThatThrownBy(() -> Settings.read(file))
        .hasMessageStartingWith(file + ":4: ")
        .isInstanceOfSatisfying(Failure.class, e -> assertThat(e.sentence()).contains(message))
        .isInstanceOfSatisfying(Failure.class, e -> assertThat(e.exitCode()).isEqualTo(2));
    assertThatThrownBy(() -> ClientSettings.read(file)).hasMessageStartingWith(file + ":4: ");
  }

  @Test
  void modeIsOffOnlyIfTheFileSaysSo() throws Exception {
    assertThat(Settings.read(file("failover = fast")).policy().mode()).isEqualTo(Policy.Mode.ON);
    assertThat(Settings.read(file("synchronous_mode = off")).policy().mode())
        .isEqualTo(Policy.Mode.OFF);
    assertThatThrownBy(() -> Settings.read(file("synchronous_mode = off\nfailover = fast")))
        .hasMessageContaining("needs a synchronous standby");
  }

  @Test
  void packagedConfigurationIsValidForCommandsButLacksTheNodeNameTheAgentNeeds() throws Exception {
    Path packaged = Path.of("../../conf/package/rale-pg.conf");

    ClientSettings settings = ClientSettings.read(packaged);

    assertThat(settings.node()).isEmpty();
    assertThat(settings.store().endpoints()).containsExactly("unix:/run/rale/raled.sock");
    assertThatThrownBy(() -> Settings.read(packaged)).hasMessageContaining("node needs a value");
  }

  @Test
  void missingPostgresBinariesFailAgentSettingsButNotClientSettings() throws Exception {
    Path file = file("bin_directory = /nowhere");

    assertThat(ClientSettings.read(file).node()).isEqualTo("pg1");
    assertThatThrownBy(() -> Settings.read(file)).hasMessageContaining("there is no PostgreSQL");
  }

  @Test
  void loginFileMayUseBomOrCrlfButMustBeWellFormedAndPrivate() throws Exception {
    String line = "bob:\"a\tb:\\";
    AccessRequest.Login expected = new AccessRequest.Login("bob", new Secret("\"a\tb:\\"));

    assertThat(login(line.getBytes(UTF_8), "rw-------")).isEqualTo(expected);
    assertThat(login(("\uFEFF " + line + "\r\n\r\n").getBytes(UTF_8), "rw-------"))
        .isEqualTo(expected);
    assertThat(login(("\n\uFEFF" + line + "\uFEFF").getBytes(UTF_8), "rw-------"))
        .isEqualTo(expected);
    assertThatThrownBy(() -> login((line + "\r\n").getBytes(UTF_16), "rw-------"))
        .hasMessageContaining("not UTF-8")
        .isInstanceOfSatisfying(
            Failure.class, e -> assertThat(e.hint()).contains("iconv -f UTF-16"));
    assertThatThrownBy(() -> login("bob:grün".getBytes(ISO_8859_1), "rw-------"))
        .hasMessageContaining("not UTF-8");
    assertThatThrownBy(() -> login("bob:".getBytes(UTF_8), "rw-------"))
        .hasMessageContaining("USER:PASSWORD");
    assertThatThrownBy(() -> login(line.getBytes(UTF_8), "rw-r--r--"))
        .hasMessageContaining("other users can read");
  }

  private AccessRequest.Login login(byte[] content, String permissions) throws Exception {
    Path login = Files.write(home.resolve("login"), content);
    Files.setPosixFilePermissions(login, PosixFilePermissions.fromString(permissions));
    return Settings.read(file("rale_login_file = " + login)).store().login();
  }

  @Test
  void theHostMayBeAnIpv6Address() throws Exception {
    Address address = Settings.read(file("host = fd00::1")).address();

    assertThat(address.host()).isEqualTo("fd00::1");
    assertThat(Address.parse(address.toString())).isEqualTo(address);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ttl | 2min | 120
          fence_margin | 0.5 S | 500
          health_timeout | 3000ms | 3
          primary_start_timeout | 1h | 3600
          maximum_lag | 16MB | 16777216
          slot_size | 2gb | 2048
          synchronous_mode | True | on
          synchronous_mode | STRICT | strict
          may_lead | No | off
          failover | Lease | lease
          watchdog | FALSE | off
          host | [fd00::1] | fd00::1
          data_directory | /srv/other/ | /srv/other
          rale | unix:/s,a:1, [fd00::1]:7401, | unix:/s a:1 fd00::1:7401
          """)
  void differentSpellingsOfAValueGiveEqualSettings(String key, String one, String other)
      throws Exception {
    assertThat(Settings.read(file(key + " = " + one)))
        .usingRecursiveComparison()
        // That keeps the text of the file.
        .ignoringFields("sharing.file")
        .isEqualTo(Settings.read(file(key + " = " + other)));
  }

  @Test
  void legacyListSyntaxOfListenAddressesAndEndpointsIsStillAccepted() throws Exception {
    Settings settings =
        Settings.read(file("listen_addresses = a, b\nrale = unix:/a,b/s ::1:7401\n"));

    assertThat(settings.fixed()).contains(" a, b ");
    assertThat(settings.store().endpoints()).containsExactly("unix:/a,b/s", "[::1]:7401");
  }

  @ParameterizedTest
  @ValueSource(strings = {"10.0.0.1,[fd00::1]", "10.0.0.1 fd00::1", "10.0.0.1, fd00::1,"})
  void listenAddressesAreNormalizedForPostgresButKeptVerbatimForRestartDetection(String text)
      throws Exception {
    Settings settings = Settings.read(file("listen_addresses = " + text));

    assertThat(settings.fixed()).contains(" 5432 " + text + " /var/run/postgresql ");
    assertThat(settings.listenAddresses()).isEqualTo("10.0.0.1,fd00::1");
  }

  @Test
  void delayedStandbyNeitherLeadsNorServesReadsByDefault() throws Exception {
    Policy delayed = Settings.read(file("apply_delay = 1h\n")).policy();
    assertThat(delayed.mayLead()).isFalse();
    assertThat(delayed.traits().reads()).isEqualTo(ServeReads.OFF);

    assertThat(
            Settings.read(file("apply_delay = 1h\nserve_reads = on\n")).policy().traits().reads())
        .isEqualTo(ServeReads.ON);
    assertThatThrownBy(() -> Settings.read(file("apply_delay = 1h\nmay_lead = on\n")))
        .hasMessageContaining("never leads");
  }

  @Test
  void theManualListsEverySetting() throws IOException {
    assertThat(Files.readString(Path.of("../../docs/reference/POSTGRESQL.md")))
        .contains(Setting.defaults().keySet().stream().map(key -> "`" + key + "`").toList());
  }

  @ParameterizedTest
  @CsvSource({
    "10, '', 300, 5000",
    "30, '', 300, 5000",
    "8, '', 300, 4000",
    "5, '', 300, 1250",
    "10, 300ms, 300, 300",
    "10, 2s, 2000, 2000"
  })
  void onlyAnUnsetToleranceGrowsWithDataAtRiskAsFarAsTtlAllows(
      String ttl, String given, long usualMs, long cautiousMs) throws Failure {
    Map<String, String> values =
        Map.of(
            "node",
            "a",
            "data_directory",
            "/d",
            "synchronous_mode",
            "on",
            "ttl",
            ttl,
            "pause_tolerance",
            given);
    Settings settings = Settings.of(SettingsFile.of(Path.of("rale-pg.conf"), values));
    ClusterState atRisk = States.healthy("pause-risks=version=1 risks=feed:0");

    assertThat(settings.policy().in(States.healthy()).pauseToleranceMs()).isEqualTo(usualMs);
    assertThat(settings.policy().in(atRisk).pauseToleranceMs()).isEqualTo(cautiousMs);
    assertThat(settings.ofCluster().values().get("pause_tolerance"))
        .isEqualTo(given.isEmpty() ? null : given);
  }
}
