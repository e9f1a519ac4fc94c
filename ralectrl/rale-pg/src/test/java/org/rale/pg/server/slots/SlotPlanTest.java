package org.rale.pg.server.slots;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.LsnRanges;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.StoredValue;
import org.rale.pg.config.SlotLimits;
import org.rale.pg.server.slots.SlotPlan.Advance;
import org.rale.pg.server.slots.SlotPlan.Create;
import org.rale.pg.server.slots.SlotPlan.Drop;
import org.rale.pg.server.slots.SlotPlan.Local;
import org.rale.pg.server.slots.SlotPlan.NoRoom;
import org.rale.pg.server.slots.SlotPlan.Peer;
import org.rale.pg.server.slots.SlotPlan.Slot;
import org.rale.pg.server.slots.SlotPlan.Step;

class SlotPlanTest {
  private static final SlotLimits LIMITS = new SlotLimits(1000, 60_000);
  private static final SlotLimits AUTO = new SlotLimits(SlotLimits.AUTO, 60_000);
  private static final Position END = new Position(2, 5000);
  private static final Local PRIMARY = new Local(true, END, 4800, 0, 1 << 20, 10, 10);
  private static final Local STANDBY = new Local(false, END, 4800, 0, 1 << 20, 10, 10);
  private static final Peer AWAY = new Peer("a", null, 59_999);

  private static Peer peer(String state, long timeline, long lsn) {
    String report = "state=%s tl=%s lsn=%s".formatted(state, timeline, lsn);
    Map<String, StoredValue> entries = Map.of("node/a", new StoredValue(1, report));
    return new Peer("a", PeerReport.of(new ClusterState(entries, null).member("a")), 0);
  }

  private static Slot idle(long restart) {
    return new Slot("a", restart, false, false);
  }

  private static List<Step> plan(Local local, Slot slot, Peer peer) {
    return SlotPlan.plan(local, List.of(slot), List.of(peer), LIMITS);
  }

  private static void assertOnlyDropped(List<Step> steps, String reason) {
    assertThat(steps).hasSize(1);
    assertThat(((Drop) steps.get(0)).reason()).contains(reason);
  }

  @Test
  void differentNodeNamesGiveDistinctValidSlotNames() {
    List<String> nodes = new ArrayList<>(List.of("a" + "-".repeat(39), "a"));
    for (int index = 1; nodes.get(index).length() < 6; index++) {
      for (char next : "-_02".toCharArray()) {
        nodes.add(nodes.get(index) + next);
      }
    }
    assertThat(nodes.stream().map(SlotPlan::slotName))
        .doesNotHaveDuplicates()
        .allMatch(name -> name.matches("[a-z0-9_]{1,63}"));
    assertThat(SlotPlan.slotName("pg2")).isEqualTo("rale_pg2");
  }

  @Test
  void slotsForTheOtherSiteHaveNamesOfTheirOwn() {
    List<String> nodes = List.of("pg1", "site", "pg1_site", "pg1-site", "a" + "-".repeat(39));
    List<String> local = nodes.stream().map(SlotPlan::slotName).toList();

    assertThat(local).noneMatch(SlotPlan::isRemote);
    assertThat(SlotPlan.isRemote(SlotPlan.ARCHIVE)).isFalse();
    assertThat(nodes.stream().map(SlotPlan::remoteSlotName))
        .doesNotHaveDuplicates()
        .allMatch(name -> SlotPlan.isRemote(name) && name.matches("[a-z0-9_]{1,63}"));
  }

  @Test
  void slotForTheOtherSiteGivesWayEvenWhileItIsInUse() {
    String name = SlotPlan.remoteSlotName("a");
    List<Slot> used = List.of(new Slot(name, 4900, true, false));
    List<Peer> peers = List.of(new Peer(name, peer("replica", 2, 4900).member(), 0));

    assertThat(SlotPlan.plan(PRIMARY, used, peers, LIMITS, 8)).isEmpty();
    assertOnlyDropped(SlotPlan.plan(PRIMARY, used, peers, LIMITS, 9).subList(0, 1), "max_repl");
    assertThat(SlotPlan.plan(PRIMARY, List.of(), peers, LIMITS, 8))
        .containsExactly(new Create(name));
    assertThat(SlotPlan.plan(PRIMARY, List.of(), peers, LIMITS, 9))
        .containsExactly(new NoRoom(name));
  }

  @Test
  void slotAdvancesWithItsStandbyUpToTheEndOfLocalWal() {
    assertThat(plan(STANDBY, idle(100), peer("replica", 2, 4900)))
        .containsExactly(new Advance("a", 4900));
    assertThat(plan(STANDBY, idle(100), peer("replica", 2, 6000)))
        .containsExactly(new Advance("a", 5000));
    assertThat(plan(STANDBY, idle(5000), peer("replica", 2, 5000))).isEmpty();
    assertThat(plan(PRIMARY, new Slot("a", 4500, true, true), peer("replica", 2, 5000))).isEmpty();
  }

  @Test
  void archiveSlotRetainsUnarchivedWalWithinFreeSpaceAndSlotCountLimits() {
    String name = SlotPlan.ARCHIVE;
    Slot slot = new Slot(name, 100, false, false);
    // This server never had the first range.
    LsnRanges wanted = LsnRanges.ALL.minus(50, 200);

    assertThat(SlotPlan.planForArchive(STANDBY, null, wanted, 1)).containsExactly(new Create(name));
    assertThat(SlotPlan.planForArchive(STANDBY, slot, wanted, 1))
        .containsExactly(new Advance(name, 200));
    assertThat(
            SlotPlan.planForArchive(new Local(false, END, 4800, 0, 800, 10, 10), slot, wanted, 1))
        .containsExactly(new Advance(name, 4000));
    assertOnlyDropped(SlotPlan.planForArchive(STANDBY, slot, LsnRanges.NONE, 1), "no WAL");
    assertOnlyDropped(SlotPlan.planForArchive(STANDBY, slot, wanted, 9), "max_replication_slots");
  }

  @Test
  void slotForThePrimaryDoesNotAdvancePastTheLocalRedoPoint() {
    assertThat(plan(STANDBY, idle(100), peer("primary", 2, 5000)))
        .containsExactly(new Advance("a", 4800));
    assertThat(plan(PRIMARY, idle(4500), peer("primary", 2, 5000))).isEmpty();
    Local rareCheckpoints = new Local(false, END, 200, 0, 1 << 20, 10, 10);
    assertThat(plan(rareCheckpoints, idle(200), peer("primary", 2, 5000))).isEmpty();
  }

  @Test
  void slotDoesNotAdvanceIfServerIsAbsentCloningOrOnOlderTimeline() {
    for (Peer peer : List.of(AWAY, peer("clone", 2, 5000), peer("replica", 1, 5000))) {
      assertThat(plan(PRIMARY, idle(4000), peer)).isEmpty();
    }
  }

  @Test
  void slotOfAbsentServerIsDroppedAtSizeLimitTimeoutOrLowFreeSpace() {
    assertOnlyDropped(plan(PRIMARY, idle(3999), AWAY), "the limit is");
    assertOnlyDropped(plan(PRIMARY, idle(5000), new Peer("a", null, 60_000)), "slot_timeout");
    assertThat(plan(new Local(true, END, 4800, 0, 99, 10, 10), idle(4700), AWAY))
        .hasExactlyElementsOfTypes(Drop.class, SlotPlan.Reclaim.class);
  }

  @Test
  void automaticLimitDropsSlotIfLessThanAFifthOfTheSpaceForWalIsFree() {
    assertThat(planAutomatically(1000, 100)).isEmpty();
    assertThat(planAutomatically(990, 100))
        .hasExactlyElementsOfTypes(Drop.class, SlotPlan.Reclaim.class);
  }

  @Test
  void automaticLimitDropsSlotIfFreeSpaceIsBelowTwiceMaxWalSize() {
    assertThat(planAutomatically(3000, 1500)).isEmpty();
    assertThat(planAutomatically(2999, 1500))
        .hasExactlyElementsOfTypes(Drop.class, SlotPlan.Reclaim.class);
  }

  @Test
  void automaticLimitOnSmallDiskDropsSlotOnceItRetainsMoreThanTheFreeSpace() {
    assertThat(planAutomatically(4000, 9000)).isEmpty();
    assertThat(planAutomatically(3990, 9000))
        .hasExactlyElementsOfTypes(Drop.class, SlotPlan.Reclaim.class);
  }

  /** The slot retains 4000 bytes from before the last checkpoint. */
  private static List<Step> planAutomatically(long free, long maxWal) {
    return SlotPlan.plan(
        new Local(true, END, 4800, 0, free, maxWal, 10), List.of(idle(800)), List.of(AWAY), AUTO);
  }

  @Test
  void maxSlotWalKeepSizeDoesNotShrinkAsTheSlotFillsTheDisk() {
    Local empty = new Local(true, END, 4800, 0, 10_000, 100, 10);
    Local fuller = new Local(true, END, 4800, 0, 6000, 100, 10);
    assertThat(SlotPlan.keepSize(empty, List.of(idle(0), idle(5000)), AUTO)).isEqualTo(8200);
    assertThat(SlotPlan.keepSize(fuller, List.of(idle(800)), AUTO)).isEqualTo(8200);
    assertThat(SlotPlan.keepSize(fuller, List.of(idle(800)), LIMITS)).isEqualTo(1000);
    Local standby = new Local(false, END, 4800, 0, 6000, 100, 10);
    assertThat(SlotPlan.keepSize(standby, List.of(idle(800)), AUTO)).isEqualTo(7200);
  }

  @Test
  void aStuckStandbyLosesItsSlotUnlessWalKeepSizeRetainsTheWal() {
    Slot stuck = new Slot("a", 3000, true, false);
    assertOnlyDropped(plan(PRIMARY, stuck, peer("replica", 2, 3000)), "the limit is");
    Local generous = new Local(true, END, 4800, 2000, 1 << 20, 10, 10);
    assertThat(plan(generous, stuck, peer("replica", 2, 3000))).isEmpty();
  }

  @Test
  void recreatesASlotThatIsInvalidOrHoldsBackVacuum() {
    for (Slot slot : List.of(idle(0), new Slot("a", 5000, false, true))) {
      assertThat(plan(STANDBY, slot, peer("replica", 2, 5000)))
          .hasExactlyElementsOfTypes(Drop.class, Create.class);
    }
  }

  @Test
  void dropsSlotIfServerIsForgottenOrSlotsAreDisabled() {
    List<Slot> slots = List.of(idle(5000));
    assertOnlyDropped(SlotPlan.plan(PRIMARY, slots, List.of(), LIMITS), "forgotten");
    List<Peer> peers = List.of(peer("replica", 2, 5000));
    assertOnlyDropped(SlotPlan.plan(PRIMARY, slots, peers, new SlotLimits(0, 1)), "slot_size");
  }

  private static Inventory original(String name, long lsn) {
    return new Inventory(
        180_000,
        List.of(name),
        List.of(),
        Map.of(),
        new Inventory.SlotStates(Map.of(name, lsn), List.of(), List.of()));
  }

  private static List<Step> planCopy(Slot copy, Inventory primary) {
    return SlotPlan.planForCopies(STANDBY, List.of(copy), List.of(), primary, 1, LIMITS);
  }

  @Test
  void onePollCreatesOnlySomeOfManyCopies() {
    List<String> missing = IntStream.range(0, 100).mapToObj(number -> "client" + number).toList();
    assertThat(SlotPlan.planForCopies(STANDBY, List.of(), missing, original("a", 1), 100, LIMITS))
        .hasSize(SlotPlan.MAX_SYNCED_STEPS);
  }

  @Test
  void copyAdvancesNoFurtherThanItsOriginalAndLocalReplay() {
    assertThat(planCopy(idle(100), original("a", 4200))).containsExactly(new Advance("a", 4200));
    assertThat(planCopy(idle(100), original("a", 6000))).containsExactly(new Advance("a", 5000));
    assertThat(planCopy(idle(4500), original("a", 4200))).isEmpty();
  }

  @Test
  void copyWithXminIsRenewedOnlyOnceItsClientHasPassedTheRestartpoint() {
    Slot pinned = new Slot("a", 4799, false, true);
    assertThat(planCopy(pinned, original("a", 4799))).isEmpty();
    assertThat(planCopy(pinned, original("a", 4800)))
        .containsExactly(new SlotPlan.Renew("a", 4800), new Advance("a", 4800));
  }

  @Test
  void copyIsDroppedOnlyIfThePrimaryIsKnownToLackTheOriginal() {
    assertOnlyDropped(planCopy(idle(4500), original("b", 1)), "no longer");
    assertThat(planCopy(idle(4500), Inventory.NONE)).isEmpty();
    List<String> earlier =
        IntStream.range(100, 100 + Inventory.MAX_SLOTS).mapToObj(Integer::toString).toList();
    assertThat(planCopy(idle(4800), new Inventory(180_000, earlier, List.of(), Map.of())))
        .isEmpty();
  }

  @Test
  void copyBeginsAgainIfItIsInvalidOrRetainsTooMuch() {
    assertThat(
            List.of(
                planCopy(idle(0), original("a", 4900)),
                planCopy(idle(3999), original("a", 3999)),
                planCopy(idle(3999), Inventory.NONE)))
        .allSatisfy(steps -> assertThat(steps).hasExactlyElementsOfTypes(Drop.class, Create.class));
  }

  @Test
  void slotThatMayBeACopyKeepsItsWalWithinTheLimitUntilThePrimaryReports() {
    assertThat(SlotPlan.planForStray(STANDBY, idle(4000), Inventory.NONE, LIMITS)).isEmpty();
    assertThat(SlotPlan.planForStray(STANDBY, idle(3999), Inventory.NONE, LIMITS))
        .containsExactly(new Advance("a", 5000));
    assertThat(SlotPlan.planForStray(STANDBY, idle(4000), original("b", 1), LIMITS))
        .containsExactly(new Advance("a", 5000));
  }

  @Test
  void leavesOneSlotFreeForAClone() {
    Peer empty = peer("empty", 0, 0);
    List<Peer> peers = List.of(empty, new Peer("b", empty.member(), 0));
    assertThat(SlotPlan.plan(new Local(true, END, 4800, 0, 1, 10, 2), List.of(), peers, LIMITS))
        .containsExactly(new Create("a"), new NoRoom("b"));
    assertThat(plan(new Local(true, END, 4800, 0, 1, 10, 1), idle(5000), empty))
        .hasExactlyElementsOfTypes(Drop.class, NoRoom.class);
  }
}
