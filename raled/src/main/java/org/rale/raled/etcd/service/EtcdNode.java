package org.rale.raled.etcd.service;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rale.access.Need;
import org.rale.dstore.Origin;
import org.rale.dstore.Step;
import org.rale.dstore.StoreCommand;
import org.rale.raled.auth.Access;
import org.rale.raled.auth.Caller;
import org.rale.raled.etcd.proto.ResponseHeader;
import org.rale.raled.io.RequestHandler;
import org.rale.raled.limits.MemoryPool;
import org.rale.raled.session.Client;
import org.rale.raled.session.ReplySize;
import org.rale.replica.ClusterView;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/** The node, as the services see it. The package comment says how they use it. */
public final class EtcdNode {

  /** How long a request may take, and so wait for a leader, in milliseconds. */
  public static final int TIMEOUT_MS = 5_000;

  static final Request READ_NOTHING =
      new Request.Read(new Step.Branch(List.of()), /* local= */ false);

  private final RequestHandler requests;
  private final Access access;
  private final Supplier<ClusterView> view;
  final Revisions revisions;

  final WatchSlots watches = new WatchSlots(this);
  final Freshness freshness = new Freshness(System::nanoTime, () -> view().term());

  /**
   * @param requests takes the requests that the node makes for itself
   * @param access checks the rights of callers
   * @param appliedIndex the log index of this node's table
   * @param revision see {@link org.rale.Rale#revision}
   */
  public EtcdNode(
      RequestHandler requests,
      Access access,
      Supplier<ClusterView> view,
      LongSupplier appliedIndex,
      LongSupplier revision) {
    this.requests = requests;
    this.access = access;
    this.view = view;
    this.revisions = new Revisions(this, appliedIndex, revision);
  }

  /** The members, the leader and the term, as this node knows them now. */
  public ClusterView view() {
    return view.get();
  }

  boolean leads() {
    ClusterView now = view();
    return now.leaderId() == now.self().nodeId();
  }

  /**
   * Submits a request for the current call, which may take as long as the client waits, and {@link
   * #TIMEOUT_MS} at most.
   *
   * @param reply gets the response on the calling thread, later
   */
  public void submit(Request request, Consumer<Response> reply) {
    submit(request, timeLeftMs(), reply);
  }

  /** Submits a request for the current call, with its own time limit. */
  public void submit(Request request, int timeoutMs, Consumer<Response> reply) {
    submit(CurrentClient.get().caller(), request, timeoutMs, reply);
  }

  /** Submits a request in the session of the current call, with the rights of another caller. */
  void submit(Caller caller, Request request, int timeoutMs, Consumer<Response> reply) {
    CurrentClient.get().session().submit(caller, request, timeoutMs, inContext(reply));
  }

  /**
   * Returns the caller for whom the current call may renew leases; see {@link Access#isInGrace}.
   */
  Caller renewingCaller() {
    Client client = CurrentClient.get();
    return client.session().authenticator().isLoginRequired() && access.isInGrace()
        ? Caller.NODE
        : client.caller();
  }

  /**
   * Finds out whether this node has all committed changes, by a linearizable read of nothing.
   *
   * @param reply gets a {@link Failed} if that was not shown within two seconds; on any thread
   */
  public void probe(Consumer<Response> reply) {
    Freshness.Moment began = freshness.now();
    requests.submit(
        READ_NOTHING,
        Freshness.LIMIT_MS,
        response -> {
          if (!(response instanceof Failed)) {
            freshness.confirm(began);
          }
          reply.accept(response);
        });
  }

  /** Returns why the current caller may not make the request, or null if it may. */
  @Nullable Failed refusal(Request request) {
    Client client = CurrentClient.get();
    return access.refusal(client.caller(), client.session().channel(), Need.of(request));
  }

  /** Returns a callback that runs in the context of the current call. */
  static <T> Consumer<T> inContext(Consumer<T> reply) {
    Context context = Context.current();
    return response -> context.run(() -> reply.accept(response));
  }

  /**
   * Returns a callback for a further request. Until it is called, an earlier response counts in the
   * client's memory.
   */
  static Consumer<Response> keeping(Response earlier, Consumer<Response> reply) {
    MemoryPool.Account memory = CurrentClient.get().session().replyMemory();
    long bytes = ReplySize.of(earlier);
    memory.add(bytes);
    return response -> {
      memory.add(-bytes);
      reply.accept(response);
    };
  }

  /** Runs the work for the current call, on its event loop, after a delay. */
  static void later(int delayMs, Runnable work) {
    CurrentClient.get().session().loop().schedule(Context.current().wrap(work), delayMs);
  }

  /**
   * Submits the request of a call that has one answer, and gives that answer.
   *
   * @param kind the type of the response if the request succeeds
   * @param answer may throw a {@link StatusRuntimeException}, with which the call then ends
   */
  public <R extends Response, A> void answer(
      Request request, Class<R> kind, Function<R, A> answer, StreamObserver<A> call) {
    Consumer<Response> reply = answering(kind, answer, call);
    if (request instanceof Request.Change change) {
      revisions.change(change, reply);
    } else {
      submit(request, reply);
    }
  }

  /** Returns the callback that ends a call with a response; see {@link #answer}. */
  static <R extends Response, A> Consumer<Response> answering(
      Class<R> kind, Function<R, A> answer, StreamObserver<A> call) {
    return response -> {
      if (response instanceof Failed failed) {
        call.onError(EtcdError.of(failed).asRuntimeException());
        return;
      }
      A built;
      try {
        built = answer.apply(kind.cast(response));
      } catch (StatusRuntimeException e) {
        call.onError(e);
        return;
      } catch (RuntimeException e) {
        call.onError(Status.INTERNAL.withDescription(e.toString()).asRuntimeException());
        throw e;
      }
      answer(built, call);
    };
  }

  /** The request that carries out a transaction. */
  static Request.Change change(Step.Branch txn) {
    return new Request.Change(new StoreCommand.NestedTxn(Origin.NONE, txn));
  }

  /** Gives the only answer of a call. */
  public static <A> void answer(A answer, StreamObserver<A> call) {
    call.onNext(answer);
    call.onCompleted();
  }

  /** How long a request of the current call may take, in milliseconds. */
  public static int timeLeftMs() {
    Deadline deadline = Context.current().getDeadline();
    if (deadline == null) {
      return TIMEOUT_MS;
    }
    long left = deadline.timeRemaining(TimeUnit.MILLISECONDS);
    return Math.clamp(left, 1, TIMEOUT_MS);
  }

  /** See {@link Revisions#current}. */
  public long revision() {
    return revisions.current();
  }

  /** The header of an answer that is about no revision in particular. */
  public ResponseHeader header() {
    return header(revision());
  }

  /**
   * The header of an answer.
   *
   * @param index the log index of a change, or of the table that was read; see {@link
   *     Revisions#report}
   */
  public ResponseHeader header(long index) {
    ClusterView now = view();
    return ResponseHeader.newBuilder()
        .setClusterId(now.self().clusterId())
        .setMemberId(now.self().nodeId())
        .setRevision(revisions.report(index))
        .setRaftTerm(now.term())
        .build();
  }
}
