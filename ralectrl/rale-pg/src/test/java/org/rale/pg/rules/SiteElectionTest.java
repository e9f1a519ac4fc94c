package org.rale.pg.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.rules.SiteFixture.FOLLOWING;
import static org.rale.pg.rules.SiteFixture.FORCED;
import static org.rale.pg.rules.SiteFixture.WRITING;
import static org.rale.pg.rules.SiteFixture.X;
import static org.rale.pg.rules.SiteFixture.cloneBy;
import static org.rale.pg.rules.SiteFixture.rewind;
import static org.rale.pg.rules.SiteFixture.standby;
import static org.rale.pg.rules.SiteFixture.wal;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Position;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Server;

final class SiteElectionTest {
  private static final String OPENS = "writes handover=pg2";
  private static final String FINAL = "state=replica revoked=7";

  /** Both servers have reported their final positions, and pg2 has more WAL. */
  private static void promote(SiteFixture f) {
    f.site(FORCED);
    f.member("pg1", FINAL + " lsn=400");
    f.member("pg2", FINAL);
  }

  private static String step(SiteFixture f, long waitedMs) {
    SiteElection election = new SiteElection(f.parts());
    var _ = f.publish();
    election.observe(f.seen());
    f.now += waitedMs;
    election.observe(f.seen());
    return f.decide(election::step);
  }

  private static Server linked(long grant, boolean detached, Server.Replay replay) {
    return standby(
        null, false, replay, new Server.UpstreamLink(grant, grant, -1, detached, true, false));
  }

  @TestFactory
  Stream<DynamicTest> serverIsChosenOnlyWithAFinalPositionAndTheRequiredWal() {
    return new Guarded(OPENS, SiteElectionTest::promote, f -> step(f, 0))
        .unless("it still receives", f -> f.server = standby(X, true))
        .but("WAITING_FOR_REPLAY", "it still receives", f -> f.server = standby(X, true))
        .but(
            "WAITING_FOR_REPLAY",
            "it still grants a lease",
            f -> f.server = linked(5, true, Server.Replay.IDLE))
        .unless(
            "a primary may still have its grant",
            f -> f.parts().grant.observe(f.seen(), standby(null, false)))
        .unless("it is not marked", f -> f.publish(AgentReport.State.REPLICA, "disk full"))
        .but("REPLAY_PAUSED", "it is", f -> f.server = linked(0, false, Server.Replay.PAUSED))
        .but(
            "MISSING_WAL", "it lacks WAL", f -> f.site(WRITING + " required-tl=3 required-lsn=501"))
        .but("BLOCKED_BY_MAINTENANCE", "the site is paused", f -> f.put("pause=1"))
        .but("SYSTEM_ID_MISMATCH", "it has another database", f -> f.system = "8")
        .but("NO_CLONE_SOURCE", "it is empty", SiteFixture::empty)
        .unless("a conversion has begun", f -> f.server = new Server.Undecided("c"))
        .unless("pg1 has more WAL", f -> f.member("pg1", FINAL + " lsn=600"))
        .but(
            "MAY_LEAD_OFF",
            "no server may lead",
            f -> {
              f.mayLead = false;
              f.member("pg1", FINAL + " lead=off");
              f.member("pg2", FINAL + " lead=off");
            })
        .but(
            "waiting for pg1", "pg1 has yet to report", f -> f.member("pg1", "state=replica lsn=1"))
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> lateServerIsAwaitedOnlyIfItsWalWouldBeLost() {
    return new Guarded(
            "stop the agent of pg1",
            f -> {
              promote(f);
              f.member("pg1", "state=replica lsn=600");
            },
            f -> step(f, 10_000))
        .but(OPENS, "it has less WAL", f -> f.member("pg1", "state=replica lsn=400"))
        .but(OPENS, "no WAL is at stake", f -> f.site(WRITING + " required-tl=3 required-lsn=500"))
        .tests();
  }

  @Test
  void patienceBeginsWhenTheLastPrimaryHasStopped() {
    SiteFixture f = new SiteFixture();
    promote(f);
    f.member("pg1", "state=primary");
    f.put("primary=pg1 i 3");
    assertThat(step(f, 10_000)).contains("waiting for pg1").doesNotContain("stop the agent");
  }

  @TestFactory
  Stream<DynamicTest> promotionCancelsOnlyAJobThatHasLeftTheDataWhole() {
    return new Guarded(
            "Cancel",
            SiteElectionTest::promote,
            f -> {
              if (f.parts().jobs.isFree()) {
                f.run(cloneBy(Job.Clone.Method.BESIDE));
              }
              return step(f, 0);
            })
        .unless("the clone is in place", f -> f.run(cloneBy(Job.Clone.Method.IN_PLACE)))
        .unless("it is a rewind", f -> f.run(rewind()))
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> onlyTheOtherSitesWalCountsOnceTheSiteHasFollowed() {
    String none = Position.ZERO.encode() + ".";
    return new Guarded(
            "3 500.", f -> f.site(FORCED), f -> SiteElection.received(f.seen()).encode() + ".")
        .evenIf("two drills have followed", f -> f.wal = wal("2:100,3:500,4:600,6:700"))
        .but(none, "no promotion is under way", f -> f.site(FOLLOWING))
        .but(none, "it has another database", f -> f.system = "8")
        .but(none, "it was promoted by hand", f -> f.role = Data.Role.UNMANAGED)
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> timelineThatWasBegunByHandDoesNotCountAfterATakeBack() {
    return new Guarded(
            "2 100",
            f -> {
              f.site(FORCED + " followed=0");
              f.role = Data.Role.UNMANAGED;
            },
            f -> SiteElection.received(f.seen()).encode())
        .but("3 500", "an agent has begun it", f -> f.role = Data.Role.STANDBY)
        .but("3 500", "a restore has begun it", f -> f.site(FORCED + " followed=0 restored-on=3"))
        .but("1 500", "it is the first", f -> f.wal = wal("1:500"))
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> forcedOpeningMakesAbsentServersKeepTheirData() {
    Guarded table =
        new Guarded("writes abandoned=3", SiteElectionTest::promote, f -> step(f, 0))
            .but(ChangeCause.SITE_FORCED.encode(0), "it is forced", f -> {})
            .unless("it is planned", f -> f.site(WRITING + " required-tl=3 required-lsn=500"));
    for (Key key :
        List.of(Key.PRIMARY, Key.LAST, Key.TIMELINE, Key.ABANDONED, Key.PAUSE, Key.SYSTEM)) {
      table = table.but("if " + key.path() + " ", "that key may change", f -> {});
    }
    return table.tests();
  }

  @Test
  void serverThatMayLeadDoesNotBlameMayLeadBeforeItsReportHasArrived() {
    SiteFixture f = new SiteFixture();
    f.site(FORCED);
    assertThat(step(f, 0)).doesNotContain("MAY_LEAD_OFF");
  }

  @Test
  void serverThatHasJustEndedItsReadersWaitsForTheNextPoll() {
    SiteFixture f = new SiteFixture();
    promote(f);
    Server.Vitals vitals = new Server.Vitals(0, 0, 0, 0, 0, null, 0);
    Server.UpstreamLink link = new Server.UpstreamLink(0, 0, -1, false, true, false);
    String outcome = "";
    for (long lsn = 400; lsn < 410; lsn++) {
      f.server =
          new Server.Standby(vitals, true, lsn, false, 0, Server.Replay.BUSY, false, false, link);
      outcome = step(f, 0);
    }
    assertThat(outcome).contains(OPENS);
    f.server =
        new Server.Standby(vitals, true, 410, false, 0, Server.Replay.BLOCKED, false, false, link);
    assertThat(step(f, 0)).contains("EndReaders").doesNotContain(OPENS);
  }
}
