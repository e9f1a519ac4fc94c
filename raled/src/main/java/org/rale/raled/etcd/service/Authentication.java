package org.rale.raled.etcd.service;

import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import org.rale.raled.auth.Access;
import org.rale.raled.auth.Caller;
import org.rale.raled.auth.Permissions;
import org.rale.raled.etcd.proto.AuthGrpc;
import org.rale.raled.etcd.proto.LeaseGrpc;
import org.rale.raled.session.Client;

/** Identifies the sender of a call, by its token or the certificate of its connection. */
public record Authentication(Access access) implements ServerInterceptor {
  /** The header in which clients send their token. */
  public static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    Client client = CurrentClient.of(call.getAttributes());
    MethodDescriptor<Q, A> method = call.getMethodDescriptor();
    boolean required = client.session().authenticator().isLoginRequired();
    String token = headers.get(TOKEN);
    if (token != null) {
      // Some clients don't log in again when a renewal is refused, but give up their locks.
      boolean renews = method.equals(LeaseGrpc.getLeaseKeepAliveMethod());
      Caller ofToken =
          client.session().authenticator().checkToken(token, /* evenIfExpired= */ renews);
      if (ofToken != null) {
        // A token overrides the certificate's user.
        client = new Client(client.session(), ofToken);
      } else if (required
          && !(renews && access.isInGrace())
          && !method.equals(AuthGrpc.getAuthenticateMethod())) {
        // A node that knows no users yet can't check a token. Clients ask another node then.
        boolean knowsUsers = !access.users().users().isEmpty();
        return (knowsUsers ? EtcdError.INVALID_TOKEN : EtcdError.STOPPED).refuse(call);
      }
    }
    if (required
        && client.caller().equals(Caller.NOBODY)
        && !Permissions.isOpen(method.getFullMethodName())) {
      // Before its request is read.
      return EtcdError.refuse(
          call, EtcdError.of(client.session().authenticator().refusalWithoutLogin()));
    }
    return Contexts.interceptCall(CurrentClient.context(client), call, headers, next);
  }
}
