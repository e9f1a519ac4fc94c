package org.rale.raled.security.seal;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import javax.crypto.spec.HKDFParameterSpec;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;

/**
 * One side of the handshake, without I/O. Both sides prove that they know the shared secret, and
 * agree on new keys. There are four messages:
 *
 * <pre>
 * 1 dialling    8F 52 53 (0x8F "RS"), version u8, public key (32 bytes), 0A
 * 2 accepting   8F 52 53, version u8, refusal u8, public key (32 bytes)
 * 3 dialling    8 proofs (32 bytes each), one for each secret that it has, then zeros;
 *               its channel binding (32 bytes), or zeros
 * 4 accepting   refusal u8, chosen u8 (from 0), proof (32 bytes)
 * </pre>
 *
 * <p>The 0A is a line feed: a raled that takes the first message for a client's line answers at
 * once. The second message has the lower of the two versions.
 *
 * <p>The channel binding names the TLS around the handshake. If the accepting side has the same
 * one, it says so by the kind of its proof, and the connection is <em>bound</em>: both ends of that
 * TLS connection know the secret, so nothing needs to be encrypted again.
 */
sealed interface SealHandshake permits DialerHandshake, AcceptorHandshake {
  /**
   * The result of processing a message.
   *
   * @param answer to be sent, maybe nothing
   * @param session set if this was the end
   * @param refusal set if the connection must be closed after the answer
   */
  record Step(Bytes answer, @Nullable SealKeys session, @Nullable SealException refusal) {}

  byte FIRST_BYTE = (byte) 0x8f;
  int MAGIC = 0x8f_52_53;
  int VERSION = 2;
  int VERSION_AT = 3;

  int GREETING_KEY_AT = VERSION_AT + 1;
  int GREETING_END_AT = GREETING_KEY_AT + KeyAgreement25519.PUBLIC_BYTES;
  int GREETING_BYTES = GREETING_END_AT + 1;

  int REFUSAL_AT = VERSION_AT + 1;
  int ANSWER_KEY_AT = REFUSAL_AT + 1;
  int ANSWER_BYTES = ANSWER_KEY_AT + KeyAgreement25519.PUBLIC_BYTES;

  int PROOF_BYTES = 32;
  int PROOFS_BYTES = Secrets.MAX * PROOF_BYTES;
  int BINDING_BYTES = 32;

  int CHOSEN_AT = 1;
  int LAST_PROOF_AT = 2;
  int LAST_BYTES = LAST_PROOF_AT + PROOF_BYTES;

  byte WELCOME = 0;
  byte NO_SECRET_HERE = 1;
  byte OTHER_SECRET = 2;

  /** This side's first message, which may be empty. */
  byte[] begin();

  /**
   * The length of the next message from the other side.
   *
   * @param first its first byte
   */
  int wanted(byte first) throws SealException;

  /**
   * Takes the next message of the other side.
   *
   * @param message as long as {@link #wanted} said
   */
  Step take(byte[] message) throws SealException;

  static boolean hasMagic(byte[] message) {
    return ByteBuffer.wrap(message).getInt() >>> Byte.SIZE == MAGIC;
  }

  /** Begins one of the first two messages. */
  static void writeHead(byte[] message, int version) {
    ByteBuffer.wrap(message).putInt(MAGIC << Byte.SIZE | version);
  }

  /** The version in one of the first two messages. */
  static int version(byte[] message) {
    return Byte.toUnsignedInt(message[VERSION_AT]);
  }

  /** The failure if the other side has no version in common with this one. */
  static SealException otherVersion(int version) {
    return new SealException(
        "it speaks version %d of the sealed channel, and this program version %d: update the"
                .formatted(version, VERSION)
            + " older one");
  }

  /**
   * The master key of a connection. It depends on every byte of the first two messages and of the
   * binding, so any change to them makes the handshake fail.
   *
   * @param binding as the third message has it
   * @param shared the result of the key agreement
   */
  static byte[] agreed(
      byte[] greeting, byte[] answer, byte[] binding, byte[] shared, byte[] secret) {
    MessageDigest transcript;
    try {
      transcript = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this Java runtime has no SHA-256", e);
    }
    transcript.update(greeting);
    transcript.update(answer);
    transcript.update(binding);
    return SealKeys.derive(
        HKDFParameterSpec.ofExtract()
            .addSalt(transcript.digest())
            .addIKM(shared)
            .addIKM(secret)
            .extractOnly());
  }
}
