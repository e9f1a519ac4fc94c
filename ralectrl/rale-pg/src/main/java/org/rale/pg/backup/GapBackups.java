package org.rale.pg.backup;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.rale.agentkeys.Age;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;

/** Decides about the backup that the agent takes after a gap in the archive (B-04). It is pure. */
final class GapBackups {
  static final String HINT =
      "wait for the backup that the agent takes once archiving works, at most one in six hours, or"
          + " run rale-pg backup take";

  /** An archive that keeps losing WAL must not fill the repository, or load the primary. */
  private static final Duration BETWEEN = Duration.ofHours(6);

  private GapBackups() {}

  /**
   * Returns whether only a new backup can make the present restorable.
   *
   * @param archived see {@link BackupSchedule#faults}
   * @param lostUntil see {@link org.rale.pg.host.InheritedWal#lostUntil}. It must be from before
   *     the repository was read. It also shows a segment of which the archive has a bad copy
   */
  static boolean isNeeded(Lineage lineage, String archived, OptionalLong lostUntil) {
    Optional<Catalog.Backup> latest = lineage.latest(Instant.MAX);
    return lostUntil.isPresent()
        && (lostUntil.getAsLong() > latest.map(Catalog.Backup::begin).orElse(0L)
            || latest.flatMap(each -> BackupSchedule.gap(lineage, each, archived)).isPresent());
  }

  /**
   * Returns the end of such a backup that is too recent for another.
   *
   * @param known the ends of those that the repository may not show, because they have expired or
   *     pgBackRest stores no annotations
   */
  static Optional<Instant> recent(Catalog catalog, Stream<Instant> known, Instant now) {
    Stream<Instant> listed =
        catalog.backups().stream()
            .filter(each -> BackupSeries.has(catalog, each, BackupSeries.AFTER_GAP))
            .map(Catalog.Backup::ended);
    return Stream.concat(listed, known).filter(end -> isRecent(end, now)).max(Instant::compareTo);
  }

  /** Returns the end of the last one according to the store, which may have any number. */
  static Instant recorded(ClusterState cluster) {
    long seconds = cluster.get(Key.GAP_BACKUP).number();
    return Instant.ofEpochSecond(Math.clamp(seconds, 0, Instant.MAX.getEpochSecond()));
  }

  /** A date far in the future holds up nothing. */
  static boolean isRecent(Instant ended, Instant now) {
    return Age.of(ended, now).isWithin(BETWEEN);
  }
}
