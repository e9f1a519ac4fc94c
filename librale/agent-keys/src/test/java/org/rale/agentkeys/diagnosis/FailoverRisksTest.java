package org.rale.agentkeys.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.AgentStatus;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.States;

class FailoverRisksTest {
  private static final Inventory PLAIN = settings(Map.of("pgbouncers", ""));
  private static final Inventory SLOTS =
      new Inventory(150_014, List.of("barman"), List.of("debezium"), Map.of());

  private static Inventory settings(Map<String, String> settings) {
    return new Inventory(150_014, List.of(), List.of(), settings);
  }

  private static String report(String server, Inventory inventory) {
    return "detail/node/" + server + "=" + States.details(inventory);
  }

  private static Diagnosis of(String... changes) {
    return Diagnosis.of(States.healthy(changes));
  }

  private static List<String> problems(String... changes) {
    return of(changes).problems().stream().map(Problem::summary).toList();
  }

  @Test
  void warnsOfReplicationSlotsThatFailoverWouldLose() {
    assertThat(problems(report("pg1", SLOTS), report("pg2", PLAIN)))
        .containsExactly(
            "pg1: the physical slot barman would be missing after a failover to pg2",
            "pg1: the logical slot debezium would be missing after a failover");
  }

  @Test
  void hundredSlotsAreGuarded() {
    List<String> slots =
        IntStream.range(100, 200).mapToObj(number -> "x".repeat(60) + number).toList();
    Inventory all = logical(slots, List.of());
    String first32 = report("pg2", logical(slots.subList(0, 32), List.of()));

    assertThat(problems(report("pg1", all), report("pg2", all))).isEmpty();
    assertThat(refusesSwitchover(all, first32)).isTrue();
  }

  @Test
  void manyWarningsOfOneKindHideNoOther() {
    List<Problem> warnings =
        new ArrayList<>(Collections.nCopies(20, Problem.of(ProblemCode.SLOT_LOST, "lost")));
    warnings.add(Problem.of(ProblemCode.BAD_PAGES, "bad"));
    assertThat(new AgentStatus("", null, warnings).warnings())
        .hasSize(9)
        .last()
        .extracting(Problem::message)
        .isEqualTo("bad (this agent's log has 12 more warnings)");
  }

  @Test
  void sameNamedSlotOnStandbyClearsOnlyThePhysicalSlotWarning() {
    assertThat(problems(report("pg1", SLOTS), report("pg2", SLOTS)))
        .containsExactly("pg1: the logical slot debezium would be missing after a failover");
  }

  private static Inventory physical(long lsn) {
    return new Inventory(
        180_000,
        List.of("barman"),
        List.of(),
        Map.of(),
        new Inventory.SlotStates(Map.of("barman", lsn), List.of(), List.of()));
  }

  private static Inventory logical(List<String> usable, List<String> invalid) {
    return new Inventory(
        180_000,
        List.of(),
        List.of(),
        Map.of(),
        new Inventory.SlotStates(Map.of(), usable, invalid));
  }

  private static boolean refusesSwitchover(Inventory primary, String standby) {
    return SlotRisks.ofSwitchover(primary, States.healthy(standby).member("pg2")).isPresent();
  }

  @Test
  void physicalCopyCountsOnlyIfItRetainsAllThatTheOriginalDoes() {
    assertThat(problems(report("pg1", physical(500)), report("pg2", physical(500)))).isEmpty();
    assertThat(problems(report("pg1", physical(0)), report("pg2", physical(501)))).isEmpty();
    for (long copy : List.of(0L, 501L)) {
      assertThat(problems(report("pg1", physical(500)), report("pg2", physical(copy))))
          .containsExactly(
              "pg1: the physical slot barman retains WAL that could be missing after a failover to"
                  + " pg2");
    }
  }

  @Test
  void failoverSlotWithoutUsableCopyIsNamedAndRefusesSwitchover() {
    Inventory usable = logical(List.of("cdc"), List.of());
    String invalid = report("pg2", logical(List.of(), List.of("cdc")));
    assertThat(problems(report("pg1", usable), report("pg2", usable))).isEmpty();
    assertThat(refusesSwitchover(usable, report("pg2", usable))).isFalse();
    assertThat(problems(report("pg1", usable), invalid))
        .containsExactly("pg1: the logical slot cdc would be missing after a failover to pg2");
    assertThat(refusesSwitchover(usable, invalid)).isTrue();
    assertThat(
            refusesSwitchover(usable, report("pg2", Inventory.NONE.withSettings(PLAIN.settings()))))
        .as("just after the standby's start")
        .isTrue();
  }

  private static Inventory accepting(Inventory primary, String entry) {
    return primary.withSettings(Map.of(Inventory.ACCEPTED_WARNINGS, entry));
  }

  @Test
  void logicalSlotWithoutCopiesRefusesEverySwitchoverUnlessItsLossIsAccepted() {
    assertThat(SlotRisks.ofAnySwitchover(SLOTS).orElseThrow().text())
        .contains("logical slot debezium", "--force", "slot_lost_at_failover:debezium");
    assertThat(SlotRisks.ofAnySwitchover(accepting(SLOTS, "slot_lost_at_failover:barman")))
        .isPresent();
    for (String entry : List.of("slot_lost_at_failover", "slot_lost_at_failover:debezium")) {
      assertThat(SlotRisks.ofAnySwitchover(accepting(SLOTS, entry))).isEmpty();
    }
    assertThat(SlotRisks.ofAnySwitchover(logical(List.of("cdc"), List.of("invalid")))).isEmpty();
  }

  @Test
  void slotRefusesSwitchoverOnlyIfTheTargetLacksWhatItRetains() {
    String bare = report("pg2", logical(List.of(), List.of()));
    assertThat(refusesSwitchover(physical(500), bare)).isTrue();
    assertThat(refusesSwitchover(physical(500), report("pg2", physical(501)))).isTrue();
    assertThat(refusesSwitchover(physical(500), report("pg2", physical(400)))).isFalse();
    assertThat(refusesSwitchover(physical(0), bare)).isFalse();
    for (Inventory primary : List.of(physical(500), logical(List.of("barman"), List.of()))) {
      assertThat(refusesSwitchover(accepting(primary, "slot_lost_at_failover:barman"), bare))
          .isFalse();
    }
  }

  @Test
  void invalidSlotOnlyCausesAWarning() {
    Inventory invalid = logical(List.of(), List.of("cdc"));
    String none = report("pg2", logical(List.of(), List.of()));
    assertThat(problems(report("pg1", invalid), none)).singleElement().asString().contains("cdc");
    assertThat(refusesSwitchover(invalid, none)).isFalse();
  }

  @Test
  void failoverSlotIsNamedInModeOffWhileAStandbyDoesNotStream() {
    Inventory usable = logical(List.of("cdc"), List.of());
    String detached = States.STANDBY.replace("streaming=1", "streaming=0");
    assertThat(problems(report("pg1", usable), report("pg2", usable), detached, "sync"))
        .anyMatch(text -> text.contains("cdc could skip commits"));
  }

  @Test
  void agentSettingThatDiffersBetweenServersIsReportedOnlyIfFailoverNeedsIt() {
    assertThat(
            problems(
                report("pg1", settings(Map.of("pgbouncers", "pool:6432", "slot_size", "1GB"))),
                report("pg2", settings(Map.of("pgbouncers", "", "slot_size", "2GB")))))
        .singleElement()
        .asString()
        .endsWith("pgbouncers is pool:6432 on pg1 and empty on pg2");
  }

  @Test
  void standbyThatReportsNoSlotsOrSettingsCausesNoWarning() {
    Inventory primary = new Inventory(150_014, List.of("barman"), List.of(), PLAIN.settings());
    assertThat(problems(report("pg1", primary))).isEmpty();
  }

  @Test
  void serverBarredFromPromotionIsNotComparedWithPrimary() {
    assertThat(
            of(report("pg1", SLOTS), report("pg2", PLAIN), States.STANDBY + " lead=off").problems())
        .extracting(Problem::code)
        .containsExactly(ProblemCode.NO_FAILOVER_CANDIDATE);
  }

  @Test
  void acceptingWarningForOneSlotKeepsWarningsForOthers() {
    Inventory primary =
        SLOTS.withSettings(Map.of("accepted_warnings", "slot_lost_at_failover:debezium"));
    Diagnosis diagnosis = of(report("pg1", primary), report("pg2", PLAIN));
    assertThat(diagnosis.problems()).singleElement().asString().contains("barman");
    assertThat(diagnosis.accepted()).singleElement().asString().contains("debezium");
  }

  @Test
  void standbysAcceptedWarningsSettingSilencesOnlyItsOwnWarnings() {
    Inventory standby =
        settings(Map.of("accepted_warnings", "slot_lost_at_failover, standby_lagging"));
    String lagging = States.STANDBY.replace("lag=0", "lag=60");
    assertThat(of(report("pg1", SLOTS), report("pg2", standby), lagging).accepted())
        .extracting(Problem::code)
        .containsExactly(ProblemCode.STANDBY_LAGGING);
  }

  @Test
  void criticalProblemCannotBeSilencedByAcceptedWarnings() {
    Inventory primary = settings(Map.of("accepted_warnings", "disk_failing"));
    assertThat(of(report("pg1", primary), States.PRIMARY + " disk=failing").isCritical()).isTrue();
  }

  @Test
  void delayedStandbyCausesNoLagWarning() {
    assertThat(problems(States.STANDBY.replace("lag=0", "lag=3600 delayed=1"))).isEmpty();
  }

  @Test
  void unsafeSlotNamesAndSettingValuesAreDroppedFromInventory() {
    String json =
        """
        {"version":1,"state":"any","warnings":[],"inventory":{"postgres":150014,\
        "physical_slots":["a');--"],"logical_slots":[],"settings":{"ttl":"5\\non_promote = x"}}}\
        """;
    assertThat(States.healthy("detail/node/pg1=" + json).leader().agent().inventory())
        .isEqualTo(settings(Map.of()));
  }

  private static Inventory tolerance(String value) {
    return settings(
        value.isEmpty() ? Map.of("ttl", "10") : Map.of("ttl", "10", "pause_tolerance", value));
  }

  @Test
  void unsetToleranceDiffersFromEveryChosenOne() {
    assertThat(problems(report("pg1", tolerance("")), report("pg2", tolerance("")))).isEmpty();
    assertThat(problems(report("pg1", tolerance("300ms")), report("pg2", tolerance(""))))
        .singleElement()
        .asString()
        .contains("pause_tolerance is 300ms on pg1 and not set on pg2");
  }

  @Test
  void defaultToleranceOfRelease09IsNoDifference() {
    String node =
        "node/pg2="
            + States.healthy().get("node/pg2").value().replaceFirst(" release=\\S+", "")
            + " release=0.9.0";
    String details = report("pg2", tolerance("300ms")).replace(",\"tolerance_set\":true", "");

    assertThat(problems(report("pg1", tolerance("")), node, details)).isEmpty();
    assertThat(problems(report("pg1", tolerance("300ms")), node, details)).isEmpty();
    assertThat(problems(report("pg1", tolerance("5s")), node, details)).hasSize(1);
  }

  private static List<String> lost(Inventory primary, Inventory standby) {
    return SlotRisks.lostAtFailover(States.healthy(report("pg2", standby)), primary);
  }

  @Test
  void failoverLosesOnlyUsableSlotsThatLackAUsableCopy() {
    Inventory synchronizedSlot = logical(List.of("feed"), List.of());

    assertThat(lost(physical(100), PLAIN)).containsExactly("barman");
    assertThat(lost(physical(100), physical(200))).containsExactly("barman");
    assertThat(lost(physical(100), physical(100))).isEmpty();
    assertThat(lost(physical(100), Inventory.NONE)).isEmpty();
    assertThat(lost(physical(0), PLAIN)).isEmpty();
    assertThat(lost(synchronizedSlot, logical(List.of(), List.of()))).containsExactly("feed");
    assertThat(lost(synchronizedSlot, synchronizedSlot)).isEmpty();
    assertThat(lost(logical(List.of(), List.of("feed")), PLAIN)).isEmpty();
  }
}
