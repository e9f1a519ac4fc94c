package org.rale.pg.server.configuration;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.pg.server.configuration.SharedBlock.Succession;

class SharedBlockTest {
  private static final String REPLICATION = "host replication replicator all scram-sha-256";

  private static SharedConfiguration setting(String value) {
    return SharedConfiguration.NONE.with(Map.of("work_mem", value), List.of());
  }

  private static SharedConfiguration rules(String... rules) {
    return SharedConfiguration.NONE.with(Map.of(), List.of(rules));
  }

  @Test
  void rewritingTheSharedBlockKeepsTheLinesBeforeAndAfterIt() {
    String first = SharedBlock.withSettings("before = 1", setting("1MB"));
    assertThat(SharedBlock.withSettings(first, setting("1MB"))).isEqualTo(first);
    assertThat(SharedBlock.withSettings(first + "after = 1\n", setting("2MB")))
        .isEqualTo(first.replace("1MB", "2MB") + "after = 1\n")
        .startsWith("before = 1\n");
  }

  @Test
  void sharedBlockWithCrlfLineEndingsIsStillReplaced() {
    String saved = SharedBlock.withSettings("", setting("1MB")).replace("\n", "\r\n");
    assertThat(SharedBlock.withSettings(saved, setting("2MB")))
        .contains("2MB")
        .doesNotContain("1MB");
  }

  @Test
  void missingEndMarkerDoesNotDeleteTheFollowingLines() {
    String broken =
        SharedBlock.withSettings("", setting("1MB")).replace("# END", "#") + "own = 1\n";
    assertThat(
            SharedBlock.withSettings(
                SharedBlock.withSettings(broken, setting("2MB")), setting("3MB")))
        .containsSubsequence("own = 1", "3MB");
  }

  @Test
  void localReplicationRuleStaysAboveASharedRejectRule() {
    String file =
        SharedBlock.withRules(
            "local all all trust\n" + REPLICATION + "\n",
            rules("host all all all reject"),
            "replicator");
    assertThat(SharedBlock.rules(file)).containsExactly(REPLICATION, "host all all all reject");
    assertThat(SharedBlock.localRules("local all dba peer\n" + file, "replicator"))
        .containsExactly("local all dba peer");
  }

  @Test
  void rulesThatAreNoLongerSharedStayInForce() {
    String shared = SharedBlock.withRules(REPLICATION, rules("local all all peer"), "replicator");
    String own = SharedBlock.withRules(shared, rules(), "replicator");
    assertThat(SharedBlock.isIn(own)).isFalse();
    assertThat(SharedBlock.rules(own)).isEqualTo(SharedBlock.rules(shared));
  }

  @Test
  void storedVersionLowerThanInPostgresqlConfIsOutdatedOrUnrelatedByItsTimestamp() {
    String file = SharedBlock.withSettings("", version(7, 1000));
    assertThat(SharedBlock.succession(file, version(7, 1000))).isEqualTo(Succession.FOLLOWS);
    assertThat(SharedBlock.succession(file, version(8, 900))).isEqualTo(Succession.FOLLOWS);
    assertThat(SharedBlock.succession(file, version(5, 500))).isEqualTo(Succession.OUTDATED);
    assertThat(SharedBlock.succession(file, version(1, 2000))).isEqualTo(Succession.UNRELATED);
    assertThat(SharedBlock.succession("", version(5, 500))).isEqualTo(Succession.FOLLOWS);
  }

  private static String imported(String file) {
    return SharedBlock.withRules(
        file,
        rules(SharedBlock.rulesToShare(file, "replicator").toArray(String[]::new)),
        "replicator");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "host all,replication all 10.0.0.0/8 reject",
        "host all, replication all 10.0.0.0 255.0.0.0 reject",
        "hostssl app,replication +staff ::/0 cert",
        "host @barred all .example.com reject",
        "include barred.conf",
        "host \"caf\u00e9 #1\",replication all samenet reject"
      })
  void importKeepsReplicationRuleBelowAnEarlierRuleThatMayRestrictIt(String first) {
    String file = first + "\n" + REPLICATION + "\nhost all all all md5\n";
    String once =
        new String(imported(file).getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
    assertThat(SharedBlock.rules(once)).isEqualTo(SharedBlock.rules(file));
    assertThat(SharedBlock.rulesToShare(once, "replicator")).isEqualTo(SharedBlock.rules(file));
  }

  @Test
  void importMovesUnrestrictedReplicationRuleAboveTheSharedRules() {
    assertThat(SharedBlock.rules(imported("host all all all reject\n" + REPLICATION)))
        .containsExactly(REPLICATION, "host all all all reject");
  }

  @Test
  void rulesImportedByRelease04KeepTheirOrderOnAnotherServer() {
    String reject = "host all,replication all 10.0.0.0/8 reject";
    assertThat(
            SharedBlock.rules(
                SharedBlock.withRules(reject + "\n" + REPLICATION, rules(reject), "replicator")))
        .startsWith(reject, REPLICATION);
  }

  @Test
  void unsharedRejectRuleStaysAboveTheReplicationRuleThatItRestricts() {
    String reject = "host all,replication all 10.0.0.0/8 reject";
    String file = String.join("\n", "host app all all reject", reject, REPLICATION);
    assertThat(
            SharedBlock.rules(
                SharedBlock.withRules(file, rules("local all all peer"), "replicator")))
        .containsExactly(reject, REPLICATION, "local all all peer");
  }

  @Test
  void importingRandomHbaRulesChangesNoAuthenticationDecision() {
    Random random = new Random(1);
    for (int round = 0; round < 300; round++) {
      StringBuilder file = new StringBuilder();
      for (int line = 0; line < 7; line++) {
        for (String field :
            List.of(
                "host",
                "all replication postgres all,replication",
                "all replicator app",
                "all 10.0.0.1/32 10.0.0.2/32",
                "reject trust md5")) {
          String[] choices = field.split(" ");
          file.append(choices[random.nextInt(choices.length)]).append(' ');
        }
        file.append('\n');
      }
      String once = imported(file.toString());
      assertThat(decisions(file.toString()))
          .as("%s", file)
          .isEqualTo(decisions(once))
          .isEqualTo(decisions(imported(once)));
    }
  }

  private static List<String> decisions(String file) {
    List<String> methods = new ArrayList<>();
    for (String database : List.of("(all,)?replication", "(all\\S*|postgres)", "all\\S*")) {
      for (String user : List.of("replicator", "app", "other")) {
        for (int host = 1; host <= 3; host++) {
          Matcher first =
              Pattern.compile(
                      "host %s (all|%s) (all|10.0.0.%d/32) (?<method>\\w+)"
                          .formatted(database, user, host))
                  .matcher(file);
          methods.add(first.find() ? first.group("method") : "reject");
        }
      }
    }
    return methods;
  }

  private static SharedConfiguration version(long number, long epochMs) {
    return new SharedConfiguration(number, epochMs, "", Map.of(), List.of());
  }
}
