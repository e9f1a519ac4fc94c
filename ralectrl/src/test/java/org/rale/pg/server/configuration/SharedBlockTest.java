package org.rale.pg.server.configuration;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.pg.server.configuration.SharedBlock.Succession;
import org.rale.postgres.SharedConfiguration;

class SharedBlockTest {
  private static final String REPLICATION = "host replication replicator all scram-sha-256";

  private static SharedConfiguration setting(String value) {
    return SharedConfiguration.NONE.with(Map.of("work_mem", value), List.of());
  }

  private static SharedConfiguration rules(String... rules) {
    return SharedConfiguration.NONE.with(Map.of(), List.of(rules));
  }

  @Test
  void linesAroundTheSettingsAreKept() {
    String first = SharedBlock.withSettings("before = 1", setting("1MB"));
    assertThat(SharedBlock.withSettings(first, setting("1MB"))).isEqualTo(first);
    assertThat(SharedBlock.withSettings(first + "after = 1\n", setting("2MB")))
        .isEqualTo(first.replace("1MB", "2MB") + "after = 1\n")
        .startsWith("before = 1\n");
  }

  @Test
  void anEditorsLineEndsDoNotHideTheBlock() {
    String saved = SharedBlock.withSettings("", setting("1MB")).replace("\n", "\r\n");
    assertThat(SharedBlock.withSettings(saved, setting("2MB")))
        .contains("2MB")
        .doesNotContain("1MB");
  }

  @Test
  void aBlockWithoutItsEndSwallowsNothing() {
    String broken =
        SharedBlock.withSettings("", setting("1MB")).replace("# END", "#") + "own = 1\n";
    assertThat(
            SharedBlock.withSettings(
                SharedBlock.withSettings(broken, setting("2MB")), setting("3MB")))
        .containsSubsequence("own = 1", "3MB");
  }

  @Test
  void noSharedRuleLocksOutTheStandbys() {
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
  void aStoreThatHasGoneBackInTimeIsNoticed() {
    String file = SharedBlock.withSettings("", version(7, 1000));
    assertThat(SharedBlock.succession(file, version(7, 1000))).isEqualTo(Succession.FOLLOWS);
    assertThat(SharedBlock.succession(file, version(8, 900))).isEqualTo(Succession.FOLLOWS);
    assertThat(SharedBlock.succession(file, version(5, 500))).isEqualTo(Succession.OUTDATED);
    assertThat(SharedBlock.succession(file, version(1, 2000))).isEqualTo(Succession.UNRELATED);
    assertThat(SharedBlock.succession("", version(5, 500))).isEqualTo(Succession.FOLLOWS);
  }

  private static SharedConfiguration version(long number, long epochMs) {
    return new SharedConfiguration(number, epochMs, "", Map.of(), List.of());
  }
}
