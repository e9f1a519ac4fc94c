package org.rale.replica.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;
import static org.rale.dstore.Origin.NONE;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.bytes.Bytes;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Step;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnOp;
import org.rale.raft.LogFault;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response.Failed;

final class FailuresTest {
  private static final Bytes KEY = Bytes.utf8("k");

  @Test
  void lostWritesMayComeFromDamage() {
    assertThat(Failures.faultyLog(3, LogFault.REVERTED).detail())
        .contains("snapshot", "old copy", "damaged");
  }

  static Stream<Arguments> unknownOutcomes() {
    String key = "read the key before you write again";
    String keys = "read the keys before you write again";
    String list = "check LIST before you try again";
    return Stream.of(
        change(new StoreCommand.Put(NONE, KEY, KEY), "PUT of k", key),
        change(new StoreCommand.CompareAndSet(NONE, KEY, 1, KEY), "CAS of k", key),
        change(new StoreCommand.Delete(NONE, KEY), "DELETE of k", key),
        change(
            new StoreCommand.Txn(NONE, List.of(), List.of(new TxnOp.Delete(KEY)), List.of()),
            "the transaction",
            keys),
        change(deletion(KeyRange.of(KEY)), "the transaction", keys),
        change(
            deletion(KeyRange.startingWith(KEY)),
            "the transaction",
            "list the keys with KEYS before you write again"),
        change(
            new StoreCommand.Compact(NONE, 2),
            "the compaction",
            "send it again; it fails as too old if the compaction has happened"),
        change(new StoreCommand.Advance(NONE, 0), "the change of format", null),
        change(
            new StoreCommand.LeaseGrant(NONE, 5000),
            "LEASE GRANT",
            "request another lease; if this one was granted, it expires by itself"),
        change(
            new StoreCommand.LeaseRevoke(NONE, 7),
            "LEASE REVOKE of 7",
            "check LEASE LIST before you try again"),
        arguments(new Request.Add(2, "n", "h", 1, 2), "ADD of node 2", list),
        arguments(new Request.Remove(2), "REMOVE of node 2", list),
        arguments(new Request.Move(2, "h", 1, 2), "MOVE of node 2", list),
        arguments(new Request.Transfer(2), "the hand-over", list),
        arguments(new Request.Stop(), "the request", null));
  }

  @ParameterizedTest
  @MethodSource("unknownOutcomes")
  void unknownOutcomeNamesTheRequestAndACheckThatCanShowItsResult(
      Request request, String what, @Nullable String hint) {
    Failed failed = Failures.unknownOutcome(request, "why");

    assertThat(failed.code()).isEqualTo(ErrorCode.UNKNOWN_OUTCOME);
    assertThat(failed.message()).isEqualTo("outcome unknown: " + what + " may have happened: why");
    assertThat(failed.hint()).isEqualTo(hint);
  }

  private static Arguments change(StoreCommand command, String what, @Nullable String hint) {
    return arguments(new Request.Change(command), what, hint);
  }

  private static StoreCommand deletion(KeyRange range) {
    return new StoreCommand.NestedTxn(
        NONE, new Step.Branch(List.of(new Step.Delete(range, /* previous= */ false))));
  }

  @Test
  void removedNodeNamesTheWayBackForBothKindsOfCluster() {
    assertThat(Failures.removed(3).hint()).contains("ADD this one again", "INIT it needs JOIN");
  }
}
