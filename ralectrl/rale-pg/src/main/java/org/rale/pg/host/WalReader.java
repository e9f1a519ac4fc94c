package org.rale.pg.host;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Position;
import org.rale.pg.rules.model.Wal;

/**
 * Finds the end of the valid records in pg_wal, as recovery would. pg_waldump can't serve for that:
 * it fails in the same way at the end of the WAL and after a read error, and can't continue where
 * it has stopped. The layouts are those of PostgreSQL's xlog_internal.h. It is not thread-safe.
 */
public final class WalReader {
  // XLogPageHeaderData
  private static final int PAGE_MAGIC = 0;
  private static final int PAGE_FLAGS = 2;
  private static final int PAGE_ADDRESS = 8;
  private static final int PAGE_REMAINDER = 16;
  private static final int SHORT_HEADER = 24;
  private static final int LONG_HEADER = 40;
  private static final int CONTINUES_RECORD = 1;
  private static final int OVERWRITES_RECORD_UNTIL_18 = 8;
  private static final int OVERWRITES_RECORD = 4;

  /** VAR_OID_PREFETCH: how many OIDs one record reserves. */
  private static final int OID_BATCH = 8192;

  /** How much is read between two looks at anything else. */
  public static final long STEP_BYTES = 16 << 20;

  private final WalDirectory wal;
  private final ControlFile control;
  private final Segments segments;
  private final ByteBuffer page;
  private final ByteBuffer header =
      ByteBuffer.allocate(WalRecord.KEPT_BYTES).order(ByteOrder.nativeOrder());

  private @Nullable FileChannel file;
  private long fileAddress;
  private long pageAddress;
  private long position;
  private long lastRecord;
  private long end;
  private long nextOid;
  private OptionalLong firstReservedOid = OptionalLong.empty();

  /** Begins at the last checkpoint, and follows the history of a timeline. */
  public WalReader(WalDirectory wal, ControlFile control, long timeline) {
    this(wal, control, timeline, control.checkpoint());
  }

  /**
   * @param start the LSN at which a record begins, or the previous one ends
   */
  public WalReader(WalDirectory wal, ControlFile control, long timeline, long start) {
    this(wal, control, wal.endingAt(timeline, 0), start);
  }

  /** Follows another server's history, whose files the directory need not have. */
  public WalReader(WalDirectory wal, ControlFile control, Wal history, long start) {
    this.wal = wal;
    this.control = control;
    segments = new Segments(history, control.segmentSize());
    page = ByteBuffer.allocate(control.pageSize()).order(ByteOrder.nativeOrder());
    end = start;
    nextOid = control.counters().nextOid();
  }

  /**
   * Returns the OID with which a server would go on if it were promoted at {@link #end}, or a
   * somewhat lower one. Reading must have begun at the last checkpoint, or at its redo point.
   */
  public long nextOid() {
    return nextOid;
  }

  /** Returns the first of the OIDs that the records have reserved, if they have reserved any. */
  public OptionalLong firstReservedOid() {
    return firstReservedOid;
  }

  /** Returns where the last valid record ends, or where reading began if there is none. */
  public Position end() {
    return new Position(segments.wal().end().timeline(), end);
  }

  /**
   * Reads about that many bytes further. Returns true if it has stopped because no valid record
   * follows.
   */
  public boolean advance(long bytes) throws IOException {
    return advance(bytes, record -> {});
  }

  /** Like {@link #advance(long)}, and shows each record to a listener. */
  public boolean advance(long bytes, Consumer<WalRecord> listener) throws IOException {
    fileAddress = -1;
    pageAddress = -1;
    try {
      for (long limit = end + bytes; end < limit; ) {
        if (!readRecord(listener)) {
          return true;
        }
      }
      return false;
    } catch (NoSuchFileException e) {
      return true;
    } finally {
      closeFile();
    }
  }

  /** Returns false if it was cancelled first. */
  public boolean readToEnd(BooleanSupplier cancelled) throws IOException {
    return readToEnd(cancelled, record -> {});
  }

  public boolean readToEnd(BooleanSupplier cancelled, Consumer<WalRecord> listener)
      throws IOException {
    while (!advance(STEP_BYTES, listener)) {
      if (cancelled.getAsBoolean()) {
        return false;
      }
    }
    return true;
  }

  /** Returns whether reading has reached an LSN, which may lie within an incomplete record. */
  public boolean hasReached(long lsn) {
    return Math.max(position, end) >= lsn;
  }

  /**
   * Returns whether reading has reached the last written segment. Otherwise it has met a gap or
   * damage.
   */
  public boolean isInLastSegment() {
    return lastRecord != 0 && position >= segments.floor(wal.lastPage(end().timeline(), control));
  }

  /**
   * Returns whether a primary has written nothing after {@link #end}, not even a part of a record,
   * or pages behind a gap. It fills its last page with zeros.
   */
  public boolean isFollowedByNothing() throws IOException {
    long size = segments.size();
    try {
      for (Path path : Disk.list(wal.file(""))) {
        String name = Disk.name(path);
        long start = WalDirectory.isSegment(name) ? segments.startOf(name) : -size;
        if (start + size > end && WalDirectory.timelineOf(name) >= end().timeline()) {
          open(name);
          if (!isUnwritten(
              Math.max(start, end), start > end ? start + page.capacity() : start + size)) {
            return false;
          }
        }
      }
      return lastRecord != 0;
    } finally {
      closeFile();
    }
  }

  private boolean isUnwritten(long from, long to) throws IOException {
    int length = page.capacity();
    byte[] zeros = new byte[length];
    for (long lsn = from; lsn < to; lsn += length - lsn % length) {
      int offset = (int) (lsn % length);
      pageAddress = -1;
      if (load(lsn - offset)
          && !Arrays.equals(page.array(), offset, length, zeros, offset, length)) {
        return false;
      }
    }
    return true;
  }

  private boolean readRecord(Consumer<WalRecord> listener) throws IOException {
    CRC32C checksum = new CRC32C();
    long start = 0;
    int left = 0;
    position = end;
    do {
      int offset = (int) (position % page.capacity());
      if (!load(position - offset)) {
        return false;
      }
      if (offset == 0) {
        int flags = page.getShort(PAGE_FLAGS);
        // After a crash, a primary abandons an incomplete record, and goes on in the next page.
        left = (flags & overwriteFlag()) != 0 ? 0 : left;
        if (left != ((flags & CONTINUES_RECORD) != 0 ? page.getInt(PAGE_REMAINDER) : 0)) {
          return false;
        }
        offset = position % segments.size() == 0 ? LONG_HEADER : SHORT_HEADER;
        position += offset;
      }
      if (left == 0) {
        start = position;
        left = page.getInt(offset);
        header.clear();
        checksum.reset();
        if (left < WalRecord.HEADER) {
          return false;
        }
      }
      int length = Math.min(left, page.capacity() - offset);
      int ofHeader = Math.min(length, Math.max(0, WalRecord.HEADER - header.position()));
      header.put(page.array(), offset, Math.min(length, header.remaining()));
      checksum.update(page.array(), offset + ofHeader, length - ofHeader);
      position += length;
      left -= length;
    } while (left > 0);

    WalRecord record = new WalRecord(header, page.getChar(PAGE_MAGIC));
    checksum.update(header.array(), 0, WalRecord.CHECKSUM);
    if ((int) checksum.getValue() != header.getInt(WalRecord.CHECKSUM)
        || (lastRecord != 0 && record.previous() != lastRecord)) {
      return false;
    }
    countOids(record, start);
    listener.accept(record);
    lastRecord = start;
    end =
        position
            + Math.floorMod(-position, record.switchesSegment() ? segments.size() : Long.BYTES);
    return true;
  }

  private void countOids(WalRecord record, long start) {
    OptionalLong reserved = record.endOfReservedOids();
    if (reserved.isPresent()) {
      nextOid = reserved.getAsLong();
      firstReservedOid = OptionalLong.of(firstReservedOid.orElse(beforeBatch(nextOid)));
    } else if (record.isShutdown() && start != control.checkpoint()) {
      // A shutdown gives back the unused OIDs.
      nextOid = record.nextOidOfCheckpoint().orElse(beforeBatch(nextOid));
    }
  }

  /** Returns the first of the OIDs that one record reserves, given the OID after them. */
  public static long beforeBatch(long oid) {
    return Integer.toUnsignedLong((int) oid - OID_BATCH);
  }

  /** PostgreSQL 19 has moved it to a bit that earlier versions set on almost every page. */
  private int overwriteFlag() {
    return page.getChar(PAGE_MAGIC) > WalRecord.MAGIC_OF_18
        ? OVERWRITES_RECORD
        : OVERWRITES_RECORD_UNTIL_18;
  }

  /** Returns false if the page is zero, or left over from the file's earlier use. */
  private boolean load(long address) throws IOException {
    if (address != pageAddress) {
      FileChannel channel =
          file != null && segments.floor(address) == fileAddress
              ? file
              : open(segments.nameAt(address));
      if (channel.read(page.clear(), address - fileAddress) != page.capacity()) {
        throw new IOException("the WAL segment with " + Position.format(address) + " is truncated");
      }
      pageAddress = address;
    }
    return page.getLong(PAGE_ADDRESS) == address;
  }

  private FileChannel open(String segment) throws IOException {
    closeFile();
    file = FileChannel.open(wal.file(segment));
    fileAddress = segments.startOf(segment);
    return file;
  }

  private void closeFile() throws IOException {
    if (file != null) {
      file.close();
      file = null;
    }
  }
}
