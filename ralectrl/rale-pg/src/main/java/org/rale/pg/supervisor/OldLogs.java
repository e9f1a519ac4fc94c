package org.rale.pg.supervisor;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Phrases;
import org.rale.pg.host.Disk;
import org.rale.pg.host.OperationException;

/**
 * The compressed parts of a log, named LOG.YYYYMMDD-HHMMSS.MMM.gz after a time in UTC. Each is
 * complete at every moment, and its time of modification is no earlier than its last line.
 */
final class OldLogs {
  private static final Duration KEPT = Duration.ofDays(14);
  private static final DateTimeFormatter STAMP =
      DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss.SSS", Locale.ROOT).withZone(ZoneOffset.UTC);

  /**
   * A smaller part is extended, since a flood compresses so well that it would leave countless
   * files.
   */
  private static final long SMALL_BYTES = 1 << 20;

  private static final int BURST_BYTES = 256 << 10;
  private static final long REST_NANOS = 1_000_000;

  private final Path log;
  private final Path unfinished;
  private final Pattern names;
  private final InstantSource clock;
  private @Nullable Instant deletedUpTo;
  private long dropped;
  private String whyDropped = "";

  record Part(Path file, long bytes, Instant end) {}

  OldLogs(Path log, InstantSource clock) {
    this.clock = clock;
    this.log = log;
    this.unfinished = Disk.withSuffix(log, ".gz.new");
    this.names = Pattern.compile(Pattern.quote(Disk.name(log)) + "\\.\\d{8}-\\d{6}\\.\\d{3}\\.gz");
  }

  /** Returns them, the oldest first. */
  List<Part> list() throws IOException {
    List<Part> parts = new ArrayList<>();
    for (Path file : Disk.list(Disk.parent(log))) {
      if (names.matcher(Disk.name(file)).matches()) {
        BasicFileAttributes about =
            Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
        parts.add(new Part(file, about.size(), about.lastModifiedTime().toInstant()));
      }
    }
    parts.sort(Comparator.comparing(Part::end));
    return parts;
  }

  /** Deletes the parts that are two weeks old, and then the oldest ones until the rest fit. */
  void prune(LogBound bound) throws IOException {
    // A crash may have left it.
    Disk.deleteEntry(unfinished);
    List<Part> parts = list();
    long bytes = parts.stream().mapToLong(Part::bytes).sum();
    for (Part part : parts) {
      boolean expired = part.end().isBefore(clock.instant().minus(KEPT));
      if (expired || bytes > bound.forOld()) {
        Disk.deleteEntry(part.file());
        bytes -= part.bytes();
        deletedUpTo = expired ? deletedUpTo : part.end();
      }
    }
  }

  /** Records that so many bytes of the log were removed without being saved. */
  void noteDropped(long bytes, String reason) {
    if (bytes > 0) {
      dropped += bytes;
      whyDropped = reason;
    }
  }

  /** Describes what has been given up early since the last call. */
  List<String> takeLosses() {
    List<String> losses = new ArrayList<>();
    if (deletedUpTo != null) {
      losses.add(
          "deleted PostgreSQL's log up to %s, before it was two weeks old"
              .formatted(deletedUpTo.truncatedTo(ChronoUnit.SECONDS)));
    }
    if (dropped > 0) {
      losses.add(
          "deleted %s of messages from PostgreSQL's log without saving them, because %s"
              .formatted(Phrases.bytes(dropped), whyDropped));
    }
    deletedUpTo = null;
    dropped = 0;
    return losses;
  }

  /** Replaces the uncompressed file of release 0.9 and earlier by a part, if there is one. */
  void takeOver(Path former, LogBound bound) throws IOException {
    if (!Files.isRegularFile(former)) {
      return;
    }
    long bytes = Files.size(former);
    try (FileChannel source = FileChannel.open(former)) {
      write(source, bytes, Files.getLastModifiedTime(former).toInstant(), bound);
      prune(bound);
    } catch (IOException e) {
      if (bytes <= bound.forOld()) {
        throw e;
      }
      noteDropped(bytes, OperationException.of(e).reason());
    }
    Disk.deleteEntry(former);
  }

  /** Adds so many bytes, or all that the source has, atomically and durably. */
  void add(ReadableByteChannel source, long bytes, LogBound bound) throws IOException {
    write(source, bytes, clock.instant(), bound);
    prune(bound);
  }

  private void write(ReadableByteChannel source, long bytes, Instant end, LogBound bound)
      throws IOException {
    List<Part> parts = list();
    Path target = named(end);
    for (Instant later = end; Disk.exists(target); target = named(later)) {
      later = later.plusMillis(1);
    }
    try (OutputStream out = create()) {
      if (!parts.isEmpty() && mayExtend(parts.getLast(), end, bound)) {
        // A file of gzip may have any number of members.
        target = parts.getLast().file();
        Files.copy(target, out);
      }
      compress(source, bytes, out);
      Files.setLastModifiedTime(unfinished, FileTime.from(end));
      Disk.sync(unfinished);
      Disk.rename(unfinished, target);
    } catch (IOException e) {
      Disk.deleteEntry(unfinished);
      throw Disk.naming(unfinished, e);
    }
  }

  private Path named(Instant time) {
    return Disk.withSuffix(log, "." + STAMP.format(time) + ".gz");
  }

  /** Parts are deleted whole, so each is small beside the bound, and holds less than a day. */
  private static boolean mayExtend(Part last, Instant end, LogBound bound) {
    return last.bytes() < Math.min(SMALL_BYTES, bound.forOld() / 16)
        && Disk.name(last.file()).contains("." + STAMP.format(end).split("-")[0] + "-")
        && !end.isBefore(last.end());
  }

  /** Statements may contain passwords, so the group may read a part only if it may read the log. */
  private OutputStream create() throws IOException {
    boolean shared =
        Files.exists(log)
            && Files.getPosixFilePermissions(log).contains(PosixFilePermission.GROUP_READ);
    return Disk.create(
        unfinished, PosixFilePermissions.fromString(shared ? "rw-r-----" : "rw-------"));
  }

  private static void compress(ReadableByteChannel source, long bytes, OutputStream out)
      throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(BURST_BYTES);
    try (GZIPOutputStream gzip = new FastGzip(out)) {
      long left = bytes;
      while (left > 0 && source.read(buffer.clear().limit((int) Math.min(left, BURST_BYTES))) > 0) {
        gzip.write(buffer.array(), 0, buffer.position());
        left -= buffer.position();
        // The agent's priority is higher than PostgreSQL's, whose answers must not be late.
        LockSupport.parkNanos(REST_NANOS);
      }
    }
  }

  private static final class FastGzip extends GZIPOutputStream {
    FastGzip(OutputStream out) throws IOException {
      super(out, 16 << 10);
      def.setLevel(Deflater.BEST_SPEED);
    }
  }
}
