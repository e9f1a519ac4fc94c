package org.rale.pg.archive;

import java.io.IOException;
import java.nio.file.Files;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.rale.pg.host.Disk;
import org.rale.pg.host.WalDirectory;
import org.slf4j.Logger;

/**
 * The files that wait for a primary's archiver.
 *
 * <p>A command that never overwrites refuses a file that an earlier primary has archived, and
 * PostgreSQL would retry it forever, ahead of all new WAL. Such a file is deferred until another
 * one has been archived, and then tried again. Meanwhile it has no status file, so PostgreSQL does
 * not remove it, and the next agent can tell that it was not archived.
 */
final class ArchiveQueue {
  /** PostgreSQL's NUM_ARCHIVE_RETRIES. */
  private static final int ATTEMPTS = 3;

  private static final long REFUSED_AGAIN_MS = 60_000;

  /**
   * So many failures in a row suggest that the archive is down, rather than that it has the files.
   */
  private static final int LIKELY_DUPLICATES = 4;

  /** A row of pg_stat_archiver. */
  record Statistics(long archived, long failures, String lastFailed) {}

  private final WalDirectory wal;
  private final Runnable wake;
  private final Logger log;

  /** When each deferred file may be tried again. */
  private final TreeMap<String, Long> deferred = new TreeMap<>();

  private final Set<String> failed = new TreeSet<>();
  private final Set<String> refused = new TreeSet<>();
  private String retried = "";
  private long archivedAtDeferral;
  private long failuresAtRetry;
  private int deferredInARow;
  private volatile boolean closed;

  /**
   * @param wake wakes the archiver, which otherwise rests for a minute after a failure
   */
  ArchiveQueue(WalDirectory wal, Runnable wake, Logger log) {
    this.wal = wal;
    this.wake = wake;
    this.log = log;
  }

  /** Returns whether {@link #step} would have nothing to do. */
  boolean isIdle() {
    return retried.isEmpty() && deferred.isEmpty() && wal.ready().isEmpty();
  }

  /**
   * Responds to the archiver's failures.
   *
   * @param now in milliseconds
   */
  void step(Statistics archiver, long timeline, long now) throws IOException {
    String name = archiver.lastFailed();
    if (!retried.isEmpty() && !isReady(retried)) {
      refused.remove(retried);
      if (WalDirectory.isSegment(retried)) {
        resubmitSegments();
      }
      retried = "";
    }
    if (!retried.isEmpty() && name.equals(retried)) {
      if (archiver.failures() - failuresAtRetry >= ATTEMPTS) {
        refuse(name, archiver, now);
      }
    } else if (mayBeArchived(name, timeline) && isReady(name)) {
      failed.add(name);
      // The last segment stays, so that the archiver goes on trying an archive that is down.
      if (!WalDirectory.isSegment(name) || wal.readySegments() > 1) {
        defer(name, archiver, deferred.getOrDefault(name, now));
      }
    } else if (retried.isEmpty() && archiver.archived() != archivedAtDeferral) {
      retryNewest(archiver, now);
    }
  }

  /** Returns whether new WAL may be waiting behind files that the next steps will set aside. */
  boolean isSortingOut() {
    return !deferred.isEmpty() && deferredInARow <= LIKELY_DUPLICATES;
  }

  boolean isReady(String name) {
    return Files.exists(wal.status(name + ".ready"));
  }

  /** A checkpoint removes a segment only after it has been archived, and its status with it. */
  boolean isDone(String name) {
    return !isReady(name)
        && (Files.exists(wal.status(name + ".done")) || Files.notExists(wal.file(name)));
  }

  boolean isDeferred(String name) {
    return deferred.containsKey(name);
  }

  boolean hasFailed(String name) {
    return failed.contains(name);
  }

  /** Returns the segments that the archive has refused while it accepted others. */
  List<String> refused() {
    return List.copyOf(refused);
  }

  void submit(Collection<String> names) throws IOException {
    for (String name : names) {
      markReady(name);
    }
    if (!names.isEmpty()) {
      wake.run();
    }
  }

  /** Keeps a file from being recycled until it is archived. {@link #wakeArchiver} should follow. */
  void markReady(String name) throws IOException {
    setStatus(name, ".done", ".ready");
  }

  void wakeArchiver() {
    wake.run();
  }

  /** Forbids further changes. Any thread may call it. */
  void close() {
    closed = true;
  }

  void requireOpen() throws IOException {
    if (closed) {
      throw new IOException("PostgreSQL has stopped");
    }
  }

  /** Stops trying to archive a file. */
  void dismiss(String name) throws IOException {
    dismiss(List.of(name));
  }

  void dismiss(Collection<String> names) throws IOException {
    for (String name : names) {
      setStatus(name, ".ready", ".done");
      deferred.remove(name);
      refused.remove(name);
    }
    if (!names.isEmpty()) {
      deferredInARow = 0;
      wake.run();
    }
  }

  private static boolean mayBeArchived(String name, long timeline) {
    return WalDirectory.isSegment(name)
        ? WalDirectory.timelineOf(name) < timeline
        : name.matches("[0-9A-F]+\\.(history|partial)");
  }

  private void refuse(String name, Statistics archiver, long now) throws IOException {
    if (WalDirectory.isSegment(name)) {
      // The archive's copy may be one that the lost primary did not finish.
      refused.add(name);
      defer(name, archiver, now + REFUSED_AGAIN_MS);
    } else {
      dismiss(name);
      log.info("archive_command refuses only " + name + ": it is in the archive already");
    }
    retried = "";
  }

  private void defer(String name, Statistics archiver, long until) throws IOException {
    requireOpen();
    Files.deleteIfExists(wal.status(name + ".ready"));
    deferred.put(name, until);
    deferredInARow = archiver.archived() == archivedAtDeferral ? deferredInARow + 1 : 1;
    archivedAtDeferral = archiver.archived();
    wake.run();
  }

  /** After an outage of the archive, there may be too many to try one at a time. */
  private void resubmitSegments() throws IOException {
    List<String> names =
        deferred.keySet().stream()
            .filter(
                name -> WalDirectory.isSegment(name) && !refused.contains(name) && !isDone(name))
            .toList();
    submit(names);
    names.forEach(deferred::remove);
  }

  private void retryNewest(Statistics archiver, long now) throws IOException {
    // A checkpoint submits old files that have no status.
    List<String> archived = deferred.keySet().stream().filter(this::isDone).toList();
    archived.forEach(deferred::remove);
    archived.forEach(refused::remove);
    Optional<String> due =
        deferred.descendingMap().entrySet().stream()
            .filter(each -> each.getValue() <= now)
            .map(Map.Entry::getKey)
            .findFirst();
    if (due.isPresent()) {
      submit(List.of(due.get()));
      retried = due.get();
      deferred.remove(retried);
      failuresAtRetry = archiver.failures();
    }
  }

  /**
   * Changes the archive status of a file. That needs no sync: after a crash, the store still says
   * what the archive lacks.
   */
  private void setStatus(String name, String from, String to) throws IOException {
    requireOpen();
    Files.deleteIfExists(wal.status(name + from));
    Disk.overwrite(wal.status(name + to), "");
  }
}
