package org.rale.agentkeys;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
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
   * Returns advice for someone who is about to give up the last primary's commits; none unless that
   * archived its WAL. The repository is not asked, because it may be out of reach.
   */
  public static List<Cause.Step> adviceBeforeLoss(ClusterState state) {
    if (state.get(Key.LAST_BACKUP).number() <= 0) {
      return state.has(Key.ARCHIVE_BACKLOG)
          ? List.of(
              Cause.Step.of(
                  "The WAL archive may have later commits. If it has, restore a backup instead: see"
                      + " \"Restore by hand\" in repair/RESTORE.md."))
          : List.of();
    }
    long timeline = state.isRestored() ? 0 : state.position().timeline();
    List<String> commands = new ArrayList<>();
    state.missing().forEach(server -> commands.add("rale-pg forget --node " + server));
    commands.add(
        "rale-pg restore --to latest --timeline "
            + (timeline > 0 ? Long.toString(timeline) : "NUMBER"));
    return List.of(
        Cause.Step.of(
            "The archive may have later commits. To see how far it reaches:",
            "rale-pg backup list"),
        new Cause.Step(
            "Only if that is beyond the last commit of the new primary, keep applications away, and"
                + " run after the failover:",
            commands));
  }
}
