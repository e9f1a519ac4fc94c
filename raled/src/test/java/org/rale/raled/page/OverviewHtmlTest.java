package org.rale.raled.page;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Cause;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Phrases;
import org.rale.agentkeys.PrimaryChange;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.StoreNodes;
import org.rale.agentkeys.diagnosis.Diagnosis;
import org.rale.diagnosis.Cluster;
import org.rale.diagnosis.ExaminedNode;
import org.rale.diagnosis.Finding;
import org.rale.diagnosis.Finding.Level;
import org.rale.raled.postgres.FakeTable;
import org.rale.raled.postgres.PostgresCluster;
import org.rale.raled.postgres.PostgresCluster.Agent;
import org.rale.raled.postgres.PostgresCluster.Server;
import org.rale.request.NodeInfo;

class OverviewHtmlTest {
  private static final String EVIL = "\"'><img src=x onerror=alert(1)>&{}\u202E\u0001";

  private static String render(List<PostgresCluster> postgres, String text) {
    ExaminedNode member =
        new ExaminedNode(
            new NodeInfo(1, text, text, 7400, 7401, "follower", true),
            Map.of("state", text, "leader_id", "1"),
            List.of(),
            "",
            0);
    Finding finding =
        new Finding(Level.BROKEN, text, text, List.of(text), List.of(Cause.Step.of(text, text)));
    Overview overview =
        new Overview(
            ZonedDateTime.parse("2026-01-02T03:04:05Z"),
            text,
            Collections.nCopies(3, finding),
            new RaleCluster(new Cluster(List.of(member)), member, Map.of(1, "http://" + text), 0),
            postgres,
            false);
    return OverviewHtml.render(overview).body();
  }

  private static PostgresCluster cluster(String text, int servers) {
    Server server =
        new Server(text, text, text, false, false, text, true, false, false, 1, 1, List.of(text));
    return new PostgresCluster(
        Agent.PATRONI,
        text,
        text,
        true,
        Collections.nCopies(servers, server),
        0,
        Collections.nCopies(servers, text),
        2,
        Collections.nCopies(
            servers,
            new PrimaryChange(
                Long.MAX_VALUE,
                2,
                text + 1,
                text,
                1,
                new ChangeCause(ChangeCause.Code.UNKNOWN, text))),
        List.of(),
        new Diagnosis(List.of(Problem.of(ProblemCode.UNKNOWN, text, text).about(text))),
        ClusterState.EMPTY);
  }

  @Test
  void slotsHaveATableOnlyIfThereAreAny() throws Exception {
    FakeTable table = new FakeTable().healthy();
    assertThat(render(List.of(table.cluster()), "a")).doesNotContain("Slot");
    assertThat(render(List.of(table.reportingSlots().cluster()), "a"))
        .contains("far</th><td class=\"wrong\">stalled</td><td class=\"number\">2.0 kB");
  }

  @Test
  void untrustedTextIsEscaped() {
    String html = render(List.of(cluster(EVIL, 2)), EVIL);
    assertThat(html)
        .contains("&quot;&#39;&gt;&lt;img src=x onerror=alert(1)&gt;&amp;{}")
        .doesNotContain("<img", "\u202E", "\u0001");
    // What is left outside of tags and quoted values has no quote and no angle bracket.
    assertThat(html.replaceAll("<[a-z/][a-z0-9]*( [a-z-]+(=\"[^\"<>]*\")?)*>", ""))
        .doesNotContain("<", ">", "\"", "'");
  }

  @Test
  void pageStaysUnderOneMegabyteWithManyClustersAndLongNames() {
    List<PostgresCluster> clusters =
        new ArrayList<>(Collections.nCopies(30, cluster("x".repeat(100_000), 3)));
    assertThat(render(clusters, "x").length()).isLessThan(1_000_000);
    clusters = new ArrayList<>(Collections.nCopies(100, cluster("'".repeat(1_000), 20)));
    assertThat(render(clusters, "x"))
        .hasSizeLessThan(1_000_000)
        .contains("more clusters are not shown");
  }

  @Test
  void missingServersAndPromotionsAreShown() throws Exception {
    PostgresCluster cluster = new FakeTable().healthy().put("pg/main/server/pg3", "").cluster();
    assertThat(render(List.of(cluster), "x").replaceAll("(<[^>]*>|\\s)+", " "))
        .contains("pg3 missing", "2023-11-14 22:13:20 Z timeline 3 pg2 → pg1 12 s The lock ended.");
  }

  /** Returns a cluster whose last failover ended five minutes before the page is rendered. */
  private static FakeTable afterFailover() throws Exception {
    return new FakeTable()
        .healthy()
        .put(
            "pg/main/history/3",
            "at=1767322745000 tl=3 from=alpha to=pg1 outage=60000 cause=alpha~fell~silent")
        .put("pg/main/sync", "pg1 -")
        .put(
            "pg/main/incidents",
            "version=1 count=0 kind=no_synchronous_standby at=1767322925000 server=pg1 tl=3"
                + " cause=pg2~stopped~streaming");
  }

  @Test
  void recentIncidentsAreDrawnToScale() throws Exception {
    assertThat(render(List.of(afterFailover().cluster()), "x"))
        .containsSubsequence(
            "Primary alpha</span>",
            "<rect x=\"0.00%\" width=\"40.00%\"",
            "Primary pg1</span>",
            "<rect x=\"50.00%\" width=\"50.00%\"",
            "No writes</span>",
            "<rect x=\"40.00%\" width=\"10.00%\"",
            "No sync standby</span>",
            "<rect x=\"80.00%\" width=\"20.00%\"",
            "10 min ago",
            "No synchronous standby ever since: pg2 stopped streaming.");
    assertThat(render(List.of(new FakeTable().healthy().cluster()), "x")).doesNotContain("<svg");
  }

  @Test
  void serverTableShowsEachServersPostgresVersion() throws Exception {
    Server server =
        new Server(
            "pg1", "db:5432", "17.2", true, true, "", false, false, false, -1, -1, List.of());
    PostgresCluster cluster =
        new PostgresCluster(
            Agent.RALE_PG,
            "main",
            "pg1",
            false,
            List.of(server),
            0,
            List.of("pg2"),
            2,
            List.of(),
            List.of(),
            new Diagnosis(List.of()),
            ClusterState.EMPTY);
    assertThat(render(List.of(cluster), "x").replaceAll("(<[^>]*>|\\s)+", " "))
        .contains("State Version Behind", "primary 17.2 – pg2 missing – –");
  }

  @Test
  void followingSiteShowsTheOtherAndLacksNoPrimary() throws Exception {
    PostgresCluster cluster = new FakeTable().following("main").cluster();
    assertThat(PostgresDiagnosis.of(cluster, StoreNodes.UNKNOWN)).isEmpty();
    assertThat(render(List.of(cluster), "x").replaceAll("(<[^>]*>|\\s)+", " "))
        .containsSubsequence(
            "Primary pg1 at the other site",
            "Other site State pg1 10.0.0.1:5432 primary",
            "would lose about 3 s")
        .doesNotContain("no primary", "not ready");
  }

  @Test
  void namesAreNotCapitalizedAtTheStartOfASentence() throws Exception {
    assertThat(render(List.of(afterFailover().cluster()), "x")).contains(">alpha fell silent.");
    assertThat(Phrases.sentence("pg1 failed")).isEqualTo("pg1 failed.");
    assertThat(Phrases.sentence("rale-pg was stopped")).isEqualTo("rale-pg was stopped.");
  }

  @Test
  void postgresStatusIsShownBeforeTheStoresLeader() throws Exception {
    PostgresCluster cluster = new FakeTable().healthy().cluster();
    assertThat(render(List.of(cluster), "x").replaceAll("(<[^>]*>|\\s)+", " "))
        .containsSubsequence("Primary pg1", "Failover ready to pg2", "Store&#39;s leader")
        .doesNotContain("Last failover");
  }

  @Test
  void eventsAreInTheOrderOfTimeAcrossAnUpgradeAndRoutineOnesDoNotHideAFailover() throws Exception {
    FakeTable table =
        afterFailover()
            .put("pg/main/cutover", "version=1 id=a node=pg1 phase=finished")
            .put("pg/main/system", "2");
    for (int count = 1; count <= 20; count++) {
      table.put(
          "pg/main/history/" + (3 + count),
          "at=%d tl=%d from=pg2 to=pg1 code=%s cause=routine~%d"
              .formatted(
                  1767322930000L + count * 1000,
                  count % 15 + 1,
                  count % 2 == 0 ? "switchover" : "agent_stopped",
                  count));
    }

    assertThat(render(List.of(table.cluster()), "x"))
        .containsSubsequence(
            "Last failover",
            "5 min 0 s ago",
            "Routine 20.",
            "Routine 15.",
            "Routine 14.",
            "Routine 11.",
            "alpha fell silent.",
            "of 22 on record")
        .doesNotContain("Routine 10.");
  }
}
