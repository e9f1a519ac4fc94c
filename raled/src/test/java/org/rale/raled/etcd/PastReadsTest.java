package org.rale.raled.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.rale.bytes.Bytes;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.raled.etcd.proto.CompactionRequest;
import org.rale.raled.etcd.proto.Compare;
import org.rale.raled.etcd.proto.PutRequest;
import org.rale.raled.etcd.proto.RangeRequest;
import org.rale.raled.etcd.proto.RequestOp;
import org.rale.raled.etcd.proto.TxnRequest;
import org.rale.raled.etcd.proto.TxnResponse;
import org.rale.request.Request;

/** Transactions that read older revisions. */
@Timeout(60)
class PastReadsTest extends LiveNodeFixture {
  private static final long FUTURE = 1_000_000;

  private static RequestOp read(String key, long revision) {
    return RequestOp.newBuilder()
        .setRequestRange(RangeRequest.newBuilder().setKey(text(key)).setRevision(revision))
        .build();
  }

  private static RequestOp write(String key, String value) {
    return RequestOp.newBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(text(key)).setValue(text(value)))
        .build();
  }

  private static TxnRequest.Builder ifAbsent(String key) {
    return TxnRequest.newBuilder().addCompare(Compare.newBuilder().setKey(text(key)).setVersion(0));
  }

  private static String value(TxnResponse txn, int step) {
    return txn.getResponses(step).getResponseRange().getKvs(0).getValue().toStringUtf8();
  }

  @Test
  void S_15_transactionWithOversizedHistoricalReadsChangesNothing() {
    long revision = put("long", "v".repeat(3 << 19));
    TxnRequest.Builder inner = TxnRequest.newBuilder();
    for (int i = 0; i < 128; i++) {
      inner.addSuccess(read("long", revision));
    }
    TxnRequest.Builder txn = TxnRequest.newBuilder().addSuccess(write("k", "v"));
    // More than 1 GiB, which is beyond the limit of any heap.
    for (int i = 0; i < 6; i++) {
      txn.addSuccess(RequestOp.newBuilder().setRequestTxn(inner));
    }
    assertThatThrownBy(() -> kv.txn(txn.build())).hasMessageContaining("request is too large");
    assertThat(kv.range(read("k", 0).getRequestRange()).getCount()).isZero();
  }

  @Test
  void transactionMixesHistoricalReadsWithWrites() {
    long first = put("k", "first");
    long second = put("k", "second");
    TxnRequest inner =
        ifAbsent("k")
            .addSuccess(read("k", FUTURE))
            .addFailure(write("other", ""))
            .addFailure(read("k", second))
            .build();

    TxnResponse done =
        kv.txn(
            TxnRequest.newBuilder()
                .addSuccess(write("k", "third"))
                .addSuccess(read("k", first))
                .addSuccess(RequestOp.newBuilder().setRequestTxn(inner))
                .addSuccess(read("k", 0))
                .build());

    assertThat(value(done, 1)).isEqualTo("first");
    assertThat(value(done.getResponses(2).getResponseTxn(), 1)).isEqualTo("second");
    assertThat(value(done, 3)).isEqualTo("third");
    assertThat(done.getResponses(3).getResponseRange().getKvs(0).getModRevision())
        .isEqualTo(done.getHeader().getRevision());
  }

  @Test
  void unreadableRevisionFailsOnlyInTheExecutedBranch() throws Exception {
    long compacted = put("k", "first");
    kv.compact(CompactionRequest.newBuilder().setRevision(put("k", "second")).build());
    for (long revision : new long[] {compacted, FUTURE}) {
      assertThat(kv.txn(ifAbsent("none").addFailure(read("k", revision)).build()).getSucceeded())
          .isTrue();
      assertThat(
              kv.txn(
                      ifAbsent("none")
                          .addSuccess(write("a", ""))
                          .addFailure(read("k", revision))
                          .build())
                  .getSucceeded())
          .isTrue();
      assertThatThrownBy(() ->
              kv.txn(
                  ifAbsent("none")
                      .addSuccess(write("k", "third"))
                      .addSuccess(read("k", revision))
                      .build()))
          .hasMessageContaining(revision == FUTURE ? "future revision" : "has been compacted");
    }
    assertThat(node.command("GET k")).isEqualTo("OK: second");
  }

  /** Creates the key "flag" between the two parts of the next transaction. */
  private void raceWithFlag() {
    node.divert(
        Request.Change.class::isInstance,
        (request, ms, reply) -> {
          node.divertNothing();
          node.carryOut(
              new Request.Change(
                  new StoreCommand.Put(Origin.NONE, Bytes.utf8("flag"), Bytes.EMPTY)));
          reply.accept(node.carryOut(request));
        });
  }

  @Test
  void concurrentChangeOfConditionRunsTheOtherBranchsHistoricalReads() throws Exception {
    long first = put("k", "first");
    long second = put("k", "second");
    raceWithFlag();

    TxnResponse done =
        kv.txn(
            ifAbsent("flag")
                .addSuccess(read("k", first))
                .addFailure(read("k", second))
                .addFailure(write("k", "third"))
                .build());

    assertThat(done.getSucceeded()).isFalse();
    assertThat(value(done, 0)).isEqualTo("second");
    assertThat(kv.range(read("k", 0).getRequestRange()).getKvs(0).getVersion()).isEqualTo(3);
  }

  @Test
  void concurrentChangeOfConditionMaySelectBranchWithoutHistoricalReads() throws Exception {
    long first = put("k", "first");
    raceWithFlag();

    TxnResponse done =
        kv.txn(
            ifAbsent("flag")
                .addSuccess(read("k", first))
                .addFailure(write("k", "second"))
                .addFailure(read("k", 0))
                .build());

    assertThat(value(done, 1)).isEqualTo("second");
  }

  @Test
  void concurrentSwitchToBranchWithFutureRevisionChangesNothing() throws Exception {
    put("k", "first");
    raceWithFlag();

    assertThatThrownBy(() ->
            kv.txn(
                ifAbsent("flag")
                    .addFailure(write("k", "second"))
                    .addFailure(read("k", FUTURE))
                    .build()))
        .hasMessageContaining("future revision");
    assertThat(node.command("GET k")).isEqualTo("OK: first");
  }
}
