package org.rale.raled.limits;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Origin;
import org.rale.dstore.Step;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnOp;
import org.rale.request.Request;

/** What a connection may have under way beside others. */
final class FairShareTest {
  private long nanos;
  private final FairShare window = new FairShare(32 << 20, () -> nanos);

  /** A connection that asks as much as it may. */
  private static final class Greedy {
    final FairShare.Part part;
    int underWay;

    Greedy(FairShare window) {
      part = window.new Part();
    }

    void asks(int most) {
      for (int i = 0; i < most && part.hasRoom(); i++) {
        part.begin(1);
        underWay++;
      }
    }

    void hears(int answers) {
      for (int i = 0; i < answers && underWay > 0; i++) {
        part.end(1);
        underWay--;
      }
      part.endBatch();
    }
  }

  private List<Greedy> greedy(int count) {
    List<Greedy> all = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      all.add(new Greedy(window));
    }
    return all;
  }

  /** Answers come in turn, and make room for more. */
  private static void goOn(List<Greedy> all, int rounds) {
    for (int round = 0; round < rounds; round++) {
      for (Greedy each : all) {
        each.hears(5);
        each.asks(Integer.MAX_VALUE);
      }
    }
  }

  @Test
  void oneAloneHasHalf() {
    Greedy only = new Greedy(window);
    only.asks(Integer.MAX_VALUE);
    assertThat(only.underWay).isEqualTo(FairShare.SIZE / 2);
  }

  @Test
  void S_16_thoseThatFloodComeToHaveEqualPartsAndOnePartStaysFree() {
    for (int count : new int[] {1, 2, 4, 9}) {
      List<Greedy> all = greedy(count);
      all.forEach(each -> each.asks(Integer.MAX_VALUE));
      goOn(all, 1_000);
      int part = FairShare.SIZE / (count + 1);
      assertThat(all).allSatisfy(each -> assertThat(each.underWay).isBetween(part - 5, part + 5));
      Greedy light = new Greedy(window);
      light.asks(16);
      assertThat(light.underWay).isEqualTo(16);
      light.hears(16);
      all.forEach(each -> each.hears(Integer.MAX_VALUE));
      nanos += FairShare.MEMORY_NANOS;
    }
  }

  @Test
  void thoseThatAskForLittleCostAFloodNoMoreThanTheyTake() {
    List<Greedy> light = greedy(100);
    light.forEach(each -> each.asks(1));
    Greedy flood = new Greedy(window);
    flood.asks(Integer.MAX_VALUE);
    assertThat(flood.underWay).isEqualTo((FairShare.SIZE - 100) / 2);
  }

  @Test
  void S_16_aFloodGetsSmallBatchesOnlyWhileALightConnectionIsActive() {
    Greedy flood = new Greedy(window);
    Greedy light = new Greedy(window);
    flood.asks(1);
    flood.hears(1);
    flood.asks(Integer.MAX_VALUE);
    assertThat(flood.underWay).as("its own first request").isEqualTo(FairShare.SIZE / 2);

    light.asks(1);
    light.hears(1);
    goOn(List.of(flood), 100);
    assertThat(flood.underWay).isEqualTo(FairShare.LIGHT);

    flood.asks(1);
    nanos += FairShare.MEMORY_NANOS / 2;
    goOn(List.of(flood), 1);
    nanos += FairShare.MEMORY_NANOS / 2;
    flood.hears(1);
    flood.asks(Integer.MAX_VALUE);
    assertThat(flood.underWay).isEqualTo(FairShare.SIZE / 2);
  }

  @Test
  void oneIsUnderWayAlways() {
    List<Greedy> all = greedy(2 * FairShare.SIZE);
    all.forEach(each -> each.asks(3));
    assertThat(all).allSatisfy(each -> assertThat(each.underWay).isPositive());
    Greedy late = new Greedy(window);
    late.asks(3);
    assertThat(late.underWay).isEqualTo(1);
  }

  @Test
  void longRequestsAndRangesWeighMoreAndWatchesNothing() {
    Bytes key = Bytes.utf8("a");
    Request put =
        new Request.Change(
            new StoreCommand.Put(Origin.NONE, key, Bytes.wrap(new byte[1 << 20]), 0));
    assertThat(window.weight(new Request.Get(key, false))).isEqualTo(1);
    assertThat(window.weight(put)).isEqualTo(65);
    assertThat(window.weight(read(KeyRange.of(key)))).isEqualTo(1);
    assertThat(window.weight(read(KeyRange.startingWith(key)))).isEqualTo(16);
    Request txn =
        new Request.Change(
            new StoreCommand.Txn(Origin.NONE, List.of(), List.of(new TxnOp.Get(key)), List.of()));
    assertThat(window.weight(txn)).as("its reply may have 1.5 MiB").isEqualTo(49);
    assertThat(window.weight(new Request.WatchLeader(1, 1))).isZero();
  }

  private static Request read(KeyRange range) {
    return new Request.Read(new Step.Branch(List.of(new Step.Read(range, 10, 0))), false);
  }
}
