package org.rale.pg.supervisor;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.ReadableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.locks.LockSupport;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;

/**
 * Moves the beginning of PostgreSQL's log to the {@link OldLogs}, once.
 *
 * <p>The file can't be renamed, because every process of PostgreSQL keeps appending to it. ext4 and
 * XFS can remove its beginning atomically. The lines are saved first, so a crash can repeat them,
 * but not lose them. On other file systems the file is emptied. The latest lines are then briefly
 * in memory alone, and a line is lost if it arrives between the last read and the truncation.
 */
final class LogRotation {
  /** A multiple of the file systems' blocks. At least so much stays unless the file is emptied. */
  private static final int BLOCK = ServerLog.TAIL_BYTES;

  /** A smaller file can't be rotated. */
  static final int LEAST_BYTES = 2 * BLOCK;

  /** The most that is compressed at a time, or held in memory. */
  private static final int PIECE = 4 << 20;

  private static final int CATCH_UP_ROUNDS = 3;
  private static final int COLLAPSE_SECONDS = 60;
  private static final int LINE_WAITS = 100;
  private static final long LINE_WAIT_NANOS = 100_000;

  private final Host host;
  private final ServerLog log;
  private final OldLogs old;
  private final LogBound bound;
  private final long piece;

  /** How much of the file is in the old logs. */
  private long saved;

  private String whyUnsaved = "they came faster than they could be compressed";

  LogRotation(Host host, ServerLog log, OldLogs old, LogBound bound) {
    this.host = host;
    this.log = log;
    this.old = old;
    this.bound = bound;
    this.piece = Math.min(PIECE, bound.forCurrent());
  }

  /**
   * Rotates, and gives up what can't be saved.
   *
   * @throws IOException if nothing could be saved, and there is room to try again later
   */
  void run() throws IOException {
    try (FileChannel file =
        FileChannel.open(log.file(), StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      long cut = (file.size() / BLOCK - 1) * BLOCK;
      if (cut <= 0) {
        return; // An administrator has just emptied it.
      }
      boolean complete = save(file, endOfLine(file, cut));
      if (complete && collapse(file, cut)) {
        // The line that was cut in two has been saved whole.
        String blank = saved > cut ? " ".repeat((int) (saved - cut - 1)) + "\n" : "";
        file.write(StandardCharsets.US_ASCII.encode(blank), 0);
        log.noteRemoved(cut, ByteBuffer.allocate(0));
        return;
      }
      for (int round = 0; complete && round < CATCH_UP_ROUNDS; round++) {
        complete = save(file, file.size());
      }
      empty(file);
    }
  }

  /** Returns false if it can't write, or if the log is beyond its bound and outruns it. */
  private boolean save(FileChannel file, long upTo) throws IOException {
    long backlog = file.size() - saved;
    try {
      // The first piece is always saved. It shows the speed, and how the flood began.
      for (boolean keepsUp = true; keepsUp && saved < upTo; ) {
        long end = Math.min(upTo, endOfLine(file, saved + piece));
        old.add(file.position(saved), end - saved, bound);
        saved = end;
        keepsUp = file.size() <= Math.max(bound.bytes(), saved + backlog);
      }
    } catch (IOException e) {
      if (saved == 0 && file.size() <= bound.bytes()) {
        throw e;
      }
      whyUnsaved = OperationException.of(e).reason();
    }
    return saved >= upTo;
  }

  /** Returns where the first line begins at or after a position; that position if none is near. */
  private static long endOfLine(FileChannel file, long position) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(BLOCK);
    int count = file.read(bytes, position - 1);
    for (int index = 0; index < count; index++) {
      if (bytes.get(index) == '\n') {
        return position + index;
      }
    }
    return position;
  }

  /** Returns whether so many bytes were removed from the beginning. */
  private boolean collapse(FileChannel file, long bytes) throws IOException {
    long before = file.size();
    String[] command = {
      "fallocate", "--collapse-range", "--length", Long.toString(bytes), log.file().toString()
    };
    try {
      // The program also fails if the sync fails that follows the removal.
      return new Runner(host).run(COLLAPSE_SECONDS, command).succeeded() || file.size() < before;
    } catch (IOException e) {
      return false; // No process can be started.
    }
  }

  /** On a full disk, this makes the room in which the latest lines are saved. */
  private void empty(FileChannel file) throws IOException {
    long size = file.size();
    long unsaved = size - saved > piece ? endOfLine(file, size - piece) : Math.min(saved, size);
    long from = Math.max(0, Math.min(unsaved, size - ServerLog.TAIL_BYTES));
    ByteBuffer last = ByteBuffer.allocate((int) (size - from) + PIECE / 4);
    readToEnd(file.position(from), last);
    // If the buffer is full, the file may have more.
    long excess = last.hasRemaining() ? 0 : file.size() - from - last.position();
    file.truncate(0);
    log.noteRemoved(from + last.position(), last.flip());
    long lost = Math.max(0, unsaved - saved) + excess;
    int rest = last.limit() - (int) (unsaved - from);
    try {
      if (rest > 0) {
        var source = new ByteArrayInputStream(last.array(), last.limit() - rest, rest);
        old.add(Channels.newChannel(source), rest, bound);
      }
    } catch (IOException e) {
      whyUnsaved = OperationException.of(e).reason();
      lost += rest;
    }
    old.noteDropped(lost, whyUnsaved);
  }

  /** A long message becomes visible page by page, so its end is awaited. */
  static void readToEnd(ReadableByteChannel file, ByteBuffer bytes) throws IOException {
    for (int waits = 0; waits < LINE_WAITS; ) {
      if (file.read(bytes) <= 0) {
        if (bytes.position() == 0 || bytes.get(bytes.position() - 1) == '\n') {
          return;
        }
        LockSupport.parkNanos(LINE_WAIT_NANOS);
        waits++;
      }
    }
  }
}
