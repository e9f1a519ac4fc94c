package org.rale.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.clusterdb.Lack;
import org.rale.dstore.Origin;
import org.rale.raft.Entry;
import org.rale.raft.Membership;
import org.rale.raft.Message;
import org.rale.raft.Payload;
import org.rale.request.ErrorCode;
import org.rale.request.PathInfo;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.wire.Handshake;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

/** Tests the explanation that an unhealthy node gives to its operator. */
final class NodeProblemTest {
  private static final String MISSING =
      "2 of 3 voters must be online and only node 1 is;"
          + " no link to node 2: connection refused (10.0.0.2:7401); no link to node 3";

  private static @Nullable String problem(ManualReplica node) {
    var fields = node.replica().status().fields();
    String last =
        fields.get(fields.size() - 1).name().equals("problem")
            ? fields.get(fields.size() - 1).value()
            : null;
    assertThat(fields.stream().filter(field -> field.name().equals("problem")).count())
        .isEqualTo(last == null ? 0 : 1);
    return last;
  }

  private static ManualReplica alone() {
    ManualReplica node = ManualReplica.inCluster();
    node.turn(new ReplicaInput.LinkFailed(2, "connection refused (10.0.0.2:7401)"));
    return node;
  }

  @Test
  void healthyNodeReportsNoProblem() {
    assertThat(problem(ManualReplica.inCluster().leading())).isNull();
    assertThat(problem(ManualReplica.inCluster().following())).isNull();
  }

  @Test
  void reportsMissingQuorumWithCause() {
    assertThat(problem(alone())).isEqualTo("no quorum: " + MISSING);
  }

  @Test
  void reportsJoinedNodeThatKnowsNoMembersYet() {
    assertThat(problem(ManualReplica.inCluster(Membership.NONE)))
        .isEqualTo("no quorum: node 1 has joined a cluster but does not know its members yet");
  }

  @Test
  void reportsPendingElectionWhenQuorumIsConnected() {
    ManualReplica node = alone();
    node.link(2);
    assertThat(problem(node))
        .isEqualTo("no leader: enough voters are linked and an election should follow at once");
  }

  @Test
  void reportsLastContactOfConnectedButSilentVoter() {
    ManualReplica node = alone();
    node.link(2);
    node.paths.put(2, PathInfo.of(PathInfo.Use.TCP, 1_349));
    node.paths.put(3, PathInfo.of(PathInfo.Use.NONE, 9_000));
    assertThat(problem(node))
        .isEqualTo("no leader: enough voters are linked; node 2 was last heard 1349 ms ago");
    long token = node.submit(new Request.Get(Bytes.utf8("k"), false));
    node.ticks(ManualReplica.PATIENCE + 1);
    assertThat(node.answer(token))
        .isEqualTo(
            new Response.Failed(
                ErrorCode.NO_LEADER,
                "no leader",
                "enough voters are linked; node 2 was last heard 1349 ms ago",
                "try again in a moment",
                0));
  }

  @Test
  void listsOnlineAndMissingVotersOfFiveNodeCluster() {
    Membership five =
        ManualReplica.THREE.with(ManualReplica.member(4)).with(ManualReplica.member(5));
    ManualReplica node = ManualReplica.inCluster(five);
    node.link(4);
    assertThat(problem(node))
        .isEqualTo(
            "no quorum: 3 of 5 voters must be online and only nodes 1 and 4 are;"
                + " no link to node 2; no link to node 3; no link to node 5");
  }

  @Test
  void timedOutRequestsExplainMissingQuorum() {
    ManualReplica node = alone();
    long token = node.submit(new Request.Get(Bytes.utf8("k"), false));
    node.ticks(ManualReplica.PATIENCE + 1);
    assertThat(node.answer(token))
        .isEqualTo(
            new Response.Failed(
                ErrorCode.NO_LEADER,
                "no leader",
                MISSING,
                "start the others, or check the network between them",
                0));

    ManualReplica leader = ManualReplica.inCluster().leading();
    leader.turn(new ReplicaInput.LinkDown(2), new ReplicaInput.LinkDown(3));
    long put = leader.put("k", "v", Origin.NONE);
    leader.ticks(ManualReplica.PATIENCE + 1);
    assertThat(leader.answer(put))
        .isInstanceOfSatisfying(
            Response.Failed.class,
            failed ->
                assertThat(failed.message())
                    .isEqualTo(
                        "outcome unknown: PUT of k may have happened: no majority confirmed it in"
                            + " time: 2 of 3 voters must be online and only node 1 is; no link to"
                            + " node 2; no link to node 3"));
  }

  @Test
  void commasAndNewlinesAreStrippedFromProblemField() {
    ManualReplica node = ManualReplica.inCluster().following();
    String reason = "node 1 is known with another cluster.db, and may\nhave forgotten a vote";
    node.turn(
        new ReplicaInput.LinkDown(2),
        new ReplicaInput.LinkRefused(
            2,
            new Handshake.Refused(
                new Identity(ManualReplica.CLUSTER, 2, 102),
                Handshake.Refusal.OTHER_INCARNATION,
                reason)));
    assertThat(problem(node))
        .isEqualTo(
            "no link to the leader node 2: node 1 is known with another cluster.db and may have"
                + " forgotten a vote; it is heard by datagrams alone and only LOCAL reads are"
                + " answered here");
  }

  @Test
  void nodeOutsideClusterReportsHowToJoin() {
    assertThat(problem(ManualReplica.inNoCluster()))
        .startsWith("node 1 is in no cluster; ")
        .contains("ADD")
        .doesNotContain(",");
    ManualReplica founder = ManualReplica.founder();
    founder.link(2, 0);
    assertThat(problem(founder)).contains("missing nodes of cluster_members: node 3 at 10.0.0.3");
  }

  private static String problemAfterOtherHash(Membership members) {
    ManualReplica node = ManualReplica.inCluster(members).following();
    List<Entry> entries =
        LongStream.rangeClosed(11, 1024)
            .mapToObj(i -> new Entry(i, 2, new Payload.Empty()))
            .toList();
    node.hear(2, new Message.AppendRequest(2, 1, 10, 1, 1024, entries));
    node.sync();
    node.ticks(1);
    node.turn(
        new ReplicaInput.FromPeer(
            new Identity(ManualReplica.CLUSTER, 2, 102), new PeerMessage.StateDigest(1024, 7)));
    return problem(node);
  }

  @Test
  void divergedNodeAdvisesARepairOnlyIfAThirdNodeCanShowWhichIsWrong() {
    assertThat(problemAfterOtherHash(ManualReplica.THREE))
        .contains("the odd one", "raled --rejoin");
    assertThat(problemAfterOtherHash(ManualReplica.THREE.without(3)))
        .contains("erase nothing")
        .doesNotContain("--rejoin");
  }

  @Test
  void reportsFullDisk() {
    ManualReplica node = ManualReplica.inCluster().leading();
    node.put("k", "v", Origin.NONE);
    node.turn(new ReplicaInput.DiskFull(Lack.SPACE, "No space left on device"));
    assertThat(problem(node)).startsWith("the disk is full: node 1 can neither acknowledge");
  }
}
