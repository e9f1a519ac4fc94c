package org.rale.raled.security.seal;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.AttributeKey;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;

/** Two nodes that talk through a sealed channel, and all that is refused on it. */
final class SealedHandlerTest {
  private static final String SECRET = "a secret of the cluster";
  private static final String NEXT = "its next secret, still new";

  private static final Bytes TLS = Bytes.utf8("t".repeat(SealHandshake.BINDING_BYTES));
  private static final Bytes OTHER_TLS = Bytes.utf8("o".repeat(SealHandshake.BINDING_BYTES));

  private EmbeddedChannel dialling = new EmbeddedChannel();
  private EmbeddedChannel accepting = new EmbeddedChannel();

  private void connect(Secrets ofDialling, Secrets ofAccepting) {
    dialling = channel(SealedHandler.dialling(ofDialling, () -> Bytes.EMPTY));
    accepting = channel(SealedHandler.accepting(ofAccepting, Bytes.EMPTY, Runnable::run));
  }

  private void connectWithin(Bytes ofDialling, Bytes ofAccepting) {
    dialling = channel(SealedHandler.dialling(secrets(SECRET), () -> ofDialling));
    accepting = channel(SealedHandler.accepting(secrets(SECRET), ofAccepting, Runnable::run));
  }

  private static EmbeddedChannel channel(SealedHandler handler) {
    return new EmbeddedChannel(handler, new Witness());
  }

  /** Keeps the failure with its channel, since a closed one has no handlers. */
  private static final class Witness extends ChannelInboundHandlerAdapter {
    static final AttributeKey<Throwable> FAILURE = AttributeKey.valueOf(Witness.class, "failure");

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
      assertThat(ctx.channel().attr(FAILURE).getAndSet(cause)).isNull();
    }
  }

  private static @Nullable Throwable failure(EmbeddedChannel channel) {
    return channel.attr(Witness.FAILURE).get();
  }

  private static Secrets secrets(String... texts) {
    return Secrets.of(List.of(texts));
  }

  private static boolean pass(EmbeddedChannel from, EmbeddedChannel to) {
    ByteBuf bytes = from.readOutbound();
    if (bytes == null) {
      return false;
    }
    if (to.isOpen()) {
      to.writeInbound(bytes);
    } else {
      bytes.release();
    }
    return true;
  }

  /** Transfers bytes until neither side has more to send. */
  private void talk() {
    while (pass(dialling, accepting) || pass(accepting, dialling)) {
      // Each pass carries a buffer.
    }
  }

  private static SealKeys session(EmbeddedChannel channel) {
    return channel.attr(SealedHandler.SESSION).get();
  }

  private static void say(EmbeddedChannel channel, String text) {
    channel.writeAndFlush(Unpooled.copiedBuffer(text, StandardCharsets.UTF_8));
  }

  private static @Nullable String heard(EmbeddedChannel channel) {
    StringBuilder text = new StringBuilder();
    for (ByteBuf next = channel.readInbound(); next != null; next = channel.readInbound()) {
      text.append(next.toString(StandardCharsets.UTF_8));
      next.release();
    }
    return text.toString();
  }

  @AfterEach
  void release() {
    release(dialling);
    release(accepting);
  }

  private static void release(EmbeddedChannel channel) {
    channel.close();
    channel.releaseInbound();
    channel.releaseOutbound();
  }

  @Test
  void queuesWritesUntilTheHandshakeEndsThenCarriesBothDirections() {
    connect(secrets(SECRET), secrets(SECRET));
    ChannelFuture early =
        dialling.writeOneOutbound(Unpooled.copiedBuffer("hello", StandardCharsets.UTF_8));
    assertThat(early.isDone()).isFalse();
    talk();
    assertThat(early.isSuccess()).isTrue();
    assertThat(heard(accepting)).isEqualTo("hello");
    say(accepting, "welcome");
    say(dialling, "and more");
    talk();
    assertThat(heard(dialling)).isEqualTo("welcome");
    assertThat(heard(accepting)).isEqualTo("and more");
  }

  /** Sends the text, and returns it as it appears on the wire. */
  private static String carry(EmbeddedChannel from, EmbeddedChannel to, String text) {
    say(from, text);
    ByteBuf bytes = from.readOutbound();
    String seen = bytes.toString(StandardCharsets.ISO_8859_1);
    to.writeInbound(bytes);
    assertThat(heard(to)).isEqualTo(text);
    return seen;
  }

  @Test
  void encryptionIsSkippedIfTlsChannelBindingsMatch() {
    connectWithin(TLS, TLS);
    say(dialling, "too ");
    say(dialling, "early");
    talk();
    assertThat(heard(accepting)).isEqualTo("too early");
    dialling.advanceTimeBy(1, TimeUnit.MINUTES);
    dialling.runScheduledPendingTasks();
    assertThat(carry(dialling, accepting, "a request")).isEqualTo("a request");
    assertThat(carry(accepting, dialling, "a reply")).isEqualTo("a reply");
  }

  @Test
  void dataArrivingWithTheLastHandshakeMessageIsDelivered() {
    connectWithin(TLS, TLS);
    pass(dialling, accepting);
    pass(accepting, dialling);
    pass(dialling, accepting);
    say(accepting, "at once");
    dialling.writeInbound(
        Unpooled.wrappedBuffer(accepting.<ByteBuf>readOutbound(), accepting.readOutbound()));
    assertThat(heard(dialling)).isEqualTo("at once");
  }

  @Test
  void dataIsEncryptedIfTlsChannelBindingsDifferOrAreMissing() {
    Bytes[][] views = {
      {TLS, OTHER_TLS}, {TLS, Bytes.EMPTY}, {Bytes.EMPTY, TLS}, {Bytes.EMPTY, Bytes.EMPTY}
    };
    for (Bytes[] view : views) {
      connectWithin(view[0], view[1]);
      talk();
      assertThat(carry(dialling, accepting, "a request")).doesNotContain("request");
      assertThat(carry(accepting, dialling, "a reply")).doesNotContain("reply");
    }
  }

  @Test
  void substitutedChannelBindingFailsTheHandshake() {
    connectWithin(TLS, OTHER_TLS);
    say(dialling, "a request");
    pass(dialling, accepting);
    pass(accepting, dialling);
    accepting.writeInbound(
        dialling
            .<ByteBuf>readOutbound()
            .setBytes(SealHandshake.PROOFS_BYTES, OTHER_TLS.toByteArray()));
    talk();
    assertThat(session(accepting)).isNull();
    assertThat(session(dialling)).isNull();
    assertThat(heard(accepting)).isEmpty();
  }

  @Test
  void longMessageIsSplitIntoFrames() {
    connect(secrets(SECRET), secrets(SECRET));
    talk();
    byte[] text = new byte[3 * Frames.MAX_CONTENT_BYTES + 7];
    new Random(1).nextBytes(text);
    dialling.writeOutbound(Unpooled.wrappedBuffer(text));
    ByteBuf sealed = dialling.readOutbound();
    assertThat(sealed.readableBytes()).isEqualTo(text.length + 4 * Frames.EXTRA_BYTES);
    while (sealed.isReadable()) {
      accepting.writeInbound(sealed.readRetainedSlice(Math.min(1_000, sealed.readableBytes())));
    }
    sealed.release();
    ByteBuf all = Unpooled.buffer();
    for (ByteBuf next = accepting.readInbound(); next != null; next = accepting.readInbound()) {
      all.writeBytes(next);
      next.release();
    }
    assertThat(all).isEqualTo(Unpooled.wrappedBuffer(text));
  }

  @Test
  void negotiatesACommonSecretInTheDialersOrder() {
    connect(secrets(NEXT, SECRET), secrets(SECRET));
    talk();
    assertThat(session(dialling).usesFirstOf(secrets(SECRET))).isTrue();
    assertThat(session(accepting).usesFirstOf(secrets(NEXT, SECRET))).isFalse();
    assertThat(session(accepting).isAcceptedBy(secrets(NEXT, SECRET))).isTrue();
    assertThat(session(accepting).isAcceptedBy(secrets(NEXT))).isFalse();
    connect(secrets(NEXT, SECRET), secrets(SECRET, NEXT));
    talk();
    assertThat(session(accepting).usesFirstOf(secrets(NEXT))).isTrue();
  }

  private void refused(String toDialling, String toAccepting) {
    say(dialling, "a request");
    talk();
    assertThat(failure(accepting))
        .isInstanceOf(SealException.class)
        .hasMessageContaining(toAccepting)
        .hasMessageContaining("raled.conf");
    assertThat(failure(dialling))
        .isInstanceOf(SealException.class)
        .hasMessageContaining(toDialling)
        .hasMessageContaining("raled.conf");
    assertThat(dialling.isOpen()).isFalse();
    assertThat(accepting.isOpen()).isFalse();
    assertThat(heard(accepting)).isEmpty();
    assertThat(session(accepting)).isNull();
  }

  @Test
  void differentSecretsFailTheHandshakeWithAnExplanationOnBothSides() {
    connect(secrets(SECRET), secrets(NEXT));
    refused("its shared_secret is not this node's", "its shared_secret is not this node's");
  }

  @Test
  void handshakeFailsIfTheAcceptorHasNoSecret() {
    connect(secrets(SECRET), Secrets.NONE);
    refused("it has no shared_secret", "this node has none");
  }

  @Test
  void plainTextReplyFailsTheHandshakeWithHintAboutOlderVersion() {
    connect(secrets(SECRET), secrets(SECRET));
    ByteBuf greeting = dialling.readOutbound();
    assertThat(greeting.getByte(greeting.writerIndex() - 1)).isEqualTo((byte) '\n');
    greeting.release();
    tell(dialling, "ERROR\n");
    assertThat(failure(dialling))
        .isInstanceOf(SealException.class)
        .hasMessageContaining("it may run an older version");
    assertThat(dialling.isOpen()).isFalse();
  }

  private static void tell(EmbeddedChannel to, String text) {
    to.writeInbound(Unpooled.copiedBuffer(text, StandardCharsets.UTF_8));
  }

  /** Changes one byte of the nth message, and returns whether both sides still understood. */
  private boolean survives(int message, int place) {
    connect(secrets(SECRET), secrets(SECRET));
    say(dialling, "hello");
    EmbeddedChannel from = dialling;
    EmbeddedChannel to = accepting;
    for (int number = 0; ; number++) {
      ByteBuf bytes = from.readOutbound();
      if (bytes == null) {
        break;
      }
      if (number == message) {
        int at = Math.floorMod(place, bytes.readableBytes());
        // A copy, because the sender hashes its own bytes.
        ByteBuf changed = bytes.copy();
        bytes.release();
        bytes = changed.setByte(at, changed.getByte(at) ^ 1);
      }
      if (!to.isOpen()) {
        bytes.release();
        break;
      }
      to.writeInbound(bytes);
      EmbeddedChannel next = from;
      from = to;
      to = next;
    }
    boolean heard = "hello".equals(heard(accepting));
    release();
    return heard;
  }

  @Test
  void corruptedByteInHandshakeOrDataFramePreventsDelivery() {
    for (int message = 0; message < 2; message++) {
      for (int place = 0; place < SealHandshake.ANSWER_BYTES; place++) {
        assertThat(survives(message, place)).as("byte %d of %d", place, message).isFalse();
      }
    }
    for (int place = 0; place < SealHandshake.PROOF_BYTES; place++) {
      assertThat(survives(2, place)).isFalse();
    }
    for (int place = 0; place < SealHandshake.LAST_BYTES; place++) {
      assertThat(survives(3, place)).isFalse();
    }
    for (int place = 0; place < "hello".length() + Frames.EXTRA_BYTES; place++) {
      assertThat(survives(4, place)).isFalse();
    }
    assertThat(survives(5, 0)).isTrue();
  }

  @Test
  void aFrameThatComesTwiceEndsTheConnection() {
    connect(secrets(SECRET), secrets(SECRET));
    talk();
    say(dialling, "once");
    ByteBuf frame = dialling.readOutbound();
    accepting.writeInbound(frame.copy());
    accepting.writeInbound(frame);
    assertThat(heard(accepting)).isEqualTo("once");
    assertThat(failure(accepting)).isInstanceOf(SealException.class);
    assertThat(accepting.isOpen()).isFalse();
  }

  @Test
  void replayedHandshakeIsRefused() {
    connect(secrets(SECRET), secrets(SECRET));
    ByteBuf greeting = dialling.readOutbound();
    accepting.writeInbound(greeting.copy());
    dialling.writeInbound(accepting.<ByteBuf>readOutbound());
    ByteBuf proofs = dialling.readOutbound();
    EmbeddedChannel later =
        channel(SealedHandler.accepting(secrets(SECRET), Bytes.EMPTY, Runnable::run));
    later.writeInbound(greeting, proofs);
    assertThat(failure(later)).isInstanceOf(SealException.class);
    assertThat(session(later)).isNull();
    release(later);
  }

  @Test
  void reflectedHandshakeIsRefused() {
    connect(secrets(SECRET), secrets(SECRET));
    ByteBuf greeting = dialling.readOutbound();
    ByteBuf echo = Unpooled.buffer().writeBytes(greeting, 0, 4).writeByte(0);
    echo.writeBytes(greeting, SealHandshake.GREETING_KEY_AT, KeyAgreement25519.PUBLIC_BYTES);
    greeting.release();
    dialling.writeInbound(echo);
    ByteBuf proofs = dialling.readOutbound();
    dialling.writeInbound(
        Unpooled.buffer().writeZero(2).writeBytes(proofs, 0, SealHandshake.PROOF_BYTES));
    proofs.release();
    assertThat(failure(dialling))
        .hasMessageContaining("its proof of this node's shared_secret is wrong");
    assertThat(session(dialling)).isNull();
  }

  @Test
  void allZeroPublicKeyIsRefused() {
    connect(secrets(SECRET), secrets(SECRET));
    byte[] greeting = new byte[SealHandshake.GREETING_BYTES];
    SealHandshake.writeHead(greeting, SealHandshake.VERSION);
    accepting.writeInbound(Unpooled.wrappedBuffer(greeting));
    assertThat(failure(accepting)).isInstanceOf(SealException.class);
  }

  @Test
  void greetingOfVersion1IsRefused() {
    connect(secrets(SECRET), secrets(SECRET));
    ByteBuf greeting = dialling.readOutbound();
    accepting.writeInbound(greeting.setByte(SealHandshake.VERSION_AT, 1));
    assertThat(failure(accepting)).hasMessageContaining("version 1 of the sealed channel");
    assertThat(accepting.isOpen()).isFalse();
  }

  @Test
  void extraByteAfterTheHandshakeGreetingClosesTheConnection() {
    connect(secrets(SECRET), secrets(SECRET));
    ByteBuf greeting = dialling.readOutbound();
    accepting.writeInbound(Unpooled.wrappedBuffer(greeting, Unpooled.wrappedBuffer(new byte[1])));
    assertThat(failure(accepting)).hasMessageContaining("out of turn");
    assertThat(accepting.isOpen()).isFalse();
  }

  @Test
  void unfinishedHandshakeTimesOut() {
    connect(secrets(SECRET), secrets(SECRET));
    accepting.advanceTimeBy(15, TimeUnit.SECONDS);
    accepting.runScheduledPendingTasks();
    assertThat(accepting.isOpen()).as("an overloaded peer gets time").isTrue();
    accepting.advanceTimeBy(16, TimeUnit.SECONDS);
    accepting.runScheduledPendingTasks();
    assertThat(failure(accepting)).hasMessageContaining("in time");
    assertThat(accepting.isOpen()).isFalse();
  }

  @Test
  void toStringHidesTheSecrets() {
    assertThat(secrets(SECRET)).hasToString("1 secrets");
  }
}
