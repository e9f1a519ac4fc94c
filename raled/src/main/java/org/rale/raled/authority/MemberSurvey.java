package org.rale.raled.authority;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.rale.raled.members.MemberAddress;
import org.rale.raled.members.MemberClient;
import org.rale.raled.members.MemberConnection;
import org.rale.raled.members.NodeReport;
import org.rale.request.ErrorCode;
import org.rale.request.NodeInfo;
import org.rale.request.Request;

/**
 * The members, and what those that could be reached have just said.
 *
 * @param reports by node id, including this node's
 */
record MemberSurvey(List<NodeInfo> members, Map<Integer, NodeReport> reports) {
  private static final int TIMEOUT_MS = 2_000;

  /** Asks all other members at once, and waits for them. */
  static MemberSurvey take(NodeReport own, MemberClient client) {
    int self = (int) own.number("node_id");
    Map<Integer, CompletableFuture<Optional<NodeReport>>> asked = new HashMap<>();
    for (NodeInfo member : own.members()) {
      if (member.id() != self) {
        asked.put(
            member.id(),
            client
                .connect(address(member), TIMEOUT_MS)
                .thenCompose(MemberSurvey::report)
                .exceptionally(_ -> Optional.empty()));
      }
    }
    Map<Integer, NodeReport> reports = new HashMap<>(Map.of(self, own));
    // A member that lost its disk, or its replacement, may answer at the member's address.
    asked.forEach((id, answer) ->
        answer
            .join()
            .filter(report ->
                report.number("node_id") == id && !report.text("state").equals("no_cluster"))
            .ifPresent(report -> reports.put(id, report)));
    return new MemberSurvey(own.members(), reports);
  }

  private static CompletableFuture<Optional<NodeReport>> report(MemberConnection connection) {
    return connection
        .ask(new Request.ListNodes(), TIMEOUT_MS)
        .whenComplete((_, _) -> connection.close())
        .thenApply(list -> NodeReport.of(connection.status(), list));
  }

  static MemberAddress address(NodeInfo member) {
    return new MemberAddress(member.host(), member.dstorePort());
  }

  boolean answers(NodeInfo member) {
    return reports.containsKey(member.id());
  }

  /** Whether any member that answered is still in contact with this one. */
  boolean isHeard(NodeInfo member) {
    return reports.values().stream()
        .anyMatch(report -> report.member(member.id()).filter(NodeInfo::online).isPresent());
  }

  /** Checks that the member neither answers nor is heard, so that a hint may offer its removal. */
  boolean isDown(NodeInfo member) {
    return !answers(member) && !isHeard(member);
  }

  int highestId() {
    return members.stream().mapToInt(NodeInfo::id).max().orElse(0);
  }

  /** Refuses if a member that answers has no certificate to renew. */
  void requireTls() throws RefusalException {
    List<String> plain =
        members.stream()
            .filter(member ->
                Optional.ofNullable(reports.get(member.id()))
                    .filter(report -> report.text(Renewal.FIELD).isEmpty())
                    .isPresent())
            .map(NodeInfo::name)
            .toList();
    if (!plain.isEmpty()) {
      throw new RefusalException(
          ErrorCode.MEMBERSHIP_REFUSED,
          "these members run without TLS: " + String.join(", ", plain),
          "enable TLS there first, or add the node with ADD");
    }
  }
}
