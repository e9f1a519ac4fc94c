package org.rale.agentkeys.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.EffectiveConfiguration;
import org.rale.agentkeys.EffectiveConfiguration.Entries;
import org.rale.agentkeys.EffectiveConfiguration.Item;
import org.rale.agentkeys.EffectiveConfiguration.Origin;
import org.rale.agentkeys.EffectiveConfiguration.Owner;
import org.rale.agentkeys.EffectiveConfiguration.Topic;
import org.rale.agentkeys.EffectiveConfiguration.Value;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.States;

final class FailoverChangesTest {
  private final Server primary = new Server("pg1");
  private final Server standby = new Server("pg2");

  private static final class Server {
    final String name;
    final Map<String, Value> settings = new HashMap<>();
    final Map<Topic, Entries> files = new HashMap<>();
    final Map<String, String> agent = new HashMap<>(Map.of("shared_configuration", "on"));
    final Set<String> pending = new HashSet<>();
    final Set<String> changing = new HashSet<>();
    long version = 3;

    Server(String name) {
      this.name = name;
    }

    void set(String setting, String text, Origin origin) {
      String file = origin == Origin.FILE ? "/my data/postgresql.conf" : "";
      settings.put(setting, new Value(text, text, origin, origin == Origin.DERIVED, file));
    }

    void has(Topic topic, Owner owner, String... labels) {
      List<Item> entries =
          List.of(labels).stream().map(label -> new Item(label, label, 0, owner)).toList();
      files.put(
          topic, new Entries(List.of("/" + name + "/a.conf"), List.of(labels).toString(), entries));
    }

    List<String> keys() {
      return List.of(
          "settings/" + name + "=ssl=on pg_hba.conf=#1",
          "detail/settings/%s=%s"
              .formatted(
                  name,
                  new EffectiveConfiguration("k", version, settings, files, pending, changing)
                      .encode()),
          "detail/node/%s=%s"
              .formatted(
                  name, States.details(new Inventory(180_000, List.of(), List.of(), agent))));
    }
  }

  private ClusterState state(String... changes) {
    List<String> keys = new ArrayList<>(primary.keys());
    keys.addAll(standby.keys());
    keys.addAll(List.of(changes));
    return States.healthy(keys.toArray(String[]::new));
  }

  private List<Problem> problems(String... changes) {
    return Diagnosis.of(state(changes)).problems();
  }

  private String hint() {
    assertThat(problems()).hasSize(1);
    return problems().getFirst().hint().replaceFirst("; if this is intended.*", "");
  }

  private Set<String> inStatus(String... changes) {
    return FailoverChanges.table(state(changes), AgentReport::mayLead).keySet();
  }

  private void differInMapsAndTrust() {
    for (Topic topic : List.of(Topic.MAPS, Topic.AUTHORITIES, Topic.REVOCATIONS)) {
      primary.has(topic, Owner.ADMINISTRATOR, "x");
      standby.has(topic, Owner.ADMINISTRATOR);
    }
  }

  @Test
  void oneWarningListsTheDifferencesAndEachCanBeAccepted() {
    differInMapsAndTrust();
    primary.set("app.limit", "5", Origin.FILE);
    primary.set("jit", "off", Origin.FILE);
    assertThat(problems())
        .singleElement()
        .satisfies(each -> assertThat(each.code()).isEqualTo(ProblemCode.CONFIGURATION_DIFFERS))
        .extracting(Problem::text)
        .asString()
        .startsWith("pg2: ")
        .contains("pg_ident.conf", "ssl_ca_file", "app.limit", "jit is off on pg1")
        .contains("compare /pg1/a.conf on pg1 with /pg2/a.conf on pg2");

    primary.agent.put(
        "accepted_warnings",
        "configuration_differs:app.limit, configuration_differs:pg_ident.conf");
    standby.agent.put(
        "accepted_warnings",
        "configuration_differs:ssl_ca_file, configuration_differs:ssl_crl_dir");
    assertThat(problems())
        .singleElement()
        .extracting(Problem::message)
        .isEqualTo(
            "a failover would change the configuration: jit is off on pg1 and the default on pg2");
    assertThat(Diagnosis.of(state()).accepted()).singleElement().asString().contains("app.limit");
    assertThat(FailoverChanges.of(state()).getFirst().differences()).hasSize(5);
    assertThat(Successors.ready(state())).containsExactly("pg2");
  }

  @Test
  void rulesAndTheAgentsSettingsKeepTheirCodes() {
    primary.has(Topic.RULES, Owner.ADMINISTRATOR, "a");
    standby.has(Topic.RULES, Owner.ADMINISTRATOR);
    primary.agent.putAll(Map.of("stall_timeout", "2s", "on_promote", "a command"));
    standby.agent.putAll(Map.of("stall_timeout", "3s", "on_promote", ""));
    primary.agent.put("accepted_warnings", "configuration_differs");
    assertThat(problems())
        .extracting(Problem::code)
        .containsExactly(ProblemCode.ACCESS_RULES_DIFFER, ProblemCode.AGENT_SETTING_DIFFERS);

    primary.agent.put("accepted_warnings", "access_rules_differ, agent_setting_differs:on_promote");
    assertThat(hint()).isEqualTo("run rale-pg config set stall_timeout=2s");
    standby.agent.put("shared_configuration", "off");
    assertThat(hint()).doesNotContain("config set");
  }

  @ParameterizedTest
  @CsvSource({
    "shared_buffers, 1GB, false",
    "autovacuum_work_mem, -1, false",
    "max_wal_size, 8GB, false",
    "max_parallel_workers_per_gather, 4, false",
    "timescaledb.max_background_workers, 4, false",
    "hot_standby_feedback, on, false",
    "default_transaction_read_only, on, false",
    "temp_file_limit, 1GB, true",
    "max_connections, 200, true",
    "log_statement, ddl, true"
  })
  void sizesAndWorkersAreShownWithoutAWarning(String name, String value, boolean warns) {
    standby.set(name, value, Origin.FILE);
    assertThat(problems()).hasSize(warns ? 1 : 0);
    assertThat(inStatus()).containsExactly(name);
  }

  @Test
  void whatRightlyDiffersIsShownNowhere() {
    standby.set("ssl_cert_file", "pg2.crt", Origin.FILE);
    standby.set("recovery_min_apply_delay", "1h", Origin.FILE);
    standby.set("max_stack_depth", "1MB", Origin.DERIVED);
    primary.set("max_stack_depth", "2MB", Origin.DERIVED);
    standby.set("max_slot_wal_keep_size", "1GB", Origin.AGENT);
    standby.set("wal_level", "logical", Origin.SHARED);
    primary.pending.add("wal_level");
    primary.set("max_connections", "200", Origin.SHARED);
    standby.pending.add("max_connections");
    assertThat(problems()).isEmpty();
    assertThat(inStatus()).isEmpty();

    primary.set("ssl", "on", Origin.AGENT);
    assertThat(hint()).contains("ssl_cert_file in rale-pg.conf");
  }

  @Test
  void serverThatMayNotLeadCountsOnlyForAnImport() {
    differInMapsAndTrust();
    standby.set("jit", "off", Origin.FILE);
    String barred = States.STANDBY + " lead=off";
    assertThat(problems(barred))
        .extracting(Problem::code)
        .containsExactly(ProblemCode.NO_FAILOVER_CANDIDATE);
    assertThat(inStatus(barred)).isEmpty();
    assertThat(FailoverChanges.ofImport(state(barred))).containsExactly("jit");
  }

  @Test
  void changeThatIsUnderWayIsNoWarningYet() {
    primary.set("jit", "off", Origin.SHARED);
    assertThat(problems()).hasSize(1);
    assertThat(problems("request=reload pg2 5")).isEmpty();

    primary.changing.add("jit");
    assertThat(problems()).isEmpty();
    assertThat(inStatus()).containsExactly("jit");

    primary.changing.clear();
    primary.version++;
    assertThat(problems()).isEmpty();

    primary.agent.put("shared_configuration", "off");
    standby.agent.put("shared_configuration", "off");
    assertThat(problems()).as("no version is on its way").hasSize(1);
  }

  @Test
  void hintSharesThePrimarysValueAndRemovesWhatWouldHideIt() {
    primary.set("search_path", "\"$user\", app", Origin.ALTER_SYSTEM);
    standby.set("jit", "off", Origin.ALTER_SYSTEM);
    standby.set("app.x", "1", Origin.FILE);
    assertThat(hint())
        .isEqualTo(
            """
            run rale-pg config set search_path='"$user", app'; \
            on pg1, run ALTER SYSTEM RESET search_path; \
            on pg2, run sed -i --follow-symlinks '/^\\s*app\\.x[ \\t=]/Id' '/my data/postgresql.conf'; \
            on pg2, run ALTER SYSTEM RESET jit; then run rale-pg reload --all\
            """);
  }

  @Test
  void hintWithoutSharingAltersTheStandby() {
    primary.agent.clear();
    primary.set("search_path", "\"$user\", \"it's, a\"", Origin.FILE);
    assertThat(hint())
        .startsWith("on pg2, run ALTER SYSTEM SET search_path = '$user', 'it''s, a';");
  }

  @Test
  void hintSpreadsNoValueThatLosesCommits() {
    primary.set("fsync", "off", Origin.FILE);
    assertThat(hint()).startsWith("on pg1, run ALTER SYSTEM SET fsync = 'on';");
  }

  @Test
  void hintImportsRulesOnlyIfThatEndsTheDifference() {
    primary.has(Topic.RULES, Owner.SERVER, "a");
    standby.has(Topic.RULES, Owner.ADMINISTRATOR);
    assertThat(hint()).isEqualTo("on pg1, run rale-pg config import-rules --force");

    Server third = new Server("pg3");
    third.has(Topic.RULES, Owner.ADMINISTRATOR, "its own");
    List<String> keys = new ArrayList<>(third.keys());
    keys.add(States.STANDBY.replace("pg2", "pg3"));
    assertThat(problems(keys.toArray(String[]::new)))
        .isNotEmpty()
        .noneMatch(each -> each.hint().contains("import-rules"));

    standby.has(Topic.RULES, Owner.SERVER, "b");
    assertThat(hint()).startsWith("on pg2, run scp -- db1:/pg1/a.conf /pg2/a.conf;");
    standby.has(Topic.RULES, Owner.RALE, "b");
    assertThat(hint()).startsWith("compare ");
  }

  @Test
  void hintCopiesOnlyAPlainPathOfAConfigurationFile() {
    primary.has(Topic.MAPS, Owner.ADMINISTRATOR, "x");
    for (String path : List.of("/x;reboot.conf", "/etc/passwd", "elsewhere:/a.conf")) {
      standby.files.put(Topic.MAPS, new Entries(List.of(path), "#other", List.of()));
      assertThat(hint()).doesNotContain("scp");
    }
  }

  @Test
  void hintForASecretCannotBeRunAsItIsAndKeepsTheOnlyCopy() {
    primary.set("app.secret", EffectiveConfiguration.DIGEST + "0123456789ab", Origin.ALTER_SYSTEM);
    assertThat(hint())
        .startsWith("run rale-pg config set app.secret=<value>;")
        .doesNotContain("RESET");
    standby.agent.put("shared_configuration", "off");
    primary.agent.put("shared_configuration", "off");
    assertThat(hint()).contains("ALTER SYSTEM SET \"app.secret\" = <value>;");
  }

  @Test
  void hintSharesTheStricterMode() {
    for (List<String> modes :
        List.of(
            List.of("on", "strict", "strict"),
            List.of("off", "on", "on"),
            List.of("on", "off", "on"))) {
      primary.agent.put("synchronous_mode", modes.get(0));
      standby.agent.put("synchronous_mode", modes.get(1));
      assertThat(hint()).isEqualTo("run rale-pg config set synchronous_mode=" + modes.get(2));
    }
  }

  @Test
  void besideRelease09OnlyTheRulesAreAWarning() {
    differInMapsAndTrust();
    primary.set("log_statement", "ddl", Origin.FILE);
    String old = States.STANDBY + " release=0.9.0";
    String noDetails = "detail/settings/pg2";
    assertThat(problems(old, noDetails, "settings/pg2=jit=off pg_hba.conf=#1")).isEmpty();
    assertThat(problems(old, noDetails, "settings/pg2=jit=off pg_hba.conf=#2"))
        .extracting(Problem::code)
        .containsExactly(ProblemCode.ACCESS_RULES_DIFFER);
    assertThat(problems(old, noDetails, "settings/pg2=")).isEmpty();
  }

  @Test
  void reportOfVersion1IsReadWithoutWhatCouldHarmAndALaterOneIsNot() {
    String stored =
        """
        {"version":1,"key":"#a","shared":4,"pending":["port"],"changing":[],"settings":{\
        "jit":{"value":"o\\u001bff","origin":"alter_system"},"a;b":{"value":"1","origin":"file"}},\
        "rules":{"paths":["/p"],"digest":"#d","entries":[{"id":"#i","label":"l","rank":2,"owner":"rale"}]}}\
        """;
    assertThat(EffectiveConfiguration.parse(stored))
        .isEqualTo(
            new EffectiveConfiguration(
                "#a",
                4,
                Map.of("jit", new Value("o_ff", "o_ff", Origin.ALTER_SYSTEM, false, "")),
                Map.of(
                    Topic.RULES,
                    new Entries(List.of("/p"), "#d", List.of(new Item("#i", "l", 2, Owner.RALE)))),
                Set.of("port"),
                Set.of()));
    assertThat(EffectiveConfiguration.parse(stored.replaceFirst("1", "2"))).isNull();
    assertThat(EffectiveConfiguration.parse(stored.substring(0, 99))).isNull();
  }
}
