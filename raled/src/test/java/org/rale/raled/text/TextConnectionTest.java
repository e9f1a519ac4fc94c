package org.rale.raled.text;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.protocol.Pieces;
import org.rale.raled.auth.Caller;
import org.rale.raled.limits.ClientLimits;
import org.rale.raled.limits.FairShare;
import org.rale.request.AccessRequest;
import org.rale.request.Limits;
import org.rale.request.Request;
import org.rale.request.Response;

final class TextConnectionTest {
  private static final String LONG = "v".repeat(600_000);

  private final TestClient.Server server = new TestClient.Server();
  private final TestClient client = new TestClient(server);

  @Test
  void pingGetsExactlyOnePongReply() {
    client.say("PING\n");
    assertThat(client.replies()).containsExactly("OK: PONG");
  }

  @Test
  void S_16_longRepliesAreSentInBurstsWhileReadingPauses() {
    client.say("GET a\nGET b\n");
    String value = "x".repeat(2 * ClientLimits.MAX_UNREAD_BYTES);
    client.node.pending.forEach(each -> each.value(value));
    List<Object> afterOneRound = new ArrayList<>();
    client
        .channel
        .pipeline()
        .addFirst(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelReadComplete(ChannelHandlerContext ctx) {
                afterOneRound.add(
                    client.channel.outboundMessages().stream()
                        .mapToInt(piece -> ((ByteBuf) piece).readableBytes())
                        .sum());
                afterOneRound.add(client.isReadFrom());
              }
            });
    client.say("PING\n");
    assertThat((int) afterOneRound.get(0)).isLessThan(value.length());
    assertThat(afterOneRound.get(1)).isEqualTo(false);
    assertThat(client.replies()).hasSize(3);
    assertThat(client.isReadFrom()).isTrue();
  }

  @Test
  void wrongInlineLoginFailsOnlyIfAuthIsRequired() {
    String line = "{\"auth\":\"" + AccessRequest.NODE + ":wrong\",\"command\":\"PING\"}\n";
    client.say(line);
    assertThat(client.replies()).singleElement().asString().startsWith("{\"status\":\"ok\"");
    server.access.require(true);
    client.say(line);
    assertThat(client.replies()).singleElement().asString().startsWith("{\"status\":\"error\"");
  }

  @Test
  void lineArrivingOneCharacterAtATimeIsExecutedOnlyWhenComplete() {
    for (char c : "GET kö\r\n".toCharArray()) {
      assertThat(client.node.pending).isEmpty();
      client.say(String.valueOf(c));
    }
    assertThat(client.node.requests()).containsExactly(new Request.Get(Bytes.utf8("kö"), false));
  }

  @Test
  void pipelinedLinesMayEndWithLfOrCrLf() {
    client.say("PING\r\nping\nPiNg\r\n");
    assertThat(client.replies()).containsExactly("OK: PONG", "OK: PONG", "OK: PONG");
  }

  @Test
  void repliesAreSentInRequestOrder() {
    client.say("GET a\nGET b\nGET c\n");
    client.node.pending.get(2).value("3");
    client.node.pending.get(1).value("2");
    assertThat(client.replies()).isEmpty();
    client.node.pending.get(0).value("1");
    assertThat(client.replies()).containsExactly("OK: 1", "OK: 2", "OK: 3");
  }

  @Test
  void writesAndLinearizableGetsArePipelined() {
    client.say("PUT k 1\nGET k\nPUT k 2\nGET k\n");
    assertThat(client.node.pending).hasSize(4);
  }

  @Test
  void localReadsDoNotOverlapWritesOrLinearizableGets() {
    client.say("PUT k 1\nGET k\nGET k LOCAL\nLIST\nPUT k 2\n");
    assertThat(client.node.pending).hasSize(2);
    client.node.pending.get(1).value("1");
    assertThat(client.node.pending).as("the change is under way").hasSize(2);
    client.node.pending.get(0).reply().accept(new Response.Stored(1, 1, 1));
    assertThat(client.replies()).containsExactly("OK: 1", "OK: 1");
    assertThat(client.node.pending).as("both other reads").hasSize(4);
    client.node.pending.get(3).reply().accept(new Response.Nodes(List.of()));
    assertThat(client.node.pending).as("one of them is under way").hasSize(4);
    client.node.pending.get(2).value("1");
    assertThat(client.replies()).hasSize(2);
    assertThat(client.node.pending).hasSize(5);
  }

  @Test
  void membershipChangesRunOneAtATime() {
    client.say("REMOVE 2\nREMOVE 3\nLIST\n");
    assertThat(client.node.requests()).containsExactly(new Request.Remove(2));
    client.node.pending.get(0).reply().accept(new Response.Removed(2));
    assertThat(client.replies()).containsExactly("OK: node 2 removed");
    assertThat(client.node.requests())
        .containsExactly(new Request.Remove(2), new Request.Remove(3));
    client.node.pending.get(1).reply().accept(new Response.Removed(3));
    assertThat(client.replies()).containsExactly("OK: node 3 removed");
    assertThat(client.node.requests()).hasSize(3);
  }

  @Test
  void laterRequestsWaitForLeaseRevoke() {
    server.access.require(true);
    TestClient client = new TestClient(server, Caller.NODE, null);
    client.say("LEASE REVOKE 17\nGET k\n");
    assertThat(client.node.requests()).hasSize(1);
    client.node.pending.get(0).reply().accept(Response.Failed.keyNotFound(Bytes.utf8("k")));
    assertThat(client.replies()).hasSize(1);
    assertThat(client.node.requests()).hasSize(2);
  }

  @Test
  void S_12_pipelinedLocalGetWaitsForAPendingKeysRequest() {
    client.say("KEYS a\nGET a LOCAL\n");
    assertThat(client.node.requests()).singleElement().isInstanceOf(Request.Keys.class);
  }

  @Test
  void pipelinedBackupChunkRequestsRunOneAtATime() {
    client.say("BACKUP 7 0\nBACKUP 7 1\nGET a\n");
    assertThat(client.node.requests()).containsExactly(new Request.BackupPiece(7, 0));
    client.node.pending.get(0).reply().accept(new Response.BackupPart(0, false, 1, Bytes.EMPTY));
    assertThat(client.replies()).hasSize(1);
    assertThat(client.node.requests()).hasSize(2).contains(new Request.BackupPiece(7, 1));
    client.node.pending.get(1).reply().accept(new Response.BackupPart(1, true, 1, Bytes.EMPTY));
    assertThat(client.replies()).hasSize(1);
    assertThat(client.node.requests()).hasSize(3);
  }

  @Test
  void shutdownCancelsPendingWatchLeader() {
    client.say("WATCH-LEADER 2 5 60000\nGET a LOCAL\n");
    assertThat(client.node.requests()).hasSize(2).contains(new Request.WatchLeader(2, 5));
    TextConnection.finish(client.channel);
    client.channel.runPendingTasks();
    assertThat(client.replies())
        .containsExactly("ERROR: this node is shutting down; ask another node");
    assertThat(client.channel.isOpen()).as("the GET is under way").isTrue();
    client.node.pending.get(0).reply().accept(new Response.Leader(3, 6, null));
    client.node.pending.get(1).value("1");
    assertThat(client.replies())
        .as("the node's own answer comes too late")
        .containsExactly("OK: 1");
    assertThat(client.channel.isOpen()).isFalse();
  }

  @Test
  void shutdownCancelsPendingWatchAndWait() {
    client.say("WATCH a FROM 5 60000\nWAIT a 5 60000\n");
    assertThat(client.node.requests()).hasSize(2);
    TextConnection.finish(client.channel);
    client.channel.runPendingTasks();
    assertThat(client.replies())
        .hasSize(2)
        .containsOnly("ERROR: this node is shutting down; ask another node");
    assertThat(client.channel.isOpen()).isFalse();
  }

  @Test
  void aJsonLineGetsAJsonReplyWithItsId() {
    client.say("{\"command\":\"PING\",\"id\":7}\nPING\n");
    List<String> replies = client.replies();
    assertThat(replies.get(0)).startsWith("{").contains("\"id\":7");
    assertThat(replies.get(1)).isEqualTo("OK: PONG");
  }

  @Test
  void requestTimeoutOverridesTheConfiguredOne() {
    client.say("GET a\n{\"command\":\"GET\",\"key\":\"a\",\"timeout_ms\":70}\n");
    assertThat(client.node.pending)
        .extracting(PendingRequests.Pending::timeoutMs)
        .containsExactly(TestClient.TIMEOUT_MS, 70);
  }

  @Test
  void invalidLineGetsItsErrorInOrderAndTheConnectionContinues() {
    client.say("GET a\nFROBNICATE\nPING\n");
    client.node.pending.get(0).value("1");
    assertThat(client.replies())
        .satisfiesExactly(
            first -> assertThat(first).isEqualTo("OK: 1"),
            second -> assertThat(second).startsWith("ERROR: ").contains("FROBNICATE"),
            third -> assertThat(third).isEqualTo("OK: PONG"));
  }

  @Test
  void stopIsForbiddenOverTcp() {
    client.say("STOP\nPING\n");
    assertThat(client.replies())
        .satisfiesExactly(
            first -> assertThat(first).startsWith("ERROR: ").contains("control socket"),
            second -> assertThat(second).isEqualTo("OK: PONG"));
    assertThat(client.node.requests()).isEmpty();
  }

  @Test
  void stopIsAcceptedOverTheControlSocket() {
    TestClient local = new TestClient(server, Caller.OWNER, null);
    local.say("STOP\n");
    assertThat(local.node.requests()).containsExactly(new Request.Stop());
    local.node.pending.get(0).reply().accept(new Response.Stopping());
    assertThat(local.replies()).containsExactly("OK: stopping");
  }

  @Test
  void S_16_readingPausesAtTheRequestLimitWithoutLosingLines() {
    int more = 100;
    client.say("GET a\n".repeat(FairShare.SIZE / 2 + more));
    assertThat(client.node.submitted).isEqualTo(FairShare.SIZE / 2);
    assertThat(client.isReadFrom()).isFalse();

    List.copyOf(client.node.pending).forEach(each -> each.value("v"));
    assertThat(client.replies()).hasSize(FairShare.SIZE / 2);
    assertThat(client.node.submitted).isEqualTo(FairShare.SIZE / 2 + more);
    assertThat(client.isReadFrom()).isTrue();
  }

  @Test
  void S_16_aFloodLeavesRoomForAnotherClientEvenAfterItsConnectionHasClosed() {
    TestClient light = new TestClient(server);
    client.say("GET a\n".repeat(FairShare.SIZE));
    client.channel.close();
    light.say("GET b\n".repeat(FairShare.SIZE));
    assertThat(light.node.submitted).isEqualTo(FairShare.SIZE / 4);

    client.node.pending.forEach(each -> each.value("v"));
    client.channel.runPendingTasks();
    light.node.pending.get(0).value("v");
    light.channel.runPendingTasks();
    assertThat(light.node.submitted).isEqualTo(FairShare.SIZE / 2 + 1);
  }

  @Test
  void S_16_repliesQueuedBehindAPendingWatchAreBounded() {
    client.say("WATCH-LEADER 2 5 60000\n");
    for (int i = 1; i < ClientLimits.MAX_OUTSTANDING; i++) {
      client.say("GET a LOCAL\n");
      client.node.pending.get(i).value("v");
    }
    client.say("GET a LOCAL\n");
    assertThat(client.node.submitted).isEqualTo(ClientLimits.MAX_OUTSTANDING);
    assertThat(client.isReadFrom()).isFalse();

    client.node.pending.get(0).reply().accept(new Response.Leader(3, 6, null));
    assertThat(client.replies()).hasSize(ClientLimits.MAX_OUTSTANDING);
    assertThat(client.node.submitted).isEqualTo(ClientLimits.MAX_OUTSTANDING + 1);
  }

  @Test
  void S_16_readingPausesWhenPendingRequestsReachTheByteLimit() {
    String line = "PUT a " + "v".repeat(1_000_000) + "\n";
    for (int i = 0; i < 8; i++) {
      client.say(line);
    }
    assertThat(client.node.submitted).isEqualTo(5);
    assertThat(client.isReadFrom()).isFalse();
  }

  @Test
  void S_16_outputBufferIsBoundedUntilAStalledClientReadsAgain() {
    client.stopsReading();
    client.say("GET a\n".repeat(50));
    List.copyOf(client.node.pending).forEach(each -> each.value("v".repeat(100_000)));
    client.channel.runPendingTasks();
    long written = client.channel.unsafe().outboundBuffer().totalPendingWriteBytes();
    assertThat(written).isBetween(100_000L, ClientLimits.MAX_UNREAD_BYTES + 110_000L);
    assertThat(client.isReadFrom()).isFalse();

    client.readsAgain();
    assertThat(client.replies()).hasSize(50).allMatch(reply -> reply.length() == 100_004);
    assertThat(client.isReadFrom()).isTrue();
  }

  @Test
  void halfClosedClientGetsPendingRepliesBeforeTheClose() {
    client.say("GET a\nGET b\n");
    client.halfCloses();
    assertThat(client.channel.isOpen()).isTrue();
    client.node.pending.get(0).value("1");
    assertThat(client.replies()).containsExactly("OK: 1");
    assertThat(client.channel.isOpen()).isTrue();
    client.node.pending.get(1).value("2");
    assertThat(client.replies()).containsExactly("OK: 2");
    assertThat(client.channel.isOpen()).isFalse();
  }

  @Test
  void halfClosedClientGetsRepliesToQueuedLines() {
    client.say("GET a\n".repeat(FairShare.SIZE / 2 + 1));
    client.halfCloses();
    List.copyOf(client.node.pending).forEach(each -> each.value("v"));
    assertThat(client.replies()).hasSize(FairShare.SIZE / 2);
    assertThat(client.channel.isOpen()).isTrue();
    client.node.pending.get(FairShare.SIZE / 2).value("last");
    assertThat(client.replies()).containsExactly("OK: last");
    assertThat(client.channel.isOpen()).isFalse();
  }

  @Test
  void quitSendsPendingRepliesAndCloses() {
    client.say("GET a\nquit\nGET b\n");
    assertThat(client.channel.isOpen()).isTrue();
    client.node.pending.get(0).value("1");
    assertThat(client.replies()).containsExactly("OK: 1");
    assertThat(client.channel.isOpen()).isFalse();
    assertThat(client.node.requests()).hasSize(1);
  }

  @Test
  void unterminatedLineIsNotExecuted() {
    client.say("PUT a half of wh");
    client.halfCloses();
    assertThat(client.node.requests()).isEmpty();
    assertThat(client.replies()).singleElement().asString().contains("has no line end");
    assertThat(client.channel.isOpen()).isFalse();
  }

  @Test
  void aSilentClientThatHalfClosesIsClosed() {
    client.halfCloses();
    assertThat(client.replies()).isEmpty();
    assertThat(client.channel.isOpen()).isFalse();
  }

  @Test
  void S_17_oversizedLineGetsItsErrorInOrderAndClosesTheConnection() {
    client.say("GET a\n");
    String piece = "x".repeat(1 << 16);
    for (int i = 0; i <= Limits.MAX_LINE_BYTES >> 16; i++) {
      client.say(piece);
    }
    assertThat(client.channel.isOpen()).isTrue();
    client.node.pending.get(0).value("1");
    assertThat(client.replies())
        .satisfiesExactly(
            first -> assertThat(first).isEqualTo("OK: 1"),
            second -> assertThat(second).startsWith("ERROR: the line has more than 2097152 bytes"));
    assertThat(client.channel.isOpen()).isFalse();
  }

  @Test
  void lineOfMaximumLengthIsAccepted() {
    client.say(" ".repeat(Limits.MAX_LINE_BYTES - 4) + "PING\n");
    assertThat(client.replies()).hasSize(1);
    assertThat(client.channel.isOpen()).isTrue();
  }

  @Test
  void S_17_randomBytesAreAnsweredWithErrorsAndLeaveTheConnectionUsable() {
    Random random = new Random(7);
    for (int i = 0; i < 300; i++) {
      byte[] garbage = new byte[random.nextInt(2_000)];
      random.nextBytes(garbage);
      client.channel.writeInbound(Unpooled.wrappedBuffer(garbage));
    }
    client.channel.checkException();
    client.channel.runPendingTasks();
    assertThat(client.replies())
        .isNotEmpty()
        .allMatch(
            reply -> reply.startsWith("ERROR: ") || reply.startsWith("{\"status\":\"error\""));
    client.say("\nPING\n");
    assertThat(client.replies()).last().isEqualTo("OK: PONG");
  }

  @Test
  void S_16_longLineIsRefusedAtTheSharedMemoryLimitButShortLinesAreServed() {
    TestClient.Server small = new TestClient.Server(2 << 20);
    TestClient first = new TestClient(small);
    TestClient second = new TestClient(small);
    TestClient third = new TestClient(small);
    first.say("PUT a " + "x".repeat(900_000));
    second.say("PUT a " + "x".repeat(900_000));
    third.say("PING\n".repeat(10_000));
    assertThat(second.replies()).singleElement().asString().contains("no memory");
    assertThat(second.channel.isOpen()).isFalse();
    assertThat(third.replies()).hasSize(10_000).containsOnly("OK: PONG");

    first.channel.close();
    third.channel.close();
    assertThat(small.sessions.memoryUsed()).isZero();
  }

  private static TestClient stalledWithLongReplies(TestClient.Server server) {
    TestClient stalled = new TestClient(server);
    stalled.stopsReading();
    stalled.say("GET a\nGET a\n");
    stalled.node.pending.forEach(each -> each.value(LONG));
    stalled.channel.runPendingTasks();
    return stalled;
  }

  @Test
  void S_16_largeReadIsRetriedInOrderOnceAStalledClientFreesReplyMemory() {
    TestClient.Server small = new TestClient.Server(2 << 20);
    TestClient stalled = stalledWithLongReplies(small);
    TestClient other = new TestClient(small);
    other.say("GET a\nPUT a 2\n");
    other.node.pending.remove(0).value(LONG);
    assertThat(other.replies()).isEmpty();
    assertThat(other.node.pending).as("the PUT must not overtake the GET").isEmpty();

    stalled.readsAgain();
    assertThat(stalled.replies()).hasSize(2);
    other.pass(50);
    other.node.pending.remove(0).value(LONG);
    assertThat(other.replies()).containsExactly("OK: " + LONG);
    assertThat(other.node.requests()).singleElement().isInstanceOf(Request.Change.class);
    assertThat(small.sessions.memoryUsed()).isZero();
  }

  @Test
  void S_16_aClientThatDoesNotReadIsClosedOnlyWhenOthersNeedItsMemory() {
    TestClient.Server small = new TestClient.Server(2 << 20);
    TestClient stalled = stalledWithLongReplies(small);
    stalled.pass(2_000);
    stalled.pass(2_000);
    assertThat(stalled.channel.isOpen()).isTrue();

    TestClient other = new TestClient(small);
    other.say("GET a\n");
    other.node.pending.get(0).value(LONG);
    stalled.pass(2_000);
    assertThat(stalled.channel.isOpen()).isFalse();
    assertThat(small.sessions.memoryUsed()).isZero();
  }

  @Test
  void S_16_largeRepliesCompletedInReverseOrderDoNotDeadlockOnMemory() {
    TestClient reader = new TestClient(new TestClient.Server(2 << 20));
    reader.say("GET a LOCAL\n".repeat(3));
    for (int i = 2; i >= 0; i--) {
      reader.node.pending.get(i).value(LONG);
    }
    assertThat(reader.replies()).hasSize(3).containsOnly("OK: " + LONG);
  }

  @Test
  void clientOverMaxConnectionsIsToldWhyAndDisconnectedAtOnce() {
    TestClient refused =
        new TestClient(server, Caller.NOBODY, TextConnection.tooManyConnections(3, false));
    assertThat(refused.replies()).singleElement().asString().contains("max_connections");
    assertThat(refused.channel.isOpen()).isFalse();
  }

  @Test
  void clientThatNeverSendsALineTimesOut() {
    client.pass(ClientLimits.STALL_CHECK_MS);
    assertThat(client.channel.isOpen()).isTrue();
    client.pass(ClientLimits.STALL_CHECK_MS);
    assertThat(client.channel.isOpen()).isFalse();
  }

  @Test
  void clientThatStallsMidLineTimesOut() {
    client.say("PING\nGET ");
    client.pass(ClientLimits.STALL_CHECK_MS);
    assertThat(client.channel.isOpen()).isTrue();
    client.pass(ClientLimits.STALL_CHECK_MS);
    assertThat(client.channel.isOpen()).isFalse();
  }

  @Test
  void idleClientStaysConnectedAfterItsFirstRequest() {
    client.say("PING\n");
    for (int i = 0; i < 100; i++) {
      client.pass(ClientLimits.STALL_CHECK_MS);
    }
    assertThat(client.channel.isOpen()).isTrue();
    client.say("PING\n");
    assertThat(client.replies()).hasSize(2);
  }

  @Test
  void clientWaitingForASlowReplyStaysConnected() {
    client.say("GET a\n");
    for (int i = 0; i < 10; i++) {
      client.pass(ClientLimits.STALL_CHECK_MS);
    }
    client.node.pending.get(0).value("1");
    assertThat(client.replies()).containsExactly("OK: 1");
  }

  @Test
  void clientThatStopsReadingTimesOut() {
    client.stopsReading();
    client.say("PING\n");
    client.pass(ClientLimits.STALL_CHECK_MS);
    client.pass(ClientLimits.STALL_CHECK_MS);
    assertThat(client.channel.isOpen()).isFalse();
  }

  @Test
  void shutdownSendsPendingRepliesAndAcceptsNoNewRequests() {
    client.say("GET a\n");
    TextConnection.finish(client.channel);
    client.channel.runPendingTasks();
    client.say("GET b\n");
    assertThat(client.node.submitted).isEqualTo(1);
    client.node.pending.get(0).value("1");
    assertThat(client.replies()).containsExactly("OK: 1");
    assertThat(client.channel.isOpen()).isFalse();
  }

  @Test
  void replyAfterCloseIsDiscarded() {
    client.say("GET a\n");
    client.channel.close();
    client.node.pending.get(0).value("1");
    client.channel.runPendingTasks();
    client.channel.checkException();
    assertThat(client.replies()).isEmpty();
  }

  @Test
  void shortEmptyAndMultiChunkUtf8RepliesArriveIntact() {
    client.say("GET a\nGET b\nGET c\n");
    String text = "ä".repeat(70_000);
    assertThat(text.getBytes(StandardCharsets.UTF_8).length).isGreaterThan(Pieces.DATA_BYTES);
    client.node.pending.get(0).value("short");
    client.node.pending.get(1).value(text);
    client.node.pending.get(2).value("");
    assertThat(client.replies()).containsExactly("OK: short", "OK: " + text, "OK: ");
  }
}
