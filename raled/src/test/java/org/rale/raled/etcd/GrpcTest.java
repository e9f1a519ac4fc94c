package org.rale.raled.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.rale.dstore.StepResult;
import org.rale.raled.etcd.proto.ClusterGrpc;
import org.rale.raled.etcd.proto.KVGrpc;
import org.rale.raled.etcd.proto.LeaseGrantRequest;
import org.rale.raled.etcd.proto.LeaseGrantResponse;
import org.rale.raled.etcd.proto.LeaseGrpc;
import org.rale.raled.etcd.proto.LeaseKeepAliveRequest;
import org.rale.raled.etcd.proto.LeaseKeepAliveResponse;
import org.rale.raled.etcd.proto.MemberListRequest;
import org.rale.raled.etcd.proto.PutRequest;
import org.rale.raled.etcd.proto.PutResponse;
import org.rale.raled.etcd.proto.RangeRequest;
import org.rale.raled.etcd.proto.RangeResponse;
import org.rale.raled.etcd.proto.Refused;
import org.rale.raled.etcd.proto.TxnRequest;
import org.rale.raled.limits.FairShare;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/** gRPC on the same port, with grpc's own client. */
@Tag("slow")
class GrpcTest {
  private static final int PATIENCE_S = 20;

  private record Asked(Request request, int timeoutMs, Consumer<Response> reply) {}

  private final BlockingQueue<Asked> asked = new LinkedBlockingQueue<>();
  private final ScriptedServer server =
      new ScriptedServer((request, ms, reply) -> asked.add(new Asked(request, ms, reply)));
  private final ManagedChannel channel = server.grpc();

  @AfterEach
  void close() {
    channel.shutdownNow();
    server.close();
  }

  private Asked next() throws InterruptedException {
    Asked one = asked.poll(PATIENCE_S, TimeUnit.SECONDS);
    assertThat(one).as("a request to the node").isNotNull();
    return one;
  }

  /** Collects the responses, followed by the final status. */
  private static final class Answers implements StreamObserver<LeaseKeepAliveResponse> {
    final BlockingQueue<Object> all = new LinkedBlockingQueue<>();

    @Override
    public void onNext(LeaseKeepAliveResponse answer) {
      all.add(answer.getID() + ":" + answer.getTTL());
    }

    @Override
    public void onError(Throwable error) {
      Status status = Status.fromThrowable(error);
      all.add(status.getCode() + " " + status.getDescription());
    }

    @Override
    public void onCompleted() {
      all.add("done");
    }

    Object next() throws InterruptedException {
      return all.poll(PATIENCE_S, TimeUnit.SECONDS);
    }
  }

  private static LeaseKeepAliveRequest keepAlive(long lease) {
    return LeaseKeepAliveRequest.newBuilder().setID(lease).build();
  }

  @Test
  void memberListReturnsClientUrls() {
    assertThat(
            ClusterGrpc.newBlockingStub(channel)
                .memberList(MemberListRequest.getDefaultInstance())
                .getMembers(0)
                .getClientURLsList())
        .containsExactly("http://10.0.0.1:2379");
  }

  @Test
  void memberListWaitsForTheMembersFirstReports() throws Exception {
    CompletableFuture<Void> wanted = new CompletableFuture<>();
    CompletableFuture<Void> reported = new CompletableFuture<>();
    server.firstReports =
        () -> {
          wanted.complete(null);
          return reported;
        };

    var list =
        ClusterGrpc.newFutureStub(channel).memberList(MemberListRequest.getDefaultInstance());
    wanted.get(PATIENCE_S, TimeUnit.SECONDS);
    server.firstReports = () -> CompletableFuture.completedFuture(null);
    var later =
        ClusterGrpc.newBlockingStub(channel).memberList(MemberListRequest.getDefaultInstance());
    assertThat(list).isNotDone();

    reported.complete(null);
    assertThat(list.get(PATIENCE_S, TimeUnit.SECONDS)).isEqualTo(later);
  }

  @Test
  void memberAddIsUnimplementedAndPointsToRalectrlAdd() {
    assertThatThrownBy(
            () -> ClusterGrpc.newBlockingStub(channel).memberAdd(Refused.getDefaultInstance()))
        .hasMessageContaining("UNIMPLEMENTED")
        .hasMessageContaining("ralectrl ADD");
  }

  @Test
  void timeoutIsTheClientsDeadlineCappedAtFiveSeconds() throws Exception {
    LeaseGrpc.LeaseFutureStub stub = LeaseGrpc.newFutureStub(channel);
    stub.leaseGrant(LeaseGrantRequest.getDefaultInstance());
    assertThat(next().timeoutMs()).isBetween(3_001, 5_000);
    stub.withDeadlineAfter(3, TimeUnit.SECONDS).leaseGrant(LeaseGrantRequest.getDefaultInstance());
    assertThat(next().timeoutMs()).isBetween(1, 3_000);
  }

  @Test
  void floodIsQueuedAndEveryRequestIsAnswered() throws Exception {
    LeaseGrpc.LeaseFutureStub stub = LeaseGrpc.newFutureStub(channel);
    List<Future<LeaseGrantResponse>> calls = new ArrayList<>();
    for (int i = 0; i < 1_500; i++) {
      calls.add(stub.leaseGrant(LeaseGrantRequest.getDefaultInstance()));
    }
    for (int i = 0; i < 1_500; i++) {
      Asked one = next();
      assertThat(asked).hasSizeLessThan(512);
      one.reply().accept(new Response.LeaseGranted(i + 1, 2_000));
    }
    Set<Long> leases = new HashSet<>();
    for (Future<LeaseGrantResponse> call : calls) {
      leases.add(call.get(PATIENCE_S, TimeUnit.SECONDS).getID());
    }
    assertThat(leases).hasSize(1_500);
  }

  @Test
  void unfinishedRequestsHitTheMemoryLimitWhileOthersAreServed() throws Exception {
    byte[] value = new byte[1 << 20];
    PutRequest put = PutRequest.newBuilder().setValue(ByteString.copyFrom(value)).build();
    BlockingQueue<Status> ended = new LinkedBlockingQueue<>();
    List<ClientCall<PutRequest, PutResponse>> open = new ArrayList<>();
    long most = 2 * ScriptedServer.MEMORY_BYTES / 2 / value.length;
    while (ended.isEmpty() && open.size() < most) {
      ClientCall<PutRequest, PutResponse> call =
          channel.newCall(KVGrpc.getPutMethod(), CallOptions.DEFAULT);
      call.start(
          new ClientCall.Listener<>() {
            @Override
            public void onClose(Status status, Metadata trailers) {
              ended.add(status);
            }
          },
          new Metadata());
      call.sendMessage(put);
      open.add(call);
    }
    Status refused = ended.poll(PATIENCE_S, TimeUnit.SECONDS);
    assertThat(refused).isNotNull();
    assertThat(refused.getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    Future<LeaseGrantResponse> small =
        LeaseGrpc.newFutureStub(channel).leaseGrant(LeaseGrantRequest.getDefaultInstance());
    next().reply().accept(new Response.LeaseGranted(5, 2_000));
    assertThat(small.get(PATIENCE_S, TimeUnit.SECONDS).getID()).isEqualTo(5);
    open.forEach(call -> call.cancel("the test is over", null));
  }

  @Test
  void keepAlivesAreAnsweredInRequestOrder() throws Exception {
    Answers answers = new Answers();
    StreamObserver<LeaseKeepAliveRequest> requests =
        LeaseGrpc.newStub(channel).leaseKeepAlive(answers);
    requests.onNext(keepAlive(1));
    requests.onNext(keepAlive(2));
    requests.onCompleted();
    Asked first = next();
    next().reply().accept(Failed.of(ErrorCode.LEASE_NOT_FOUND, "gone"));
    first.reply().accept(new Response.LeaseKept(1, 9_000));
    assertThat(answers.next()).isEqualTo("1:9");
    assertThat(answers.next()).isEqualTo("2:0");
    assertThat(answers.next()).isEqualTo("done");
  }

  @Test
  void keepAliveReportsNodeErrorsAsUnavailable() throws Exception {
    for (ErrorCode code : ErrorCode.values()) {
      if (code == ErrorCode.LEASE_NOT_FOUND || code == ErrorCode.OVERLOADED) {
        continue;
      }
      Answers answers = new Answers();
      LeaseGrpc.newStub(channel).leaseKeepAlive(answers).onNext(keepAlive(1));
      next().reply().accept(Failed.of(code, "some failure"));
      assertThat(answers.next()).as("%s", code).asString().startsWith("UNAVAILABLE etcdserver: ");
    }
  }

  @Test
  void requireLeaderStreamSurvivesBriefElectionButFailsIfNoLeaderIsElected() throws Exception {
    Metadata needsLeader = new Metadata();
    needsLeader.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
    LeaseGrpc.LeaseStub stub =
        LeaseGrpc.newStub(channel)
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(needsLeader));
    Answers lasting = new Answers();
    stub.leaseKeepAlive(lasting).onNext(keepAlive(1));
    next();
    server.leader(-1);
    Answers elected = new Answers();
    stub.leaseKeepAlive(elected).onNext(keepAlive(2));
    Asked during = next();
    server.leader(1);
    during.reply().accept(new Response.LeaseKept(2, 9_000));
    assertThat(elected.next()).isEqualTo("2:9");

    server.leader(-1);
    assertThat(lasting.next()).isEqualTo("UNAVAILABLE etcdserver: no leader");
    Answers refused = new Answers();
    stub.leaseKeepAlive(refused);
    assertThat(refused.next()).isEqualTo("UNAVAILABLE etcdserver: no leader");
  }

  @Test
  void aStreamEndsWhenTheServerStops() throws Exception {
    Answers answers = new Answers();
    LeaseGrpc.newStub(channel).leaseKeepAlive(answers).onNext(keepAlive(1));
    Asked late = next();
    server.beginStop();
    assertThat(answers.next()).isEqualTo("UNAVAILABLE etcdserver: server stopped");
    late.reply().accept(new Response.LeaseKept(1, 9_000));
    assertThat(answers.all).isEmpty();
  }

  @Test
  void keepAliveBypassesQueuedRequests() throws Exception {
    for (int i = 0; i < 600; i++) {
      LeaseGrpc.newFutureStub(channel).leaseGrant(LeaseGrantRequest.getDefaultInstance());
    }
    for (int i = 0; i < FairShare.SIZE / 2; i++) {
      next();
    }

    LeaseGrpc.newStub(channel).leaseKeepAlive(new Answers()).onNext(keepAlive(7));

    assertThat(next().request()).isEqualTo(new Request.LeaseKeepAlive(7));
  }

  @Test
  void streamsBeyondTheMemoryLimitGetUnavailable() throws Exception {
    Answers answers = new Answers();
    for (int i = 0; i < 10_000; i++) {
      LeaseGrpc.newStub(channel).leaseKeepAlive(answers);
    }

    assertThat(answers.next()).isEqualTo("UNAVAILABLE the node has too many requests");
  }

  private boolean serializableReadIsLocal() throws Exception {
    Future<RangeResponse> call =
        KVGrpc.newFutureStub(channel)
            .range(
                RangeRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("k"))
                    .setSerializable(true)
                    .build());
    Asked read = next();
    read.reply()
        .accept(
            new Response.NestedTxn(
                17,
                new StepResult.Branch(
                    /* succeeded= */ true, List.of(new StepResult.Found(List.of(), 0)))));
    call.get(PATIENCE_S, TimeUnit.SECONDS);
    return ((Request.Read) read.request()).local();
  }

  @Test
  void serializableReadIsLocalOnlyOnARecentlyConfirmedLeader() throws Exception {
    assertThat(serializableReadIsLocal()).isFalse();
    // The first call in a JVM may be so slow that its confirmation has already expired.
    assertThat(serializableReadIsLocal() || serializableReadIsLocal()).isTrue();

    server.leader(2);

    assertThat(serializableReadIsLocal()).isFalse();
  }

  @Test
  void compressedRequestsAreRefused() {
    assertThatThrownBy(() ->
            ClusterGrpc.newBlockingStub(channel)
                .withCompression("gzip")
                .memberList(MemberListRequest.getDefaultInstance()))
        .hasMessageContaining("UNIMPLEMENTED")
        .hasMessageContaining("gzip");
  }

  @Test
  void transactionWithoutOperationsIsLinearizableEvenOnAConfirmedLeader() throws Exception {
    assertThat(serializableReadIsLocal() || serializableReadIsLocal() || serializableReadIsLocal())
        .isTrue();
    KVGrpc.newFutureStub(channel).txn(TxnRequest.getDefaultInstance());
    assertThat(((Request.Read) next().request()).local()).isFalse();
  }
}
