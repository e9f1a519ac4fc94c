package org.rale.raled.etcd.service;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import org.rale.raled.etcd.proto.HealthCheckRequest;
import org.rale.raled.etcd.proto.HealthCheckResponse;
import org.rale.raled.etcd.proto.HealthCheckResponse.ServingStatus;
import org.rale.raled.etcd.proto.HealthGrpc;

/**
 * gRPC's health service. As in etcd, it knows only the server as a whole, and needs no leader: a
 * liveness probe must not restart the nodes that are left of a cluster. {@link OpenCalls} turns its
 * callers away while the node takes no calls.
 */
public final class HealthService extends HealthGrpc.HealthImplBase {
  @Override
  public void check(HealthCheckRequest request, StreamObserver<HealthCheckResponse> call) {
    if (request.getService().isEmpty()) {
      EtcdNode.answer(answer(ServingStatus.SERVING), call);
    } else {
      call.onError(Status.NOT_FOUND.withDescription("unknown service").asRuntimeException());
    }
  }

  /** The stream stays open until the node stops. */
  @Override
  public void watch(HealthCheckRequest request, StreamObserver<HealthCheckResponse> call) {
    call.onNext(
        answer(
            request.getService().isEmpty()
                ? ServingStatus.SERVING
                : ServingStatus.SERVICE_UNKNOWN));
  }

  private static HealthCheckResponse answer(ServingStatus status) {
    return HealthCheckResponse.newBuilder().setStatus(status).build();
  }
}
