package org.rale.pg.rules.failover;

import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.rale.agentkeys.AgentReport;
import org.rale.pg.rules.Guarded;
import org.rale.pg.rules.SiteFixture;
import org.rale.pg.rules.cycle.Observations;
import org.rale.pg.rules.lock.Criterion;
import org.rale.pg.rules.model.Server;

/** The standby pg2 has received and replayed WAL up to 100,000, and pg1 is its rival. */
final class ReplayLagTest {
  private static final Server.Standby SELF = (Server.Standby) Observations.idleAt(100_000);
  private static final String QUICK = "state=replica replay=132768 ";
  private static final String SLOW = "state=replica revoked=7 lsn=100001 replay=67232 ";

  private static void join(SiteFixture f, String rival) {
    f.put("sync=pg9 any2(pg1,pg2,pg3) term=7");
    f.wal = SiteFixture.wal("3:100000");
    f.member("pg1", rival.strip());
  }

  @TestFactory
  Stream<DynamicTest> standbyYieldsOnlyToAQuickerOneThatCanTakeOver() {
    return new Guarded(
            "true",
            f -> join(f, QUICK),
            f -> ReplayLag.hasQuickerRival(f.seen(), SELF, Criterion.PRIORITY))
        .unless("the difference is small", f -> join(f, QUICK + "replay=132767"))
        .unless("it is barred", f -> join(f, QUICK + "barred=1"))
        .unless("it is delayed", f -> join(f, QUICK + "delayed=1"))
        .unless("it is stopped", f -> join(f, QUICK + "state=dead"))
        .unless("it is not synchronous", f -> f.put("sync=pg9 pg2"))
        .unless("this one ranks higher", f -> f.member("pg2", "state=replica priority=2"))
        .evenIf("this one has not reported", f -> f.put("node/pg2"))
        .unless(
            "only this one's own report is ahead of its poll",
            f -> {
              f.put("node/pg1");
              f.member("pg2", QUICK.strip());
            })
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> p10WalIsFetchedOnlyFromTheMostAdvancedStandbyThatHasDetached() {
    return new Guarded(
            "Optional[",
            f -> join(f, SLOW),
            f -> ReplayLag.donor(f.seen(), SELF, 7).map(AgentReport::name))
        .unless("it may still receive WAL", f -> join(f, SLOW + "revoked=6"))
        .unless("it has no more", f -> join(f, SLOW + "lsn=100000"))
        .unless("it is on another timeline", f -> join(f, SLOW + "tl=4"))
        .unless("it is quick enough itself", f -> join(f, SLOW + "replay=67233"))
        .evenIf("it is quick, but barred", f -> join(f, SLOW + "replay=100001 barred=1"))
        .but("pg3", "another has more still", f -> f.member("pg3", SLOW + "lsn=100002"))
        .unless("that one is quick", f -> f.member("pg3", SLOW + "lsn=100002 replay=100002"))
        .tests();
  }
}
