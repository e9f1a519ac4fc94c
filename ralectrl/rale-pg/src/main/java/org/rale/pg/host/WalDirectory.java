package org.rale.pg.host;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.rale.pg.rules.Wal;
import org.rale.postgres.Position;

/** The directory pg_wal. It is not thread-safe. */
public final class WalDirectory {
  private static final int PAGE_ADDRESS_OFFSET = 8;

  private static final int TAIL_PAGES = 16;

  private final Path path;
  private final Listing files;
  private final Listing statuses;
  private List<String> indexed = List.of();
  private final TreeMap<Long, List<Position>> histories = new TreeMap<>();
  private final Set<Long> timelinesWithSegments = new HashSet<>();
  private String scannedSegment = "";
  private long scannedOffset;

  public WalDirectory(Path path) {
    this.path = path;
    this.files = new Listing(path);
    this.statuses = new Listing(path.resolve("archive_status"));
  }

  public Path file(String name) {
    return path.resolve(name);
  }

  /** Returns the path of a file in archive_status. */
  public Path status(String name) {
    return path.resolve("archive_status").resolve(name);
  }

  /**
   * Returns the highest timeline with a segment and a history, or the control file's if higher. One
   * whose fork recovery has passed does not count: its files were fetched, but can never be
   * replayed.
   */
  public long timeline(ControlFile control) {
    index();
    for (long timeline : histories.descendingKeySet()) {
      if (timelinesWithSegments.contains(timeline) && isReachable(timeline, control)) {
        return Math.max(timeline, control.timeline());
      }
    }
    return control.timeline();
  }

  private boolean isReachable(long timeline, ControlFile control) {
    return histories.getOrDefault(timeline, List.of()).stream()
        .anyMatch(
            fork ->
                fork.timeline() == control.timeline()
                    && fork.lsn() > control.checkpoint()
                    && fork.lsn() >= control.minRecoveryPoint());
  }

  /** Returns the highest timeline that has a history; 0 if none has. */
  public long highestTimeline() {
    index();
    return histories.isEmpty() ? 0 : histories.lastKey();
  }

  /** Returns the WAL that ends at this position. */
  public Wal endingAt(long timeline, long lsn) {
    index();
    return new Wal(new Position(timeline, lsn), histories.getOrDefault(timeline, List.of()));
  }

  /** Returns the LSN at which the last written page of a timeline begins; 0 if there is none. */
  public long lastPage(long timeline, ControlFile control) {
    List<String> names = files.names();
    for (int index = names.size() - 1; index >= 0; index--) {
      String name = names.get(index);
      if (isSegment(name) && timelineOf(name) == timeline && isWritten(name, control)) {
        return startOf(name, control.segmentSize()) + lastOffset(name, control);
      }
    }
    return 0;
  }

  /**
   * Returns the last written pages of a segment, without trailing zeros; empty if it is unreadable,
   * or only waits to be reused.
   *
   * @param before the LSN at which to cut them off, which must lie after the segment's start
   */
  public Optional<WalExcerpt> tail(String segment, long before, ControlFile control) {
    long start = startOf(segment, control.segmentSize());
    long page = control.pageSize();
    long end = Math.min(before - start, lastOffset(segment, control) + page);
    long offset = Math.max(0, end - end % page - TAIL_PAGES * page);
    byte[] bytes = new byte[(int) (end - offset)];
    try (FileChannel channel = FileChannel.open(file(segment))) {
      int length =
          hasPage(channel, start, offset) ? channel.read(ByteBuffer.wrap(bytes), offset) : 0;
      while (length > 0 && bytes[length - 1] == 0) {
        length--;
      }
      return length <= 0
          ? Optional.empty()
          : Optional.of(WalExcerpt.of(start, offset, bytes, length));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** Returns the segments that contain WAL, without those that only wait to be reused. */
  public List<String> writtenSegments(ControlFile control) {
    return files.names().stream()
        .filter(name -> isSegment(name) && isWritten(name, control))
        .toList();
  }

  /** Returns the names of its files, in order. */
  public List<String> names() {
    return files.names();
  }

  /** Returns the names of the files that wait for the archiver, in order. */
  public List<String> ready() {
    return statuses.names().stream()
        .filter(name -> name.endsWith(".ready"))
        .map(name -> name.substring(0, name.lastIndexOf('.')))
        .toList();
  }

  /** Like {@link #ready}, for a caller that must not take an error for an empty queue. */
  public List<String> requireReady() throws IOException {
    List<String> ready = ready();
    if (!statuses.wasReadable()) {
      throw new IOException("could not read " + status(""));
    }
    return ready;
  }

  /** Returns the number of segments that wait for the archiver. */
  public int readySegments() {
    return (int) ready().stream().filter(WalDirectory::isSegment).count();
  }

  /** Removes the history files above a timeline, which recovery would try to follow. */
  public void removeHistoriesAbove(long timeline) throws IOException {
    for (String name : files.names()) {
      if (isHistory(name) && timelineOf(name) > timeline) {
        Disk.deleteEntry(status(name + ".ready"));
        Disk.deleteEntry(status(name + ".done"));
        Disk.unmark(file(name));
      }
    }
  }

  /** Makes a promotion from one timeline choose the reserved one. */
  public void reserve(long current, long reserved) throws IOException {
    removeHistoriesAbove(reserved - 1);
    for (long timeline = current + 1; timeline < reserved; timeline++) {
      Path file = file(TimelineHistory.fileName(timeline));
      if (!Files.exists(file)) {
        Disk.replace(file, TimelineHistory.KEPT_FREE);
      }
    }
  }

  /** Returns the timeline in the name of a segment or a history file. */
  public static long timelineOf(String name) {
    return Long.parseLong(name, 0, 8, 16);
  }

  /** Returns the LSN at which a segment begins. */
  public static long startOf(String segment, long segmentSize) {
    return (Long.parseLong(segment, 8, 16, 16) << 32)
        + Long.parseLong(segment, 16, 24, 16) * segmentSize;
  }

  /** Returns the name of the segment that contains an LSN. */
  public static String segmentAt(long timeline, long lsn, long segmentSize) {
    return "%08X%08X%08X".formatted(timeline, lsn >>> 32, (lsn & 0xffffffffL) / segmentSize);
  }

  @SuppressWarnings("ReferenceEquality") // See Listing.names.
  private void index() {
    List<String> names = files.names();
    if (names == indexed) {
      return;
    }
    indexed = names;
    histories.clear();
    timelinesWithSegments.clear();
    for (String name : names) {
      if (isSegment(name)) {
        timelinesWithSegments.add(timelineOf(name));
      } else if (isHistory(name)) {
        List<Position> forks = TimelineHistory.parse(Disk.read(file(name)));
        if (!forks.isEmpty()) {
          histories.put(timelineOf(name), forks);
        }
      }
    }
  }

  private boolean isWritten(String segment, ControlFile control) {
    try (FileChannel channel = FileChannel.open(file(segment))) {
      return hasPage(channel, startOf(segment, control.segmentSize()), 0);
    } catch (IOException e) {
      return false;
    }
  }

  /** Pages are checked in order, because a crash can leave valid pages behind a gap. */
  private long lastOffset(String segment, ControlFile control) {
    long start = startOf(segment, control.segmentSize());
    long offset = 0;
    try (FileChannel channel = FileChannel.open(file(segment))) {
      if (segment.equals(scannedSegment) && hasPage(channel, start, scannedOffset)) {
        offset = scannedOffset;
      }
      while (hasPage(channel, start, offset + control.pageSize())) {
        offset += control.pageSize();
      }
    } catch (IOException e) {
      // The pages before the error are valid.
    }
    scannedSegment = segment;
    scannedOffset = offset;
    return offset;
  }

  /** A page that was not written yet is zero, or has the address of the segment's earlier use. */
  private static boolean hasPage(FileChannel channel, long start, long offset) throws IOException {
    ByteBuffer address = ByteBuffer.allocate(Long.BYTES).order(ByteOrder.nativeOrder());
    return channel.read(address, offset + PAGE_ADDRESS_OFFSET) == Long.BYTES
        && address.getLong(0) == start + offset;
  }

  public static boolean isSegment(String name) {
    return name.length() == 24 && isHex(name, 24);
  }

  private static boolean isHistory(String name) {
    return name.length() == 16 && name.endsWith(".history") && isHex(name, 8);
  }

  private static boolean isHex(String name, int length) {
    for (int index = 0; index < length; index++) {
      if ("0123456789ABCDEF".indexOf(name.charAt(index)) < 0) {
        return false;
      }
    }
    return true;
  }

  /** Returns the WAL in the files, to within a page. */
  public Wal scan(ControlFile control) {
    long timeline = timeline(control);
    return endingAt(timeline, Math.max(control.checkpoint(), lastPage(timeline, control)));
  }
}
