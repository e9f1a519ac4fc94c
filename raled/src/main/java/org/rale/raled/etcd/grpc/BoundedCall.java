package org.rale.raled.etcd.grpc;

import com.google.protobuf.MessageLite;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.util.List;
import org.rale.raled.etcd.proto.RequestOp;
import org.rale.raled.etcd.proto.TxnRequest;
import org.rale.raled.etcd.service.CurrentClient;
import org.rale.raled.etcd.service.EtcdError;
import org.rale.raled.session.ClientSession;

/**
 * A call that counts itself and its unread answers in the memory of its session. It takes no
 * requests while its client doesn't read, and ends when there is no room.
 */
final class BoundedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
  /** The flow-control window of a call. */
  static final int WINDOW_BYTES = 1 << 20;

  /** The approximate memory that grpc and the services keep for a call. */
  private static final int CALL_BYTES = 1 << 10;

  /** The same for a condition or a step of a transaction, whose encoding may have seven bytes. */
  private static final int PART_BYTES = 256;

  /** An only answer up to this length is counted with its call, and so is never refused. */
  private static final int SHORT_ANSWER_BYTES = 1 << 10;

  /** The same for the unread answers of a stream, which counts as not ready from here on. */
  private static final int READY_BYTES = 4 << 10;

  private final ClientSession session;
  private final boolean streams;
  private ServerCall.Listener<Q> service = new ServerCall.Listener<>() {};
  private long ownBytes;
  private long unreadBytes;

  /** How many requests grpc may still deliver. */
  private long wanted;

  /** How many more the service wants once the client reads. */
  private int deferred;

  private boolean closed;

  /**
   * Whether the call was ended here, and the service is notified as if the client had disconnected.
   */
  private boolean aborted;

  private BoundedCall(ServerCall<Q, A> call) {
    super(call);
    this.session = CurrentClient.of(call.getAttributes()).session();
    this.streams = call.getMethodDescriptor().getType() != MethodType.UNARY;
  }

  /** Serves as a {@link io.grpc.ServerInterceptor}. */
  static <Q, A> ServerCall.Listener<Q> start(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    BoundedCall<Q, A> bounded = new BoundedCall<>(call);
    if (!bounded.hold(0)) {
      bounded.close(EtcdError.noRoom(bounded.streams), new Metadata());
      return bounded.service;
    }
    if (bounded.streams) {
      call.setOnReadyThreshold(READY_BYTES);
    }
    try {
      bounded.service = next.startCall(bounded, headers);
    } catch (RuntimeException e) {
      bounded.release();
      throw e;
    }
    return bounded.new Events();
  }

  /** Holds the memory of the call, and this much input that grpc may buffer for it. */
  private boolean hold(long inputBytes) {
    long bytes = inputBytes + CALL_BYTES + (streams ? READY_BYTES : SHORT_ANSWER_BYTES);
    boolean hasRoom = GrpcConnection.holdRequest(session, bytes - ownBytes);
    if (hasRoom) {
      ownBytes = bytes;
    }
    return hasRoom;
  }

  /** Holds what the objects of a transaction take beyond its encoding, which is counted already. */
  private boolean holdParts(TxnRequest txn) {
    long bytes = (long) parts(txn) * PART_BYTES - CALL_BYTES;
    return bytes <= 0 || hold(Math.max(0, bytes - txn.getSerializedSize()));
  }

  private static int parts(TxnRequest txn) {
    return txn.getCompareCount() + parts(txn.getSuccessList()) + parts(txn.getFailureList());
  }

  private static int parts(List<RequestOp> steps) {
    int parts = steps.size();
    for (RequestOp step : steps) {
      parts += step.hasRequestTxn() ? parts(step.getRequestTxn()) : 0;
    }
    return parts;
  }

  @Override
  public void request(int count) {
    if (unreadBytes > 0) {
      deferred += count;
    } else if (!closed) {
      wanted += count;
      hold(0);
      super.request(count);
    }
  }

  @Override
  public void sendHeaders(Metadata headers) {
    if (!closed) {
      super.sendHeaders(headers);
    }
  }

  @Override
  public void sendMessage(A message) {
    if (closed) {
      return;
    }
    int bytes = ((MessageLite) message).getSerializedSize();
    if (streams) {
      // A service sends on a stream only while the client reads, or for an admitted reply.
      session.replyMemory().add(bytes);
      unreadBytes += bytes;
    } else if (bytes > SHORT_ANSWER_BYTES) {
      if (!session.holdReply(bytes)) {
        abort(Status.UNAVAILABLE.withDescription(ClientSession.NO_ROOM_FOR_REPLY));
        return;
      }
      unreadBytes += bytes;
    }
    super.sendMessage(message);
    if (streams && super.isReady()) {
      answersRead();
    }
  }

  private void answersRead() {
    session.replyMemory().add(-unreadBytes);
    unreadBytes = 0;
    int count = deferred;
    deferred = 0;
    if (count > 0) {
      request(count);
    }
  }

  private void abort(Status status) {
    aborted = true;
    close(status, new Metadata());
    // Later, because the service may be the caller of this method.
    session.execute(() -> service.onCancel());
  }

  @Override
  public void close(Status status, Metadata trailers) {
    if (!closed) {
      closed = true;
      if (streams || unreadBytes > 0) {
        // The end may wait behind unread answers, and grpc would buffer all input until then.
        super.request(Integer.MAX_VALUE);
      }
      super.close(status, trailers);
    }
  }

  private void release() {
    closed = true;
    answersRead();
    GrpcConnection.holdRequest(session, -ownBytes);
    ownBytes = 0;
  }

  private final class Events extends ServerCall.Listener<Q> {
    @Override
    public void onMessage(Q message) {
      if (closed) {
        return;
      }
      wanted--;
      Status refusal = BoundedParser.refusal(getMethodDescriptor(), message);
      if (refusal == null && message instanceof TxnRequest txn && !holdParts(txn)) {
        refusal = EtcdError.noRoom(streams);
      }
      if (refusal != null) {
        abort(refusal);
        return;
      }
      service.onMessage(message);
      if (wanted == 0 && !closed && !hold(WINDOW_BYTES)) {
        abort(EtcdError.noRoom(streams));
      }
    }

    @Override
    public void onHalfClose() {
      if (!closed) {
        service.onHalfClose();
      }
    }

    @Override
    public void onReady() {
      if (!closed && isReady()) {
        answersRead();
        service.onReady();
      }
    }

    @Override
    public void onCancel() {
      release();
      if (!aborted) {
        service.onCancel();
      }
    }

    @Override
    public void onComplete() {
      release();
      if (!aborted) {
        service.onComplete();
      }
    }
  }
}
