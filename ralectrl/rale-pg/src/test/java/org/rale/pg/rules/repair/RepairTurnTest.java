package org.rale.pg.rules.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.rules.SiteFixture.FOLLOWING;
import static org.rale.pg.rules.SiteFixture.PRIMARY;
import static org.rale.pg.rules.SiteFixture.WRITING;
import static org.rale.pg.rules.SiteFixture.answerOf;
import static org.rale.pg.rules.SiteFixture.cloneBy;
import static org.rale.pg.rules.SiteFixture.rewind;
import static org.rale.pg.rules.SiteFixture.wal;

import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.Guarded;
import org.rale.pg.rules.SiteFixture;
import org.rale.pg.rules.model.Consent;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Wal;

final class RepairTurnTest {
  private static final String GOES = "Optional.empty";
  private static final String WAITS = "OTHERS_TURN";
  private static final String LAST = "LAST_COPY";
  private static final String UNANNOUNCED = "UNANNOUNCED";

  private static void report(SiteFixture f, String name, String fields, String phase) {
    f.member(name, fields, SiteFixture.status("following-site/" + phase, null));
  }

  private static void report(SiteFixture f, String fields, ProblemCode code) {
    f.member("pg1", fields, SiteFixture.status("any", Problem.of(code, "a problem")));
  }

  private static Guarded turnOf(Job.OfRepair job, String phase) {
    return new Guarded(
        GOES,
        f -> report(f, "pg2", "state=replica", phase),
        f -> RepairTurn.obstacle(f.seen(), job));
  }

  @TestFactory
  Stream<DynamicTest> rewindBeginsOnlyWhileAnotherServerCouldBePromoted() {
    return turnOf(rewind(), "rewinding")
        .but(WAITS, "pg3 is rewound", f -> f.member("pg3", "state=rewind"))
        .but(WAITS, "pg3 is cloned", f -> f.member("pg3", "state=clone"))
        .but(WAITS, "pg1 has a plan", f -> report(f, "pg1", "state=replica", "rewinding"))
        .but(WAITS, "pg3 has no data", f -> report(f, "pg3", "state=empty tl=0", "cloning"))
        .but(WAITS, "pg1 is starting", f -> f.member("pg1", "state=starting"))
        .but(UNANNOUNCED, "pg3 has a plan", f -> report(f, "pg3", "state=replica", "rewinding"))
        .but(
            UNANNOUNCED,
            "pg3 has a plan and the only other copy",
            f -> {
              f.put("node/pg1");
              report(f, "pg3", "state=dead", "rewinding");
            })
        .but(UNANNOUNCED, "the store lacks the plan", f -> f.member("pg2", "state=replica"))
        .but(UNANNOUNCED, "the store lacks the report", f -> f.put("node/pg2"))
        .but(LAST, "pg1 is away", f -> f.put("node/pg1"))
        .but("is not rewound", "pg1 is stopped", f -> f.member("pg1", "state=dead"))
        .but(
            "it is cloned instead",
            "pg1 may not lead",
            f -> f.member("pg1", "state=replica lead=off"))
        .but(LAST, "pg1 fails to start", f -> report(f, "state=starting", ProblemCode.START_FAILED))
        .but(LAST, "pg1 hangs", f -> report(f, "pg1", "state=hung", "queued"))
        .but(
            LAST,
            "pg1 is outdated",
            f -> report(f, "state=replica", ProblemCode.SITE_DATABASE_REPLACED))
        .evenIf("pg1 has stopped for its turn", f -> report(f, "pg1", "state=dead", "queued"))
        .evenIf(
            "pg1 has another problem",
            f -> report(f, "state=replica", ProblemCode.PRIMARY_UNREACHABLE))
        .evenIf("the site has one server", f -> f.put("node/pg1", "server/pg1"))
        .evenIf(
            "neither server may lead",
            f -> {
              f.mayLead = false;
              f.member("pg1", "state=replica lead=off");
            })
        .evenIf(
            "pg1 is away, but the site writes",
            f -> {
              f.put("node/pg1");
              f.site(WRITING);
            })
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> cloneInPlaceNeedsAnyOtherCopy() {
    return turnOf(cloneBy(Job.Clone.Method.IN_PLACE), "cloning")
        .evenIf("pg1 may not lead", f -> f.member("pg1", "state=replica lead=off"))
        .but("forget --node pg1", "pg1 is away", f -> f.put("node/pg1"))
        .but("is not overwritten", "pg1 is stopped", f -> f.member("pg1", "state=dead"))
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> cloneBesideTheDataNeedsNoOtherCopy() {
    return turnOf(cloneBy(Job.Clone.Method.BESIDE), "cloning")
        .evenIf("pg1 is away", f -> f.put("node/pg1"))
        .but(WAITS, "pg1 is cloned", f -> f.member("pg1", "state=clone"))
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> serverWithoutACopyWaitsOnlyForTheLink() {
    return new Guarded(
            WAITS,
            f -> report(f, "pg1", "state=dead", "rewinding"),
            f -> RepairTurn.obstacle(f.seen(), cloneBy(Job.Clone.Method.DISCARDING)))
        .but(GOES, "it is empty", SiteFixture::empty)
        .but(GOES, "it is half rewound", f -> f.role = Data.Role.HALF_REWOUND)
        .but(GOES, "it has another database", f -> f.system = "8")
        .but(
            GOES,
            "it is empty, like pg3",
            f -> {
              f.empty();
              report(f, "pg3", "state=empty tl=0", "cloning");
            })
        .evenIf(
            "both are empty",
            f -> {
              f.empty();
              report(f, "pg1", "state=empty tl=0", "cloning");
            })
        .tests();
  }

  /** Inspects the standby, which is ahead of x, and takes the first step of its repair. */
  private static String repair(SiteFixture f) {
    Repair repair = f.repair();
    Upstream source = Upstream.atOtherSite(answerOf("x", PRIMARY + " wal=2:100,3:400,5:900", true));
    return f.decide(seen -> {
      if (!repair.step(seen, source)) {
        repair.inspect(seen, source, RejoinDecision.Suspicion.STALLED);
        Wal theirs = wal("2:100,3:400,5:900");
        f.jobs().ended(seen, new Job.Result.Inspected(theirs, 0, 0, false, false, false));
        var _ = repair.step(seen, source);
      }
    });
  }

  @Test
  void lastCopyIsClonedAfterAWhileUnlessAnotherReturns() {
    SiteFixture f = new SiteFixture();
    f.member("pg1", "state=rewind");
    assertThat(repair(f)).contains("to=queued");
    f.now += 60_000;
    assertThat(repair(f)).contains("after pg1");
    f.put("node/pg1");
    assertThat(repair(f)).doesNotContain("to=idle");
    f.now += 20_000;
    f.member("pg1", "state=starting");
    assertThat(repair(f)).contains("after pg1");
    f.now += 20_000;
    f.put("node/pg1");
    assertThat(repair(f)).doesNotContain("to=idle");
    f.now += 30_000;
    assertThat(repair(f)).contains("to=idle", "so this one is not rewound");
    f.member("pg1", "state=replica");
    assertThat(repair(f))
        .contains("to=rewinding")
        .doesNotContain("to=queued", "agree on which is repaired first]");
  }

  @Test
  void lastCopyIsClonedBesideItsDataIfNoOtherReturns() {
    SiteFixture f = new SiteFixture();
    f.put("node/pg1");
    assertThat(repair(f)).contains("to=queued");
    f.now += 30_000;
    assertThat(repair(f)).contains("to=idle");

    assertThat(repair(f)).contains("to=cloning", "method=BESIDE");
  }

  @Test
  void queuedServerAnnouncesItsPlanAgainWhenItsTurnComes() {
    SiteFixture f = new SiteFixture();
    f.member("pg1", "state=rewind");
    assertThat(repair(f)).contains("to=queued");
    f.member("pg1", "state=replica");

    assertThat(repair(f)).contains("agree on which is repaired first").doesNotContain("Stop");
    assertThat(f.repair().activity()).contains("rewinding");
  }

  @Test
  void serverWithoutACopyNeverReportsThatItsDataAreWhole() {
    SiteFixture f = new SiteFixture();
    f.stop();
    f.role = Data.Role.HALF_REWOUND;
    f.member("pg1", "state=clone");
    Repair repair = f.repair();
    Upstream source = Upstream.atOtherSite(answerOf("x", PRIMARY, true));
    assertThat(repair.step(f.seen(), source)).isFalse();
    repair.replace(
        f.seen(), source, RejoinDecision.withoutInspection(f.seen(), false).orElseThrow());
    assertThat(repair.step(f.seen(), source)).isTrue();
    assertThat(repair.activity()).contains("cloning");
  }

  @Test
  void serverThatHasLostThePrimaryGivesUpItsTurn() {
    SiteFixture f = new SiteFixture();
    assertThat(repair(f)).contains("to=rewinding");
    var _ = f.decideAsFollowingSite();
    assertThat(f.repair().activity()).isEmpty();
  }

  @TestFactory
  Stream<DynamicTest> drillSaysNothingAboutDataThatHaveOnlyFollowedTheOtherSite() {
    return new Guarded("CLONE,", f -> f.put("abandoned=6"), f -> toClone(f, 0))
        .unless("they have a drill's timeline", f -> f.wal = wal("2:100,3:500,4:600"))
        .unless("they were promoted by hand", f -> f.role = Data.Role.UNMANAGED)
        .unless("the timeline is this site's", f -> f.site(FOLLOWING + " side=first"))
        .unless("the site writes", f -> f.site(WRITING))
        .unless("the primary lacks their timeline", f -> f.wal = wal("2:100,3:500,5:600"))
        .tests();
  }

  @Test
  void timelineThatTheOtherSiteHasAbandonedCounts() {
    SiteFixture f = new SiteFixture();
    f.put("abandoned=6");
    assertThat(toClone(f, 3).verdict()).isEqualTo(RejoinDecision.Verdict.CLONE_AND_KEEP_DATA);
  }

  private static RejoinDecision toClone(SiteFixture f, long abandonedThere) {
    Job.Result.Inspected found =
        new Job.Result.Inspected(wal("2:100,3:900"), 0, 0, false, false, false);
    return RejoinDecision.toClone(
        new RejoinDecision.Evidence(
            f.seen(), f.seen(), found, false, 0, Position.ZERO, abandonedThere),
        RejoinDecision.Reason.WAL_REMOVED);
  }

  @Test
  void cloneInPlaceOfTheLastCopyKeepsWaiting() {
    SiteFixture f = new SiteFixture();
    f.put("node/pg1");
    f.reinit = true;
    f.consent = new Consent.ToReinit(0, /* discards= */ true);
    Repair repair = f.repair();
    Upstream source = Upstream.atOtherSite(answerOf("x", PRIMARY, true));
    assertThat(repair.step(f.seen(), source)).isFalse();
    repair.replace(f.seen(), source, RejoinDecision.forOtherDatabase());
    for (int minute = 0; minute < 2; minute++) {
      f.now += 60_000;
      assertThat(repair.step(f.seen(), source)).isTrue();
      assertThat(repair.activity()).contains("queued");
    }
  }
}
