package org.rale.raled.security.seal;

/**
 * Seals and opens the frames of a sealed channel. A frame's sequence number is its nonce, so no
 * frame can be dropped, repeated or reordered.
 *
 * <pre>
 * frame    length u16 (1 to 32,768), encrypted content of that length, tag (16 bytes)
 * </pre>
 */
final class Frames {
  static final int MAX_CONTENT_BYTES = 32 << 10;
  static final int LENGTH_BYTES = Short.BYTES;
  static final int EXTRA_BYTES = LENGTH_BYTES + AesGcm.TAG_BYTES;

  private final AesGcm in;
  private final AesGcm out;
  private long opened;
  private long sealed;

  Frames(SealKeys session) {
    this.in = session.framesIn();
    this.out = session.framesOut();
  }

  /**
   * Writes one frame of {@code length + EXTRA_BYTES} bytes to the start of {@code frame}.
   *
   * @param length 1 to {@value #MAX_CONTENT_BYTES}
   */
  void seal(byte[] content, int from, int length, byte[] frame) {
    frame[0] = (byte) (length >> 8);
    frame[1] = (byte) length;
    out.seal(++sealed, content, from, length, frame, LENGTH_BYTES);
  }

  /** Checks the length of the next frame's content. */
  static int contentBytes(int length) throws SealException {
    if (length < 1 || length > MAX_CONTENT_BYTES) {
      throw new SealException("it sent a frame of " + length + " bytes");
    }
    return length;
  }

  /**
   * Opens the next frame.
   *
   * @param frame the frame without its length
   * @param length of the content
   * @param content receives the content, from index 0
   */
  void open(byte[] frame, int length, byte[] content) throws SealException {
    if (!in.open(++opened, frame, 0, length + AesGcm.TAG_BYTES, content, 0)) {
      throw new SealException("data was altered in transit");
    }
  }
}
