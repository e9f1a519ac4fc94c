package org.rale.raled.etcd.service;

import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Origin;
import org.rale.dstore.Step;
import org.rale.dstore.StepResult;
import org.rale.dstore.StoreCommand;
import org.rale.raled.etcd.proto.CompactionRequest;
import org.rale.raled.etcd.proto.CompactionResponse;
import org.rale.raled.etcd.proto.DeleteRangeRequest;
import org.rale.raled.etcd.proto.DeleteRangeResponse;
import org.rale.raled.etcd.proto.KVGrpc;
import org.rale.raled.etcd.proto.PutRequest;
import org.rale.raled.etcd.proto.PutResponse;
import org.rale.raled.etcd.proto.RangeRequest;
import org.rale.raled.etcd.proto.RangeResponse;
import org.rale.raled.etcd.proto.RequestOp;
import org.rale.raled.etcd.proto.TxnRequest;
import org.rale.raled.etcd.proto.TxnResponse;
import org.rale.request.Request;
import org.rale.request.Response;

/** Reads and changes of keys, alone and in transactions. */
public final class KvService extends KVGrpc.KVImplBase {
  private final EtcdNode node;

  public KvService(EtcdNode node) {
    this.node = node;
  }

  @Override
  public void range(RangeRequest request, StreamObserver<RangeResponse> call) {
    EtcdError.guard(
        call,
        () ->
            read(
                new Step.Branch(List.of(TxnReader.read(request))),
                request.getSerializable(),
                call,
                done ->
                    TxnWriter.range(
                        request,
                        (StepResult.Found) done.result().results().getFirst(),
                        node.header(done.revision()))));
  }

  /** A plain change is sent as such, because it is shorter than a transaction. */
  @Override
  public void put(PutRequest request, StreamObserver<PutResponse> call) {
    EtcdError.guard(
        call,
        () -> {
          Step.Put put = TxnReader.put(request);
          if (put.value() != null && put.lease() != Step.KEEP_LEASE && !put.previous()) {
            node.answer(
                change(new StoreCommand.Put(Origin.NONE, put.key(), put.value(), put.lease())),
                Response.Stored.class,
                done -> PutResponse.newBuilder().setHeader(node.header(done.revision())).build(),
                call);
          } else {
            change(
                put,
                call,
                done ->
                    TxnWriter.put(
                        (StepResult.Stored) done.result().results().getFirst(),
                        node.header(done.revision())));
          }
        });
  }

  @Override
  public void deleteRange(DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> call) {
    EtcdError.guard(
        call,
        () -> {
          Step.Delete delete = TxnReader.delete(request);
          KeyRange range = delete.range();
          if (!delete.previous() && request.getRangeEnd().isEmpty()) {
            node.answer(
                change(new StoreCommand.Delete(Origin.NONE, range.from())),
                Response.Deleted.class,
                done ->
                    DeleteRangeResponse.newBuilder()
                        .setHeader(node.header(done.revision()))
                        .setDeleted(done.count())
                        .build(),
                call);
          } else {
            change(
                delete,
                call,
                done ->
                    TxnWriter.delete(
                        (StepResult.Deleted) done.result().results().getFirst(),
                        node.header(done.revision())));
          }
        });
  }

  @Override
  public void txn(TxnRequest request, StreamObserver<TxnResponse> call) {
    EtcdError.guard(
        call,
        () -> {
          Step.Branch txn = TxnReader.transaction(request);
          Function<Response.NestedTxn, TxnResponse> answer =
              done -> TxnWriter.transaction(request, done.result(), node.header(done.revision()));
          if (txn.mayChange() && txn.oldestRead() != 0) {
            new PastReads(node, txn, EtcdNode.answering(Response.NestedTxn.class, answer, call))
                .begin();
          } else if (txn.mayChange()) {
            change(txn, call, answer);
          } else {
            read(txn, isSerializable(request), call, answer);
          }
        });
  }

  /** Whether a transaction has reads, and all of them are serializable. */
  private static boolean isSerializable(TxnRequest request) {
    return request.getSuccessCount() + request.getFailureCount() > 0
        && Stream.concat(request.getSuccessList().stream(), request.getFailureList().stream())
            .allMatch(step ->
                step.getRequestCase() == RequestOp.RequestCase.REQUEST_TXN
                    ? isSerializable(step.getRequestTxn())
                    : step.getRequestRange().getSerializable());
  }

  @Override
  public void compact(CompactionRequest request, StreamObserver<CompactionResponse> call) {
    long revision = Math.max(0, request.getRevision());
    // The table would take any log index, and the read brings this node's revision up to date.
    node.submit(
        EtcdNode.READ_NOTHING,
        response -> {
          if (response instanceof Response.Failed failed) {
            call.onError(EtcdError.of(failed).asRuntimeException());
          } else if (revision > node.revision()) {
            call.onError(EtcdError.FUTURE_REVISION.exception());
          } else {
            compact(revision, call);
          }
        });
  }

  private void compact(long revision, StreamObserver<CompactionResponse> call) {
    node.answer(
        change(new StoreCommand.Compact(Origin.NONE, revision)),
        Response.Compacted.class,
        done -> CompactionResponse.newBuilder().setHeader(node.header(done.revision())).build(),
        call);
  }

  private static Request change(StoreCommand command) {
    return new Request.Change(command);
  }

  private <A> void change(
      Step step, StreamObserver<A> call, Function<Response.NestedTxn, A> answer) {
    Step.Branch txn = step instanceof Step.Branch branch ? branch : new Step.Branch(List.of(step));
    if (txn.fault() != null) {
      throw EtcdError.TOO_LARGE.exception();
    }
    node.answer(EtcdNode.change(txn), Response.NestedTxn.class, answer, call);
  }

  /**
   * @param serializable whether a state that is a little old will do. It may not be older than any
   *     revision that this node has reported, nor older than {@link Freshness} allows. A follower
   *     always asks the leader, since it would learn of the last commit only with the next
   *     heartbeat
   */
  private <A> void read(
      Step.Branch txn,
      boolean serializable,
      StreamObserver<A> call,
      Function<Response.NestedTxn, A> answer) {
    Function<Response.NestedTxn, A> checked =
        done -> {
          if (PastReads.newest(txn, done.result()) > node.revisions.report(done.revision())) {
            throw EtcdError.FUTURE_REVISION.exception();
          }
          return answer.apply(done);
        };
    if (serializable && node.leads() && node.freshness.isFresh() && node.revisions.areApplied()) {
      node.answer(
          new Request.Read(txn, /* local= */ true), Response.NestedTxn.class, checked, call);
      return;
    }
    Freshness.Moment began = node.freshness.now();
    node.answer(
        new Request.Read(txn, /* local= */ false),
        Response.NestedTxn.class,
        done -> {
          node.freshness.confirm(began);
          return checked.apply(done);
        },
        call);
  }
}
