package org.rale.raled.security.seal;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.bytes.Bytes;

/**
 * What anybody may send to a sealed channel: u8 (whom it is sent to: 0 the accepting side, 1 the
 * dialling one, else the accepting one after a good handshake), u8 length of the pieces, bytes.
 * Nothing of it gets through, and at most one failure is reported, with a readable message.
 */
final class SealedChannelFuzzTest {
  private static final Secrets SECRETS = Secrets.of(List.of("a secret of the cluster"));

  static Stream<byte[]> seeds() {
    byte[] greeting = new DialerHandshake(SECRETS, () -> Bytes.EMPTY).begin();
    byte[] answer = new byte[SealHandshake.ANSWER_BYTES];
    System.arraycopy(greeting, 0, answer, 0, SealHandshake.REFUSAL_AT);
    System.arraycopy(
        greeting,
        SealHandshake.GREETING_KEY_AT,
        answer,
        SealHandshake.ANSWER_KEY_AT,
        KeyAgreement25519.PUBLIC_BYTES);
    byte[] refusal = answer.clone();
    refusal[SealHandshake.REFUSAL_AT] = SealHandshake.OTHER_SECRET;
    byte[] older = greeting.clone();
    SealHandshake.writeHead(older, 1);
    return Stream.of(
        seed(0, greeting, new byte[SealHandshake.PROOFS_BYTES + SealHandshake.BINDING_BYTES]),
        seed(0, older, new byte[SealHandshake.PROOFS_BYTES]),
        seed(1, answer, new byte[SealHandshake.LAST_BYTES]),
        seed(1, refusal, new byte[0]),
        seed(2, new byte[] {0, 1}, new byte[1 + AesGcm.TAG_BYTES]));
  }

  private static byte[] seed(int to, byte[] first, byte[] second) {
    return Unpooled.buffer()
        .writeByte(to)
        .writeByte(50)
        .writeBytes(first)
        .writeBytes(second)
        .array();
  }

  @MethodSource("seeds")
  @FuzzTest
  void channel(byte[] input) {
    if (input.length < 2) {
      return;
    }
    Witness witness = new Witness();
    EmbeddedChannel channel =
        new EmbeddedChannel(
            input[0] == 1
                ? SealedHandler.dialling(SECRETS, () -> Bytes.EMPTY)
                : SealedHandler.accepting(SECRETS, Bytes.EMPTY, Runnable::run),
            witness);
    if (input[0] != 0 && input[0] != 1) {
      greet(channel);
    }
    int piece = 1 + (input[1] & 0xff);
    for (int at = 2; at < input.length && channel.isOpen(); at += piece) {
      channel.writeInbound(Unpooled.copiedBuffer(input, at, Math.min(piece, input.length - at)));
    }
    assertThat(witness.heard).isZero();
    assertThat(witness.failures).isLessThanOrEqualTo(1);
    assertThat(channel.isOpen()).isEqualTo(witness.failures == 0);
    channel.close();
    channel.releaseOutbound();
  }

  private static void greet(EmbeddedChannel accepting) {
    EmbeddedChannel dialling =
        new EmbeddedChannel(SealedHandler.dialling(SECRETS, () -> Bytes.EMPTY));
    for (int i = 0; i < 2; i++) {
      accepting.writeInbound(dialling.<ByteBuf>readOutbound());
      dialling.writeInbound(accepting.<ByteBuf>readOutbound());
    }
    assertThat(accepting.hasAttr(SealedHandler.SESSION)).isTrue();
    dialling.close();
  }

  private static final class Witness extends ChannelInboundHandlerAdapter {
    private int heard;
    private int failures;

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      heard++;
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
      assertThat(cause).isInstanceOf(SealException.class);
      assertThat(cause.getMessage()).isNotEmpty();
      failures++;
    }
  }
}
