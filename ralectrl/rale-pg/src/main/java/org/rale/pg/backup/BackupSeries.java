package org.rale.pg.backup;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.agentkeys.Age;
import org.rale.agentkeys.TypedOrder.PlanExpiry.After;

/**
 * The backups as the {@link Retention} sees them. It is pure.
 *
 * <p>A way back is a backup by which a restore or an upgrade can be undone: one that the command
 * has taken for that, or the last one of an earlier major version.
 *
 * @param ends see {@link Catalog#ends}
 * @param uncounted the backups that were taken in addition to the regular ones, those that are
 *     {@link GivenUp}, and see {@link #asOf}
 * @param waysBack all ways back
 */
record BackupSeries(
    NavigableMap<String, Instant> ends, Set<String> uncounted, Set<String> waysBack) {
  private static final String PURPOSE = "rale-pg-purpose";

  /** The annotation of a backup that a command takes as its way back. It is stored. */
  static final Map<String, String> WAY_BACK = Map.of(PURPOSE, "way-back");

  /** The annotation of a backup that the agent takes after a gap in the archive. It is stored. */
  static final Map<String, String> AFTER_GAP = Map.of(PURPOSE, "archive-gap");

  /** One is too few, because an upgrade takes that itself, and a restore can make one due. */
  private static final int OUTLASTED_BY = 2;

  /**
   * @param annotated see {@link Repository#canAnnotate}. If not, a full backup is taken for a way
   *     back if none was due, and its timeline has no later backup and has ended
   * @param timeline that of the primary
   */
  static BackupSeries of(Catalog catalog, boolean annotated, long timeline) {
    Set<String> uncounted = new TreeSet<>();
    Set<String> waysBack = new TreeSet<>();
    List<Catalog.Backup> backups = catalog.backups();
    Instant fullDue = Instant.MIN;
    for (int index = 0; index < backups.size(); index++) {
      Catalog.Backup backup = backups.get(index);
      Optional<Catalog.Backup> next = backups.stream().skip(index + 1L).findFirst();
      boolean full = backup.type().equals("full");
      boolean endsTimeline =
          next.map(each -> each.end().timeline()).orElse(timeline) > backup.end().timeline();
      if (has(catalog, backup, AFTER_GAP)) {
        uncounted.add(backup.label());
      } else if (has(catalog, backup, WAY_BACK)
          || (!annotated && full && endsTimeline && backup.began().isBefore(fullDue))) {
        uncounted.add(backup.label());
        waysBack.add(backup.label());
      } else if (full) {
        fullDue = backup.began().plus(BackupSchedule.BETWEEN_FULL);
      }
      if (!next.map(Catalog.Backup::database)
          .or(catalog::current)
          .equals(Optional.of(backup.database()))) {
        waysBack.add(backup.label());
        fullDue = Instant.MIN;
      }
    }
    return new BackupSeries(catalog.ends(), uncounted, waysBack);
  }

  /** Returns whether a backup was taken in addition to the regular ones. */
  static boolean isMarked(Catalog catalog, Catalog.Backup backup) {
    return has(catalog, backup, WAY_BACK) || has(catalog, backup, AFTER_GAP);
  }

  static boolean has(Catalog catalog, Catalog.Backup backup, Map<String, String> purpose) {
    return catalog.annotation(backup.label(), PURPOSE).equals(purpose.get(PURPOSE));
  }

  /** Returns the series as the next expiry will find it, if the backups until then are sound. */
  BackupSeries after(After after, boolean fullDue, Instant now) {
    return switch (after) {
      case NO_BACKUP -> sparingNone();
      case NEXT_BACKUP -> plus(fullDue, now);
      case FULL_BACKUP -> plus(/* full= */ true, now);
      case RESTORE_IN_PLACE -> plusWayBack(/* full= */ true, now).plus(fullDue, now);
      case UPGRADE ->
          new BackupSeries(ends, uncounted, withLast(waysBack)).plus(/* full= */ true, now);
      case UPGRADE_IN_PLACE -> plusWayBack(/* full= */ false, now).plus(/* full= */ true, now);
    };
  }

  /** Returns the series in which these backups do not count either. */
  BackupSeries notCounting(Set<String> labels) {
    Set<String> more = new TreeSet<>(uncounted);
    more.addAll(labels);
    return new BackupSeries(ends, more, waysBack);
  }

  /** Returns the series after these backups have been deleted. */
  BackupSeries without(List<String> labels) {
    NavigableMap<String, Instant> rest = new TreeMap<>(ends);
    labels.forEach(rest::remove);
    return new BackupSeries(rest, uncounted, waysBack);
  }

  /** Returns the series in which no backup counts that is dated in the future. */
  BackupSeries asOf(Instant now) {
    return notCounting(
        ends.entrySet().stream()
            .filter(each -> Age.of(each.getValue(), now).isInFuture())
            .map(Map.Entry::getKey)
            .collect(Collectors.toSet()));
  }

  /** Returns the series for {@code rale-pg backup expire}, which makes no exceptions. */
  BackupSeries sparingNone() {
    return new BackupSeries(ends, uncounted, Set.of());
  }

  /** Returns the ways back that stay however short the retention is. */
  Stream<String> spared() {
    String replacement = counted(".*F").skip(OUTLASTED_BY - 1).findFirst().orElse("");
    return waysBack.stream().filter(label -> label.compareTo(replacement) >= 0);
  }

  /** Returns the labels that match a pattern, the latest first. */
  Stream<String> all(String labels) {
    return ends.descendingKeySet().stream().filter(label -> label.matches(labels));
  }

  /** Like {@link #all}, for the backups that count toward the retention. */
  Stream<String> counted(String labels) {
    return all(labels).filter(label -> !uncounted.contains(label));
  }

  private BackupSeries plus(boolean full, Instant now) {
    NavigableMap<String, Instant> more = new TreeMap<>(ends);
    // This label sorts after all others.
    more.put((ends.isEmpty() ? "" : ends.lastKey()) + (full ? "+F" : "+D"), now);
    return new BackupSeries(more, uncounted, waysBack);
  }

  private BackupSeries plusWayBack(boolean full, Instant now) {
    BackupSeries more = plus(full, now);
    return new BackupSeries(more.ends, more.withLast(uncounted), more.withLast(waysBack));
  }

  private Set<String> withLast(Set<String> labels) {
    return Stream.concat(labels.stream(), all(".*").limit(1)).collect(Collectors.toSet());
  }
}
