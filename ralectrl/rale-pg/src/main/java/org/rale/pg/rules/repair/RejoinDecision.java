package org.rale.pg.rules.repair;

import java.util.Optional;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Site;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;

/**
 * Whether a server follows its source as it is, is rewound, or is cloned (P-07, P-16). The decision
 * depends only on the arguments of {@link #withoutInspection} or {@link #of}. {@link Repair}
 * carries it out.
 *
 * <p>A clone needs evidence: the server has no data, the WAL that it needs is gone, a rewind is
 * impossible or would discard commits, or its recovery is stuck or keeps failing with the settings
 * of its last successful start. Having been the primary is no evidence, and neither is a failed
 * login, a failed network or a full disk.
 *
 * @param fork where the timeline histories of the two servers part; see {@code Wal.forkFrom}. It is
 *     {@link Position#ZERO} without an inspection
 */
public record RejoinDecision(Verdict verdict, Reason reason, Position fork) {
  static final int MAX_REWINDS = 3;

  /**
   * A clone treats the old data as described here, unless an administrator has consented to
   * overwriting them (P-15).
   */
  enum Verdict {
    FOLLOW,
    REWIND,
    /** The old data directory is removed once the clone streams. */
    CLONE,
    /** The old data directory stays until an administrator removes it. */
    CLONE_AND_KEEP_DATA
  }

  /** What is wrong with the data; {@link RejoinDecision#explain} has the words. */
  enum Reason {
    NONE,
    NO_DATABASE,
    OTHER_DATABASE,
    UNUSABLE_DATA,
    WAL_RESET,
    DIFFERENT_WAL,
    DIFFERENT_HISTORY,
    DIVERGED,
    ACKNOWLEDGED_COMMITS,
    REQUESTED,
    RECOVERY_FAILS,
    WAL_REMOVED,
    RECOVERY_STALLS
  }

  /** Why the server was inspected. */
  public enum Suspicion {
    FORMER_PRIMARY,
    FORCED_FAILOVER,
    STALLED,
    RECOVERY_FAILS,
    REINIT
  }

  /**
   * Returns the clone for data that can't be compared with the source's; empty if none is due.
   *
   * @param requested whether an administrator or a cutover has asked for a clone
   */
  public static Optional<RejoinDecision> withoutInspection(Observation seen, boolean requested) {
    if (seen.server() instanceof Server.Empty) {
      return Optional.of(new RejoinDecision(Verdict.CLONE, Reason.NO_DATABASE, Position.ZERO));
    }
    if (seen.isOtherSystem()) {
      // A wrong data_directory must not cost another cluster its database.
      return requested ? Optional.of(forOtherDatabase()) : Optional.empty();
    }
    if (seen.data().role() == Data.Role.RESET) {
      // No WAL is left that would show which commits only these data have.
      return Optional.of(
          new RejoinDecision(Verdict.CLONE_AND_KEEP_DATA, Reason.WAL_RESET, Position.ZERO));
    }
    // An interrupted rewind leaves a mix of both servers' files, which no recovery can repair.
    return seen.data().role() == Data.Role.HALF_REWOUND
        ? Optional.of(new RejoinDecision(Verdict.CLONE, Reason.UNUSABLE_DATA, Position.ZERO))
        : Optional.empty();
  }

  public static RejoinDecision forOtherDatabase() {
    return new RejoinDecision(Verdict.CLONE_AND_KEEP_DATA, Reason.OTHER_DATABASE, Position.ZERO);
  }

  /**
   * @param rewinds how many rewinds were tried since the server last streamed
   */
  static RejoinDecision of(Evidence evidence, Suspicion suspicion, int rewinds) {
    Position fork = evidence.fork();
    if (evidence.walDiffers()) {
      // Both servers wrote under one timeline number. pg_rewind would undo nothing before the fork,
      // and replay would mix the two databases.
      return new RejoinDecision(Verdict.CLONE_AND_KEEP_DATA, Reason.DIFFERENT_WAL, fork);
    }
    if (suspicion == Suspicion.FORCED_FAILOVER) {
      // Only the WAL before the fork was in doubt. A standby that has passed the fork will stall,
      // and is then inspected again.
      return new RejoinDecision(Verdict.FOLLOW, Reason.NONE, fork);
    }
    if (evidence.wasPromotedByHandTwice()) {
      // The inspection does not see the commits that followed the first promotion, so it may report
      // that there are none. A plain clone would delete them.
      return new RejoinDecision(Verdict.CLONE_AND_KEEP_DATA, Reason.DIFFERENT_HISTORY, fork);
    }
    if (fork.timeline() == 0 || evidence.mayShareTimelineNumber()) {
      // The history files do not show where the servers parted, so pg_rewind can't go back there.
      return evidence.found().commits()
          ? new RejoinDecision(Verdict.CLONE_AND_KEEP_DATA, Reason.DIFFERENT_HISTORY, fork)
          : toClone(evidence, Reason.DIFFERENT_HISTORY);
    }
    if (evidence.hasDiverged()) {
      if (evidence.mayHoldAcknowledgedCommits()) {
        // A rewind would overwrite the only copy of rows that clients believe to be committed.
        return new RejoinDecision(Verdict.CLONE_AND_KEEP_DATA, Reason.ACKNOWLEDGED_COMMITS, fork);
      }
      return suspicion == Suspicion.REINIT || rewinds >= MAX_REWINDS
          ? toClone(evidence, Reason.DIVERGED)
          : new RejoinDecision(Verdict.REWIND, Reason.DIVERGED, fork);
    }
    return switch (suspicion) {
      case FORMER_PRIMARY, FORCED_FAILOVER, STALLED ->
          new RejoinDecision(Verdict.FOLLOW, Reason.NONE, fork);
      case RECOVERY_FAILS -> toClone(evidence, Reason.RECOVERY_FAILS);
      case REINIT -> toClone(evidence, Reason.REQUESTED);
    };
  }

  /** Decides whether a clone keeps data in which no acknowledged commit was found to be at risk. */
  static RejoinDecision toClone(Evidence evidence, Reason reason) {
    // A primary that was forced may have written its own WAL on a shared timeline. Even before the
    // fork, these data can then have the only copy of a commit.
    Verdict verdict = evidence.isAbandoned() ? Verdict.CLONE_AND_KEEP_DATA : Verdict.CLONE;
    return new RejoinDecision(verdict, reason, evidence.fork());
  }

  /** Returns the job for any verdict but {@link Verdict#FOLLOW}. */
  Job.OfRepair job(Address source) {
    boolean diverged = reason == Reason.DIVERGED || reason == Reason.ACKNOWLEDGED_COMMITS;
    boolean opaque =
        reason == Reason.DIFFERENT_WAL
            || reason == Reason.DIFFERENT_HISTORY
            || reason == Reason.WAL_RESET
            || reason == Reason.OTHER_DATABASE;
    return switch (verdict) {
      case FOLLOW -> throw new IllegalStateException("following needs no job");
      case REWIND -> new Job.Rewind(source, fork);
      case CLONE -> new Job.Clone(source, diverged ? fork : null, /* keep= */ false);
      case CLONE_AND_KEEP_DATA ->
          new Job.Clone(
              source, diverged ? fork : null, /* keep= */ true, opaque, Job.Clone.Method.BESIDE);
    };
  }

  /**
   * Returns the reason, for the log.
   *
   * @param method how the administrator allows a clone to be made
   */
  String explain(Job.Clone.Method method) {
    String diverged =
        "this server may have written beyond " + fork + ", where the primary's history forks";
    return switch (reason) {
      case NONE -> "the data need no repair";
      case NO_DATABASE -> "this server has no database yet, so it is cloned";
      case OTHER_DATABASE -> "the cluster has another database than this server";
      case UNUSABLE_DATA -> "the server has no usable data";
      case WAL_RESET ->
          "the WAL of this server was reset by pg_resetwal"
              + (method == Job.Clone.Method.DISCARDING ? "" : ", so its data are kept");
      case DIFFERENT_WAL ->
          "this server and the primary have different WAL on timeline "
              + fork.timeline()
              + ", as after a promotion by hand";
      case DIFFERENT_HISTORY -> "this server's timeline history does not match the primary's";
      case DIVERGED -> diverged;
      case ACKNOWLEDGED_COMMITS ->
          method == Job.Clone.Method.DISCARDING
              ? diverged
              : diverged + ". It may hold acknowledged commits, so its data are kept";
      case REQUESTED -> "a clone was requested";
      case RECOVERY_FAILS -> "recovery keeps failing";
      case WAL_REMOVED -> "the primary has removed WAL that this standby needs";
      case RECOVERY_STALLS -> "recovery makes no progress even after a restart";
    };
  }

  /**
   * All that is known of the local data after an inspection.
   *
   * @param began the observation at the start of the inspection
   * @param seen the observation at its end
   * @param walDiffers whether this or an earlier inspection found different WAL before the fork
   * @param unmanagedSince the timeline on which the data were first found to be {@link
   *     Data.Role#UNMANAGED}; 0 if they are managed
   * @param lastFlushed how far this agent has seen the server write as the primary
   * @param abandonedBySource see {@link Upstream#abandoned}
   */
  record Evidence(
      Observation began,
      Observation seen,
      Job.Result.Inspected found,
      boolean walDiffers,
      long unmanagedSince,
      Position lastFlushed,
      long abandonedBySource) {
    private Position fork() {
      return seen.data().wal().forkFrom(found.primary());
    }

    /** Returns whether a forced failover or a restore has abandoned the fork's timeline. */
    private boolean isAbandoned() {
      long timeline = fork().timeline();
      return seen.cluster().isAbandoned(timeline)
          && (abandonedBySource >= timeline || !hasOnlyFollowedOtherSite());
    }

    /**
     * Returns whether all WAL beyond the fork has come from the other site. What this site has
     * abandoned, such as the higher timeline of a drill, then says nothing about these data.
     */
    private boolean hasOnlyFollowedOtherSite() {
      Site site = seen.cluster().site();
      long timeline = seen.position().timeline();
      return site.state().follows()
          && seen.data().role() == Data.Role.STANDBY
          && fork().timeline() == timeline
          && !site.pairing().ownsTimeline(timeline);
    }

    private boolean wasPromotedByHandTwice() {
      return unmanagedSince != 0
          && unmanagedSince != seen.position().timeline()
          && fork().timeline() == unmanagedSince;
    }

    /** A server that was started or stopped during the inspection may have written since. */
    private boolean provablyEndsAtFork() {
      return found.endsAtFork() && began.endsAsPrimary() && seen.endsAsPrimary();
    }

    /** Returns whether both servers may have been the primary of a timeline with one number. */
    private boolean mayShareTimelineNumber() {
      boolean wroteOnSourceTimeline = seen.endsAsPrimary() && fork().lsn() == Long.MAX_VALUE;
      boolean tookNumberByHand =
          seen.data().role() == Data.Role.UNMANAGED
              && found.primary().endOn(seen.position().timeline()) > 0;
      return !provablyEndsAtFork() && (wroteOnSourceTimeline || tookNumberByHand);
    }

    /** Returns whether the WAL or the files may have changes that the source lacks. */
    private boolean hasDiverged() {
      if (provablyEndsAtFork()) {
        return false;
      }
      Position fork = fork();
      if (seen.endsAsPrimary()) {
        // A crash can leave files that no WAL describes, and replay would give them to new tables.
        // Only a shutdown record before the fork rules that out (P-16).
        return seen.data().crashed() || !fork.isAfter(seen.position());
      }
      // A standby that is still replaying may report a position before the fork, although its WAL
      // has commits beyond the fork.
      boolean exact =
          seen.server() instanceof Server.Standby standby && standby.replay() == Server.Replay.IDLE;
      return (seen.position().isAfter(fork) && !mayOnlyEndInPartialRecord())
          || (found.commits() && !exact && fork.lsn() != Long.MAX_VALUE);
    }

    /**
     * Returns whether the WAL beyond the fork may be only a part of a record, which recovery
     * discards. Taking that for a divergence would cost a clone on an abandoned timeline. A standby
     * that has more stalls again, and its session then shows how far it has replayed.
     */
    private boolean mayOnlyEndInPartialRecord() {
      Position fork = fork();
      boolean mayBeAtFork =
          !(seen.server() instanceof Server.Standby standby) || standby.replayed() <= fork.lsn();
      return isAbandoned()
          && !found.commits()
          && seen.position().timeline() == fork.timeline()
          && mayBeAtFork;
    }

    /** Returns whether clients are known, or likely, to rely on commits beyond the fork. */
    private boolean mayHoldAcknowledgedCommits() {
      if (isAbandoned()) {
        // Nothing made sure that a forced primary has the acknowledged WAL.
        return found.commits() || seen.position().isAfter(fork());
      }
      if (!found.commits()) {
        return false;
      }
      if (seen.data().role() == Data.Role.UNMANAGED) {
        // No agent made these commits wait for a standby, or recorded their position.
        return true;
      }
      for (KnownServer server : seen.cluster().servers()) {
        if (isBeyondFork(server.acknowledged())) {
          return true;
        }
      }
      // In mode off, a commit is acknowledged as soon as it is flushed.
      return seen.policy().mode() == Policy.Mode.OFF && isBeyondFork(lastFlushed);
    }

    /** Positions on the source's side of the fork don't count, or no server would be rewound. */
    private boolean isBeyondFork(Position position) {
      return position.isAfter(fork()) && seen.data().wal().endOn(position.timeline()) > 0;
    }
  }
}
