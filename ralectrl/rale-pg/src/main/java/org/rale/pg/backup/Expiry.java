package org.rale.pg.backup;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The steps by which backups expire (B-03). pgBackRest's retention deletes only from the oldest
 * backup on, so a backup between two that stay is deleted by its label. It is pure.
 *
 * @param singly the backups that are deleted by their labels, the oldest first
 * @param retention is applied afterwards
 * @param deleted all that the two steps delete, the oldest first
 */
record Expiry(List<String> singly, Retention retention, List<String> deleted) {
  /** Something may yet be salvaged from a damaged backup. */
  static final int BROKEN_KEPT = 3;

  /** The bound on the WAL that is kept if backups are taken, but none can be read. */
  private static final Duration WAL_OF_LAST_READ = Duration.ofDays(35);

  /**
   * Returns the expiry in which no damaged backup counts.
   *
   * @param broken see {@link Soundness#broken}
   * @param brokenKept how many damaged full backups stay among later sound ones, in addition to
   *     those that the retention would keep if they counted
   */
  static Expiry of(
      Retention retention, BackupSeries series, Set<String> broken, int brokenKept, Instant now) {
    List<String> kept = series.all(".*F").filter(broken::contains).limit(brokenKept).toList();
    List<String> surplus =
        retention.allowingFor(series, now).expired(series, now).stream()
            .filter(label -> broken.contains(label) && !kept.contains(Soundness.fullOf(label)))
            .toList();
    BackupSeries rest = series.without(surplus).notCounting(broken);
    Retention raised = retention.allowingFor(rest, now);
    return new Expiry(
        surplus,
        raised,
        Stream.concat(surplus.stream(), raised.expired(rest, now).stream()).sorted().toList());
  }

  /**
   * Returns the expiry that follows a backup or a reading.
   *
   * @param reading whether new full backups are read. If so, they count only afterwards, and the
   *     last one that was read stays
   * @param sound the last backup without corrupt pages, if the latest has some. It stays too
   */
  static Expiry afterBackup(
      Retention retention,
      BackupSeries series,
      Soundness soundness,
      boolean reading,
      Optional<String> sound,
      Instant now) {
    BackupSeries counted =
        series
            .notCounting(reading ? soundness.unproven() : Set.of())
            .notCounting(soundness.suspects());
    Expiry plain = of(retention, counted, soundness.broken(), BROKEN_KEPT, now);
    Expiry expiry = sound.map(plain::sparing).orElse(plain);
    return reading ? expiry.sparingRead(soundness, sound.isPresent(), now) : expiry;
  }

  /** Returns the expiry that leaves a backup alone, with all later WAL. */
  private Expiry sparing(String spared) {
    List<String> rest =
        deleted.stream().filter(label -> !Retention.mayNeed(spared, label)).toList();
    // This retention only removes the files that an interrupted expiry has left.
    return new Expiry(rest, Retention.EVERYTHING, rest);
  }

  /**
   * Returns the expiry that leaves the last backup alone that was read sound.
   *
   * @param keepsAllWal whether another backup is spared with its WAL
   */
  private Expiry sparingRead(Soundness soundness, boolean keepsAllWal, Instant now) {
    Optional<String> spared = soundness.lastRead().filter(deleted::contains);
    if (spared.isEmpty()) {
      return this;
    }
    Expiry rest = sparing(spared.get());
    Instant ended = soundness.catalog().ends().getOrDefault(spared.get(), now);
    if (keepsAllWal || ended.plus(WAL_OF_LAST_READ).isAfter(now)) {
      return rest;
    }
    long later = soundness.fulls().filter(label -> !deleted.contains(label)).count();
    return new Expiry(rest.singly, Retention.withWalOf(later), rest.deleted);
  }
}
