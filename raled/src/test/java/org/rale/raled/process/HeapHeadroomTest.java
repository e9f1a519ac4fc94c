package org.rale.raled.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class HeapHeadroomTest {
  private static final String MIN_FREE = "MinHeapFreeRatio";
  private static final String MAX_FREE = "MaxHeapFreeRatio";

  private static final FreeHeap IDLE = new FreeHeap("5", "10");
  private static final FreeHeap BUSY = new FreeHeap("40", "60");

  private record FreeHeap(String minPercent, String maxPercent) {}

  private final HotSpotDiagnosticMXBean java =
      ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
  private final FreeHeap before = current();

  @AfterEach
  void restore() {
    set(before);
  }

  @Test
  void headroomGrowsAfterFiveQuickCollectionsAndShrinksWhenIdle() {
    set(IDLE);

    List<FreeHeap> seen = afterCollections(100, 100, 100, 100, 100, 9_000, 11_000);

    assertThat(seen).containsExactly(IDLE, IDLE, IDLE, IDLE, BUSY, BUSY, IDLE);
  }

  @Test
  void burstyLoadCountsAsBusy() {
    set(IDLE);

    assertThat(afterCollections(700, 700, 3_100, 700, 3_100)).endsWith(BUSY);
  }

  @Test
  void periodicIdleCollectionsDoNotCountAsBusy() {
    set(IDLE);

    assertThat(afterCollections(15_000, 50, 15_000, 50, 15_000, 50, 15_000, 50)).containsOnly(IDLE);
  }

  @Test
  void higherUserConfiguredFreeHeapRatiosAreNotLowered() {
    FreeHeap generous = new FreeHeap("70", "90");
    set(generous);

    assertThat(afterCollections(100, 100, 100, 100, 100, 11_000)).containsOnly(generous);
  }

  /** Lets each pause end with a collection, and returns the settings after each. */
  private List<FreeHeap> afterCollections(long... pausesMs) {
    List<FreeHeap> seen = new ArrayList<>();
    HeapHeadroom.Collector collector =
        new HeapHeadroom.Collector() {
          private long waitedMs;
          private boolean collected;

          @Override
          public boolean awaitCollection(long timeoutMs) throws InterruptedException {
            if (collected) {
              seen.add(current());
              waitedMs = 0;
            }
            if (seen.size() == pausesMs.length) {
              throw new InterruptedException();
            }
            waitedMs += timeoutMs;
            collected = waitedMs >= pausesMs[seen.size()];
            return collected;
          }
        };
    assertThatThrownBy(() -> HeapHeadroom.follow(collector))
        .isInstanceOf(InterruptedException.class);
    return seen;
  }

  private FreeHeap current() {
    return new FreeHeap(
        java.getVMOption(MIN_FREE).getValue(), java.getVMOption(MAX_FREE).getValue());
  }

  private void set(FreeHeap free) {
    java.setVMOption(MIN_FREE, "0");
    java.setVMOption(MAX_FREE, free.maxPercent());
    java.setVMOption(MIN_FREE, free.minPercent());
  }
}
