package org.rale.raled.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.raled.etcd.proto.CompactionRequest;
import org.rale.raled.etcd.proto.Compare;
import org.rale.raled.etcd.proto.Compare.CompareResult;
import org.rale.raled.etcd.proto.Compare.CompareTarget;
import org.rale.raled.etcd.proto.DeleteRangeRequest;
import org.rale.raled.etcd.proto.KVGrpc;
import org.rale.raled.etcd.proto.KeyValue;
import org.rale.raled.etcd.proto.LeaseGrantRequest;
import org.rale.raled.etcd.proto.LeaseGrpc;
import org.rale.raled.etcd.proto.PutRequest;
import org.rale.raled.etcd.proto.PutResponse;
import org.rale.raled.etcd.proto.RangeRequest;
import org.rale.raled.etcd.proto.RangeRequest.SortOrder;
import org.rale.raled.etcd.proto.RangeRequest.SortTarget;
import org.rale.raled.etcd.proto.RangeResponse;
import org.rale.raled.etcd.proto.RequestOp;
import org.rale.raled.etcd.proto.TxnRequest;
import org.rale.raled.etcd.proto.TxnResponse;

class KvServiceTest {
  @TempDir Path directory;
  private LiveNode node;
  private KVGrpc.KVBlockingStub kv;

  @BeforeEach
  void start() throws Exception {
    node = new LiveNode(directory);
    kv = KVGrpc.newBlockingStub(node.channel);
  }

  @AfterEach
  void stop() throws Exception {
    node.close();
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static PutRequest.Builder put(String key, String value) {
    return PutRequest.newBuilder().setKey(text(key)).setValue(text(value));
  }

  /** All keys that start with "k". */
  private static RangeRequest.Builder range() {
    return RangeRequest.newBuilder().setKey(text("k")).setRangeEnd(text("l"));
  }

  private static List<String> keys(RangeResponse response) {
    return response.getKvsList().stream().map(each -> each.getKey().toStringUtf8()).toList();
  }

  private static void isRefused(
      org.assertj.core.api.ThrowableAssert.ThrowingCallable call, String text) {
    assertThatThrownBy(call).isInstanceOf(StatusRuntimeException.class).hasMessageContaining(text);
  }

  @Test
  void theHeaderOfAPutHasTheRevisionOfTheKey() {
    long revision = kv.put(put("k", "v").build()).getHeader().getRevision();
    KeyValue now = kv.range(range().build()).getKvs(0);
    assertThat(now.getModRevision()).isEqualTo(revision).isEqualTo(now.getCreateRevision());
    assertThat(now.getVersion()).isEqualTo(1);
  }

  @Test
  void etcdApiAndTextProtocolShareOneKeyspace() throws Exception {
    kv.put(put("k", "v").build());
    assertThat(node.command("GET k")).isEqualTo("OK: v");
    node.command("PUT k w");
    assertThat(kv.range(range().build()).getKvs(0).getValue()).isEqualTo(text("w"));
  }

  @Test
  void putHonorsPrevKvIgnoreLeaseAndIgnoreValue() {
    long lease =
        LeaseGrpc.newBlockingStub(node.channel)
            .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).build())
            .getID();
    kv.put(put("k", "v").setLease(lease).build());
    PutResponse again = kv.put(put("k", "w").setIgnoreLease(true).setPrevKv(true).build());
    assertThat(again.getPrevKv().getValue()).isEqualTo(text("v"));
    assertThat(again.getPrevKv().getLease()).isEqualTo(lease);
    kv.put(PutRequest.newBuilder().setKey(text("k")).setIgnoreValue(true).build());
    KeyValue now = kv.range(range().build()).getKvs(0);
    assertThat(now.getValue()).isEqualTo(text("w"));
    assertThat(now.getLease()).isZero();
    assertThat(now.getVersion()).isEqualTo(3);
    isRefused(
        () -> kv.put(PutRequest.newBuilder().setKey(text("none")).setIgnoreValue(true).build()),
        "etcdserver: key not found");
  }

  @Test
  void rangeSupportsSortingFilteringAndLimit() {
    kv.put(put("k3", "a").build());
    kv.put(put("k1", "c").build());
    long third = kv.put(put("k2", "b").build()).getHeader().getRevision();
    kv.put(put("m", "").build());
    RangeResponse first = kv.range(range().setLimit(2).build());
    assertThat(keys(first)).containsExactly("k1", "k2");
    assertThat(first.getCount()).isEqualTo(3);
    assertThat(first.getMore()).isTrue();
    assertThat(keys(kv.range(range().setSortOrder(SortOrder.DESCEND).setLimit(1).build())))
        .containsExactly("k3");
    assertThat(keys(kv.range(range().setSortTarget(SortTarget.CREATE).build())))
        .containsExactly("k3", "k1", "k2");
    assertThat(keys(kv.range(range().setSortTarget(SortTarget.VALUE).build())))
        .containsExactly("k3", "k2", "k1");
    assertThat(keys(kv.range(range().setMaxCreateRevision(third - 1).build())))
        .containsExactly("k1", "k3");
    RangeResponse counted = kv.range(range().setCountOnly(true).build());
    assertThat(counted.getCount()).isEqualTo(3);
    assertThat(counted.getKvsList()).isEmpty();
    assertThat(kv.range(range().setKeysOnly(true).build()).getKvs(0).getValue().isEmpty()).isTrue();
    ByteString zero = ByteString.copyFrom(new byte[1]);
    assertThat(keys(kv.range(RangeRequest.newBuilder().setKey(zero).setRangeEnd(zero).build())))
        .containsExactly("k1", "k2", "k3", "m");
  }

  @Test
  void anOlderRevisionIsReadUntilItIsCompacted() {
    long first = kv.put(put("k", "old").build()).getHeader().getRevision();
    long second = kv.put(put("k", "new").build()).getHeader().getRevision();
    kv.put(put("k2", "").build());
    RangeResponse then = kv.range(range().setRevision(first).build());
    assertThat(keys(then)).containsExactly("k");
    assertThat(then.getKvs(0).getValue()).isEqualTo(text("old"));
    isRefused(() -> kv.range(range().setRevision(1_000).build()), "is a future revision");
    kv.compact(CompactionRequest.newBuilder().setRevision(second).build());
    assertThat(kv.range(range().setRevision(second).build()).getCount()).isEqualTo(1);
    isRefused(() -> kv.range(range().setRevision(first).build()), "has been compacted");
    isRefused(
        () -> kv.compact(CompactionRequest.newBuilder().setRevision(second).build()),
        "has been compacted");
    isRefused(
        () -> kv.compact(CompactionRequest.newBuilder().setRevision(1_000).build()),
        "is a future revision");
  }

  @Test
  void transactionComparesPriorStateAndReadsItsOwnWrites() {
    kv.put(put("k", "v").build());
    Compare absent =
        Compare.newBuilder()
            .setKey(text("k2"))
            .setTarget(CompareTarget.CREATE)
            .setCreateRevision(0)
            .build();
    TxnRequest inner =
        TxnRequest.newBuilder()
            .addCompare(absent)
            .addSuccess(RequestOp.newBuilder().setRequestRange(range()))
            .build();
    TxnResponse done =
        kv.txn(
            TxnRequest.newBuilder()
                .addCompare(absent)
                .addSuccess(RequestOp.newBuilder().setRequestPut(put("k2", "w")))
                .addSuccess(RequestOp.newBuilder().setRequestTxn(inner))
                .addSuccess(
                    RequestOp.newBuilder()
                        .setRequestDeleteRange(
                            DeleteRangeRequest.newBuilder().setKey(text("k")).setPrevKv(true)))
                .build());
    assertThat(done.getSucceeded()).isTrue();
    long revision = done.getHeader().getRevision();
    assertThat(done.getResponses(0).getResponsePut().getHeader().getRevision()).isEqualTo(revision);
    assertThat(done.getResponses(1).getResponseTxn().getSucceeded()).isTrue();
    assertThat(keys(done.getResponses(1).getResponseTxn().getResponses(0).getResponseRange()))
        .containsExactly("k", "k2");
    assertThat(done.getResponses(2).getResponseDeleteRange().getPrevKvs(0).getValue())
        .isEqualTo(text("v"));
    assertThat(kv.range(range().build()).getKvs(0).getModRevision()).isEqualTo(revision);
  }

  @Test
  void valueComparisonOnMissingKeyAlwaysFails() {
    for (CompareResult result : EnumSet.complementOf(EnumSet.of(CompareResult.UNRECOGNIZED))) {
      Compare value =
          Compare.newBuilder()
              .setKey(text("k"))
              .setTarget(CompareTarget.VALUE)
              .setResult(result)
              .setValue(text("v"))
              .build();
      assertThat(kv.txn(TxnRequest.newBuilder().addCompare(value).build()).getSucceeded())
          .isFalse();
    }
  }

  @Test
  void transactionWithDuplicateKeyOrUnknownLeaseIsRefusedAndChangesNothing() {
    RequestOp one = RequestOp.newBuilder().setRequestPut(put("k", "v")).build();
    isRefused(
        () -> kv.txn(TxnRequest.newBuilder().addSuccess(one).addSuccess(one).build()),
        "duplicate key given in txn request");
    RequestOp unknownLease =
        RequestOp.newBuilder().setRequestPut(put("k2", "v").setLease(999)).build();
    isRefused(
        () -> kv.txn(TxnRequest.newBuilder().addSuccess(one).addSuccess(unknownLease).build()),
        "requested lease not found");
    isRefused(() -> kv.put(put("", "v").build()), "key is not provided");
    assertThat(kv.range(range().build()).getCount()).isZero();
    assertThat(
            kv.txn(TxnRequest.newBuilder().addSuccess(one).addFailure(unknownLease).build())
                .getSucceeded())
        .isTrue();
  }

  @Test
  void S_17_jsonRequestWithTooManyValuesIsRefusedAsTooLarge() throws Exception {
    assertThat(
            node.server.post(
                "/v3/kv/range", "{\"key\":\"aw==\",\"x\":[" + "{},".repeat(30_000) + "{}]}"))
        .startsWith("400 ")
        .contains("request is too large");
  }
}
