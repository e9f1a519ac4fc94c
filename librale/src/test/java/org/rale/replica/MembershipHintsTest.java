package org.rale.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.raft.Location;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.rale.wire.Handshake;
import org.rale.wire.Identity;

/** Follows the hints of refusals that real daemons can't easily be made to give. */
final class MembershipHintsTest {
  private static final Membership TWO =
      new Membership(List.of(ManualReplica.member(1), ManualReplica.member(2)));

  private static Membership withLearner(Membership members, int id) {
    Member node = ManualReplica.member(id);
    return members.with(
        new Member(
            id,
            node.name(),
            node.host(),
            node.ralePort(),
            node.dstorePort(),
            node.incarnation(),
            false));
  }

  private static Request add(int id) {
    Member node = ManualReplica.member(id);
    return new Request.Add(id, node.name(), node.host(), node.ralePort(), node.dstorePort());
  }

  /** Submits the request, and lets node 2 acknowledge what it appends. */
  private static long commit(ManualReplica node, Request request) {
    long token = node.submit(request);
    node.sync();
    node.hear(2, node.accepted(node.replica().raftStatus().lastIndex()));
    node.sync();
    return token;
  }

  private static String hint(ManualReplica node, long token) {
    return ((Failed) node.answer(token)).hint();
  }

  @Test
  void followingRemoveHintMakesRoomInFullCluster() {
    Membership members = TWO;
    while (members.size() < Membership.MAX_MEMBERS) {
      members = withLearner(members, members.size() + 1);
    }
    int next = Membership.MAX_MEMBERS + 1;
    ManualReplica node = ManualReplica.inCluster(members).leading();
    assertThat(hint(node, commit(node, add(next)))).isEqualTo("REMOVE one first");

    assertThat(node.answer(commit(node, new Request.Remove(3)))).isEqualTo(new Response.Removed(3));
    node.link(next, 0);
    commit(node, add(next));
    assertThat(node.replica().raftStatus().membership().contains(next)).isTrue();
  }

  @Test
  void addRecognizesAMembersAddressInAnotherSpelling() {
    Member two = ManualReplica.member(2).at(new Location("2001:db8::2", 7400, 7401));
    ManualReplica node =
        ManualReplica.inCluster(new Membership(List.of(ManualReplica.member(1), two))).leading();
    String other = "2001:DB8:0:0:0:0:0:2";

    assertThat(node.answer(commit(node, new Request.Add(2, two.name(), other, 7400, 7401))))
        .isEqualTo(new Response.Added(2, true, false));
    assertThat(hint(node, commit(node, new Request.Add(3, "three", other, 7400, 7401))))
        .contains("ports of its own");
  }

  /** Lets time pass in which the leader hears only node 2. */
  private static void missNode3(ManualReplica node) {
    for (int tick = 0; tick < 100; tick++) {
      node.hear(2, node.accepted(node.replica().raftStatus().lastIndex()));
      node.ticks(1);
    }
  }

  @Test
  void addWithAMembersIdAdvisesARemoveOnlyWhileThatMemberIsOffline() {
    ManualReplica node = ManualReplica.inCluster().leading();
    for (int id = 1; id <= 3; id++) {
      assertThat(hint(node, commit(node, new Request.Add(id, "new", "10.0.0.9", 7400, 7401))))
          .contains("is online", "unused node_id, such as 4, and an empty data directory")
          .doesNotContain("REMOVE");
    }
    missNode3(node);
    assertThat(hint(node, commit(node, new Request.Add(3, "new", "10.0.0.9", 7400, 7401))))
        .contains("unused node_id")
        .endsWith("REMOVE 3 first");
  }

  @Test
  void secondProcessWithAnEmptyDiskDoesNotMakeALinkedMemberLookEmptied() {
    ManualReplica node = ManualReplica.inCluster().leading();
    node.turn(
        new ReplicaInput.LinkRefused(
            3,
            new Handshake.Refused(
                new Identity(ManualReplica.CLUSTER, 1, 101),
                Handshake.Refusal.OTHER_INCARNATION,
                "another cluster.db")));
    assertThat(node.answer(commit(node, add(3)))).isEqualTo(new Response.Added(3, true, false));

    // The link of a machine that has lost its power stays open for a while.
    missNode3(node);
    assertThat(hint(node, commit(node, add(3)))).isEqualTo("REMOVE 3 first, then ADD it again");
  }

  @Test
  void nodeThatAClusterHasCalledIsToldToRejoinAndNotToFound() {
    ManualReplica node = ManualReplica.inNoCluster();
    assertThat(hint(node, node.submit(new Request.Remove(2)))).contains("adds itself");
    node.link(2);
    for (Request request : List.of(new Request.Remove(2), add(1))) {
      assertThat(hint(node, node.submit(request)))
          .contains("raled --rejoin --server", "unused node_id")
          .doesNotContain("adds itself", "REMOVE");
    }
  }

  @Test
  void removeOfStaleIncarnationHintsAtPlainRemoveWhichSucceeds() {
    ManualReplica node = ManualReplica.inCluster(withLearner(TWO, 3)).leading();
    assertThat(hint(node, commit(node, new Request.Remove(3, 1)))).contains("REMOVE 3 again");
    assertThat(node.answer(commit(node, new Request.Remove(3)))).isEqualTo(new Response.Removed(3));
  }

  @Test
  void followingRemoveHintCancelsBlockingAdd() {
    ManualReplica node = ManualReplica.inCluster(withLearner(TWO, 4)).leading();
    node.link(3, 0);
    commit(node, add(3));
    long blocked = 99;
    node.turn(new ReplicaInput.Submit(blocked, new Request.Remove(4), 50));
    node.ticks(8);
    assertThat(hint(node, blocked)).contains("end it with REMOVE 3");

    assertThat(node.answer(commit(node, new Request.Remove(3)))).isEqualTo(new Response.Removed(3));
    assertThat(node.answer(commit(node, new Request.Remove(4)))).isEqualTo(new Response.Removed(4));
  }
}
