package org.rale.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Origin;
import org.rale.dstore.Step;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Entry;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.Message;
import org.rale.raft.Payload;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.rale.wire.HandshakeCodec;
import org.rale.wire.Identity;
import org.rale.wire.LeaseMessage;

/**
 * While the nodes of a cluster are updated one by one. Version 4 of the links knows no nested
 * transactions.
 */
final class PeerFormatsTest {
  private static final int OLD = HandshakeCodec.FORMAT_3_SINCE - 1;
  private static final int NEW = HandshakeCodec.FORMAT_3_SINCE;

  private long last = 11;

  private static ReplicaInput linked(int id, int version) {
    return new ReplicaInput.LinkUp(new Identity(ManualReplica.CLUSTER, id, 100 + id), 1, version);
  }

  private static long transact(ManualReplica node) {
    Step put = new Step.Put(Bytes.utf8("k"), 0, Bytes.EMPTY, false);
    return node.submit(
        new Request.Change(new StoreCommand.NestedTxn(Origin.NONE, new Step.Branch(List.of(put)))));
  }

  private static long add(ManualReplica node, int id) {
    Member each = ManualReplica.member(id);
    return node.submit(
        new Request.Add(id, each.name(), each.host(), each.ralePort(), each.dstorePort()));
  }

  private Response commit(ManualReplica node, long token) {
    last++;
    node.sync();
    node.hear(2, node.accepted(last));
    return node.answer(token);
  }

  private Response commitAndNote(ManualReplica node, long token) {
    commit(node, token);
    node.noteRenewals(2);
    return node.answer(token);
  }

  private static ManualReplica leadingTwo() {
    ManualReplica node =
        ManualReplica.inCluster(
                new Membership(List.of(ManualReplica.member(1), ManualReplica.member(2))))
            .leading();
    node.turn(new ReplicaInput.LinkDown(3));
    return node;
  }

  private static void refused(Response response, ErrorCode code, String part) {
    assertThat(response).isInstanceOf(Failed.class);
    assertThat(((Failed) response).code()).isEqualTo(code);
    assertThat(((Failed) response).text()).contains(part);
  }

  @Test
  void nestedTransactionIsRefusedUntilAllMembersSupportItThenStaysAllowed() {
    ManualReplica node = ManualReplica.inCluster();
    node.turn(linked(3, OLD));
    node.leading();
    node.turn(linked(3, OLD));
    refused(node.answer(transact(node)), ErrorCode.NOT_SUPPORTED, "node 3 runs an older program");
    assertThat(commit(node, node.put("k", "", Origin.NONE))).isInstanceOf(Response.Stored.class);
    node.turn(linked(3, NEW));
    assertThat(commit(node, transact(node))).isInstanceOf(Response.NestedTxn.class);
    node.turn(linked(3, OLD));
    assertThat(commit(node, transact(node)))
        .as("there is no way back")
        .isInstanceOf(Response.NestedTxn.class);
  }

  @Test
  void leaseIdsAreLogIndexesUntilAllMembersKnowFormat4() {
    ManualReplica node = ManualReplica.inCluster().leading();
    Request grant = new Request.Change(new StoreCommand.LeaseGrant(Origin.NONE, 5_000));
    node.turn(linked(3, HandshakeCodec.FORMAT_4_SINCE - 1));
    assertThat(commit(node, node.submit(grant))).isEqualTo(new Response.LeaseGranted(12, 5_000));
    node.turn(linked(3, HandshakeCodec.FORMAT_4_SINCE));
    last++;
    Response.LeaseGranted random = (Response.LeaseGranted) commitAndNote(node, node.submit(grant));
    assertThat(random.lease()).isGreaterThan(1L << 44);
    assertThat(commitAndNote(node, node.submit(grant)))
        .as("one skip in a term")
        .isEqualTo(new Response.LeaseGranted(random.lease() + 1, 5_000));
  }

  @Test
  void leaderSharesLeaseRenewalsOnceLastMemberIsUpgradedToFormat4() {
    ManualReplica node = ManualReplica.inCluster().speaking(NEW).leading();
    commit(node, node.submit(new Request.Change(new StoreCommand.LeaseGrant(Origin.NONE, 5_000))));
    node.turn(linked(2, HandshakeCodec.FORMAT_4_SINCE), new ReplicaInput.Tick());
    assertThat(node.replica().raftStatus().lastIndex()).isEqualTo(last);
    node.turn(linked(3, HandshakeCodec.FORMAT_4_SINCE), new ReplicaInput.Tick());
    commit(node, 0);
    assertThat(node.aboutLeases(3, LeaseMessage.Summary.class))
        .singleElement()
        .satisfies(summary -> assertThat(summary.renewals()).hasSize(1));
  }

  private static Request longValue() {
    Bytes value = Bytes.wrap(new byte[(1 << 20) + 1]);
    return new Request.Change(new StoreCommand.Put(Origin.NONE, Bytes.utf8("k"), value));
  }

  @Test
  void largeValueOrTtlIsRejectedNamingMemberThatNeedsUpgrade() {
    ManualReplica node = ManualReplica.inCluster().leading();
    node.turn(linked(3, HandshakeCodec.FORMAT_5_SINCE - 1));
    Request grant = new Request.Change(new StoreCommand.LeaseGrant(Origin.NONE, 86_400_001));
    for (Request request : List.of(longValue(), grant)) {
      refused(
          node.answer(node.submit(request)),
          ErrorCode.NOT_SUPPORTED,
          "until every member is updated (node 3 runs an older program)");
    }
    assertThat(node.replica().raftStatus().lastIndex()).isEqualTo(last);

    node.turn(linked(3, HandshakeCodec.FORMAT_5_SINCE));
    assertThat(commit(node, node.submit(longValue()))).isInstanceOf(Response.Stored.class);
    last++;
    Response.LeaseGranted granted = (Response.LeaseGranted) commitAndNote(node, node.submit(grant));
    assertThat(granted.lease()).as("ids are skipped in format 5 too").isGreaterThan(1L << 44);
  }

  @Test
  void largeValueIsNotForwardedToLeaderOfOlderRelease() {
    ManualReplica node =
        ManualReplica.inCluster().speaking(HandshakeCodec.FORMAT_5_SINCE - 1).following();
    refused(node.answer(node.submit(longValue())), ErrorCode.NOT_SUPPORTED, "member is updated");
    assertThat(node.forwards(2)).isEmpty();
  }

  private void fill(ManualReplica node, int transactions) {
    for (int i = 0; i < transactions; i++) {
      List<Step> puts = new ArrayList<>();
      while (puts.size() < 128) {
        puts.add(new Step.Put(Bytes.utf8("k" + i + "/" + puts.size()), 0, Bytes.EMPTY, false));
      }
      commit(node, node.submit(nested(puts)));
    }
  }

  private static Request nested(List<Step> steps) {
    return new Request.Change(new StoreCommand.NestedTxn(Origin.NONE, new Step.Branch(steps)));
  }

  @Test
  void S_16_largeDeletionNeedsAllMembersUpgradedAndRunsIncrementally() {
    ManualReplica node = ManualReplica.inCluster().leading();
    node.turn(linked(3, HandshakeCodec.FORMAT_5_SINCE - 1));
    fill(node, 100);
    Request delete = nested(List.of(new Step.Delete(KeyRange.ALL, false)));
    refused(
        commit(node, node.submit(delete)),
        ErrorCode.VALUE_TOO_LARGE,
        "node 3 runs an older program");

    node.turn(linked(3, HandshakeCodec.FORMAT_5_SINCE));
    long deleted = node.submit(delete);
    long stored = node.put("later", "", Origin.NONE);
    last += 2;
    assertThat(commit(node, deleted)).isInstanceOf(Response.NestedTxn.class);
    long read = node.submit(new Request.Get(Bytes.utf8("k99/99"), /* local= */ true));
    node.submit(new Request.Status());
    assertThat(node.replica().metrics().keys()).isPositive();
    assertThat(node.answer(read)).isNull();
    assertThat(node.answer(stored)).isNull();

    while (node.replica().isBehind()) {
      long before = node.replica().metrics().keys();
      node.turn();
      assertThat(before - node.replica().metrics().keys()).isLessThanOrEqualTo(512);
    }
    refused(node.answer(read), ErrorCode.KEY_NOT_FOUND, "k99/99");
    assertThat(node.answer(stored)).isInstanceOf(Response.Stored.class);
  }

  @Test
  void largeDeleteSubmittedBeforeLastMemberUpgradedFailsWithExplanation() {
    ManualReplica node = ManualReplica.inCluster().leading();
    node.turn(linked(3, HandshakeCodec.FORMAT_5_SINCE - 1));
    fill(node, 100);
    long delete = node.submit(nested(List.of(new Step.Delete(KeyRange.ALL, false))));
    node.turn(linked(3, HandshakeCodec.FORMAT_5_SINCE));
    refused(commit(node, delete), ErrorCode.VALUE_TOO_LARGE, "had not yet heard from every member");
  }

  @Test
  void formatUpgradeIsRefusedWhileAMemberIsDown() {
    ManualReplica node = ManualReplica.inCluster().leading();
    fill(node, 100);
    node.turn(new ReplicaInput.LinkDown(3));
    String why = "node 3 is not connected";
    Request advance = new Request.Change(new StoreCommand.Advance(Origin.NONE, 0));
    refused(node.answer(node.submit(advance)), ErrorCode.NOT_SUPPORTED, why);
    Request delete = nested(List.of(new Step.Delete(KeyRange.ALL, false)));
    refused(commit(node, node.submit(delete)), ErrorCode.VALUE_TOO_LARGE, why);

    node.turn(linked(3, HandshakeCodec.FORMAT_5_SINCE));
    assertThat(commit(node, node.submit(advance))).isInstanceOf(Response.Txn.class);
  }

  @Test
  void putWithLeaseAppendsExtraFormatUpgradeEntryButPutsWithoutLeaseDoNot() {
    ManualReplica node = ManualReplica.inCluster().leading();
    last++;
    Request grant = new Request.Change(new StoreCommand.LeaseGrant(Origin.NONE, 60_000));
    long lease = ((Response.LeaseGranted) commitAndNote(node, node.submit(grant))).lease();
    fill(node, 10);
    assertThat(node.replica().raftStatus().lastIndex()).isEqualTo(last);

    node.submit(nested(List.of(new Step.Put(Bytes.utf8("k"), lease, Bytes.EMPTY, false))));
    assertThat(node.replica().raftStatus().lastIndex()).isEqualTo(last + 2);
  }

  @Test
  void slowSyncNoticeIsNotSentToPeerOnProtocolVersion5() {
    for (int version : List.of(NEW, NEW + 1)) {
      ManualReplica node = ManualReplica.inCluster().speaking(version).following();
      List<Entry> entries = List.of(new Entry(11, 2, new Payload.Empty()));
      node.hear(2, new Message.AppendRequest(2, 1, 10, 1, 10, entries));
      node.ticks(5);
      node.hear(2, new Message.Heartbeat(2, 10, 0, 2));
      assertThat(node.messages(2, Message.Syncing.class)).hasSize(version - NEW);
    }
  }

  @Test
  void nestedTransactionIsNotForwardedToLeaderOfOlderRelease() {
    ManualReplica node = ManualReplica.inCluster();
    node.turn(linked(2, OLD));
    node.hear(2, new Message.Heartbeat(2, 10, 0, 1));
    node.sync();
    refused(node.answer(transact(node)), ErrorCode.NOT_SUPPORTED, "node 2 runs an older program");
    assertThat(node.forwards(2)).isEmpty();
  }

  @Test
  void requestIsForwardedToLeaderMissingFromLocalMembership() {
    ManualReplica node =
        ManualReplica.inCluster(
            new Membership(List.of(ManualReplica.member(1), ManualReplica.member(3))));
    node.turn(linked(2, NEW));
    node.hear(2, new Message.Heartbeat(2, 10, 0, 1));
    node.sync();
    long token = transact(node);
    assertThat(node.answer(token)).isNull();
    assertThat(node.forwards(2)).hasSize(1);
  }

  @Test
  void S_15_inDoubtWriteReportsUnknownOutcomeIfNextLeaderIsOlderRelease() {
    ManualReplica node = ManualReplica.inCluster();
    node.turn(linked(3, OLD));
    node.following();
    long token = transact(node);
    assertThat(node.forwards(2)).hasSize(1);
    node.turn(new ReplicaInput.LinkDown(2));
    node.hear(3, new Message.Heartbeat(3, 10, 0, 1));
    node.sync();
    assertThat(node.answer(token)).isNull();
    node.ticks(ManualReplica.PATIENCE);
    assertThat(((Failed) node.answer(token)).code()).isEqualTo(ErrorCode.UNKNOWN_OUTCOME);
  }

  @Test
  void S_09_nodeTooOldForLogFormatCannotBeAdded() {
    ManualReplica node = leadingTwo();
    assertThat(commit(node, transact(node))).isInstanceOf(Response.NestedTxn.class);
    long token = add(node, 3);
    node.turn(linked(3, OLD));
    refused(node.answer(token), ErrorCode.MEMBERSHIP_REFUSED, "node 3 runs an older program");
    assertThat(node.replica().raftStatus().membership().contains(3)).isFalse();

    node.turn(new ReplicaInput.LinkDown(3));
    token = add(node, 3);
    node.turn(linked(3, NEW));
    node.sync();
    assertThat(node.replica().raftStatus().membership().contains(3)).isTrue();
    assertThat(node.answer(token)).as("it has to catch up").isNull();
  }

  @Test
  void S_09_nodeTooOldForUncommittedEntryCannotBeAdded() {
    ManualReplica node = leadingTwo();
    long granted = transact(node);
    long token = add(node, 3);
    node.turn(linked(3, OLD));
    refused(node.answer(token), ErrorCode.MEMBERSHIP_REFUSED, "node 3 runs an older program");
    assertThat(commit(node, granted)).isInstanceOf(Response.NestedTxn.class);
  }

  @Test
  void S_09_learnerTooOldForLogFormatIsNotPromotedUntilUpgraded() {
    Member third = ManualReplica.member(3);
    Member learner =
        new Member(3, third.name(), third.host(), third.ralePort(), third.dstorePort(), 103, false);
    ManualReplica node =
        ManualReplica.inCluster(
                new Membership(List.of(ManualReplica.member(1), ManualReplica.member(2), learner)))
            .leading();
    assertThat(commit(node, transact(node))).isInstanceOf(Response.NestedTxn.class);
    node.turn(linked(3, OLD));
    node.hear(3, caughtUp(node));
    node.ticks(5);
    node.hear(3, caughtUp(node));
    assertThat(node.replica().raftStatus().membership().isVoter(3)).isFalse();

    node.turn(linked(3, NEW));
    node.ticks(5);
    node.hear(3, caughtUp(node));
    node.ticks(5);
    assertThat(node.replica().raftStatus().membership().isVoter(3)).isTrue();
  }

  private Message.AppendResponse caughtUp(ManualReplica node) {
    return new Message.AppendResponse(2, node.sequence(3), true, last, 0, 0, last);
  }
}
