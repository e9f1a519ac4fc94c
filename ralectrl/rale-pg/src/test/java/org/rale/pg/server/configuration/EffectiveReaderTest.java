package org.rale.pg.server.configuration;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.EffectiveConfiguration;
import org.rale.agentkeys.EffectiveConfiguration.Item;
import org.rale.agentkeys.EffectiveConfiguration.Origin;
import org.rale.agentkeys.EffectiveConfiguration.Owner;
import org.rale.agentkeys.EffectiveConfiguration.Topic;
import org.rale.agentkeys.diagnosis.Comparison;
import org.rale.agentkeys.diagnosis.Difference;
import org.rale.pg.server.configuration.LoadedSettings.Row;

/** Two servers read their files, and are compared by what they would store. */
final class EffectiveReaderTest {
  private static final String APP = "host app app 10.0.0.0/8 scram-sha-256";
  private static final String REJECT = "host all all all reject";
  private static final String LOCAL = "local all all peer";
  private static final String LDAP = "host all all all ldap ldapbindpasswd=";

  private Instant now = Instant.parse("2026-03-01T00:00:00Z");
  private Server one;
  private Server two;

  private final class Server {
    final Path data;
    final List<Row> rows = new ArrayList<>();
    EffectiveReader reader;

    Server(Path data) throws IOException {
      this.data = Files.createDirectory(data);
      useKey('1');
      write("pg_hba.conf", LOCAL);
      set("hba_file", "string", data + "/pg_hba.conf");
      set("ident_file", "string", data + "/pg_ident.conf");
    }

    void useKey(char digit) {
      String control = "Mock authentication nonce: " + String.valueOf(digit).repeat(64);
      String node = data.getFileName().toString();
      reader =
          new EffectiveReader(
              data,
              node + ".example",
              node,
              "replicator",
              new Digests(SecretCipher.of(control).orElse(null)));
    }

    void set(String name, String type, String value) {
      rows.removeIf(row -> row.name().equals(name));
      rows.add(new Row(name, type, "", "", value, value, false, data + "/postgresql.conf", 1));
    }

    void write(String file, String... lines) throws IOException {
      Files.createDirectories(data.resolve(file).getParent());
      Files.write(data.resolve(file), List.of(lines));
    }

    void trust(String... authorities) throws IOException {
      set("ssl", "bool", "on");
      set("ssl_ca_file", "string", "ca.crt");
      write("ca.crt", authorities);
    }

    void revoke(String list) throws IOException {
      set("ssl_crl_file", "string", "all.crl");
      write("all.crl", pem(list));
    }

    String stored() {
      return reader.read(new LoadedSettings(rows), List.of(), now).encode();
    }

    EffectiveConfiguration read() {
      return EffectiveConfiguration.parse(stored());
    }
  }

  @BeforeEach
  void create(@TempDir Path directory) throws IOException {
    one = new Server(directory.resolve("pg1"));
    two = new Server(directory.resolve("pg2"));
  }

  private static String pem(String name) throws IOException {
    try (InputStream in = EffectiveReaderTest.class.getResourceAsStream("/trust/" + name)) {
      return new String(in.readAllBytes(), StandardCharsets.US_ASCII);
    }
  }

  private List<String> differences() {
    return new Comparison(
            new Comparison.Side("on pg1", one.read(), Map.of()),
            new Comparison.Side("on pg2", two.read(), Map.of()))
        .differences().stream().map(Difference::text).toList();
  }

  @Test
  void rulesCountByTheirEffect() throws IOException {
    one.write("pg_hba.conf", LOCAL, APP, REJECT);
    two.write(
        "pg_hba.conf",
        "host replication rale_site all reject  # rale-pg drill",
        "host \"app\" app 10.0.0.0 255.0.0.0 \\",
        " scram-sha-256 # ours",
        REJECT,
        APP,
        LOCAL);
    assertThat(differences()).isEmpty();

    two.write("pg_hba.conf", LOCAL, REJECT, APP);
    assertThat(differences()).singleElement().asString().endsWith("another place in the order");

    two.write("pg_hba.conf", LOCAL, REJECT);
    assertThat(differences()).containsExactly("the rule \"" + APP + "\" is only on pg1");
  }

  @Test
  void includedFilesAndListsOfNamesCount() throws IOException {
    one.write("pg_hba.conf", "host app alice,bob all md5", LOCAL);
    two.write("pg_hba.conf", "include_if_exists absent", "include_dir rules", LOCAL);
    two.write("rules/a.conf", "host app @people all md5");
    two.write("rules/b.conf.bak", REJECT);
    two.write("rules/people", "bob # since May", "alice");
    assertThat(differences()).isEmpty();

    two.write("rules/people", "alice");
    assertThat(differences()).singleElement().asString().contains("alice,bob");
  }

  @Test
  void fileThatIncludesItselfIsUnknown() throws IOException {
    two.write("pg_hba.conf", "include pg_hba.conf");
    assertThat(two.read().files()).doesNotContainKey(Topic.RULES);
  }

  @Test
  void rulesBesideTheSharedOnesAreMarked() throws IOException {
    one.write(
        "pg_hba.conf",
        "host replication replicator all cert",
        APP,
        SharedBlock.BEGIN,
        LOCAL,
        SharedBlock.END);
    assertThat(one.read().files().get(Topic.RULES).entries())
        .extracting(Item::owner)
        .containsExactly(Owner.RALE, Owner.SERVER, Owner.ADMINISTRATOR);
  }

  @Test
  void mapsCountInAnyOrder() throws IOException {
    one.write("pg_ident.conf", "jobs root postgres", "web /^(.*)@example$ \\1");
    two.write("pg_ident.conf", "web  /^(.*)@example$  \\1 # all", "jobs \"root\" postgres");
    assertThat(differences()).isEmpty();

    Files.delete(two.data.resolve("pg_ident.conf"));
    assertThat(differences()).singleElement().asString().contains("\"jobs root postgres\"");
  }

  @Test
  void secretsAreComparedButCannotBeReadOrGuessedWithoutTheKey() throws IOException {
    for (Server server : List.of(one, two)) {
      server.write("pg_hba.conf", LDAP + "hunter2");
      server.set("app.anything", "", "hunter2");
      server.set("archive_command", "string", "push hunter2");
    }
    assertThat(differences()).isEmpty();
    assertThat(one.stored()).doesNotContain("hunter2");

    two.useKey('2');
    assertThat(two.read().files().get(Topic.RULES).digest())
        .isNotEqualTo(one.read().files().get(Topic.RULES).digest());
    for (String name : List.of("app.anything", "archive_command")) {
      assertThat(two.read().setting(name).text()).isNotEqualTo(one.read().setting(name).text());
      assertThat(two.read().setting(name).neutral())
          .isNotEqualTo(one.read().setting(name).neutral());
    }
    assertThat(differences()).as("digests with different keys").isEmpty();

    two.useKey('1');
    two.write("pg_hba.conf", LDAP + "other");
    two.set("app.anything", "", "other");
    assertThat(differences())
        .containsExactly(
            "the rule \"host all all all ldap\" has other options",
            "app.anything has another value");
  }

  @Test
  void ownNamesAndPathsAreNoDifference() {
    for (Server server : List.of(one, two)) {
      String node = server.data.getFileName().toString();
      server.set("archive_command", "string", "push %s /wal/%s".formatted(server.data, node));
      server.set("log_line_prefix", "string", node + ".example %m");
      server.set("archive_cleanup_command", "string", "clean /wal/pg1");
      server.set("log_directory", "string", "log" + node.hashCode());
      server.set("app.home", "", "/srv/" + node.hashCode());
    }
    one.set("archive_mode", "enum", "on");
    two.set("archive_mode", "enum", "always");
    assertThat(differences()).isEmpty();
  }

  @Test
  void originTellsTheSharedBlockAndTheAgentsValuesFromOthers() throws IOException {
    one.write(
        "postgresql.conf", SharedBlock.BEGIN + ", version 4 of 9: x", "a", SharedBlock.END, "b");
    String main = one.data + "/postgresql.conf";
    String auto = one.data + "/postgresql.auto.conf";
    one.rows.addAll(
        List.of(
            new Row("a", "bool", "", "off", "on", "on", false, main, 2),
            new Row("b", "bool", "", "off", "on", "on", false, main, 4),
            new Row("c", "bool", "", "off", "on", "on", false, auto, 2),
            new Row("d", "bool", "", "off", "on", "on", false, auto, 3),
            new Row("rale.d", "", "", "", "on", "on", false, auto, 4),
            new Row("e", "bool", "", "off", "on", "", true, "", 0),
            new Row("f", "bool", "", "off", "on", "", false, "", 0)));

    assertThat(one.read().sharedVersion()).isEqualTo(4);
    assertThat(one.read().settings().values())
        .extracting(EffectiveConfiguration.Value::origin)
        .containsExactly(
            Origin.SHARED,
            Origin.FILE,
            Origin.ALTER_SYSTEM,
            Origin.AGENT,
            Origin.AGENT,
            Origin.DERIVED);
  }

  @ParameterizedTest
  @CsvSource({
    "integer, ms, 90000, 90s",
    "integer, ms, 1.5min, 90s",
    "integer, 8kB, 16384, 128MB",
    "integer, 8kB, 131073 kB, 128MB",
    "integer, kB, -1, -1",
    "real, ms, 0.5, 500us",
    "real, '', 1.10, 1.1",
    "integer, '', 100, 100",
    "bool, '', Yes, on",
    "enum, '', TRUE, on"
  })
  void valueHasOneSpelling(String type, String unit, String value, String expected) {
    Row row = new Row("any", type, unit, "", value, value, false, "", 0);
    assertThat(LoadedSettings.canonical(row, value)).isEqualTo(expected);
  }

  @Test
  void authoritiesCountByNameAndKeyWhileTlsIsOn() throws IOException {
    now = Instant.parse("2030-01-01T00:00:00Z");
    one.trust(pem("company.crt"), pem("partner.crt"));
    two.trust("a remark", pem("partner.crt"), pem("company-renewed.crt"));
    assertThat(differences()).isEmpty();

    two.trust(pem("company.crt"));
    assertThat(differences())
        .containsExactly("the authority \"CN=Partner\" in ssl_ca_file is only on pg1");

    one.set("ssl", "bool", "off");
    two.set("ssl", "bool", "off");
    assertThat(differences()).isEmpty();
  }

  @Test
  void rotationExcusesOnlyRalesOwnAuthorities() throws IOException {
    String mark = "# rale rotation 1, signature 00";
    one.trust(pem("rale2.crt"));
    two.trust(pem("rale.crt"), pem("rale2.crt"));
    assertThat(differences()).hasSize(1);

    two.trust(mark, pem("rale.crt"), pem("rale2.crt"));
    assertThat(differences()).isEmpty();

    two.trust(mark, pem("rale.crt"), pem("partner.crt"));
    assertThat(differences()).singleElement().asString().contains("Partner").doesNotContain("RALE");
  }

  @Test
  void revocationListsCountByWhatTheyRevokeUntilTheyExpire() throws IOException {
    one.trust(pem("company.crt"));
    two.trust(pem("company.crt"));
    one.revoke("revoked-renewed.crl");
    assertThat(differences())
        .containsExactly("the revocation list of \"CN=Company\" is only on pg1");

    two.revoke("empty.crl");
    assertThat(differences())
        .containsExactly("the revocation list of \"CN=Company\" is not the same");

    two.revoke("revoked.crl");
    assertThat(differences()).isEmpty();

    now = Instant.parse("2026-05-01T00:00:00Z");
    assertThat(differences()).singleElement().asString().contains("the expired revocation list");
  }

  @Test
  void directoryOfListsCountsOnlyWithHashedNames() throws IOException {
    one.trust(pem("company.crt"));
    two.trust(pem("company.crt"));
    one.revoke("revoked.crl");
    two.set("ssl_crl_dir", "string", "lists");
    two.write("lists/company.crl", pem("revoked.crl"));
    assertThat(differences()).singleElement().asString().contains("without a list");

    two.write("lists/0a1b2c3d.r0", pem("empty.crl"));
    two.write("lists/0a1b2c3d.r1", pem("revoked.crl"));
    assertThat(differences()).isEmpty();
  }

  @Test
  void thousandsOfRulesAreStillCompared() throws IOException {
    List<String> many = new ArrayList<>();
    for (int number = 0; number < 3000; number++) {
      many.add("host app user%d all md5".formatted(number));
    }
    one.write("pg_hba.conf", many.toArray(String[]::new));
    two.write("pg_hba.conf", many.reversed().toArray(String[]::new));
    assertThat(one.stored()).hasSizeLessThan(64 << 10);
    assertThat(differences()).isEmpty();

    two.write("pg_hba.conf", many.subList(1, 3000).toArray(String[]::new));
    assertThat(differences()).containsExactly("pg_hba.conf has other contents");
  }
}
