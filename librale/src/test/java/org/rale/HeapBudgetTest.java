package org.rale;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HeapBudgetTest {
  @Test
  void moreRequestsMayWaitInALargerHeap() {
    assertThat(new HeapBudget(64L << 20).waitingRequests()).isEqualTo(1_024);
    assertThat(new HeapBudget(750L << 20).waitingRequests()).isEqualTo(4_096);
    assertThat(new HeapBudget(64L << 30).waitingRequests()).isEqualTo(4_096);
  }

  private static final long MIB = 1L << 20;

  @Test
  void budgetSharesSumToHeapSize() {
    for (long heap = 64 * MIB; heap < 1L << 38; heap += heap / 50) {
      HeapBudget budget = new HeapBudget(heap);
      long sum =
          HeapBudget.RUNTIME_BYTES
              + budget.clientBufferBytes()
              + budget.queuesPartBytes()
              + budget.historyBytes()
              + budget.collectorBytes()
              + 2 * budget.tableBytes();
      assertThat(sum).as("a heap of %d bytes", heap).isBetween(heap - 1, heap);
    }
  }

  @Test
  void heapCeilingFitsTwoFullTablesAndStaysWithinTheStartupLimit() {
    for (long heap = 16 * MIB; heap < 1L << 38; heap += heap / 50) {
      HeapBudget budget = new HeapBudget(heap);
      assertThat(budget.heapLimits().ceilingBytes())
          .isBetween(2 * budget.tableBytes(), budget.openingBytes());
    }
  }

  @Test
  void clientBuffersGetAnEighthOfTheHeapUpTo256MiB() {
    assertThat(new HeapBudget(64 * MIB).clientBufferBytes()).isEqualTo(8 * MIB);
    assertThat(new HeapBudget(8_192 * MIB).clientBufferBytes()).isEqualTo(256 * MIB);
  }

  @Test
  void tableBudgetExceedsFixedMinimumsForSmallAndLargeHeaps() {
    assertThat(new HeapBudget(64 * MIB).tableBytes()).isGreaterThan(8 * MIB + MIB / 4);
    assertThat(new HeapBudget(128 * MIB).tableBytes()).isGreaterThan(30 * MIB + MIB / 4);
    assertThat(new HeapBudget(4_096 * MIB).tableBytes()).isGreaterThan(1_400 * MIB);
  }

  @Test
  void clientBuffersKeepFullSizeAtTwiceTableBudgetAndAreMinimalAtStartupLimit() {
    HeapBudget budget = new HeapBudget(64 * MIB);
    assertThat(budget.clientBytesBeside(2 * budget.tableBytes())).isEqualTo(8 * MIB);
    assertThat(budget.clientBytesBeside(budget.openingBytes()))
        .isEqualTo(HeapBudget.MIN_CLIENT_BYTES);
  }

  @Test
  void startupDataLimitIsNoLowerThanInEarlierReleases() {
    assertThat(new HeapBudget(64 * MIB).openingBytes()).isGreaterThanOrEqualTo(49 * MIB);
    assertThat(new HeapBudget(1_024 * MIB).openingBytes()).isGreaterThanOrEqualTo(966 * MIB);
  }
}
