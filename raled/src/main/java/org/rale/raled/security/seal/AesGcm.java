package org.rale.raled.security.seal;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * AES-256-GCM with one key for one direction. The number of a message is its nonce, so the side
 * that seals must never use a number twice. Not safe for use by several threads at once.
 */
final class AesGcm {
  static final int KEY_BYTES = 32;
  static final int TAG_BYTES = 16;
  private static final int NONCE_BYTES = 12;

  private final SecretKeySpec key;
  private final Cipher cipher;

  AesGcm(byte[] key) {
    this.key = new SecretKeySpec(key, "AES");
    try {
      this.cipher = Cipher.getInstance("AES/GCM/NoPadding");
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java runtime has no AES-GCM", e);
    }
  }

  /** Writes {@code length + TAG_BYTES} bytes to {@code out}, another array than {@code in}. */
  void seal(long number, byte[] in, int from, int length, byte[] out, int at) {
    try {
      begin(Cipher.ENCRYPT_MODE, number);
      cipher.doFinal(in, from, length, out, at);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("AES-GCM failed", e);
    }
  }

  /**
   * Writes {@code length - TAG_BYTES} bytes to {@code out}, another array than {@code in}. Returns
   * false, and writes nothing of use, if they were not sealed with this key and number.
   */
  boolean open(long number, byte[] in, int from, int length, byte[] out, int at) {
    if (length < TAG_BYTES) {
      return false;
    }
    try {
      begin(Cipher.DECRYPT_MODE, number);
      cipher.doFinal(in, from, length, out, at);
      return true;
    } catch (AEADBadTagException _) {
      return false;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("AES-GCM failed", e);
    }
  }

  private void begin(int mode, long number) throws GeneralSecurityException {
    byte[] nonce = new byte[NONCE_BYTES];
    ByteBuffer.wrap(nonce).putLong(NONCE_BYTES - Long.BYTES, number);
    cipher.init(mode, key, new GCMParameterSpec(8 * TAG_BYTES, nonce));
  }
}
