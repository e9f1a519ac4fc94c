package org.rale.raled.etcd.service;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.Map;

/** Refuses the calls of etcd that RALE lacks, and names the alternative. */
public final class UnsupportedCalls implements ServerInterceptor {
  private static final String MEMBERS =
      "the members of this cluster are changed by \"ralectrl ADD\" and \"ralectrl REMOVE\"";

  /** By full names of methods. */
  private static final Map<String, String> INSTEAD =
      Map.of(
          "etcdserverpb.Cluster/MemberAdd",
          MEMBERS,
          "etcdserverpb.Cluster/MemberRemove",
          MEMBERS,
          "etcdserverpb.Cluster/MemberUpdate",
          MEMBERS,
          "etcdserverpb.Cluster/MemberPromote",
          "a learner of this cluster is promoted automatically, once it has caught up",
          "etcdserverpb.Maintenance/Downgrade",
          "the nodes of this cluster are upgraded or downgraded one by one");

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    String method = call.getMethodDescriptor().getFullMethodName();
    String instead = INSTEAD.get(method);
    if (instead == null) {
      return next.startCall(call, headers);
    }
    call.close(Status.UNIMPLEMENTED.withDescription(instead), new Metadata());
    return new ServerCall.Listener<>() {};
  }
}
