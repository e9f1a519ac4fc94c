package org.rale.raled.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.rale.access.Need;
import org.rale.bytes.Bytes;
import org.rale.raled.auth.GuardedNode.Client;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.rale.request.Secret;

/** Logins and permissions, tested through the text protocol. */
@ExtendWith(CheapHashes.class)
@Tag("slow")
final class AccessTest {
  private static final InetSocketAddress FROM = new InetSocketAddress("127.0.0.1", 1);

  @TempDir Path directory;
  private GuardedNode node;
  private Client owner;

  @BeforeEach
  void start() throws Exception {
    node = new GuardedNode(directory, /* required= */ true);
    owner = node.client(Caller.OWNER);
    done("USER ADD alice a1 admin");
    done("ROLE ADD app");
    done("ROLE GRANT app READWRITE jobs/");
    done("USER ADD bob b1 app");
    done("PUT jobs/1 x");
    done("PUT other secret");
  }

  @AfterEach
  void stop() throws Exception {
    node.close();
  }

  private void done(String line) throws Exception {
    assertThat(owner.ask(line)).as(line).startsWith("OK");
  }

  private static void succeeds(Client client, String... lines) throws Exception {
    for (String line : lines) {
      assertThat(client.ask(line)).as(line).doesNotContain("ERROR", "\"error\"");
    }
  }

  private static void isRefused(Client client, String line, String why) throws Exception {
    assertThat(client.ask(line)).as(line).startsWith("ERROR: " + why);
  }

  @Test
  void unknownOutcomeOfUserChangeNamesTheUserNotTheInternalKey() throws Exception {
    node.losesOutcomes = true;
    assertThat(owner.ask("USER ADD carol c1"))
        .contains("outcome unknown", "user carol added")
        .doesNotContain("CAS");
  }

  @Test
  void anonymousClientMayOnlyPing() throws Exception {
    Client nobody = node.client(Caller.NOBODY);
    assertThat(nobody.ask("PING")).isEqualTo("OK: PONG");
    for (String line :
        new String[] {
          "GET jobs/1",
          "PUT k v",
          "STATUS",
          "LIST",
          "KEYS",
          "USER LIST",
          "ROLE LIST",
          "TOKEN",
          "BACKUP",
          "USER ADD eve e1 admin",
          "REMOVE 1",
          "LEASE GRANT 10",
          "LEASE KEEPALIVE 1",
          "WATCH-LEADER"
        }) {
      isRefused(nobody, line, "this request needs a login; log in first: AUTH user password");
    }
    assertThat(node.access.counters().withoutLogin()).isEqualTo(14);
  }

  @Test
  void onlyAdministratorsMayWritePgConfigKeys() throws Exception {
    done("ROLE GRANT app READWRITE pg");
    Client bob = node.client("bob", "b1");
    succeeds(node.client("alice", "a1"), "PUT pg-config/main/current x");
    succeeds(bob, "PUT pg/main/pause x", "GET pg-config/main/current");
    isRefused(bob, "PUT pg-config/main/current y", "user bob is not an administrator");
    isRefused(bob, "DELETE pg-config/main/current", "user bob is not an administrator");
  }

  @Test
  void widerDeletionIsRefusedOnlyIfItCoversPgConfigKeys() throws Exception {
    done("ROLE GRANT app READWRITE");
    Client bob = node.client("bob", "b1");
    String delete = "{\"command\":\"DELETE\",\"prefix\":\"pg\"}";
    succeeds(bob, "PUT pg-config x", "PUT pg-config0 x");
    assertThat(bob.ask(delete)).contains("\"deleted\":2");

    done("PUT pg-config/main/backup policy");
    succeeds(bob, "PUT pg/own x");
    assertThat(bob.ask(delete)).contains("FORBIDDEN", "may not delete the keys below pg-config/");
    succeeds(bob, "GET pg-config/main/backup", "GET pg/own");
    assertThat(node.client("alice", "a1").ask(delete)).contains("\"deleted\":2");
  }

  @Test
  void userMayNotRevokeTheLeaseOfAPgConfigKey() throws Exception {
    done("ROLE GRANT app READWRITE");
    Client bob = node.client("bob", "b1");
    String lease = bob.ask("LEASE GRANT 600").substring("OK: ".length());
    done("LEASE PUT " + lease + " pg-config/main/proposal x");
    isRefused(bob, "LEASE REVOKE " + lease, "user bob is not an administrator");
    done("GET pg-config/main/proposal");
  }

  @Test
  void joinTokenRequiresAnAdministratorAndJoinRequiresTls() throws Exception {
    isRefused(node.client("bob", "b1"), "TOKEN 60", "user bob is not an administrator");
    assertThat(
            node.client(Caller.NOBODY)
                .ask(
                    "{\"command\":\"JOIN\",\"secret\":\"s\",\"machine\":\"m\",\"name\":\"n\","
                        + "\"ip\":\"127.0.0.1\",\"rale_port\":1,\"dstore_port\":2}"))
        .contains("JOIN needs TLS");
  }

  @Test
  void aUserMayDoWhatItsRolesAllow() throws Exception {
    Client bob = node.client("bob", "b1");
    succeeds(bob, "GET jobs/1", "PUT jobs/2 y", "KEYS jobs/", "WATCH jobs/", "DELETE jobs/2");
    succeeds(bob, "STATUS", "LIST", "WATCH-LEADER", "LEASE GRANT 10", "LEASE LIST");
    succeeds(
        bob,
        "{\"command\":\"TXN\",\"compare\":[{\"key\":\"jobs/1\",\"exists\":true}],"
            + "\"then\":[{\"command\":\"GET\",\"key\":\"jobs/1\"}]}");
  }

  @Test
  void aRefusalNamesTheUserTheRightAndTheKey() throws Exception {
    Client bob = node.client("bob", "b1");
    String read = "an administrator can allow it: ROLE GRANT role READ prefix";
    isRefused(bob, "GET other", "user bob may not read key other; " + read);
    isRefused(bob, "PUT other x", "user bob may not write key other");
    isRefused(bob, "CAS other 0 x", "user bob may not write key other");
    isRefused(bob, "DELETE other", "user bob may not write key other");
    isRefused(bob, "KEYS", "user bob may not read all keys");
    isRefused(bob, "KEYS job", "user bob may not read keys that begin with job");
    isRefused(bob, "WATCH o", "user bob may not read keys that begin with o");
    isRefused(bob, "WAIT other", "user bob may not read key other");
    for (String line : new String[] {"COMPACT 1", "BACKUP", "TRANSFER", "REMOVE 1", "USER LIST"}) {
      isRefused(bob, line, "user bob is not an administrator");
    }
    assertThat(
            bob.ask(
                "{\"command\":\"TXN\",\"compare\":[{\"key\":\"other\",\"value\":\"secret\"}],"
                    + "\"then\":[{\"command\":\"GET\",\"key\":\"jobs/1\"}]}"))
        .contains("FORBIDDEN", "may not read key other");
    assertThat(node.access.counters().forbidden()).isEqualTo(14);
  }

  @Test
  void readOnlyUserMayNotGrantALease() throws Exception {
    done("ROLE ADD reader");
    done("ROLE GRANT reader READ");
    done("USER ADD carl c1 reader");
    Client carl = node.client("carl", "c1");
    succeeds(carl, "KEYS", "GET other");
    isRefused(carl, "LEASE GRANT 10", "user carl may not write any key");
  }

  @Test
  void revokingALeaseRequiresWriteAccessToItsKeys() throws Exception {
    Client bob = node.client("bob", "b1");
    String lease = owner.ask("LEASE GRANT 60").substring("OK: ".length());
    done("LEASE PUT " + lease + " jobs/3 x");
    done("LEASE PUT " + lease + " other x");
    isRefused(bob, "LEASE REVOKE " + lease, "user bob may not write all keys of lease");
    assertThat(bob.ask("{\"command\":\"LEASE TIME\",\"lease\":" + lease + "}"))
        .contains("\"keys\":[\"jobs/3\"]");
    done("DELETE other");
    assertThat(bob.ask("LEASE REVOKE " + lease)).isEqualTo("OK: deleted 1");
    isRefused(bob, "LEASE REVOKE " + lease, "lease not found");
  }

  @Test
  void internalUsersKeyIsHiddenFromClients() throws Exception {
    for (Client client : new Client[] {owner, node.client("alice", "a1")}) {
      assertThat(client.ask("KEYS")).contains("\"keys\":[\"jobs/1\",\"other\"],\"count\":2");
      assertThat(client.ask("{\"command\":\"RANGE\"}")).doesNotContain("rale_users");
      assertThat(client.ask("{\"command\":\"GET\",\"key_base64\":\"AA==\"}"))
          .contains("FORBIDDEN", "this key holds the users and roles");
      assertThat(client.ask("{\"command\":\"PUT\",\"key_base64\":\"AA==\",\"value\":\"\"}"))
          .contains("FORBIDDEN");
    }
  }

  @Test
  void watchOfAllKeysDoesNotReportUserChanges() throws Exception {
    String revision = owner.ask("WATCH").replaceAll(".*\"revision\":(\\d+).*", "$1");
    Client watcher = node.client("alice", "a1");
    CompletableFuture<String> watched =
        CompletableFuture.supplyAsync(() -> watch(watcher, "", revision));
    done("USER ADD zoe z1");
    done("PUT seen 1");
    assertThat(watched.get()).contains("\"key\":\"seen\"").doesNotContain("zoe");
  }

  @Test
  void pendingWatchIsRefusedAfterReadAccessIsRevoked() throws Exception {
    Client bob = node.client("bob", "b1");
    String revision = owner.ask("WATCH").replaceAll(".*\"revision\":(\\d+).*", "$1");
    CompletableFuture<String> watched =
        CompletableFuture.supplyAsync(() -> watch(bob, "jobs/ ", revision));
    done("ROLE REMOVE app");
    done("PUT jobs/2 x");
    assertThat(watched.get()).startsWith("ERROR: user bob may not read keys that begin with jobs/");
  }

  private static String watch(Client client, String prefix, String revision) {
    try {
      return client.ask("WATCH " + prefix + "FROM " + revision);
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void pendingAnonymousWatchIsRefusedOnceLoginsAreRequired() throws Exception {
    node.access.require(false);
    CompletableFuture<Response> watched = new CompletableFuture<>();
    Request watch = new Request.Watch(Bytes.utf8("jobs/"), node.rale.appliedIndex());
    new Authorizer(node.access)
        .submit(
            Caller.NOBODY,
            new EmbeddedChannel(),
            node.rale::submit,
            watch,
            20_000,
            watched::complete);
    node.access.require(true);
    done("PUT jobs/2 x");
    assertThat(watched.get()).isEqualTo(Access.NOT_LOGGED_IN);
  }

  @Test
  void loginWithWrongPasswordOrUnknownUserIsRefusedAndCounted() throws Exception {
    Client client = node.client(Caller.NOBODY);
    isRefused(client, "AUTH bob b2", "there is no user bob with this password");
    isRefused(client, "AUTH eve b1", "there is no user eve with this password");
    isRefused(client, "GET jobs/1", "this request needs a login");
    assertThat(node.access.counters().loginsFailed()).isEqualTo(2);
    done("USER PASSWORD bob b2");
    assertThat(client.ask("AUTH bob b2")).isEqualTo("OK: logged in as bob");
  }

  @Test
  void passwordChangeEndsOldLoginsUnlessKeepIsGiven() throws Exception {
    Client bob = node.client("bob", "b1");
    done("USER PASSWORD bob b2 KEEP");
    succeeds(bob, "GET jobs/1");
    node.client("bob", "b1");
    Client changed = node.client("bob", "b2");
    done("USER PASSWORD bob b2");
    isRefused(bob, "GET jobs/1", "the login as bob has ended");
    succeeds(changed, "GET jobs/1");
    done("USER PASSWORD bob b3");
    isRefused(changed, "GET jobs/1", "the login as bob has ended");
    isRefused(node.client(Caller.NOBODY), "AUTH bob b1", "there is no user bob");
  }

  @Test
  void removedAdministratorCannotAddUsersAtALaggingNode() throws Exception {
    done("USER ADD eve e1 admin");
    Client eve = node.client("eve", "e1");
    node.lags = true;
    try (Access otherNode = new Access(node.rale::submit, node.rale::appliedIndex, true, "")) {
      CompletableFuture<AccessResponse> removed = new CompletableFuture<>();
      AccessRequest removal = new AccessRequest.RemoveUser("eve", false);
      otherNode.administer(Caller.OWNER, new EmbeddedChannel(), removal, 20_000, removed::complete);
      assertThat(removed.get()).isInstanceOf(AccessResponse.Done.class);
    }
    isRefused(eve, "USER ADD mallory m1 admin", "the login as eve has ended");
  }

  @Test
  void removedUsersLoginStaysInvalidEvenIfTheUserIsAddedAgain() throws Exception {
    Client bob = node.client("bob", "b1");
    done("USER REMOVE bob");
    isRefused(bob, "GET jobs/1", "the login as bob has ended");
    done("USER ADD bob b1 app");
    isRefused(bob, "GET jobs/1", "the login as bob has ended");
  }

  @Test
  void requestsWithAKeptFormerPasswordAreCountedByUser() throws Exception {
    Client former = node.client("bob", "b1");
    former.ask("LIST");
    done("USER PASSWORD bob b2 KEEP");
    node.client("bob", "b2").ask("LIST");
    assertThat(node.access.counters().formerPassword()).isEmpty();
    former.ask("LIST");
    assertThat(node.access.counters().formerPassword()).hasSize(1).containsEntry("bob", 1L);
  }

  @Test
  void userWithoutPasswordAuthenticatesByCertificateOnly() throws Exception {
    Client carl = node.client(Caller.User.ofCertificate("carl"));
    isRefused(carl, "GET jobs/1", "there is no user carl, whose certificate the client has shown");
    assertThat(owner.ask("USER ADD carl")).contains("it needs a certificate");
    done("USER GRANT carl app");
    succeeds(carl, "GET jobs/1");
    isRefused(
        node.client(Caller.NOBODY), "AUTH carl x", "there is no user carl with this password");
  }

  @Test
  void onlyTheOwnerOfTheControlSocketRemovesTheLastAdministrator() throws Exception {
    Client alice = node.client("alice", "a1");
    isRefused(alice, "USER REMOVE alice FORCE", "user alice is the last user with the role admin");
    assertThat(owner.ask("USER REMOVE alice FORCE")).isEqualTo("OK: user alice removed");
  }

  @Test
  void concurrentRoleChangesAreAllKept() throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(4);
    try {
      var added =
          IntStream.range(0, 16)
              .mapToObj(i -> threads.submit(() -> owner.ask("ROLE ADD r" + i)))
              .toList();
      for (Future<String> each : added) {
        assertThat(each.get()).startsWith("OK");
      }
    } finally {
      threads.shutdownNow();
    }
    assertThat(node.access.users().roles()).hasSize(17);
  }

  @Test
  void loginWithoutLeaderReportsNoLeaderNotWrongPassword() throws Exception {
    Failed none = Failed.of(ErrorCode.NO_LEADER, "no leader is known");
    try (Access cutOff =
        new Access((request, timeoutMs, reply) -> reply.accept(none), () -> 0, true, "")) {
      CompletableFuture<LoginResult> login = new CompletableFuture<>();
      cutOff.login(new AccessRequest.Login("bob", new Secret("b1")), FROM, login::complete);
      Failed failure = ((LoginResult.Refused) login.get(20, TimeUnit.SECONDS)).failure();
      assertThat(failure.code()).isEqualTo(ErrorCode.NO_LEADER);
      assertThat(failure.text()).contains("can't check the password", "no leader is known");
    }
  }

  @Test
  void startingNodeGivesCertificateUserARetryableError() {
    Failed none = Failed.of(ErrorCode.NO_LEADER, "no leader is known");
    try (Access starting =
        new Access((request, timeoutMs, reply) -> reply.accept(none), () -> 0, true, "")) {
      starting.turned();
      Failed failure =
          starting.refusal(
              Caller.User.ofCertificate("bob"), new EmbeddedChannel(), new Need.Login());
      assertThat(failure.code()).isEqualTo(ErrorCode.SHUTTING_DOWN);
    }
  }

  @Test
  void corruptUsersDocumentAdmitsOnlyTheSocketOwner() throws Exception {
    node.rale.processCommand("{\"command\":\"PUT\",\"key_base64\":\"AA==\",\"value\":\"x\"}");
    assertThat(owner.ask("USER LIST"))
        .startsWith("ERROR: the users and roles can't be read")
        .contains("delete them over the control socket");
    isRefused(node.client(Caller.NOBODY), "AUTH alice a1", "there is no user alice");
    assertThat(owner.ask("{\"command\":\"GET\",\"key_base64\":\"AA==\"}")).contains("\"x\"");
    assertThat(owner.ask("{\"command\":\"DELETE\",\"key_base64\":\"AA==\"}")).contains("\"ok\"");
    done("USER ADD alice a2 admin");
    succeeds(node.client("alice", "a2"), "GET other");
  }

  /** HTTP can carry arbitrary user names and passwords. */
  @Test
  void malformedCredentialsAreRefusedCleanly() throws Exception {
    for (String user : new String[] {"", "bob", "raled", "a\nb", "x".repeat(100_000), "\ud800"}) {
      for (String password : new String[] {"", ".", "a.b.c", "..", "\0", "x".repeat(100_000)}) {
        CompletableFuture<LoginResult> login = new CompletableFuture<>();
        node.access.login(
            new AccessRequest.Login(user, new Secret(password)), FROM, login::complete);
        assertThat(login.get(20, TimeUnit.SECONDS)).isInstanceOf(LoginResult.Refused.class);
      }
    }
    succeeds(node.client("bob", "b1"), "GET jobs/1");
  }

  @Test
  void tokenIsValidUntilThePasswordChanges() throws Exception {
    CompletableFuture<LoginResult> login = new CompletableFuture<>();
    node.access.login(new AccessRequest.Login("bob", new Secret("b1")), FROM, login::complete);
    Caller.User bob = ((LoginResult.Accepted) login.get()).caller();
    String token = node.access.token(bob);
    assertThat(node.access.userOfToken(token, false)).isEqualTo(bob);
    assertThat(node.access.userOfToken(token + "x", false)).isNull();
    assertThat(node.access.userOfToken("x" + token, false)).isNull();
    isRefused(node.client(Caller.NOBODY), "AUTH bob " + token, "there is no user bob");
    done("USER PASSWORD bob b2");
    assertThat(node.access.userOfToken(token, false)).isNull();
  }

  @Test
  void nodeTokenAllowsOnlyStatusAndList() throws Exception {
    String token = new Tokens(System::currentTimeMillis).issueForNode(node.access.users());
    Client other = node.client(AccessRequest.NODE, token);
    succeeds(other, "STATUS", "LIST");
    for (String line : new String[] {"LEASE LIST", "LEASE KEEPALIVE 1", "GET jobs/1"}) {
      isRefused(other, line, "a node may only ask for the state of another");
    }
  }

  @Test
  void withoutRequireAuthEverybodyMayDoEverything() throws Exception {
    node.access.require(false);
    Client nobody = node.client(Caller.NOBODY);
    succeeds(nobody, "GET other", "PUT k v", "USER LIST", "STATUS");
    assertThat(nobody.ask("AUTH bob b1")).isEqualTo("OK: logged in as bob");
    succeeds(nobody, "GET other");
    assertThat(node.access.counters().forbidden()).as("what would be refused").isEqualTo(1);
    node.access.require(true);
    isRefused(nobody, "GET other", "user bob may not read key other");
  }

  @Test
  void loginGracePeriodStartsOnPasswordChangeButNotWithKeepOrUserAdd() throws Exception {
    long minuteLater = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
    done("USER PASSWORD bob b2 KEEP");
    done("USER ADD zoe z1");
    assertThat(node.access.isInGrace(minuteLater)).isFalse();
    done("USER PASSWORD bob b2");
    assertThat(node.access.isInGrace(minuteLater)).isTrue();
  }

  @Test
  void userCanStillLogInAfterNodeRestart() throws Exception {
    node.close();
    node = new GuardedNode(directory, /* required= */ true);
    succeeds(node.client("bob", "b1"), "GET jobs/1");
  }
}
