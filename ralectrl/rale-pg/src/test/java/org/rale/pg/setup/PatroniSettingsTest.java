package org.rale.pg.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.client.output.Failure;

class PatroniSettingsTest {
  private static final String FILE =
      """
      scope: shop
      name: DB.1
      restapi: {listen: "0.0.0.0:8010"}
      postgresql:
        listen: "*:5433"
        connect_address: "[fd00::1]:5433"
        data_dir: /srv/shop
        authentication:
          replication: {username: repl, password: 'a:b\\c'}
      """;

  private static PatroniSettings of(String file, String dynamic) throws Failure {
    return new PatroniSettings(
        Yaml.parse("file", file), Yaml.parse("dynamic", dynamic), Path.of("/opt/patroni"));
  }

  @Test
  void addressesAndLoginsAreImported() throws Failure {
    PatroniSettings settings = of(FILE, "{}");
    assertThat(settings.options())
        .contains(
            entry("--cluster", "shop"),
            entry("--node", "db-1"),
            entry("--host", "fd00::1"),
            entry("--port", "5433"));
    assertThat(settings.settings())
        .contains(entry("http_port", "8010"), entry("replication_user", "repl"));
    assertThat(settings.passfile()).isEqualTo("*:*:*:repl:a\\:b\\\\c\n");
    assertThat(settings.obstacle()).isEmpty();
    assertThat(settings.untranslated()).singleElement().asString().startsWith("asynchronous");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {} | on | lease
          {synchronous_mode_strict: true} | on | lease
          {synchronous_mode: true} | on | fast
          {postgresql: {parameters: {synchronous_standby_names: '*'}}} | strict | fast
          {synchronous_mode: quorum} | on | fast
          {synchronous_mode: on, synchronous_mode_strict: yes} | strict | fast
          """)
  void everyClusterBecomesSynchronous(String dynamic, String mode, String failover) throws Failure {
    PatroniSettings patroni = of(FILE, dynamic);

    assertThat(patroni.settings())
        .containsEntry("synchronous_mode", mode)
        .containsEntry("failover", failover);
    assertThat(
            patroni.untranslated().stream()
                .anyMatch(item -> item.contains("synchronous_mode = off")))
        .as("the plan says how to stay asynchronous")
        .isEqualTo(failover.equals("lease"));
  }

  @Test
  void tagsBecomeSettingsOrAreReportedAsUntranslated() throws Failure {
    PatroniSettings settings =
        of(
            FILE
                + "tags: {failover_priority: 0, nosync: true, clonefrom: false, noloadbalance:"
                + " true}",
            "{synchronous_mode: true}");
    assertThat(settings.settings())
        .containsEntry("may_lead", "off")
        .containsEntry("serve_reads", "off");
    assertThat(settings.untranslated()).singleElement().asString().contains("nosync");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ..              | /srv
          /run/pg, /tmp   | /run/pg
          ../sockets      | /srv/sockets
          .               |
          @abstract       |
          """)
  void relativeSocketDirectoryIsResolvedAgainstTheDataDirectory(String named, String expected)
      throws Failure {
    String dynamic = "{postgresql: {parameters: {unix_socket_directories: '" + named + "'}}}";
    assertThat(of(FILE, dynamic).settings().get("socket_directory")).isEqualTo(expected);
  }

  @Test
  void aRelativeDataDirectoryIsLookedForWherePatroniMayHaveRun(@TempDir Path home)
      throws Exception {
    Path data = Files.createDirectories(home.resolve("second/data/postgresql0"));
    Files.writeString(data.resolve("patroni.dynamic.json"), "{\"ttl\": 30}");
    PatroniSettings settings =
        PatroniSettings.of(
            Yaml.parse("file", FILE.replace("/srv/shop", "data/postgresql0")),
            List.of(home.resolve("first"), home.resolve("second")),
            Account.SELF);
    assertThat(settings.data()).isEqualTo(data.toRealPath());
    assertThat(settings.dynamic().text("ttl")).isEqualTo("30");
  }

  @Test
  void aStandbyClusterIsRefused() throws Failure {
    assertThat(of(FILE, "{standby_cluster: {host: a}}").obstacle()).contains("standby clusters");
  }

  @Test
  void permanentRaleAndPossiblyIgnoredSlotsAreNotTreatedAsPatroniMemberSlots() throws Failure {
    PatroniSettings settings = of(FILE, "{slots: {barman: {type: physical}}}");
    assertThat(
            Stream.of("db_1", "gone", "barman", "rale_db_1")
                .filter(slot -> settings.isMemberSlot(slot, List.of("DB.1"))))
        .containsExactly("db_1", "gone");
    assertThat(of(FILE, "{ignore_slots: [{name: x}]}").isMemberSlot("gone", List.of())).isFalse();
  }

  @Test
  void yamlSyntaxErrorGivesTheLineNumberButNotTheLinesContent() {
    assertThatThrownBy(() -> of("password: secret: [", "{}"))
        .hasMessageContaining("file:1")
        .hasMessageNotContaining("secret");
  }
}
