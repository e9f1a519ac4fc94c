package org.rale.pg.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.SharedSettings;
import org.rale.agentkeys.States;
import org.rale.agentkeys.Text;
import org.rale.client.output.Failure;

final class SettingsChangeReviewTest {
  private static final String FAST = "synchronous_mode=on failover=fast";
  private static final String STOPPED = "node/pg2=conn=db2:5432 state=dead tl=2 lsn=0";

  private SharedSettings present = SharedSettings.NONE;

  /** Returns the report of an agent with this file, which obeys the present settings. */
  private String agent(String name, String file, String... unused) {
    Map<String, String> settings = new HashMap<>(Text.fields(file));
    present
        .values()
        .forEach((key, value) -> settings.put(key, List.of(unused).contains(key) ? "1s" : value));
    return details(
        name,
        Inventory.NONE
            .withSettings(settings)
            .withSharing(
                new SharedSettings.Report(present.stamp(), Text.fields(file), List.of(unused))));
  }

  private static String ignoring(String name, String settings) {
    return details(name, Inventory.NONE.withSettings(Text.fields(settings)));
  }

  private static String details(String name, Inventory inventory) {
    return "detail/node/" + name + "=" + States.details(inventory);
  }

  private void share(String values) {
    present = present.with(Text.fields(values), 0);
  }

  private SettingsChangeReview review(String change, boolean force, String... keys) {
    return new SettingsChangeReview(
        States.healthy(keys), present, present.with(Text.fields(change), 0), force);
  }

  private List<String> check(String change, String... keys) throws Failure {
    return review(change, false, keys).check();
  }

  @Test
  void eachAgentMustBeAbleToUseTheValues() throws Failure {
    String[] agents = {agent("pg1", FAST + " ttl=20"), agent("pg2", FAST + " ttl=10")};

    assertThat(check("pause_tolerance=5s", agents)).isEmpty();
    assertThatThrownBy(() -> check("pause_tolerance=8s", agents))
        .hasMessageStartingWith("pg2: a ttl of 10 s");
    assertThatThrownBy(() -> check("synchronous_mode=off", agents))
        .hasMessageContaining("needs a synchronous standby");
    assertThat(check("synchronous_mode=off failover=lease", agents)).isEmpty();
    assertThatThrownBy(() -> check("synchronous_mode=off failover=fast", "node/pg1", "node/pg2"))
        .hasMessageContaining("needs a synchronous standby");
  }

  @Test
  void valueThatWasUnusableBeforeBlocksNoOther() throws Failure {
    share("pause_tolerance=8s");
    String[] agents = {
      agent("pg1", FAST + " ttl=20"), agent("pg2", FAST + " ttl=10", "pause_tolerance")
    };

    assertThat(check("stall_timeout=2s", agents)).isEmpty();
    assertThat(check("pause_tolerance=4s", agents)).isEmpty();
    assertThatThrownBy(() -> check("pause_tolerance=9s", agents)).hasMessageStartingWith("pg2: ");
  }

  @Test
  void agentThatWouldIgnoreTheChangeIsNamed() {
    String primary = agent("pg1", FAST);

    assertThatThrownBy(
            () -> check("stand_in=off", primary, ignoring("pg2", "shared_configuration=off")))
        .hasMessageContaining(
            "pg2 would ignore the change, because its shared_configuration is off");
    assertThatThrownBy(
            () -> check("stand_in=off", primary, ignoring("pg2", "shared_configuration=on")))
        .hasMessageContaining("pg2 would ignore the change, because it runs release");
    assertThatThrownBy(() -> check("stand_in=off", primary))
        .hasMessageContaining("pg2 has not reported");
  }

  @Test
  void strictNeedsAStandbyUnlessCommitsWaitAlready() throws Failure {
    assertThat(check("synchronous_mode=strict", agent("pg1", FAST), agent("pg2", FAST))).isEmpty();
    assertThat(check("stand_in=off", agent("pg1", FAST), "node/pg2")).isEmpty();
    assertThatThrownBy(
            () -> check("synchronous_mode=strict", agent("pg1", FAST), agent("pg2", FAST), STOPPED))
        .hasMessageContaining("every commit would wait");
    assertThatThrownBy(() -> check("synchronous_mode=strict", agent("pg1", FAST), "node/pg2"))
        .hasMessageContaining("every commit would wait");
    share("synchronous_mode=strict");
    assertThat(check("stand_in=off", agent("pg1", FAST), "node/pg2")).isEmpty();
  }

  @Test
  void onlyThePrimaryCanKeepTheModeStrict() throws Failure {
    String strict = "synchronous_mode=strict shared_configuration=off";
    String[] agents = {
      agent("pg1", "synchronous_mode=strict failover=fast"), ignoring("pg2", strict)
    };

    assertThat(check("synchronous_mode=on", agents))
        .singleElement()
        .asString()
        .startsWith("pg2 may stay in its mode");
    assertThat(check("synchronous_mode=off failover=lease", agents)).hasSize(1);
    for (String change :
        List.of("synchronous_mode=on stand_in=off", "failover=lease", "synchronous_mode=strict")) {
      assertThatThrownBy(() -> check(change, agents)).hasMessageContaining("pg2 would ignore");
    }
    assertThatThrownBy(
            () -> check("synchronous_mode=on", ignoring("pg1", strict), agent("pg2", FAST)))
        .hasMessageContaining("pg1 would ignore");
    assertThatThrownBy(() -> check("synchronous_mode=on", agent("pg1", FAST), agents[1]))
        .hasMessageContaining("pg2 would ignore");
  }

  @Test
  void resetOfTheModeInARestoredStoreNeedsForce() throws Failure {
    String[] keys = {"node/pg1", "node/pg2", "restored=1"};

    assertThatThrownBy(() -> check("synchronous_mode=", keys))
        .hasMessageContaining("restored store");
    assertThat(check("stand_in=", keys)).isEmpty();
    assertThat(review("synchronous_mode=", true, keys).check()).isEmpty();
  }

  @Test
  void resetThatMayWeakenTheModeNeedsForce() throws Failure {
    share("synchronous_mode=strict");
    String strict = agent("pg1", "synchronous_mode=strict");
    String weaker = agent("pg2", FAST);

    assertThat(check("synchronous_mode=", strict, agent("pg2", "synchronous_mode=strict")))
        .isEmpty();
    assertThatThrownBy(() -> check("synchronous_mode=", strict, weaker))
        .hasMessageContaining("on pg2 from strict to on");
    assertThatThrownBy(
            () -> check("synchronous_mode=", strict, "node/pg2", "server/pg2=conn=db2:5432"))
        .hasMessageContaining("may weaken synchronous_mode on pg2");
    assertThat(review("synchronous_mode=", true, strict, weaker).check()).isEmpty();

    share("synchronous_mode=on");
    assertThat(
            check("synchronous_mode=", agent("pg1", FAST), agent("pg2", "synchronous_mode=strict")))
        .isEmpty();
    share("synchronous_mode=off");
    assertThat(
            check(
                "synchronous_mode=",
                agent("pg1", "synchronous_mode=on"),
                "node/pg2",
                "server/pg2=conn=db2:5432"))
        .isEmpty();
  }
}
