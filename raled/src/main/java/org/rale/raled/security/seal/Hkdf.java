package org.rale.raled.security.seal;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** HKDF with SHA-256 (RFC 5869). */
final class Hkdf {
  static final int HASH_BYTES = 32;
  private static final int MAX_BYTES = 255 * HASH_BYTES;

  private Hkdf() {}

  /**
   * Derives a pseudorandom key from a salt and the secret input.
   *
   * @param salt at least one byte
   */
  static byte[] extract(byte[] salt, byte[] secret) {
    return mac(salt).doFinal(secret);
  }

  /** A key for one purpose. */
  static byte[] expand(byte[] key, String purpose, int bytes) {
    return expand(key, purpose.getBytes(StandardCharsets.US_ASCII), bytes);
  }

  static byte[] expand(byte[] key, byte[] purpose, int bytes) {
    if (bytes > MAX_BYTES) {
      throw new IllegalArgumentException("a key of " + bytes + " bytes");
    }
    Mac mac = mac(key);
    byte[] keys = new byte[bytes];
    byte[] block = {};
    for (int at = 0, number = 1; at < bytes; at += HASH_BYTES, number++) {
      mac.update(block);
      mac.update(purpose);
      mac.update((byte) number);
      block = mac.doFinal();
      System.arraycopy(block, 0, keys, at, Math.min(HASH_BYTES, bytes - at));
    }
    Arrays.fill(block, (byte) 0);
    return keys;
  }

  private static Mac mac(byte[] key) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(key, "HmacSHA256"));
      return mac;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java runtime has no HMAC-SHA-256", e);
    }
  }
}
