package org.rale.raled.etcd.service;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import java.util.function.Consumer;
import org.rale.bytes.Bytes;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.raled.etcd.proto.LeaderKey;
import org.rale.raled.etcd.proto.LockGrpc;
import org.rale.raled.etcd.proto.LockRequest;
import org.rale.raled.etcd.proto.LockResponse;
import org.rale.raled.etcd.proto.UnlockRequest;
import org.rale.raled.etcd.proto.UnlockResponse;
import org.rale.request.Request;
import org.rale.request.Response;

/** Locks. The client that holds one has the oldest key under its name. */
public final class LockService extends LockGrpc.LockImplBase {
  private final EtcdNode node;

  public LockService(EtcdNode node) {
    this.node = node;
  }

  @Override
  public void lock(LockRequest request, StreamObserver<LockResponse> call) {
    Consumer<LeaderKey.Builder> won =
        key ->
            EtcdNode.answer(
                LockResponse.newBuilder().setHeader(node.header()).setKey(key.getKey()).build(),
                call);
    new LockContender(node, call, request.getName(), request.getLease(), won).enter(Bytes.EMPTY);
  }

  @Override
  public void unlock(UnlockRequest request, StreamObserver<UnlockResponse> call) {
    EtcdError.guard(call, () -> unlock(Ranges.of(request.getKey(), ByteString.EMPTY).from(), call));
  }

  private void unlock(Bytes key, StreamObserver<UnlockResponse> call) {
    node.answer(
        new Request.Change(new StoreCommand.Delete(Origin.NONE, key)),
        Response.Deleted.class,
        done -> UnlockResponse.newBuilder().setHeader(node.header(done.revision())).build(),
        call);
  }
}
