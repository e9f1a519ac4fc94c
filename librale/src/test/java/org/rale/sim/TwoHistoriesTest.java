package org.rale.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.clusterdb.MovesFile;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.sim.Site.Host;

/** Scenarios in which copies of a cluster's disks have lived apart from it, and then meet it. */
final class TwoHistoriesTest {
  private final OneCluster cluster = new OneCluster(1, RebuiltNodeTest.world(1));
  private final Site site = cluster.site;

  @BeforeEach
  void found() {
    cluster.found(3, false);
  }

  private void settle() {
    site.run(OneCluster.NOTICE_MS);
  }

  private static String field(Host host, String name) {
    return host.node().replica().status().text(name);
  }

  @Test
  void S_24_clonesOfAMajorityDoNotSupersedeTheirOriginals() {
    Rehearsal rehearsal = new Rehearsal(cluster, List.of(1, 2));
    cluster.requireMembersServe();
    rehearsal.connect();
    rehearsal.restart(List.of(cluster.member(2)));
    rehearsal.end();
  }

  @Test
  void S_24_idleOriginalsSurviveARestartBesideTheirClones() {
    Rehearsal rehearsal = new Rehearsal(cluster, List.of(1, 2));
    rehearsal.connect();
    rehearsal.restart(List.of(cluster.member(1), cluster.member(2)));
    rehearsal.restart(cluster.members());
    rehearsal.end();
  }

  @Test
  void S_24_memberWithoutLeaderRejectsMovesBeyondItsLogByTheirTerms() {
    Rehearsal rehearsal = new Rehearsal(cluster, List.of(1, 2));
    rehearsal.writeToClones(10);
    rehearsal.cloneTheClones();
    cluster.requireMembersServe();
    List<Host> originals = List.of(cluster.member(1), cluster.member(2));
    originals.forEach(Host::stop);
    settle();
    rehearsal.connect();
    originals.forEach(Host::start);
    settle();
    cluster.requireOneCluster();
  }

  @Test
  void S_24_bothSidesShowWhatTellsThemApartAndOnlyOneServes() {
    Rehearsal rehearsal = new Rehearsal(cluster, List.of(1, 2));
    rehearsal.writeToClones(7);
    rehearsal.connect();
    Host clone = rehearsal.clones().get(1);
    assertThat(clone.state()).isEqualTo("contested");
    assertThat(List.of(field(clone, "problem"), field(cluster.member(3), "cluster_warning")))
        .allSatisfy(text ->
            assertThat(text)
                .contains("two histories", "3 keys", "10 keys", "10.7.0.")
                .doesNotContain("rejoin", ","));
    cluster.requireOneCluster();
    rehearsal.end();
    site.run(10_000);
    assertThat(field(cluster.member(3), "cluster_warning")).isNull();
  }

  @Test
  void S_24_clonesOfAllMembersStopWhenOneOfThemReachesAnOriginal() {
    Rehearsal rehearsal = new Rehearsal(cluster, List.of(1, 2, 3));
    Host clone = rehearsal.clones().get(1);
    clone.listed = cluster.member(1).view().membership().members();
    rehearsal.clones().get(0).stop();
    clone.restart();
    settle();
    rehearsal.connect();
    assertThat(rehearsal.clones().get(2).state()).isEqualTo("contested");
    cluster.requireOneCluster();
  }

  /** Node 3 has seen the move of node 2, and node 1 has gone on with the old disk instead. */
  @Test
  void S_24_memberInPlaceEndsTheClusterOfAnOldDiskAndAMemberThatMissedItsMove() {
    List<Host> behind = List.of(cluster.member(1), cluster.member(2));
    behind.forEach(Host::stop);
    Host moved = cluster.member(2).copy();
    moved.start();
    behind.forEach(host -> host.isolated = true);
    behind.forEach(Host::start);
    settle();
    assertThat(cluster.write(behind.get(0))).isPresent();
    Bytes key = cluster.write(moved).orElseThrow();
    behind.forEach(host -> host.isolated = false);
    settle();
    assertThat(behind).extracting(Host::state).containsExactly("no_leader", "superseded");
    assertThat(field(behind.get(0), "cluster_warning")).contains("two histories");
    assertThat(site.ask(moved, new Request.Get(key, false))).isInstanceOf(Response.Value.class);
  }

  /** To the nodes, this is a real move that node 3 has missed, with the old machines running. */
  @Test
  void S_24_movedNodesServeAfterARestartOnceTheOldMachinesAreOff() {
    Rehearsal rehearsal = new Rehearsal(cluster, List.of(1, 2));
    Host moved = rehearsal.clones().get(0);
    Bytes key = cluster.write(moved).orElseThrow();
    rehearsal.connect();
    assertThat(cluster.write(moved)).isEmpty();
    cluster.member(1).stop();
    cluster.member(2).stop();
    site.run(11_000);
    assertThat(cluster.write(moved)).isEmpty();
    rehearsal.clones().forEach(Host::restart);
    settle();
    assertThat(site.ask(moved, new Request.Get(key, false))).isInstanceOf(Response.Value.class);
  }

  @Test
  void S_24_memberThatMissedTheMovesStopsAnOldDiskBeforeItHasCaughtUp() {
    Rehearsal moves = new Rehearsal(cluster, List.of(1, 2));
    cluster.members().forEach(Host::stop);
    moves.clones().get(0).stop();

    cluster.member(3).start();
    moves.clones().get(1).isolated = false;
    for (int left = 100; left > 0 && cluster.member(3).view().moves().isEmpty(); left--) {
      site.run(Plan.TICK_MS);
    }
    moves.clones().get(1).stop();
    cluster.member(1).start();
    settle();
    assertThat(cluster.member(1).state()).isEqualTo("superseded");
  }

  @Test
  void S_24_restartedMemberStillConfirmsAMoveAtTheEndOfItsLog() {
    List<Host> behind = List.of(cluster.member(1), cluster.member(2));
    behind.forEach(Host::stop);
    Host moved = cluster.member(2).copy();
    moved.start();
    behind.forEach(host -> host.isolated = true);
    behind.forEach(Host::start);
    settle();
    moved.stop();
    cluster.member(3).restart();
    behind.forEach(host -> host.isolated = false);
    settle();
    assertThat(behind.get(1).state()).isEqualTo("superseded");
  }

  /** Moves nodes 2 and 3, and lets their old machines write more than the cluster has. */
  private List<Host> supersededWithWritesOfTheirOwn() {
    List<Host> old = List.of(cluster.member(2), cluster.member(3));
    cluster.migrate(List.of(2, 3));
    old.forEach(host -> host.isolated = true);
    old.forEach(Host::start);
    settle();
    for (int left = 30; left > 0; left--) {
      assertThat(cluster.write(old.get(0))).isPresent();
    }
    old.forEach(host -> host.isolated = false);
    settle();
    assertThat(old).extracting(Host::state).containsOnly("superseded");
    return old;
  }

  @Test
  void S_24_supersededDiskWithWritesOfItsOwnIsNotToldToRejoin() {
    Host old = supersededWithWritesOfTheirOwn().get(0);
    old.restart();
    assertThat(field(old, "problem"))
        .contains("two histories", "33 keys", cluster.member(2).address.host())
        .doesNotContain("rejoin");
  }

  @Test
  void S_24_verdictDoesNotApplyToTheMembersShorterFile() {
    Host old = supersededWithWritesOfTheirOwn().get(0);
    old.stop();
    cluster.migrateOnto(old);
  }

  @Test
  void S_24_verdictDoesNotApplyToASecondCopyOfTheSameLog() {
    Host clone = cluster.member(2).copy();
    clone.start();
    settle();
    assertThat(clone.state()).isEqualTo("superseded");
    clone.stop();
    cluster.migrateOnto(clone);
  }

  @Test
  void S_24_memberMovesOntoTheMachineOfARehearsal() {
    Rehearsal rehearsal = new Rehearsal(cluster, List.of(1, 2));
    rehearsal.connect();
    rehearsal.end();
    cluster.migrateOnto(rehearsal.clones().get(1));
    cluster.bootOldMachines(false, true);
  }

  @Test
  void supersededSideKeepsItsWritesWhenItsFilesOfMovesAreSetAside() throws IOException {
    List<Host> old = supersededWithWritesOfTheirOwn();
    site.running().forEach(Host::stop);
    for (Host host : old) {
      host.disk.delete(MovesFile.NAME);
      host.start();
    }
    settle();
    assertThat(cluster.write(old.get(0))).isPresent();
    settle();
    assertThat(field(old.get(0), "keys")).isEqualTo("34");
  }
}
