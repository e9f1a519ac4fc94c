package org.rale.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.replica.ReplicaCluster.member;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.rale.bytes.Bytes;
import org.rale.clusterdb.Lack;
import org.rale.dstore.DStore;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Origin;
import org.rale.dstore.Step;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Membership;
import org.rale.raft.SnapshotMeta;
import org.rale.replica.ReplicaCluster.Node;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/** Scenarios in which a watch's node learns of no changes, and those in which it only seems so. */
final class SilentNodeTest {
  private static final Bytes KEY = Bytes.utf8("k");

  /** The ticks within which a node must notice: a second, two more, and three election timeouts. */
  private static final int NOTICED = 100 + 200 + 3 * 20 + 1;

  private enum Trouble {
    CUT_OFF("only node"),
    FULL_DISK("the disk is full"),
    HUNG_DISK("it has not caught up with the leader");

    final String cause;

    Trouble(String cause) {
      this.cause = cause;
    }
  }

  private ReplicaCluster cluster = new ReplicaCluster();
  private int leader;
  private int own;
  private int other;
  private Node node;

  @BeforeEach
  void elect() {
    Membership members = new Membership(List.of(member(1), member(2), member(3)));
    for (int id = 1; id <= 3; id++) {
      DStore table = new DStore();
      table.skip(10);
      cluster.start(id, 100 + id, 1, new SnapshotMeta(10, 1, members), table, List.of());
    }
    pass(100);
    leader = cluster.node(1).status().leaderId();
    own = leader % 3 + 1;
    other = own % 3 + 1;
    node = cluster.node(own);
  }

  private void pass(int ticks) {
    cluster.within(ticks, () -> false);
  }

  private void begin(Trouble trouble) {
    if (trouble == Trouble.CUT_OFF) {
      cluster.cut(own);
    } else {
      node.stallDisk();
    }
    if (trouble == Trouble.FULL_DISK) {
      node.give(new ReplicaInput.DiskFull(Lack.SPACE, "no space"));
    }
  }

  private Response await(Node at, long token, int ticks) {
    assertThat(cluster.within(ticks, () -> at.answer(token) != null)).as("an answer").isTrue();
    return at.answer(token);
  }

  private Response ask(Node at, Request request, int timeoutMs) {
    return await(at, at.submit(request, timeoutMs), timeoutMs / 10 + 5);
  }

  private void put(int at) {
    Request put = new Request.Change(new StoreCommand.Put(Origin.NONE, KEY, KEY));
    assertThat(ask(cluster.node(at), put, 3_000)).isInstanceOf(Response.Stored.class);
  }

  private Request.Watch watch() {
    return new Request.Watch(KEY, node.replica.appliedIndex());
  }

  private void assertSentElsewhere(Response response, Trouble trouble) {
    Failed failed = (Failed) response;
    assertThat(failed.code()).isEqualTo(ErrorCode.NO_LEADER);
    assertThat(failed.detail()).contains(trouble.cause);
    List<String> others = Stream.of(leader, other).map(id -> "10.0.0." + id + ":7401").toList();
    assertThat(failed.servers()).containsExactlyInAnyOrderElementsOf(others);
    if (trouble != Trouble.CUT_OFF) {
      assertThat(failed.servers()).as("the leader first").isEqualTo(others);
    }
  }

  @ParameterizedTest
  @EnumSource
  void S_12_waitingWatchesAreSentElsewhereUntilTheNodeRecovers(Trouble trouble) {
    Request.Watch watch = watch();
    long watching = node.submit(watch, 60_000);
    long waiting = node.submit(new Request.Wait(KEY, 0), 60_000);
    pass(250);
    begin(trouble);
    put(leader);

    assertSentElsewhere(await(node, watching, NOTICED), trouble);
    assertSentElsewhere(await(node, waiting, 1), trouble);
    assertSentElsewhere(await(node, node.submit(watch, 60_000), 3), trouble);
    assertSentElsewhere(ask(node, new Request.Watch(KEY), 100), trouble);
    assertThat(((Response.Events) ask(cluster.node(other), watch, 100)).changes()).hasSize(1);

    cluster.join(own);
    node.resumeDisk();
    pass(100);
    assertThat(((Response.Events) ask(node, watch, 100)).changes()).hasSize(1);
    assertThat(((Response.Events) ask(node, watch(), 100)).changes()).isEmpty();
  }

  @Test
  void S_12_longDeletionIsNotTakenForNoChange() {
    cluster = new ReplicaCluster();
    // A turn deletes one key.
    cluster.applyBytesATurn = 256;
    elect();
    for (int batch = 0; batch < 30; batch++) {
      List<Step> puts = new ArrayList<>();
      for (int key = 0; key < 100; key++) {
        puts.add(new Step.Put(Bytes.utf8("k" + batch + "/" + key), 0, KEY, false));
      }
      assertThat(ask(node, change(puts), 3_000)).isInstanceOf(Response.NestedTxn.class);
    }
    pass(20);
    long watching = node.submit(watch(), 10 * (NOTICED + 100));
    node.submit(change(List.of(new Step.Delete(KeyRange.ALL, false))), 60_000);

    assertThat(await(node, watching, NOTICED + 100)).isInstanceOf(Failed.class);
  }

  private static Request change(List<Step> steps) {
    return new Request.Change(new StoreCommand.NestedTxn(Origin.NONE, new Step.Branch(steps)));
  }

  @ParameterizedTest
  @EnumSource
  void S_12_shortWatchesDoNotHideTheSilence(Trouble trouble) {
    Request.Watch watch = watch();
    assertThat(ask(node, watch, 1)).isInstanceOf(Response.Events.class);
    begin(trouble);
    put(leader);
    for (int passed = 0; passed < NOTICED; passed += 20) {
      node.submit(watch, 1);
      pass(20);
    }
    assertSentElsewhere(ask(node, watch, 1), trouble);
  }

  @ParameterizedTest
  @EnumSource
  void S_12_confirmationOfLongAgoDoesNotCount(Trouble trouble) {
    Request.Watch watch = watch();
    assertThat(ask(node, watch, 1)).isInstanceOf(Response.Events.class);
    begin(trouble);
    put(leader);
    pass(NOTICED);
    assertThat(ask(node, watch, 600)).isInstanceOf(Failed.class);
  }

  @Test
  void S_12_deposedLeaderSendsItsWatchesElsewhere() {
    Node former = cluster.node(leader);
    long watching = former.submit(watch(), 60_000);
    pass(10);
    cluster.cut(leader);
    assertThat(((Failed) await(former, watching, NOTICED)).servers()).hasSize(2);
  }

  @Test
  void S_12_leaderWatchAtACutOffNodeIsToldSoAndThenSentElsewhere() {
    long term = node.status().term();
    long watching = node.submit(new Request.WatchLeader(leader, term), 60_000);
    begin(Trouble.CUT_OFF);
    Response none = new Response.Leader(-1, term, null);
    assertThat(await(node, watching, NOTICED)).isEqualTo(none);
    Request again = new Request.WatchLeader(-1, term);
    assertThat(ask(node, again, 1_000)).as("it may be an election").isEqualTo(none);
    assertSentElsewhere(ask(node, again, 2_000), Trouble.CUT_OFF);
    assertThat(ask(node, new Request.WatchLeader(), 100)).isEqualTo(none);
  }

  @Test
  void nodeWithAFullDiskStillTellsWhoLeads() {
    long watching = node.submit(watch(), 60_000);
    begin(Trouble.FULL_DISK);
    put(leader);
    await(node, watching, NOTICED);
    Request known = new Request.WatchLeader(leader, node.status().term());
    assertThat(((Response.Leader) ask(node, known, 1_000)).leaderId()).isEqualTo(leader);

    cluster.cut(leader);
    assertThat(((Response.Leader) ask(node, known, 1_000)).leaderId()).isEqualTo(-1);
  }

  @Test
  void electionEndsNeitherALongWatchNorASeriesOfShortOnes() {
    Request.Watch watch = watch();
    long watching = node.submit(watch, 60_000);
    pass(95);
    cluster.cut(leader);
    for (int passed = 0; passed < 2 * NOTICED; passed += 5) {
      assertThat(ask(node, watch, 50)).isInstanceOf(Response.Events.class);
    }
    assertThat(node.answer(watching)).isNull();
    put(other);
    assertThat(((Response.Events) await(node, watching, 10)).changes()).hasSize(1);
  }

  @Test
  void diskThatIsSlowForTwoSecondsEndsNoWatch() {
    long watching = node.submit(watch(), 60_000);
    begin(Trouble.HUNG_DISK);
    put(leader);
    pass(200);
    node.resumeDisk();
    assertThat(((Response.Events) await(node, watching, 50)).changes()).hasSize(1);
  }
}
