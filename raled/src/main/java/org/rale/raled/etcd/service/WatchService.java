package org.rale.raled.etcd.service;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import org.rale.raled.etcd.proto.WatchGrpc;
import org.rale.raled.etcd.proto.WatchRequest;
import org.rale.raled.etcd.proto.WatchResponse;

/** Subscriptions to changes of keys. */
public final class WatchService extends WatchGrpc.WatchImplBase {
  private final EtcdNode node;

  private final WatchCount watches = new WatchCount();

  public WatchService(EtcdNode node) {
    this.node = node;
  }

  @Override
  public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> call) {
    return new WatchStream(node, watches, (ServerCallStreamObserver<WatchResponse>) call);
  }
}
