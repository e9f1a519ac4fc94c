package org.rale.pg.host;

import static org.rale.pg.host.WalDirectory.PAGE_ADDRESS_OFFSET;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/**
 * Identifies part of a WAL segment, for comparison with another server's.
 *
 * @param offset where its first page begins in the file, in bytes
 * @param length in bytes
 * @param pageAddress the bytes of that page's xlp_pageaddr, in hexadecimal
 * @param sha256 of all its bytes, in hexadecimal
 */
public record WalExcerpt(long offset, int length, String pageAddress, String sha256) {
  static WalExcerpt of(long offset, byte[] bytes, int length) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      digest.update(bytes, 0, length);
      HexFormat hex = HexFormat.of();
      return new WalExcerpt(
          offset,
          length,
          hex.formatHex(bytes, PAGE_ADDRESS_OFFSET, PAGE_ADDRESS_OFFSET + Long.BYTES),
          hex.formatHex(digest.digest()));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JVM has SHA-256", e);
    }
  }
}
