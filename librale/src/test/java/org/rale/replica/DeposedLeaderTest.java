package org.rale.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.dstore.DStore;
import org.rale.dstore.Origin;
import org.rale.raft.Message;
import org.rale.raft.SnapshotMeta;
import org.rale.replica.snapshot.SnapshotSender;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

/** A client waits for an entry of its leader's log, and another leader's snapshot replaces it. */
final class DeposedLeaderTest {
  private static final Response STORED = new Response.Stored(15, 15, 1);

  /** Node 3 leads term 3, and its table has come further than the log of node 1. */
  private static ReplicaInput[] snapshot() {
    DStore table = new DStore();
    table.skip(20);
    SnapshotMeta meta = new SnapshotMeta(20, 3, ManualReplica.THREE);
    SnapshotSender sender = new SnapshotSender(meta, table.freeze(), 1_000, 0);
    List<ReplicaInput> pieces = new ArrayList<>();
    for (var piece = sender.next(3); piece != null; piece = sender.next(3)) {
      pieces.add(ManualReplica.heard(3, piece));
    }
    return pieces.toArray(ReplicaInput[]::new);
  }

  @Test
  void S_15_pendingWriteAndReadAreRetriedAtNewLeader() {
    ManualReplica node = ManualReplica.inCluster().leading();
    long change = node.put("k", "v", Origin.NONE);
    long read = node.submit(new Request.Get(Bytes.utf8("k"), false));
    node.turn(snapshot());
    node.sync();

    assertThat(node.replica().raftStatus().appliedIndex()).isEqualTo(20);
    PeerMessage.Forward again = node.forwards(3).get(0);
    assertThat(((Request.Change) again.request()).command().origin().retry()).isTrue();
    node.turn(
        new ReplicaInput.FromPeer(
            new Identity(ManualReplica.CLUSTER, 3, 103),
            new PeerMessage.ForwardReply(again.id(), STORED)));
    assertThat(node.answer(change)).isEqualTo(STORED);

    List<Message.ReadIndexRequest> asked = node.messages(3, Message.ReadIndexRequest.class);
    node.hear(3, new Message.ReadIndexResponse(3, asked.get(0).id(), 20));
    assertThat(node.answer(read)).isEqualTo(Response.Failed.keyNotFound(Bytes.utf8("k")));
  }

  @Test
  void S_15_writeTimesOutWithUnknownOutcomeIfNewLeaderIsUnreachable() {
    ManualReplica node = ManualReplica.inCluster().leading();
    long change = node.put("k", "v", Origin.NONE);
    node.turn(snapshot());
    node.sync();
    node.turn(new ReplicaInput.LinkDown(3));
    node.ticks(ManualReplica.PATIENCE);

    Response.Failed answer = (Response.Failed) node.answer(change);
    assertThat(answer.code()).isEqualTo(ErrorCode.UNKNOWN_OUTCOME);
  }
}
