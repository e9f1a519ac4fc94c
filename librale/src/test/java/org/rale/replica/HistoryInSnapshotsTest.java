package org.rale.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.bytes.Bytes;
import org.rale.raft.Message;

/** The pieces of history have format 4, which nodes with links of version 5 can't read. */
final class HistoryInSnapshotsTest {
  private static int highestFormat(List<Bytes> pieces) {
    return pieces.stream().mapToInt(piece -> piece.at(0)).max().orElseThrow();
  }

  @ParameterizedTest
  @CsvSource({"5, 1", "6, 4"})
  void snapshotIncludesHistoryOnlyIfPeerSupportsIt(int linkVersion, int format) {
    ManualReplica node = ManualReplica.inCluster().speaking(linkVersion).leading();
    node.hear(3, node.refused());
    List<Message.SnapshotPiece> pieces = node.messages(3, Message.SnapshotPiece.class);
    assertThat(pieces.get(pieces.size() - 1).last()).isTrue();
    assertThat(highestFormat(pieces.stream().map(Message.SnapshotPiece::data).toList()))
        .isEqualTo(format);
  }

  @ParameterizedTest
  @CsvSource({"5, 1", "6, 4"})
  void dataFileIncludesHistoryUnlessAMemberRunsOlderRelease(int linkVersion, int format) {
    ManualReplica node = ManualReplica.withLog(2 << 20).speaking(linkVersion);
    node.link(2);
    node.hear(2, new Message.Heartbeat(2, 10, 0, 1));
    List<Bytes> pieces = new ArrayList<>();
    node.compaction().store().pieces(1_000).forEachRemaining(pieces::add);
    assertThat(highestFormat(pieces)).isEqualTo(format);
  }
}
