package org.rale.raled.etcd.grpc;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;
import org.rale.raled.etcd.service.CurrentClient;
import org.rale.raled.etcd.service.EtcdError;
import org.rale.raled.limits.AnonymousConnections;
import org.rale.raled.session.ClientSession;

/**
 * Counts the input of one call that the service has not received yet. A request beyond the memory
 * limit ends its call, but not its connection.
 */
final class RequestMemory extends ServerStreamTracer {
  static final Factory OF_EACH_CALL =
      new Factory() {
        @Override
        public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
          return new RequestMemory();
        }
      };

  /** A message up to this length is counted with its call, so a lease renewal is never refused. */
  private static final int SHORT_BYTES = 256;

  private @Nullable ClientSession session;
  private boolean streams;
  private long received;

  @Override
  public void serverCallStarted(ServerCallInfo<?, ?> call) {
    session = CurrentClient.of(call.getAttributes()).session();
    streams = call.getMethodDescriptor().getType() != MethodType.UNARY;
  }

  @Override
  public void inboundWireSize(long more) {
    if (session == null) {
      return;
    }
    if (received + more > AnonymousConnections.MAX_MESSAGE_BYTES && session.isAnonymous()) {
      throw Status.UNAUTHENTICATED
          .withDescription("log in before a request of this length")
          .asRuntimeException();
    }
    if (!GrpcConnection.holdRequest(session, counted(received + more) - counted(received))) {
      // grpc ends a call in this way too if its message is too long.
      throw EtcdError.noRoom(streams).asRuntimeException();
    }
    received += more;
  }

  private static long counted(long bytes) {
    return Math.max(0, bytes - SHORT_BYTES);
  }

  @Override
  public void inboundMessageRead(int number, long wireBytes, long uncompressedBytes) {
    if (streams) {
      release();
    }
  }

  @Override
  public void streamClosed(Status status) {
    release();
    session = null;
  }

  private void release() {
    if (session != null) {
      session.requestMemory().add(-counted(received));
      received = 0;
    }
  }
}
