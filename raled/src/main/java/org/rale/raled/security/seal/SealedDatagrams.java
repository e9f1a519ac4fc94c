package org.rale.raled.security.seal;

import java.nio.ByteBuffer;

/**
 * The form of sealed datagrams:
 *
 * <pre>
 * 8E 52 44 (0x8E "RD"), version u8 (2), id of the key u64, number u64, encrypted datagram of
 * version 1, tag (16 bytes)
 * </pre>
 */
public final class SealedDatagrams {
  private static final int MAGIC_AND_VERSION = 0x8e52_4402;
  static final int HEAD_BYTES = Integer.BYTES + 2 * Long.BYTES;

  /** How much longer a sealed datagram is than the one inside. */
  public static final int EXTRA_BYTES = HEAD_BYTES + AesGcm.TAG_BYTES;

  private SealedDatagrams() {}

  /** Whether these bytes have the form of a sealed datagram. */
  public static boolean isSealed(byte[] bytes, int length) {
    return length > EXTRA_BYTES && ByteBuffer.wrap(bytes).getInt() == MAGIC_AND_VERSION;
  }

  /** Tells which {@link DatagramOpener} is needed. */
  public static long id(byte[] sealed) {
    return ByteBuffer.wrap(sealed).getLong(Integer.BYTES);
  }

  static long number(byte[] sealed) {
    return ByteBuffer.wrap(sealed).getLong(Integer.BYTES + Long.BYTES);
  }

  static void writeHead(byte[] sealed, long id, long number) {
    ByteBuffer.wrap(sealed).putInt(MAGIC_AND_VERSION).putLong(id).putLong(number);
  }
}
