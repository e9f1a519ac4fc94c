package org.rale.raled.etcd.service;

import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import org.rale.bytes.Bytes;
import org.rale.raft.Member;
import org.rale.raled.auth.Caller;
import org.rale.raled.etcd.proto.ClusterGrpc;
import org.rale.raled.etcd.proto.MemberListRequest;
import org.rale.raled.etcd.proto.MemberListResponse;
import org.rale.raled.members.MemberAddress;
import org.rale.raled.security.Tls;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response.Failed;

/** etcd's Cluster service: lists the members and their URLs. */
public final class ClusterService extends ClusterGrpc.ClusterImplBase {
  private final EtcdNode node;
  private final ClientUrls urls;

  public ClusterService(EtcdNode node, ClientUrls urls) {
    this.node = node;
    this.urls = urls;
  }

  @Override
  public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> call) {
    if (!request.getLinearizable()) {
      answer(call);
      return;
    }
    // After a linearizable read of any key, this node knows all earlier membership changes.
    // The node reads in its own name, because clients list the members before they log in.
    node.submit(
        Caller.NODE,
        new Request.Get(Bytes.utf8("members"), /* local= */ false),
        EtcdNode.timeLeftMs(),
        response -> {
          if (response instanceof Failed failed && failed.code() != ErrorCode.KEY_NOT_FOUND) {
            call.onError(EtcdError.of(failed).asRuntimeException());
          } else {
            answer(call);
          }
        });
  }

  /**
   * Patroni keeps the list for five minutes, so a guessed URL could leave it with only this node.
   */
  private void answer(StreamObserver<MemberListResponse> call) {
    var _ =
        urls.firstReports()
            .get()
            .thenRun(Context.current().wrap(() -> EtcdNode.answer(members(), call)));
  }

  private MemberListResponse members() {
    MemberListResponse.Builder answer = MemberListResponse.newBuilder().setHeader(node.header());
    for (Member member : node.view().membership().members()) {
      answer.addMembers(
          org.rale.raled.etcd.proto.Member.newBuilder()
              .setID(member.id())
              .setName(member.name())
              .addPeerURLs("http://" + MemberAddress.of(member))
              .addClientURLs(urls.of(member, Tls.isUsedOn(CurrentClient.get().session().channel())))
              .setIsLearner(!member.voter()));
    }
    return answer.build();
  }
}
