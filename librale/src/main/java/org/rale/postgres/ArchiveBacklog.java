package org.rale.postgres;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The WAL that is not known to be in the archive: the value of {@link Key#ARCHIVE_BACKLOG}.
 * Positions are in bytes, and lie on segment boundaries.
 *
 * @param timeline that of the primary that wrote it. The positions refer to its history
 * @param begin the start of the first segment of that timeline
 * @param keepFrom the standbys need not retain WAL before this, because the archive refuses it
 * @param lacking its last range is open
 */
public record ArchiveBacklog(long timeline, long begin, long keepFrom, LsnRanges lacking) {
  private static final long BEYOND_ALL_WAL = 1L << 59;

  /** Returns the stored backlog; null if it is absent, malformed or of another version. */
  public static @Nullable ArchiveBacklog of(ClusterState cluster) {
    Map<String, String> fields = Text.fields(cluster.get(Key.ARCHIVE_BACKLOG).value());
    if (!"1".equals(fields.get("version"))) {
      return null;
    }
    long timeline = Text.number(fields.getOrDefault("tl", ""));
    long begin = Text.number(fields.getOrDefault("begin", ""));
    long keepFrom = Text.number(fields.getOrDefault("keep", ""));
    LsnRanges lacking = LsnRanges.parse(fields.getOrDefault("lacks", ""));
    return timeline <= 0
            || begin < 0
            || keepFrom < 0
            || lacking == null
            || !lacking.contains(LsnRanges.OPEN - 1)
        ? null
        : new ArchiveBacklog(timeline, begin, keepFrom, lacking);
  }

  public String encode() {
    return "version=1 tl="
        + timeline
        + " begin="
        + begin
        + " keep="
        + keepFrom
        + " lacks="
        + lacking.encode();
  }

  /** Returns this backlog for a time in which nothing is archived, so that no WAL accumulates. */
  public ArchiveBacklog withoutRetention() {
    return new ArchiveBacklog(timeline, begin, BEYOND_ALL_WAL, lacking);
  }

  /** Returns the WAL that every server should retain if it has it. */
  public LsnRanges retained() {
    return lacking.minus(0, keepFrom);
  }

  /**
   * Returns sentences for someone who is about to give up the last primary's commits; none unless
   * that archived its WAL. The repository is not asked, because it may be out of reach.
   */
  public static List<String> adviceBeforeLoss(ClusterState state) {
    long timeline = state.position().timeline();
    if (state.get(Key.LAST_BACKUP).number() <= 0) {
      return state.has(Key.ARCHIVE_BACKLOG)
          ? List.of(
              "The WAL archive may have later commits. To get them, restore a backup instead: see \"Restore by hand\" in OPERATIONS.md.")
          : List.of();
    }
    String forget =
        state.missing().stream()
            .map(server -> "rale-pg forget --node " + server + ", then ")
            .collect(Collectors.joining());
    return List.of(
        "The archive may have later commits; rale-pg backup list shows how far it reaches.",
        "To get them, keep applications away, and after the failover run %srale-pg restore --to latest --timeline %s."
            .formatted(
                forget, timeline > 0 && !state.isRestored() ? Long.toString(timeline) : "NUMBER"));
  }
}
