package org.rale.raled.security.seal;

import org.jspecify.annotations.Nullable;

/** Opens the datagrams that one other process seals for this one, after a handshake. */
public final class DatagramOpener {
  private final long id;
  private final AesGcm key;

  DatagramOpener(long id, AesGcm key) {
    this.id = id;
    this.key = key;
  }

  /** Which {@link SealedDatagrams#id} its datagrams carry. */
  public long id() {
    return id;
  }

  /**
   * The datagram inside, or null if it was not sealed with this key.
   *
   * @param sealed of which {@link SealedDatagrams#isSealed} is true
   */
  public byte @Nullable [] open(byte[] sealed, int length) {
    byte[] datagram = new byte[length - SealedDatagrams.EXTRA_BYTES];
    boolean isGood =
        key.open(
            SealedDatagrams.number(sealed),
            sealed,
            SealedDatagrams.HEAD_BYTES,
            length - SealedDatagrams.HEAD_BYTES,
            datagram,
            0);
    return isGood ? datagram : null;
  }
}
