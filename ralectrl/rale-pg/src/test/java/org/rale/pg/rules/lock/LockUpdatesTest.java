package org.rale.pg.rules.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Quorum;
import org.rale.agentkeys.Sorting;
import org.rale.agentkeys.Update;
import org.rale.pg.admin.SiteStates;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Observations;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.cycle.PollSchedule;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.Confinement;
import org.rale.pg.rules.model.Inheritance;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Report;

/** The agent of pg2 has the lease 3, and writes to a store in which the last token is 20. */
final class LockUpdatesTest {
  private static final long RESERVED_MS = 30_000;
  private static final Update.Change RESERVED =
      new Update.Change(Key.HANDOVER.path(), "pg2", 0, RESERVED_MS);
  private static final Position END = new Position(6, 700);
  private static final KnownServer AT_END =
      new KnownServer("pg2", new Address("db2", 5432), "east", END);
  private static final String PAIRED = SiteStates.site("writing", 1);
  private static final String FORCED = " required-tl=0 required-lsn=0";

  private final Situation pg2 =
      new Situation()
          .store("primary@20=pg2 i 3;last@20=pg2;sync=pg1 pg3;system=7;timeline=4;position=4 900")
          .store("suspect=pg3;switchover=to=any;handover=pg3;resumed=4 800;abandoned=2")
          .store("archived=4;archive-backlog=old;former-timelines=10");

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          takeLock            | primary agent-settings pause last handover sync suspect position system node/pg2
          retakeLock          | primary agent-settings
          discardLock         | primary
          releaseLock         | primary
          recordRelease       | primary
          handOver            | primary
          promise             | primary sync
          withdrawPromise     | primary sync
          endRestore          | timeline position pause system
          force               | primary last sync position pause cutover site
          forceReset          | primary last sync position pause cutover site
          replaceDatabase     | primary last system cutover site
          followOtherDatabase | primary last system site
          leaveToOtherSite    | primary
          openSite            | primary last timeline abandoned pause system
          beginCutover        | cutover last system pause restored switchover handover site
          beginConversion     | cutover primary last
          commitRestore       | cutover primary last
          commitUpgrade       | cutover primary last system site
          """)
  void p03LateWriteIsVoidIfAKeyThatItRestedOnHasChanged(String name, String paths) {
    pg2.store(PAIRED);
    for (String path : paths.split(" ", -1)) {
      Update update = update(name);
      pg2.store(path + "=" + pg2.cluster().get(path).value());

      assertThat(pg2.apply(update)).as("%s after a write of %s", name, path).isFalse();
    }
    Update update = update(name);
    assertThat(pg2.store("node/pg3=state=replica").apply(update)).as(name).isTrue();
  }

  /** A path without a value is deleted. Keys that are not listed may change too. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          takeLock            | primary=pg2 i 3;last=pg2;suspect;handover
          retakeLock          | primary=pg2 i 3;last=pg2;suspect;handover
          discardLock         | primary
          releaseLock         | primary
          handOver            | primary;switchover;handover=pg1
          promise             | sync=pg2 any1(pg1,pg3) term=20
          withdrawPromise     | sync
          endRestore          | restored;primary;suspect;sync=pg2 -
          force               | sync=pg2 -
          forceReset          | sync=pg2 -
          replaceDatabase     | system=8;former-timelines=14;sync;position;timeline;archived;archive-backlog;resumed;abandoned
          followOtherDatabase | system=71;former-timelines=14;sync;position;timeline;archived;archive-backlog;resumed;abandoned
          commitUpgrade       | system=8;former-timelines=14;sync;position;timeline;archived;archive-backlog;resumed;abandoned;suspect;switchover
          commitRestore       | sync=pg2 -;position=6 700;abandoned=5;archive-backlog;suspect;switchover
          leaveToOtherSite    | sync=other.site -;position;handover;suspect;switchover;archive-backlog
          openSite            | sync=pg2 -;position=6 700;suspect;switchover
          beginConversion     | primary
          """)
  void updateMakesAllItsChangesAtOnce(String name, String changes) {
    assertThat(update(name).changes())
        .map(each -> each.path() + (each.value() == null ? "" : "=" + each.value()))
        .contains(changes.split(";"));
  }

  @Test
  void p01LockEndsWithTheAgentsLeaseAndTheNameOfItsHolderOutlastsIt() {
    assertThat(update("takeLock").changes())
        .contains(
            new Update.Change("primary", "pg2 i 3", 3, 0), new Update.Change("last", "pg2", 0, 0));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"endRestore", "force", "forceReset", "openSite", "commitRestore", "commitUpgrade"})
  void lockIsReservedForTheChosenServerForALimitedTime(String name) {
    assertThat(update(name).changes()).contains(RESERVED);
  }

  @Test
  void handoverReservesTheLockForALimitedTime() {
    assertThat(update("handOver").changes())
        .contains(new Update.Change("handover", "pg1", 0, RESERVED_MS));
  }

  @ParameterizedTest
  @ValueSource(strings = {"takeLock", "retakeLock"})
  void p01LockIsNotTakenAfterAFailedExchange(String name) {
    pg2.fresh = false;

    assertThatIllegalStateException().isThrownBy(() -> update(name));
  }

  @ParameterizedTest
  @ValueSource(strings = {"releaseLock", "beginConversion"})
  void p03LockIsNotReleasedWhileTheServerRuns(String name) {
    pg2.server = Observations.server("starting");

    assertThatIllegalStateException().isThrownBy(() -> update(name));
  }

  @ParameterizedTest
  @CsvSource({
    "recordRelease, SWITCHOVER, true",
    "releaseLock, SWITCHOVER, false",
    "handOver, SWITCHOVER, false",
    "beginConversion, CUTOVER_CANCELED, false"
  })
  void releaseRecordsItsCauseAndWhatTheArchiveLacks(
      String name, ChangeCause.Code cause, boolean stillLocked) {
    pg2.archived = new Report.Archived(4, "new", true, 0);
    ClusterState after = after(name);

    assertThat(cause(after)).isEqualTo(cause);
    assertThat(after.releaseTime(20)).isEqualTo(Situation.EPOCH_MS);
    assertThat(after.get(Key.ARCHIVE_BACKLOG).value()).isEqualTo("new");
    assertThat(after.has(Key.PRIMARY)).isEqualTo(stillLocked);
  }

  @ParameterizedTest
  @CsvSource({"STOPPING, CANCELED", "CONVERTING, CANCELED", "COMMITTED, COMMITTED"})
  void p11RestoreOfTheStoreCancelsAnUndecidedCutover(Cutover.Phase stored, Cutover.Phase phase) {
    pg2.apply(cutover(Cutover.Kind.RESTORE).in(stored).replacing(pg2.cluster()));

    assertThat(phase(after("endRestore"))).isEqualTo(phase);
  }

  @ParameterizedTest
  @CsvSource({"force, ''", "forceReset, pg2 -"})
  void p25OnlyAServerWhoseWalWasResetGetsAPromiseInModeOff(String name, String sync) {
    pg2.store("sync");

    assertThat(after(name).get(Key.SYNC).value()).isEqualTo(sync);
  }

  @ParameterizedTest
  @CsvSource({
    "required-tl=0 required-lsn=0, , false",
    "required-tl=0 required-lsn=0, restored=1, true",
    "required-tl=4 required-lsn=900, , true"
  })
  void p25ChoiceOfAResetServerEndsOnlyAForcedPromotionOfTheSite(
      String required, @Nullable String keys, boolean stillChoosing) {
    pg2.store(PAIRED + " " + required).store(keys);

    assertThat(after("forceReset").site().isChoosing()).isEqualTo(stillChoosing);
  }

  @ParameterizedTest
  @ValueSource(strings = {"replaceDatabase", "followOtherDatabase", "commitUpgrade"})
  void p14AnotherDatabaseVoidsWhatServersAndSitesKnewOfTheFormerOne(String name) {
    pg2.store(PAIRED + " demoted-on=3")
        .store("server/pg1=conn=db1:5432 zone=west tl=4 acknowledged=800 sorting=sound")
        .store("server/pg3=conn=db3:5432 sorting=different");
    ClusterState after = after(name);

    assertThat(after.servers())
        .containsExactly(
            new KnownServer("pg1", new Address("db1", 5432), "west", Position.ZERO),
            new KnownServer("pg3", new Address("db3", 5432), "", Position.ZERO, Sorting.DIFFERENT));
    assertThat(after.site().demotedOn()).isZero();
    assertThat(after.site().state().writes()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"replaceDatabase", "forceReset", "commitRestore", "commitUpgrade"})
  void unpairedClusterGetsNoSite(String name) {
    assertThat(after(name).has(Key.SITE)).isFalse();
  }

  @Test
  void adoptionIsACauseOnlyAfterAFormerPrimary() {
    assertThat(cause(after("replaceDatabase"))).isEqualTo(ChangeCause.Code.DATABASE_ADOPTED);

    pg2.store("last");
    assertThat(after("replaceDatabase").has(Key.REASON)).isFalse();
  }

  @Test
  void p17FollowingSiteAllowsNoServerUntilItIsOpened() {
    ClusterState left = after("leaveToOtherSite");
    assertThat(LockUpdates.isLeftToOtherSite(left)).isTrue();
    assertThat(left.syncAllows("pg2")).isFalse();

    pg2.store(PAIRED + FORCED);
    ClusterState opened = after("openSite");
    assertThat(LockUpdates.isLeftToOtherSite(opened)).isFalse();
    assertThat(opened.site().hasNoLeader()).isFalse();
    assertThat(opened.reporter()).isEqualTo(AT_END);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # role,  forced, keys,           timeline, abandoned, cause
          writing, false,  ,               6,        2,         SITE_PROMOTED
          writing, false,  timeline=8,     8,        2,         SITE_PROMOTED
          writing, true,   node/pg3=tl=9,  9,        9,         SITE_FORCED
          writing, true,   abandoned=11,   6,        11,        SITE_FORCED
          drill,   true,   node/pg3=tl=3,  6,        6,         SITE_DRILL
          """)
  void p18OpenedSiteReusesNoTimelineAndAbandonsThemOnlyIfForced(
      String role,
      boolean forced,
      @Nullable String keys,
      long timeline,
      long abandoned,
      ChangeCause.Code cause) {
    pg2.store(SiteStates.site(role, 1) + (forced ? FORCED : " required-tl=6 required-lsn=700"));
    pg2.store(keys);
    ClusterState after = after("openSite");

    assertThat(after.get(Key.TIMELINE).number()).isEqualTo(timeline);
    assertThat(after.get(Key.ABANDONED).number()).isEqualTo(abandoned);
    assertThat(cause(after)).isEqualTo(cause);
  }

  @ParameterizedTest
  @CsvSource({"commitRestore, DATABASE_RESTORED", "commitUpgrade, DATABASE_UPGRADED"})
  void p14CutoverPassesItsPhasesAndDatesFromTheStop(String commit, ChangeCause.Code cause) {
    assertThat(phase(after("beginCutover"))).isEqualTo(Cutover.Phase.STOPPING);
    assertThat(phase(after("beginConversion"))).isEqualTo(Cutover.Phase.CONVERTING);
    pg2.now = 5000;
    ClusterState after = after(commit);

    assertThat(phase(after)).isEqualTo(Cutover.Phase.COMMITTED);
    assertThat(cause(after)).isEqualTo(cause);
    assertThat(after.releaseTime(20)).isEqualTo(Situation.EPOCH_MS);
  }

  @ParameterizedTest
  @CsvSource({"8, true", "7, false"})
  void p14RestoreOfAnotherSystemKnowsNothingOfItsArchive(String former, boolean known) {
    pg2.store("system=" + former);
    ClusterState after = after("commitRestore");

    assertThat(after.system()).isEqualTo("8");
    assertThat(after.has(Key.ARCHIVED)).isEqualTo(known);
    assertThat(after.reporter()).isEqualTo(AT_END);
  }

  @Test
  void p21OtherSiteIsToldOfARestore() {
    pg2.store(PAIRED);

    assertThat(after("commitRestore").site().restoredOn()).isEqualTo(END.timeline());
  }

  private ClusterState after(String name) {
    assertThat(pg2.apply(update(name))).isTrue();
    return pg2.cluster();
  }

  private Update update(String name) {
    Observation seen = pg2.seen();
    ClusterState state = seen.cluster();
    PrimaryLock lock =
        new PrimaryLock(
            new Outbox(new PollSchedule()),
            new Inheritance(3, Action.Deadline.NONE, false, false, Confinement.NONE));
    Cutover restore = cutover(Cutover.Kind.RESTORE);
    Job.Result.Converted converted = new Job.Result.Converted("8", END);
    return switch (name) {
      case "takeLock" -> LockUpdates.takeLock(seen, lock);
      case "retakeLock" -> LockUpdates.retakeLock(seen, lock);
      case "discardLock" -> LockUpdates.discardLock(seen);
      case "releaseLock" -> LockUpdates.releaseLock(seen, ChangeCause.SWITCHOVER);
      case "recordRelease" -> LockUpdates.recordRelease(seen, ChangeCause.SWITCHOVER);
      case "handOver" -> LockUpdates.handOver(seen, ChangeCause.SWITCHOVER, "pg1", RESERVED_MS);
      case "promise" -> LockUpdates.promise(seen, Quorum.of(List.of("pg1", "pg3")), 20);
      case "withdrawPromise" -> LockUpdates.withdrawPromise(seen);
      case "endRestore" -> LockUpdates.endRestore(seen, RESERVED_MS);
      case "force" -> LockUpdates.force(state, "pg2", RESERVED_MS);
      case "forceReset" -> LockUpdates.forceReset(state, "pg2", RESERVED_MS);
      case "replaceDatabase" -> LockUpdates.replaceDatabase(state, "8");
      case "followOtherDatabase" ->
          LockUpdates.followOtherDatabase(state, SiteStates.answer("writing", 1, 0).report());
      case "leaveToOtherSite" -> LockUpdates.leaveToOtherSite(state);
      case "openSite" -> LockUpdates.openSite(seen, END, RESERVED_MS);
      case "beginCutover" -> LockUpdates.beginCutover(state, restore);
      case "beginConversion" -> LockUpdates.beginConversion(seen, restore);
      case "commitRestore" -> LockUpdates.commitCutover(seen, restore, converted, RESERVED_MS);
      case "commitUpgrade" ->
          LockUpdates.commitCutover(seen, cutover(Cutover.Kind.UPGRADE), converted, RESERVED_MS);
      default -> throw new IllegalArgumentException(name);
    };
  }

  private static Cutover cutover(Cutover.Kind kind) {
    return new Cutover(
        "c1", kind, Cutover.Phase.STOPPING, "pg2", "7", "t", false, Cutover.Method.BESIDE, "");
  }

  private static Cutover.Phase phase(ClusterState state) {
    return Objects.requireNonNull(Cutover.of(state)).phase();
  }

  private static ChangeCause.Code cause(ClusterState state) {
    return Objects.requireNonNull(state.releaseCause(20)).code();
  }
}
