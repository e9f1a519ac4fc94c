package org.rale.raled.etcd.service;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.EventExecutor;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rale.MemoryShare;
import org.rale.access.Need;
import org.rale.dstore.Step;
import org.rale.raled.auth.Access;
import org.rale.raled.auth.Caller;
import org.rale.raled.etcd.proto.ResponseHeader;
import org.rale.raled.io.FatalErrors;
import org.rale.raled.io.RequestHandler;
import org.rale.replica.ClusterView;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The node, as the services see it. The package comment says how they use it. */
public final class EtcdNode {
  private static final Logger log = LoggerFactory.getLogger(EtcdNode.class);

  /** How long a request may take, and so wait for a leader, in milliseconds. */
  public static final int PATIENCE_MS = 5_000;

  /** As many as clients of {@code dstore_port} have. */
  private static final int MAX_UNDER_WAY = 512;

  private static final String CROWDED = "the node has too many requests of others";
  private static final Request READ_NOTHING =
      new Request.Read(new Step.Branch(List.of()), /* local= */ false);

  private final RequestHandler requests;
  private final Access access;
  private final Supplier<ClusterView> view;
  private final LongSupplier appliedIndex;
  private final EventLoopGroup loops;
  private final UnderWay underWay = new UnderWay(MAX_UNDER_WAY, MemoryShare.bytes());

  /** A lease must not end because its keepalive has waited behind a flood of other requests. */
  private final UnderWay urgent = new UnderWay(MAX_UNDER_WAY, MemoryShare.bytes() / 4);

  /** For what anybody may ask while logins are required. */
  private final UnderWay withoutLogin = new UnderWay(MAX_UNDER_WAY / 4, MemoryShare.bytes() / 64);

  final WatchSlots watches = new WatchSlots(this);
  final Freshness freshness = new Freshness(System::nanoTime, () -> view().term());

  private final LongAccumulator highestRevision = new LongAccumulator(Math::max, 0);

  /**
   * @param access judges what a caller may do
   * @param appliedIndex the revision of this node's table
   * @param loops the threads on which the services are called
   */
  public EtcdNode(
      RequestHandler requests,
      Access access,
      Supplier<ClusterView> view,
      LongSupplier appliedIndex,
      EventLoopGroup loops) {
    this.requests = requests;
    this.access = access;
    this.view = view;
    this.appliedIndex = appliedIndex;
    this.loops = loops;
  }

  /** The members, the leader and the term, as this node knows them now. */
  public ClusterView view() {
    return view.get();
  }

  /** The revision of this node's table. */
  public long appliedIndex() {
    return appliedIndex.getAsLong();
  }

  /**
   * Submits a request for the current call, which may take as long as the client waits, and {@link
   * #PATIENCE_MS} at most.
   *
   * @param reply gets the response on the calling thread, later
   */
  public void submit(Request request, Consumer<Response> reply) {
    submit(request, timeLeftMs(), reply);
  }

  /** Does the same with another time limit. */
  public void submit(Request request, int timeoutMs, Consumer<Response> reply) {
    submit(CallerContext.caller(), request, timeoutMs, reply);
  }

  /** Submits a request with the rights of this caller. It waits in the lane of the current one. */
  void submit(Caller caller, Request request, int timeoutMs, Consumer<Response> reply) {
    EventExecutor loop = currentLoop();
    Context context = Context.current();
    Consumer<Response> back = response -> execute(loop, context.wrap(() -> pass(response, reply)));
    if (request.awaitsNews()) {
      access.submit(caller, requests, request, timeoutMs, back);
      return;
    }
    long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
    UnderWay lane = lane(request);
    Runnable start = () -> start(lane, caller, request, end, back);
    if (!lane.begin(request, start, () -> execute(loop, start))) {
      back.accept(Failed.of(ErrorCode.OVERLOADED, CROWDED));
    }
  }

  boolean callerLacksLogin() {
    return access.isRequired() && CallerContext.caller().equals(Caller.NOBODY);
  }

  private UnderWay lane(Request request) {
    if (callerLacksLogin()) {
      return withoutLogin;
    }
    return request instanceof Request.LeaseKeepAlive || request.equals(READ_NOTHING)
        ? urgent
        : underWay;
  }

  /**
   * Finds out whether this node has all committed changes, by a linearizable read of nothing.
   *
   * @param reply gets a {@link Failed} if that was not shown within two seconds
   */
  void probe(Consumer<Response> reply) {
    CallerContext.run(Caller.NODE, null, () -> probeForCaller(reply));
  }

  /** Does the same for a client, who needs no right for it. */
  public void probeForCaller(Consumer<Response> reply) {
    Freshness.Moment began = freshness.now();
    submit(
        Caller.NODE,
        READ_NOTHING,
        Freshness.LIMIT_MS,
        response -> {
          if (!(response instanceof Failed)) {
            freshness.confirm(began);
          }
          reply.accept(response);
        });
  }

  /** Submits a request that needs no right of the current caller. */
  void submitAsNode(Request request, int timeoutMs, Consumer<Response> reply) {
    CallerContext.run(Caller.NODE, null, () -> submit(request, timeoutMs, reply));
  }

  /** Returns why the current caller may not make the request, or null if it may. */
  @Nullable Failed refusal(Request request) {
    return access.refusal(CallerContext.caller(), Need.of(request));
  }

  /**
   * Returns a callback that may be called on any thread, and passes on what it gets to the current
   * call on the calling thread.
   */
  <T> Consumer<T> back(Consumer<T> reply) {
    EventExecutor loop = currentLoop();
    Context context = Context.current();
    return response -> execute(loop, context.wrap(() -> reply.accept(response)));
  }

  /** Runs the work for the current call, on the calling thread, after so many milliseconds. */
  void later(int delayMs, Runnable work) {
    currentLoop().schedule(Context.current().wrap(work), delayMs, TimeUnit.MILLISECONDS);
  }

  private void start(
      UnderWay lane, Caller caller, Request request, long end, Consumer<Response> back) {
    long leftMs = TimeUnit.NANOSECONDS.toMillis(end - System.nanoTime());
    Consumer<Response> counted =
        response -> {
          lane.end();
          back.accept(response);
        };
    if (leftMs <= 0) {
      counted.accept(Failed.of(ErrorCode.TIMEOUT, CROWDED));
    } else {
      boolean grace =
          request instanceof Request.LeaseKeepAlive && access.isRequired() && access.isInGrace();
      access.submit(
          grace ? Caller.NODE : caller, requests, request, (int) Math.max(1, leftMs), counted);
    }
  }

  private static void execute(EventExecutor loop, Runnable task) {
    try {
      loop.execute(task);
    } catch (RejectedExecutionException e) {
      // The daemon has stopped, and closed the connection.
      log.debug("an answer came after the end");
    }
  }

  private static void pass(Response response, Consumer<Response> reply) {
    try {
      reply.accept(response);
    } catch (RuntimeException | Error e) {
      // This concerns one call only, unless it is an error.
      FatalErrors.reportIfError(e);
      log.error("a response was not taken: {}", response.getClass().getSimpleName(), e);
    }
  }

  /**
   * Submits the request of a call that has one answer, and gives that answer.
   *
   * @param kind what the node replies if the request succeeds
   * @param answer may throw a {@link StatusRuntimeException}, with which the call then ends
   */
  public <R extends Response, A> void answer(
      Request request, Class<R> kind, Function<R, A> answer, StreamObserver<A> call) {
    submit(
        request,
        response -> {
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
        });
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
      return PATIENCE_MS;
    }
    long left = deadline.timeRemaining(TimeUnit.MILLISECONDS);
    return (int) Math.max(1, Math.min(PATIENCE_MS, left));
  }

  /** The event loop that this is called on. All handlers of a connection run on the same one. */
  public EventExecutor currentLoop() {
    for (EventExecutor loop : loops) {
      if (loop.inEventLoop()) {
        return loop;
      }
    }
    throw new IllegalStateException(
        "services are called on event loops, and this is " + Thread.currentThread().getName());
  }

  /**
   * The highest revision that this node has told of. Its own table may be behind that for a moment,
   * because a follower answers a change as soon as the leader has applied it. Clients expect a node
   * to know what it has told them.
   */
  public long revision() {
    return Math.max(appliedIndex(), highestRevision.get());
  }

  /** The header of an answer that is about no revision in particular. */
  public ResponseHeader header() {
    return header(revision());
  }

  /**
   * The header of an answer.
   *
   * @param revision of a change, the revision that it made; of a read, the one of the table that
   *     was read
   */
  public ResponseHeader header(long revision) {
    highestRevision.accumulate(revision);
    ClusterView now = view();
    return ResponseHeader.newBuilder()
        .setClusterId(now.self().clusterId())
        .setMemberId(now.self().nodeId())
        .setRevision(revision)
        .setRaftTerm(now.term())
        .build();
  }
}
