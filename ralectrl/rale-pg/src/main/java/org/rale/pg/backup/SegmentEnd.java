package org.rale.pg.backup;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import org.rale.pg.host.Segments;

/**
 * Tells an unfinished WAL segment from a damaged one. pg_waldump fails in the same way for both,
 * and does not look beyond the first bad record.
 */
final class SegmentEnd {
  // XLogLongPageHeaderData
  private static final int PAGE_ADDRESS = 8;
  private static final int PAGE_SIZE = 36;
  private static final int LONG_HEADER = 40;

  // What PostgreSQL's --with-wal-blocksize allows.
  private static final int SMALLEST_PAGE = 1 << 10;
  private static final int LARGEST_PAGE = 1 << 16;

  private SegmentEnd() {}

  /**
   * Returns whether the WAL in a segment's file ends by an LSN, apart from the beginning of one
   * more record.
   *
   * <p>Every record names the LSN of the one before it, in an aligned field. If the segment was
   * completed, a record from this LSN on is therefore named by a later one, if only by the switch
   * to the next segment. That shows behind any damage. What a recycled file still has of its
   * earlier use names only lower LSNs, and other data can err only on the safe side.
   */
  static boolean isBy(Path file, long segmentSize, long lsn) throws IOException {
    if (Segments.sizeOf(file).orElse(0) != segmentSize) {
      return false;
    }
    long start = lsn - lsn % segmentSize;
    try (FileChannel channel = FileChannel.open(file)) {
      int pageSize = read(channel, 0, LONG_HEADER).getInt(PAGE_SIZE);
      if (Integer.bitCount(pageSize) != 1 || pageSize < SMALLEST_PAGE || pageSize > LARGEST_PAGE) {
        return false;
      }
      for (long address = lsn - lsn % pageSize;
          address < start + segmentSize;
          address += pageSize) {
        ByteBuffer page = read(channel, address - start, pageSize);
        if (page.getLong(PAGE_ADDRESS) == address && namesRecordFrom(lsn, page, address)) {
          return false;
        }
      }
    }
    return true;
  }

  private static boolean namesRecordFrom(long lsn, ByteBuffer page, long address) {
    for (int offset = PAGE_ADDRESS + Long.BYTES; offset < page.capacity(); offset += Long.BYTES) {
      long named = page.getLong(offset);
      if (named >= lsn && named < address + offset) {
        return true;
      }
    }
    return false;
  }

  private static ByteBuffer read(FileChannel channel, long offset, int length) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(length).order(ByteOrder.nativeOrder());
    while (bytes.hasRemaining()) {
      if (channel.read(bytes, offset + bytes.position()) < 0) {
        throw new IOException("a fetched WAL segment is truncated");
      }
    }
    return bytes;
  }
}
