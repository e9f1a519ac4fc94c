package org.rale.pg.host;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.rale.agentkeys.Position;

/**
 * Writes records of any length in the layout of PostgreSQL's WAL, from segment 1 on. The job tests
 * read WAL that PostgreSQL itself has written.
 */
public final class FakeWal {
  public static final int SEGMENT = PlainFiles.SEGMENT_BYTES;
  public static final int PAGE = 8192;

  /** Where the first record begins. */
  public static final long FIRST = SEGMENT + 40;

  static final int MAGIC_OF_15 = 0xD110;

  // Offsets in the header of a page
  static final int FLAGS = 2;
  static final int ADDRESS = 8;
  static final int REMAINDER = 16;

  // Resource managers
  static final int XLOG = 0;
  static final int HEAP = 10;

  // Types of XLOG records
  static final int CHECKPOINT_SHUTDOWN = 0x00;
  static final int NEXTOID = 0x30;
  static final int SWITCH = 0x40;

  private static final int RECORD_HEADER = 24;

  private final Map<Long, ByteBuffer> pages = new TreeMap<>();
  private final int magic;
  private long previous = SEGMENT - RECORD_HEADER;
  private long end = SEGMENT;

  public FakeWal() {
    this(MAGIC_OF_15);
  }

  FakeWal(int magic) {
    this.magic = magic;
  }

  /** Returns where the last record ends. */
  public long end() {
    return end;
  }

  /** Appends a record of this total length, and returns its end. */
  public long append(int length) {
    ByteBuffer data = zeros(length - RECORD_HEADER);
    Arrays.fill(data.array(), (byte) 'x');
    return append(HEAP, 0, data);
  }

  long append(int manager, int type, ByteBuffer data) {
    ByteBuffer record = zeros(RECORD_HEADER + data.capacity());
    record.putInt(record.capacity()).putInt(0).putLong(previous);
    record.put((byte) type).put((byte) manager).putShort((short) 0);
    CRC32C checksum = new CRC32C();
    checksum.update(data.array());
    checksum.update(record.array(), 0, record.position());
    record.putInt((int) checksum.getValue()).put(data.array()).flip();

    while (record.hasRemaining()) {
      if (end % PAGE == 0) {
        end += beginPage(end, record.position() == 0 ? 0 : record.remaining());
      }
      if (record.position() == 0) {
        previous = end;
      }
      ByteBuffer rest = at(end);
      int length = Math.min(rest.remaining(), record.remaining());
      record.get(rest.array(), rest.position(), length);
      end += length;
    }
    end += Math.floorMod(-end, Long.BYTES);
    return end;
  }

  /** Does what pg_switch_wal does, and returns the start of the next segment. */
  public long switchSegment() {
    append(XLOG, SWITCH, zeros(0));
    end += Math.floorMod(-end, SEGMENT);
    return end;
  }

  /** Makes the next record begin at an LSN, and name this predecessor. */
  void continueAt(long lsn, long predecessor) {
    end = lsn;
    previous = predecessor;
  }

  /** Writes the header of a page, and returns its length. */
  int beginPage(long address, int remainder) {
    ByteBuffer page = zeros(PAGE);
    pages.put(address, page);
    page.putChar((char) magic).putShort(FLAGS, (short) (remainder > 0 ? 1 : 0));
    page.putLong(ADDRESS, address).putInt(REMAINDER, remainder).position(24);
    if (address % SEGMENT == 0) {
      page.putLong(Long.parseLong(PlainFiles.SYSTEM)).putInt(SEGMENT).putInt(PAGE);
    }
    return page.position();
  }

  /** Returns a written page, positioned at this LSN, so that a test can damage it. */
  public ByteBuffer at(long lsn) {
    return pages.get(lsn - lsn % PAGE).position((int) (lsn % PAGE));
  }

  /** Saves all pages as those of timeline 1. */
  public void save(Path directory) throws IOException {
    save(directory, 1, 0);
  }

  /** Saves the segment that contains an LSN, and all later ones. */
  public void save(Path directory, long timeline, long from) throws IOException {
    for (Map.Entry<Long, ByteBuffer> page : pages.entrySet()) {
      long address = page.getKey();
      if (address / SEGMENT >= from / SEGMENT) {
        try (var file = new RandomAccessFile(file(directory, timeline, address).toFile(), "rw")) {
          file.setLength(SEGMENT);
          file.seek(address % SEGMENT);
          file.write(page.getValue().array());
        }
      }
    }
  }

  /** Returns the segment that contains an LSN. */
  public static Path file(Path directory, long timeline, long lsn) {
    return directory.resolve(WalDirectory.segmentAt(timeline, lsn, SEGMENT));
  }

  /** Writes the history file of a timeline. */
  public static void saveHistory(Path directory, long timeline, List<Position> forks)
      throws IOException {
    Files.write(
        directory.resolve(TimelineHistory.fileName(timeline)),
        forks.stream()
            .map(fork -> fork.timeline() + "\t" + Position.format(fork.lsn()) + "\tpromotion")
            .toList());
  }

  static ByteBuffer zeros(int length) {
    return ByteBuffer.allocate(length).order(ByteOrder.nativeOrder());
  }
}
