package org.rale.pg.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Sorting;
import org.rale.pg.rules.failover.LockContest;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Report;
import org.rale.pg.rules.model.SessionState;

/** Whose turn it is when the lock is free. This server is pg2, with WAL up to 500. */
final class LockContestTest {
  private static final String FIRST = "first=true";
  private static final String SOUND_PRIMARY =
      "server/pg3=" + new KnownServer("pg3", null, "", Position.ZERO, Sorting.SOUND).encode();
  private static final String REQUESTS = "writes primary=pg2";

  /** The primary pg3 is lost, and pg1 has reported less WAL since. */
  private static void vacate(SiteFixture f) {
    f.put("site", "other-site", "last=pg3", "sync=pg3 any1(pg1,pg2) term=7");
    rival(f, "lsn=400");
    contest(f).observe(f.seen());
  }

  private static LockContest contest(SiteFixture f) {
    return f.parts().contest;
  }

  private static void rival(SiteFixture f, String fields) {
    f.member("pg1", "state=replica after=7 " + fields);
  }

  private static void pass(SiteFixture f, long ms) {
    f.now += ms;
    contest(f).observe(f.seen());
  }

  private static String first(SiteFixture f) {
    return f.decide(seen -> f.parts().out.info("first=" + contest(f).isFirst(seen)));
  }

  @TestFactory
  Stream<DynamicTest> serverWithMoreWalGoesFirstIfItCanTakeTheLock() {
    return new Guarded(
            "first=false",
            f -> {
              vacate(f);
              rival(f, "lsn=501");
            },
            LockContestTest::first)
        .but("pg1 has at least as much WAL", "the operator asks why", f -> {})
        .evenIf("it has had almost five seconds", f -> pass(f, 4999))
        .unless("it has had them", f -> pass(f, 5000))
        .unless("it has less", f -> rival(f, "lsn=499"))
        .unless("it may not lead", f -> rival(f, "lsn=501 lead=off"))
        .unless("it yields", f -> rival(f, "lsn=501 yields=1"))
        .unless("it was not synchronous", f -> f.put("sync=pg3 pg2"))
        .unless("it is being cloned", f -> rival(f, "lsn=501 state=clone"))
        .evenIf("it has as much, and the first name", f -> rival(f, "lsn=500"))
        .unless("it has as much, and a delay", f -> rival(f, "lsn=500 delayed=1"))
        .evenIf("it has more, and a delay", f -> rival(f, "lsn=501 delayed=1"))
        .evenIf(
            "it has as much and a delay, but cannot see this server",
            f -> {
              rival(f, "lsn=500 delayed=1");
              f.put("node/pg2");
            })
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> serverThatMayBeAboutToReportIsAwaitedForThreeSeconds() {
    return new Guarded(
            FIRST,
            f -> {
              vacate(f);
              pass(f, 2999);
            },
            LockContestTest::first)
        .unless("its position is from before the vacancy", f -> rival(f, "lsn=400 after=0"))
        .unless("it is stopped", f -> rival(f, "lsn=400 state=dead"))
        .unless("it is starting", f -> rival(f, "lsn=400 state=starting"))
        .evenIf(
            "it is still starting after that time",
            f -> {
              rival(f, "lsn=900 state=starting");
              pass(f, 1);
            })
        .unless(
            "the last primary has just come back",
            f -> {
              pass(f, 10_000);
              f.member("pg3", "state=dead");
              pass(f, 2999);
            })
        .evenIf(
            "that has had its own time",
            f -> {
              f.member("pg3", "state=dead");
              pass(f, 3000);
            })
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> p22WalOfABarredStandbyCountsWhileItIsSynchronous() {
    return new Guarded(
            "first=false",
            f -> {
              vacate(f);
              rival(f, "barred=1 lsn=501");
              pass(f, 60_000);
            },
            LockContestTest::first)
        .but("MISSING_WAL", "the operator asks why", f -> {})
        .unless("it has no more", f -> rival(f, "barred=1 lsn=500 replay=900"))
        .unless("no standby is promised", f -> f.put("sync"))
        .unless("its last record may be partial", f -> rival(f, "barred=1 lsn=8192 replay=500"))
        .evenIf("it has replayed more", f -> rival(f, "barred=1 lsn=8192 replay=501"))
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> failedPrimaryDefersOnlyToAStandbyThatCanReplaceIt() {
    return new Guarded(
            "defers=true",
            f -> {
              vacate(f);
              f.put("last=pg2", "sync=pg2 pg1");
              rival(f, "streaming=1");
              contest(f).noteFailure(f.seen());
            },
            f -> f.decide(seen -> f.parts().out.info("defers=" + contest(f).defers(seen))))
        .but("WAITING_FOR_OTHER_SERVER", "the operator asks why", f -> {})
        .evenIf("almost ttl has passed", f -> pass(f, 9999))
        .unless("ttl has passed", f -> pass(f, 10_000))
        .unless("the standby has failed too", f -> rival(f, "streaming=1 yields=1"))
        .unless("it is barred", f -> rival(f, "streaming=1 barred=1"))
        .unless("it is stopped", f -> rival(f, "state=dead"))
        .unless("the quorum needs a second one", f -> f.put("sync=pg2 any1(pg1,pg3) term=7"))
        .evenIf("another standby has failed", f -> besideFailedStandby(f, "streaming=1"))
        .unless("that has, and it is barred", f -> besideFailedStandby(f, "streaming=1 barred=1"))
        .unless("that has, and it is stopped", f -> besideFailedStandby(f, "state=dead"))
        .tests();
  }

  private static void besideFailedStandby(SiteFixture f, String rival) {
    f.put("sync=pg2 any2(pg1,pg3) term=7");
    f.member("pg3", "state=replica streaming=1 yields=1");
    rival(f, rival);
  }

  @Test
  void positionCountsForAVacancyOnlyIfItWasMeasuredAfterTheLockEnded() {
    SiteFixture f = new SiteFixture();
    f.put("last=pg1", "primary=pg1 i 3");
    pass(f, 0);
    assertThat(contest(f).after(f.seen())).isZero();

    f.put("primary");
    pass(f, 1000);
    long ended = f.now;
    pass(f, 1000);

    assertThat(contest(f).vacantSince()).isEqualTo(ended);
    assertThat(contest(f).after(f.seen().withReport(f.seen().report(), ended - 1))).isZero();
    assertThat(contest(f).after(f.seen().withReport(f.seen().report(), ended))).isEqualTo(7);
  }

  private static String acquire(SiteFixture f) {
    return f.decide(contest(f)::acquire);
  }

  @TestFactory
  Stream<DynamicTest> lockIsRequestedOnlyByAServerThatMayLead() {
    return new Guarded(REQUESTS, LockContestTest::vacate, LockContestTest::acquire)
        .unless("may_lead is off", f -> f.mayLead = false)
        .but("MAY_LEAD_OFF", "the operator asks why", f -> f.mayLead = false)
        .unless("it sorts differently", LockContestTest::bar)
        .but("COLLATION_CHANGED", "the operator asks why", LockContestTest::bar)
        .unless("its databases have yet to be examined", LockContestTest::awaitExamination)
        .unless(
            "its site has yet to be marked as writing",
            f -> {
              f.site(SiteFixture.WRITING);
              f.sites().ask(f.seen());
            })
        .tests();
  }

  private static void bar(SiteFixture f) {
    f.put(SOUND_PRIMARY);
    f.warnings = List.of(Problem.of(ProblemCode.COLLATION_CHANGED, "differs"));
  }

  private static void awaitExamination(SiteFixture f) {
    f.put(SOUND_PRIMARY);
    Report now = f.seen().report();
    Report unexamined =
        new Report(
            now.server(),
            now.data(),
            SessionState.UNTROUBLED,
            false,
            now.consent(),
            false,
            false,
            "",
            now.notes());
    f.parts().collations.observe(f.seen().withReport(unexamined, f.now));
  }

  @TestFactory
  Stream<DynamicTest> p20StoppedPrimaryOfAReplacedSiteGoesFirstWhenThatIsChosenAfterAll() {
    return new Guarded(
            "requests=false",
            f -> {
              f.site(SiteFixture.WRITING);
              f.other("role=writing number=5 replaces=4");
              f.put("last=pg1");
              contest(f).observe(f.seen());
              f.site("role=writing number=6");
              f.put("other-site=role=writing number=5");
              var _ = f.publish();
              pass(f, 2999);
            },
            f -> "requests=" + acquire(f).contains(REQUESTS))
        .unless("it has had three seconds", f -> pass(f, 1))
        .unless("its agent is gone", f -> f.put("node/pg1"))
        .unless("it is this server", f -> f.put("last=pg2"))
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> onlyAPrimaryThatHasNotFailedReclaimsItsLock() {
    String discards = "writes primary=null";
    return new Guarded(
            REQUESTS,
            f -> {
              f.put("site", "other-site", "primary=pg2 i 3");
              f.role = Data.Role.PRIMARY;
            },
            f -> f.decide(contest(f)::reclaim))
        .but(discards, "its data are a standby's", f -> f.role = Data.Role.STANDBY)
        .but(discards, "it may not lead", f -> f.mayLead = false)
        .but(discards, "it has failed", f -> contest(f).noteFailure(f.seen()))
        .tests();
  }
}
