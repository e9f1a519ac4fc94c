package org.rale.clusterdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.dstore.HistoryLimits;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Entry;
import org.rale.raft.Payload;

final class HeapTooSmallTest {
  private static final int MIB = 1 << 20;

  private final SplittableRandom random = new SplittableRandom(1);
  private final VirtualStorage storage = new VirtualStorage(random.split());

  private Recovered open(long maxHeapBytes) throws Exception {
    Opening opening = new Opening(0, maxHeapBytes, HistoryLimits.DEFAULT, (done, size) -> {});
    ClusterDb.Opened opened = ClusterDb.open(storage, 1, random, opening);
    opened.db().close();
    return opened.recovered();
  }

  private void writeFourKeys(int committed) throws Exception {
    try (ClusterDb db = ClusterDb.open(storage, 1, random).db()) {
      for (int i = 1; i <= 4; i++) {
        StoreCommand put =
            new StoreCommand.Put(Origin.NONE, Bytes.utf8("k" + i), Bytes.wrap(new byte[MIB]));
        Entry entry = new Entry(i, 1, new Payload.Command(StoreCodec.encode(put)));
        db.perform(new DiskTask.Write(i, new Batch(null, List.of(entry), Math.min(i, committed))));
      }
    }
  }

  @Test
  void S_16_dataThatDoesNotFitIsRefusedAndOpensWithMoreMemory() throws Exception {
    writeFourKeys(4);
    assertThatThrownBy(() -> open(7 * MIB))
        .isInstanceOfSatisfying(
            ClusterDbException.class,
            e -> {
              assertThat(e).hasMessageContaining("the Java heap is too small");
              assertThat(e.kind()).isEqualTo(ClusterDbException.Kind.REFUSED);
              assertThat(e.hint()).contains("RALE_JAVA_OPTS=-Xmx128m");
            });
    assertThat(open(9 * MIB).store().size()).isEqualTo(4);
  }

  private void writeOneKey(int batches, int entriesEach) throws Exception {
    StoreCommand put =
        new StoreCommand.Put(Origin.NONE, Bytes.utf8("k"), Bytes.wrap(new byte[MIB]));
    Payload payload = new Payload.Command(StoreCodec.encode(put));
    try (ClusterDb db = ClusterDb.open(storage, 1, random).db()) {
      for (long last = entriesEach; last <= (long) batches * entriesEach; last += entriesEach) {
        List<Entry> entries =
            LongStream.rangeClosed(last - entriesEach + 1, last)
                .mapToObj(index -> new Entry(index, 1, payload))
                .toList();
        db.perform(new DiskTask.Write(last, new Batch(null, entries, last)));
      }
    }
  }

  private Survey load(long maxHeapBytes) throws Exception {
    try (ClusterDbFile file = ClusterDbFile.open(storage.open(Layout.FILE, false), Layout.FILE)) {
      return file.load(new Opening(0, maxHeapBytes, HistoryLimits.DEFAULT, (done, size) -> {}));
    }
  }

  @Test
  void S_16_heapLimitAppliesWithinASingleLargeBatch() throws Exception {
    writeOneKey(1, 6);

    assertThatThrownBy(() -> open(7 * MIB)).hasMessageContaining("the Java heap is too small");
  }

  @Test
  void S_16_offlineLoadNeedsHeapForTableButNotForCommittedLog() throws Exception {
    writeOneKey(6, 1);

    assertThat(load(7 * MIB).held().lastIndex()).isEqualTo(6);
    assertThatThrownBy(() -> load(MIB)).hasMessageContaining("the Java heap is too small");
  }

  @Test
  void overwrittenValuesDoNotCountAgainstHeapLimitAtStartup() throws Exception {
    writeOneKey(3, 1);

    assertThat(open(3 * MIB).store().size()).isEqualTo(1);
  }

  @Test
  void offlineLoadAppliesUncommittedEntriesWithinSameHeapLimitAsStartup() throws Exception {
    writeFourKeys(0);

    assertThat(open(9 * MIB).entries()).hasSize(4);
    assertThat(load(9 * MIB).held().table().size()).isEqualTo(4);
  }
}
