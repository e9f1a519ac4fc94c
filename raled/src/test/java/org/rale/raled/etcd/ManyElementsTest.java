package org.rale.raled.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.CallOptions;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.rale.raled.etcd.proto.Compare;
import org.rale.raled.etcd.proto.KVGrpc;
import org.rale.raled.etcd.proto.RangeRequest;
import org.rale.raled.etcd.proto.RequestOp;
import org.rale.raled.etcd.proto.TxnRequest;
import org.rale.raled.etcd.proto.WatchCreateRequest;
import org.rale.raled.etcd.proto.WatchGrpc;
import org.rale.raled.etcd.proto.WatchRequest;
import org.rale.request.Request;

/** Requests that are short on the wire, and many objects in memory. */
@Timeout(120)
class ManyElementsTest extends LiveNodeFixture {
  private static final int MANY = 49_000;

  private static <A> StreamObserver<A> endInto(CompletableFuture<Status> failure) {
    return new StreamObserver<>() {
      @Override
      public void onNext(A answer) {}

      @Override
      public void onError(Throwable error) {
        failure.complete(Status.fromThrowable(error));
      }

      @Override
      public void onCompleted() {}
    };
  }

  /** Returns a transaction of 1,024 steps. */
  private static TxnRequest largest() {
    RequestOp read =
        RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(text("k"))).build();
    RequestOp nested =
        RequestOp.newBuilder()
            .setRequestTxn(TxnRequest.newBuilder().addAllSuccess(Collections.nCopies(127, read)))
            .build();
    return TxnRequest.newBuilder().addAllSuccess(Collections.nCopies(8, nested)).build();
  }

  @Test
  void S_17_overlongListEndsOnlyItsCall() throws Exception {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    txn.addAllCompare(Collections.nCopies(MANY, Compare.getDefaultInstance()));
    assertThatThrownBy(() -> kv.txn(txn.build()))
        .hasMessage("INVALID_ARGUMENT: etcdserver: too many operations in txn request");

    CompletableFuture<Status> failure = new CompletableFuture<>();
    WatchCreateRequest.Builder watch = WatchCreateRequest.newBuilder().setKey(text("k"));
    watch.addAllFiltersValue(Collections.nCopies(MANY, 0));
    WatchGrpc.newStub(node.channel)
        .watch(endInto(failure))
        .onNext(WatchRequest.newBuilder().setCreateRequest(watch).build());
    assertThat(failure.get().getDescription()).isEqualTo("etcdserver: request is too large");

    assertThat(kv.txn(largest()).getResponsesCount()).isEqualTo(8);
    assertThat(kv.txn(TxnRequest.getDefaultInstance()).getSucceeded()).isTrue();
  }

  @Test
  void S_16_waitingTransactionsCountWithTheirSteps() throws Exception {
    node.divert(request -> request instanceof Request.Read, (request, timeoutMs, reply) -> {});
    CompletableFuture<Status> failure = new CompletableFuture<>();
    // Their encodings together have less than 1 MB.
    for (int i = 0; i < 60; i++) {
      KVGrpc.newStub(node.channel).txn(largest(), endInto(failure));
    }
    assertThat(failure.get().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
  }

  @Test
  void S_16_waitingJsonMessagesCountWithTheirNumber() throws Exception {
    Set<Long> seen = ConcurrentHashMap.newKeySet();
    Semaphore begun = new Semaphore(0);
    node.divert(
        request -> request instanceof Request.LeaseKeepAlive,
        (request, timeoutMs, reply) -> {
          long lease = ((Request.LeaseKeepAlive) request).lease();
          if (lease != 0 && seen.add(lease)) {
            begun.release();
          }
        });
    List<Socket> waiting = new ArrayList<>();
    try {
      // Their texts together have 400 kB.
      for (int lease = 1; lease <= 4; lease++) {
        String body = "{\"ID\":" + lease + "}" + "{}".repeat(MANY);
        waiting.add(new Socket(InetAddress.getLoopbackAddress(), node.server.port()));
        waiting
            .getLast()
            .getOutputStream()
            .write(
                ScriptedServer.request("POST /v3/lease/keepalive", body)
                    .getBytes(StandardCharsets.UTF_8));
        begun.acquire();
      }
      assertThat(node.server.post("/v3/kv/range", paddedRange())).startsWith("429 ");
      assertThat(node.server.post("/v3/lease/keepalive", "{}".repeat(MANY))).startsWith("503 ");
      assertThat(node.server.post("/v3/kv/range", "{\"key\":\"aw==\"}")).startsWith("200 ");
    } finally {
      for (Socket socket : waiting) {
        socket.close();
      }
    }
  }

  private static String paddedRange() {
    return "{\"key\":\"aw==\",\"x\":[" + "0,".repeat(MANY) + "0]}";
  }

  @Test
  void memoryOfJsonValuesIsReleasedAfterAnAnswerAndAfterAnError() throws Exception {
    String last = ScriptedServer.request("POST /v3/kv/range", paddedRange());
    String good = last.replace("Connection: close\r\n", "");
    String bad = good.replace("aw==", "a!==");
    String answers = node.server.raw((good + bad).repeat(6) + last);
    assertThat(answers.split("HTTP/1.1 200")).hasSize(8);
    assertThat(answers.split("HTTP/1.1 400")).hasSize(7);
  }

  @Test
  void jsonStreamOfManyRequestsGetsEveryAnswer() throws Exception {
    String refused = "{\"create_request\":{\"watch_id\":-1}}";
    assertThat(node.server.post("/v3/watch", refused.repeat(1_000)).split("duplicate watch ID"))
        .hasSize(1_001);
  }

  /** Clients of etcd 3.7 fall back to Range after this code. */
  @Test
  void rangeStreamIsUnimplemented() {
    var method =
        KVGrpc.getRangeMethod().toBuilder()
            .setFullMethodName("etcdserverpb.KV/RangeStream")
            .build();
    assertThatThrownBy(() ->
            ClientCalls.blockingUnaryCall(
                node.channel, method, CallOptions.DEFAULT, RangeRequest.getDefaultInstance()))
        .hasMessageStartingWith("UNIMPLEMENTED");
  }
}
