package org.rale.raled.etcd.grpc;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;
import org.rale.raled.limits.AnonymousConnections;

/**
 * Counts what one call has received and not passed on. A request without room ends its call, and
 * its connection goes on.
 */
final class RequestMemory extends ServerStreamTracer {
  static final Factory OF_EACH_CALL =
      new Factory() {
        @Override
        public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
          return new RequestMemory();
        }
      };

  private @Nullable GrpcConnection connection;
  private boolean lasts;
  private long bytes;

  @Override
  public void serverCallStarted(ServerCallInfo<?, ?> call) {
    connection = call.getAttributes().get(GrpcConnection.KEY);
    lasts = call.getMethodDescriptor().getType() != MethodType.UNARY;
  }

  @Override
  public void inboundWireSize(long more) {
    if (connection == null) {
      return;
    }
    if (bytes + more > AnonymousConnections.MAX_MESSAGE_BYTES
        && AnonymousConnections.include(connection.channel)) {
      throw Status.UNAUTHENTICATED
          .withDescription("log in before a request of this length")
          .asRuntimeException();
    }
    if (!connection.holdRequest(more)) {
      // grpc ends a call in this way too if its message is too long.
      throw BoundedCall.noRoom(lasts).asRuntimeException();
    }
    bytes += more;
  }

  @Override
  public void inboundMessageRead(int number, long wireBytes, long uncompressedBytes) {
    if (lasts) {
      release();
    }
  }

  @Override
  public void streamClosed(Status status) {
    release();
    connection = null;
  }

  private void release() {
    if (connection != null) {
      connection.holdRequest(-bytes);
      bytes = 0;
    }
  }
}
