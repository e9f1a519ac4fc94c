package org.rale.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.dstore.DStore;
import org.rale.dstore.ImageReader;
import org.rale.dstore.Origin;
import org.rale.raft.Entry;
import org.rale.raft.Message;
import org.rale.raft.Payload;
import org.rale.raft.SnapshotMeta;
import org.rale.replica.snapshot.SnapshotSender;

/** A snapshot's content must match its metadata. */
final class SnapshotConsistencyTest {
  @Test
  void S_14_snapshotStartedDuringCommitMatchesItsIndex() throws MalformedException {
    ManualReplica node = ManualReplica.inCluster().leading();
    node.put("k", "v", Origin.NONE);
    node.sync();

    // In one turn, node 3 asks for discarded entries and node 2's response commits a write.
    node.turn(ManualReplica.heard(3, node.refused()), ManualReplica.heard(2, node.accepted(12)));

    long index = node.messages(3, Message.SnapshotPiece.class).get(0).meta().index();
    // The sender waits for an answer before the last pieces.
    node.hear(3, new Message.SnapshotResponse(2, index, SnapshotSender.WINDOW, false));

    List<Message.SnapshotPiece> pieces = node.messages(3, Message.SnapshotPiece.class);
    ImageReader loader = ImageReader.incremental();
    for (Message.SnapshotPiece piece : pieces) {
      loader.add(piece.data());
    }
    assertThat(loader.finish().appliedIndex()).isEqualTo(index);
  }

  /** All of a table without keys, as the leader of the term sends it. */
  private static List<Message.SnapshotPiece> snapshot(long index, long term) {
    DStore table = new DStore();
    table.skip(index);
    SnapshotMeta meta = new SnapshotMeta(index, term, ManualReplica.THREE);
    SnapshotSender sender = new SnapshotSender(meta, table.freeze(), 1_000, 0);
    List<Message.SnapshotPiece> pieces = new ArrayList<>();
    for (var piece = sender.next(term); piece != null; piece = sender.next(term)) {
      pieces.add(piece);
    }
    assertThat(pieces.get(pieces.size() - 1).last()).isTrue();
    return pieces;
  }

  @Test
  void S_14_newSnapshotDoesNotDisturbInstallInProgress() {
    ManualReplica node = ManualReplica.inCluster().following();
    node.link(3);
    List<ReplicaInput> turn = new ArrayList<>();
    snapshot(20, 2).forEach(piece -> turn.add(ManualReplica.heard(2, piece)));
    turn.add(ManualReplica.heard(3, snapshot(30, 3).get(0)));

    node.turn(turn.toArray(ReplicaInput[]::new));
    node.sync();

    assertThat(node.replica().raftStatus().appliedIndex()).isEqualTo(20);
    assertThat(node.replica().raftStatus().leaderId()).isEqualTo(3);
  }

  @Test
  void S_11_followerWithHungDiskDefersSnapshotResponsesUntilSync() {
    ManualReplica node = ManualReplica.inCluster().following();
    SnapshotMeta meta = new SnapshotMeta(20, 2, ManualReplica.THREE);
    Message.SnapshotPiece second = new Message.SnapshotPiece(2, meta, 1, false, 0, Bytes.EMPTY);
    Message.SnapshotResponse wantsFirst = new Message.SnapshotResponse(2, 20, 0, false);
    node.hear(2, second);
    assertThat(node.messages(2, Message.SnapshotResponse.class)).containsExactly(wantsFirst);

    node.hear(
        2,
        new Message.AppendRequest(2, 1, 10, 1, 10, List.of(new Entry(11, 2, new Payload.Empty()))));
    node.hear(2, second);
    assertThat(node.messages(2, Message.SnapshotResponse.class)).hasSize(1);
    node.sync();
    assertThat(node.messages(2, Message.SnapshotResponse.class))
        .containsExactly(wantsFirst, wantsFirst);
  }

  @Test
  void S_14_corruptPieceIsRejectedAndSnapshotIsResent() {
    ManualReplica node = ManualReplica.inCluster().following();
    List<Message.SnapshotPiece> pieces = snapshot(20, 2);
    Message.SnapshotPiece first = pieces.get(0);
    byte[] flipped = first.data().toByteArray();
    flipped[flipped.length / 2] ^= 1;

    node.hear(
        2,
        new Message.SnapshotPiece(
            2, first.meta(), 0, first.last(), first.hash(), Bytes.wrap(flipped)));
    node.sync();
    assertThat(node.messages(2, Message.SnapshotResponse.class))
        .containsExactly(new Message.SnapshotResponse(2, 20, 0, false));
    assertThat(node.notes)
        .anyMatch(note -> note.text().contains("arrived damaged and is sent again"));
    assertThat(node.replica().raftStatus().appliedIndex()).isEqualTo(10);

    pieces.forEach(piece -> node.hear(2, piece));
    node.sync();
    assertThat(node.replica().raftStatus().appliedIndex()).isEqualTo(20);
  }
}
