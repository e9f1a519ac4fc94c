package org.rale.dstore;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;

final class HeapCostTest {
  private static final int MIB = 1 << 20;

  private final DStore store = new DStore();

  private void apply(StoreCommand command) throws MalformedException {
    store.apply(store.appliedIndex() + 1, StoreCodec.encode(command));
  }

  private void put(String key, int bytes, long lease) throws MalformedException {
    apply(new StoreCommand.Put(Origin.NONE, Bytes.utf8(key), Bytes.wrap(new byte[bytes]), lease));
  }

  @Test
  void largeArrayCostIsRoundedUpToHeapRegions() {
    assertThat(HeapCost.ofArray(100)).isEqualTo(100);
    assertThat(HeapCost.ofArray(400_000)).isEqualTo(MIB / 2);
    assertThat(HeapCost.ofArray(MIB / 2)).isEqualTo(MIB);
    assertThat(HeapCost.ofArray(MIB)).isEqualTo(2 * MIB);
  }

  @Test
  void heapEstimateSurvivesSnapshotAndIsZeroOnceEmptied() throws Exception {
    apply(new StoreCommand.LeaseGrant(Origin.NONE, 5_000));
    put("a", 10, 1);
    put("b", MIB, 0);
    put("b", 20_000, 1);
    ImageReader loader = ImageReader.atOnce();
    for (var pieces = store.freeze().pieces(MIB); pieces.hasNext(); ) {
      loader.add(pieces.next());
    }
    assertThat(loader.finish().heapBytes()).isEqualTo(store.heapBytes()).isGreaterThan(20_000);
    apply(new StoreCommand.LeaseRevoke(Origin.NONE, 1));
    assertThat(store.heapBytes()).isZero();
  }

  @Test
  void tableGrowthEvictsOldHistoryUnderSharedMemoryLimit() throws Exception {
    store.past().limitHistory(new HistoryLimits(MIB, 1_000, 50_000));
    for (int i = 0; i < 30; i++) {
      put("busy", 1_000, 0);
    }
    assertThat(store.past().historyFloor()).isZero();
    put("large", 40_000, 0);
    assertThat(store.past().historyFloor()).isBetween(20L, 29L);
  }
}
