package org.rale.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.dstore.Origin;
import org.rale.raft.Event;
import org.rale.raft.Message;
import org.rale.raft.Role;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.wire.Handshake;
import org.rale.wire.Identity;

/** The first moments of a cluster that {@code cluster_members} founds. */
final class BootstrapTest {
  /** The index after the founding entry, the leader's empty one, and the change of format. */
  private static final long PROMOTION = 4;

  /** Node 1 has founded the cluster and leads it, the only voter. */
  private static ManualReplica founded() {
    ManualReplica node = ManualReplica.founder();
    node.link(2, 0);
    node.link(3, 0);
    node.sync();
    while (node.replica().raftStatus().role() != Role.LEADER) {
      node.turn(new ReplicaInput.Tick());
      node.sync();
    }
    return node;
  }

  @Test
  void clusterIsFoundedOnlyWhenAllListedNodesAreConnected() {
    ManualReplica node = ManualReplica.founder();
    node.link(2, 0);
    assertThat(node.replica().identity().inCluster()).isFalse();
    node.link(3, 0);
    assertThat(node.replica().identity().inCluster()).isTrue();
  }

  private static void times(ManualReplica node, String detail, String hint) {
    long change = node.put("k", "v", Origin.NONE);
    long read = node.submit(new Request.Keys(Bytes.EMPTY, 10));
    node.ticks(ManualReplica.PATIENCE - 1);
    assertThat(node.answers).isEmpty();
    node.ticks(1);
    Response.Failed failed =
        new Response.Failed(
            ErrorCode.NOT_MEMBER,
            "node " + node.replica().identity().nodeId() + " is in no cluster yet",
            detail,
            hint,
            0);
    assertThat(node.answer(change)).isEqualTo(failed);
    assertThat(node.answer(read)).isEqualTo(failed);
  }

  @Test
  void writeSubmittedBeforeBootstrapSucceedsOnceClusterForms() {
    ManualReplica node = ManualReplica.founder();
    node.link(2, 0);
    long change = node.put("k", "v", Origin.NONE);
    node.link(3, 0);
    node.sync();
    while (node.messages(2, Message.AppendRequest.class).isEmpty()) {
      node.turn(new ReplicaInput.Tick());
      node.sync();
    }
    for (long index = PROMOTION - 1; index <= PROMOTION + 1; index++) {
      node.link(2, node.replica().identity().clusterId());
      node.hear(2, node.accepted(index));
      node.turn(new ReplicaInput.Tick());
      node.sync();
    }
    node.hear(2, node.accepted(node.replica().raftStatus().lastIndex()));
    assertThat(node.answer(change)).isInstanceOf(Response.Stored.class);
  }

  @Test
  void foundersTimeoutErrorNamesMissingNodesAndCause() {
    ManualReplica node = ManualReplica.founder();
    node.link(2, 0);
    node.turn(new ReplicaInput.LinkFailed(3, "connection refused (10.0.0.3:7401)"));
    times(
        node,
        "missing nodes of cluster_members: node 3 at 10.0.0.3 port 7401: connection refused"
            + " (10.0.0.3:7401)",
        "start raled there, or correct the list on every node: all of them must be running for the"
            + " first start");
  }

  @Test
  void timeoutErrorNamesFounderThatHasNotConnected() {
    times(
        ManualReplica.listed(),
        "node 1 at 10.0.0.1 port 7401 founds the cluster of cluster_members, and has not connected",
        "start raled there, and compare the list there with the one here");
  }

  @Test
  void requestTimeoutBeforeClusterExistsSaysFounderAwaitsOtherNodes() {
    ManualReplica node = ManualReplica.listed();
    node.link(1, 0);
    times(
        node,
        "node 1 at 10.0.0.1 port 7401 founds the cluster of cluster_members when all nodes of the"
            + " list are there",
        "ask that node: it reports which nodes are missing");
  }

  @Test
  void S_06_wipedNodeReportsWhyClusterRejectsIt() {
    ManualReplica node = ManualReplica.listed();
    node.link(1);
    node.turn(
        new ReplicaInput.LinkRefused(
            1,
            new Handshake.Refused(
                new Identity(ManualReplica.CLUSTER, 1, 101),
                Handshake.Refusal.OTHER_INCARNATION,
                "node 2 is known with another cluster.db")));
    times(
        node,
        "node 1 is in a cluster, and has not added this node: node 2 is known with another"
            + " cluster.db",
        "if this node's disk was emptied, restart it with raled --rejoin --server HOST:PORT, naming"
            + " a member; a new node needs an unused node_id and an ADD");
  }

  @Test
  void S_06_founderFailsWriteImmediatelyIfListedPeerIsAlreadyInACluster() {
    ManualReplica node = ManualReplica.founder();
    node.link(2);
    node.link(3, 0);
    long change = node.put("k", "v", Origin.NONE);
    assertThat(((Response.Failed) node.answer(change)).detail())
        .isEqualTo("node 2 is in a cluster, and has not added this node");
  }

  @Test
  void S_06_nodeThatSawExistingClusterDoesNotBootstrapAfterPeersAreWiped() {
    ManualReplica linked = ManualReplica.founder();
    linked.link(2);
    ManualReplica refused = ManualReplica.founder();
    refused.turn(
        new ReplicaInput.LinkRefused(
            2,
            new Handshake.Refused(
                new Identity(ManualReplica.CLUSTER, 2, 102),
                Handshake.Refusal.OTHER_INCARNATION,
                "node 1 is known with another cluster.db")));
    for (ManualReplica node : List.of(linked, refused)) {
      node.link(2, 0);
      node.link(3, 0);
      assertThat(node.replica().identity().inCluster()).isFalse();
      long change = node.put("k", "v", Origin.NONE);
      Response.Failed failed = (Response.Failed) node.answer(change);
      assertThat(failed.detail()).isEqualTo("node 2 was in a cluster when this node met it");
      assertThat(failed.hint()).contains("start this node again");
    }
  }

  @Test
  void localReadFailsImmediatelyBeforeClusterExists() {
    ManualReplica node = ManualReplica.listed();
    long read = node.submit(new Request.Get(Bytes.utf8("k"), true));
    assertThat(((Response.Failed) node.answer(read)).code()).isEqualTo(ErrorCode.NOT_MEMBER);
  }

  @Test
  void S_02_founderAcknowledgesNoWriteWhileItIsTheOnlyVoter() {
    ManualReplica node = founded();
    node.put("k", "v", Origin.NONE);
    node.sync();
    assertThat(node.answers).isEmpty();
    assertThat(node.replica().raftStatus().lastIndex()).isLessThan(PROMOTION);

    // Node 2 catches up, becomes a voter, and acknowledges its promotion and the change.
    node.link(2, node.replica().identity().clusterId());
    node.hear(2, node.accepted(PROMOTION - 1));
    node.sync();
    node.turn(new ReplicaInput.Tick());
    assertThat(node.replica().raftStatus().membership().voters()).hasSize(2);
    node.sync();
    assertThat(node.answers).isEmpty();
    node.hear(2, node.accepted(node.replica().raftStatus().lastIndex()));
    assertThat(node.answers)
        .singleElement()
        .extracting(ManualReplica.Answer::response)
        .isInstanceOf(Response.Stored.class);
  }

  @Test
  void waitingFounderPeriodicallyLogsMissingNodes() {
    ManualReplica node = ManualReplica.founder();
    node.turn(new ReplicaInput.LinkFailed(3, "connection refused"));
    node.link(2, 0);
    node.ticks(600);
    String waits =
        "node 1 is in no cluster yet: missing nodes of cluster_members: node 3 at 10.0.0.3 port"
            + " 7401: connection refused. start raled there, or correct the list on every node: all"
            + " of them must be running for the first start";
    assertThat(node.notes).extracting(Event::text).containsOnlyOnce(waits);
    node.ticks(6_000);
    assertThat(node.notes).extracting(Event::text).filteredOn(waits::equals).hasSize(2);
  }
}
