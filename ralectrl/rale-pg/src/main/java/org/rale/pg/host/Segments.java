package org.rale.pg.host;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;
import org.rale.agentkeys.LsnRanges;
import org.rale.agentkeys.Position;
import org.rale.pg.rules.model.Wal;

/**
 * The segment files that recovery reads along one history. A segment in which a timeline begins
 * belongs to that timeline, because its file starts with a copy of the parent's WAL.
 *
 * @param size wal_segment_size, in bytes
 */
public record Segments(Wal wal, long size) {
  /** Returns the start of the segment that contains an LSN. */
  public long floor(long lsn) {
    return lsn - lsn % size;
  }

  /** Returns the start of the first segment of the last timeline. */
  public long begin() {
    return wal.forks().isEmpty() ? 0 : floor(wal.forks().getLast().lsn());
  }

  /** Returns the start of the segment that is not complete yet. */
  public long end() {
    return floor(wal.end().lsn());
  }

  public String nameAt(long lsn) {
    return WalDirectory.segmentAt(timelineAt(lsn), lsn, size);
  }

  /** Returns whether recovery reads the segment of this name. */
  public boolean includes(String name) {
    long start = startOf(name);
    // A name for a smaller size of segments can overflow into the upper half of the LSN.
    return WalDirectory.timelineOf(name) == timelineAt(start)
        && start >>> 32 == Long.parseLong(name, 8, 16, 16);
  }

  /** Bisects the forks, whose positions never fall. */
  private long timelineAt(long lsn) {
    List<Position> forks = wal.forks();
    int low = 0;
    int high = forks.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (lsn < floor(forks.get(middle).lsn())) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return (low < forks.size() ? forks.get(low) : wal.end()).timeline();
  }

  public long startOf(String name) {
    return WalDirectory.startOf(name, size);
  }

  /** Returns those of the names that are complete segments of this history within the ranges. */
  public List<String> select(Collection<String> names, LsnRanges ranges) {
    LsnRanges complete = ranges.minus(end(), LsnRanges.OPEN);
    return names.stream()
        .filter(WalDirectory::isSegment)
        .filter(name -> complete.contains(startOf(name)) && includes(name))
        .sorted()
        .toList();
  }

  /** Returns the length of a segment file, if its header confirms that. */
  public static OptionalLong sizeOf(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      // XLogLongPageHeaderData has xlp_seg_size at offset 32.
      ByteBuffer header = ByteBuffer.wrap(in.readNBytes(36)).order(ByteOrder.nativeOrder());
      long length = Files.size(file);
      return header.limit() == 36 && header.getInt(32) == length
          ? OptionalLong.of(length)
          : OptionalLong.empty();
    }
  }

  /** Returns whether a file has the size and the header of this segment of this database system. */
  public boolean matches(Path file, String name, String system) {
    try (InputStream in = Files.newInputStream(file)) {
      // XLogLongPageHeaderData has xlp_pageaddr at offset 8, and xlp_sysid at 24.
      ByteBuffer header = ByteBuffer.wrap(in.readNBytes(32)).order(ByteOrder.nativeOrder());
      return header.limit() == 32
          && Files.size(file) == size
          && header.getLong(8) == startOf(name)
          && Long.toUnsignedString(header.getLong(24)).equals(system);
    } catch (IOException e) {
      return false;
    }
  }
}
