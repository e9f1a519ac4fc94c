package org.rale.pg.host;

import java.io.File;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What the names in a directory say. It is read again only when it has changed. This class is not
 * thread-safe.
 */
final class Listing<T> {
  /** Reading more names than this would delay a poll. */
  static final int LARGE = 1000;

  /** A change this soon after the last one may leave the modification time as it is. */
  private static final long RESOLUTION_MS = 1100;

  /** The pause between two readings in the background grows with their cost. */
  private static final int NAMES_PER_MS = 10;

  private static final long LONGEST_PAUSE_MS = 3000;

  /**
   * @param modified the directory's time of modification; -1 if that proves nothing
   */
  private record Reading<T>(T summary, int names, boolean readable, long modified) {}

  private final File directory;
  private final Function<List<String>, T> summarizer;
  private final Executor background;
  private Reading<T> last;
  private @Nullable CompletableFuture<Reading<T>> next;
  private long nextAt;

  /**
   * @param summarizer gets the sorted names, on any thread
   */
  Listing(Path directory, Function<List<String>, T> summarizer, Executor background) {
    this.directory = directory.toFile();
    this.summarizer = summarizer;
    this.background = background;
    this.last = new Reading<>(summarizer.apply(List.of()), 0, false, -1);
  }

  /** Returns false if the last reading found no names because of an error. */
  boolean wasReadable() {
    return last.readable();
  }

  boolean isLarge() {
    return last.names() > LARGE;
  }

  T current() {
    next = null;
    if (directory.lastModified() != last.modified()) {
      last = read();
    }
    return last.summary();
  }

  /**
   * Like {@link #current}, but a large directory is read in the background, up to seconds earlier.
   */
  T recent() {
    if (!isLarge()) {
      return current();
    }
    if (next == null && directory.lastModified() != last.modified() && Uptime.now() >= nextAt) {
      nextAt = Uptime.now() + Math.min(LONGEST_PAUSE_MS, last.names() / NAMES_PER_MS);
      next = CompletableFuture.supplyAsync(this::read, background);
    }
    if (next != null && next.isDone()) {
      last = next.join();
      next = null;
    }
    return last.summary();
  }

  private Reading<T> read() {
    long modified = directory.lastModified();
    boolean settled = Math.abs(System.currentTimeMillis() - modified) > RESOLUTION_MS;
    String[] listed = directory.list();
    String[] names = Objects.requireNonNullElse(listed, new String[0]);
    Arrays.sort(names);
    return new Reading<>(
        summarizer.apply(Arrays.asList(names)),
        names.length,
        listed != null,
        settled && listed != null ? modified : -1);
  }
}
