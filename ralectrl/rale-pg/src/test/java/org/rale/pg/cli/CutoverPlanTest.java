package org.rale.pg.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.RestoreGoal;
import org.rale.agentkeys.States;
import org.rale.agentkeys.TypedOrder;
import org.rale.agentkeys.TypedOrder.PlanExpiry.After;
import org.rale.client.output.Failure;
import org.rale.pg.admin.Orders;
import org.rale.pg.admin.SiteStates;

final class CutoverPlanTest {
  private static final BackupPolicy POLICY =
      new BackupPolicy(BackupPolicy.Location.DIRECTORY, "/backup", "main", null, 2);
  private static final ClusterState STATE = States.healthy("system=71");
  private static final String RESTORE =
      "backup=1F bytes=9 system=71 timeline=2 highest=3 history=2 ";
  private static final String UPGRADE = "from=15 to=18 seconds=20 overwrites=false ";

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # terms, archived, method,             expiry,           the plan says
          beside,  true,  BESIDE,                NEXT_BACKUP,      DATA.kept-TIME
          standby, true,  IN_PLACE_WITH_STANDBY, NEXT_BACKUP,      promote a standby
          standby, false, IN_PLACE_WITH_STANDBY, NEXT_BACKUP,      LOST FOR GOOD
          alone,   true,  IN_PLACE,              RESTORE_IN_PLACE, first take a full backup
          alone,   false, IN_PLACE,              NEXT_BACKUP,      DOES NOT RETURN
          alone,   '',    IN_PLACE,              NEXT_BACKUP,      DOES NOT RETURN
          """)
  void restorePromisesOnlyTheWayBackThatWasFound(
      String terms, String archived, Cutover.Method method, After expiry, String words)
      throws Failure {
    CutoverPlan plan = restore(terms, "archived=" + archived, true);

    assertThat(plan.toCutover("7f", STATE, "").method()).isEqualTo(method);
    assertThat(plan.goal()).isEqualTo(RestoreGoal.of(Optional.empty(), 2, POLICY));
    assertThat(plan.expiry()).isEqualTo(expiry);
    assertThat(String.join(" ", plan.steps()))
        .contains(words, "LOSES EVERY LATER COMMIT", "begin again: client.");
  }

  @ParameterizedTest
  @CsvSource({
    "history=, no valid",
    "system=72, another database",
    "backup=, no valid",
    "system=, no valid",
    "timeline=, no valid",
    "highest=x, no valid"
  })
  void restoreIsRefused(String facts, String reason) {
    assertThatThrownBy(() -> restore("beside", facts, true)).hasMessageContaining(reason);
  }

  @Test
  void otherDatabaseIsNamed() throws Failure {
    CutoverPlan plan = restore("beside", "system=72", false);

    assertThat(plan.steps()).anyMatch(step -> step.contains("ANOTHER DATABASE"));
  }

  @ParameterizedTest
  @CsvSource({
    "'', overwrites=true, history files",
    "'', overwrites=, no valid",
    "'', to=17, different versions",
    "'', from=14, different versions",
    "from= to=, from= to=, no valid",
    "seconds=, '', no valid"
  })
  void upgradeIsRefused(String primary, String standby, String reason) {
    assertThatThrownBy(() -> upgrade(primary, standby, false)).hasMessageContaining(reason);
  }

  @Test
  void forceAcceptsTheRiskToTheArchive() throws Failure {
    assertThat(upgrade("", "overwrites=true", true).kind()).isEqualTo(Cutover.Kind.UPGRADE);
  }

  @Test
  void planSaysThatTheOtherSiteKeepsTheFormerDatabase() throws Failure {
    var order = new TypedOrder.CheckUpgrade("pg1", Optional.empty(), "18", false);
    UpgradeFindings found = UpgradeFindings.of(replies(order, UPGRADE, UPGRADE), order);
    ClusterState paired = States.healthy(SiteStates.site("writing", 1));

    assertThat(CutoverPlan.of(order, found, paired, false).steps())
        .last()
        .asString()
        .contains("keeps the former database", "PostgreSQL 18", "rale-pg reinit");
    assertThat(upgrade("", "", false).steps()).noneMatch(step -> step.contains("other site"));
  }

  @Test
  void clientsWaitOnlyForAShortUpgrade() throws Failure {
    assertThat(upgrade("", "", false).pausesPoolers()).isTrue();
    assertThat(upgrade("seconds=21", "", false).pausesPoolers()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "false, true, BESIDE, UPGRADE, DATA.kept-TIME",
    "true, true, IN_PLACE, UPGRADE_IN_PLACE, a backup is taken",
    "true, false, IN_PLACE, UPGRADE_IN_PLACE, NO WAY BACK"
  })
  void upgradeSaysWhatBecomesOfTheOldData(
      boolean inPlace, boolean backedUp, Cutover.Method method, After expiry, String words)
      throws Failure {
    var order =
        new TypedOrder.CheckUpgrade(
            "pg1", backedUp ? Optional.of(POLICY) : Optional.empty(), "18", inPlace);
    CutoverPlan plan =
        CutoverPlan.of(
            order, UpgradeFindings.of(replies(order, UPGRADE, UPGRADE), order), STATE, false);

    assertThat(plan.method()).isEqualTo(method);
    assertThat(plan.expiry()).isEqualTo(expiry);
    assertThat(plan.steps()).anyMatch(step -> step.contains(words));
  }

  private static CutoverPlan restore(String terms, String facts, boolean backedUp) throws Failure {
    var order =
        new TypedOrder.CheckRestore(
            "pg1",
            POLICY,
            Optional.empty(),
            0,
            "1F",
            false,
            false,
            terms.equals("beside")
                ? Optional.empty()
                : Optional.of(new TypedOrder.InPlace(Optional.of(POLICY), terms.equals("alone"))),
            TypedOrder.Source.STORED);
    return CutoverPlan.of(
        order,
        RestoreFindings.of(replies(order, RESTORE + facts, "slots=client"), "pg1"),
        STATE,
        backedUp);
  }

  private static CutoverPlan upgrade(String primary, String standby, boolean force) throws Failure {
    var order = new TypedOrder.CheckUpgrade("pg1", Optional.empty(), "18", false);
    return CutoverPlan.of(
        order,
        UpgradeFindings.of(replies(order, UPGRADE + primary, UPGRADE + standby), order),
        STATE,
        force);
  }

  private static <R> Map<String, R> replies(
      TypedOrder.WithReply<R> order, String primary, String standby) throws Failure {
    return Orders.read(order, Map.of("pg1", reply(primary), "pg2", reply(standby)));
  }

  /** The last value of a name counts, and an empty one removes it. */
  private static Order.Reply reply(String words) {
    Map<String, String> facts = new HashMap<>();
    Stream.of(words.split(" "))
        .map(word -> word.split("=", 2))
        .forEach(pair -> facts.put(pair[0], pair[1]));
    facts.values().removeIf(String::isEmpty);
    return new Order.Reply(1, Order.Reply.State.DONE, "", facts, List.of());
  }
}
