package org.rale.raled.etcd.service;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.rale.raled.auth.Access;
import org.rale.raled.etcd.proto.LeaseKeepAliveRequest;
import org.rale.raled.etcd.proto.LeaseKeepAliveResponse;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/**
 * Keeps leases alive, as long as the client sends their ids. Each gets one answer, in the order of
 * the requests. Confined to the connection's event loop.
 *
 * <p>Patroni demotes a primary after a single error that it does not know. So there are only two
 * answers besides success: an answer without a time to live, for a lease that has ended, and code
 * UNAVAILABLE, after which clients try another node.
 */
final class KeepAliveStream implements StreamObserver<LeaseKeepAliveRequest> {
  /** The most requests that one client has under way. Further ones are read later. */
  private static final int MAX_IN_FLIGHT = 64;

  /** How long to wait when the node has too many requests, in milliseconds. */
  private static final int TRY_AGAIN_MS = 50;

  private final EtcdNode node;
  private final ServerCallStreamObserver<LeaseKeepAliveResponse> call;
  private final Deque<Pending> underWay = new ArrayDeque<>();
  private boolean clientIsDone;
  private boolean ended;

  private static final class Pending {
    final long lease;
    final long endNanos;
    @Nullable LeaseKeepAliveResponse answer;

    Pending(long lease, long endNanos) {
      this.lease = lease;
      this.endNanos = endNanos;
    }

    int leftMs() {
      return (int) TimeUnit.NANOSECONDS.toMillis(endNanos - System.nanoTime());
    }
  }

  KeepAliveStream(EtcdNode node, ServerCallStreamObserver<LeaseKeepAliveResponse> call) {
    this.node = node;
    this.call = call;
    call.setOnCancelHandler(() -> ended = true);
    call.disableAutoRequest();
    // A call that wants no further message is charged for its whole window, so never just one.
    call.request(CurrentClient.get().session().isAnonymous() ? 2 : MAX_IN_FLIGHT);
  }

  @Override
  public void onNext(LeaseKeepAliveRequest request) {
    long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(EtcdNode.timeLeftMs());
    Pending pending = new Pending(request.getID(), end);
    underWay.add(pending);
    ask(pending);
  }

  private void ask(Pending pending) {
    if (ended) {
      return;
    }
    int leftMs = pending.leftMs();
    if (leftMs <= 0) {
      fail(EtcdError.TIMED_OUT.status());
      return;
    }
    node.submit(
        node.renewingCaller(),
        new Request.LeaseKeepAlive(pending.lease),
        leftMs,
        response -> replied(pending, response));
  }

  private void replied(Pending pending, Response response) {
    if (response instanceof Failed failed && failed.code() != ErrorCode.LEASE_NOT_FOUND) {
      renewalFailed(pending, failed);
      return;
    }
    // etcd reports a missing lease as one with no time to live.
    long ttlMs = response instanceof Failed ? 0 : ((Response.LeaseKept) response).ttlMs();
    pending.answer =
        LeaseKeepAliveResponse.newBuilder()
            .setHeader(node.header())
            .setID(pending.lease)
            .setTTL(ttlMs / 1_000)
            .build();
    answer();
  }

  private void renewalFailed(Pending pending, Failed failed) {
    if (failed.code() == ErrorCode.OVERLOADED) {
      EtcdNode.later(TRY_AGAIN_MS, () -> ask(pending));
    } else if (Access.isForAddress(failed)) {
      fail(EtcdError.TIMED_OUT.because(failed));
    } else {
      boolean stopped =
          failed.code() == ErrorCode.SHUTTING_DOWN || failed.code() == ErrorCode.NOT_MEMBER;
      fail((stopped ? EtcdError.STOPPED : EtcdError.TIMED_OUT).status());
    }
  }

  /** Sends the answers that are next. */
  private void answer() {
    while (!ended && !underWay.isEmpty()) {
      LeaseKeepAliveResponse next = underWay.peek().answer;
      if (next == null) {
        return;
      }
      underWay.remove();
      call.onNext(next);
      call.request(1);
    }
    if (clientIsDone && !ended) {
      ended = true;
      call.onCompleted();
    }
  }

  private void fail(Status status) {
    if (!ended) {
      ended = true;
      call.onError(status.asRuntimeException());
    }
  }

  @Override
  public void onCompleted() {
    clientIsDone = true;
    answer();
  }

  @Override
  public void onError(Throwable gone) {
    ended = true;
  }
}
