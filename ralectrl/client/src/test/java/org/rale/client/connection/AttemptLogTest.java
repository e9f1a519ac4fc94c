package org.rale.client.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;
import static org.rale.dstore.Origin.NONE;

import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.bytes.Bytes;
import org.rale.client.output.Failure;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Step;
import org.rale.dstore.StoreCommand;
import org.rale.request.AccessRequest;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Secret;

final class AttemptLogTest {
  private static final Bytes KEY = Bytes.utf8("k");

  static Stream<Arguments> requests() {
    Step deletion = new Step.Delete(KeyRange.startingWith(KEY), /* previous= */ false);
    return Stream.of(
        change(new StoreCommand.Put(NONE, KEY, KEY), "Read the key with GET"),
        change(new StoreCommand.CompareAndSet(NONE, KEY, 1, KEY), "Read the key with GET"),
        change(new StoreCommand.Delete(NONE, KEY), "Read the key with GET"),
        change(
            new StoreCommand.Txn(NONE, List.of(), List.of(), List.of()),
            "Read the transaction's keys"),
        change(
            new StoreCommand.NestedTxn(NONE, new Step.Branch(List.of(deletion))),
            "List the keys with KEYS"),
        change(new StoreCommand.Compact(NONE, 2), "Send it again. It fails as too old"),
        change(new StoreCommand.LeaseGrant(NONE, 5000), "Request another lease."),
        change(new StoreCommand.LeaseRevoke(NONE, 7), "Check with LEASE list"),
        arguments(
            new Request.Add(2, "n", "h", 1, 2), "Check with LIST whether the node is a member"),
        arguments(new Request.Remove(2), "Check with LIST whether the node is a member"),
        arguments(new Request.Transfer(2), "Check with LIST which node is the leader"),
        arguments(new Request.Stop(), "Check with PING"));
  }

  @ParameterizedTest
  @MethodSource("requests")
  void lostReplyNamesACheckThatCanShowTheOutcome(Request request, String hint) {
    assertUnknown(new AttemptLog(request, "5 s"), hint);
  }

  static Stream<Arguments> accessRequests() {
    String lists = "Check the result with USER list and ROLE list.";
    return Stream.of(
        arguments(
            new AccessRequest.SetPassword("ann", new Secret("new"), false),
            "Check whether the user can log in"),
        arguments(new AccessRequest.AddUser("ann", null, null), lists),
        arguments(new AccessRequest.RemoveUser("ann", false), lists),
        arguments(new AccessRequest.GrantRole("ann", "app"), lists),
        arguments(new AccessRequest.RevokeRole("ann", "app", false), lists),
        arguments(new AccessRequest.AddRole("app"), lists),
        arguments(new AccessRequest.RemoveRole("app"), lists),
        arguments(new AccessRequest.GrantRights("app", List.of()), lists),
        arguments(new AccessRequest.RevokeRights("app", List.of()), lists));
  }

  @ParameterizedTest
  @MethodSource("accessRequests")
  void lostReplyAboutUsersNamesACheckThatCanShowTheOutcome(AccessRequest request, String hint) {
    assertUnknown(new AttemptLog(request, "5 s"), hint);
  }

  private static void assertUnknown(AttemptLog log, String hint) {
    log.noReply(new ServerAddress.Tcp("localhost", 7401), new IOException("closed"));

    Failure failure = log.failure();

    assertThat(failure.code()).isEqualTo(ErrorCode.UNKNOWN_OUTCOME);
    assertThat(failure.hint()).startsWith(hint);
  }

  private static Arguments change(StoreCommand command, String hint) {
    return arguments(new Request.Change(command), hint);
  }
}
