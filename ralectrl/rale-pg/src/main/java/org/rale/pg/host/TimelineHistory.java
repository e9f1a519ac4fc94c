package org.rale.pg.host;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.agentkeys.Position;

/** The history files of timelines. */
public final class TimelineHistory {
  /**
   * The contents of a file that only keeps a number from being used. A promotion takes the first
   * number without a file, and recovery stops looking at the first gap.
   */
  public static final String KEPT_FREE = "# kept free\n";

  private static final Pattern ENTRY =
      Pattern.compile("(?m)^[ \\t]*(\\d{1,10})[ \\t]+(\\p{XDigit}{1,8}/\\p{XDigit}{1,8})");

  private static final Pattern RESTORE =
      Pattern.compile(
          "(?m)^# rale-pg restore 1: left timeline (\\d{1,10}) at (\\d{1,15})(?: before"
              + " (\\d{1,18}))?");

  private static final Pattern CLUSTER =
      Pattern.compile(
          "(?m)^# rale-pg (?:cluster 1:|restore 1: left timeline \\d{1,10} at) (\\d{1,20})");

  /**
   * The timeline that was in use until a restore. PostgreSQL copies the comment into all later
   * files, so it reaches the archive.
   *
   * @param formerTimeline 0 if the archive had several that could have been in use
   * @param formerEnd the LSN before which all commits of that timeline lie; 0 if unknown
   */
  public record Restore(long formerTimeline, Instant at, long formerEnd) {
    public String comment() {
      return "# rale-pg restore 1: left timeline %s at %s before %s\n"
          .formatted(formerTimeline, at.toEpochMilli(), formerEnd);
    }
  }

  private TimelineHistory() {}

  /** Returns the restore by rale-pg that has begun the timeline of this file, if one has. */
  public static Optional<Restore> restore(String text) {
    return restores(afterLastEntry(text)).stream().reduce((earlier, later) -> later);
  }

  /** Returns the restores by rale-pg that have led to this timeline, the earliest first. */
  public static List<Restore> restores(String text) {
    return RESTORE
        .matcher(text)
        .results()
        .map(found ->
            new Restore(
                Long.parseLong(found.group(1)),
                Instant.ofEpochMilli(Long.parseLong(found.group(2))),
                found.group(3) == null ? 0 : Long.parseLong(found.group(3))))
        .toList();
  }

  /**
   * Identifies the cluster that has written this timeline. A cluster is known by the system
   * identifier of its first database, and keeps that through every restore. A restore that names no
   * cluster, like those of release 0.9, counts as the beginning of a new one.
   */
  public static String cluster(String text, String system) {
    return CLUSTER
        .matcher(text)
        .results()
        .map(found -> found.group(1))
        .reduce(system, (earlier, later) -> later);
  }

  /** Returns the line after {@link Restore#comment}; empty if the cluster is unknown. */
  public static String clusterComment(String cluster) {
    return cluster.matches("\\d{1,20}") ? "# rale-pg cluster 1: " + cluster + "\n" : "";
  }

  /**
   * Returns whether the timeline began at a recovery target. PostgreSQL never translates this file.
   */
  public static boolean beganAtTarget(String text) {
    return !afterLastEntry(text).startsWith("\tno recovery target");
  }

  private static String afterLastEntry(String text) {
    return text.substring(ENTRY.matcher(text).results().mapToInt(MatchResult::end).max().orElse(0));
  }

  public static String fileName(long timeline) {
    return HexFormat.of().withUpperCase().toHexDigits((int) timeline) + ".history";
  }

  /** Returns where each ancestor ended, the oldest first; none if the number was kept free. */
  public static List<Position> parse(String text) {
    List<Position> forks = new ArrayList<>();
    for (Matcher entry = ENTRY.matcher(text); entry.find(); ) {
      forks.add(new Position(Long.parseLong(entry.group(1)), parseLsn(entry.group(2))));
    }
    // A recovery names its target timeline as the parent, even if it stopped before that one began.
    for (int index = forks.size() - 2; index >= 0; index--) {
      Position fork = forks.get(index);
      forks.set(
          index, new Position(fork.timeline(), Math.min(fork.lsn(), forks.get(index + 1).lsn())));
    }
    return List.copyOf(forks);
  }

  public static boolean isKeptFree(String text) {
    return !ENTRY.matcher(text).find();
  }

  /** Derives the file of a lower timeline from the text of a later one. */
  public static String derive(String text, long timeline) {
    for (Matcher entry = ENTRY.matcher(text); entry.find(); ) {
      if (Long.parseLong(entry.group(1)) == timeline) {
        return text.substring(0, entry.start());
      }
    }
    return KEPT_FREE;
  }

  /**
   * Parses an LSN such as {@code 0/3000148}.
   *
   * @throws NumberFormatException if it is malformed
   */
  public static long parseLsn(String text) {
    int slash = text.indexOf('/');
    return (long) Integer.parseUnsignedInt(text.substring(0, Math.max(0, slash)), 16) << 32
        | Integer.toUnsignedLong(Integer.parseUnsignedInt(text.substring(slash + 1), 16));
  }
}
