package org.rale.raled.etcd.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.rale.access.StoredPassword;
import org.rale.access.Users;
import org.rale.access.Users.User;
import org.rale.access.UsersFormat;
import org.rale.bytes.Bytes;
import org.rale.raled.auth.Access;
import org.rale.raled.auth.Caller;
import org.rale.raled.auth.CheapHashes;
import org.rale.raled.auth.LoginResult;
import org.rale.raled.etcd.proto.KVGrpc;
import org.rale.raled.etcd.proto.LeaseGrpc;
import org.rale.raled.session.Client;
import org.rale.raled.session.ClientSession;
import org.rale.raled.session.SessionFactory;
import org.rale.raled.session.TestSessions;
import org.rale.request.AccessRequest;
import org.rale.request.ErrorCode;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.rale.request.Secret;

/** How the caller of a gRPC call is identified. */
@ExtendWith(CheapHashes.class)
class AuthenticationTest {
  private static final Caller HOST = Caller.User.ofCertificate("host1");
  private static final Secret PASSWORD = new Secret("b1");

  private Access access = access(document());

  @AfterEach
  void close() {
    access.close();
  }

  private static Access access(Response document) {
    return new Access((request, timeoutMs, reply) -> reply.accept(document), () -> 1, true, "");
  }

  private static Response document() {
    StoredPassword password =
        StoredPassword.of(PASSWORD, Bytes.wrap(new byte[StoredPassword.SALT_BYTES]));
    User bob = new User("bob", List.of(password), List.of());
    Users users = new Users(Bytes.EMPTY, new TreeMap<>(Map.of("bob", bob)), new TreeMap<>());
    return new Response.Value(UsersFormat.write(users), 1, 1, 1);
  }

  private ClientSession session() {
    return TestSessions.http(
        new SessionFactory(
            access,
            connection -> (request, timeoutMs, reply) -> {},
            TestSessions.MEMORY_BYTES,
            () -> 0),
        new EmbeddedChannel());
  }

  private Caller.User bob() throws Exception {
    CompletableFuture<LoginResult> login = new CompletableFuture<>();
    session()
        .authenticator()
        .checkPassword(new AccessRequest.Login("bob", PASSWORD), login::complete);
    return ((LoginResult.Accepted) login.get(20, TimeUnit.SECONDS)).caller();
  }

  /** Returns the caller that the service sees, or the code that ends the call before. */
  private <Q, A> Object outcome(MethodDescriptor<Q, A> method, Caller certificate, String token) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    CompletableFuture<Object> outcome = new CompletableFuture<>();
    new Authentication(access)
        .interceptCall(
            new Call<Q, A>(method, new Client(session(), certificate), outcome),
            headers,
            (call, ignored) -> {
              outcome.complete(CurrentClient.get().caller());
              return new ServerCall.Listener<Q>() {};
            });
    return outcome.join();
  }

  private static final class Call<Q, A> extends ServerCall<Q, A> {
    private final MethodDescriptor<Q, A> method;
    private final CompletableFuture<Object> outcome;

    private final Client client;

    Call(MethodDescriptor<Q, A> method, Client client, CompletableFuture<Object> outcome) {
      this.client = client;
      this.method = method;
      this.outcome = outcome;
    }

    @Override
    public Attributes getAttributes() {
      return Attributes.newBuilder().set(CurrentClient.ATTRIBUTE, client).build();
    }

    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(A message) {}

    @Override
    public void close(Status status, Metadata trailers) {
      outcome.complete(status.getCode());
    }

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public MethodDescriptor<Q, A> getMethodDescriptor() {
      return method;
    }
  }

  @Test
  void tokenOverridesTheCertificate() throws Exception {
    Caller.User bob = bob();
    String token = access.token(bob);
    assertThat(outcome(KVGrpc.getRangeMethod(), HOST, token)).isEqualTo(bob);
    assertThat(outcome(KVGrpc.getRangeMethod(), Caller.NODE, token)).hasToString("bob");
  }

  /** Patroni logs in again when another call is refused, but not after this one. */
  @Test
  void invalidTokenIsAnonymousForLeaseKeepAliveButRefusedForRange() throws Exception {
    bob();
    assertThat(outcome(LeaseGrpc.getLeaseKeepAliveMethod(), Caller.NOBODY, "a.b.c"))
        .isEqualTo(Caller.NOBODY);
    assertThat(outcome(KVGrpc.getRangeMethod(), Caller.NOBODY, "a.b.c"))
        .isEqualTo(Status.Code.UNAUTHENTICATED);
  }

  @Test
  void callWithTokenFailsAsUnavailableWhileUsersCannotBeLoaded() {
    access.close();
    access = access(Failed.of(ErrorCode.NOT_MEMBER, "in no cluster"));
    assertThat(outcome(KVGrpc.getRangeMethod(), Caller.NOBODY, "a.b.c"))
        .isEqualTo(Status.Code.UNAVAILABLE);
  }
}
