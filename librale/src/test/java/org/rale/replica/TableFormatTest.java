package org.rale.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Origin;
import org.rale.dstore.Step;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Denial;
import org.rale.raft.Entry;
import org.rale.raft.Message;
import org.rale.raft.Payload;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.rale.wire.LeaseMessage;

/** A leader finds a table in an older format. Node 2 is down by then, and node 3 elects it. */
final class TableFormatTest {
  private static final StoreCommand ADVANCE = new StoreCommand.Advance(Origin.NONE, 0);
  private static final int TTL_MS = 1_000;
  private static final StoreCommand GRANT = new StoreCommand.LeaseGrant(Origin.NONE, TTL_MS);

  private final ManualReplica node = ManualReplica.withFirstFormat().following();

  /** The index of the entry that opens this leader's term. */
  private long opening;

  private static Payload payload(StoreCommand command) {
    return new Payload.Command(StoreCodec.encode(command));
  }

  /** Node 2 commits these from index 11 on, and node 1 campaigns. */
  private void inherit(StoreCommand... commands) {
    List<Entry> entries = new ArrayList<>();
    for (StoreCommand command : commands) {
      entries.add(new Entry(11 + entries.size(), 2, payload(command)));
    }
    opening = 11 + commands.length;
    node.hear(2, new Message.AppendRequest(2, 1, 10, 1, opening - 1, entries));
    node.sync();
    node.turn(new ReplicaInput.LinkDown(2));
    node.link(3);
    while (node.messages(3, Message.PreVoteRequest.class).isEmpty()) {
      node.ticks(1);
    }
    node.hear(3, new Message.PreVoteResponse(2, 3, Denial.NONE));
    node.sync();
  }

  private void elect(ReplicaInput... inSameTurn) {
    ReplicaInput vote = ManualReplica.heard(3, new Message.VoteResponse(3, Denial.NONE, 101));
    node.turn(Stream.concat(Stream.of(vote), Stream.of(inSameTurn)).toArray(ReplicaInput[]::new));
    node.sync();
  }

  private long lastIndex() {
    return node.replica().raftStatus().lastIndex();
  }

  private void commit(long index) {
    node.sync();
    node.hear(3, new Message.AppendResponse(3, node.sequence(3), true, index, 0, 0, index));
  }

  private Response change(StoreCommand command) {
    long token = node.submit(new Request.Change(command));
    commit(lastIndex());
    if (command instanceof StoreCommand.LeaseGrant) {
      node.noteRenewals(3);
    }
    return node.answer(token);
  }

  private List<Payload> appended() {
    return node.messages(3, Message.AppendRequest.class).stream()
        .flatMap(request -> request.entries().stream())
        .distinct()
        .filter(entry -> entry.index() > opening)
        .map(Entry::payload)
        .toList();
  }

  @Test
  void leaderRaisesTheFormatOnceAndUnaskedWhileAMemberIsDown() {
    inherit();
    elect();
    commit(opening);
    node.ticks(3);
    commit(lastIndex());
    node.ticks(3);
    assertThat(appended()).containsExactly(payload(ADVANCE));
  }

  @Test
  void currentFormatIsNotRaisedAgain() {
    inherit(ADVANCE);
    elect();
    commit(opening);
    assertThat(lastIndex()).isEqualTo(opening);
  }

  @Test
  void changeInTheTurnOfTheElectionFollowsTheFormat() {
    StoreCommand put = new StoreCommand.Put(Origin.NONE, Bytes.utf8("k"), Bytes.EMPTY);
    inherit();
    elect(new ReplicaInput.Submit(99, new Request.Change(put), 1_000));
    commit(lastIndex());
    assertThat(node.answer(99)).isEqualTo(new Response.Stored(opening + 2, opening + 2, 1));
  }

  @Test
  void S_12_leaseIsNeitherRenewedNorEndedUntilTheFormatIsApplied() {
    inherit(GRANT);
    elect();
    commit(opening);
    long token = 99;
    node.turn(new ReplicaInput.Submit(token, new Request.LeaseKeepAlive(11), 2 * TTL_MS));
    for (int ms = 0; ms < TTL_MS + 100; ms += 10) {
      node.ticks(1);
      commit(opening);
    }
    assertThat(node.aboutLeases(3, LeaseMessage.class)).isEmpty();
    assertThat(node.answer(token)).isNull();
    assertThat(lastIndex()).isEqualTo(opening + 1);

    commit(opening + 1);
    node.noteRenewals(3);
    assertThat(node.answer(token)).isEqualTo(new Response.LeaseKept(11, TTL_MS));
    assertThat(node.aboutLeases(3, LeaseMessage.Query.class)).as("nobody noted any").isEmpty();
  }

  @Test
  void renewalsOfFormat4AreCollected() {
    inherit(new StoreCommand.SkipLeaseIds(0), GRANT);
    elect();
    commit(lastIndex());
    assertThat(node.aboutLeases(3, LeaseMessage.Query.class)).isNotEmpty();
  }

  @Test
  void S_06_leaseIdsAreRandomAfterThoseThatWereLogIndexes() {
    inherit(GRANT);
    elect();
    commit(lastIndex());
    long first = ((Response.LeaseGranted) change(GRANT)).lease();
    assertThat(first).isGreaterThan(1L << 44);
    assertThat(change(GRANT))
        .as("one skip in a term")
        .isEqualTo(new Response.LeaseGranted(first + 1, TTL_MS));
  }

  private static StoreCommand nested(List<Step> steps) {
    return new StoreCommand.NestedTxn(Origin.NONE, new Step.Branch(steps));
  }

  @Test
  void S_16_deletionBeyondTheFormerLimitRunsIncrementally() {
    inherit();
    elect();
    commit(lastIndex());
    for (int i = 0; i < 100; i++) {
      List<Step> puts = new ArrayList<>();
      while (puts.size() < 128) {
        puts.add(new Step.Put(Bytes.utf8("k" + i + "/" + puts.size()), 0, Bytes.EMPTY, false));
      }
      change(nested(puts));
    }
    long deleted =
        node.submit(new Request.Change(nested(List.of(new Step.Delete(KeyRange.ALL, false)))));
    long stored = node.put("later", "", Origin.NONE);
    commit(lastIndex());
    assertThat(node.answer(deleted)).isInstanceOf(Response.NestedTxn.class);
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
    assertThat(((Failed) node.answer(read)).code()).isEqualTo(ErrorCode.KEY_NOT_FOUND);
    assertThat(node.answer(stored)).isInstanceOf(Response.Stored.class);
  }
}
