package org.rale.raled.etcd.service;

import io.grpc.Attributes;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.net.SocketAddress;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.rale.access.Need;
import org.rale.raled.auth.Access;
import org.rale.raled.auth.Caller;
import org.rale.raled.etcd.proto.AuthGrpc;
import org.rale.raled.etcd.proto.ClusterGrpc;
import org.rale.raled.etcd.proto.LeaseGrpc;
import org.rale.raled.etcd.proto.WatchGrpc;

/** Finds out who sends a call, by its token or the certificate of its connection. */
public final class Authentication implements ServerInterceptor {
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  private static final String BEARER = "Bearer ";

  /** What clients ask before they log in, and the streams that have refusals of their own. */
  private static final Set<MethodDescriptor<?, ?>> OPEN =
      Set.of(
          AuthGrpc.getAuthenticateMethod(),
          AuthGrpc.getAuthStatusMethod(),
          ClusterGrpc.getMemberListMethod(),
          LeaseGrpc.getLeaseKeepAliveMethod(),
          WatchGrpc.getWatchMethod());

  private final Access access;
  private final Function<Attributes, Caller> certificates;
  private final Consumer<Attributes> loggedIn;

  /**
   * @param certificates who is behind a call with these attributes, as far as its certificate says
   *     so
   * @param loggedIn gets the attributes of each call whose token or password is valid
   */
  public Authentication(
      Access access, Function<Attributes, Caller> certificates, Consumer<Attributes> loggedIn) {
    this.access = access;
    this.certificates = certificates;
    this.loggedIn = loggedIn;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    boolean known = CallerContext.isKnown();
    SocketAddress from =
        known ? CallerContext.from() : call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    Caller caller = known ? CallerContext.caller() : certificates.apply(call.getAttributes());
    String token = headers.get(TOKEN);
    boolean logsIn = call.getMethodDescriptor().equals(AuthGrpc.getAuthenticateMethod());
    // Whoever logs in with a certificate of another name wants to be the user of the login.
    if (token != null && !known) {
      String bare = token.startsWith(BEARER) ? token.substring(BEARER.length()) : token;
      // Some clients don't log in again when a lease is refused, but give up what they hold.
      boolean keepsAlive = call.getMethodDescriptor().equals(LeaseGrpc.getLeaseKeepAliveMethod());
      Caller ofToken = keepsAlive ? access.callerOnce(bare) : access.caller(bare);
      if (ofToken != null) {
        caller = ofToken;
        loggedIn.accept(call.getAttributes());
      } else if (access.isRequired() && !(keepsAlive && access.isInGrace()) && !logsIn) {
        // A node that knows no users yet can't judge. Clients ask another one then.
        boolean judges = !access.users().users().isEmpty();
        return (judges ? EtcdError.INVALID_TOKEN : EtcdError.STOPPED).refuse(call);
      }
    }
    if (access.isRequired()
        && caller.equals(Caller.NOBODY)
        && !OPEN.contains(call.getMethodDescriptor())
        && access.refusal(caller, new Need.Login()) != null) {
      // Before its request is read.
      return EtcdError.USER_EMPTY.refuse(call);
    }
    return Contexts.interceptCall(
        CallerContext.with(caller, from), logsIn ? noticingLogin(call) : call, headers, next);
  }

  private <Q, A> ServerCall<Q, A> noticingLogin(ServerCall<Q, A> call) {
    return new SimpleForwardingServerCall<>(call) {
      @Override
      public void close(Status status, Metadata trailers) {
        if (status.isOk()) {
          loggedIn.accept(getAttributes());
        }
        super.close(status, trailers);
      }
    };
  }
}
