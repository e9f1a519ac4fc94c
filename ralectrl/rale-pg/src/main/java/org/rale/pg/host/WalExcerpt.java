package org.rale.pg.host;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/**
 * Identifies part of a WAL segment, for comparison with another server's.
 *
 * @param offset where its first page begins in the file, in bytes
 * @param length in bytes
 * @param segmentAddress the bytes of xlp_pageaddr in the segment's header, in hexadecimal
 * @param sha256 of all its bytes, in hexadecimal
 */
public record WalExcerpt(long offset, int length, String segmentAddress, String sha256) {
  static WalExcerpt of(long segmentStart, long offset, byte[] bytes, int length) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      digest.update(bytes, 0, length);
      ByteBuffer address = ByteBuffer.allocate(Long.BYTES).order(ByteOrder.nativeOrder());
      HexFormat hex = HexFormat.of();
      return new WalExcerpt(
          offset,
          length,
          hex.formatHex(address.putLong(segmentStart).array()),
          hex.formatHex(digest.digest()));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JVM has SHA-256", e);
    }
  }
}
