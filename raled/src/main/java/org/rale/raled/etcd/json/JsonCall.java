package org.rale.raled.etcd.json;

import com.google.protobuf.Message;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.Status.Code;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.protocol.Pieces;
import org.rale.raled.etcd.service.CurrentClient;
import org.rale.raled.etcd.service.EtcdError;
import org.rale.raled.http.HttpResponder;
import org.rale.raled.http.Unavailable;
import org.rale.raled.session.Client;

/**
 * A request in JSON, as the service sees it: a call whose client sends no more. Confined to the
 * connection's event loop.
 */
final class JsonCall<Q, A> extends ServerCall<Q, A> implements HttpResponder.Listener {

  /** The methods with one answer that change nothing. All streams may be repeated, too. */
  private static final Set<String> REPEATABLE =
      Set.of(
          "etcdserverpb.KV/Range",
          "etcdserverpb.Lease/LeaseTimeToLive",
          "etcdserverpb.Lease/LeaseLeases",
          "etcdserverpb.Cluster/MemberList",
          "etcdserverpb.Maintenance/Status",
          "etcdserverpb.Auth/Authenticate",
          "v3electionpb.Election/Leader");

  /** One body may hold thousands of requests, and each answer is a write to the socket. */
  private static final int REQUESTS_PER_TURN = 64;

  private final MethodDescriptor<Q, A> method;
  private final HttpResponder out;
  private final ServerCallHandler<Q, A> handler;
  private final Deque<Q> requests = new ArrayDeque<>(1);
  private @Nullable Listener<Q> service;
  private @Nullable A onlyAnswer;
  private long heldBytes;
  private int wanted;
  private boolean scheduled;
  private boolean halfClosed;
  private boolean closed;
  private boolean cancelled;

  JsonCall(ServerMethodDefinition<Q, A> method, HttpResponder out) {
    this.method = method.getMethodDescriptor();
    this.handler = method.getServerCallHandler();
    this.out = out;
  }

  /** Holds the memory for the parsed requests. Without room, ends the call and returns false. */
  boolean hold(long bytes) {
    if (!out.session().requestMemory().tryAdd(bytes)) {
      close(EtcdError.noRoom(method.getType() != MethodType.UNARY), new Metadata());
      return false;
    }
    heldBytes = bytes;
    return true;
  }

  /** Releases the parsed requests and their memory. */
  void release() {
    requests.clear();
    out.session().requestMemory().add(-heldBytes);
    heldBytes = 0;
  }

  /**
   * Passes the requests to their service.
   *
   * @param messages of the type that the method takes
   */
  @SuppressWarnings("unchecked")
  void start(List<?> messages, Metadata headers) {
    requests.addAll((List<Q>) messages);
    out.listen(this);
    Listener<Q> started = handler.startCall(this, headers);
    service = started;
    started.onReady();
    deliver();
  }

  /** As over gRPC, a stream takes no requests while its client does not read the answers. */
  private void deliver() {
    if (service == null) {
      return;
    }
    boolean streams = !method.getType().clientSendsOneMessage();
    for (int turn = 0;
        wanted > 0 && !requests.isEmpty() && (!streams || out.isWritable());
        turn++) {
      if (turn == REQUESTS_PER_TURN) {
        deliverLater();
        return;
      }
      wanted--;
      service.onMessage(requests.remove());
    }
    if (requests.isEmpty() && !halfClosed && !closed && !cancelled) {
      halfClosed = true;
      if (streams) {
        release();
      }
      service.onHalfClose();
    }
  }

  @Override
  public void request(int count) {
    wanted += count;
    deliverLater();
  }

  /** The caller may be the service, and other connections need their turns. */
  private void deliverLater() {
    if (service != null && !requests.isEmpty() && !scheduled) {
      scheduled = true;
      out.session()
          .loop()
          .executeNextRound(() -> {
            scheduled = false;
            deliver();
          });
    }
  }

  @Override
  public void sendHeaders(Metadata headers) {
    // JSON clients read no gRPC metadata.
  }

  @Override
  public void sendMessage(A message) {
    if (closed || cancelled) {
      return;
    }
    if (method.getType().serverSendsOneMessage()) {
      onlyAnswer = message;
    } else {
      MessagePieces.Rendered json = MessagePieces.of((Message) message, /* inStream= */ true);
      out.line(HttpResponseStatus.OK, json.pieces(), json.length());
    }
  }

  @Override
  public void close(Status status, Metadata trailers) {
    if (closed || cancelled) {
      return;
    }
    closed = true;
    release();
    if (status.getCode() == Code.UNAVAILABLE && !out.hasBegun()) {
      unavailable(status);
    } else if (method.getType().serverSendsOneMessage()) {
      answer(status);
    } else {
      if (!status.isOk()) {
        byte[] error = JsonErrors.streamError(status).getBytes(StandardCharsets.UTF_8);
        out.line(JsonErrors.httpStatus(status), Pieces.of(error), error.length);
      }
      out.end();
    }
    if (service != null) {
      service.onComplete();
    }
  }

  private void unavailable(Status status) {
    if (method.getType().serverSendsOneMessage()) {
      out.unavailable(
          REPEATABLE.contains(method.getFullMethodName())
              ? Unavailable.NOT_DONE
              : Unavailable.MAYBE_DONE,
          JsonErrors.error(status));
    } else {
      out.unavailable(Unavailable.NOT_DONE, JsonErrors.streamError(status) + "\n");
    }
  }

  private void answer(Status status) {
    A answer = onlyAnswer;
    if (status.isOk() && answer != null) {
      MessagePieces.Rendered json = MessagePieces.of((Message) answer, /* inStream= */ false);
      out.whole(json.pieces(), json.length());
    } else {
      out.whole(JsonErrors.httpStatus(status), HttpResponder.JSON, JsonErrors.error(status));
    }
  }

  /** Tells the service that the client takes more. */
  @Override
  public void writable() {
    if (service != null && !closed && !cancelled) {
      service.onReady();
      deliverLater();
    }
  }

  /** Tells the service that the client has gone. */
  @Override
  public void closed() {
    if (service != null && !closed && !cancelled) {
      cancelled = true;
      release();
      service.onCancel();
    }
  }

  @Override
  public boolean isReady() {
    return !closed && !cancelled && out.isWritable();
  }

  @Override
  public boolean isCancelled() {
    return cancelled;
  }

  @Override
  public MethodDescriptor<Q, A> getMethodDescriptor() {
    return method;
  }

  @Override
  public Attributes getAttributes() {
    return Attributes.newBuilder()
        .set(CurrentClient.ATTRIBUTE, new Client(out.session(), out.caller()))
        .build();
  }
}
