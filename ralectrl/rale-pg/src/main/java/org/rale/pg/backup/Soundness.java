package org.rale.pg.backup;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.agentkeys.Age;
import org.rale.agentkeys.Text;

/** What the {@link BackupNotes} say about the files of the backups (B-03). It is pure. */
public record Soundness(Catalog catalog) {
  /** When a full backup was last read against its checksums, in epoch seconds. */
  static final String READ = "rale-pg-read";

  /** The label of the latest backup when the damage was found, a blank, and what was found. */
  static final String DAMAGE = "rale-pg-damage";

  /** The policy's number of full backups when this one was taken, or {@link #NO_EXPIRY}. */
  static final String KEEP = "rale-pg-keep";

  static final String NO_EXPIRY = "none";

  /** The {@link BackupLoss} for which this backup has made up unasked. */
  static final String REPLACES = "rale-pg-replaces";

  /**
   * The most backups that await a reading, which bounds the repository if none succeeds. Earlier
   * backups count although unread.
   */
  private static final int MAX_AWAITED = 3;

  private static final int MAX_REASON_CHARS = 200;

  /** After so many replacements in a row that were damaged too, another is unlikely to help. */
  private static final int FUTILE_REPLACEMENTS = 2;

  private static final Duration AFTER_FUTILE = Duration.ofDays(7);

  /** Returns the label of the full backup on which a backup depends, or its own. */
  static String fullOf(String label) {
    return label.split("_", 2)[0];
  }

  /** Returns when all files of a backup were last found to match their checksums. */
  public Optional<Instant> read(String label) {
    String seconds = catalog.annotation(label, READ);
    return seconds.matches("\\d{1,11}")
        ? Optional.of(Instant.ofEpochSecond(Text.number(seconds)))
        : Optional.empty();
  }

  /** Returns what is wrong with the files of a backup, or with those of its full backup. */
  public Optional<String> damage(String label) {
    String ofFull = catalog.annotation(fullOf(label), DAMAGE);
    String note = ofFull.isEmpty() ? catalog.annotation(label, DAMAGE) : ofFull;
    String reason = note.substring(note.indexOf(' ') + 1).replaceAll("[^ -~]", "?");
    return note.isEmpty()
        ? Optional.empty()
        : Optional.of(reason.substring(0, Math.min(reason.length(), MAX_REASON_CHARS)));
  }

  boolean isBroken(String label) {
    return damage(label).isPresent();
  }

  Set<String> broken() {
    return catalog.ends().keySet().stream().filter(this::isBroken).collect(Collectors.toSet());
  }

  /** Returns the note by which {@link #damage} reports this reason. */
  Map<String, String> noteOfDamage(String reason) {
    return Map.of(DAMAGE, catalog.ends().lastKey() + " " + reason);
  }

  /** Returns the labels of the full backups, the latest first. */
  Stream<String> fulls() {
    return catalog.ends().descendingKeySet().stream().filter(label -> label.endsWith("F"));
  }

  /** Returns the backup on which pgBackRest would build a differential one. */
  Optional<String> base() {
    Set<String> current =
        catalog.currentFullBackups().map(Catalog.Backup::label).collect(Collectors.toSet());
    return fulls().findFirst().filter(current::contains);
  }

  /** Damage to a differential backup counts, because it may lie in the files of its full one. */
  boolean hasBrokenBase() {
    return base()
        .filter(full -> broken().stream().anyMatch(each -> each.startsWith(full)))
        .isPresent();
  }

  /**
   * Returns the backups that do not count while one is {@link #awaited}. An unread backup of
   * another origin is among them, because its notes may have stayed behind on a former primary.
   */
  Set<String> unproven() {
    List<String> unread =
        awaited().isEmpty()
            ? List.of()
            : fulls().limit(MAX_AWAITED).filter(label -> read(label).isEmpty()).toList();
    return catalog.ends().keySet().stream()
        .filter(label -> unread.contains(fullOf(label)))
        .collect(Collectors.toSet());
  }

  /** Returns the full backups that have not been read since a dependent one proved damaged. */
  Set<String> suspects() {
    return broken().stream()
        .map(Soundness::fullOf)
        .filter(full -> read(full).isEmpty() && !isBroken(full))
        .collect(Collectors.toSet());
  }

  /**
   * Returns the full backups that are yet to be read, the latest first. One of another origin, such
   * as release 0.9, is among them only after the agent has built on it.
   */
  List<String> awaited() {
    return fulls()
        .limit(MAX_AWAITED)
        .filter(label -> read(label).isEmpty() && !isBroken(label))
        .filter(label ->
            catalog.ends().keySet().stream()
                .anyMatch(each -> fullOf(each).equals(label) && isOwn(each)))
        .toList();
  }

  /** Returns whether a backup was taken with the promise that it would be read. */
  boolean isOwn(String label) {
    return !catalog.annotation(label, KEEP).isEmpty();
  }

  /** Returns the latest full backup that was read, and has shown no damage since. */
  Optional<String> lastRead() {
    return fulls()
        .filter(label -> read(label).isPresent() && !isBroken(label) && !catalog.isDamaged(label))
        .findFirst();
  }

  /**
   * Returns the latest broken backup that an administrator may not have heard of: no usable backup
   * has followed the finding, except for the agent's own replacement.
   */
  Optional<String> news() {
    String settled =
        catalog.ends().descendingKeySet().stream()
            .filter(label -> !isBroken(label) && !isReplacement(label))
            .findFirst()
            .orElse("");
    return catalog.ends().descendingKeySet().stream()
        .filter(label -> !catalog.annotation(label, DAMAGE).isEmpty())
        .filter(label -> catalog.annotation(label, DAMAGE).split(" ", 2)[0].compareTo(settled) >= 0)
        .findFirst();
  }

  /** Returns whether a full backup is due at once. A damaged replacement waits for the schedule. */
  boolean needsReplacement() {
    return hasBrokenBase() && brokenReplacements() == 0;
  }

  /** Returns whether the agent takes no backup by itself, because each would be a full one. */
  boolean holdsBack(Instant now) {
    return brokenReplacements() >= FUTILE_REPLACEMENTS
        && base()
            .map(catalog.ends()::get)
            .filter(ended -> Age.of(ended, now).isWithin(AFTER_FUTILE))
            .isPresent();
  }

  private long brokenReplacements() {
    return fulls().takeWhile(label -> isBroken(label) && isReplacement(label)).count();
  }

  private boolean isReplacement(String label) {
    return !catalog.annotation(label, REPLACES).isEmpty();
  }
}
