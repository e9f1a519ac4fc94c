package org.rale.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.clusterdb.Salvage;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Origin;
import org.rale.dstore.Step;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Entry;
import org.rale.raft.HardState;
import org.rale.raft.Message;
import org.rale.raft.Payload;

final class SalvageTest {
  private final List<Entry> log = new ArrayList<>();

  private void append(StoreCommand command) {
    log.add(new Entry(11 + log.size(), 2, new Payload.Command(StoreCodec.encode(command))));
  }

  private void put(String key) {
    append(new StoreCommand.Put(Origin.NONE, Bytes.utf8(key), Bytes.EMPTY));
  }

  @Test
  void S_21_stateSalvagedFromMemoryIncludesVoteAndUncommittedEntries() {
    ManualReplica node = ManualReplica.inCluster().leading();
    node.put("k", "v", Origin.NONE);

    Salvage salvage = node.replica().salvage();

    assertThat(salvage.hardState()).isEqualTo(new HardState(2, 1));
    assertThat(salvage.snapshot().index()).isEqualTo(11);
    assertThat(salvage.entries()).extracting(Entry::index).containsExactly(12L);
  }

  @Test
  void S_21_salvagedSnapshotIncludesCommittedEntriesQueuedBehindLargeDeletion() {
    for (int i = 0; i < 2_000; i++) {
      put("k" + i);
    }
    Step delete = new Step.Delete(KeyRange.startingWith(Bytes.utf8("k")), /* previous= */ false);
    append(new StoreCommand.NestedTxn(Origin.NONE, new Step.Branch(List.of(delete))));
    put("last");
    long last = 10L + log.size();
    ManualReplica node = ManualReplica.inCluster().following();
    node.hear(2, new Message.AppendRequest(2, 1, 10, 1, last, log));
    node.sync();
    assertThat(node.replica().appliedIndex()).isEqualTo(last - 1);

    Salvage salvage = node.replica().salvage();

    assertThat(salvage.table().index()).isEqualTo(salvage.snapshot().index()).isEqualTo(last);
    assertThat(salvage.table().size()).isEqualTo(1);
  }
}
