package org.rale.raled.page;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.function.LongUnaryOperator;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Member;
import org.rale.raled.members.NodeReport;
import org.rale.replica.ClusterView;
import org.rale.request.NodeInfo;

/** Merges the nodes' reports on themselves and on each other. */
final class Members {
  private final ClusterView view;
  private final NodeReport own;
  private final Map<Integer, NodeReport> reports;
  private final IntFunction<Optional<NodeReport>> latest;
  private final int leaderId;
  private final @Nullable NodeReport leader;

  /**
   * @param view this node's view of its cluster
   * @param own its report
   * @param others the reports of those that answered, by node id
   * @param latest the last report of a member, however old. It gives the address of its page, which
   *     the reader may reach even if this node can't
   */
  Members(
      ClusterView view,
      NodeReport own,
      Map<Integer, NodeReport> others,
      IntFunction<Optional<NodeReport>> latest) {
    this.view = view;
    this.own = own;
    this.latest = latest;
    this.reports = new HashMap<>(others);
    reports.put(view.self().nodeId(), own);
    // Of two answers, the one with the higher term is newer.
    this.leaderId =
        reports.values().stream()
            .max(
                Comparator.<NodeReport>comparingLong(report -> report.number("term"))
                    .thenComparing(NodeReport::leaderId))
            .map(NodeReport::leaderId)
            .orElse(-1);
    this.leader = reports.get(leaderId);
  }

  /**
   * @param rate gets the highest committed index
   */
  RaleCluster cluster(LongUnaryOperator rate) {
    long committed =
        reports.values().stream()
            .mapToLong(report -> report.number("commit_index"))
            .max()
            .orElse(0);
    List<RaleCluster.Member> members = new ArrayList<>();
    for (Member member : view.membership().members()) {
      members.add(member(member));
    }
    return new RaleCluster(
        leaderId,
        leaderKnownMs(),
        rate.applyAsLong(committed),
        own.number("keys"),
        own.number("live_bytes"),
        members);
  }

  /**
   * The node that has known the leader longest gives the best estimate of its age. Without a leader
   * the shortest time applies, since a node that is cut off has had no leader for long.
   */
  private long leaderKnownMs() {
    long term = leader == null ? RaleCluster.UNKNOWN : leader.number("term");
    LongStream known =
        reports.values().stream()
            .filter(report -> report.leaderId() == leaderId)
            .filter(report -> leader == null || report.number("term") == term)
            .mapToLong(report -> report.number("leader_known_ms"))
            .filter(ms -> ms >= 0);
    return (leaderId < 0 ? known.min() : known.max()).orElse(RaleCluster.UNKNOWN);
  }

  private RaleCluster.Member member(Member member) {
    int id = member.id();
    boolean asked = id == view.self().nodeId();
    NodeReport report = reports.get(id);

    // Followers know little about each other, so the leader's report is preferred.
    Optional<NodeInfo> known = (leader == null || id == leaderId ? own : leader).member(id);
    boolean lost = known.map(NodeInfo::lost).orElse(false);
    return new RaleCluster.Member(
        id,
        member.name(),
        member.host(),
        member.voter(),
        report != null || known.map(NodeInfo::online).orElse(false),
        lost ? RaleCluster.Member.LOST : report == null ? "" : report.text("state"),
        report == null ? "" : report.text("problem"),
        known.map(NodeInfo::lag).orElse(RaleCluster.UNKNOWN),
        id == leaderId ? RaleCluster.UNKNOWN : known.map(it -> it.path().rttMicros()).orElse(-1L),
        known.map(it -> it.path().lastContactMs()).orElse(-1L),
        asked ? "" : latest.apply(id).map(last -> page(member, last)).orElse(""));
  }

  private static String page(Member member, NodeReport report) {
    String ip = report.text("http_ip");
    // A port on the loopback interface is unreachable for the reader.
    if (ip.startsWith("127.") || ip.equals("::1")) {
      return "";
    }
    // The link inherits the scheme of the page that shows it.
    return report.httpAddress(member.host()).map(address -> "//" + address + "/").orElse("");
  }
}
