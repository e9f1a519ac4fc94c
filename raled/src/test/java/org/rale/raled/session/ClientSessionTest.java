package org.rale.raled.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.raled.auth.Caller;
import org.rale.raled.limits.FairShare;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/** Sessions with independent calls, as in gRPC and HTTP. */
class ClientSessionTest {
  private static final Request GET = new Request.Get(Bytes.utf8("a"), false);
  private static final Response SHORT = new Response.Value(Bytes.utf8("v"), 1, 1, 1);
  private static final Response LONG = new Response.Value(Bytes.wrap(new byte[1 << 20]), 1, 1, 1);

  private record Pending(Request request, Consumer<Response> reply) {}

  private final List<Pending> atNode = new ArrayList<>();
  private final List<Response> replies = new ArrayList<>();
  private final SessionFactory sessions =
      new SessionFactory(
          TestSessions.noUsers(),
          connection -> (request, timeoutMs, reply) -> atNode.add(new Pending(request, reply)),
          2 << 20,
          () -> 0);
  private final EmbeddedChannel channel = new EmbeddedChannel();
  private final ClientSession session = TestSessions.http(sessions, channel);

  private void submit(ClientSession to, Request request, int count) {
    for (int i = 0; i < count; i++) {
      to.submit(Caller.NOBODY, request, 60_000, replies::add);
    }
  }

  private void answerOldest(Response response) {
    atNode.remove(0).reply().accept(response);
    channel.runPendingTasks();
  }

  private List<ErrorCode> failures() {
    channel.runPendingTasks();
    return replies.stream()
        .filter(Failed.class::isInstance)
        .map(reply -> ((Failed) reply).code())
        .toList();
  }

  @Test
  void S_16_floodDelaysNeitherLeaseRenewalsNorOtherClients() {
    submit(session, GET, FairShare.SIZE);
    assertThat(atNode).hasSize(FairShare.SIZE / 2);
    submit(session, new Request.LeaseKeepAlive(7), 1);
    submit(session, new Request.Watch(Bytes.EMPTY, 1), 1);
    submit(TestSessions.http(sessions, new EmbeddedChannel()), GET, 8);
    assertThat(atNode).hasSize(FairShare.SIZE / 2 + 10);

    while (!atNode.isEmpty()) {
      answerOldest(SHORT);
    }
    assertThat(replies).hasSize(FairShare.SIZE + 2).containsOnly(SHORT);
    assertThat(sessions.memoryUsed()).isZero();
  }

  @Test
  void S_16_excessRequestsAreRefusedAndQueuedOnesFailWhenTheConnectionCloses() {
    submit(session, GET, 10_000);
    assertThat(failures()).hasSizeBetween(1, 9_000).containsOnly(ErrorCode.OVERLOADED);
    channel.close();
    assertThat(failures()).hasSize(10_000 - atNode.size());
    assertThat(sessions.memoryUsed()).isZero();
  }

  @Test
  void S_16_readIsRetriedIfReplyMemoryIsExhausted() {
    session.replyMemory().add(1 << 20);
    channel.freezeTime();
    submit(session, GET, 1);
    answerOldest(LONG);
    assertThat(replies).isEmpty();

    session.replyMemory().add(-(1 << 20));
    channel.advanceTimeBy(1, TimeUnit.SECONDS);
    channel.runPendingTasks();
    answerOldest(LONG);
    assertThat(replies).containsExactly(LONG);
  }

  @Test
  void S_16_pipelinedWatchIsRetriedIfReplyMemoryIsExhausted() {
    EmbeddedChannel text = new EmbeddedChannel();
    text.freezeTime();
    session.replyMemory().add(1 << 20);
    ClientSession pipelined =
        sessions.open(text, /* pipelined= */ true, Caller.NOBODY, proof -> Optional.empty());
    submit(pipelined, new Request.Watch(Bytes.EMPTY, 1), 1);
    atNode.remove(0).reply().accept(LONG);

    text.advanceTimeBy(1, TimeUnit.SECONDS);
    text.runPendingTasks();
    assertThat(replies).isEmpty();
    assertThat(atNode).hasSize(1);
  }

  @Test
  void S_15_writeReportsUnknownOutcomeWithoutRetryIfReplyMemoryIsExhausted() {
    session.replyMemory().add(1 << 20);
    submit(session, new Request.Change(new StoreCommand.Delete(Origin.NONE, Bytes.utf8("a"))), 1);
    answerOldest(LONG);
    assertThat(failures()).containsExactly(ErrorCode.UNKNOWN_OUTCOME);
    assertThat(atNode).isEmpty();
  }

  @Test
  void S_16_memoryOverdraftDisconnectsTheClientWithMostUnreadReplies() {
    ClientSession other = TestSessions.http(sessions, new EmbeddedChannel());
    other.replyMemory().add(500_000);
    session.replyMemory().add(5 << 20);
    assertThat(sessions.overdraftBytes()).isGreaterThan(5 << 20);

    sessions.dropLargestReader();
    channel.runPendingTasks();

    assertThat(channel.isOpen()).isFalse();
    assertThat(other.channel().isOpen()).isTrue();
    assertThat(sessions.overdraftBytes()).isZero();
  }

  @Test
  void S_16_loweredMemoryLimitRefusesLargeRequestsAndRepliesUntilRaised() {
    sessions.limitTo(512 << 10);
    assertThat(session.requestMemory().tryAdd(256 << 10)).isTrue();
    assertThat(session.requestMemory().tryAdd(256 << 10)).isFalse();
    assertThat(session.holdReply(5 << 20)).isFalse();

    sessions.limitTo(2 << 20);
    assertThat(session.requestMemory().tryAdd(256 << 10)).isTrue();
    assertThat(session.holdReply(5 << 20)).isTrue();
  }

  @Test
  void S_16_replyAboveTheMemoryLimitFailsWithoutEvictingOthers() {
    sessions.limitTo(512 << 10);
    ClientSession other = TestSessions.http(sessions, new EmbeddedChannel());
    other.replyMemory().add(100_000);
    submit(session, GET, 1);

    answerOldest(new Response.Value(Bytes.wrap(new byte[4 << 20]), 1, 1, 1));

    assertThat(failures()).containsExactly(ErrorCode.OVERLOADED);
    assertThat(other.replyMemory().blocksOthers()).isFalse();
  }
}
