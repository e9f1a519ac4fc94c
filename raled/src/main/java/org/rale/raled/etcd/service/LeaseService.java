package org.rale.raled.etcd.service;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import org.rale.dstore.LeaseItem;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.StoreLimits;
import org.rale.raled.etcd.proto.LeaseGrantRequest;
import org.rale.raled.etcd.proto.LeaseGrantResponse;
import org.rale.raled.etcd.proto.LeaseGrpc;
import org.rale.raled.etcd.proto.LeaseKeepAliveRequest;
import org.rale.raled.etcd.proto.LeaseKeepAliveResponse;
import org.rale.raled.etcd.proto.LeaseLeasesRequest;
import org.rale.raled.etcd.proto.LeaseLeasesResponse;
import org.rale.raled.etcd.proto.LeaseRevokeRequest;
import org.rale.raled.etcd.proto.LeaseRevokeResponse;
import org.rale.raled.etcd.proto.LeaseStatus;
import org.rale.raled.etcd.proto.LeaseTimeToLiveRequest;
import org.rale.raled.etcd.proto.LeaseTimeToLiveResponse;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/** Leases, which etcd counts in seconds. */
public final class LeaseService extends LeaseGrpc.LeaseImplBase {
  /** etcd raises a shorter time to this one. */
  private static final long SHORTEST_TTL_S = 2;

  private static final long LONGEST_TTL_S = StoreLimits.MAX_LEASE_TTL_MS / 1_000;

  private final EtcdNode node;

  public LeaseService(EtcdNode node) {
    this.node = node;
  }

  @Override
  public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> call) {
    if (request.getID() != 0) {
      call.onError(
          EtcdError.unimplemented("this cluster chooses the id of a lease: leave ID out, or 0"));
    } else if (request.getTTL() > LONGEST_TTL_S) {
      call.onError(EtcdError.TTL_TOO_LARGE.exception());
    } else {
      long ttl = Math.max(SHORTEST_TTL_S, request.getTTL());
      node.answer(
          new Request.Change(new StoreCommand.LeaseGrant(Origin.NONE, ttl * 1_000)),
          Response.LeaseGranted.class,
          granted ->
              LeaseGrantResponse.newBuilder()
                  .setHeader(node.header())
                  .setID(granted.lease())
                  .setTTL(granted.ttlMs() / 1_000)
                  .build(),
          call);
    }
  }

  @Override
  public void leaseRevoke(LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> call) {
    node.answer(
        new Request.Change(new StoreCommand.LeaseRevoke(Origin.NONE, request.getID())),
        Response.LeaseRevoked.class,
        revoked ->
            LeaseRevokeResponse.newBuilder().setHeader(node.header(revoked.revision())).build(),
        call);
  }

  @Override
  public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
      StreamObserver<LeaseKeepAliveResponse> call) {
    return new KeepAliveStream(node, (ServerCallStreamObserver<LeaseKeepAliveResponse>) call);
  }

  /** An unknown lease is an answer with a time of -1, and no error. */
  @Override
  public void leaseTimeToLive(
      LeaseTimeToLiveRequest request, StreamObserver<LeaseTimeToLiveResponse> call) {
    node.submit(
        new Request.LeaseTime(request.getID()),
        response -> {
          if (response instanceof Failed failed && failed.code() != ErrorCode.LEASE_NOT_FOUND) {
            call.onError(EtcdError.of(failed).asRuntimeException());
            return;
          }
          LeaseTimeToLiveResponse.Builder answer =
              LeaseTimeToLiveResponse.newBuilder().setHeader(node.header()).setID(request.getID());
          if (response instanceof Response.LeaseTime time) {
            answer.setTTL(time.leftMs() / 1_000).setGrantedTTL(time.ttlMs() / 1_000);
            if (request.getKeys()) {
              time.keys().forEach(key -> answer.addKeys(KeyValues.string(key)));
            }
          } else {
            answer.setTTL(-1);
          }
          EtcdNode.answer(answer.build(), call);
        });
  }

  @Override
  public void leaseLeases(LeaseLeasesRequest request, StreamObserver<LeaseLeasesResponse> call) {
    node.answer(new Request.Leases(), Response.LeaseList.class, list -> leases(list), call);
  }

  private LeaseLeasesResponse leases(Response.LeaseList list) {
    LeaseLeasesResponse.Builder answer = LeaseLeasesResponse.newBuilder().setHeader(node.header());
    for (LeaseItem lease : list.leases()) {
      answer.addLeases(LeaseStatus.newBuilder().setID(lease.id()));
    }
    return answer.build();
  }
}
