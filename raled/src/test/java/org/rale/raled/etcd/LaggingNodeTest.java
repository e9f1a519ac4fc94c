package org.rale.raled.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.rale.raled.etcd.proto.KVGrpc;
import org.rale.raled.etcd.proto.LeaseGrantRequest;
import org.rale.raled.etcd.proto.LeaseGrpc;
import org.rale.raled.etcd.proto.LockGrpc;
import org.rale.raled.etcd.proto.LockRequest;
import org.rale.raled.etcd.proto.LockResponse;
import org.rale.raled.etcd.proto.RangeRequest;
import org.rale.replica.node.Failures;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/** A node that is in contact with its leader, but some of whose requests fail or are delayed. */
@Timeout(60)
@Tag("slow")
class LaggingNodeTest extends LiveNodeFixture {
  private static final ByteString NAME = ByteString.copyFromUtf8("name");

  /** Simulates a hung disk: committed entries are not applied. */
  private void fallBehind() {
    node.divert(
        request -> request instanceof Request.Read read && !read.local(),
        (request, ms, reply) -> reply.accept(Failed.of(ErrorCode.TIMEOUT, "not applied")));
  }

  private long lease() {
    return LeaseGrpc.newBlockingStub(node.channel)
        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build())
        .getID();
  }

  private ListenableFuture<LockResponse> lock(long lease) {
    return LockGrpc.newFutureStub(node.channel)
        .lock(LockRequest.newBuilder().setName(NAME).setLease(lease).build());
  }

  @Test
  void watchOnLaggingNodeEndsWithATimeoutError() throws Exception {
    fallBehind();

    assertThat(node.server.post("/v3/watch", "{\"create_request\":{\"key\":\"aw==\"}}"))
        .containsSubsequence("\"created\":true", "etcdserver: request timed out");
  }

  @Test
  void serializableReadOnLaggingNodeFailsWithATimeoutError() {
    RangeRequest read = RangeRequest.newBuilder().setKey(NAME).setSerializable(true).build();
    fallBehind();

    assertThatThrownBy(() -> KVGrpc.newBlockingStub(node.channel).range(read))
        .hasMessageContaining("request timed out");
  }

  @Test
  void failedLockAttemptDoesNotBlockTheNext() throws Exception {
    fallBehind();
    assertThatThrownBy(lock(lease())::get).hasMessageContaining("request timed out");
    node.divertNothing();

    assertThat(lock(lease()).get().getKey().toStringUtf8()).startsWith("name/");
  }

  @Test
  void keyOfCanceledLockAttemptIsDeletedOnceALeaderIsBack() throws Exception {
    ByteString held = lock(lease()).get().getKey();
    long lease = lease();
    ListenableFuture<LockResponse> waiting = lock(lease);
    assertThat(node.command("WAIT name/" + Long.toHexString(lease) + " 0 20000")).startsWith("OK");
    CompletableFuture<Request> refused = new CompletableFuture<>();
    node.divert(
        Request.Change.class::isInstance,
        (request, ms, reply) -> {
          reply.accept(Failed.of(ErrorCode.NO_LEADER, "cut off"));
          refused.complete(request);
        });
    waiting.cancel(true);
    refused.get();
    node.divertNothing();
    node.command("DELETE " + held.toStringUtf8());

    assertThat(lock(lease()).get().getKey().toStringUtf8()).startsWith("name/");
  }

  @Test
  void lateCleanupOfCanceledAttemptDoesNotReleaseTheRetrysLock() throws Exception {
    ByteString held = lock(lease()).get().getKey();
    long lease = lease();
    String key = "name/" + Long.toHexString(lease);
    ListenableFuture<LockResponse> first = lock(lease);
    assertThat(node.command("WAIT " + key + " 0 20000")).startsWith("OK");
    CompletableFuture<Request> late = new CompletableFuture<>();
    node.divert(Request.Change.class::isInstance, (request, ms, reply) -> late.complete(request));
    first.cancel(true);
    Request deletion = late.get();
    node.divertNothing();
    node.command("DELETE " + held.toStringUtf8());
    lock(lease).get();

    assertThat(node.carryOut(deletion)).isInstanceOf(Response.NestedTxn.class);

    assertThat(node.command("GET " + key)).startsWith("OK");
  }

  @Test
  void watchThatFindsTheCurrentRevisionCompactedAdvancesTheRevision() throws Exception {
    RangeRequest read = RangeRequest.newBuilder().setKey(NAME).build();
    long floor = KVGrpc.newBlockingStub(node.channel).range(read).getHeader().getRevision();
    node.divert(
        Request.Watch.class::isInstance,
        (request, ms, reply) -> reply.accept(Failures.revisionTooOld(request, floor - 1, floor)));

    assertThat(
            node.server.post(
                "/v3/watch",
                "{\"create_request\":{\"key\":\"aw==\",\"start_revision\":" + floor + "}}"))
        .contains("compact_revision");

    assertThat(KVGrpc.newBlockingStub(node.channel).range(read).getHeader().getRevision())
        .isGreaterThan(floor);
  }
}
