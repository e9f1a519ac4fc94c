package org.rale.raled.etcd.service;

import io.grpc.Attributes;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.net.SocketAddress;
import java.util.function.Function;
import org.rale.raled.access.Access;
import org.rale.raled.access.Caller;
import org.rale.raled.etcd.proto.AuthGrpc;
import org.rale.raled.etcd.proto.LeaseGrpc;

/** Finds out who sends a call, by its token or the certificate of its connection. */
public final class Authentication implements ServerInterceptor {
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  private static final String BEARER = "Bearer ";

  private final Access access;
  private final Function<Attributes, Caller> certificates;

  /**
   * @param certificates who is behind a call with these attributes, as far as its certificate says
   *     so
   */
  public Authentication(Access access, Function<Attributes, Caller> certificates) {
    this.access = access;
    this.certificates = certificates;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    boolean known = CallerContext.isKnown();
    SocketAddress from =
        known ? CallerContext.from() : call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    Caller caller = known ? CallerContext.caller() : certificates.apply(call.getAttributes());
    String token = headers.get(TOKEN);
    // Whoever logs in with a certificate of another name wants to be the user of the login.
    if (token != null && !known && !(caller instanceof Caller.Administrator)) {
      String bare = token.startsWith(BEARER) ? token.substring(BEARER.length()) : token;
      // Some clients don't log in again when a lease is refused, but give up what they hold.
      boolean keepsAlive = call.getMethodDescriptor().equals(LeaseGrpc.getLeaseKeepAliveMethod());
      Caller ofToken = keepsAlive ? access.callerOnce(bare) : access.caller(bare);
      if (ofToken != null) {
        caller = ofToken;
      } else if (access.isRequired()
          && !(keepsAlive && access.isInGrace())
          && !call.getMethodDescriptor().equals(AuthGrpc.getAuthenticateMethod())) {
        // A node that knows no users yet can't judge. Clients ask another one then.
        boolean judges = !access.users().users().isEmpty();
        call.close((judges ? EtcdError.INVALID_TOKEN : EtcdError.STOPPED).status(), new Metadata());
        return new ServerCall.Listener<>() {};
      }
    }
    return Contexts.interceptCall(CallerContext.with(caller, from), call, headers, next);
  }
}
