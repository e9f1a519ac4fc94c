package org.rale.pg.rules.lock;

import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Text;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.Wal;

/** Decides whether the local data may become the primary's, and in which way (P-04, P-06). */
public final class Eligibility {
  private static final long WAL_PAGE = 8192;

  /** Where pg_wal ended when the server was last found crashed, to within a page. */
  private Position crashedAt = Position.ZERO;

  /** A shutdown that this agent has recorded in {@link Key#RESUMED}, without writing after it. */
  private Position unusedShutdown = Position.ZERO;

  /** The timelines that these data took without a reservation while they were still free. */
  private final Set<Long> registeredTimelines = new HashSet<>();

  private long unmanagedSince;

  public void observe(Observation seen) {
    if (seen.server() instanceof Server.Stopped stopped
        && stopped.ending() == Server.Ending.CRASHED) {
      crashedAt = seen.position();
    }
    long timeline = seen.position().timeline();
    if (timeline == 0) {
      // The data may be unreadable for a moment, and return as they were.
      return;
    }
    // A running server may be replaying an earlier timeline, but a stopped one has older data.
    boolean replaced = seen.server() instanceof Server.Stopped && timeline < unmanagedSince;
    if (seen.data().role() != Data.Role.UNMANAGED) {
      unmanagedSince = 0;
    } else if (unmanagedSince == 0 || replaced) {
      unmanagedSince = timeline;
    }
  }

  /** Returns the timeline on which the data were first found unmanaged; 0 while they are not. */
  public long unmanagedSince() {
    return unmanagedSince;
  }

  public void timelineRegistered(long timeline) {
    registeredTimelines.add(timeline);
  }

  /** Notes that the agent is about to record the present shutdown in {@link Key#RESUMED}. */
  public void claimShutdown(Observation seen) {
    unusedShutdown = seen.position();
  }

  /** Returns whether the store has this agent's claim to continue from the present shutdown. */
  public boolean hasClaimedShutdown(Observation seen) {
    return seen.position().equals(unusedShutdown)
        && unusedShutdown.equals(seen.cluster().position(Key.RESUMED));
  }

  /** Notes that the server accepts writes, which uses up the claim. */
  public void dropClaim() {
    unusedShutdown = Position.ZERO;
  }

  /** Describes {@link Observation#isOtherSystem}. */
  public static String otherSystem(Observation seen) {
    return "the data directory is that of another database system ("
        + seen.data().system()
        + ", not "
        + seen.cluster().system()
        + ")";
  }

  /** Returns whether an administrator has overruled the record of what the last primary had. */
  public static boolean isForced(ClusterState cluster) {
    return !cluster.has(Key.POSITION)
        || (cluster.isAbandoned(cluster.position().timeline()) && cluster.reporter() == null);
  }

  /** Returns why the server may not be promoted with the WAL that it has; empty if it may. */
  public Optional<Problem> obstacle(Observation seen) {
    return ResetBar.obstacle(seen).or(() -> walObstacle(seen));
  }

  private Optional<Problem> walObstacle(Observation seen) {
    ClusterState cluster = seen.cluster();
    if (!cluster.syncAllows(seen.node())) {
      // Commits did not wait for this server, so it may lack some even if it shows no lag.
      String standby = String.join(", ", cluster.quorum().standbys());
      return ineligible(
          seen,
          ProblemCode.NOT_SYNCHRONOUS,
          "this server may not be promoted: all acknowledged WAL is known to be only on "
              + cluster.syncPrimary()
              + (standby.isEmpty() ? "" : " and " + standby));
    }
    Position last = cluster.position();
    if (last.timeline() == 0) {
      return Optional.empty();
    }
    Wal wal = seen.data().wal();
    if (wal.endOn(last.timeline()) == 0 || isLookalike(seen, last.timeline())) {
      return ineligible(
          seen,
          ProblemCode.MISSING_WAL,
          "this server is too far behind to be promoted: it is on timeline "
              + wal.end().timeline()
              + ", and lacks the WAL of the last primary on timeline "
              + last.timeline());
    }
    long doubtful = unregisteredTimeline(wal);
    if (doubtful != 0 && isLookalike(seen, wal.end().timeline())) {
      return ineligible(
          seen,
          ProblemCode.PROMOTED_MANUALLY,
          "this server may not be promoted: it was promoted by hand to timeline "
              + doubtful
              + ", and another server may have WAL under that number");
    }
    KnownServer reporter = cluster.reporter();
    if (cluster.has(Key.SYNC)) {
      // The record names a server, but its disk may have been restored from a snapshot since.
      long missing = reporter == null ? 0 : missing(wal, reporter.acknowledged());
      return missing <= 0
          ? Optional.empty()
          : ineligible(
              seen,
              ProblemCode.MISSING_WAL,
              "this server may not be promoted: it lacks "
                  + Text.size(missing)
                  + " of acknowledged WAL");
    }
    // The reported position may lie in a record that the primary never completed.
    boolean own = reporter != null && reporter.name().equals(seen.node()) && !wasRestored(last);
    long missing = missing(wal, reporter != null && own ? reporter.acknowledged() : last);
    return missing <= seen.policy().maximumLag()
        ? Optional.empty()
        : ineligible(
            seen,
            ProblemCode.MISSING_WAL,
            "this server is too far behind to be promoted: it lacks "
                + Text.size(missing)
                + " of the last primary's WAL, more than maximum_lag");
  }

  /**
   * Returns the first timeline that may have been taken by hand after another server had its
   * number; 0 if there is none. A second promotion by hand, to a free number, must not hide it.
   */
  private long unregisteredTimeline(Wal wal) {
    for (Position fork : wal.forks()) {
      boolean unmanaged = unmanagedSince != 0 && fork.timeline() >= unmanagedSince;
      if (unmanaged && !registeredTimelines.contains(fork.timeline())) {
        return fork.timeline();
      }
    }
    return registeredTimelines.contains(wal.end().timeline()) ? 0 : wal.end().timeline();
  }

  private static Optional<Problem> ineligible(Observation seen, ProblemCode code, String message) {
    return Optional.of(
        Problem.of(
            code,
            message,
            "start a server that has this WAL, or accept the loss with rale-pg failover --to "
                + seen.node()));
  }

  private static long missing(Wal wal, Position wanted) {
    return wanted.lsn() - wal.endOn(wanted.timeline());
  }

  /** Returns whether the data may have given this number to a timeline of their own. */
  private static boolean isLookalike(Observation seen, long timeline) {
    return seen.data().role() == Data.Role.UNMANAGED
        && seen.position().timeline() == timeline
        && !seen.cluster().lastHolder().equals(seen.node())
        && !seen.cluster().handoverTarget().equals(seen.node());
  }

  /** Returns whether pg_wal lacked what this server had written, before recovery dropped any. */
  private boolean wasRestored(Position written) {
    return crashedAt.timeline() == written.timeline() && written.lsn() - crashedAt.lsn() > WAL_PAGE;
  }

  /** Returns the position by which candidates are ranked. A promotion by hand gains nothing. */
  public static Position comparablePosition(Observation seen) {
    long timeline = seen.cluster().position().timeline();
    boolean stray =
        seen.data().role() == Data.Role.UNMANAGED
            && timeline != 0
            && seen.position().timeline() > timeline;
    return stray && !seen.isOtherSystem()
        ? new Position(timeline, seen.data().wal().endOn(timeline))
        : seen.position();
  }

  /**
   * Returns whether the stopped server may continue its timeline without recovery, which would
   * empty its unlogged tables. That is safe only if no WAL was ever written after its shutdown
   * record.
   *
   * @param uninterrupted whether it has held the lock ever since it served on this timeline
   */
  public boolean mayResume(Observation seen, boolean uninterrupted) {
    if (!(seen.server() instanceof Server.Stopped stopped)
        || stopped.ending() != Server.Ending.CLEAN
        || stopped.recoveryFailed()
        || obstacle(seen).isPresent()) {
      return false;
    }
    ClusterState cluster = seen.cluster();
    Position end = seen.position();
    if (!cluster.has(Key.TIMELINE)) {
      // A new timeline sets the database apart from all earlier copies, so it is preferred.
      return stopped.unlogged() && !cluster.has(Key.POSITION);
    }
    boolean unclaimed = end.isAfter(cluster.position(Key.RESUMED));
    return (uninterrupted || cluster.get(Key.TIMELINE).number() == end.timeline())
        && (hasClaimedShutdown(seen) || (seen.data().role() == Data.Role.PRIMARY && unclaimed))
        && !cluster.position().isAfter(end);
  }
}
