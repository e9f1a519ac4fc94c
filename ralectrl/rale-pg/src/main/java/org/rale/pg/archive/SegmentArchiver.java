package org.rale.pg.archive;

import java.io.IOException;
import java.nio.file.Files;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ArchiveBacklog;
import org.rale.agentkeys.LsnRanges;
import org.rale.agentkeys.Position;
import org.rale.pg.host.Segments;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.Wal;

/**
 * Works out the {@link ArchiveBacklog} of a primary, and submits the part that earlier primaries
 * have left. PostgreSQL does not: a standby marks each segment that it receives as archived.
 */
final class SegmentArchiver {
  private final WalDirectory wal;
  private final ArchiveQueue queue;

  /** The inherited segments that are on their way, so that their status can be believed. */
  private final Set<String> submitted = new TreeSet<>();

  /** The inherited WAL that has reached the archive, or that a new backup has made unnecessary. */
  private LsnRanges settled = LsnRanges.NONE;

  SegmentArchiver(WalDirectory wal, ArchiveQueue queue) {
    this.wal = wal;
    this.queue = queue;
  }

  /**
   * Returns the present backlog.
   *
   * @param recorded the one in the store, if there is one
   */
  ArchiveBacklog backlog(Segments segments, @Nullable ArchiveBacklog recorded) throws IOException {
    List<String> ready = wal.requireReady();
    if (recorded != null && recorded.begin() > 0 && segments.wal().forks().isEmpty()) {
      throw new IOException("could not read the history of the timeline");
    }
    Set<String> waiting = new HashSet<>(ready);
    List.copyOf(submitted).stream()
        .filter(name -> !waiting.contains(name) && queue.isDone(name))
        .forEach(name -> settle(segments, name));
    LsnRanges lacking = recorded == null ? LsnRanges.NONE : carriedOver(segments, recorded);
    long next = segments.end();
    for (String name : segments.select(ready, recorded == null ? LsnRanges.ALL : lacking)) {
      long start = segments.startOf(name);
      if (start >= segments.begin()) {
        next = start;
        break;
      }
      if (recorded == null) {
        lacking = lacking.plus(start, start + segments.size());
      }
    }
    lacking = lacking.minus(settled).minus(segments.begin(), next).plus(next, LsnRanges.OPEN);
    long keepFrom =
        queue.refused().stream()
            .mapToLong(name -> segments.startOf(name) + segments.size())
            .max()
            .orElse(0);
    return new ArchiveBacklog(segments.wal().end().timeline(), segments.begin(), keepFrom, lacking);
  }

  /** What an earlier primary archived beyond the fork belongs to another history. */
  private static LsnRanges carriedOver(Segments segments, ArchiveBacklog recorded) {
    Wal own = segments.wal();
    if (recorded.timeline() == own.end().timeline()) {
      return recorded.lacking();
    }
    long shared = own.endOn(recorded.timeline());
    if (shared == 0) {
      // That primary's timeline was abandoned as a whole.
      long ancestor =
          own.forks().stream()
              .filter(fork -> fork.timeline() < recorded.timeline())
              .mapToLong(Position::lsn)
              .max()
              .orElse(0);
      shared = Math.min(recorded.begin(), ancestor);
    }
    return recorded.lacking().plus(segments.floor(shared), LsnRanges.OPEN);
  }

  /** Submits the inherited segments that pg_wal has, and returns the WAL that it does not have. */
  LsnRanges submit(Segments segments, ArchiveBacklog backlog, String system) throws IOException {
    LsnRanges absent = backlog.lacking().minus(segments.begin(), LsnRanges.OPEN);
    for (String name : queue.refused()) {
      if (!absent.contains(segments.startOf(name))) {
        queue.dismiss(name);
      }
    }
    if (absent.isEmpty()) {
      return absent;
    }
    boolean marked = false;
    // The oldest would be recycled first, so none waits until the others have been read.
    for (String name : segments.select(wal.names(), absent)) {
      if (!submitted.contains(name) && segments.matches(wal.file(name), name, system)) {
        if (!queue.isReady(name) && !queue.isDeferred(name)) {
          queue.markReady(name);
          marked = true;
        }
        // A checkpoint may have removed it just before.
        if (Files.exists(wal.file(name))) {
          submitted.add(name);
        }
      }
    }
    if (marked) {
      queue.wakeArchiver();
    }
    for (String name : submitted) {
      absent = absent.minus(segments.startOf(name), segments.startOf(name) + segments.size());
    }
    return absent;
  }

  /**
   * Withdraws the segments that this server left waiting when it was last the primary, and that its
   * successor has archived. A command that never overwrites would refuse them.
   */
  void dismissArchived(Segments segments, ArchiveBacklog backlog) throws IOException {
    LsnRanges archived =
        LsnRanges.ALL.minus(segments.begin(), LsnRanges.OPEN).minus(backlog.lacking());
    queue.dismiss(segments.select(wal.ready(), archived));
  }

  /** Returns the inherited segments that archive_command has failed for. */
  List<String> failed() {
    return submitted.stream().filter(queue::hasFailed).toList();
  }

  /** Returns whether inherited segments wait for the archiver, apart from those that it refuses. */
  boolean isBusy() {
    return !queue.refused().containsAll(submitted);
  }

  /** Notes that restore_command has returned an intact copy of a segment. */
  void foundInArchive(Segments segments, String name) throws IOException {
    if (submitted.contains(name)) {
      queue.dismiss(name);
    }
    settle(segments, name);
  }

  /** Gives up the WAL that is absent or refused, because a later base backup does not need it. */
  void giveUp(Segments segments, LsnRanges absent) {
    absent.ranges().forEach(range -> settled = settled.plus(range.from(), range.to()));
    queue.refused().forEach(name -> settle(segments, name));
  }

  private void settle(Segments segments, String name) {
    submitted.remove(name);
    settled = settled.plus(segments.startOf(name), segments.startOf(name) + segments.size());
  }
}
