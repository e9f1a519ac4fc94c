package org.rale.clusterdb;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A file that refuses writes once another program has removed or changed it (S-21). The kernel
 * reports no error then: writes and syncs of a deleted file succeed.
 *
 * <p>A copy that is written over the file keeps its inode, and often its length, because the file
 * is extended in advance. So samples of the content are compared too: another file has another salt
 * in its first bytes, and an earlier copy of this one lacks the latest writes. The modification
 * time would not do, since it is coarse and each write of this process resets it.
 *
 * <p>The node checks the file before each write, every second while idle, and when it stops. A file
 * that can't be examined in five attempts counts as lost. A stopping node waits another 30 seconds
 * for a slow disk, and then exits with code 1 without the last check. Changes in the middle of the
 * file are found only by the checksums.
 */
final class GuardedFile implements Storage.StorageFile {
  /** Covers the fields of the header, or an end mark. */
  private static final int SAMPLE_BYTES = 48;

  /** A copy may arrive between a check and its write. Then only the write before is missing. */
  private static final int SAMPLED_WRITES = 2;

  private static final ByteBuffer ZEROS = ByteBuffer.allocate(SAMPLE_BYTES).asReadOnlyBuffer();

  /** An error that outlasts these attempts to examine the file counts as its loss. */
  private static final int ATTEMPTS = 5;

  /** Reads the attributes of a path without following a link. */
  @FunctionalInterface
  interface Stat {
    BasicFileAttributes of(Path path) throws IOException;
  }

  private record Sample(long position, ByteBuffer bytes) {
    boolean overlaps(long from, long to) {
      return position < to && from < position + bytes.remaining();
    }
  }

  private final ChannelFile file;
  private final Stat stat;
  private final @Nullable Object inode;
  private final Deque<Sample> latestWrites = new ArrayDeque<>();
  private final ByteBuffer scratch = ByteBuffer.allocateDirect(SAMPLE_BYTES);
  private Sample head;
  private long size;
  private @Nullable String change;

  GuardedFile(ChannelFile file) throws IOException {
    this(
        file,
        new QuietStat(path ->
            Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)));
  }

  GuardedFile(ChannelFile file, Stat stat) throws IOException {
    this.file = file;
    this.stat = stat;
    this.inode = stat.of(file.path()).fileKey();
    this.size = file.size();
    this.head = readHead();
  }

  void renamedTo(Path path) {
    file.renamedTo(path);
  }

  /**
   * Returns a message if the file is not as this process left it, and from then on always the same
   * one. Returns null if it is, or if it was closed before any change was seen.
   */
  @Nullable String outsideChange() {
    String found = change == null && file.isOpen() ? examine() : null;
    if (found != null) {
      change = "file \"" + file.path() + "\" was " + found + " while it was in use";
    }
    return change;
  }

  void requireUnchanged() throws IOException {
    String found = outsideChange();
    if (found != null) {
      throw new IOException(found);
    }
  }

  /**
   * Java hides the error number, so only repetition tells a transient error, such as ENOMEM, from a
   * permanent one, such as ESTALE after another NFS client has deleted the file.
   */
  private @Nullable String examine() {
    for (int attempt = 1; ; attempt++) {
      try {
        return compare();
      } catch (IOException e) {
        if (attempt == ATTEMPTS) {
          return "made unreachable (" + e.getMessage() + ")";
        }
      }
    }
  }

  private @Nullable String compare() throws IOException {
    long length;
    try {
      BasicFileAttributes found = stat.of(file.path());
      if (!Objects.equals(found.fileKey(), inode)) {
        return "replaced";
      }
      length = found.size();
    } catch (NoSuchFileException _) {
      return "deleted or moved";
    } catch (AccessDeniedException _) {
      // Wrong permissions lose no data, and a start would report them.
      length = file.size();
    }
    boolean intact = length == size && holds(head);
    for (Sample sample : latestWrites) {
      intact = intact && holds(sample);
    }
    return intact ? null : "truncated or overwritten";
  }

  private boolean holds(Sample sample) throws IOException {
    file.read(sample.position(), scratch.clear().limit(sample.bytes().remaining()));
    return scratch.flip().equals(sample.bytes());
  }

  private Sample readHead() throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(SAMPLE_BYTES);
    file.read(0, bytes);
    return new Sample(0, bytes.flip());
  }

  @Override
  public void write(long position, ByteBuffer source) throws IOException {
    requireUnchanged();
    long end = position + source.remaining();
    int length = Math.min(SAMPLE_BYTES, source.remaining());
    ByteBuffer tail = ByteBuffer.allocate(length).put(0, source, source.limit() - length, length);
    try {
      file.write(position, source);
      size = Math.max(size, end);
    } catch (ResourceExhaustedException e) { // The write may be partial.
      size = file.size();
      invalidate(position, end);
      throw e;
    }
    invalidate(position, end);
    // An earlier copy also has the zeros that extend the file.
    if (!tail.equals(ZEROS.slice(0, length))) {
      if (latestWrites.size() == SAMPLED_WRITES) {
        latestWrites.remove();
      }
      latestWrites.add(new Sample(end - length, tail));
    }
  }

  @Override
  public void truncate(long newSize) throws IOException {
    requireUnchanged();
    file.truncate(newSize);
    size = Math.min(size, newSize);
    invalidate(newSize, Long.MAX_VALUE);
  }

  private void invalidate(long from, long to) throws IOException {
    latestWrites.removeIf(sample -> sample.overlaps(from, to));
    if (from < SAMPLE_BYTES) {
      head = readHead();
    }
  }

  @Override
  public long size() throws IOException {
    return file.size();
  }

  @Override
  public int read(long position, ByteBuffer target) throws IOException {
    return file.read(position, target);
  }

  @Override
  public void sync() throws IOException {
    file.sync();
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
