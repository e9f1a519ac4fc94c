package org.rale.raled.security.seal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;

/** The handshake with a node of version 1, which is spelled out here as the protocol has it. */
final class VersionOneTest {
  private static final String SECRET = "a secret of the cluster";
  private static final Secrets SECRETS = Secrets.of(List.of(SECRET));
  private static final Bytes TLS = Bytes.utf8("t".repeat(32));

  private final KeyAgreement25519 older = new KeyAgreement25519();

  private static byte[] join(byte[]... parts) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    Arrays.stream(parts).forEach(all::writeBytes);
    return all.toByteArray();
  }

  private static byte[] hex(String digits) {
    return HexFormat.of().parseHex(digits);
  }

  private byte[] proof(byte[] greeting, byte[] answer, byte[] otherKey, String side)
      throws Exception {
    byte[] salt = MessageDigest.getInstance("SHA-256").digest(join(greeting, answer));
    byte[] agreed = Hkdf.extract(salt, join(older.agree(otherKey), SECRET.getBytes(UTF_8)));
    return Hkdf.expand(agreed, "rale proof of the " + side + " side", 32);
  }

  @Test
  void acceptsHandshakeFromVersionOnePeer() throws Exception {
    AcceptorHandshake accepting = new AcceptorHandshake(SECRETS, TLS);
    byte[] greeting = join(hex("8f525301"), older.publicKey(), hex("0a"));
    byte[] answer = accepting.take(greeting).answer().toByteArray();
    assertThat(answer).hasSize(37).startsWith(hex("8f52530100"));

    byte[] key = Arrays.copyOfRange(answer, 5, 37);
    assertThat(accepting.wanted((byte) 0)).isEqualTo(256);
    SealHandshake.Step last =
        accepting.take(Arrays.copyOf(proof(greeting, answer, key, "dialling"), 256));
    assertThat(last.answer().toByteArray())
        .isEqualTo(join(hex("0000"), proof(greeting, answer, key, "accepting")));
    assertThat(last.session().isBound()).isFalse();
  }

  @Test
  void completesHandshakeWhenDialingVersionOnePeer() throws Exception {
    DialerHandshake dialling = new DialerHandshake(SECRETS, () -> TLS);
    byte[] greeting = dialling.begin();
    assertThat(greeting).hasSize(37).startsWith(hex("8f5253"));

    byte[] key = Arrays.copyOfRange(greeting, 4, 36);
    byte[] answer = join(hex("8f52530100"), older.publicKey());
    assertThat(dialling.take(answer).answer().toByteArray())
        .isEqualTo(Arrays.copyOf(proof(greeting, answer, key, "dialling"), 256));
    SealHandshake.Step end =
        dialling.take(join(hex("0000"), proof(greeting, answer, key, "accepting")));
    assertThat(end.session().isBound()).isFalse();
  }
}
