package org.rale.dstore;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;
import org.rale.request.Response;
import org.rale.wire.LinkCodec;
import org.rale.wire.PeerMessage;

/**
 * The limits of nested transactions, and what a retry is told. {@link DStoreModelTest} has the
 * rest.
 */
final class NestedTransactionsTest {
  private static final KeyRange ALL = KeyRange.startingWith(Bytes.utf8("k"));
  private static final Step PUT =
      new Step.Put(Bytes.utf8("z"), 0, Bytes.EMPTY, /* previous= */ false);

  private final DStore store = new DStore();
  private long index;

  private void fill(int keys) throws Exception {
    for (int i = 0; i < keys; i++) {
      apply(new StoreCommand.Put(Origin.NONE, Bytes.utf8("k" + i), Bytes.EMPTY));
    }
  }

  private Outcome apply(StoreCommand command) throws Exception {
    return store.apply(++index, StoreCodec.encode(command));
  }

  private Outcome apply(List<Step> steps) throws Exception {
    return apply(new StoreCommand.NestedTxn(Origin.NONE, new Step.Branch(steps)));
  }

  private static List<Step> withPut(List<Step> steps) {
    List<Step> all = new ArrayList<>(steps);
    all.add(PUT);
    return all;
  }

  @Test
  void S_16_transactionThatScansTooManyRowsIsRejected() throws Exception {
    fill(1_000);
    Step read = new Step.Read(ALL, StoreLimits.MAX_READ_ROWS, 0);
    assertThat(apply(withPut(Collections.nCopies(100, read))))
        .isInstanceOf(Outcome.NestedTxn.class);
    assertThat(apply(withPut(Collections.nCopies(101, read)))).isEqualTo(Outcome.Refused.TOO_LARGE);
    RangeCompare compare =
        RangeCompare.number(ALL, RangeCompare.Target.VERSION, Compare.Relation.GREATER, 0);
    Step conditions = new Step.Branch(Collections.nCopies(100, compare), List.of(), List.of());
    assertThat(apply(withPut(List.of(read, conditions)))).isEqualTo(Outcome.Refused.TOO_LARGE);
    assertThat(store.get(Bytes.utf8("z")).version()).isEqualTo(1);
  }

  @Test
  void S_16_transactionWhoseDeletesTogetherExceedKeyLimitIsRejected() throws Exception {
    fill(FormatLimits.FORMER.txnDeletes() + 1);
    Step half = new Step.Delete(KeyRange.startingWith(Bytes.utf8("k1")), /* previous= */ false);
    Step all = new Step.Delete(ALL, /* previous= */ false);
    assertThat(apply(List.of(half, all))).isEqualTo(Outcome.Refused.TOO_LARGE);
    assertThat(store.size()).isEqualTo(FormatLimits.FORMER.txnDeletes() + 1);
    assertThat(apply(List.of(half))).isInstanceOf(Outcome.NestedTxn.class);
    assertThat(apply(List.of(all))).isInstanceOf(Outcome.NestedTxn.class);
    assertThat(store.size()).isZero();
  }

  @Test
  void S_16_veryLargeTransactionResultFitsIntoOnePeerMessage() throws Exception {
    fill(StoreLimits.MAX_READ_ROWS);
    Bytes value = Bytes.wrap(new byte[1 << 20]);
    for (int i = 0; i < 3; i++) {
      apply(new StoreCommand.Put(Origin.NONE, Bytes.utf8("k-" + i), value));
    }
    Outcome done = apply(withPut(List.of(new Step.Read(ALL, 95_000, 0))));
    assertThat(done).isInstanceOf(Outcome.NestedTxn.class);
    Outcome.NestedTxn txn = (Outcome.NestedTxn) done;
    PeerMessage reply =
        new PeerMessage.ForwardReply(1, new Response.NestedTxn(txn.revision(), txn.result()));
    ByteWriter out = new ByteWriter();
    LinkCodec.encode(reply, out);
    assertThat(out.size()).isGreaterThan(3 << 20);
    assertThat(LinkCodec.decode(out.array(), 0, out.size())).isEqualTo(reply);
  }

  @Test
  void S_15_retryReturnsOriginalResultUnlessTooManyWritesFollowed() throws Exception {
    fill(10);
    Origin origin = new Origin(1, 1, 1, 0, /* retry= */ false, 0);
    Step.Branch steps =
        new Step.Branch(
            List.of(
                new Step.Delete(ALL, /* previous= */ true),
                new Step.Put(Bytes.utf8("z"), 0, Bytes.EMPTY, /* previous= */ true),
                new Step.Read(KeyRange.ALL, 5, 0)));
    StoreCommand.NestedTxn txn = new StoreCommand.NestedTxn(origin, steps);
    Outcome first = apply(txn);
    fill(100);
    Outcome.Applied again = (Outcome.Applied) apply(txn.withOrigin(origin.asRetry()));
    assertThat(store.recall(txn, again)).isEqualTo(first);
    fill(StoreLimits.MAX_UNDONE);
    assertThat(store.recall(txn, again)).isEqualTo(again);
  }
}
