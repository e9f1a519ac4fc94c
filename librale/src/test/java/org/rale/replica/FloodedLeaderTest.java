package org.rale.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Message;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

/** A leader throttles a flooding client while light clients are active. */
final class FloodedLeaderTest {
  @Test
  void floodIsThrottledAfterAnotherClientsWriteButNotAfterBackup() {
    ManualReplica node = ManualReplica.inCluster().leading();
    node.sync();
    node.turn(new ReplicaInput.Submit(1, new Request.Backup(true), 1_000));
    assertThat(node.answer(1)).isInstanceOf(Response.BackupBegun.class);
    node.turn(flood(2, 48));
    assertThat(lastIndex(node)).as("it waits for nobody's changes").isEqualTo(11 + 48);

    ManualReplica other = ManualReplica.inCluster().leading();
    other.sync();
    other.put("a", "b", Origin.NONE);
    other.sync();
    other.hear(2, other.accepted(12));
    other.turn(flood(2, 48));
    assertThat(lastIndex(other)).isEqualTo(12 + 32);
  }

  private static ReplicaInput put(long token, long connection, String key) {
    Request put =
        new Request.Change(
            new StoreCommand.Put(Origin.NONE, Bytes.utf8(key), Bytes.utf8("" + token)));
    return new ReplicaInput.Submit(token, connection, put, 1_000);
  }

  private static ReplicaInput[] flood(int connection, int many) {
    ReplicaInput[] all = new ReplicaInput[many];
    for (int i = 0; i < many; i++) {
      all[i] = put(connection * 1_000L + i, connection, "flood");
    }
    return all;
  }

  private static long lastIndex(ManualReplica node) {
    return node.replica().raftStatus().lastIndex();
  }

  @Test
  void S_16_floodingClientYieldsToLightClientButCompletesInOrder() {
    ManualReplica node = leaderBesideLittle();
    assertThat(node.answer(1)).isInstanceOf(Response.Stored.class);

    node.turn(flood(2, 80));
    assertThat(lastIndex(node)).isEqualTo(12 + 32);
    node.turn(put(2, 1, "little"));
    assertThat(lastIndex(node)).as("it stands in front of most of them").isEqualTo(45);
    node.sync();
    node.hear(2, node.accepted(44));
    assertThat(lastIndex(node)).as("half of the share for one alone").isEqualTo(45 + 16);

    while (node.answers.size() < 82) {
      int before = node.answers.size();
      node.sync();
      node.hear(2, node.accepted(lastIndex(node)));
      assertThat(node.answers).hasSizeGreaterThan(before);
    }
    assertThat(node.answers)
        .allSatisfy(each -> assertThat(each.response()).isInstanceOf(Response.Stored.class));
    assertThat(node.answers.stream().map(ManualReplica.Answer::token).filter(each -> each >= 1_000))
        .isSorted();
  }

  @Test
  void twoThrottledFloodingConnectionsGetEqualShares() {
    ManualReplica node = leaderBesideLittle();
    node.turn(flood(2, 48));
    node.turn(flood(3, 48));
    for (int batch = 0; batch < 2; batch++) {
      node.turn(put(100 + batch, 1, "little"));
      node.sync();
      node.hear(2, node.accepted(lastIndex(node)));
    }
    assertThat(answersFrom(node, 2_000)).as("32 before it was a flood").isBetween(40L, 44L);
    assertThat(answersFrom(node, 3_000)).as("the same").isBetween(40L, 44L);
  }

  private static long answersFrom(ManualReplica node, long token) {
    return node.answers.stream()
        .filter(each -> each.token() >= token && each.token() < token + 1_000)
        .count();
  }

  /** Node 3 passes on a request of its client. */
  private static ReplicaInput forward(long id, long connection) {
    Request put =
        new Request.Change(
            new StoreCommand.Put(
                new Origin(1, 1, id + 1, 0, false, 0), Bytes.utf8("a"), Bytes.utf8("b")));
    return new ReplicaInput.FromPeer(
        new Identity(ManualReplica.CLUSTER, 3, 103),
        new PeerMessage.Forward(id, connection, 0, 1_000, put));
  }

  private static ManualReplica leaderBesideLittle() {
    ManualReplica node = ManualReplica.inCluster().leading();
    node.sync();
    node.turn(put(1, 1, "little"));
    node.sync();
    node.hear(2, node.accepted(12));
    return node;
  }

  @Test
  void S_16_leaderThrottlesForwardedFloodPerConnectionWhileLightClientIsActive() {
    ManualReplica node = leaderBesideLittle();
    for (int i = 0; i < 80; i++) {
      node.turn(forward(i, 9));
    }
    assertThat(lastIndex(node)).isEqualTo(12 + 32);
    node.turn(forward(80, 10));
    assertThat(lastIndex(node)).as("another client there").isEqualTo(12 + 33);

    node.hear(2, new Message.Heartbeat(3, 10, 0, 1));
    List<PeerMessage> told =
        node.sent.stream().filter(each -> each.to() == 3).map(ManualReplica.Sent::message).toList();
    assertThat(told.stream().filter(PeerMessage.ForwardLost.class::isInstance)).hasSize(33);
    assertThat(told.stream().filter(PeerMessage.ForwardReply.class::isInstance))
        .as("those that had not begun were not made")
        .hasSize(48);
  }

  @Test
  void manyLightForwardedConnectionsAreNotThrottled() {
    ManualReplica node = leaderBesideLittle();
    for (int i = 0; i < 80; i++) {
      node.turn(forward(i, 100 + i));
    }
    assertThat(lastIndex(node)).isEqualTo(12 + 80);
  }

  @Test
  void writeThrottledUntilDeadlineReportsTimeoutNotUnknownOutcome() {
    ManualReplica node = leaderBesideLittle();
    node.turn(flood(2, 80));
    for (int i = 0; node.answers.size() < 81 && i < 200; i++) {
      node.turn(new ReplicaInput.Tick(), ManualReplica.heard(2, node.accepted(12)));
    }
    assertThat(node.answers.subList(1, 81).stream().map(each -> code(each.response())))
        .filteredOn(ErrorCode.UNKNOWN_OUTCOME::equals)
        .hasSize(32);
    assertThat(node.answers.subList(1, 81).stream().map(each -> code(each.response())))
        .filteredOn(ErrorCode.TIMEOUT::equals)
        .hasSize(48);
  }

  private static ErrorCode code(Response response) {
    return ((Response.Failed) response).code();
  }

  @Test
  void followerThrottlesFloodingClientWhileLightClientIsActive() {
    ManualReplica node = ManualReplica.inCluster().following();
    node.turn(put(1, 1, "little"));
    node.turn(
        new ReplicaInput.FromPeer(
            new Identity(ManualReplica.CLUSTER, 2, 102),
            new PeerMessage.ForwardReply(
                node.forwards(2).get(0).id(), new Response.Stored(12, 12, 1))));
    node.turn(flood(2, 80));
    assertThat(node.forwards(2)).hasSize(1 + 32);
  }
}
