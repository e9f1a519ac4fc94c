package org.rale.raled.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;
import org.rale.raft.Message;
import org.rale.raft.SnapshotMeta;
import org.rale.request.PathInfo;
import org.rale.wire.Handshake;
import org.rale.wire.HandshakeCodec;
import org.rale.wire.Identity;
import org.rale.wire.LinkCodec;
import org.rale.wire.PeerMessage;
import org.rale.wire.PeerMessage.KeepAlive;
import org.rale.wire.PeerMessage.StateDigest;

/** One end of a link, under a clock that the test moves. */
final class LinkHandlerTest {
  private static final Identity SELF = new Identity(7, 1, 11);
  private static final Identity OTHER = new Identity(7, 2, 12);
  private static final Handshake.Hello HELLO = new Handshake.Hello(SELF, 8, 2, 1);
  private static final int INTERVAL_MS = 5_000;
  private static final int TIMEOUT_MS = 10_000;

  private final Owner owner = new Owner();
  private long nowNanos = 1;
  private final LastContact contact = new LastContact(() -> nowNanos);
  private final LinkTiming timing = new LinkTiming(INTERVAL_MS, TIMEOUT_MS, () -> nowNanos);
  private EmbeddedChannel channel;

  private void dial() {
    open(LinkHandler.dialling(owner, timing, HELLO));
  }

  private void accept() {
    open(LinkHandler.accepting(owner, timing, () -> {}));
  }

  private void open(LinkHandler handler) {
    channel = new EmbeddedChannel();
    channel.freezeTime();
    channel.pipeline().addLast(new LinkDecoder(), handler);
  }

  @Test
  void probeCountsAsAnsweredOnlyAfterThePeerSendsAMessage() {
    accept();
    receive(new Handshake.Hello(OTHER, 9, 1, 1));
    Link link = new Link(channel, OTHER, 9, 1, 2, false, nowNanos, contact);
    owner.handler.open(link, new Handshake.Welcome(SELF, 9, 1));
    long timeoutNanos = 1_000;

    assertThat(link.hasAnsweredProbe(nowNanos, timeoutNanos)).isFalse();
    assertThat(link.hasAnsweredProbe(nowNanos + 2 * timeoutNanos, timeoutNanos)).isFalse();
    receive(new StateDigest(1, 1));
    assertThat(link.hasAnsweredProbe(nowNanos + 2 * timeoutNanos, timeoutNanos)).isTrue();
  }

  @Test
  void partialMessageCountsAsContact() {
    acceptAndOpen();
    assertThat(contact.silentMs()).isEqualTo(PathInfo.UNKNOWN);
    // An incomplete message.
    channel.writeInbound(Unpooled.wrappedBuffer(new byte[] {0, 0}));
    assertThat(contact.silentMs()).isZero();
    nowNanos += 7_000_000;
    assertThat(contact.silentMs()).isEqualTo(7);
  }

  private void acceptAndOpen() {
    accept();
    receive(new Handshake.Hello(OTHER, 9, 1, 1));
    openLink();
    written();
  }

  private void openLink() {
    Link link = new Link(channel, OTHER, 9, 1, 2, false, nowNanos, contact);
    link.report(() -> {});
    owner.handler.open(link, new Handshake.Welcome(SELF, 9, 1));
  }

  private void receive(Handshake handshake) {
    ByteWriter writer = new ByteWriter();
    HandshakeCodec.encode(handshake, writer);
    channel.writeInbound(Unpooled.copiedBuffer(writer.toBytes().toByteArray()));
  }

  private void receive(PeerMessage message) {
    channel.writeInbound(Unpooled.copiedBuffer(frame(message)));
  }

  private static byte[] frame(PeerMessage message) {
    ByteWriter writer = new ByteWriter();
    LinkCodec.encode(message, writer);
    return writer.toBytes().toByteArray();
  }

  private byte[] written() {
    ByteBuf all = Unpooled.buffer();
    for (ByteBuf out = channel.readOutbound(); out != null; out = channel.readOutbound()) {
      all.writeBytes(out);
      out.release();
    }
    byte[] bytes = new byte[all.readableBytes()];
    all.readBytes(bytes);
    return bytes;
  }

  private void advanceClock(long ms) {
    nowNanos += TimeUnit.MILLISECONDS.toNanos(ms);
    channel.advanceTimeBy(ms, TimeUnit.MILLISECONDS);
    channel.runScheduledPendingTasks();
    channel.runPendingTasks();
  }

  @Test
  void dialerSendsHelloFirst() throws Exception {
    dial();
    byte[] bytes = written();
    assertThat(HandshakeCodec.decode(bytes, 0, bytes.length)).isEqualTo(HELLO);
  }

  @Test
  void handshakeWelcomeIsDecodedWhenItArrivesByteByByte() {
    dial();
    ByteWriter writer = new ByteWriter();
    HandshakeCodec.encode(new Handshake.Welcome(OTHER, 9, 9), writer);
    for (byte b : writer.toBytes().toByteArray()) {
      assertThat(owner.handshakes).isEmpty();
      channel.writeInbound(Unpooled.copiedBuffer(new byte[] {b}));
    }
    assertThat(owner.handshakes).containsExactly(new Handshake.Welcome(OTHER, 9, 9));
  }

  @Test
  void aHandshakeThatTakesTooLongIsAFailure() {
    dial();
    advanceClock(TIMEOUT_MS - 1);
    assertThat(channel.isOpen()).isTrue();
    advanceClock(1);
    assertThat(channel.isOpen()).isFalse();
    assertThat(owner.failures).singleElement().asString().contains("no handshake within 10000 ms");
  }

  @Test
  void handshakeTimeoutStartsAfterTheSecurityHandshake() {
    List<Runnable> heldBack = new ArrayList<>();
    channel = new EmbeddedChannel();
    channel.freezeTime();
    channel
        .pipeline()
        .addLast(
            new ChannelOutboundHandlerAdapter() {
              @Override
              public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
                heldBack.add(() -> ctx.writeAndFlush(message, promise));
              }
            },
            new LinkDecoder(),
            LinkHandler.dialling(owner, timing, HELLO));
    advanceClock(3_000);
    heldBack.forEach(Runnable::run);
    advanceClock(3_000);
    // Some bytes of the answer, so that the peer does not count as silent.
    channel.pipeline().fireChannelReadComplete();
    advanceClock(TIMEOUT_MS - 3_001);
    assertThat(channel.isOpen()).isTrue();
    advanceClock(1);
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void closeDuringHandshakeIsReportedOnce() {
    dial();
    channel.close();
    assertThat(owner.failures).hasSize(1);
  }

  @Test
  void silentInboundConnectionIsClosedQuietly() {
    accept();
    advanceClock(2_000);
    assertThat(channel.isOpen()).isFalse();
    assertThat(written()).isEmpty();
    assertThat(owner.failures).isEmpty();
  }

  @Test
  void aMessageBeforeTheWelcomeClosesTheLink() {
    accept();
    receive(new Handshake.Hello(OTHER, 9, 1, 1));
    receive(new StateDigest(1, 1));
    assertThat(channel.isOpen()).isFalse();
    assertThat(owner.messages).isEmpty();
  }

  @Test
  void welcomeOnInboundConnectionClosesTheLink() {
    accept();
    receive(new Handshake.Welcome(OTHER, 9, 1));
    assertThat(channel.isOpen()).isFalse();
    assertThat(owner.handshakes).isEmpty();
  }

  @Test
  void messagesSplitAcrossReadsAreReassembled() {
    acceptAndOpen();
    ByteBuf all = Unpooled.buffer();
    Bytes data = Bytes.wrap(new byte[700_000]);
    PeerMessage large =
        new PeerMessage.Raft(new Message.SnapshotPiece(1, SnapshotMeta.NONE, 0, false, 0, data));
    for (int i = 0; i < 20; i++) {
      all.writeBytes(frame(new StateDigest(i, i)));
    }
    all.writeBytes(frame(large));
    all.writeBytes(frame(new StateDigest(20, 20)));
    int piece = 1;
    while (all.isReadable()) {
      channel.writeInbound(all.readBytes(Math.min(piece, all.readableBytes())));
      piece = piece % 9_973 + 7;
    }
    assertThat(owner.messages).hasSize(22).element(20).isEqualTo(large);
  }

  @Test
  void silentPeerIsProbedAndThenDisconnected() {
    acceptAndOpen();
    advanceClock(INTERVAL_MS);
    assertThat(written()).isEqualTo(frame(new KeepAlive(false)));
    advanceClock(TIMEOUT_MS - INTERVAL_MS - 1);
    assertThat(channel.isOpen()).isTrue();
    advanceClock(1);
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void lateTimerProbesThePeerBeforeDisconnecting() {
    acceptAndOpen();
    advanceClock(3 * TIMEOUT_MS);
    assertThat(channel.isOpen()).isTrue();
    assertThat(written()).isEqualTo(frame(new KeepAlive(false)));
    advanceClock(INTERVAL_MS);
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void linkStaysOpenWhileKeepAlivesAreAnswered() {
    acceptAndOpen();
    for (int i = 0; i < 20; i++) {
      advanceClock(INTERVAL_MS);
      assertThat(written()).isEqualTo(frame(new KeepAlive(false)));
      receive(new KeepAlive(true));
    }
    assertThat(channel.isOpen()).isTrue();
    assertThat(owner.messages).isEmpty();
  }

  @Test
  void activePeerIsNotProbed() {
    acceptAndOpen();
    for (int i = 0; i < 20; i++) {
      advanceClock(INTERVAL_MS / 2);
      receive(new StateDigest(i, i));
    }
    assertThat(written()).isEmpty();
  }

  @Test
  void keepAliveProbeIsAnswered() {
    acceptAndOpen();
    receive(new KeepAlive(false));
    assertThat(written()).isEqualTo(frame(new KeepAlive(true)));
    receive(new KeepAlive(true));
    assertThat(written()).isEmpty();
  }

  @Test
  void unansweredProbeClosesTheLink() {
    acceptAndOpen();
    owner.handler.probe();
    assertThat(written()).isEqualTo(frame(new KeepAlive(false)));
    advanceClock(LinkTiming.PROBE_TIMEOUT_MS);
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void linkIsStalledIfItsProbeIsUnansweredEvenThoughThePeerStillSends() {
    acceptAndOpen();
    AtomicInteger stalls = new AtomicInteger();
    owner.handler.ifStalled(100, stalls::incrementAndGet);
    assertThat(written()).isEqualTo(frame(new KeepAlive(false)));
    receive(new KeepAlive(true));
    advanceClock(100);
    assertThat(stalls).hasValue(0);

    owner.handler.ifStalled(100, stalls::incrementAndGet);
    receive(new KeepAlive(false));
    advanceClock(100);
    assertThat(stalls).hasValue(1);
    assertThat(channel.isOpen()).isTrue();
  }

  @Test
  void answeredProbeKeepsTheLinkOpen() {
    acceptAndOpen();
    owner.handler.probe();
    advanceClock(LinkTiming.PROBE_TIMEOUT_MS / 2);
    receive(new KeepAlive(true));
    advanceClock(LinkTiming.PROBE_TIMEOUT_MS);
    assertThat(channel.isOpen()).isTrue();
  }

  @Test
  void refusalIsSentBeforeClosing() throws Exception {
    accept();
    receive(new Handshake.Hello(OTHER, 9, 1, 1));
    Handshake.Refused refused =
        new Handshake.Refused(SELF, Handshake.Refusal.OVERLOADED, "not now");
    owner.handler.refuse(refused);
    byte[] bytes = written();
    assertThat(HandshakeCodec.decode(bytes, 0, bytes.length)).isEqualTo(refused);
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void messagesQueuedDuringHandshakeFollowTheWelcome() throws Exception {
    accept();
    receive(new Handshake.Hello(OTHER, 9, 1, 1));
    Link link = new Link(channel, OTHER, 9, 1, 2, false, nowNanos, contact);
    link.offer(new StateDigest(5, 5));
    link.flush();
    assertThat(written()).isEmpty();
    openLink();
    byte[] bytes = written();
    int welcome = HandshakeCodec.wanted(bytes, 0, bytes.length);
    assertThat(HandshakeCodec.decode(bytes, 0, welcome))
        .isEqualTo(new Handshake.Welcome(SELF, 9, 1));
    assertThat(Arrays.copyOfRange(bytes, welcome, bytes.length))
        .isEqualTo(frame(new StateDigest(5, 5)));
    assertThat(link.queuedBytes()).isZero();
  }

  @Test
  void messagesQueuedDuringHandshakeAreDiscardedOnClose() {
    accept();
    receive(new Handshake.Hello(OTHER, 9, 1, 1));
    Link link = new Link(channel, OTHER, 9, 1, 2, false, nowNanos, contact);
    link.offer(new StateDigest(5, 5));
    link.flush();
    channel.close();
    assertThat(link.queuedBytes()).isZero();
  }

  @Test
  void aBatchIsWrittenWholeAndInOrder() {
    acceptAndOpen();
    Link link = new Link(channel, OTHER, 9, 1, 2, false, nowNanos, contact);
    ByteBuf expected = Unpooled.buffer();
    for (int i = 0; i < 30_000; i++) {
      assertThat(link.offer(new StateDigest(i, -i))).isTrue();
      expected.writeBytes(frame(new StateDigest(i, -i)));
    }
    assertThat(written()).isEmpty();
    link.flush();
    byte[] bytes = new byte[expected.readableBytes()];
    expected.readBytes(bytes);
    assertThat(written()).isEqualTo(bytes);
    assertThat(link.queuedBytes()).isZero();
  }

  private static final class Owner implements LinkOwner {
    private LinkHandler handler;
    private final List<Handshake> handshakes = new ArrayList<>();
    private final List<String> failures = new ArrayList<>();
    private final List<PeerMessage> messages = new ArrayList<>();

    @Override
    public void handshakeReceived(LinkHandler from, Handshake handshake) {
      handler = from;
      handshakes.add(handshake);
    }

    @Override
    public void handshakeFailed(LinkHandler from, String reason) {
      failures.add(reason);
    }

    @Override
    public void layerFailed(LinkHandler from, Throwable cause, String reason) {
      failures.add(reason);
    }

    @Override
    public void noCommonVersion(LinkHandler from, String sentence) {
      failures.add(sentence);
    }

    @Override
    public void parted(Link link, PeerMessage.Parting parting) {
      failures.add(parting.reason());
    }

    @Override
    public void received(Link link, PeerMessage message) {
      messages.add(message);
    }
  }
}
