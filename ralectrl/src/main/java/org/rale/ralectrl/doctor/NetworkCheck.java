package org.rale.ralectrl.doctor;

import java.util.List;
import java.util.Set;
import org.rale.diagnosis.Cluster;
import org.rale.diagnosis.ExaminedNode;
import org.rale.request.NodeInfo;
import org.rale.request.PathInfo;

/**
 * Checks TCP and datagrams in both directions between all nodes that answer. Two followers hardly
 * need each other until the leader fails, so a firewall between them would go unnoticed.
 */
final class NetworkCheck {
  /** Followers probe each other once a second, and a busy one is late. */
  private static final long DATAGRAM_SILENCE_MS = 5_000;

  private static final int HIGH_LOSS_PERMILLE = 100;

  private final Check check = new Check("network");
  private final long leaderId;
  private boolean allDatagramsSeen = true;

  private NetworkCheck(long leaderId) {
    this.leaderId = leaderId;
  }

  static List<CheckResult> of(Cluster cluster) {
    // The others look for a node that has moved at its old address, whatever the firewall allows.
    List<ExaminedNode> nodes = cluster.serving(node -> !node.isMoving());
    if (nodes.size() < 2) {
      return List.of();
    }
    NetworkCheck network = new NetworkCheck(cluster.leaderId());
    for (ExaminedNode one : nodes) {
      nodes.stream()
          .filter(other -> one.id() < other.id())
          .forEach(other -> network.pair(one, other));
    }
    String among = " in both directions among " + ExaminedNode.names(nodes);
    return network.check.orOk(
        network.allDatagramsSeen
            ? "TCP and datagrams pass" + among
            : "TCP passes" + among + "; not every pair sends datagrams");
  }

  private void pair(ExaminedNode one, ExaminedNode other) {
    boolean there = connects(one, other);
    boolean back = connects(other, one);
    if (!there && !back) {
      check.problem(
          "%s and %s have no TCP connection".formatted(one.name(), other.name()),
          "Open %s and %s to each other. If they are open, the nodes' logs give the reason."
              .formatted(tcp(one), tcp(other)));
      return;
    }
    if (!there || !back) {
      ExaminedNode from = there ? other : one;
      ExaminedNode to = there ? one : other;
      check.warning(
          "%s can't connect to %s, and depends on the connection in the other direction"
              .formatted(from.name(), to.name()),
          "Open %s to %s.".formatted(tcp(to), from.member().host()));
    }
    datagrams(one, other);
    datagrams(other, one);
  }

  private static boolean connects(ExaminedNode from, ExaminedNode to) {
    return Set.of("both", "out").contains(from.text("peer_" + to.id() + "_links"));
  }

  private void datagrams(ExaminedNode from, ExaminedNode to) {
    if (leaderId < 0 || !sendsDatagrams(from) || !sendsDatagrams(to)) {
      allDatagramsSeen = false;
      return;
    }
    long silentMs = to.number("peer_" + from.id() + "_last_datagram_ms");
    boolean arrive = silentMs >= 0 && silentMs < DATAGRAM_SILENCE_MS;
    int loss = path(to, from).lossPermille();
    if (!arrive) {
      check.warning(
          "datagrams from %s do not reach %s, so an election takes longer"
              .formatted(from.name(), to.name()),
          "Open UDP port %d of %s to %s."
              .formatted(to.member().ralePort(), to.member().host(), from.member().host()));
    } else if (loss > HIGH_LOSS_PERMILLE) {
      check.warning(
          "%d%% of the datagrams from %s to %s are lost"
              .formatted(loss / 10, from.name(), to.name()),
          "Repair the network, or raise election_timeout_max.");
    }
  }

  /** With TLS, only the secret can protect datagrams. */
  private static boolean sendsDatagrams(ExaminedNode node) {
    return node.is("has_secret") || node.text("certificate_expires").isEmpty();
  }

  private static PathInfo path(ExaminedNode from, ExaminedNode to) {
    return from.sees(to.id()).map(NodeInfo::path).orElse(PathInfo.NOTHING);
  }

  private static String tcp(ExaminedNode node) {
    return "TCP port %d of %s".formatted(node.member().dstorePort(), node.member().host());
  }
}
