package org.rale.raled.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.raled.auth.ScriptedAccess.await;

import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.local.LocalAddress;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.rale.access.Need;
import org.rale.raled.limits.AnonymousConnections;
import org.rale.raled.limits.ConnectionGate.Verdict;
import org.rale.raled.security.TestConnections;
import org.rale.request.AccessRequest;
import org.rale.request.AccessRequest.Login;
import org.rale.request.AccessRequest.SetPassword;
import org.rale.request.AccessResponse;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;
import org.rale.request.Secret;

/** Whose rights a connection has after a password, a token or a proof of the secret. */
@ExtendWith(CheapHashes.class)
final class AuthenticatorTest {
  private static final Caller JOINING = new Caller.Joining(_ -> true, _ -> false);
  private static final Map<String, Caller> PROOFS =
      Map.of("member", Caller.NODE, "outsider", JOINING);

  private final ScriptedAccess users = new ScriptedAccess();
  private final Access access = users.access;
  private Channel channel;

  @BeforeEach
  void addBob() {
    users.make(new AccessRequest.AddUser("bob", new Secret("b1"), null));
  }

  @AfterEach
  void close() {
    CheapHashes.duringHash = () -> {};
    users.close();
  }

  private Authenticator connect(Caller caller) {
    channel = TestConnections.from("198.51.100.7");
    new AnonymousConnections(_ -> true).add(channel, null, Verdict.LATE, () -> {});
    return new Authenticator(
        access, channel, caller, text -> Optional.ofNullable(PROOFS.get(text)));
  }

  private boolean isAnonymous() {
    return AnonymousConnections.include(channel);
  }

  private static AccessResponse logIn(Authenticator connection, String user, String password) {
    return await(reply -> connection.logIn(new Login(user, new Secret(password)), reply));
  }

  private Caller callerAfter(Caller before, String user, String password) {
    Authenticator connection = connect(before);
    logIn(connection, user, password);
    return connection.caller();
  }

  private Caller.User bob() {
    return new Caller.User("bob", access.users().user("bob").passwords().getFirst());
  }

  private Failed refusal(Caller caller, Need need) {
    return access.refusal(caller, new EmbeddedChannel(), need);
  }

  @Test
  void passwordMakesItsUserTheCallerExceptOnTheControlSocket() {
    Authenticator connection = connect(Caller.NOBODY);
    assertThat(isAnonymous()).isTrue();
    assertThat(connection.isLoginRequired()).isTrue();
    assertThat(connection.refusalWithoutLogin()).isEqualTo(Access.NOT_LOGGED_IN);
    assertThat(logIn(connection, "bob", "b1"))
        .isEqualTo(new AccessResponse.Done("logged in as bob"));
    assertThat(connection.caller()).isEqualTo(bob());
    assertThat(isAnonymous()).isFalse();
    assertThat(callerAfter(Caller.NODE, "bob", "b1")).isEqualTo(bob());
    assertThat(callerAfter(Caller.OWNER, "bob", "b1")).isEqualTo(Caller.OWNER);
  }

  @Test
  void failedLoginEndsTheRightsOfACertificateButNotOfAnEarlierPassword() {
    assertThat(callerAfter(Caller.NODE, "bob", "")).isEqualTo(Caller.NOBODY);
    assertThat(callerAfter(Caller.User.ofCertificate("bob"), "bob", "")).isEqualTo(Caller.NOBODY);
    assertThat(isAnonymous()).isFalse();
    assertThat(callerAfter(bob(), "bob", "")).isEqualTo(bob());
    assertThat(callerAfter(Caller.NOBODY, "bob", "")).isEqualTo(Caller.NOBODY);
    assertThat(isAnonymous()).isTrue();
  }

  @Test
  void proofOfTheSecretCountsOnlyForTheNodesUser() {
    Caller known = Caller.User.ofCertificate("bob");
    assertThat(callerAfter(Caller.NOBODY, "raled", "member")).isEqualTo(Caller.NODE);
    assertThat(isAnonymous()).isFalse();
    assertThat(callerAfter(known, "raled", "member")).isEqualTo(Caller.NODE);
    assertThat(callerAfter(known, "raled", "outsider")).isEqualTo(known);
    assertThat(callerAfter(Caller.User.ofCertificate("n9"), "raled", "outsider"))
        .isEqualTo(JOINING);
    assertThat(callerAfter(Caller.NOBODY, "raled", "outsider")).isEqualTo(JOINING);
    assertThat(callerAfter(Caller.NOBODY, "no name", "member")).isEqualTo(Caller.NOBODY);
  }

  @Test
  void nodesTokenShowsOnlyTheStateAndTakesNoRightFromAMember() {
    String token = access.nodeLogin().orElseThrow().password().text();
    Caller node = callerAfter(Caller.NOBODY, "raled", token);
    assertThat(refusal(node, new Need.State())).isNull();
    assertThat(refusal(node, new Need.Login()).message()).contains("may only ask for the state");
    assertThat(callerAfter(Caller.NODE, "raled", token)).isEqualTo(Caller.NODE);
    assertThat(callerAfter(JOINING, "raled", "no token")).isEqualTo(JOINING);
    assertThat(callerAfter(Caller.NOBODY, "raled", access.token(bob()))).isEqualTo(Caller.NOBODY);
  }

  @Test
  void tokenIdentifiesItsUserWithOrWithoutBearer() {
    String token = access.token(bob());
    Authenticator connection = connect(Caller.NOBODY);
    assertThat(connection.checkToken(token + "x", false)).isNull();
    assertThat(isAnonymous()).isTrue();
    assertThat(connection.checkToken(token, false)).isEqualTo(bob());
    assertThat(connection.checkToken("bearer " + token, false)).isEqualTo(bob());
    assertThat(isAnonymous()).isFalse();
    assertThat(access.token(Caller.User.ofCertificate("bob"))).isEmpty();
  }

  @Test
  void loginLastsAsLongAsItsPassword() {
    Caller first = bob();
    users.make(new SetPassword("bob", new Secret("b1"), false));
    assertThat(bob()).as("the same password keeps its hash").isEqualTo(first);

    users.make(new SetPassword("bob", new Secret("b2"), true));
    assertThat(refusal(bob(), new Need.Login())).isNull();
    assertThat(refusal(first, new Need.Nothing())).isNull();
    assertThat(access.counters().formerPassword()).isEmpty();
    assertThat(refusal(first, new Need.Login())).isNull();
    assertThat(access.counters().formerPassword()).isEqualTo(Map.of("bob", 1L));

    users.make(new SetPassword("bob", new Secret("b2"), false));
    assertThat(refusal(first, new Need.Login()).message()).contains("the login as bob has ended");
  }

  @Test
  void eachPasswordIsHashedOnceAndAWrongOneIsCounted() {
    AtomicInteger hashes = new AtomicInteger();
    CheapHashes.duringHash = hashes::incrementAndGet;
    assertThat(callerAfter(Caller.NOBODY, "bob", "b1")).isEqualTo(bob());
    assertThat(hashes).hasValue(0);
    for (int i = 0; i < 2; i++) {
      assertThat(logIn(connect(Caller.NOBODY), "bob", "typo"))
          .isEqualTo(new AccessResponse.Refused(Logins.wrongPassword("bob")));
    }
    assertThat(hashes).hasValue(1);
    assertThat(access.counters().loginsFailed()).isEqualTo(2);
  }

  @Test
  void unknownUserCostsAHashTooAndIsNotCalledWrongWithoutALeader() {
    AtomicInteger hashes = new AtomicInteger();
    CheapHashes.duringHash = hashes::incrementAndGet;
    users.stored = Failed.of(ErrorCode.NO_LEADER, "no leader");
    AccessResponse.Refused refused =
        (AccessResponse.Refused) logIn(connect(Caller.NOBODY), "eve", "b1");
    assertThat(refused.failure().code()).isEqualTo(ErrorCode.NO_LEADER);
    assertThat(hashes).hasValue(1);
    assertThat(access.counters().loginsFailed()).isZero();
  }

  @Test
  void latestLoginDecidesEvenIfAnEarlierOneEndsAfterIt() {
    addAliceAtAnotherNode();
    users.ask(Caller.OWNER, new AccessRequest.ListUsers());
    Semaphore hashes = new Semaphore(0);
    CheapHashes.duringHash = hashes::acquireUninterruptibly;
    Authenticator connection = connect(Caller.NOBODY);
    CompletableFuture<AccessResponse> earlier = new CompletableFuture<>();
    connection.logIn(new Login("alice", new Secret("a1")), earlier::complete);
    logIn(connection, "bob", "b1");
    hashes.release();

    assertThat(ScriptedAccess.<AccessResponse>await(earlier::thenAccept))
        .isInstanceOf(AccessResponse.Done.class);
    assertThat(connection.caller()).isEqualTo(bob());
  }

  @Test
  void joinNeedsTlsAndAWrongTokenCountsAsAFailedLogin() {
    AccessRequest.Join join =
        new AccessRequest.Join(
            new Secret("s"), new Secret("m"), "n", false, "192.0.2.1", 1, 2, null);
    AccessResponse.Refused plain =
        (AccessResponse.Refused)
            ScriptedAccess.<AccessResponse>await(reply -> connect(Caller.NOBODY).join(join, reply));
    assertThat(plain.failure().message()).startsWith("JOIN needs TLS");

    AccessResponse admitted = new AccessResponse.Done("admitted");
    AccessResponse wrong = new AccessResponse.Refused(Permissions.forbidden("wrong token", "ask"));
    for (AccessResponse outcome :
        new AccessResponse[] {admitted, new AccessResponse.Refused(Access.BUSY), wrong}) {
      assertThat(access.counters().loginsFailed()).isZero();
      access.serveJoins((_, _, _, reply) -> reply.accept(outcome));
      AccessResponse response = await(reply -> access.join(channel.remoteAddress(), join, reply));
      assertThat(response).isEqualTo(outcome);
    }
    assertThat(access.counters().loginsFailed()).isOne();
  }

  @Test
  void passwordFromAnotherNodeIsAcceptedAtOnceAndThenCached() {
    assertThat(callerAfter(Caller.NOBODY, "alice", "a1")).isEqualTo(Caller.NOBODY);
    addAliceAtAnotherNode();
    AtomicInteger hashes = new AtomicInteger();
    CheapHashes.duringHash = hashes::incrementAndGet;
    for (int i = 0; i < 2; i++) {
      assertThat(callerAfter(Caller.NOBODY, "alice", "a1")).hasToString("alice");
    }
    assertThat(hashes).hasValue(1);
  }

  @Test
  void clusterWithoutUsersCallsEveryPasswordWrongHoweverManyAreTried() {
    try (ScriptedAccess empty = new ScriptedAccess()) {
      Login login = new Login("bob", new Secret("b1"));
      LoginResult wrong = new LoginResult.Refused(Logins.wrongPassword("bob"));
      empty.access.turned();
      assertThat(
              ScriptedAccess.<LoginResult>await(
                  reply -> empty.access.login(login, LocalAddress.ANY, reply)))
          .isEqualTo(wrong);
      // The pause delays each refusal, but not its count.
      for (int i = 0; i < 100; i++) {
        empty.access.login(login, LocalAddress.ANY, _ -> {});
      }
      assertThat(empty.access.counters().loginsFailed()).isEqualTo(101);
    }
  }

  @Test
  void trustedHostNeedsNoLoginUnlessAllDo() {
    access.require(false);
    assertThat(
            new Authenticator(access, new EmbeddedChannel(), Caller.NOBODY, _ -> Optional.empty())
                .isLoginRequired())
        .isFalse();
  }

  /** Adds a user whose password this node has neither read nor cached. */
  private void addAliceAtAnotherNode() {
    try (ScriptedAccess otherNode = new ScriptedAccess()) {
      otherNode.stored = users.stored;
      otherNode.applied = users.applied;
      otherNode.make(new AccessRequest.AddUser("alice", new Secret("a1"), AccessRequest.ADMIN));
      users.stored = otherNode.stored;
    }
  }
}
