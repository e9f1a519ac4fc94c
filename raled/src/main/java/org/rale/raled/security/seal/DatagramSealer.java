package org.rale.raled.security.seal;

/** Seals the datagrams of this process to one other, after a handshake. */
public final class DatagramSealer {
  private final long id;
  private final AesGcm key;
  private long number;

  DatagramSealer(long id, AesGcm key) {
    this.id = id;
    this.key = key;
  }

  /** The sealed form of a datagram, {@link SealedDatagrams#EXTRA_BYTES} bytes longer. */
  public byte[] seal(byte[] datagram, int length) {
    number++;
    byte[] sealed = new byte[length + SealedDatagrams.EXTRA_BYTES];
    SealedDatagrams.writeHead(sealed, id, number);
    key.seal(number, datagram, 0, length, sealed, SealedDatagrams.HEAD_BYTES);
    return sealed;
  }
}
