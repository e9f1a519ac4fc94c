package org.rale.pg.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.rules.SiteFixture.FOLLOWING;
import static org.rale.pg.rules.SiteFixture.PRIMARY;
import static org.rale.pg.rules.SiteFixture.WRITING;
import static org.rale.pg.rules.SiteFixture.X;
import static org.rale.pg.rules.SiteFixture.siteText;
import static org.rale.pg.rules.SiteFixture.standby;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.AgentSiteView;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Site;
import org.rale.agentkeys.SiteHints;
import org.rale.agentkeys.SiteState;
import org.rale.agentkeys.Traits;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.cycle.Observations;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.ServerReport;
import org.rale.pg.rules.model.SiteMark;
import org.rale.pg.rules.model.SiteReply;

/** What an agent concludes from the other site's answers, its own mark and the store. */
final class SiteAgentTest {
  private static final Address Y = new Address("y", 5432);
  private static final Address LOCAL = new Address("db1", 5432);
  private static final String DRILL = "role=drill number=2 drills-from=4 drill-shift=7";
  private static final String TAKEOVER = PRIMARY + " number=5 replaces=4";
  private static final String REPLACED = "role=writing number=5 replaces=4";
  private static final String TRUE = "true";

  private final SiteFixture f = new SiteFixture();

  private static SiteMark mark(String site, String other) {
    return new SiteMark(
        Site.parse(siteText(site)), OtherSite.parse(other + " servers=x/x:5432,y/y:5432"));
  }

  private static void read(SiteFixture f) {
    f.sites().ask(f.seen());
  }

  private static void silence(SiteFixture f) {
    f.reply(new SiteReply.Silence(X, "timeout"));
    f.reply(new SiteReply.Silence(Y, "timeout"));
  }

  /** Makes the site write, with a primary on pg1 from which this server streams. */
  private static void stream(SiteFixture f) {
    f.site(WRITING);
    f.put("primary=pg1 i 3");
    f.member("pg1", "state=primary");
    f.server = standby(LOCAL, true);
    read(f);
    f.sites().observe(f.seen());
  }

  private static String elect(SiteFixture f) {
    var _ = f.publish();
    return f.decide(seen -> f.parts().out.info("elects=" + f.sites().mayElect(seen)));
  }

  private static Policy policy(String poolers, boolean waitsForOtherSite) {
    return new Policy(
        "pg2",
        new Address("db2", 5432),
        10_000,
        1500,
        Policy.Mode.ON,
        5000,
        1500,
        30_000,
        0,
        true,
        false,
        true,
        Traits.DEFAULT,
        poolers,
        waitsForOtherSite,
        0);
  }

  @TestFactory
  Stream<DynamicTest> p20SiteIsReplacedOnlyByAPrimaryThatNamesItsPresentNumber() {
    return new Guarded(
            TRUE,
            f -> f.site(WRITING),
            f -> {
              f.answer("x", TAKEOVER);
              return f.sites().isReplaced();
            })
        .unless("it has been promoted since", f -> f.site("role=writing number=6"))
        .unless("an earlier promotion is named", f -> f.site("role=writing number=2"))
        .tests();
  }

  @ParameterizedTest
  @CsvSource({
    "role=writing, state=primary token=9, 4",
    "role=writing, state=replica, 0",
    "role=following, state=primary token=9, 0"
  })
  void p20OnlyAWritingSiteNotesATakeoverAndOnlyFromAPrimary(String role, String x, long noted) {
    f.site(role + " number=4");
    f.answer("x", x + " number=5 replaces=4");

    assertThat(f.sites().other().replaces()).isEqualTo(noted);
  }

  @TestFactory
  Stream<DynamicTest> p20PrimaryStopsIfAnotherAgentReachesTheSiteThatHasReplacedIt() {
    return new Guarded(
            TRUE,
            f -> {
              f.site(WRITING);
              f.other(REPLACED);
              f.member("pg2", "state=primary release=0.10.0");
              hear(f, AgentSiteView.Condition.PRIMARY);
              read(f);
            },
            f -> {
              read(f);
              return f.sites().stopsPrimary(f.seen());
            })
        .unless("that report may be outdated", f -> f.fresh = false)
        .unless("it reaches only a standby", f -> hear(f, AgentSiteView.Condition.STREAMING))
        .unless("the site has a new number", f -> f.site("role=writing number=6"))
        .unless("an agent of 0.9 would take over", f -> f.member("pg3", "release=0.9.2"))
        .evenIf("such an agent may not lead", f -> f.member("pg3", "release=0.9.2 lead=off"))
        .evenIf(
            "it reaches that site itself, without its store",
            f -> {
              f.fresh = false;
              f.answer("x", TAKEOVER);
            })
        .tests();
  }

  private static void hear(SiteFixture f, AgentSiteView.Condition x) {
    List<AgentSiteView.Remote> remote =
        List.of(new AgentSiteView.Remote("x", x, Position.ZERO, ""));
    AgentSiteView view = new AgentSiteView(4, remote, 0, Position.ZERO, false, false);
    f.member("pg1", "state=replica release=0.10.0", SiteFixture.status("any", null, view));
  }

  @Test
  void p20HigherNumberAloneStopsNoPrimary() {
    f.site(WRITING);
    f.member("pg1", "release=0.10.0");
    f.member("pg2", "release=0.10.0");
    f.answer("x", PRIMARY + " number=5");

    assertThat(f.sites().stopsPrimary(f.seen())).isFalse();
  }

  @Test
  void p20TakeoverIsRecordedAtOnceAndBeforeAnythingElse() {
    f.site(WRITING);
    f.answer("x", "number=5");
    assertThat(f.decide(f.sites()::record)).contains("writes other-site");
    f.other("role=writing number=5");
    assertThat(f.sites().isStoreBehind(f.seen())).isFalse();

    f.answer("x", TAKEOVER);
    assertThat(f.sites().hasUnrecordedTakeover(f.seen())).isTrue();
    assertThat(f.sites().isStoreBehind(f.seen())).isTrue();
    assertThat(f.decide(f.sites()::record)).contains("writes other-site", "replaces=4");

    f.other(REPLACED);
    assertThat(f.sites().hasUnrecordedTakeover(f.seen())).isFalse();
    assertThat(f.sites().isStoreBehind(f.seen())).isFalse();
  }

  @Test
  void p20NewsOfATakeoverDropsAnUnsentRequestEvenDuringAFailover() {
    f.other("role=writing number=5");
    stream(f);
    f.parts().out.write(f.seen(), Update.NONE.put(Key.PRIMARY, "pg2"));

    f.answer("x", TAKEOVER);

    assertThat(f.parts().out.hasWrite()).isFalse();
  }

  @Test
  void restoredStoreThatKnowsBothNumbersIsNotBehind() {
    f.put("restored=1");

    assertThat(f.sites().isStoreBehind(f.seen())).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "role=writing number=5, 59999, elects=true",
    "role=writing number=5, 60000, SITE_SUPERSEDED",
    REPLACED + ", 0, SITE_SUPERSEDED",
    "role=following number=5, 60000, elects=true"
  })
  void p20LaterPromotionPreventsAFailoverOnlyIfItHasReplacedThisSite(
      String other, long sincePrimaryMs, String outcome) {
    f.other(other);
    stream(f);
    silence(f);
    f.now += sincePrimaryMs;
    silence(f);

    assertThat(elect(f)).contains(outcome).contains("elects=" + outcome.equals("elects=true"));
    assertThat(f.sites().staysOut(f.seen())).isEqualTo(outcome.equals("SITE_SUPERSEDED"));
  }

  @Test
  void p20StreamWithoutAPrimaryInTheStoreWarmsNoServer() {
    f.site(WRITING);
    f.other("role=following number=3");
    f.server = standby(LOCAL, true);
    f.sites().observe(f.seen());
    silence(f);

    assertThat(elect(f)).contains("SITE_UNCONFIRMED", "elects=false");
  }

  @Test
  void p20EachElectionWaitsForTheRepliesAnew() {
    f.site(WRITING);
    assertThat(elect(f)).contains("elects=false");
    f.now += SiteReply.TIMEOUT_MS - 1;
    f.reply(new SiteReply.Silence(X, "timeout"));
    assertThat(elect(f)).as("y has yet to reply").contains("elects=false");
    f.now += 1;
    assertThat(elect(f)).contains("elects=true");

    stream(f);
    f.now += 60_000;
    assertThat(elect(f)).contains("elects=false");
    silence(f); // These replies are to the questions of a minute ago.
    assertThat(elect(f)).contains("elects=false");
    silence(f);
    assertThat(elect(f)).contains("elects=true");
  }

  @ParameterizedTest
  @CsvSource({"true, false", "false, true"})
  void p20ColdSiteWaitsUnlessItsSettingsSayOtherwise(boolean waits, boolean elects) {
    f.site(WRITING);
    f.other("role=following number=3");
    silence(f);
    var _ = f.publish();

    assertThat(f.sites().mayElect(f.seen().withPolicy(policy("", waits)))).isEqualTo(elects);
  }

  @Test
  void p20ConfirmationFreesAServerThatHasDiedAsThePrimary() {
    f.site(WRITING);
    f.other("role=following number=3");
    f.crashed = true;
    silence(f);
    f.reply(new SiteReply.ErrorReply(X, false, "too many clients"));
    assertThat(elect(f)).contains("elects=false");

    f.put("site-warm=version=1 servers=pg2/i");
    assertThat(elect(f)).contains("elects=true");
  }

  @TestFactory
  Stream<DynamicTest> p20OnlyAWarmServerVouchesAndOnlyForANewBoot() {
    return new Guarded(
            "writes site-warm",
            f -> {
              f.site(WRITING);
              f.member("pg1", "id=j");
              f.put("site-warm=version=1 servers=pg2/i");
            },
            f -> f.decide(f.sites()::record))
        .unless("it has booted too", f -> f.put("site-warm=version=1 servers=pg2/before"))
        .unless("all are listed", f -> f.put("site-warm=version=1 servers=pg1/j,pg2/i"))
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> p17MarkOfAnotherPairingOverrulesAnEmptiedStore() {
    return new Guarded(
            "pairing=old",
            f -> {
              f.mark = mark("role=following number=6 pairing=old", "role=writing number=5");
              f.put("site", "other-site", "system", "timeline");
            },
            f -> f.sites().site().encode())
        .unless("the store knows a database", f -> f.put("system=7"))
        .tests();
  }

  @Test
  void p17MarkThatIsAheadDoesNotDeclareTheStoreRestored() {
    f.mark = mark(WRITING, "role=writing number=3");

    assertThat(f.decide(f.sites()::record))
        .contains("writes site=")
        .doesNotContain("writes restored");
  }

  @TestFactory
  Stream<DynamicTest> p17ServerCountsAsFollowingUntilItsDiskSaysOtherwise() {
    return new Guarded(
            TRUE,
            f -> {
              var _ = f.publish();
              f.site(WRITING);
              read(f);
            },
            f -> f.sites().isMarkedAsFollowing() && !f.sites().isMarked())
        .evenIf("the write is under way", f -> f.publish(AgentReport.State.REPLICA, null))
        .evenIf("it has failed", f -> f.publish(AgentReport.State.REPLICA, "disk full"))
        .unless("it has succeeded", SiteFixture::publish)
        .tests();
  }

  @Test
  void p17FailedWriteUnmarksAServerOnlyIfItHadAnotherState() {
    var _ = f.publish();
    f.other("role=writing number=5");
    assertThat(f.publish(AgentReport.State.REPLICA, "disk full")).isNotNull();
    assertThat(f.sites().isMarked()).isTrue();

    f.site(WRITING);
    f.now += 1000;
    assertThat(f.publish(AgentReport.State.REPLICA, "disk full")).isNotNull();
    f.site(FOLLOWING + " pairing=next");
    f.now += 1000;
    assertThat(f.publish(AgentReport.State.REPLICA, null)).isNotNull();
    assertThat(f.sites().isMarked()).as("one of the two files may have been written").isFalse();
  }

  @Test
  void failedWriteIsLoggedOnceAndRepeatedEachSecondUntilItSucceeds() {
    assertThat(f.publish(AgentReport.State.REPLICA, "disk full")).isNotNull();
    assertThat(f.parts().out.takeActions().toString()).contains("disk full");
    assertThat(f.sites().warnings().toString()).contains("disk full");
    assertThat(elect(f)).contains("elects=false", "disk full");

    f.now += 999;
    assertThat(f.publish()).isNull();
    f.now += 1;
    assertThat(f.publish(AgentReport.State.REPLICA, "disk full")).isNotNull();
    assertThat(f.parts().out.takeActions()).isEmpty();

    f.now += 1000;
    assertThat(f.publish()).isNotNull();
    assertThat(f.sites().warnings()).isEmpty();
  }

  @Test
  void p17WritesOfTheMarkDoNotOvertakeEachOther() {
    assertThat(f.publish(AgentReport.State.REPLICA, null)).isNotNull();
    f.site(WRITING);

    assertThat(f.publish()).isNull();
  }

  @Test
  void clusterWithoutAnotherSiteNeedsNoMarkButClearsAnOldOne() {
    f.put("site", "other-site");
    assertThat(f.publish()).isNull();
    assertThat(f.sites().isMarked()).isTrue();
    assertThat(f.sites().mayElect(f.seen())).isTrue();

    SiteFixture former = new SiteFixture();
    former.mark = mark(FOLLOWING, "role=writing number=3");
    former.put("site", "other-site");
    assertThat(Objects.requireNonNull(former.publish()).mark()).isEqualTo(SiteMark.NONE);
  }

  @ParameterizedTest
  @CsvSource({"5, 5, true", "7, 7, true", "3, 5, false", "5, 3, false"})
  void p18NumberOfTheOtherSiteIsRecordedOnlyOnceTheStoreAndTheMarkHaveIt(
      long stored, long marked, boolean recorded) {
    f.other("role=writing number=" + stored);
    f.mark = mark(FOLLOWING, "role=writing number=" + marked);

    assertThat(f.sites().hasRecorded(f.seen(), new SiteState(SiteState.Role.WRITING, 5)))
        .isEqualTo(recorded);
  }

  @TestFactory
  Stream<DynamicTest> serverFollowsOnlyWhileItStreamsFromTheOtherSitesPrimary() {
    return new Guarded(
            TRUE,
            f -> f.server = standby(X, true),
            f -> {
              f.answer("x", PRIMARY);
              return f.sites().isFollowingPrimary(f.seen());
            })
        .unless("its site writes", f -> f.site(WRITING))
        .unless("its stream has ended", f -> f.server = standby(X, false))
        .unless("its source is a standby", f -> f.server = standby(Y, true))
        .unless("it is stopped", SiteFixture::stop)
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> p18OnlyARecentAnswerOfThisPairingShowsAPrimary() {
    return new Guarded("node=x", f -> f.answer("x", PRIMARY), f -> f.sites().primary(f.seen()))
        .evenIf("it is almost five seconds old", f -> f.now += 4999)
        .unless("it is older", f -> f.now += 5000)
        .unless("it is of another pairing", f -> f.answer("x", PRIMARY + " pairing=old"))
        .but("node=y", "its successor answers", f -> f.answer("y", PRIMARY + " wal=3:900,5:950"))
        .evenIf("its predecessor answers", f -> f.answer("y", PRIMARY + " wal=1:990"))
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> p24ServerGetsTheWalOfADrillOnlyWithItsSettings() {
    return new Guarded(
            TRUE,
            f -> {
              f.site(DRILL);
              var _ = f.publish();
            },
            f -> f.sites().isOutsideDrill(f.seen()))
        .unless("it has restarted", f -> f.sites().drill.starting(f.seen()))
        .unless("it is stopped", SiteFixture::stop)
        .unless(
            "the drill has ended",
            f -> {
              f.site(FOLLOWING + " serial=2");
              read(f);
            })
        .evenIf(
            "it runs on the port of another drill",
            f -> {
              var _ = f.sites().drill.starting(f.seen());
              f.site(DRILL + " serial=2 drill-shift=9");
              read(f);
            })
        .tests();
  }

  @Test
  void p24WritableServerIsNotRestartedForADrill() {
    f.site(DRILL);
    f.server = SiteFixture.writable();

    assertThat(f.sites().drill.needsRestart(f.seen())).isFalse();
  }

  @Test
  void p24WritingSiteIgnoresATrialOfThePorts() {
    f.site(WRITING);
    f.put("drill-trial=version=1 number=4 drill-shift=7");

    assertThat(f.sites().drill.starting(f.seen()).drill()).isFalse();
  }

  @Test
  void p24DrillUsesNoPoolerAndItsPortOnceTheServerHasIt() {
    Policy usual = policy("hash", true);
    assertThat(f.sites().drill.restrict(f.seen(), usual)).isEqualTo(usual);

    f.site(DRILL);
    read(f);
    assertThat(f.sites().drill.restrict(f.seen(), usual)).isEqualTo(policy("", true));
    assertThat(f.sites().drill.reasonForRestart(f.seen())).contains("with the settings");

    var _ = f.sites().drill.starting(f.seen());
    assertThat(f.sites().drill.restrict(f.seen(), usual).address().port()).isEqualTo(5439);

    f.site(FOLLOWING + " serial=2");
    read(f);
    assertThat(f.sites().drill.reasonForRestart(f.seen())).contains("without the settings");
  }

  @TestFactory
  Stream<DynamicTest> reportTellsTheOtherSiteWhatItsDecisionsNeed() {
    return new Guarded(
            "pairing=id side=second role=following number=2 servers=pg1/db1:5432,pg2/db2:5432 ",
            f -> {},
            f -> report(f, AgentReport.State.REPLICA).encode())
        .evenIf("the site holds a drill", f -> f.site(DRILL))
        .evenIf("the store has a former address", f -> f.put("server/pg2=conn=old:5432"))
        .evenIf("a server has no address", f -> f.put("server/pg3=tl=3"))
        .but("streaming=1", "it streams", f -> f.server = standby(X, true))
        .but(" replaces=3", "its site has taken over", f -> f.site(WRITING + " replaces=3"))
        .but(
            "restored-on=3", "it has a restored history", f -> f.site(FOLLOWING + " restored-on=3"))
        .but("restored-on=0", "it lacks that history", f -> f.site(FOLLOWING + " restored-on=5"))
        .tests();
  }

  @ParameterizedTest
  @CsvSource({"PRIMARY, 7, 2", "STARTING, 0, 0"})
  void p07OnlyAServingPrimaryReportsItsTokenAndTheAbandonedTimelines(
      AgentReport.State state, long token, long abandoned) {
    f.site(WRITING);
    f.put("abandoned=2", "server/pg1=tl=1 acknowledged=50");
    f.serve();

    assertThat(report(f, state))
        .returns(token, ServerReport::token)
        .returns(abandoned, ServerReport::abandoned);
  }

  @Test
  void p07TimelineWhoseCommitsThePrimaryHasIsNotAbandoned() {
    f.site(WRITING);
    f.put("server/pg1=tl=2 acknowledged=100");
    f.serve();

    assertThat(report(f, AgentReport.State.PRIMARY).abandoned()).isZero();
  }

  @Test
  void p19AddressOfALocalServerIsNeverTakenForTheOtherSites() {
    f.put("node/pg1");
    f.answer("x", "servers=x/x:5432,z/db1:5432");

    assertThat(f.sites().other().servers()).containsOnlyKeys("x");
  }

  @Test
  void agentWakesForItsNextQuestionOnlyWhileItsSiteIsPaired() {
    silence(f);
    assertThat(f.sites().remote.dueAt()).isEqualTo(f.now + 1000);

    f.site("role=unpaired number=4");
    read(f);
    assertThat(f.sites().remote.dueAt()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void p18ServerReportsThatItIsUnaskedUntilAnAgentOfTheOtherSiteCalls() {
    assertThat(f.sites().status(f.seen(), Position.ZERO).unasked()).isTrue();

    f.sites().remote.called(Map.of("x", X));
    assertThat(f.sites().status(f.seen(), Position.ZERO).unasked()).isFalse();
  }

  @Test
  void primaryIsNotLostWhileTheOtherSiteMayStillBeFailingOver() {
    read(f);
    f.now += 59_999;

    assertThat(f.sites().status(f.seen(), Position.ZERO).primaryLost()).isFalse();
  }

  @Test
  void p20SiteThatWasReplacedGetsTheHintForThat() {
    f.site(WRITING);
    f.other(REPLACED);

    assertThat(elect(f)).contains(SiteHints.REPLACED);
  }

  @Test
  void p20SiteThatWasOnlySupersededGetsAnotherHint() {
    f.site(WRITING);
    f.other("role=writing number=5");

    assertThat(elect(f)).contains(SiteHints.SUPERSEDED);
  }

  @Test
  void p24ServerThatIsStillStartingKeepsItsSettingsAfterADrill() {
    f.site(DRILL);
    var _ = f.sites().drill.starting(f.seen());
    f.site(FOLLOWING + " serial=2");
    f.server = Observations.server("starting");
    read(f);

    assertThat(f.sites().drill.needsRestart(f.seen())).isFalse();
  }

  @Test
  void anotherServerOnTheDrillsPortIsNotTakenForTheMissingOne() {
    f.site(WRITING);
    silence(f);
    Address moved = new Address("x", 15_432);
    f.reply(new SiteReply.Answer(moved, SiteFixture.report("y", ""), false, 0, 0, 0, 0, false));

    assertThat(f.sites().other().servers()).isEqualTo(Map.of("x", X, "y", Y));
  }

  @Test
  void errorOtherThanARefusedLoginIsReportedAsAFailure() {
    f.reply(new SiteReply.ErrorReply(X, false, "too many clients"));

    assertThat(f.sites().status(f.seen(), Position.ZERO).remote())
        .extracting(AgentSiteView.Remote::condition)
        .containsExactly(AgentSiteView.Condition.FAILING, AgentSiteView.Condition.UNKNOWN);
  }

  @Test
  void p18WritableServerOfAFollowingSiteIsNeitherSettledNorADrills() {
    f.server = SiteFixture.writable();

    assertThat(report(f, AgentReport.State.PRIMARY))
        .returns(false, ServerReport::settled)
        .returns(false, ServerReport::drill);
  }

  @Test
  void p17PrimaryIsMarkedWithANewNumberWithoutStopping() {
    f.site(WRITING);
    f.serve();
    f.site("role=writing number=6");

    assertThat(report(f, AgentReport.State.PRIMARY).site().number()).isEqualTo(6);
  }

  @Test
  void newServerOfTheOtherSiteIsRecordedAfterAShortPause() {
    f.put("node/pg1");
    f.answer("x", "servers=x/x:5432,z/z:5432");
    assertThat(f.decide(f.sites()::record)).contains("z/z:5432");
    f.now += 199;
    assertThat(f.decide(f.sites()::record)).isEmpty();
    f.now += 1;
    assertThat(f.decide(f.sites()::record)).contains("z/z:5432");
  }

  @TestFactory
  Stream<DynamicTest> p07BeginningOfASplitIsRecordedOnceAndOnlyByAWritablePrimary() {
    return new Guarded(
            "writes site-split",
            f -> {
              f.site(WRITING);
              f.serve();
            },
            f -> f.decide(f.sites()::record))
        .unless("it is known", f -> f.put("site-split=version=1 number=4 since=5"))
        .unless("its server is not writable", f -> f.server = Observations.server("starting"))
        .unless(
            "there has been none",
            f -> {
              f.other("role=following number=5");
              read(f);
            })
        .tests();
  }

  @Test
  void lagIsMeasuredAgainstARecentPositionOfTheSiteThatWrites() {
    f.put("position=3 450");
    f.answer("x", PRIMARY);
    f.now += 9999;
    assertThat(f.sites().isLagUnknown(f.seen())).isFalse();

    f.site(WRITING);
    read(f);
    assertThat(f.sites().primaryPosition(f.seen())).isEqualTo(new Position(3, 450));
  }

  private static ServerReport report(SiteFixture f, AgentReport.State state) {
    return Objects.requireNonNull(Objects.requireNonNull(f.publish(state, "")).report());
  }
}
