package org.rale.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.clusterdb.Founding;
import org.rale.clusterdb.VirtualStorage;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Member;
import org.rale.replica.FairnessLimits;
import org.rale.replica.ReplicaInput;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.sim.RebuiltNode.Case;
import org.rale.wire.Handshake;
import org.rale.wire.Identity;

/** A node with an empty disk is told to found a cluster. */
final class RebuiltNodeTest {
  private static final Identity PEER = new Identity(0xc1, 2, 102);
  private static final Bytes KEY = Bytes.utf8("k");
  private static final Request PUT =
      new Request.Change(new StoreCommand.Put(Origin.NONE, KEY, KEY));

  static World world(int size) {
    World world = new World(new Dice(1), StaleDiskCopyTest.calm(new Dice(2)), false);
    List<Member> founders = IntStream.rangeClosed(1, size).mapToObj(Machine::member).toList();
    for (Member node : founders) {
      world.machines.add(
          new Machine(node.id(), world, founders, new Watchers(0, world), FairnessLimits.DEFAULT));
    }
    world.setOperator(new Operator(world));
    return world;
  }

  private static World running(int size) {
    World world = world(size);
    world.machines.forEach(Machine::start);
    world.network.begin();
    world.schedule.runUntil(2_000_000);
    assertThat(world.isComplete(size)).isTrue();
    return world;
  }

  /** The survivor of two nodes has no leader. */
  private static void play(Case kind) {
    for (int size = 2; size <= 3; size++) {
      new RebuiltNode(size, running(size)).judge(kind, /* listed= */ false);
      new RebuiltNode(size, running(size)).judge(kind, /* listed= */ true);
    }
  }

  private static StandaloneNode empty(Member... founders) {
    World world = world(1);
    return new StandaloneNode(
        world,
        world.machine(1).config(),
        List.of(founders),
        new VirtualStorage(world.dice.generator()),
        world.dice);
  }

  private static StandaloneNode founded() {
    StandaloneNode node = empty();
    assertThat(node.ask(Operator.add(1))).isEqualTo(new Response.Added(1, false, true));
    return node;
  }

  private static void pass(StandaloneNode node, int ms) {
    for (int passed = 0; passed < ms; passed += Plan.TICK_MS) {
      node.deliver(new ReplicaInput.Tick());
    }
  }

  private static void claim(StandaloneNode node, int seconds, boolean proven) {
    for (int i = 0; i < seconds; i++) {
      node.deliver(new ReplicaInput.Claimed(PEER, proven));
      pass(node, 1_000);
    }
  }

  private static String field(StandaloneNode node, String name) {
    return node.replica().status().fields().stream()
        .filter(field -> field.name().equals(name))
        .map(Response.Field::value)
        .findFirst()
        .orElse("");
  }

  private static ErrorCode code(Response response) {
    return ((Response.Failed) response).code();
  }

  @Test
  void S_22_wipedNodeFoundsNoClusterIfFormerPeersConnectInTime() {
    play(Case.CALLED_IN_TIME);
  }

  @Test
  void S_22_lateContactFromOldClusterHaltsNodeUntilAdministratorDecides() {
    play(Case.CALLED_LATE);
  }

  @Test
  void S_22_oldClusterDoesNotHaltNodeRestoredFromBackup() {
    play(Case.RESTORED);
  }

  @Test
  void S_22_addFromFormerClusterDoesNotHaltRemovedNode() {
    play(Case.REMOVED);
  }

  @Test
  void nodeRemovedWhileDownStopsClaimingFormerPeerAsMemberSoonAfterRestart() {
    World world = running(3);
    world.machine(3).crash(false);
    world.machine(1).process().submit(new Request.Remove(3), 2_000, response -> {});
    world.schedule.runUntil(5_000_000);
    world.machine(3).start();
    assertThat(world.machine(3).process().clusterView().claims(2)).isTrue();
    world.schedule.runUntil(6_000_000);
    assertThat(world.machine(3).process().clusterView().claims(2)).isFalse();
  }

  @Test
  void requestsDuringFoundingDelayAreServedAfterwards() {
    StandaloneNode asked = empty();
    asked.submit(Operator.add(1));
    for (StandaloneNode node : List.of(asked, empty(Machine.member(1)))) {
      long add = node.submit(Operator.add(1));
      assertThat(node.ask(PUT)).isInstanceOf(Response.Stored.class);
      assertThat(node.await(add)).isInstanceOf(Response.Added.class);
    }
  }

  @Test
  void foundingDelayCountsFromProcessStart() {
    StandaloneNode node = empty();
    pass(node, StandaloneNode.FOUNDING_WAIT_MS);
    node.submit(Operator.add(1));
    assertThat(node.replica().identity().inCluster()).isTrue();
  }

  @Test
  void S_13_processPauseDoesNotShortenFoundingDelay() {
    StandaloneNode node = empty();
    node.deliver(new ReplicaInput.Woke(1_000));
    long add = node.submit(Operator.add(1));
    pass(node, 1_000);
    node.deliver(new ReplicaInput.LinkUp(PEER, 1));
    assertThat(code(node.await(add))).isEqualTo(ErrorCode.MEMBERSHIP_REFUSED);
  }

  @Test
  void S_13_onlyMemberAnswersRequestsThatWaitedThroughItsPause() {
    StandaloneNode node = founded();
    Bytes key = Bytes.utf8("k");
    node.replica()
        .step(
            new ReplicaInput.Submit(
                98, new Request.Change(new StoreCommand.Put(Origin.NONE, key, key)), 5_000));
    node.replica().step(new ReplicaInput.Submit(99, new Request.Keys(key, 1), 5_000));
    node.replica().step(new ReplicaInput.Woke(7_000 / Plan.TICK_MS));
    assertThat(node.await(98)).isInstanceOf(Response.Stored.class);
    assertThat(node.await(99)).isInstanceOf(Response.KeyList.class);
  }

  @Test
  void briefMembershipClaimsByAnotherClusterDoNotAddUpToAHalt() {
    StandaloneNode node = founded();
    claim(node, 2, true);
    pass(node, 11_000);
    claim(node, 2, true);
    assertThat(field(node, "state")).isEqualTo("ok");
  }

  @Test
  void S_22_unprovenClaimByAnotherClusterCausesOnlyTemporaryWarning() {
    StandaloneNode node = founded();
    claim(node, 5, false);
    assertThat(node.ask(PUT)).isInstanceOf(Response.Stored.class);
    assertThat(field(node, "cluster_warning"))
        .contains("node 2 of cluster 00000000000000c1")
        .doesNotContain(",");
    pass(node, 11_000);
    assertThat(field(node, "cluster_warning")).isEmpty();
    assertThatThrownBy(node::forceNewCluster).cause().hasMessageContaining("only voting member");
  }

  @Test
  void S_22_nodeClaimedByAnotherClusterStepsDownAndFailsRequests() {
    StandaloneNode node = founded();
    claim(node, 2, true);
    long add = node.submit(Operator.add(3));
    claim(node, 1, true);
    assertThat(((Response.Failed) node.await(add)).text()).contains("second cluster");
    assertThat(code(node.ask(PUT))).isEqualTo(ErrorCode.NOT_MEMBER);
    assertThat(field(node, "role")).isEqualTo("follower");
    node.losePowerAndStart();
    pass(node, 1_000);
    assertThat(field(node, "role")).isEqualTo("follower");
    assertThat(field(node, "state")).isEqualTo("contested");
    assertThat(field(node, "problem")).contains("--rejoin --replace", "--force-new-cluster");
  }

  @Test
  void nodeHaltedByClusterConflictCanFoundNewClusterAfterWipe() throws IOException {
    StandaloneNode node = founded();
    claim(node, 3, true);
    node.storage.delete("cluster.db");
    node.storage.syncDirectory();
    node.losePowerAndStart();
    node.ask(Operator.add(1));
    node.losePowerAndStart();
    assertThat(node.ask(PUT)).isInstanceOf(Response.Stored.class);
  }

  @Test
  void founderWithOtherVotersOnlyWarnsIfAnotherClusterListsItAsMember() {
    World world = running(3);
    NodeProcess founder = world.machine(1).process();
    for (int second = 3; second < 8; second++) {
      founder.deliver(new ReplicaInput.Claimed(PEER, true));
      world.schedule.runUntil(second * 1_000_000L);
    }
    assertThat(founder.replica().status().fields())
        .contains(Response.Field.of("state", "ok"))
        .anyMatch(field -> field.name().equals("cluster_warning"));
  }

  @Test
  void warningNamesTheNodeThatHasAnsweredAtTheMembersAddress() {
    World world = running(3);
    NodeProcess node = world.machine(1).process();
    world.machine(2).crash(false);
    world.machine(3).crash(false);
    for (int second = 4; second < 9; second++) {
      world.schedule.runUntil(second * 1_000_000L);
      for (int id = 2; id <= 3; id++) {
        Identity sender = new Identity(0xc1, id, 100 + id);
        node.deliver(
            new ReplicaInput.LinkRefused(
                id, new Handshake.Refused(sender, Handshake.Refusal.OTHER_CLUSTER, "foreign")));
      }
    }
    world.schedule.runUntil(8_500_000);
    assertThat(node.replica().status().text("cluster_warning"))
        .contains("node 3 of cluster 00000000000000c1 answers in place of member 3");
  }

  @Test
  void fixedClusterIdIdentifiesItsFounderButNotAnotherNode() {
    long id = 0x1234567853ce32a1L;
    assertThat(Founding.isFounder(new Identity(id, 1, 101))).isTrue();
    assertThat(Founding.isFounder(new Identity(id, 2, 102))).isFalse();
  }
}
