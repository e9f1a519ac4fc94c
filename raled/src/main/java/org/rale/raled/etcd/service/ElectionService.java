package org.rale.raled.etcd.service;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.rale.bytes.Bytes;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Step;
import org.rale.dstore.StepResult;
import org.rale.dstore.StepResult.KeyItem;
import org.rale.dstore.StoreLimits;
import org.rale.raled.etcd.proto.CampaignRequest;
import org.rale.raled.etcd.proto.CampaignResponse;
import org.rale.raled.etcd.proto.ElectionGrpc;
import org.rale.raled.etcd.proto.LeaderKey;
import org.rale.raled.etcd.proto.LeaderRequest;
import org.rale.raled.etcd.proto.LeaderResponse;
import org.rale.raled.etcd.proto.ProclaimRequest;
import org.rale.raled.etcd.proto.ProclaimResponse;
import org.rale.raled.etcd.proto.ResignRequest;
import org.rale.raled.etcd.proto.ResignResponse;
import org.rale.request.Request;
import org.rale.request.Response;

/** Elections among clients. The leader has the oldest key under the name of the election. */
public final class ElectionService extends ElectionGrpc.ElectionImplBase {
  private static final Status NO_LEADER = Status.UNKNOWN.withDescription("election: no leader");
  private static final Status NOT_LEADER = Status.UNKNOWN.withDescription("election: not leader");

  private final EtcdNode node;

  public ElectionService(EtcdNode node) {
    this.node = node;
  }

  @Override
  public void campaign(CampaignRequest request, StreamObserver<CampaignResponse> call) {
    Consumer<LeaderKey.Builder> won =
        key -> {
          CampaignResponse.Builder answer = CampaignResponse.newBuilder().setHeader(node.header());
          EtcdNode.answer(answer.setLeader(key.setName(request.getName())).build(), call);
        };
    new LockContender(node, call, request.getName(), request.getLease(), won)
        .enter(Ranges.bytes(request.getValue()));
  }

  @Override
  public void proclaim(ProclaimRequest request, StreamObserver<ProclaimResponse> call) {
    LeaderKey leader = request.getLeader();
    Bytes key = Ranges.bytes(leader.getKey());
    Step put =
        new Step.Put(
            key, leader.getLease(), Ranges.bytes(request.getValue()), /* previous= */ false);
    change(
        leader,
        put,
        done -> {
          if (!done.result().succeeded()) {
            throw NOT_LEADER.asRuntimeException();
          }
          return ProclaimResponse.newBuilder().setHeader(node.header(done.revision())).build();
        },
        call);
  }

  /** Succeeds also if the client does not lead any more. */
  @Override
  public void resign(ResignRequest request, StreamObserver<ResignResponse> call) {
    LeaderKey leader = request.getLeader();
    change(
        leader,
        new Step.Delete(KeyRange.of(Ranges.bytes(leader.getKey())), /* previous= */ false),
        done -> ResignResponse.newBuilder().setHeader(node.header(done.revision())).build(),
        call);
  }

  /** Carries out the step if the key is still the one that won the election. */
  private <A> void change(
      LeaderKey leader, Step step, Function<Response.NestedTxn, A> answer, StreamObserver<A> call) {
    if (leader.getKey().isEmpty()) {
      call.onError(EtcdError.EMPTY_KEY.exception());
      return;
    }
    Step.Branch txn =
        new Step.Branch(
            LockContender.created(Ranges.bytes(leader.getKey()), leader.getRev()),
            List.of(step),
            List.of());
    node.answer(EtcdNode.change(txn), Response.NestedTxn.class, answer, call);
  }

  @Override
  public void leader(LeaderRequest request, StreamObserver<LeaderResponse> call) {
    node.answer(
        contenders(LockContender.under(request.getName())),
        Response.NestedTxn.class,
        done ->
            answer(oldest(items(done)).orElseThrow(NO_LEADER::asRuntimeException), done.revision()),
        call);
  }

  @Override
  public void observe(LeaderRequest request, StreamObserver<LeaderResponse> call) {
    new ElectionObserver(node, this, request, (ServerCallStreamObserver<LeaderResponse>) call)
        .begin();
  }

  LeaderResponse answer(KeyItem leader, long revision) {
    return LeaderResponse.newBuilder()
        .setHeader(node.header(revision))
        .setKv(KeyValues.of(leader))
        .build();
  }

  /** Reads all keys with the prefix. */
  static Request.Read contenders(Bytes prefix) {
    Step read = new Step.Read(KeyRange.startingWith(prefix), StoreLimits.MAX_READ_ROWS, 0);
    return new Request.Read(new Step.Branch(List.of(read)), /* local= */ false);
  }

  /**
   * @throws io.grpc.StatusRuntimeException if they do not fit into one answer
   */
  static List<KeyItem> items(Response.NestedTxn read) {
    StepResult.Found found = (StepResult.Found) read.result().results().getFirst();
    if (found.items().size() < found.count()) {
      throw EtcdError.TOO_LARGE.exception();
    }
    return found.items();
  }

  static Optional<KeyItem> oldest(Collection<KeyItem> contenders) {
    return contenders.stream().min(Comparator.comparingLong(each -> each.item().createdRevision()));
  }
}
