package org.rale.pg.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.rules.SiteFixture.FORCED;
import static org.rale.pg.rules.SiteFixture.PRIMARY;
import static org.rale.pg.rules.SiteFixture.X;
import static org.rale.pg.rules.SiteFixture.answerOf;
import static org.rale.pg.rules.SiteFixture.cloneBy;
import static org.rale.pg.rules.SiteFixture.rewind;
import static org.rale.pg.rules.SiteFixture.standby;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.rules.model.Wal;

final class FollowingSiteTest {
  private static final String FOLLOWS_X = "Follow[source=x:5432]";
  private static final String KEEPS = "SITE_DATABASE_REPLACED";
  private static final Address LOCAL = new Address("db1", 5432);

  private static String step(SiteFixture f) {
    return f.decide(new FollowingSite(f.parts(), f.seen(), null)::step);
  }

  /** Like {@link #step}, once the mark is on the disk. */
  private static String stepMarked(SiteFixture f) {
    var unused = f.publish();
    return step(f);
  }

  @TestFactory
  Stream<DynamicTest> serverFollowsThePrimaryOnlyOnceItsSiteHasRecordedThatState() {
    return new Guarded(FOLLOWS_X, f -> f.answer("x", PRIMARY), FollowingSiteTest::stepMarked)
        .unless("the store lacks the state", f -> f.answer("x", PRIMARY + " number=5"))
        .unless(
            "the mark lacks the state",
            f -> {
              var unused = f.publish();
              f.other("role=writing number=5");
              f.answer("x", PRIMARY + " number=5");
              unused = f.publish(AgentReport.State.REPLICA, null);
            })
        .unless("the mark can't be written", f -> f.publish(AgentReport.State.REPLICA, "disk full"))
        .unless("a later state is known", f -> f.other("role=writing number=5"))
        .unless("the answer is old", f -> f.now += 5000)
        .but("waiting for pg1 to stop", "the last primary runs", f -> f.put("primary=pg1 i 3"))
        .but("writes primary=null", "its own lock is left", f -> f.put("primary=pg2 i 3"))
        .but("writes position=null", "the keys name a primary", f -> f.put("sync=pg1 pg2"))
        .but(
            "writes abandoned=3",
            "a timeline was abandoned",
            f -> f.answer("x", PRIMARY + " abandoned=3"))
        .tests();
  }

  @Test
  void abandonedTimelineIsRaisedOnlyFromTheValueThatWasRead() {
    SiteFixture f = new SiteFixture();
    f.answer("x", PRIMARY + " abandoned=3");
    assertThat(stepMarked(f)).contains("if abandoned ");
  }

  @TestFactory
  Stream<DynamicTest> serverFetchesWalOnlyFromASettledStandbyThatContinuesItsOwn() {
    return new Guarded(FOLLOWS_X, f -> f.answer("x", ""), FollowingSiteTest::stepMarked)
        .unless("the site is paused", f -> f.put("pause=1"))
        .unless("it has crashed", f -> f.crashed = true)
        .unless("it was promoted by hand", f -> f.role = Data.Role.UNMANAGED)
        .unless("x is unsettled", f -> f.answer("x", "settled=0"))
        .unless("x was promoted by hand", f -> f.reply(answerOf("x", "", true)))
        .unless("x has another database", f -> f.answer("x", "system=8"))
        .unless("x has forked earlier", f -> f.answer("x", "wal=2:100,3:499,5:900"))
        .unless("x has nothing more", f -> f.answer("x", "wal=2:100,3:500"))
        .unless("the store lacks x's state", f -> f.answer("x", "number=5"))
        .unless("the mark can't be written", f -> f.publish(AgentReport.State.REPLICA, "disk full"))
        .unless("it streams from x", f -> f.server = standby(X, true))
        .unless("it has just been told to", f -> f.parts().recovery.follow(f.seen(), X))
        .evenIf("its stream from x has ended", f -> f.server = standby(X, false))
        .evenIf("it streams from another", f -> f.server = standby(LOCAL, true))
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> standbyWithoutAPrimarySaysSoUnlessItReceivesTheOtherSitesWal() {
    return new Guarded(
            "PRIMARY_UNREACHABLE", f -> f.server = standby(X, false), FollowingSiteTest::stepMarked)
        .unless("it streams from x", f -> f.server = standby(X, true))
        .evenIf("it streams from its own site", f -> f.server = standby(LOCAL, true))
        .but("no server of the other site answers", "none does", f -> {})
        .but(
            "replies with an error",
            "one does",
            f -> f.reply(new SiteReply.ErrorReply(X, false, "full")))
        .but("the other site has no primary", "a standby answers", f -> f.answer("x", ""))
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> stoppedServerStartsWithoutASourceOnlyIfItsDataMayBeUsed() {
    Problem requested = Problem.of(ProblemCode.REINIT_PENDING, "reinit was run");
    return new Guarded("Start[source=null", SiteFixture::stop, FollowingSiteTest::stepMarked)
        .unless("the site is paused", f -> f.put("pause=1"))
        .unless("it is half rewound", f -> f.role = Data.Role.HALF_REWOUND)
        .unless("it is to be cloned", f -> f.warnings = List.of(requested))
        .unless("it is being rewound", f -> f.run(rewind()))
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> grantIsWithdrawnUnlessTheReportIsFromBeforeAJob() {
    Server.UpstreamLink link = new Server.UpstreamLink(5, 5, -1, true, true, false);
    Server granting = standby(null, false, Server.Replay.IDLE, link);
    return new Guarded(
            "Grant[term=0]",
            f -> {},
            f -> {
              f.server = granting;
              return stepMarked(f);
            })
        .unless("it is being rewound", f -> f.run(rewind()))
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> lastCopyOfAFormerDatabaseIsKept() {
    return new Guarded(
            KEEPS, f -> f.answer("x", PRIMARY + " system=8"), FollowingSiteTest::stepMarked)
        .evenIf("the store has the new database", f -> f.put("system=8"))
        .evenIf(
            "the store has yet to list its data",
            f -> {
              f.member("pg1", "state=empty");
              f.member("pg2", "state=empty");
            })
        .unless("an administrator asks", f -> f.reinit = true)
        .unless("its clone has begun", f -> f.run(cloneBy(Job.Clone.Method.BESIDE)))
        .unless(
            "it is half rewound, and another server has the new one",
            f -> {
              f.put("system=8");
              f.stop();
              f.role = Data.Role.HALF_REWOUND;
            })
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> resetDataAreNotTakenForThoseFromBeforeARestore() {
    return new Guarded(
            KEEPS,
            f -> {
              f.answer("x", PRIMARY + " restored-on=5 wal=2:100,3:300,5:900");
              f.stop();
            },
            FollowingSiteTest::stepMarked)
        .unless(
            "its WAL was reset",
            f -> {
              f.role = Data.Role.RESET;
              f.wal = Wal.NONE;
            })
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> emptyServerTakesANewDatabaseOnlyIfNoServerMayHaveTheFormer() {
    return new Guarded(
            "a clone is needed",
            f -> {
              f.empty();
              f.member("pg1", "state=empty");
              f.member("pg2", "state=empty");
              f.answer("x", PRIMARY + " system=8");
            },
            FollowingSiteTest::stepMarked)
        .but(KEEPS, "pg1 has data", f -> f.member("pg1", "state=replica"))
        .but(KEEPS, "pg1 is away", f -> f.put("node/pg1"))
        .evenIf(
            "pg1 has the new database",
            f -> {
              f.member("pg1", "state=replica");
              f.put("system=8");
            })
        .tests();
  }

  @Test
  void standbyOfAFollowingSiteEndsNoQueriesForCommitsThatNeverWaitForIt() {
    SiteFixture f = new SiteFixture();
    f.mode = Policy.Mode.STRICT;
    f.server = standby(X, false, Server.Replay.BLOCKED, standby(X, false).upstream());
    f.answer("x", PRIMARY);
    assertThat(stepMarked(f)).doesNotContain("EndReaders");
  }

  @Test
  void agentSaysThatItChoosesAPrimary() {
    SiteFixture f = new SiteFixture();
    f.site(FORCED);
    assertThat(new FollowingSite(f.parts(), f.seen(), null).phase()).isEqualTo("choosing");
  }

  @Test
  void standbyKeepsItsQueriesAndItsSourceWhileTheOtherSiteMayWrite() {
    SiteFixture f = new SiteFixture();
    f.server = standby(X, false, Server.Replay.BLOCKED, standby(X, false).upstream());
    assertThat(stepMarked(f)).doesNotContain("EndReaders", "Detach");
    f.other("role=following number=5");
    assertThat(stepMarked(f)).contains("EndReaders");
  }

  @Test
  void grantIsWithdrawnBeforeTheServerFollows() {
    SiteFixture f = new SiteFixture();
    Server.UpstreamLink link = new Server.UpstreamLink(5, 5, -1, true, true, false);
    f.server = standby(null, false, Server.Replay.IDLE, link);
    f.answer("x", PRIMARY);
    assertThat(stepMarked(f)).contains("Grant[term=0]").doesNotContain(FOLLOWS_X);
  }
}
