package org.rale.pg.rules.sites;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Site;
import org.rale.agentkeys.SiteSplit;
import org.rale.agentkeys.SiteState;
import org.rale.agentkeys.States;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.model.ServerReport;
import org.rale.pg.rules.model.SiteMark;
import org.rale.pg.rules.model.Wal;

/** The texts are those of version 1, which every later release must read. */
final class SiteFormatsTest {
  private static final String MARK =
      """
      version=1 role=writing number=4 serial=9 pairing=abc side=second paired-on=3 salt=def \
      restored-on=6 demoted-on=2 followed=1 required-tl=5 required-lsn=700
      version=1 role=following number=3 servers=pg1/10.0.0.1:5432,pg2/db.example:5433
      """;

  private static final String REPORT =
      """
      version=1 pairing=abc side=first role=writing number=1 \
      servers=pg1/10.0.0.1:5432,pg2/db.example:5433 node=pg1 state=primary system=7001 settled=0 \
      streaming=0 ready=1 token=42 abandoned=2 restored-on=3 slots=one,two wal=2:100,3:200,5:300
      """;

  private static final Map<String, Address> SERVERS =
      Map.of("pg1", new Address("10.0.0.1", 5432), "pg2", new Address("db.example", 5433));

  @Test
  void markHasTheTextOfVersion1() {
    SiteMark mark =
        new SiteMark(
            new Site(
                new SiteState(SiteState.Role.WRITING, 4),
                9,
                new Pairing("abc", false, 3, "def"),
                new Position(5, 700),
                6,
                2,
                true),
            new OtherSite(new SiteState(SiteState.Role.FOLLOWING, 3), SERVERS));
    assertThat(SiteMark.parse(MARK)).isEqualTo(mark);
    assertThat(mark.encode()).isEqualTo(MARK);
  }

  @Test
  void emptyMarkIsThatOfAClusterWithoutAnotherSite() {
    assertThat(SiteMark.parse("")).isEqualTo(SiteMark.NONE);
    assertThat(SiteMark.parse(SiteMark.NONE.encode())).isEqualTo(SiteMark.NONE);
  }

  @Test
  void unknownRoleLetsNoServerTakeTheLock() {
    assertThat(SiteMark.parse(MARK.replace("writing", "later")).site().hasNoLeader()).isTrue();
    assertThat(SiteMark.parse("garbage").site().hasNoLeader()).isTrue();
  }

  @Test
  void reportHasTheTextOfVersion1AndMayHaveFurtherFields() {
    Wal wal = new Wal(new Position(5, 300), List.of(new Position(2, 100), new Position(3, 200)));
    ServerReport report =
        new ServerReport(
            "abc",
            true,
            new SiteState(SiteState.Role.WRITING, 1),
            SERVERS,
            "pg1",
            AgentReport.State.PRIMARY,
            "7001",
            wal,
            false,
            false,
            true,
            42,
            2,
            3,
            List.of("one", "two"),
            false,
            0);
    assertThat(report.encode()).isEqualTo(REPORT);
    assertThat(ServerReport.parse(REPORT)).contains(report);
    assertThat(ServerReport.parse("later=1 " + REPORT)).contains(report);
  }

  @Test
  void drillIsARoleOfTheMarkAndAFurtherFieldOfTheReport() {
    Site following = SiteMark.parse(MARK.replace("role=writing", "role=following")).site();
    Site drill = following.beginningDrill(7, 0);
    assertThat(drill.encode()).contains("role=drill number=4 ", " drills-from=8 ");
    assertThat(Site.parse(drill.encode())).isEqualTo(drill);
    assertThat(drill.state().shown()).isEqualTo(following.state());

    String text = REPORT.replace(" wal=", " drill=1 wal=");
    assertThat(ServerReport.parse(text).orElseThrow().drill()).isTrue();
    assertThat(ServerReport.parse(text).orElseThrow().encode()).isEqualTo(text);
  }

  @Test
  void keysOfBootsAndSplitsHaveTheTextOfVersion1() {
    String split = "version=1 number=4 both-write=1 since=1700000000000";
    ClusterState state =
        States.of(
            "site=" + MARK.lines().findFirst().orElseThrow(),
            "site-split=" + split,
            "site-warm=version=1 servers=gone/00,pg1/0a,pg2/0b,junk",
            "server/pg1=conn=db1:5432",
            "server/pg2=conn=db2:5432",
            "node/pg2=id=0c conn=db2:5432");

    assertThat(SiteSplit.of(state)).isEqualTo(new SiteSplit(true, 1_700_000_000_000L));
    assertThat(SiteSplit.of(state).encode(state.site().state())).isEqualTo(split);
    assertThat(WarmServers.admit(Update.NONE, state))
        .isEqualTo(Update.NONE.put(Key.SITE_WARM, "version=1 servers=pg1/0a,pg2/0c"));
  }

  @Test
  void malformedReportIsNoAnswer() {
    assertThat(
            List.of(
                "",
                REPORT.replace("version=1", "version=2"),
                REPORT.replace("node=pg1", "node=$(x)"),
                REPORT.replace("system=7001", ""),
                REPORT.replace("5:300", "5:"),
                REPORT.replace("5:300", "5:-1"),
                REPORT.replace("wal=2:100,3:200,5:300", "wal=,"),
                REPORT + " ".repeat(ServerReport.MAX_CHARS)))
        .allSatisfy(text -> assertThat(ServerReport.parse(text)).isEmpty());
  }
}
