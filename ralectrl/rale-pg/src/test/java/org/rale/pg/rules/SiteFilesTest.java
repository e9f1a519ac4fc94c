package org.rale.pg.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.rules.SiteFixture.FOLLOWING;
import static org.rale.pg.rules.SiteFixture.WRITING;
import static org.rale.pg.rules.SiteFixture.X;
import static org.rale.pg.rules.SiteFixture.standby;
import static org.rale.pg.rules.SiteFixture.wal;

import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.ServerReport;

final class SiteFilesTest {
  private static String report(SiteFixture f, AgentReport.State state) {
    f.now += ServerReport.INTERVAL_MS;
    ServerReport report = Objects.requireNonNull(f.publish(state, "")).report();
    return report == null ? "none" : report.encode();
  }

  private static String report(SiteFixture f) {
    return report(f, AgentReport.State.REPLICA);
  }

  private static Server alone(boolean detached, boolean sourceInFile) {
    Server.UpstreamLink link = new Server.UpstreamLink(0, 0, -1, detached, true, sourceInFile);
    return standby(null, false, Server.Replay.IDLE, link);
  }

  private static Server replaying(boolean streaming) {
    return standby(X, streaming, Server.Replay.BUSY, standby(X, false).upstream());
  }

  @TestFactory
  Stream<DynamicTest> standbyIsSettledOnlyIfItHasReplayedAllWalOfItsOwnSite() {
    return new Guarded("settled=1", f -> {}, SiteFilesTest::report)
        .evenIf("it streams from the other site", f -> f.server = replaying(true))
        .evenIf("it waits for the other site", f -> f.server = standby(X, false))
        .unless("it replays without a stream", f -> f.server = replaying(false))
        .unless("it replays alone", f -> f.server = alone(false, false))
        .unless("a reload would attach it", f -> f.server = alone(true, true))
        .unless("it follows its own site", f -> f.server = standby(new Address("db1", 5432), true))
        .unless("it was promoted by hand", f -> f.role = Data.Role.UNMANAGED)
        .unless("its site writes", f -> f.site(WRITING))
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> serverIsReadyOnlyIfItCouldBePromoted() {
    return new Guarded("ready=1", f -> {}, SiteFilesTest::report)
        .unless("the store is silent", f -> f.fresh = false)
        .unless("it may not lead", f -> f.mayLead = false)
        .unless("the site is paused", f -> f.put("pause=1"))
        .unless("the store was restored", f -> f.put("restored=1"))
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> reportClaimsOnlyWhatIsKnown() {
    return new Guarded("3:400\n", f -> {}, SiteFilesTest::report)
        .but("3:500\n", "it may receive the rest of a record", f -> f.server = standby(X, false))
        .but("streaming=0", "it does not stream", f -> f.server = standby(X, false))
        .but("servers= ", "it has not read the store", f -> f.put("server/pg1", "server/pg2"))
        .but("none", "PostgreSQL is stopped", SiteFixture::stop)
        .but("none", "its database is unknown", f -> f.system = "")
        .but("none", "the pairing has ended", f -> f.site("role=unpaired number=4"))
        .tests();
  }

  @ParameterizedTest
  @EnumSource(names = {"PRIMARY", "PROMOTED", "BUSY"})
  void onlyTheWritableHolderOfTheLockReportsItsToken(AgentReport.State state) {
    SiteFixture f = new SiteFixture();
    f.site(WRITING);
    f.serve();
    assertThat(report(f, state)).contains("token=7");
    f.put("primary=pg1 i 3");
    assertThat(report(f, state)).contains("token=0");
    f.put("primary=pg2 i 0");
    f.server = standby(null, false);
    assertThat(report(f, state)).contains("token=0");
  }

  @TestFactory
  Stream<DynamicTest> primaryNamesTheTimelinesOnWhichItMayLackCommits() {
    return new Guarded(
            "abandoned=0",
            f -> {
              f.site(WRITING);
              f.serve();
            },
            f -> report(f, AgentReport.State.PRIMARY))
        .but("abandoned=2", "commits wait for no standby", f -> f.mode = Policy.Mode.OFF)
        .but("abandoned=2", "it lacks one", f -> f.put("server/pg1=tl=2 acknowledged=101"))
        .evenIf(
            "its own report is ahead of its poll", f -> f.put("server/pg2=tl=3 acknowledged=501"))
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> filesAreWrittenAgainWhenTheOtherSiteNeedsThat() {
    return new Guarded(
            "false",
            f -> {
              f.server = standby(X, true);
              var _ = f.publish();
            },
            f -> f.publish() != null)
        .evenIf("a stream has advanced", f -> f.wal = wal("2:100,3:600"))
        .unless("the report is old", f -> f.now += ServerReport.INTERVAL_MS)
        .unless("a start has removed it", f -> f.parts().health.start(f.seen(), new Command.Stop()))
        .unless("only the mark has changed", f -> f.other("role=writing number=5"))
        .unless(
            "replay has advanced without a stream",
            f -> {
              f.server = standby(X, false);
              var _ = f.publish();
              f.wal = wal("2:100,3:600");
            })
        .tests();
  }

  @Test
  void progressOfAPrimaryCausesNoWrite() {
    SiteFixture f = new SiteFixture();
    f.site(WRITING);
    f.serve();
    assertThat(f.publish(AgentReport.State.PRIMARY, "")).isNotNull();
    f.wal = wal("2:100,3:600");
    assertThat(f.publish(AgentReport.State.PRIMARY, "")).isNull();
  }

  @Test
  void serverIsMarkedOnlyWhileBothFilesAreKnownToHaveTheState() {
    SiteFixture f = new SiteFixture();
    assertThat(f.sites().isMarked()).as("an earlier agent may have written one file").isFalse();
    assertThat(f.publish()).isNotNull();
    assertThat(f.sites().isMarked()).isTrue();

    f.site(WRITING);
    assertThat(f.publish(AgentReport.State.REPLICA, null)).isNotNull();
    assertThat(f.sites().isMarked()).as("the write is under way").isFalse();
    f.site(FOLLOWING + " pairing=next");
    f.sites().ask(f.seen());
    assertThat(f.sites().isMarked()).as("a write of another state is under way").isFalse();
  }
}
