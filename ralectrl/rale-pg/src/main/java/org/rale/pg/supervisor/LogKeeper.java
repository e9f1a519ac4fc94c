package org.rale.pg.supervisor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Supplier;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;

/**
 * Keeps two weeks of PostgreSQL's log, within its {@link LogBound}. One thread at a time may use
 * it.
 */
final class LogKeeper {
  private static final Duration DAY = Duration.ofDays(1);
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final Host host;
  private final ServerLog log;
  private final Path file;
  private final OldLogs old;
  private final InstantSource clock;
  private final Supplier<LogBound> bounds;
  private final Instant began;
  private LogBound bound = LogBound.of(0, /* inMemory= */ false);
  private Instant reviewed = Instant.EPOCH;
  private Instant failed = Instant.EPOCH;
  private Instant warned = Instant.EPOCH;

  LogKeeper(Host host, ServerLog log) {
    this(host, log, InstantSource.system(), () -> LogBound.measure(log.file()));
  }

  LogKeeper(Host host, ServerLog log, InstantSource clock, Supplier<LogBound> bounds) {
    this.host = host;
    this.log = log;
    this.file = log.file();
    this.old = new OldLogs(file, clock);
    this.clock = clock;
    this.bounds = bounds;
    this.began = clock.instant();
  }

  /**
   * Does what is due. That may take seconds, and is cheap if nothing is. It fails at most once a
   * minute, and warns as rarely.
   */
  void run() throws IOException {
    boolean mayFail = hasPassed(MINUTE, failed);
    try {
      if (file.toFile().length() > (mayFail ? bound.forCurrent() : bound.bytes())
          || hasPassed(MINUTE, reviewed)) {
        reviewed = clock.instant();
        review();
      }
    } catch (IOException e) {
      if (mayFail) {
        failed = clock.instant();
        throw e;
      }
    } finally {
      if (hasPassed(MINUTE, warned)) {
        for (String loss : old.takeLosses()) {
          host.log().warn(loss + "; " + bound.text(Disk.parent(file)));
          warned = clock.instant();
        }
      }
    }
  }

  /** A clock that is set back must not postpone anything for long. */
  private boolean hasPassed(Duration period, Instant since) {
    return Duration.between(since, clock.instant()).abs().compareTo(period) >= 0;
  }

  private void review() throws IOException {
    bound = bounds.get();
    try {
      old.prune(bound);
      old.takeOver(Disk.withSuffix(file, ".old"), bound);
    } finally {
      // Whatever is wrong with the old files, the current one must not fill the disk.
      long size = file.toFile().length();
      if (size > bound.forCurrent()
          || (size >= LogRotation.LEAST_BYTES && hasPassed(DAY, lastRotation()))) {
        new LogRotation(host, log, old, bound).run();
      }
    }
  }

  private Instant lastRotation() throws IOException {
    List<OldLogs.Part> parts = old.list();
    if (!parts.isEmpty()) {
      return parts.getLast().end();
    }
    // Java gives the time of modification if the file system does not know that of creation.
    Instant made = Files.readAttributes(file, BasicFileAttributes.class).creationTime().toInstant();
    return made.isBefore(began) ? made : began;
  }
}
