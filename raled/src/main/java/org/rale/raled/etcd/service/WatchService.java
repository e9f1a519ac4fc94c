package org.rale.raled.etcd.service;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.HashMap;
import java.util.Map;
import org.rale.raled.etcd.proto.WatchGrpc;
import org.rale.raled.etcd.proto.WatchRequest;
import org.rale.raled.etcd.proto.WatchResponse;
import org.rale.raled.session.ClientSession;

/** Subscriptions to changes of keys. */
public final class WatchService extends WatchGrpc.WatchImplBase {
  private static final int MAX_OF_NODE = 2_500;
  private static final int MAX_OF_CONNECTION = 1_000;

  private final EtcdNode node;
  private final Map<ClientSession, Integer> ofConnections = new HashMap<>();
  private int ofNode;

  public WatchService(EtcdNode node) {
    this.node = node;
  }

  @Override
  public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> call) {
    return new WatchStream(node, this, (ServerCallStreamObserver<WatchResponse>) call);
  }

  /** Counts a watch. Returns false if the node or the connection has too many. */
  synchronized boolean add(ClientSession client) {
    if (ofNode == MAX_OF_NODE || ofConnections.getOrDefault(client, 0) == MAX_OF_CONNECTION) {
      return false;
    }
    ofNode++;
    ofConnections.merge(client, 1, Integer::sum);
    return true;
  }

  synchronized void remove(ClientSession client) {
    ofNode--;
    ofConnections.computeIfPresent(client, (_, count) -> count == 1 ? null : count - 1);
  }
}
