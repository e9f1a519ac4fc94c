package org.rale.pg.host;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import org.rale.agentkeys.Position;
import org.rale.pg.rules.model.Wal;
import org.rale.settings.FileStamp;

/**
 * The directory pg_wal. It is not thread-safe.
 *
 * <p>It may have many thousands of files. The methods for the polls of a running server read only a
 * few of them, and use a {@linkplain Listing#recent recent} listing.
 */
public final class WalDirectory {
  private static final int PAGE_ADDRESS_OFFSET = 8;

  private static final int TAIL_PAGES = 16;
  private static final int SCANNED_SEGMENTS = 64;

  private static final int CACHED_HISTORIES = 16;

  /**
   * @param histories the numbers of the history files
   */
  private record Contents(
      List<String> names, NavigableSet<Long> histories, Set<Long> timelinesWithSegments) {
    static Contents of(List<String> names) {
      Contents contents = new Contents(names, new TreeSet<>(), new HashSet<>());
      for (String name : names) {
        if (isSegment(name)) {
          contents.timelinesWithSegments.add(timelineOf(name));
        } else if (isHistory(name)) {
          contents.histories.add(timelineOf(name));
        }
      }
      return contents;
    }
  }

  /** The files that wait for the archiver, in order, and the segments among them. */
  private record Ready(List<String> names, List<String> segments) {
    static Ready of(List<String> statuses) {
      List<String> names =
          statuses.stream()
              .filter(name -> name.endsWith(".ready"))
              .map(name -> name.substring(0, name.lastIndexOf('.')))
              .toList();
      return new Ready(names, names.stream().filter(WalDirectory::isSegment).toList());
    }
  }

  private record ParsedHistory(List<FileStamp> stamp, List<Position> forks) {}

  private final Path path;
  private final Listing<Contents> files;
  private final Listing<Ready> statuses;
  private final Map<Long, ParsedHistory> histories = new HashMap<>();
  private String scannedSegment = "";
  private long scannedOffset;

  public WalDirectory(Path path) {
    this(path, Runnable::run);
  }

  /**
   * @param background lists large directories
   */
  public WalDirectory(Path path, Executor background) {
    this.path = path;
    this.files = new Listing<>(path, Contents::of, background);
    this.statuses = new Listing<>(path.resolve("archive_status"), Ready::of, background);
  }

  /** Returns whether it had so many files at the last look that a poll must not go through them. */
  public boolean isLarge() {
    return files.isLarge() || statuses.isLarge();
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
    return timeline(files.current(), control);
  }

  /**
   * Like {@link #timeline}, for a poll. Recovery fetches every history file up to that of a new
   * timeline, so the next one shows whether the listing can be out of date.
   */
  public long timelineWhileRunning(ControlFile control) {
    long recent = timeline(files.recent(), control);
    return Files.exists(file(TimelineHistory.fileName(recent + 1))) ? timeline(control) : recent;
  }

  private long timeline(Contents contents, ControlFile control) {
    for (long timeline : contents.histories().tailSet(control.timeline(), false).descendingSet()) {
      if (contents.timelinesWithSegments().contains(timeline) && isReachable(timeline, control)) {
        return timeline;
      }
    }
    return control.timeline();
  }

  private boolean isReachable(long timeline, ControlFile control) {
    return forks(timeline).stream()
        .anyMatch(fork ->
            fork.timeline() == control.timeline()
                && fork.lsn() > control.checkpoint()
                && fork.lsn() >= control.minRecoveryPoint());
  }

  /** Returns the highest timeline that has a history; 0 if none has. */
  public long highestTimeline() {
    return highestTimeline(files.current());
  }

  /** Like {@link #highestTimeline}, for a poll of a server that is on this timeline. */
  public long highestTimelineWhileOn(long timeline) {
    long recent = highestTimeline(files.recent());
    return forks(timeline).isEmpty() ? recent : Math.max(recent, timeline);
  }

  private long highestTimeline(Contents contents) {
    return contents.histories().descendingSet().stream()
        .filter(timeline -> !forks(timeline).isEmpty())
        .findFirst()
        .orElse(0L);
  }

  /** Returns the WAL that ends at this position. */
  public Wal endingAt(long timeline, long lsn) {
    return new Wal(new Position(timeline, lsn), forks(timeline));
  }

  /** Returns the LSN at which the last written page of a timeline begins; 0 if there is none. */
  public long lastPage(long timeline, ControlFile control) {
    return lastPage(names(), timeline, control);
  }

  private long lastPage(List<String> names, long timeline, ControlFile control) {
    for (String name : names.reversed()) {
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
    return names().stream().filter(name -> isSegment(name) && isWritten(name, control)).toList();
  }

  /** Returns the names of its files, in order. */
  public List<String> names() {
    return files.current().names();
  }

  /** Returns the names of the files that wait for the archiver, in order. */
  public List<String> ready() {
    return statuses.current().names();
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
    return statuses.current().segments().size();
  }

  /** Returns those segments in order, for a poll. */
  public List<String> recentlyReady() {
    return statuses.recent().segments();
  }

  /** Removes the history files above a timeline, which recovery would try to follow. */
  public void removeHistoriesAbove(long timeline) throws IOException {
    for (String name : names()) {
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

  /** Each history file repeats all earlier ones, so only those are read that are asked for. */
  private List<Position> forks(long timeline) {
    if (timeline <= 1) {
      return List.of();
    }
    Path file = file(TimelineHistory.fileName(timeline));
    List<FileStamp> stamp = FileStamp.of(List.of(file));
    ParsedHistory known = histories.get(timeline);
    if (known != null && known.stamp().equals(stamp)) {
      return known.forks();
    }
    List<Position> forks = TimelineHistory.parse(Disk.read(file));
    if (histories.size() == CACHED_HISTORIES) {
      histories.clear();
    }
    // An error looks like an empty file, and must not be remembered.
    if (!forks.isEmpty()) {
      histories.put(timeline, new ParsedHistory(stamp, forks));
    }
    return forks;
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
      char digit = name.charAt(index);
      if ((digit < '0' || digit > '9') && (digit < 'A' || digit > 'F')) {
        return false;
      }
    }
    return true;
  }

  /**
   * Like {@link #scan}, for a poll. It bisects, because thousands of segments may wait to be
   * reused, and so can miss WAL behind a gap, which recovery would not reach either.
   */
  public Wal scanWhileRunning(ControlFile control) {
    Contents contents = files.current();
    long timeline = timeline(contents, control);
    String first = segmentAt(timeline, control.checkpoint(), control.segmentSize());
    List<String> candidates =
        contents.names().stream()
            .filter(name ->
                name.compareTo(first) >= 0 && isSegment(name) && timelineOf(name) == timeline)
            .toList();
    while (candidates.size() > SCANNED_SEGMENTS) {
      int middle = candidates.size() / 2;
      candidates =
          isWritten(candidates.get(middle), control)
              ? candidates.subList(middle, candidates.size())
              : candidates.subList(0, middle);
    }
    return endingAt(
        timeline, Math.max(control.checkpoint(), lastPage(candidates, timeline, control)));
  }

  /** Returns the WAL in the files, to within a page. */
  public Wal scan(ControlFile control) {
    long timeline = timeline(control);
    return endingAt(timeline, Math.max(control.checkpoint(), lastPage(timeline, control)));
  }
}
