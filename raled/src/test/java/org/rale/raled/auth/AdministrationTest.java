package org.rale.raled.auth;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.rale.access.Need;
import org.rale.access.StoredPassword;
import org.rale.access.Users;
import org.rale.access.UsersFormat;
import org.rale.access.UsersKey;
import org.rale.bytes.Bytes;
import org.rale.raft.Member;
import org.rale.raled.peer.TestNode;
import org.rale.raled.security.SharedSecret;
import org.rale.raled.security.TestConnections;
import org.rale.request.AccessRequest;
import org.rale.request.AccessRequest.AddRole;
import org.rale.request.AccessRequest.AddUser;
import org.rale.request.AccessRequest.ListUsers;
import org.rale.request.AccessRequest.RemoveUser;
import org.rale.request.AccessRequest.SetPassword;
import org.rale.request.AccessResponse;
import org.rale.request.AccessRight;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response.Failed;
import org.rale.request.Secret;
import org.rale.settings.IpNetwork;
import org.rale.wire.Identity;
import org.slf4j.LoggerFactory;

/** Changes of users and roles, and the refusals of {@link Access}, without a real node. */
@ExtendWith(CheapHashes.class)
final class AdministrationTest {
  private static final Failed NO_LEADER = Failed.of(ErrorCode.NO_LEADER, "no leader");
  private static final Caller ALICE = Caller.User.ofCertificate("alice");
  private static final Identity SELF = new Identity(7, 1, 11);
  private static final Member MEMBER = new Member(1, "n1", "203.0.113.1", 7400, 7401, 11, true);

  private final ScriptedAccess users = new ScriptedAccess();
  private final Access access = users.access;
  private final Channel stranger = TestConnections.from("198.51.100.7");

  @AfterEach
  void close() {
    users.close();
  }

  private Failed refusal(Caller caller, AccessRequest request) {
    return ((AccessResponse.Refused) users.ask(caller, request)).failure();
  }

  private boolean beginsGrace(Runnable change) {
    long minuteLater = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
    change.run();
    return access.isInGrace(minuteLater);
  }

  @Test
  void onlyAdministratorsManageUsersAndKeys() {
    Caller bob = users.user("bob");
    users.make(new AddUser("alice", null, AccessRequest.ADMIN));
    access.serveJoins((_, _, _, reply) -> reply.accept(new AccessResponse.Done("joins")));
    access.serveRotations((_, _, _, reply) -> reply.accept(new AccessResponse.Done("rotations")));
    AccessRequest token = new AccessRequest.CreateToken(1_000);
    AccessRequest rotate = new AccessRequest.Rotate(false);
    for (AccessRequest request : List.of(new ListUsers(), token, rotate)) {
      assertThat(refusal(bob, request).message()).isEqualTo("user bob is not an administrator");
    }
    assertThat(users.ask(ALICE, new ListUsers())).isEqualTo(access.users().listUsers());
    assertThat(users.ask(ALICE, new AccessRequest.ListRoles()))
        .isEqualTo(access.users().listRoles());
    assertThat(users.ask(ALICE, token)).isEqualTo(new AccessResponse.Done("joins"));
    assertThat(users.ask(ALICE, rotate)).isEqualTo(new AccessResponse.Done("rotations"));
  }

  @Test
  void S_27_administratorWhomAnotherNodeHasRemovedChangesNothing() {
    users.make(new AddUser("alice", null, AccessRequest.ADMIN));
    users.store(UsersFormat.write(Users.NONE));
    assertThat(refusal(ALICE, new AddRole("r")).message()).contains("there is no user alice");
  }

  @Test
  void withoutRequiredLoginsAnyoneAdministersButOnlyTheOwnerRemovesTheLastAdministrator() {
    access.require(false);
    assertThat(users.ask(Caller.NOBODY, new AddUser("alice", null, AccessRequest.ADMIN)))
        .isEqualTo(
            new AccessResponse.Done(
                "user alice added, without a password: it needs a certificate"));
    assertThat(refusal(Caller.NOBODY, new RemoveUser("alice", true)).message()).contains("last");
    users.make(new RemoveUser("alice", true));
  }

  @Test
  void changeIsRepeatedALimitedNumberOfTimesIfOthersInterfere() {
    users.writeFailures.addAll(Collections.nCopies(19, Failed.revisionMismatch(9)));
    users.make(new AddRole("r"));
    users.writeFailures.addAll(Collections.nCopies(20, Failed.revisionMismatch(9)));
    assertThat(refusal(Caller.OWNER, new AddRole("s")).code())
        .isEqualTo(ErrorCode.REVISION_MISMATCH);
  }

  @Test
  void failedChangeIsExplainedInTermsOfUsersAndNotRepeated() {
    users.writeFailures.add(Failed.of(ErrorCode.UNKNOWN_OUTCOME, "CAS may have happened"));
    users.writeFailures.add(Failed.of(ErrorCode.VALUE_TOO_LARGE, "too large"));
    users.writeFailures.add(NO_LEADER);
    assertThat(refusal(Caller.OWNER, new AddRole("r")).message()).endsWith("role r added");
    assertThat(refusal(Caller.OWNER, new AddRole("r")).message()).contains("no room for more");
    assertThat(refusal(Caller.OWNER, new AddRole("r"))).isEqualTo(NO_LEADER);
    users.stored = NO_LEADER;
    assertThat(refusal(Caller.OWNER, new AddRole("r"))).isEqualTo(NO_LEADER);
  }

  @Test
  void unreadableDocumentIsNotOverwrittenUntilItIsDeleted() {
    users.store(Bytes.utf8("{\"rale_users\":3}"));
    assertThat(refusal(Caller.OWNER, new AddRole("r")).detail()).contains("version 3");
    users.stored = Failed.keyNotFound(UsersKey.KEY);
    users.make(new AddRole("r"));
  }

  @Test
  void firstChangeCreatesARandomNodeKeyThatThenStays() {
    assertThat(access.nodeLogin()).isEmpty();
    assertThat(access.revision()).isZero();
    users.make(new AddRole("r"));
    Bytes key = access.users().nodeKey();
    assertThat(key.toByteArray()).hasSize(32).isNotEqualTo(new byte[32]);
    users.make(new AddRole("s"));
    assertThat(access.users().nodeKey()).isEqualTo(key);
    assertThat(access.nodeLogin()).isPresent();
  }

  @Test
  void graceBeginsOnlyWithAChangeThatCanEndLogins() {
    List<IpNetwork> networks = List.of(new IpNetwork(InetAddress.ofLiteral("192.0.2.0"), 24));
    List<SharedSecret> secrets = List.of(SharedSecret.rotated());
    assertThat(beginsGrace(() -> access.require(true))).isFalse();
    assertThat(beginsGrace(() -> access.require(false))).isFalse();
    assertThat(access.isInGrace()).as("no login to wait for").isFalse();
    assertThat(beginsGrace(() -> access.require(true))).isTrue();
    assertThat(access.isInGrace()).isTrue();
    assertThat(beginsGrace(() -> access.useNetworks(networks))).isTrue();
    assertThat(beginsGrace(() -> access.useNetworks(networks))).isFalse();
    assertThat(beginsGrace(() -> access.useSecrets(secrets))).isTrue();
    assertThat(beginsGrace(() -> access.useSecrets(secrets))).isFalse();
    assertThat(beginsGrace(() -> users.make(new AddUser("bob", new Secret("1"), null)))).isFalse();
    assertThat(beginsGrace(() -> users.make(new SetPassword("bob", new Secret("2"), true))))
        .isFalse();
    assertThat(beginsGrace(() -> users.make(new SetPassword("bob", new Secret("3"), false))))
        .isTrue();
    access.require(false);
    assertThat(access.isInGrace()).as("there are users").isTrue();
  }

  @Test
  void userIsToldToRetryUntilTheUsersAreConfirmed() {
    Channel client = new EmbeddedChannel();
    assertThat(access.refusal(ALICE, client, new Need.Login()).code())
        .isEqualTo(ErrorCode.SHUTTING_DOWN);
    assertThat(access.refusal(Caller.NOBODY, client, new Need.Login()))
        .isEqualTo(Access.NOT_LOGGED_IN);
    assertThat(access.refusal(Caller.NODE, client, new Need.Admin())).isNull();
    assertThat(access.refusal(Caller.NOBODY, client, new Need.Nothing())).isNull();
    assertThat(access.counters().withoutLogin()).isOne();
    assertThat(access.counters().forbidden()).isZero();

    access.turned();
    assertThat(access.refusal(ALICE, client, new Need.Login()).code())
        .isEqualTo(ErrorCode.FORBIDDEN);
    assertThat(access.counters().forbidden()).isOne();
  }

  @Test
  void usersAreConfirmedOnlyOnceAClientNeedsALogin() {
    Request confirmation = new Request.Get(UsersKey.KEY, /* local= */ false);
    access.require(false);
    assertThat(access.isRequiredOfAll()).isFalse();
    assertThat(access.isRequired(TestConnections.from("127.0.0.1"))).isFalse();
    access.turned();
    assertThat(access.isRequired(stranger)).isTrue();
    users.applied = 0;
    access.turned();
    assertThat(users.requests).doesNotContain(confirmation);

    users.applied = 1;
    access.turned();
    access.turned();
    assertThat(users.requests).containsOnlyOnce(confirmation);
  }

  @Test
  void S_26_strangerIsRefusedForGoodOnlyByAMemberThatKnowsAllAddresses() {
    access.require(false);
    assertThat(access.refusal(Caller.NOBODY, stranger, new Need.State()).code())
        .isEqualTo(ErrorCode.SHUTTING_DOWN);

    access.hosts().cluster().viewChanged(TestNode.view(SELF));
    Failed outside = access.refusal(Caller.NOBODY, stranger, new Need.State());
    assertThat(outside.code()).isEqualTo(ErrorCode.NOT_MEMBER);
    assertThat(Access.isForAddress(outside)).isFalse();

    access.hosts().cluster().viewChanged(TestNode.view(SELF, MEMBER));
    Failed refusal = access.refusal(Caller.NOBODY, stranger, new Need.State());
    assertThat(refusal.code()).isEqualTo(ErrorCode.FORBIDDEN);
    assertThat(Access.isForAddress(refusal)).isTrue();
    assertThat(access.hosts().describeRefused()).startsWith("198.51.100.7");
    assertThat(access.refusal(users.user("bob"), stranger, new Need.Admin()).message())
        .isEqualTo("user bob is not an administrator");
  }

  @Test
  void everyKindOfChangeIsStored() {
    List<AccessRight> rights = List.of(new AccessRight(AccessRight.Kind.READ, Bytes.EMPTY));
    users.make(
        new AddRole("r"),
        new AddUser("bob", null, null),
        new AccessRequest.GrantRole("bob", "r"),
        new AccessRequest.GrantRights("r", rights),
        new AccessRequest.RevokeRights("r", rights),
        new AccessRequest.RevokeRole("bob", "r", false),
        new AccessRequest.RemoveRole("r"),
        new RemoveUser("bob", false));
    assertThat(access.users()).isEqualTo(Users.NONE.withNodeKey(access.users().nodeKey()));
  }

  @Test
  void writeGetsTheTimeThatIsLeftOfTheRequest() {
    users.make(new AddRole("r"));
    assertThat(users.lastTimeoutMs)
        .isBetween(ScriptedAccess.TIMEOUT_MS / 2, ScriptedAccess.TIMEOUT_MS);
  }

  @Test
  void turnOfTheNodeLooksAtItsOwnTable() {
    assertThat(access.isRequiredOfAll()).isTrue();
    access.turned();
    assertThat(users.requests).contains(new Request.Get(UsersKey.KEY, /* local= */ true));
  }

  @Test
  void eachHashHasItsOwnSaltAndAWeakOneIsReplaced() {
    users.make(
        new AddUser("bob", new Secret("b1"), null), new AddUser("eve", new Secret("b1"), null));
    StoredPassword first = access.users().user("bob").passwords().getFirst();
    assertThat(access.users().user("eve").passwords().getFirst().salt()).isNotEqualTo(first.salt());

    // The cache knows this hash, so the password matches whatever the number of rounds.
    StoredPassword strong = new StoredPassword(first.rounds() + 1, first.salt(), first.hash());
    StoredPassword weak = new StoredPassword(first.rounds() - 1, first.salt(), first.hash());
    assertThat(afterSamePassword(strong)).isEqualTo(strong);
    assertThat(afterSamePassword(weak).rounds()).isEqualTo(StoredPassword.ROUNDS);
  }

  private StoredPassword afterSamePassword(StoredPassword before) {
    Users.User bob = new Users.User("bob", List.of(before), List.of());
    users.store(
        UsersFormat.write(
            new Users(Bytes.utf8("key"), new TreeMap<>(Map.of("bob", bob)), new TreeMap<>())));
    users.ask(Caller.OWNER, new ListUsers());
    users.make(new SetPassword("bob", new Secret("b1"), false));
    return access.users().user("bob").passwords().getFirst();
  }

  @Test
  void logNamesEachChangeAndItsAuthor() {
    Logger logger = (Logger) LoggerFactory.getLogger(Access.class);
    Level level = logger.getLevel();
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    logger.addAppender(lines);
    logger.setLevel(Level.INFO);
    try {
      access.turned();
      users.make(new AddUser("alice", null, AccessRequest.ADMIN));
      users.ask(ALICE, stranger, new AddRole("logged"));
      users.ask(ALICE, stranger, new AddRole("logged"));
      users.writeFailures.add(Failed.of(ErrorCode.UNKNOWN_OUTCOME, "CAS may have happened"));
      users.ask(ALICE, stranger, new AddRole("doubtful"));
    } finally {
      logger.detachAppender(lines);
      logger.setLevel(level);
    }
    synchronized (lines) {
      assertThat(lines.list)
          .extracting(ILoggingEvent::getFormattedMessage)
          .anyMatch(line -> line.contains("there is no administrator yet"))
          .anyMatch(line ->
              line.startsWith("user alice added") && line.endsWith("(by the control socket)"))
          .contains("role logged added (by user alice at 198.51.100.7)")
          .anyMatch(line -> line.startsWith("outcome unknown") && line.contains("role doubtful"))
          .noneMatch(line -> line.startsWith("role logged already exists"));
    }
  }
}
