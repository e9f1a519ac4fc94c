package org.rale.raled.page;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raled.members.NodeReport;
import org.rale.replica.ClusterView;
import org.rale.request.NodeInfo;
import org.rale.request.PathInfo;
import org.rale.wire.Identity;

/** Node 1 is asked, in a cluster of three. */
class RaleClusterTest {
  private final Map<Integer, NodeReport> latest = new HashMap<>();

  private static NodeReport report(int leader, int term, String... more) {
    return report(leader, term, List.of(), more);
  }

  private static NodeReport report(int leader, int term, List<NodeInfo> members, String... more) {
    Map<String, String> fields = new HashMap<>();
    fields.put("leader_id", "" + leader);
    fields.put("term", "" + term);
    for (int at = 0; at < more.length; at += 2) {
      fields.put(more[at], more[at + 1]);
    }
    return new NodeReport(fields, members);
  }

  private RaleCluster cluster(NodeReport own, Map<Integer, NodeReport> others) {
    List<Member> members =
        IntStream.rangeClosed(1, 3)
            .mapToObj(id -> new Member(id, "n" + id, "10.0.0." + id, 7400, 7401, id, true))
            .toList();
    ClusterView view =
        new ClusterView(new Identity(7, 1, 1), new Membership(members), List.of(), -1, 1);
    latest.putAll(others);
    return RaleCluster.of(
        view, own, others, id -> Optional.ofNullable(latest.get(id)), committed -> committed);
  }

  @Test
  void followerShowsMemberLagAndRoundTripTimeFromTheLeadersReport() {
    NodeInfo away =
        new NodeInfo(
            3,
            "n3",
            "10.0.0.3",
            7400,
            7401,
            "unknown",
            /* online= */ false,
            3,
            /* lost= */ false,
            new PathInfo(PathInfo.Use.UDP, 250, 0, 0, 0, 9_000),
            /* matchIndex= */ 73,
            /* lag= */ 17);
    NodeReport leader =
        report(2, 5, List.of(away), "commit_index", "90", "leader_known_ms", "7000");
    RaleCluster cluster = cluster(report(2, 5, "leader_known_ms", "10"), Map.of(2, leader));
    assertThat(cluster.members().leaderName()).hasValue("n2");
    assertThat(cluster.members().leaderKnownMs()).isEqualTo(7_000);
    assertThat(cluster.writesPerSecond()).isEqualTo(90);
    NodeInfo third = cluster.members().seen(cluster.members().nodes().get(2));
    assertThat(third.online()).isFalse();
    assertThat(third.lag()).isEqualTo(17);
    assertThat(third.path().rttMicros()).isEqualTo(250);
    assertThat(third.path().lastContactMs()).isEqualTo(9_000);
  }

  @Test
  void theLeaderOfTheHighestTermIsShown() {
    assertThat(cluster(report(-1, 4), Map.of(3, report(2, 5))).members().leaderId()).isEqualTo(2);
    assertThat(cluster(report(3, 4), Map.of(3, report(2, 5))).members().leaderId()).isEqualTo(2);
  }

  @Test
  void timeWithoutLeaderIsTheShortestThatAnyNodeReports() {
    NodeReport cutOff = report(-1, 5, "leader_known_ms", "3600000");
    assertThat(
            cluster(cutOff, Map.of(3, report(-1, 5, "leader_known_ms", "200")))
                .members()
                .leaderKnownMs())
        .isEqualTo(200);
  }

  @Test
  void pageUrlOfOfflineNodeIsRememberedUnlessItListensOnLoopback() {
    cluster(report(1, 1), Map.of(2, report(1, 1, "http_port", "2379")));
    assertThat(cluster(report(1, 1), Map.of()).pages().get(2)).isEqualTo("//10.0.0.2:2379/");
    cluster(report(1, 1), Map.of(2, report(1, 1, "http_port", "2379", "http_ip", "127.0.0.1")));
    assertThat(cluster(report(1, 1), Map.of()).pages()).isEmpty();
  }
}
