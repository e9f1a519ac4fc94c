package org.rale.agentkeys;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SharedSettingsTest {
  private static final SharedSettings STRICT =
      SharedSettings.NONE.with(Map.of("synchronous_mode", "strict"), 1000);

  @Test
  void version1KeepsItsForm() {
    String text =
        "version=1 durability_exceptions=1001:role~3A~22a+~2A~7E~C3~A9~22~2C+fsync failover=1001"
            + " synchronous_mode=1000:strict";
    SharedSettings settings =
        STRICT.with(Map.of("failover", "", "durability_exceptions", "role:\"a *~é\", fsync"), 5);

    assertThat(settings.encode()).isEqualTo(text);
    assertThat(SharedSettings.of(States.of("agent-settings=" + text))).isEqualTo(settings);
    assertThat(settings.values()).containsOnlyKeys("durability_exceptions", "synchronous_mode");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "version=2",
        "version=1 failover=x:fast",
        "version=1 failover=0:fast",
        "version=1 failover=1:a~0Ab",
        "version=1 failover=1:~z",
        "version=1 failover=999999999999999999:fast"
      })
  void otherValuesAreUnreadable(String text) {
    assertThat(SharedSettings.of(States.of("agent-settings=" + text))).isNull();
  }

  @Test
  void hintNamesTheCommandOnlyIfEveryAgentObeys() {
    String obeys =
        "="
            + States.details(
                Inventory.NONE.withSharing(new SharedSettings.Report(0, Map.of(), List.of())));

    assertThat(SharedSettings.areObeyed(States.healthy("detail/node/pg1" + obeys))).isFalse();
    assertThat(
            SharedSettings.areObeyed(
                States.healthy("detail/node/pg1" + obeys, "detail/node/pg2" + obeys)))
        .isTrue();
    assertThat(SharedSettings.howToSet(true, "stand_in", "off"))
        .isEqualTo("run rale-pg config set stand_in=off");
    assertThat(SharedSettings.howToSet(false, "stand_in", "off")).contains("rale-pg.conf");
  }

  @Test
  void storeCannotNameAProgram() {
    assertThat(SharedSettings.parse("version=1 on_promote=5:reboot shared_configuration=5:on"))
        .isEqualTo(SharedSettings.NONE);
  }

  @Test
  void laterChangeOfEachSettingWinsInEitherOrder() {
    SharedSettings lost = STRICT.with(Map.of("synchronous_mode", "", "failover", "fast"), 2000);
    SharedSettings restored = STRICT.with(Map.of("failover", "lease", "stand_in", "off"), 3000);
    SharedSettings tie = STRICT.with(Map.of("failover", "fast"), 3000);

    assertThat(lost.merge(restored).values())
        .isEqualTo(Map.of("failover", "lease", "stand_in", "off"));
    assertThat(restored.merge(lost)).isEqualTo(lost.merge(restored));
    assertThat(restored.merge(tie)).isEqualTo(tie.merge(restored));
  }

  @Test
  void rosterKeepsThemOnlyForItsOwnDatabase() {
    Roster roster = new Roster("77", Map.of("a", new Address("h1", 5432)), STRICT);
    String text = "1 77\na h1:5432\n:settings version=1;synchronous_mode=1000:strict\n";

    assertThat(roster.encode()).isEqualTo(text);
    assertThat(Roster.parse(text)).isEqualTo(roster);
    assertThat(roster.updatedBy(States.of()).settings()).isEqualTo(STRICT);
    assertThat(roster.updatedBy(States.of("system=77", "agent-settings=x")).settings())
        .isEqualTo(STRICT);
    assertThat(roster.updatedBy(States.of("system=78")).settings()).isEqualTo(SharedSettings.NONE);
    assertThat(Roster.NONE.updatedBy(States.of("agent-settings=" + STRICT.encode())).settings())
        .isEqualTo(STRICT);
  }
}
