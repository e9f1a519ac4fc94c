package org.rale.raled.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.rale.raled.etcd.proto.CompactionRequest;
import org.rale.raled.etcd.proto.Compare;
import org.rale.raled.etcd.proto.DeleteRangeRequest;
import org.rale.raled.etcd.proto.HashKVRequest;
import org.rale.raled.etcd.proto.LeaseGrantRequest;
import org.rale.raled.etcd.proto.LeaseGrantResponse;
import org.rale.raled.etcd.proto.LeaseGrpc;
import org.rale.raled.etcd.proto.LeaseRevokeRequest;
import org.rale.raled.etcd.proto.MaintenanceGrpc;
import org.rale.raled.etcd.proto.PutRequest;
import org.rale.raled.etcd.proto.RangeRequest;
import org.rale.raled.etcd.proto.RequestOp;
import org.rale.raled.etcd.proto.TxnRequest;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/** The revision in headers rises only when a key changes, and never falls. */
@Timeout(60)
class RevisionsTest extends LiveNodeFixture {
  private long revision() {
    return kv.range(RangeRequest.newBuilder().setKey(text("k")).build()).getHeader().getRevision();
  }

  private static DeleteRangeRequest delete(String key) {
    return DeleteRangeRequest.newBuilder().setKey(text(key)).build();
  }

  private LeaseGrantResponse grant() {
    return LeaseGrpc.newBlockingStub(node.channel)
        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build());
  }

  @Test
  void callsThatChangeNoKeyKeepTheRevision() throws Exception {
    long revision = put("k", "v");
    TxnRequest create =
        TxnRequest.newBuilder()
            .addCompare(Compare.newBuilder().setKey(text("k")).setVersion(0))
            .addSuccess(
                RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(text("k"))))
            .build();
    LeaseGrantResponse lease = grant();
    node.command("DELETE none");

    assertThat(
            List.of(
                lease.getHeader(),
                kv.txn(create).getHeader(),
                kv.deleteRange(delete("none")).getHeader(),
                LeaseGrpc.newBlockingStub(node.channel)
                    .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease.getID()).build())
                    .getHeader(),
                kv.compact(CompactionRequest.newBuilder().setRevision(revision).build())
                    .getHeader(),
                MaintenanceGrpc.newBlockingStub(node.channel)
                    .hashKV(HashKVRequest.newBuilder().setRevision(revision).build())
                    .getHeader()))
        .allSatisfy(header -> assertThat(header.getRevision()).isEqualTo(revision));
    assertThat(revision()).isEqualTo(revision);
    assertThat(kv.deleteRange(delete("k")).getHeader().getRevision())
        .isGreaterThan(revision)
        .isEqualTo(revision());
  }

  @Test
  void firstLeaseGrantAfterATextProtocolPutKeepsTheRevision() throws Exception {
    node.command("PUT k v");
    long revision = revision();
    grant();
    assertThat(revision()).isEqualTo(revision);
  }

  @Test
  void logIndexAboveTheRevisionIsAFutureRevision() {
    long next = put("k", "v") + 1;
    grant();
    assertThatThrownBy(
            () -> kv.range(RangeRequest.newBuilder().setKey(text("k")).setRevision(next).build()))
        .hasMessageContaining("future revision");
    assertThatThrownBy(() -> kv.compact(CompactionRequest.newBuilder().setRevision(next).build()))
        .hasMessageContaining("future revision");
  }

  /** The scripted node has applied index 17, and the leader has answered for index 20. */
  @Test
  void laggingNodeTimesOutRatherThanGuessTheRevisionOfANoOp() throws Exception {
    try (ScriptedServer behind =
        new ScriptedServer((request, ms, reply) ->
            reply.accept(
                request instanceof Request.Change
                    ? new Response.Deleted(0, 20)
                    : Failed.of(ErrorCode.OVERLOADED, "busy")))) {
      assertThat(behind.post("/v3/kv/deleterange", "{\"key\":\"aw==\"}"))
          .contains("request timed out");
    }
  }
}
