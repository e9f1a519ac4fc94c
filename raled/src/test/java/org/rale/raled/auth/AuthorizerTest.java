package org.rale.raled.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.rale.access.UsersKey;
import org.rale.bytes.Bytes;
import org.rale.dstore.Compare.Relation;
import org.rale.dstore.KeyChange;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Origin;
import org.rale.dstore.RangeCompare;
import org.rale.dstore.RangeCompare.Target;
import org.rale.dstore.Step;
import org.rale.dstore.StepResult;
import org.rale.dstore.StoreCommand;
import org.rale.request.AccessRequest;
import org.rale.request.AccessRight;
import org.rale.request.AccessRight.Kind;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/** Which requests reach the node, and which of its replies reach the client. */
final class AuthorizerTest {
  private static final Bytes OWN = Bytes.utf8("jobs/1");
  private static final Bytes READABLE = Bytes.utf8("news/1");
  private static final Bytes SECRET = Bytes.utf8("secret");
  private static final Response VALUE = new Response.Value(SECRET, 5, 5, 1);
  private static final Failed NO_LEADER = Failed.of(ErrorCode.NO_LEADER, "no leader");
  private static final Request REVOKE =
      new Request.Change(new StoreCommand.LeaseRevoke(Origin.NONE, 7));
  private static final Caller JOINING = new Caller.Joining("10.0.0.9"::equals, id -> id == 1);

  private record Call(Request request, Consumer<Response> reply) {}

  private final ScriptedAccess users = new ScriptedAccess();
  private final Access access = users.access;
  private final Caller bob =
      users.user(
          "bob", right(Kind.READ, "jobs/"), right(Kind.WRITE, "jobs/"), right(Kind.READ, "news/"));
  private final Deque<Call> calls = new ArrayDeque<>();
  private final List<Response> replies = new ArrayList<>();

  @AfterEach
  void close() {
    users.close();
  }

  private static AccessRight right(Kind kind, String prefix) {
    return new AccessRight(kind, Bytes.utf8(prefix));
  }

  private static Request put(Bytes key) {
    return new Request.Change(new StoreCommand.Put(Origin.NONE, key, key));
  }

  private static Request txn(Step.Branch txn) {
    return new Request.Change(new StoreCommand.NestedTxn(Origin.NONE, txn));
  }

  private static Step.Branch deletion(KeyRange range) {
    return new Step.Branch(List.of(new Step.Delete(range, false)));
  }

  private static Response lease(Bytes... keys) {
    return new Response.LeaseTime(7, 1_000, 500, List.of(keys));
  }

  private void submit(Caller caller, Request request) {
    submit(caller, request, 60_000);
  }

  private void submit(Caller caller, Request request, int timeoutMs) {
    new Authorizer(access)
        .submit(
            caller,
            new EmbeddedChannel(),
            (passed, _, reply) -> calls.add(new Call(passed, reply)),
            request,
            timeoutMs,
            replies::add);
  }

  /** Checks that the node has received this request, and answers it. */
  private void answer(Request expected, Response response) {
    assertThat(calls).extracting(Call::request).containsExactly(expected);
    calls.remove().reply().accept(response);
  }

  private void assertReply(Response expected) {
    assertThat(calls).isEmpty();
    assertThat(replies).containsExactly(expected);
    replies.clear();
  }

  private void assertRefused(String message) {
    assertThat(calls).isEmpty();
    assertThat(replies)
        .singleElement()
        .isInstanceOfSatisfying(
            Failed.class, failed -> assertThat(failed.message()).contains(message));
    replies.clear();
  }

  private void assertPasses(Caller caller, Request request, Response response) {
    submit(caller, request);
    answer(request, response);
    assertReply(response);
  }

  private void assertRefused(Caller caller, Request request, String message) {
    submit(caller, request);
    assertRefused(message);
  }

  private void loseLeader() {
    access.leaderIs(-1, 1);
    users.stored = NO_LEADER;
  }

  @Test
  void requestPassesOnlyWithItsRights() {
    assertPasses(bob, put(OWN), VALUE);
    assertPasses(bob, new Request.Get(READABLE, false), VALUE);
    assertPasses(bob, new Request.Status(), VALUE);
    assertPasses(Caller.NODE, put(SECRET), VALUE);
    assertPasses(Caller.NOBODY, new Request.Ping(), VALUE);
    assertRefused(bob, put(READABLE), "user bob may not write key news/1");
    assertRefused(bob, new Request.Transfer(0), "user bob is not an administrator");
    assertRefused(Caller.NOBODY, new Request.Status(), "needs a login");
  }

  @Test
  void onlyAWriterMayGrantALease() {
    Request grant = new Request.Change(new StoreCommand.LeaseGrant(Origin.NONE, 1_000));
    assertPasses(bob, grant, VALUE);
    assertRefused(users.user("carl", right(Kind.READ, "")), grant, "may not grant a lease");
  }

  @Test
  void withoutRequiredLoginsRequestsPassUnchangedAndAreCounted() {
    access.require(false);
    assertPasses(Caller.NOBODY, new Request.Ping(), VALUE);
    assertThat(access.counters().withoutLogin()).isZero();
    assertPasses(Caller.NOBODY, put(SECRET), VALUE);
    assertThat(access.counters().withoutLogin()).isOne();
    assertPasses(bob, put(SECRET), VALUE);
    assertThat(access.counters().forbidden()).isOne();

    assertPasses(bob, REVOKE, VALUE);
    assertPasses(bob, new Request.LeaseTime(7), lease(SECRET));
    assertPasses(bob, txn(deletion(KeyRange.startingWith(Bytes.utf8("pg")))), VALUE);
    assertPasses(JOINING, new Request.Keys(Bytes.utf8("s"), 1), VALUE);
    loseLeader();
    assertPasses(bob, put(OWN), VALUE);
    users.applied++;
    assertPasses(bob, new Request.Get(OWN, false), VALUE);
  }

  @Test
  void usersKeyIsOpenOnlyToTheOwnerAndOnlyIfItIsUnreadable() {
    Request get = new Request.Get(UsersKey.KEY, false);
    assertRefused(Caller.OWNER, get, "this key holds the users");
    users.store(Bytes.utf8("garbage"));
    users.ask(Caller.OWNER, new AccessRequest.ListUsers());
    assertRefused(Caller.NODE, get, "this key holds the users");
    assertPasses(Caller.OWNER, get, VALUE);
  }

  @Test
  void listingOmitsTheUsersKey() {
    submit(Caller.OWNER, new Request.Keys(Bytes.EMPTY, 1));
    answer(
        new Request.Keys(Bytes.EMPTY, 2),
        new Response.KeyList(List.of(UsersKey.KEY, OWN), false, 5));
    assertReply(new Response.KeyList(List.of(OWN), false, 5));
  }

  @Test
  void watchGoesOnIfOnlyTheUsersHaveChanged() {
    KeyChange ofUsers = new KeyChange(UsersKey.KEY, 5, null);
    KeyChange other = new KeyChange(OWN, 6, null);
    Request watch = new Request.Watch(Bytes.EMPTY, 4);
    submit(Caller.OWNER, watch);
    answer(watch, new Response.Events(List.of(ofUsers), 5));
    answer(new Request.Watch(Bytes.EMPTY, 5), new Response.Events(List.of(ofUsers, other), 6));
    assertReply(new Response.Events(List.of(other), 6));

    assertPasses(Caller.OWNER, watch, new Response.Events(List.of(), 5));
    submit(Caller.OWNER, watch, /* timeoutMs= */ 0);
    answer(watch, new Response.Events(List.of(ofUsers), 5));
    assertReply(new Response.Events(List.of(), 5));
  }

  @Test
  void joiningNodeMayOnlyAddItselfAndLookForALeader() {
    assertPasses(JOINING, new Request.Add(9, "n9", "10.0.0.9", 1, 2), VALUE);
    assertPasses(JOINING, new Request.Remove(9, 5), VALUE);
    assertPasses(JOINING, new Request.Status(), VALUE);
    for (Request request :
        List.of(
            new Request.Add(9, "n9", "10.0.0.8", 1, 2),
            new Request.Remove(9),
            new Request.Remove(1, 5),
            new Request.Keys(Bytes.EMPTY, 2))) {
      assertRefused(JOINING, request, "may only add its own node");
    }

    Request leaderCheck = new Request.Keys(Bytes.EMPTY, 1);
    submit(JOINING, leaderCheck);
    answer(new Request.Keys(Bytes.EMPTY, 2), new Response.KeyList(List.of(SECRET), true, 5));
    assertReply(new Response.KeyList(List.of(), false, 5));
    submit(JOINING, leaderCheck);
    answer(new Request.Keys(Bytes.EMPTY, 2), NO_LEADER);
    assertReply(NO_LEADER);
    assertRefused(Caller.NOBODY, leaderCheck, "needs a login");
  }

  @Test
  void leaseIsRevokedOnlyByAWriterOfAllItsKeys() {
    Request time = new Request.LeaseTime(7);
    submit(bob, REVOKE);
    answer(time, lease(OWN));
    answer(REVOKE, VALUE);
    assertReply(VALUE);

    submit(bob, REVOKE);
    answer(time, lease(OWN, READABLE));
    assertRefused("may not write key news/1");

    submit(bob, REVOKE);
    answer(time, lease(OWN, SECRET));
    assertRefused("may not write all keys of lease 7");
  }

  @Test
  void revocationGoesOnWithoutTheLeasesKeysOnlyIfTheLeaseIsMissing() {
    submit(bob, REVOKE);
    answer(new Request.LeaseTime(7), NO_LEADER);
    assertReply(NO_LEADER);

    submit(bob, REVOKE);
    answer(new Request.LeaseTime(7), Failed.of(ErrorCode.LEASE_NOT_FOUND, "lease not found"));
    answer(REVOKE, VALUE);
    assertReply(VALUE);
  }

  @Test
  void leaseShowsOnlyReadableKeys() {
    submit(bob, new Request.LeaseTime(7));
    answer(new Request.LeaseTime(7), lease(OWN, SECRET));
    assertReply(lease(OWN));
    assertPasses(bob, new Request.LeaseTime(7), NO_LEADER);
  }

  @Test
  void sharedConfigurationIsWrittenOnlyByAdministrators() {
    Caller carl = users.user("carl", right(Kind.READ, ""), right(Kind.WRITE, ""));
    Bytes key = Bytes.utf8("pg-config/main/current");
    assertPasses(carl, new Request.Get(key, false), VALUE);
    assertRefused(carl, put(key), "user carl is not an administrator");
    users.make(new AccessRequest.GrantRole("carl", AccessRequest.ADMIN));
    assertPasses(carl, put(key), VALUE);
    assertPasses(carl, txn(deletion(KeyRange.startingWith(Bytes.utf8("pg")))), VALUE);
  }

  @Test
  void wideDeletionSucceedsOnlyIfItsRangeHasNoSharedConfiguration() {
    Caller carl = users.user("carl", right(Kind.READ, ""), right(Kind.WRITE, ""));
    KeyRange wide = KeyRange.startingWith(Bytes.utf8("pg"));
    Step.Branch deletion = deletion(wide);
    RangeCompare empty =
        RangeCompare.number(ConfigurationGuard.PROTECTED, Target.VERSION, Relation.EQUAL, 0);
    Request guarded = txn(new Step.Branch(List.of(empty), List.of(deletion), List.of()));
    StepResult.Branch deleted =
        new StepResult.Branch(true, List.of(new StepResult.Deleted(2, List.of())));

    submit(carl, txn(deletion));
    answer(guarded, new Response.NestedTxn(5, new StepResult.Branch(true, List.of(deleted))));
    assertReply(new Response.NestedTxn(5, deleted));

    submit(carl, txn(deletion));
    answer(guarded, new Response.NestedTxn(5, new StepResult.Branch(false, List.of())));
    assertRefused("may not delete the keys below pg-config/");

    submit(carl, txn(deletion));
    answer(guarded, NO_LEADER);
    assertReply(NO_LEADER);

    assertPasses(carl, txn(deletion(KeyRange.startingWith(OWN))), VALUE);
    assertPasses(carl, txn(new Step.Branch(List.of(new Step.Read(wide, 1, 0)))), VALUE);
  }

  @Test
  void wideDeletionIsRefusedIfItLeavesNoRoomForTheCondition() {
    Step.Branch deepest = deletion(KeyRange.startingWith(Bytes.utf8("pg")));
    while (new StoreCommand.NestedTxn(Origin.NONE, new Step.Branch(List.of(deepest))).fault()
        == null) {
      deepest = new Step.Branch(List.of(deepest));
    }
    assertRefused(users.user("carl", right(Kind.WRITE, "")), txn(deepest), "may not delete");
  }

  @Test
  void conditionCoversTheProtectedKeysOfAllDeletions() {
    Caller carl = users.user("carl", right(Kind.WRITE, ""));
    Step shorter =
        new Step.Delete(new KeyRange(Bytes.utf8("pg"), Bytes.utf8("pg-config/b")), false);
    Step longer = new Step.Delete(KeyRange.startingWith(Bytes.utf8("pg")), false);
    Step.Branch both = new Step.Branch(List.of(), List.of(longer), List.of(shorter));
    RangeCompare empty =
        RangeCompare.number(ConfigurationGuard.PROTECTED, Target.VERSION, Relation.EQUAL, 0);
    submit(carl, txn(both));
    answer(txn(new Step.Branch(List.of(empty), List.of(both), List.of())), NO_LEADER);
  }

  @Test
  void S_27_readIsRefusedIfItsRightEndsWhileItWaits() {
    Request get = new Request.Get(OWN, false);
    submit(bob, get);
    users.make(new AccessRequest.RemoveRole("bob"));
    answer(get, VALUE);
    assertRefused("may not read key jobs/1");
  }

  @Test
  void S_27_replyToAChangeIsDeliveredEvenIfItsRightHasEnded() {
    Request renewal = new Request.LeaseKeepAlive(7);
    Request local = new Request.Get(OWN, true);
    for (Request request : List.of(put(OWN), renewal, local)) {
      submit(bob, request);
    }
    users.make(new AccessRequest.RemoveUser("bob", false));
    calls.forEach(call -> call.reply().accept(VALUE));
    assertThat(replies).containsExactly(VALUE, VALUE, VALUE);
  }

  @Test
  void anonymousWatchIsRefusedOnceLoginsAreRequired() {
    Request wait = new Request.Wait(OWN, 4);
    access.require(false);
    assertPasses(Caller.NOBODY, wait, VALUE);
    assertThat(access.counters().withoutLogin()).isOne();
    submit(Caller.NOBODY, wait);
    access.require(true);
    answer(wait, VALUE);
    assertReply(Access.NOT_LOGGED_IN);
  }

  @Test
  void S_27_changesWaitForTheUsersAfterTheLeaderIsLost() {
    users.make(new AccessRequest.GrantRole("bob", AccessRequest.ADMIN));
    loseLeader();
    for (Request request :
        List.of(
            put(OWN),
            new Request.Get(OWN, false),
            new Request.LeaseKeepAlive(7),
            new Request.Add(9, "n9", "10.0.0.9", 1, 2),
            new Request.Remove(9),
            new Request.Transfer(0))) {
      assertRefused(bob, request, "can't check the rights of user bob");
    }
    for (Request request :
        List.of(
            new Request.Get(OWN, true),
            new Request.Read(new Step.Branch(List.of()), false),
            new Request.Keys(OWN, 1),
            new Request.Watch(OWN),
            new Request.Leases(),
            new Request.LeaseTime(7),
            new Request.Ping(),
            new Request.Status(),
            new Request.ListNodes(),
            new Request.Backup(true),
            new Request.BackupPiece(1, 0),
            new Request.Move(1, "10.0.0.9", 1, 2),
            new Request.Probe("main"),
            new Request.Stop())) {
      assertPasses(bob, request, VALUE);
    }
    assertRefused(Caller.NOBODY, put(OWN), "needs a login");
  }

  @Test
  void S_27_changeIsJudgedOnceTheUsersAreRead() {
    access.leaderIs(2, 1);
    assertPasses(bob, put(OWN), VALUE);
    access.leaderIs(3, 2);
    assertRefused(bob, put(SECRET), "may not write");
  }

  @Test
  void S_27_dataThatIsNewerThanTheKnownUsersIsWithheld() {
    Request wait = new Request.Wait(OWN, 4);
    loseLeader();
    assertPasses(bob, wait, VALUE);
    users.applied++;
    for (Response revealing : List.of(VALUE, Failed.keyNotFound(OWN))) {
      submit(bob, wait);
      answer(wait, revealing);
      assertRefused("can't check the rights of user bob");
    }
    assertPasses(bob, wait, Failed.of(ErrorCode.TIMEOUT, "late"));
    assertPasses(bob, new Request.WatchLeader(), new Response.Leader(-1, 1, null));

    users.stored = Failed.keyNotFound(UsersKey.KEY);
    assertPasses(bob, wait, VALUE);
  }

  @Test
  void probesAreOpenButDataIsNot() {
    assertThat(Permissions.isOpen("/health")).isTrue();
    assertThat(Permissions.isOpen("etcdserverpb.KV/Range")).isFalse();
  }
}
