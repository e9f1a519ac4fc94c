package org.rale.pg.archive;

import java.io.File;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.rale.agentkeys.Age;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.host.WalDirectory;

/**
 * How far a primary's archiver is behind.
 *
 * @param segments the completed ones that wait for it
 * @param seconds for how long the oldest of them has waited
 */
public record ArchiveLag(int segments, long seconds) {
  /** PostgreSQL's archiver may rest for a minute. */
  private static final long STALLED_SECONDS = 90;

  /** An archiver that makes progress gets this long to work off a bulk load. */
  private static final long BEHIND_SECONDS = 300;

  /** The oldest is the first, except for the few that a new primary has inherited. */
  private static final int MAX_EXAMINED = 200;

  /** The status files have the times, so a restart does not reset the age. */
  public static ArchiveLag of(WalDirectory wal, Instant now) {
    List<String> ready = wal.recentlyReady();
    long oldest =
        ready.stream()
            .mapToLong(name -> waitingSince(wal.status(name + ".ready").toFile(), now))
            .filter(time -> time > 0)
            .limit(MAX_EXAMINED)
            .reduce(now.toEpochMilli(), Math::min);
    return new ArchiveLag(ready.size(), (now.toEpochMilli() - oldest) / 1000);
  }

  /**
   * A file from the future would never age, so its wait begins again. PostgreSQL ignores its time.
   */
  private static long waitingSince(File status, Instant now) {
    long time = status.lastModified();
    return Age.ofEpochMilli(time, now).isInFuture() && status.setLastModified(now.toEpochMilli())
        ? now.toEpochMilli()
        : time;
  }

  /**
   * Returns the warning, if the wait is too long.
   *
   * @param idleSeconds since the archiver started, or last archived a file; negative if the clock
   *     was set back since, in which case only the longer limit applies
   */
  public Optional<Problem> problem(long idleSeconds) {
    boolean stalled = Math.min(seconds, idleSeconds) >= STALLED_SECONDS;
    if (!stalled && seconds < BEHIND_SECONDS) {
      return Optional.empty();
    }
    return Optional.of(
        Problem.of(
            ProblemCode.ARCHIVE_LAGGING,
            "the archiver %s: the oldest of %d waiting WAL segments is %d s old"
                .formatted(stalled ? "makes no progress" : "does not keep up", segments, seconds),
            stalled
                ? "check the archive's storage, and end an archive_command that hangs"
                : "speed up archive_command, or write less"));
  }
}
