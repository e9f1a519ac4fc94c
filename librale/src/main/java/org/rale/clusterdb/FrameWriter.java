package org.rale.clusterdb;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;
import org.rale.raft.Entry;
import org.rale.raft.HardState;
import org.rale.raft.SnapshotMeta;
import org.rale.wire.EntryCodec;

/**
 * Appends batches of frames to a file. A batch that fits into the buffer is written with one call,
 * in {@link #flush}. A longer batch takes several writes. That is just as safe, because a batch
 * counts only with its end mark, and nobody is told of it before the sync.
 */
final class FrameWriter {
  private static final int FIRST_BUFFER_BYTES = 4 << 10;
  private static final int MAX_BUFFER_BYTES = 256 << 10;
  private static final byte[] ZEROS = new byte[64 << 10];

  private final Storage.StorageFile file;
  private final long salt;
  private final FrameSeal seal;
  private ByteBuffer buffer = ByteBuffer.allocateDirect(FIRST_BUFFER_BYTES);

  /** The checksum of the header checksums of this batch's frames. */
  private final CRC32C chain = new CRC32C();

  private ByteWriter content = new ByteWriter();

  private long bufferStart;
  private long batch;
  private int frames;

  /**
   * @param position where the next frame goes
   * @param batch the number of the last batch in the file, 0 if there is none
   */
  FrameWriter(Storage.StorageFile file, long salt, long position, long batch) {
    this.file = file;
    this.salt = salt;
    this.seal = new FrameSeal(salt);
    this.bufferStart = position;
    this.batch = batch;
  }

  Storage.StorageFile file() {
    return file;
  }

  /** Returns a reader of the same file. It sees what has been flushed. */
  FrameReader reader() {
    return new FrameReader(file, salt);
  }

  /** Returns the position at which the next frame begins. */
  long position() {
    return bufferStart + buffer.position();
  }

  void begin() {
    batch++;
    frames = 0;
    chain.reset();
  }

  void snapshotMeta(SnapshotMeta meta) throws IOException {
    content.clear();
    EntryCodec.writeSnapshotMeta(content, meta);
    frame(FrameType.SNAPSHOT_META);
  }

  void snapshotPiece(Bytes piece) throws IOException {
    frame(FrameType.SNAPSHOT_PIECE, piece.shared(), 0, piece.length());
  }

  void snapshotPiece(ByteWriter piece) throws IOException {
    frame(FrameType.SNAPSHOT_PIECE, piece.array(), 0, piece.size());
  }

  void hardState(HardState hardState) throws IOException {
    content.clear();
    EntryCodec.writeHardState(content, hardState);
    frame(FrameType.HARD_STATE);
  }

  void entry(Entry entry) throws IOException {
    content.clear();
    EntryCodec.writeEntry(content, entry);
    frame(FrameType.ENTRY);
    if (content.size() > MAX_BUFFER_BYTES) {
      // The grown buffer would occupy megabytes of the heap until the next rewrite.
      content = new ByteWriter();
    }
  }

  /**
   * Ends the batch with its end mark. Without that, no frame of the batch counts.
   *
   * @param commit the index up to which the log, including this batch, is known to be committed
   */
  void end(long commit) throws IOException {
    content.clear();
    content.i32(frames);
    content.i64(commit).i32((int) chain.getValue());
    frame(FrameType.END);
  }

  private void frame(FrameType type) throws IOException {
    frame(type, content.array(), 0, content.size());
  }

  /** Appends a frame with this content. */
  void frame(FrameType type, byte[] bytes, int offset, int length) throws IOException {
    if (length > Layout.MAX_CONTENT_BYTES) {
      throw new IllegalArgumentException("a frame of " + length + " bytes");
    }
    int padding = (int) Layout.frameBytes(length) - Layout.FRAME_HEADER_BYTES - length;
    int contentCrc = seal.content(bytes, offset, length, padding);
    int typeAndLength = type.code << 24 | length;
    int headerCrc = seal.header(position(), typeAndLength, batch, contentCrc);
    if (buffer.remaining() < Layout.FRAME_HEADER_BYTES) {
      makeRoom();
    }
    buffer.putInt(headerCrc).putInt(typeAndLength).putLong(batch).putInt(contentCrc);
    put(bytes, offset, length);
    put(ZEROS, 0, padding);
    frames++;
    for (int shift = 24; shift >= 0; shift -= 8) {
      chain.update(headerCrc >>> shift);
    }
  }

  /**
   * Fills part of the file with zeros, which later frames overwrite. Call it only between two
   * batches.
   */
  void zeros(long from, long to) throws IOException {
    if (buffer.position() != 0) {
      throw new IllegalStateException("zeros within a batch");
    }
    long at = bufferStart;
    bufferStart = from;
    try {
      while (position() < to) {
        put(ZEROS, 0, (int) Math.min(ZEROS.length, to - position()));
      }
      flush();
    } finally {
      buffer.clear();
      bufferStart = at;
    }
  }

  /**
   * Discards the current batch, which a later call writes again.
   *
   * @param position where it began
   */
  void takeBack(long position) {
    buffer.clear();
    bufferStart = position;
    batch--;
  }

  void flush() throws IOException {
    buffer.flip();
    int length = buffer.remaining();
    if (length > 0) {
      file.write(bufferStart, buffer);
    }
    buffer.clear();
    bufferStart += length;
  }

  private void put(byte[] bytes, int offset, int length) throws IOException {
    int done = 0;
    while (done < length) {
      if (!buffer.hasRemaining()) {
        makeRoom();
      }
      int count = Math.min(buffer.remaining(), length - done);
      buffer.put(bytes, offset + done, count);
      done += count;
    }
  }

  /** The buffer grows on demand, since most files only ever get short batches. */
  private void makeRoom() throws IOException {
    if (buffer.capacity() < MAX_BUFFER_BYTES) {
      buffer = ByteBuffer.allocateDirect(8 * buffer.capacity()).put(buffer.flip());
    } else {
      flush();
    }
  }
}
