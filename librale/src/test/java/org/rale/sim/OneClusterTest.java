package org.rale.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.clusterdb.MovesFile;
import org.rale.clusterdb.VirtualStorage;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Member;
import org.rale.raft.Message;
import org.rale.replica.ReplicaInput;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.rale.sim.Site.Host;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

/**
 * Scenarios in which an operator's action could split a cluster, or leave a node with wrong
 * answers.
 */
final class OneClusterTest {
  private final World world = RebuiltNodeTest.world(1);
  private final OneCluster cluster = new OneCluster(1, world);
  private final Site site = cluster.site;

  private void settle() {
    site.run(OneCluster.NOTICE_MS);
  }

  @Test
  void S_24_machinesLeftBehindBySuccessiveMovesFormNoCluster() {
    cluster.found(3, false);
    cluster.migrate(List.of(2));
    cluster.migrate(List.of(3));
    cluster.bootOldMachines(false, false);
  }

  @Test
  void S_24_clusterOfOldMachinesStopsAtFirstContactWithRestartedMember() {
    cluster.found(3, false);
    cluster.migrate(List.of(2, 3));
    cluster.bootOldMachines(true, true);
  }

  @Test
  void S_24_memberIgnoresVoteRequestOfDiskThatHasNotShownItsMove() {
    cluster.found(3, false);
    Identity moved = cluster.member(2).view().self();
    cluster.migrate(List.of(2));
    cluster.member(2).stop();
    StandaloneNode member = cluster.member(1).node();
    member.deliver(
        new ReplicaInput.FromPeer(
            moved,
            new PeerMessage.Raft(new Message.VoteRequest(99, 99, 98, true, moved.incarnation()))));
    assertThat(member.replica().raftStatus().term()).isLessThan(99);
  }

  @Test
  void supersededDiskKeepsItsDataForANewCluster() {
    cluster.found(3, false);
    Host old = cluster.member(2);
    cluster.migrate(List.of(2));
    old.start();
    settle();
    assertThat(old.state()).isEqualTo("superseded");
    old.node().forceNewCluster();
    assertThat(site.ask(old, new Request.Get(Bytes.utf8("k0"), false)))
        .isInstanceOf(Response.Value.class);
  }

  @Test
  void memberMovesAgainWithoutItsFileOfMoves() throws IOException {
    cluster.found(3, false);
    cluster.migrate(List.of(2));
    cluster.member(2).disk.delete(MovesFile.NAME);
    cluster.member(2).disk.syncDirectory();
    cluster.migrate(List.of(2));
    cluster.bootOldMachines(false, true);
  }

  @Test
  void S_24_memberThatMissedAMoveDoesNotStopTheMovedNode() {
    cluster.found(3, false);
    Host old = cluster.member(2);
    cluster.migrate(List.of(2));
    Host moved = cluster.member(2);
    moved
        .node()
        .deliver(
            new ReplicaInput.FromPeer(
                cluster.member(3).view().self(),
                new PeerMessage.Duplicate(moved.view().self().incarnation(), old.address)));
    cluster.requireOneCluster();
  }

  @Test
  void S_24_cloneNeverTakesThePlaceOfItsOriginal() {
    cluster.found(3, false);
    cluster.startClone(2, true);
    cluster.startClone(1, false);
  }

  @Test
  void S_22_bootstrapKeyOnEveryNodeGivesOneCluster() {
    cluster.found(3, true);
    cluster.member(2).restart();
    settle();
    cluster.requireOneCluster();
  }

  @Test
  void S_22_founderThatHasEverStoredAKeyDoesNotYieldToAdd() {
    cluster.found(1, false);
    Host other = cluster.boot(2, true);
    Bytes key = cluster.write(other).orElseThrow();
    site.ask(other, new Request.Change(new StoreCommand.Delete(Origin.NONE, key)));
    other.restart();
    requireRefusedAdd(other);
  }

  @Test
  void S_22_founderDoesNotYieldBeforeItHasAppliedItsLog() {
    Host founder = cluster.boot(2, true);
    Bytes key = cluster.write(founder).orElseThrow();
    founder.restart();
    founder
        .node()
        .deliver(
            new ReplicaInput.Called(
                new Identity(0xc1, 1, 1), new PeerMessage.Call(PeerMessage.Call.Purpose.ADD)));
    assertThat(site.ask(founder, new Request.Get(key, false))).isInstanceOf(Response.Value.class);
  }

  @Test
  void S_22_nodeThatWasToldToFoundDoesNotYieldToAdd() {
    cluster.found(1, false);
    Host other = cluster.boot(2, false);
    site.ask(other, OneCluster.add(other));
    requireRefusedAdd(other);
  }

  private void requireRefusedAdd(Host other) {
    Identity before = other.view().self();
    assertThat(site.ask(cluster.member(1), OneCluster.add(other)))
        .isInstanceOfSatisfying(
            Failed.class,
            failed -> assertThat(failed.text()).contains("can't join", "--rejoin --replace"));
    assertThat(other.view().self()).isEqualTo(before);
  }

  @Test
  void S_22_founderAtLoopbackIsRecordedWhereItsPeersReachIt() {
    Host first = cluster.boot(1, true);
    first.configured = first.address.on("127.0.0.1");
    first.restart();
    Host second = cluster.boot(2, false);
    site.ask(first, OneCluster.add(second));
    settle();
    assertThat(second.view().peer(1).map(Member::location)).contains(first.address);
    assertThat(site.ask(first, new Request.Add(1, "node1", "127.0.0.1", 7400, 7401)))
        .isInstanceOf(Response.Added.class);
  }

  @Test
  void S_25_revertedFollowerSaysSoUntilAnotherLeaderCatchesItUp() {
    cluster.found(3, false);
    Host follower = cluster.member(3);
    VirtualStorage snapshot = follower.copy().disk;
    cluster.requireOneCluster();
    follower.stop();
    follower.disk = snapshot;
    follower.start();
    settle();
    follower.restart();
    settle();
    assertThat(follower.state()).isEqualTo("reverted");
    assertThat(((Failed) site.ask(follower, new Request.Keys(Bytes.EMPTY, 1))).text())
        .contains("--rejoin");
    assertThat(List.of(cluster.member(1).state(), cluster.member(2).state())).containsOnly("ok");
    cluster.order(new Request.Transfer(2));
    settle();
    cluster.requireOneCluster();
  }

  @Test
  void S_25_revertedFollowerHelpsElectNoLeaderThatLacksWhatItHasLost() {
    cluster.found(3, false);
    Host follower = cluster.member(3);
    VirtualStorage snapshot = follower.copy().disk;
    cluster.member(2).stop();
    Bytes key = cluster.write(cluster.member(1)).orElseThrow();
    follower.stop();
    follower.disk = snapshot;
    follower.start();
    site.run(250);
    assertThat(follower.state()).isEqualTo("reverted");
    cluster.member(1).stop();
    cluster.member(2).start();
    settle();
    cluster.member(1).start();
    settle();
    assertThat(site.ask(follower, new Request.Get(key, false))).isInstanceOf(Response.Value.class);
  }

  @Test
  void S_25_founderRevertedToBeforeTheClusterGrewStopsLeading() {
    cluster.found(1, false);
    Host first = cluster.member(1);
    VirtualStorage snapshot = first.copy().disk;
    Host second = cluster.boot(2, false);
    cluster.order(OneCluster.add(second));
    cluster.order(OneCluster.add(cluster.boot(3, false)));
    cluster.order(new Request.Transfer(2));
    first.stop();
    first.disk = snapshot;
    first.isolated = true;
    first.start();
    settle();
    assertThat(first.view().term()).isEqualTo(second.view().term());
    first.isolated = false;
    settle();
    first.isolated = true;
    settle();
    assertThat(cluster.write(first)).isEmpty();
    assertThat(first.state()).isEqualTo("diverged");
    assertThat(second.state()).isEqualTo("ok");
  }

  @Test
  void S_28_forcedClusterAndItsNewMemberContinueAboveTheLostWrites() {
    cluster.found(3, false);
    Host survivor = cluster.member(1);
    survivor.stop();
    settle();
    Bytes key = Bytes.utf8("k0");
    Request put = new Request.Change(new StoreCommand.Put(Origin.NONE, key, key));
    long lost = ((Response.Stored) site.ask(cluster.member(2), put)).revision();
    cluster.member(2).stop();
    cluster.member(3).stop();
    survivor.start();
    survivor.node().forceNewCluster();
    settle();
    Host added = cluster.boot(4, false);
    assertThat(site.ask(survivor, OneCluster.add(added))).isInstanceOf(Response.Added.class);
    settle();

    for (Host host : List.of(survivor, added)) {
      for (Request watch :
          List.of(
              new Request.Watch(Bytes.EMPTY, lost),
              new Request.Watch(key, lost, false, KeyRange.of(key)),
              new Request.Wait(key, lost))) {
        assertThat(site.ask(host, watch))
            .isInstanceOfSatisfying(
                Failed.class,
                failed -> assertThat(failed.code()).isEqualTo(ErrorCode.REVISION_TOO_OLD));
      }
    }
    assertThat(((Response.Stored) site.ask(added, put)).revision()).isGreaterThan(lost + 1_000_000);
  }

  @Test
  void S_25_restoredNodeIsUnwellOnlyWhileItsFormerClusterHasALeader() {
    cluster.found(3, false);
    Host restored = cluster.member(1);
    restored.restart();
    restored.node().forceNewCluster();
    settle();
    settle();
    assertThat(restored.state()).isEqualTo("two_clusters");
    assertThat(cluster.write(restored)).isPresent();
    assertThat(cluster.member(2).state()).isEqualTo("ok");
    cluster.member(3).stop();
    site.run(12_000);
    assertThat(restored.state()).isEqualTo("ok");
  }
}
