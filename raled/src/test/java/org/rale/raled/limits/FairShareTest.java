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

/** How the requests in flight are shared among connections. */
final class FairShareTest {
  private long nanos;
  private final FairShare share = new FairShare(32 << 20, () -> nanos);

  /** A connection that sends as many requests as it is allowed. */
  private static final class Client {
    final FairShare.Part part;
    int inFlight;

    Client(FairShare share) {
      part = share.new Part();
    }

    void send(int most) {
      for (int i = 0; i < most && part.hasRoom(); i++) {
        part.begin(1);
        inFlight++;
      }
    }

    void receive(int answers) {
      for (int i = 0; i < answers && inFlight > 0; i++) {
        part.end(1);
        inFlight--;
      }
      part.endBatch();
    }
  }

  private List<Client> clients(int count) {
    List<Client> all = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      all.add(new Client(share));
    }
    return all;
  }

  /** Answers the requests in turn, which makes room for more. */
  private static void run(List<Client> all, int rounds) {
    for (int round = 0; round < rounds; round++) {
      for (Client each : all) {
        each.receive(5);
        each.send(Integer.MAX_VALUE);
      }
    }
  }

  @Test
  void singleConnectionGetsHalfOfTheCapacity() {
    Client only = new Client(share);
    only.send(Integer.MAX_VALUE);
    assertThat(only.inFlight).isEqualTo(FairShare.SIZE / 2);
  }

  @Test
  void S_16_floodingConnectionsConvergeToEqualSharesAndOneShareStaysFree() {
    for (int count : new int[] {1, 2, 4, 9}) {
      List<Client> all = clients(count);
      all.forEach(each -> each.send(Integer.MAX_VALUE));
      run(all, 1_000);
      int part = FairShare.SIZE / (count + 1);
      assertThat(all).allSatisfy(each -> assertThat(each.inFlight).isBetween(part - 5, part + 5));
      Client light = new Client(share);
      light.send(16);
      assertThat(light.inFlight).isEqualTo(16);
      light.receive(16);
      all.forEach(each -> each.receive(Integer.MAX_VALUE));
      nanos += FairShare.MEMORY_NANOS;
    }
  }

  @Test
  void lightConnectionsReserveOnlyWhatTheyUse() {
    List<Client> light = clients(100);
    light.forEach(each -> each.send(1));
    Client flood = new Client(share);
    flood.send(Integer.MAX_VALUE);
    assertThat(flood.inFlight).isEqualTo((FairShare.SIZE - 100) / 2);
  }

  @Test
  void S_16_aFloodGetsSmallBatchesOnlyWhileALightConnectionIsActive() {
    Client flood = new Client(share);
    Client light = new Client(share);
    flood.send(1);
    flood.receive(1);
    flood.send(Integer.MAX_VALUE);
    assertThat(flood.inFlight).as("its own first request").isEqualTo(FairShare.SIZE / 2);

    light.send(1);
    light.receive(1);
    run(List.of(flood), 100);
    assertThat(flood.inFlight).isEqualTo(FairShare.LIGHT);

    flood.send(1);
    nanos += FairShare.MEMORY_NANOS / 2;
    run(List.of(flood), 1);
    nanos += FairShare.MEMORY_NANOS / 2;
    flood.receive(1);
    flood.send(Integer.MAX_VALUE);
    assertThat(flood.inFlight).isEqualTo(FairShare.SIZE / 2);
  }

  @Test
  void S_16_floodsAreLimitedBesideALightConnectionAndRecoverWithoutIt() {
    List<Client> floods = clients(3);
    floods.forEach(each -> each.send(Integer.MAX_VALUE));
    Client light = new Client(share);
    for (int round = 0; round < 200; round++) {
      nanos += FairShare.MEMORY_NANOS / 10;
      light.receive(1);
      light.send(1);
      run(floods, 1);
    }
    assertThat(floods).allSatisfy(each -> assertThat(each.inFlight).isEqualTo(FairShare.LIGHT));

    for (int round = 0; round < 200; round++) {
      nanos += FairShare.MEMORY_NANOS / 10;
      run(floods, 1);
    }
    assertThat(floods).allSatisfy(each -> assertThat(each.inFlight).isBetween(123, 133));
  }

  @Test
  void S_16_formerlyHeavyConnectionKeepsSixteenRequestsInFlightDuringAFlood() {
    Client modest = new Client(share);
    modest.send(100);
    List<Client> floods = clients(4);
    floods.forEach(each -> each.send(Integer.MAX_VALUE));
    Client light = new Client(share);
    for (int round = 0; round < 200; round++) {
      nanos += FairShare.MEMORY_NANOS / 10;
      light.receive(1);
      light.send(1);
      run(floods, 1);
      modest.receive(Integer.MAX_VALUE);
      modest.send(16);
    }
    assertThat(modest.inFlight).isEqualTo(16);
  }

  @Test
  void everyConnectionMayBeginOneRequestEvenWhenCapacityIsExhausted() {
    List<Client> all = clients(2 * FairShare.SIZE);
    all.forEach(each -> each.send(3));
    assertThat(all).allSatisfy(each -> assertThat(each.inFlight).isPositive());
    Client late = new Client(share);
    late.send(3);
    assertThat(late.inFlight).isEqualTo(1);
  }

  @Test
  void largePutsRangeReadsAndTransactionsWeighMoreAndLeaderWatchesNothing() {
    Bytes key = Bytes.utf8("a");
    Request put =
        new Request.Change(
            new StoreCommand.Put(Origin.NONE, key, Bytes.wrap(new byte[1 << 20]), 0));
    assertThat(share.weight(new Request.Get(key, false))).isEqualTo(1);
    assertThat(share.weight(put)).isEqualTo(65);
    assertThat(share.weight(read(KeyRange.of(key)))).isEqualTo(1);
    assertThat(share.weight(read(KeyRange.startingWith(key)))).isEqualTo(16);
    Request txn =
        new Request.Change(
            new StoreCommand.Txn(Origin.NONE, List.of(), List.of(new TxnOp.Get(key)), List.of()));
    assertThat(share.weight(txn)).as("its reply may have 1.5 MiB").isEqualTo(49);
    assertThat(share.weight(new Request.WatchLeader(1, 1))).isZero();
  }

  private static Request read(KeyRange range) {
    return new Request.Read(new Step.Branch(List.of(new Step.Read(range, 10, 0))), false);
  }
}
