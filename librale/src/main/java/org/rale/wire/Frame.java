package org.rale.wire;

import java.util.zip.CRC32C;
import org.rale.bytes.ByteReader;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.MalformedException;

/**
 * The unit of data on a link: u32 length of the payload, u8 kind, payload, u32 CRC32C of everything
 * before it.
 *
 * <p>TCP's own checksum is not enough. It has only 16 bits, middleboxes compute it anew, and some
 * network cards have flipped bits after checking it. Such an error would become a committed entry
 * on one node only.
 *
 * <p>This layout is the same in every version of the protocol, so that any node can read a refusal.
 */
final class Frame {
  static final int HEADER_BYTES = 4 + 1;
  static final int CHECKSUM_BYTES = 4;

  private Frame() {}

  /**
   * Begins a frame at the writer's end, and returns the writer. Everything written before {@link
   * #end} is the frame's payload.
   */
  static ByteWriter begin(ByteWriter out, int kind) {
    return out.i32(0).u8(kind);
  }

  /** Ends the frame that began at {@code start}. */
  static void end(ByteWriter out, int start, int maxPayload) {
    int length = out.size() - start - HEADER_BYTES;
    if (length > maxPayload) {
      throw new IllegalArgumentException(
          "a frame of " + length + " bytes where at most " + maxPayload + " may stand");
    }
    out.setI32(start, length);
    out.i32(checksum(out.array(), start, HEADER_BYTES + length));
  }

  /**
   * Returns the length of the frame that begins at the offset. If its header is not complete yet,
   * returns the length of the header.
   */
  static int wanted(byte[] array, int offset, int available, int maxPayload)
      throws MalformedException {
    if (available < HEADER_BYTES) {
      return HEADER_BYTES;
    }
    int length = new ByteReader(array, offset, HEADER_BYTES).count(maxPayload);
    return HEADER_BYTES + length + CHECKSUM_BYTES;
  }

  static int kind(byte[] array, int offset) {
    return array[offset + 4] & 0xff;
  }

  /**
   * Checks a complete frame, and returns its payload.
   *
   * @throws MalformedException if the length or the checksum is wrong
   */
  static ByteReader payload(byte[] array, int offset, int length) throws MalformedException {
    if (length < HEADER_BYTES + CHECKSUM_BYTES) {
      throw new MalformedException("a frame of " + length + " bytes");
    }
    int payload = length - HEADER_BYTES - CHECKSUM_BYTES;
    if (new ByteReader(array, offset, 4).i32() != payload) {
      throw new MalformedException("a frame whose length is not its own");
    }
    int stored = new ByteReader(array, offset + length - CHECKSUM_BYTES, CHECKSUM_BYTES).i32();
    if (stored != checksum(array, offset, length - CHECKSUM_BYTES)) {
      throw new MalformedException("a frame whose checksum is wrong: it was changed on the way");
    }
    return new ByteReader(array, offset + HEADER_BYTES, payload);
  }

  static int checksum(byte[] array, int offset, int length) {
    CRC32C crc = new CRC32C();
    crc.update(array, offset, length);
    return (int) crc.getValue();
  }
}
