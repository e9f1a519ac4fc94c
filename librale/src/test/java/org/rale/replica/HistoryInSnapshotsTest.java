package org.rale.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.raft.Message;

/** The pieces of history have format 4, whatever format the table has. */
final class HistoryInSnapshotsTest {
  private static List<Integer> formats(List<Bytes> pieces) {
    return pieces.stream().map(piece -> (int) piece.at(0)).toList();
  }

  @Test
  void snapshotIncludesHistory() {
    ManualReplica node = ManualReplica.inCluster().leading();
    node.hear(3, node.refused());
    List<Message.SnapshotPiece> pieces = node.messages(3, Message.SnapshotPiece.class);
    assertThat(pieces.get(pieces.size() - 1).last()).isTrue();
    assertThat(formats(pieces.stream().map(Message.SnapshotPiece::data).toList())).contains(4, 6);
  }

  @Test
  void dataFileIncludesHistory() {
    ManualReplica node = ManualReplica.withLog(2 << 20);
    node.link(2);
    node.hear(2, new Message.Heartbeat(2, 10, 0, 1));
    List<Bytes> pieces = new ArrayList<>();
    node.compaction().store().pieces(1_000).forEachRemaining(pieces::add);
    assertThat(formats(pieces)).contains(4, 6);
  }
}
