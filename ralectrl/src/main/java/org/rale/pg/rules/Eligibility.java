package org.rale.pg.rules;

import java.util.Optional;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Entry;
import org.rale.postgres.Key;
import org.rale.postgres.KnownServer;
import org.rale.postgres.Position;
import org.rale.postgres.Problem;
import org.rale.postgres.ProblemCode;
import org.rale.postgres.Text;

/** Decides whether the local data may become the primary's, and in which way. */
final class Eligibility {
  private static final long WAL_PAGE = 8192;

  private Eligibility() {}

  static boolean isOtherSystem(Context c) {
    Entry system = c.cluster.get(Key.SYSTEM);
    return system.exists()
        && !c.data().system().isEmpty()
        && !system.value().equals(c.data().system());
  }

  /** Describes {@link #isOtherSystem}. */
  static String otherSystem(Context c) {
    return "the data directory is that of another database system ("
        + c.data().system()
        + ", not "
        + c.cluster.system()
        + ")";
  }

  /** Returns whether an administrator has overruled the record of what the last primary had. */
  static boolean isForced(ClusterState cluster) {
    return !cluster.has(Key.POSITION)
        || (cluster.has(Key.ABANDONED)
            && cluster.get(Key.ABANDONED).number() >= cluster.position().timeline()
            && cluster.reporter() == null);
  }

  /** Returns why the server may not be promoted with the WAL that it has; empty if it may. */
  static Optional<Problem> obstacle(Context c) {
    ClusterState cluster = c.cluster;
    if (!cluster.syncAllows(c.node())) {
      String standby = String.join(", ", cluster.quorum().standbys());
      return ineligible(
          c,
          ProblemCode.NOT_SYNCHRONOUS,
          "this server may not be promoted: all acknowledged WAL is known to be only on "
              + cluster.syncPrimary()
              + (standby.isEmpty() ? "" : " and " + standby));
    }
    Position last = cluster.position();
    if (last.timeline() == 0) {
      return Optional.empty();
    }
    Wal wal = c.data().wal();
    if (wal.endOn(last.timeline()) == 0 || isLookalike(c, last.timeline())) {
      return ineligible(
          c,
          ProblemCode.MISSING_WAL,
          "this server is too far behind to be promoted: it is on timeline "
              + wal.end().timeline()
              + ", and lacks the WAL of the last primary on timeline "
              + last.timeline());
    }
    long timeline = wal.end().timeline();
    if (timeline != c.registeredTimeline && isLookalike(c, timeline)) {
      return ineligible(
          c,
          ProblemCode.PROMOTED_MANUALLY,
          "this server may not be promoted: it was promoted by hand to timeline "
              + timeline
              + ", and another server may have WAL under that number");
    }
    KnownServer reporter = cluster.reporter();
    if (cluster.has(Key.SYNC)) {
      // The record names a server, but its disk may have been restored from a snapshot since.
      long missing = reporter == null ? 0 : missing(wal, reporter.acknowledged());
      return missing <= 0
          ? Optional.empty()
          : ineligible(
              c,
              ProblemCode.MISSING_WAL,
              "this server may not be promoted: it lacks "
                  + Text.size(missing)
                  + " of acknowledged WAL");
    }
    // The reported position may lie in a record that the primary never completed.
    boolean own = reporter != null && reporter.name().equals(c.node()) && !wasRestored(c, last);
    long missing = missing(wal, reporter != null && own ? reporter.acknowledged() : last);
    return missing <= c.policy.maximumLag()
        ? Optional.empty()
        : ineligible(
            c,
            ProblemCode.MISSING_WAL,
            "this server is too far behind to be promoted: it lacks "
                + Text.size(missing)
                + " of the last primary's WAL, more than maximum_lag");
  }

  private static Optional<Problem> ineligible(Context c, ProblemCode code, String message) {
    return Optional.of(
        Problem.of(
            code,
            message,
            "start a server that has this WAL, or accept the loss with rale-pg failover --to "
                + c.node()));
  }

  /** Returns whether pg_wal lacked what this server had written, before recovery dropped any. */
  private static boolean wasRestored(Context c, Position written) {
    Position found = c.health.crashedAt();
    return found.timeline() == written.timeline() && written.lsn() - found.lsn() > WAL_PAGE;
  }

  private static long missing(Wal wal, Position wanted) {
    return wanted.lsn() - wal.endOn(wanted.timeline());
  }

  /** Returns whether the data may have given this number to a timeline of their own. */
  private static boolean isLookalike(Context c, long timeline) {
    return c.data().role() == Data.Role.UNMANAGED
        && c.position().timeline() == timeline
        && !c.cluster.lastHolder().equals(c.node())
        && !c.cluster.handoverTarget().equals(c.node());
  }

  /**
   * Returns whether the stopped server may continue its timeline without recovery, which would
   * empty its unlogged tables. That is safe only if no WAL was ever written after its shutdown
   * record.
   *
   * @param unused a shutdown that this agent has recorded in {@link Key#RESUMED}, without writing
   *     anything after it
   * @param uninterrupted whether it has held the lock ever since it served on this timeline
   */
  static boolean mayResume(Context c, Position unused, boolean uninterrupted) {
    if (!(c.server() instanceof Server.Stopped stopped)
        || stopped.ending() != Server.Ending.CLEAN
        || stopped.recoveryFailed()) {
      return false;
    }
    ClusterState cluster = c.cluster;
    Position end = c.position();
    if (!cluster.has(Key.TIMELINE)) {
      // A new timeline sets the database apart from all earlier copies, so it is preferred.
      return stopped.unlogged() && !cluster.has(Key.POSITION);
    }
    Position resumed = cluster.position(Key.RESUMED);
    boolean again = end.equals(unused) && end.equals(resumed);
    return (uninterrupted || cluster.get(Key.TIMELINE).number() == end.timeline())
        && (again || (c.data().role() == Data.Role.PRIMARY && end.isAfter(resumed)))
        && !cluster.position().isAfter(end);
  }
}
