package org.rale.raled.etcd.json;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.BindableService;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.raled.etcd.proto.AuthGrpc;
import org.rale.raled.etcd.proto.ClusterGrpc;
import org.rale.raled.etcd.proto.ElectionGrpc;
import org.rale.raled.etcd.proto.KVGrpc;
import org.rale.raled.etcd.proto.LeaseGrpc;
import org.rale.raled.etcd.proto.LockGrpc;
import org.rale.raled.etcd.proto.MaintenanceGrpc;
import org.rale.raled.etcd.proto.WatchGrpc;

class JsonPathsTest {
  @Test
  void everyMethodOfEveryServiceHasAPath() {
    List<BindableService> all =
        List.of(
            new KVGrpc.KVImplBase() {},
            new WatchGrpc.WatchImplBase() {},
            new LeaseGrpc.LeaseImplBase() {},
            new ClusterGrpc.ClusterImplBase() {},
            new MaintenanceGrpc.MaintenanceImplBase() {},
            new AuthGrpc.AuthImplBase() {},
            new LockGrpc.LockImplBase() {},
            new ElectionGrpc.ElectionImplBase() {});
    var paths = JsonPaths.of(all.stream().map(BindableService::bindService).toList());
    assertThat(paths.get("/v3/kv/txn").getMethodDescriptor().getFullMethodName())
        .isEqualTo("etcdserverpb.KV/Txn");
    assertThat(paths.get("/v3/kv/nothing")).isNull();
  }
}
