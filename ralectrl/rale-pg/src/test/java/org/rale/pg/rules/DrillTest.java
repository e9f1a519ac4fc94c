package org.rale.pg.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.rale.pg.rules.SiteFixture.FOLLOWING;
import static org.rale.pg.rules.SiteFixture.WRITING;
import static org.rale.pg.rules.SiteFixture.X;
import static org.rale.pg.rules.SiteFixture.answerOf;
import static org.rale.pg.rules.SiteFixture.siteText;
import static org.rale.pg.rules.SiteFixture.standby;
import static org.rale.pg.rules.SiteFixture.wal;

import java.util.List;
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
import org.rale.agentkeys.AgentStatus;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Roster;
import org.rale.agentkeys.Site;
import org.rale.agentkeys.SiteState;
import org.rale.agentkeys.States;
import org.rale.pg.rules.cycle.Observations;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.Confinement;
import org.rale.pg.rules.model.Inheritance;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.SiteMark;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.rules.sites.DrillSwitch;
import org.rale.pg.rules.sites.SiteAdvice;
import org.rale.pg.rules.sites.SitePairing;
import org.rale.pg.rules.sites.SiteSwitch;

/** The guards that keep a drill from reaching production (P-24). */
final class DrillTest {
  private static final String DRILL = "role=drill number=2 drills-from=4";
  private static final String AFTER = FOLLOWING + " drills-from=4";
  private static final String FOLLOWERS =
      "site-followers=version=1 since=id/2 servers=pg1,pg2 moving=pg1,pg2";
  private static final String CHANGE = "Change[";
  private static final String UNCHANGED = "Unchanged";

  private static DrillSwitch command(SiteFixture f, SiteReply... replies) {
    return new SiteSwitch(f.seen().cluster(), List.of(replies)).drills();
  }

  /** Notes that PostgreSQL was started during a drill, and then gives the site this state. */
  private static void confine(SiteFixture f, String then) {
    f.site(DRILL);
    f.sites().ask(f.seen());
    assertThat(f.sites().drill.starting(f.seen()).drill()).isTrue();
    f.site(then);
    f.sites().ask(f.seen());
  }

  @TestFactory
  Stream<DynamicTest> drillBeginsOnlyOnARunningCopyOfProduction() {
    AgentStatus outdated =
        SiteFixture.status("any", Problem.of(ProblemCode.SITE_DATABASE_REPLACED, "old"));
    return new Guarded(
            CHANGE,
            f -> f.put("node/pg1", FOLLOWERS),
            f -> command(f).begin(10_000, /* force= */ true))
        .but(
            "Start its agent",
            "a server is away that has never followed",
            f -> f.put(FOLLOWERS.replace("pg1,", "")))
        .but(
            "temporary=true, message=pg2 is not known to be ready",
            "a running server has yet to give up its source",
            f -> f.put(FOLLOWERS.replace(",pg2", "")))
        .but(
            "release 0.10",
            "an agent of 0.9 has recorded them",
            f -> f.put(FOLLOWERS.replace(" moving=pg1,pg2", "")))
        .unless("they have followed before a promotion", f -> f.site("role=following number=6"))
        .unless("they have followed in another pairing", f -> f.site(FOLLOWING + " pairing=new"))
        .but(UNCHANGED, "one is under way", f -> f.site(DRILL))
        .but(
            "raled was restored",
            "the store may be wrong about that",
            f -> {
              f.site(DRILL);
              f.put("restored=1");
            })
        .but("this site writes", "it does", f -> f.site(WRITING))
        .but("both sites follow", "they do", f -> f.other("role=following number=3"))
        .evenIf(
            "the link is cut",
            f -> {
              Problem cut = Problem.of(ProblemCode.PRIMARY_UNREACHABLE, "no answer");
              f.member("pg2", "state=replica", SiteFixture.status("any", cut));
            })
        .unless("the site has not followed yet", f -> f.site(FOLLOWING + " followed=0"))
        .unless("the server may not lead", f -> f.member("pg2", "state=replica lead=off"))
        .unless("it is stopped", f -> f.member("pg2", "state=dead"))
        .unless("it has a former database", f -> f.member("pg2", "state=replica", outdated))
        .unless(
            "it has the last drill's writes",
            f -> {
              f.site(AFTER);
              f.member("pg2", "state=replica tl=4");
            })
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> serverWithoutALocalSourceLetsADrillBegin() {
    Address local = new Address("db1", 5432);
    return new Guarded(
            "writes " + FOLLOWERS,
            f -> f.put(FOLLOWERS.replace(",pg2", "")),
            f -> f.decide(seen -> new FollowingSite(f.parts(), seen, null).enlist(seen)))
        .evenIf("it streams from the other site", f -> f.server = standby(X, true))
        .evenIf("it is stopped", SiteFixture::stop)
        .evenIf("it is rewound from the other site", f -> f.run(SiteFixture.rewind()))
        .evenIf("it is cloned from there", f -> f.run(new Job.Clone(X, null, false)))
        .unless("it has said so already", f -> f.put(FOLLOWERS))
        .unless("its source is here", f -> f.server = standby(local, false))
        .unless("it is cloned from here", f -> f.run(new Job.Clone(local, null, false)))
        .unless("it is rewound from here", f -> f.run(new Job.Rewind(local, Position.ZERO)))
        .unless("it does not show its source", f -> f.server = SiteFixture.writable())
        .unless(
            "its receiver has yet to end",
            f -> {
              Server.UpstreamLink link = new Server.UpstreamLink(0, 0, -1, false, false, false);
              f.server = standby(null, true, Server.Replay.IDLE, link);
            })
        .tests();
  }

  @Test
  void serverJoinsADrillOnlyOnceItsDiskKnowsOfIt() {
    SiteFixture f = new SiteFixture();
    f.mark = SiteMark.NONE;
    f.empty();
    f.site(DRILL);
    f.publish(AgentReport.State.EMPTY, "no space is left");
    assertThat(f.sites().isOutsideDrill(f.seen())).isTrue();

    f.now += 1000;
    f.publish(AgentReport.State.EMPTY, "");
    assertThat(f.sites().isOutsideDrill(f.seen())).isFalse();
  }

  @Test
  void serverThatIsStillStartingRestartsForADrill() {
    SiteFixture f = new SiteFixture();
    f.server =
        new Server.Unavailable(standby(X, false).vitals(), Server.Cause.STARTING, false, "", 0);
    assertThat(f.sites().drill.needsRestart(f.seen())).isFalse();

    f.site(DRILL);
    f.sites().ask(f.seen());
    assertThat(f.sites().drill.needsRestart(f.seen())).isTrue();
  }

  @TestFactory
  Stream<DynamicTest> onlyADrillIsEnded() {
    return new Guarded(CHANGE, f -> f.site(DRILL), f -> command(f).end())
        .but("its writes are real", "the site writes", f -> f.site(WRITING))
        .but(UNCHANGED, "it has ended", f -> f.site(FOLLOWING))
        .but(
            "raled was restored",
            "the store may be wrong about that",
            f -> f.put("site=" + siteText(FOLLOWING), "restored=1"))
        .tests();
  }

  @ParameterizedTest
  @CsvSource({"timeline=4, 4", "timeline=6;abandoned=3, 6", "timeline=4;abandoned=7, 7"})
  void p07EndOfADrillAbandonsEveryTimelineSoFar(String keys, long abandoned) {
    SiteFixture f = new SiteFixture();
    f.site(DRILL);
    f.put(keys.split(";", -1));

    assertThat(keysAfter(command(f).end()).get(Key.ABANDONED).number()).isEqualTo(abandoned);
  }

  @Test
  void endOfADrillLetsTheSiteFollowAndRecordsItsLastTimeline() {
    SiteFixture f = new SiteFixture();
    f.site(DRILL);
    f.put("timeline=6");

    Site site = keysAfter(command(f).end()).site();

    assertThat(site.state()).isEqualTo(new SiteState(SiteState.Role.FOLLOWING, 2));
    assertThat(site.demotedOn()).isEqualTo(6);
  }

  private static ClusterState keysAfter(SiteSwitch.Verdict verdict) {
    return States.after(((SiteSwitch.Change) verdict).update());
  }

  @TestFactory
  Stream<DynamicTest> dataOfADrillRuleOutAPlannedPromotion() {
    List<SiteReply> local = List.of(answerOf("pg2", "drill=1", false));
    return new Guarded(
            "pg2 has the data of a drill",
            f -> f.other("role=following number=3"),
            f -> command(f).obstacleToPromotion(local))
        .but("this site holds a drill", "it does", f -> f.site(DRILL))
        .unless("production has yet to be demoted", f -> f.other("role=writing number=3"))
        .tests();
  }

  @Test
  void drillAtTheOtherSiteRefusesADemotionAndIsNoWriter() {
    SiteFixture f = new SiteFixture();
    f.site(WRITING);
    f.put("primary=pg2 i 3", "node/pg1", "server/pg1");
    f.other("role=following number=3");
    f.member("pg2", "state=primary");
    SiteReply.Answer drill = answerOf("x", "role=following drill=1", true);
    assertThat(drill.mayWrite()).isFalse();
    assertThat(command(f, drill).basis().demote(false).toString()).contains("holds a drill");
    assertThat(command(f, answerOf("x", "role=following", false)).obstacleToHandover()).isEmpty();
  }

  @TestFactory
  Stream<DynamicTest> serverCountsAsADrillsWhileItHasItsDataOrItsSettings() {
    return new Guarded(
            "true",
            f -> {
              f.site(AFTER);
              f.wal = wal("2:100,3:500,4:600");
            },
            f -> f.sites().drill.covers(f.seen()))
        .unless("a takeover has made them real", f -> f.site(WRITING + " drills-from=4"))
        .unless("the site has held no drill", f -> f.site(FOLLOWING))
        .unless("its timeline is older", f -> f.site(FOLLOWING + " drills-from=6"))
        .unless("its timeline is production's", f -> f.wal = wal("2:100,3:500,5:600"))
        .evenIf("it has yet to restart after a takeover", f -> confine(f, WRITING))
        .unless(
            "it has stopped after a takeover",
            f -> {
              confine(f, WRITING);
              f.stop();
            })
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> standbyOfADrillIsNeitherSettledNorStreaming() {
    return new Guarded(
            "settled=0 streaming=0",
            f -> f.server = standby(X, true),
            f -> {
              if (f.seen().cluster().site().drillsFrom() == 0) {
                f.site(DRILL);
              }
              return Objects.requireNonNull(Objects.requireNonNull(f.publish()).report()).encode();
            })
        .evenIf("the drill has ended, but the server has its settings", f -> confine(f, AFTER))
        .tests();
  }

  @Test
  void primaryOfADrillHasNoTokenAndIsMarkedAsSuch() {
    SiteFixture f = new SiteFixture();
    f.mark = SiteMark.of(f.seen().cluster());
    confine(f, DRILL);
    f.serve();
    Action.PublishSite written = Objects.requireNonNull(f.publish(AgentReport.State.PRIMARY, ""));
    assertThat(written.mark().site().state().isDrill()).isTrue();
    assertThat(Objects.requireNonNull(written.report()).encode()).contains("token=0", "drill=1");
  }

  @Test
  void realPrimaryIsNotMarkedAsADrills() {
    SiteFixture f = new SiteFixture();
    f.site("role=writing number=0");
    f.serve();
    f.site(DRILL);
    assertThat(Objects.requireNonNull(f.publish()).mark().site().state().writes()).isTrue();
  }

  @TestFactory
  Stream<DynamicTest> serverIsElectedOnlyWithTheRightSettings() {
    return new Guarded(
            "true",
            f -> confine(f, DRILL),
            f -> f.publish() != null && f.sites().mayElect(f.seen()))
        .unless(
            "a takeover has ended the drill",
            f -> {
              f.site(WRITING);
              f.put("other-site=role=following number=0");
            })
        .tests();
  }

  @Test
  void serverCompetesForADrillOnlyAfterItsRestart() {
    SiteFixture f = new SiteFixture();
    f.site(DRILL + " required-tl=0 required-lsn=0");
    f.put("node/pg1");
    f.member("pg2", "state=replica revoked=7");
    SiteElection election = new SiteElection(f.parts());
    assertThat(f.publish()).isNotNull();
    election.observe(f.seen());
    assertThat(f.decide(election::step)).doesNotContain("writes handover");
    assertThat(f.sites().drill.starting(f.seen()).drill()).isTrue();
    assertThat(f.decide(election::step))
        .contains("writes handover", "drills-from=4", ChangeCause.SITE_DRILL.encode(0));
  }

  @ParameterizedTest
  @CsvSource({"role=writing, true", "role=following, false", "role=drill, false"})
  void onlyAWritingSiteKeepsBackups(String role, boolean keeps) {
    assertThat(Site.parse(siteText(role)).keepsBackups()).isEqualTo(keeps);
  }

  @Test
  void plainDemotionOnlyEndsADrill() {
    SiteFixture f = new SiteFixture();
    f.site(DRILL);
    SiteSwitch basis = command(f).basis();
    assertThat(basis.demote(/* force= */ true)).isEqualTo(command(f).end());
    assertThat(SiteAdvice.withoutConsent(basis, SiteSwitch.Risk.BOTH_WRITE).hint())
        .contains("demote --drill here");
  }

  @Test
  void demotedSiteIsNotToldToPromoteADrill() {
    SiteFixture f = new SiteFixture();
    f.other("role=following number=1");
    f.answer("x", "role=following number=1 drill=1");
    AgentSiteView heard = f.sites().status(f.seen(), Position.ZERO);
    f.member("pg2", "state=replica", SiteFixture.status("any", null, heard));
    assertThat(SiteAdvice.afterDemotion(f.seen().cluster())).contains("has the data of a drill");
  }

  @Test
  void onlyARunningStandbyIsRestartedForADrill() {
    SiteFixture f = new SiteFixture();
    f.site(DRILL);
    assertThat(f.sites().drill.needsRestart(f.seen())).isTrue();
    f.stop();
    assertThat(f.sites().drill.needsRestart(f.seen())).isFalse();
  }

  @Test
  void historyTellsTheEndOfADrillFromADemotion() {
    SiteFixture f = new SiteFixture();
    confine(f, AFTER);
    f.put("primary=pg2 i 0");
    f.stop();
    assertThat(f.decide(new FollowingSite(f.parts(), f.seen(), null)::step))
        .contains(ChangeCause.DRILL_ENDED.code().word());
  }

  @ParameterizedTest
  @CsvSource({FOLLOWING, DRILL})
  void pairingEndsOnlyAtASiteThatReallyWrites(String site) {
    SiteFixture f = new SiteFixture();
    f.site(site);
    assertThatIllegalStateException().isThrownBy(() -> SitePairing.end(f.seen().cluster()));
  }

  @ParameterizedTest
  @CsvSource({"true", "false"})
  void nextAgentKnowsWhetherTheServerRunsForADrill(boolean drill) {
    Policy policy = Observations.policy(Policy.Mode.ON);
    Inheritance left = new Inheritance(1, 5000, false, true, new Confinement(drill, 0));
    assertThat(new Components(policy, left, Roster.NONE).sites.drill.isConfined()).isEqualTo(drill);
    assertThat(RoleStatus.asReported(null, 0, policy, left).primary()).isEqualTo(!drill);
  }
}
