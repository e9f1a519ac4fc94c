package org.rale.raled.security.seal;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.spec.X509EncodedKeySpec;
import java.util.Arrays;
import java.util.HexFormat;
import javax.crypto.KeyAgreement;

/**
 * One side's key pair for one connection (X25519, RFC 7748). It is discarded afterwards, so a
 * recorded connection can't be decrypted later, even with the shared secret.
 */
final class KeyAgreement25519 {
  static final int PUBLIC_BYTES = 32;

  /** The prefix of the 32 bytes of a public key in its standard encoding (RFC 8410). */
  private static final byte[] ENCODING = HexFormat.of().parseHex("302a300506032b656e032100");

  private final KeyPair pair;

  KeyAgreement25519() {
    try {
      this.pair = KeyPairGenerator.getInstance("X25519").generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java runtime has no X25519", e);
    }
  }

  byte[] publicKey() {
    byte[] encoded = pair.getPublic().getEncoded();
    return Arrays.copyOfRange(encoded, ENCODING.length, encoded.length);
  }

  /**
   * Computes the value that only the two sides know.
   *
   * @param other the other side's public key, 32 bytes
   * @throws SealException if the key is invalid
   */
  byte[] agree(byte[] other) throws SealException {
    byte[] encoded = Arrays.copyOf(ENCODING, ENCODING.length + PUBLIC_BYTES);
    System.arraycopy(other, 0, encoded, ENCODING.length, PUBLIC_BYTES);
    try {
      KeyAgreement agreement = KeyAgreement.getInstance("X25519");
      agreement.init(pair.getPrivate());
      agreement.doPhase(
          KeyFactory.getInstance("X25519").generatePublic(new X509EncodedKeySpec(encoded)), true);
      return agreement.generateSecret();
    } catch (GeneralSecurityException _) {
      throw new SealException("it sent an invalid public key");
    }
  }
}
