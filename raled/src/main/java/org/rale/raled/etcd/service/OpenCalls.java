package org.rale.raled.etcd.service;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.rale.raled.etcd.proto.ElectionGrpc;
import org.rale.raled.etcd.proto.HealthGrpc;
import org.rale.raled.etcd.proto.LeaseGrpc;
import org.rale.raled.etcd.proto.LockGrpc;
import org.rale.raled.etcd.proto.MaintenanceGrpc;
import org.rale.raled.io.GuardedLoop;
import org.rale.raled.session.ClientSession;
import org.rale.replica.ClusterView;
import org.rale.request.ErrorCode;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/**
 * Intercepts the calls of all services. It refuses calls while the node can't serve them, and ends
 * long-lived calls when the node stops, has lost its leader, or has fallen behind: a client must
 * never wait for changes at a node that will learn of none.
 */
public final class OpenCalls implements ServerInterceptor {
  /**
   * With this, a client asks to be refused by a node that knows no leader. A short election does
   * not count, because some clients give up their locks after a single error.
   */
  private static final Metadata.Key<String> NEEDS_LEADER =
      Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

  /** The pause between two probes of a node whose clients wait for changes, in milliseconds. */
  private static final int PROBE_PAUSE_MS = 1_000;

  /** The streams that don't wait for changes of keys. */
  private static final Set<MethodDescriptor<?, ?>> WITHOUT_NEWS =
      Set.of(
          LeaseGrpc.getLeaseKeepAliveMethod(),
          MaintenanceGrpc.getSnapshotMethod(),
          HealthGrpc.getWatchMethod());

  private final EtcdNode node;
  private final GuardedLoop timer;
  private final AtomicBoolean probing = new AtomicBoolean();
  private final LeaderLoss leaderLoss;
  private final Set<LastingCall<?, ?>> lasting = ConcurrentHashMap.newKeySet();
  private volatile boolean stopping;

  public OpenCalls(EtcdNode node, GuardedLoop timer) {
    this.node = node;
    this.timer = timer;
    this.leaderLoss =
        new LeaderLoss(timer, () -> lasting.forEach(call -> call.end(call.whenLeaderless)));
  }

  /** Called on the node's loop with each new view. */
  public void viewChanged(ClusterView view) {
    leaderLoss.viewChanged(view);
  }

  /** Refuses new calls, and ends long-lived ones. Other calls get their answer. */
  public void stop() {
    stopping = true;
    lasting.forEach(call -> call.end(EtcdError.STOPPED.status()));
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    boolean needsLeader = "true".equals(headers.get(NEEDS_LEADER));
    ClusterView view = node.view();
    if (stopping || !view.self().inCluster()) {
      return EtcdError.STOPPED.refuse(call);
    }
    if (needsLeader && leaderLoss.isLost()) {
      return EtcdError.NO_LEADER.refuse(call);
    }
    if (!isLongLived(call.getMethodDescriptor())) {
      return next.startCall(call, headers);
    }
    LastingCall<Q, A> open =
        new LastingCall<>(call, needsLeader, CurrentClient.of(call.getAttributes()).session());
    lasting.add(open);
    ServerCall.Listener<Q> listener = open.listen(next.startCall(open, headers));
    if (stopping) {
      // The shutdown may have begun before this call was registered.
      open.end(EtcdError.STOPPED.status());
    }
    if (view.leaderId() < 0) {
      open.endUnlessLeaderIsFound();
    }
    if (open.awaitsNews) {
      probeLater();
    }
    return listener;
  }

  private void probeLater() {
    if (!stopping && probing.compareAndSet(false, true)) {
      timer.schedule(() -> node.probe(this::probed), PROBE_PAUSE_MS);
    }
  }

  private void probed(Response response) {
    probing.set(false);
    // Without a leader, calls end in their own time and with their own text.
    boolean behind =
        response instanceof Failed failed
            && failed.code() != ErrorCode.OVERLOADED
            && node.view().leaderId() >= 0;
    for (LastingCall<?, ?> call : lasting) {
      if (call.awaitsNews && behind) {
        call.end(EtcdError.TIMED_OUT.status());
      } else if (call.awaitsNews) {
        probeLater();
      }
    }
  }

  /** Whether a call may stay open indefinitely. */
  private static boolean isLongLived(MethodDescriptor<?, ?> method) {
    return method.getType() != MethodType.UNARY
        || method.equals(LockGrpc.getLockMethod())
        || method.equals(ElectionGrpc.getCampaignMethod());
  }

  /** Once it was ended here, it takes nothing more from its service. Confined to its event loop. */
  private final class LastingCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
    private final ClientSession session;
    private final boolean awaitsNews;

    /**
     * The status to end with; null if the call goes on without a leader, since its requests wait
     * for one by themselves.
     */
    private final @Nullable Status whenLeaderless;

    private ServerCall.@Nullable Listener<Q> service;
    private boolean ended;

    LastingCall(ServerCall<Q, A> call, boolean needsLeader, ClientSession session) {
      super(call);
      this.session = session;
      this.awaitsNews = !WITHOUT_NEWS.contains(call.getMethodDescriptor());
      this.whenLeaderless =
          needsLeader
              ? EtcdError.NO_LEADER.status()
              : awaitsNews ? EtcdError.TIMED_OUT.status() : null;
    }

    ServerCall.Listener<Q> listen(ServerCall.Listener<Q> listener) {
      service = listener;
      return new SimpleForwardingServerCallListener<>(listener) {
        @Override
        public void onMessage(Q message) {
          if (!ended) {
            super.onMessage(message);
          }
        }

        @Override
        public void onHalfClose() {
          if (!ended) {
            super.onHalfClose();
          }
        }

        @Override
        public void onCancel() {
          if (finish()) {
            super.onCancel();
          }
        }
      };
    }

    /** Ends the call, as if its client had gone. Any thread may call this. */
    void end(@Nullable Status status) {
      if (status == null) {
        return;
      }
      session.execute(() -> {
        if (finish()) {
          delegate().close(status, new Metadata());
          if (service != null) {
            service.onCancel();
          }
        }
      });
    }

    /** For a call that began without a leader: the loss of it was noticed before. */
    void endUnlessLeaderIsFound() {
      session
          .loop()
          .schedule(
              () -> {
                if (!ended && node.view().leaderId() < 0) {
                  end(whenLeaderless);
                }
              },
              LeaderLoss.TIMEOUT_MS);
    }

    /** Returns false if the call has ended before. */
    private boolean finish() {
      lasting.remove(this);
      boolean first = !ended;
      ended = true;
      return first;
    }

    @Override
    public void sendHeaders(Metadata headers) {
      if (!ended) {
        super.sendHeaders(headers);
      }
    }

    @Override
    public void sendMessage(A message) {
      if (!ended) {
        super.sendMessage(message);
      }
    }

    @Override
    public void close(Status status, Metadata trailers) {
      if (finish()) {
        super.close(status, trailers);
      }
    }

    @Override
    public boolean isCancelled() {
      return ended || super.isCancelled();
    }
  }
}
