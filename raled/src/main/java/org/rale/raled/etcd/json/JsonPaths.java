package org.rale.raled.etcd.json;

import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** The paths of etcd's JSON interface, and their gRPC methods. */
final class JsonPaths {
  private static final Map<String, String> METHODS =
      Map.ofEntries(
          Map.entry("/v3/kv/range", "etcdserverpb.KV/Range"),
          Map.entry("/v3/kv/put", "etcdserverpb.KV/Put"),
          Map.entry("/v3/kv/deleterange", "etcdserverpb.KV/DeleteRange"),
          Map.entry("/v3/kv/txn", "etcdserverpb.KV/Txn"),
          Map.entry("/v3/kv/compaction", "etcdserverpb.KV/Compact"),
          Map.entry("/v3/watch", "etcdserverpb.Watch/Watch"),
          Map.entry("/v3/lease/grant", "etcdserverpb.Lease/LeaseGrant"),
          Map.entry("/v3/lease/keepalive", "etcdserverpb.Lease/LeaseKeepAlive"),
          Map.entry("/v3/lease/revoke", "etcdserverpb.Lease/LeaseRevoke"),
          Map.entry("/v3/kv/lease/revoke", "etcdserverpb.Lease/LeaseRevoke"),
          Map.entry("/v3/lease/timetolive", "etcdserverpb.Lease/LeaseTimeToLive"),
          Map.entry("/v3/kv/lease/timetolive", "etcdserverpb.Lease/LeaseTimeToLive"),
          Map.entry("/v3/lease/leases", "etcdserverpb.Lease/LeaseLeases"),
          Map.entry("/v3/kv/lease/leases", "etcdserverpb.Lease/LeaseLeases"),
          Map.entry("/v3/cluster/member/list", "etcdserverpb.Cluster/MemberList"),
          Map.entry("/v3/cluster/member/add", "etcdserverpb.Cluster/MemberAdd"),
          Map.entry("/v3/cluster/member/remove", "etcdserverpb.Cluster/MemberRemove"),
          Map.entry("/v3/cluster/member/update", "etcdserverpb.Cluster/MemberUpdate"),
          Map.entry("/v3/cluster/member/promote", "etcdserverpb.Cluster/MemberPromote"),
          Map.entry("/v3/maintenance/alarm", "etcdserverpb.Maintenance/Alarm"),
          Map.entry("/v3/maintenance/status", "etcdserverpb.Maintenance/Status"),
          Map.entry("/v3/maintenance/defragment", "etcdserverpb.Maintenance/Defragment"),
          Map.entry("/v3/maintenance/hash", "etcdserverpb.Maintenance/Hash"),
          Map.entry("/v3/maintenance/hashkv", "etcdserverpb.Maintenance/HashKV"),
          Map.entry("/v3/maintenance/snapshot", "etcdserverpb.Maintenance/Snapshot"),
          Map.entry("/v3/maintenance/transfer-leadership", "etcdserverpb.Maintenance/MoveLeader"),
          Map.entry("/v3/maintenance/downgrade", "etcdserverpb.Maintenance/Downgrade"),
          Map.entry("/v3/auth/enable", "etcdserverpb.Auth/AuthEnable"),
          Map.entry("/v3/auth/disable", "etcdserverpb.Auth/AuthDisable"),
          Map.entry("/v3/auth/status", "etcdserverpb.Auth/AuthStatus"),
          Map.entry("/v3/auth/authenticate", "etcdserverpb.Auth/Authenticate"),
          Map.entry("/v3/auth/user/add", "etcdserverpb.Auth/UserAdd"),
          Map.entry("/v3/auth/user/get", "etcdserverpb.Auth/UserGet"),
          Map.entry("/v3/auth/user/list", "etcdserverpb.Auth/UserList"),
          Map.entry("/v3/auth/user/delete", "etcdserverpb.Auth/UserDelete"),
          Map.entry("/v3/auth/user/changepw", "etcdserverpb.Auth/UserChangePassword"),
          Map.entry("/v3/auth/user/grant", "etcdserverpb.Auth/UserGrantRole"),
          Map.entry("/v3/auth/user/revoke", "etcdserverpb.Auth/UserRevokeRole"),
          Map.entry("/v3/auth/role/add", "etcdserverpb.Auth/RoleAdd"),
          Map.entry("/v3/auth/role/get", "etcdserverpb.Auth/RoleGet"),
          Map.entry("/v3/auth/role/list", "etcdserverpb.Auth/RoleList"),
          Map.entry("/v3/auth/role/delete", "etcdserverpb.Auth/RoleDelete"),
          Map.entry("/v3/auth/role/grant", "etcdserverpb.Auth/RoleGrantPermission"),
          Map.entry("/v3/auth/role/revoke", "etcdserverpb.Auth/RoleRevokePermission"),
          Map.entry("/v3/lock/lock", "v3lockpb.Lock/Lock"),
          Map.entry("/v3/lock/unlock", "v3lockpb.Lock/Unlock"),
          Map.entry("/v3/election/campaign", "v3electionpb.Election/Campaign"),
          Map.entry("/v3/election/proclaim", "v3electionpb.Election/Proclaim"),
          Map.entry("/v3/election/leader", "v3electionpb.Election/Leader"),
          Map.entry("/v3/election/observe", "v3electionpb.Election/Observe"),
          Map.entry("/v3/election/resign", "v3electionpb.Election/Resign"));

  private JsonPaths() {}

  /**
   * Returns the methods of these services by path.
   *
   * @throws IllegalArgumentException if a method has no path, or a path no method
   */
  static Map<String, ServerMethodDefinition<?, ?>> of(List<ServerServiceDefinition> services) {
    Map<String, ServerMethodDefinition<?, ?>> byName =
        services.stream()
            .flatMap(service -> service.getMethods().stream())
            .collect(
                Collectors.toMap(
                    method -> method.getMethodDescriptor().getFullMethodName(), method -> method));
    if (!byName.keySet().equals(Set.copyOf(METHODS.values()))) {
      throw new IllegalArgumentException("the paths don't match the methods " + byName.keySet());
    }
    return METHODS.keySet().stream()
        .collect(Collectors.toMap(path -> path, path -> byName.get(METHODS.get(path))));
  }
}
