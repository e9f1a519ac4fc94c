package org.rale.pg.rules;

import org.jspecify.annotations.Nullable;
import org.rale.postgres.Address;
import org.rale.postgres.Key;
import org.rale.postgres.KnownServer;
import org.rale.postgres.Member;
import org.rale.postgres.Position;
import org.rale.postgres.Problem;
import org.rale.postgres.ProblemCode;

/**
 * Finds out why a server can't follow the primary, and rewinds or clones it if the data are the
 * reason. A password or a network that fails costs no data.
 */
final class Repair {
  private static final long INSPECT_AGAIN_MS = 3000;
  private static final long FIRST_RETRY_MS = 5000;
  private static final long LAST_RETRY_MS = 300_000;
  private static final int MAX_REWINDS = 3;

  /** How long a standby may make no progress while the primary would serve it. */
  private static final long UNEXPLAINED_MS = 20_000;

  /** The pause before another clone, if the primary removed WAL while the last one was made. */
  private static final long CLONE_AGAIN_MS = 60_000;

  /** Why the primary is inspected. */
  enum Suspicion {
    FORMER_PRIMARY,
    STALLED,
    RECOVERY_FAILS,
    REINIT
  }

  private final Context c;
  private final Shutdown shutdown;
  private Position lastFlushed = Position.ZERO;

  // These concern one primary on one timeline.
  private @Nullable Address source;
  private long timeline;
  private boolean serves;
  private boolean checkpointed;
  private @Nullable Job plan;
  private boolean cleared;
  private boolean skipsArchive;
  private long reachableSince = Context.LONG_AGO;
  private long notBefore = Context.LONG_AGO;
  private int failures;
  private @Nullable Problem problem;

  // These last until the server streams.
  private int rewinds;
  private boolean restarted;
  private boolean cloned;

  Repair(Context c, Shutdown shutdown) {
    this.c = c;
    this.shutdown = shutdown;
  }

  /** Returns why a job did not succeed; empty if it did. */
  static String problemOf(Job.Result result) {
    if (result instanceof Job.Result.Refused refused) {
      return refused.problem();
    }
    return result instanceof Job.Result.Failed failed ? failed.problem() : "";
  }

  /** Forgets what was found out about the primary. */
  void forget() {
    source = null;
    plan = null;
    cleared = false;
    skipsArchive = false;
    reachableSince = Context.LONG_AGO;
    problem = null;
    retryNow();
  }

  void retryNow() {
    failures = 0;
    notBefore = Context.LONG_AGO;
  }

  void succeeded() {
    forget();
    rewinds = 0;
    restarted = false;
    cloned = false;
  }

  /** Returns whether a former primary was found to have no WAL beyond the primary's history. */
  boolean cleared() {
    return cleared;
  }

  /** Returns whether restore_command may be holding up a standby that can do without it. */
  boolean skipsArchive() {
    return skipsArchive;
  }

  /** Returns false if the data are a fresh clone, so that another one would not help. */
  boolean mayClone() {
    return !cloned;
  }

  /** Carries on with a repair, and returns whether one is under way. */
  boolean step(Member leader, Address address, Position flushed) {
    lastFlushed = flushed;
    serves = leader.acceptsWrites();
    checkpointed = leader.state() == Member.State.PRIMARY;
    if (serves && (!address.equals(source) || leader.timeline() != timeline)) {
      // A server that has lost the lock may not close its connections.
      if (!address.equals(sourceOf(c.job())) || c.job() instanceof Job.Inspect) {
        c.cancel();
      }
      forget();
      source = address;
      timeline = leader.timeline();
    }
    Job next = plan;
    if (c.replacingData() || next == null) {
      return c.replacingData();
    }
    c.hurry();
    if (problem != null) {
      c.tell(problem);
    }
    if (checkpointed && !c.paused() && c.job() == null && c.now >= notBefore) {
      if (c.running()) {
        shutdown.begin();
      } else {
        c.run(next, result -> ended(next, result));
      }
    }
    return true;
  }

  private static @Nullable Address sourceOf(@Nullable Job job) {
    if (job instanceof Job.Rewind rewind) {
      return rewind.source();
    }
    return job instanceof Job.Clone clone ? clone.source() : null;
  }

  /** Plans a clone of data that need no inspection. */
  void replace(boolean keep) {
    Address from = source;
    c.hurry();
    if (problem != null) {
      c.tell(problem);
    }
    if (from != null && serves && c.now >= notBefore) {
      plan = new Job.Clone(from, null, keep);
    }
  }

  /** Asks the primary, unless that was done a moment ago. */
  void inspect(Suspicion suspicion) {
    Address from = source;
    c.hurry();
    if (problem != null) {
      c.tell(problem);
    }
    if (from != null && serves && !c.paused() && c.job() == null && c.now >= notBefore) {
      long began = c.now;
      int start = c.health.starts();
      c.run(
          new Job.Inspect(from),
          result -> {
            if (start == c.health.starts() && from.equals(source)) {
              inspected(from, suspicion, result, began);
            }
          });
    }
  }

  private void inspected(Address from, Suspicion suspicion, Job.Result result, long began) {
    if (!(result instanceof Job.Result.Inspected found)) {
      problem = Problem.of(ProblemCode.PRIMARY_UNREACHABLE, problemOf(result));
      reachableSince = Context.LONG_AGO;
      notBefore = c.now + INSPECT_AGAIN_MS;
      return;
    }
    Wal own = c.data().wal();
    Position fork = own.forkFrom(found.primary());
    // A server that was forced may have written on a shared timeline, so even WAL before the fork
    // can hold commits that the primary lacks.
    boolean abandoned = isAbandoned(fork);
    if (isLookalike(found.primary(), fork) || fork.timeline() == 0) {
      plan("these data have a history of their own", new Job.Clone(from, null, found.commits()));
    } else if (hasDiverged(fork, found.commits())) {
      boolean forced = abandoned && c.position().isAfter(fork);
      boolean keep = forced || (found.commits() && mayHoldAcknowledged(fork));
      boolean rewind = !keep && suspicion != Suspicion.REINIT && rewinds < MAX_REWINDS;
      plan(
          "this server has WAL beyond "
              + fork
              + ", where the primary's history forks"
              + (keep ? ". It may hold acknowledged commits, so its data are kept" : ""),
          rewind ? new Job.Rewind(from, fork) : new Job.Clone(from, fork, keep));
    } else if (suspicion == Suspicion.FORMER_PRIMARY) {
      problem = null;
      cleared = true;
    } else if (suspicion == Suspicion.STALLED) {
      stalled(from, found, began, abandoned);
    } else {
      plan(
          suspicion == Suspicion.REINIT ? "rale-pg reinit was run" : "recovery fails on these data",
          new Job.Clone(from, null, abandoned));
    }
  }

  /** The histories may look the same although a server wrote its own WAL on a shared number. */
  private boolean isLookalike(Wal primary, Position fork) {
    boolean wasPrimary =
        c.server() instanceof Server.Stopped stopped
            && stopped.ending() != Server.Ending.IN_RECOVERY;
    return (wasPrimary && fork.lsn() == Long.MAX_VALUE)
        || (c.data().role() == Data.Role.UNMANAGED && primary.endOn(c.position().timeline()) > 0);
  }

  private boolean hasDiverged(Position fork, boolean commits) {
    if (c.server() instanceof Server.Stopped stopped
        && stopped.ending() != Server.Ending.IN_RECOVERY) {
      // Only a shutdown record marks the exact end of the WAL.
      return stopped.ending() == Server.Ending.CRASHED || !fork.isAfter(c.position());
    }
    // Only a standby that has replayed all its WAL reports the end of it.
    boolean exact =
        c.server() instanceof Server.Standby standby && standby.replay() == Server.Replay.IDLE;
    return c.position().isAfter(fork) || (commits && !exact && fork.lsn() != Long.MAX_VALUE);
  }

  /** Returns whether commits beyond the fork are known, or likely, to have been acknowledged. */
  private boolean mayHoldAcknowledged(Position fork) {
    if (c.data().role() == Data.Role.UNMANAGED || isAbandoned(fork)) {
      return true;
    }
    for (KnownServer server : c.cluster.servers()) {
      if (isBeyond(server.acknowledged(), fork)) {
        return true;
      }
    }
    return c.policy.mode() == Policy.Mode.OFF && isBeyond(lastFlushed, fork);
  }

  /** Returns whether a forced failover has given up WAL of the fork's timeline or a later one. */
  private boolean isAbandoned(Position fork) {
    return c.cluster.get(Key.ABANDONED).number() >= fork.timeline();
  }

  /** Returns whether the position lies beyond the fork on this server's side of it. */
  private boolean isBeyond(Position position, Position fork) {
    return position.isAfter(fork) && c.data().wal().endOn(position.timeline()) > 0;
  }

  private void stalled(Address from, Job.Result.Inspected found, long began, boolean keep) {
    if (c.health.stalledMs(Context.LONG_AGO) < c.now - began) {
      // It has moved on meanwhile.
      return;
    }
    notBefore = c.now + INSPECT_AGAIN_MS;
    if (reachableSince == Context.LONG_AGO) {
      reachableSince = c.now;
      problem = null;
      c.command(new Command.Follow(from));
    }
    boolean restoring =
        c.server() instanceof Server.Standby standby && standby.replay() == Server.Replay.RESTORING;
    boolean behind = c.position().lsn() < found.oldest();
    boolean removed = c.server() instanceof Server.Standby && !restoring && behind;
    if (skipsArchive ? behind : !behind && (restoring || c.isUnavailable(Server.Cause.STARTING))) {
      // PostgreSQL streams only after restore_command has failed.
      skipsArchive = !skipsArchive;
      reachableSince = c.now;
      if (skipsArchive) {
        c.log(
            "recovery makes no progress, and the primary has the WAL: restore_command is skipped");
      }
    }
    // The archive may have what the primary has removed, and Follow makes the standby look there.
    if (c.health.stalledMs(reachableSince) < (removed ? INSPECT_AGAIN_MS : UNEXPLAINED_MS)) {
      return;
    }
    if (restoring) {
      problem =
          Problem.of(
              ProblemCode.RESTORE_COMMAND_HANGS,
              "restore_command does not return, so the standby cannot stream",
              "check the archive");
    } else if (cloned && !(removed && c.health.stalledMs(reachableSince) >= CLONE_AGAIN_MS)) {
      problem =
          Problem.of(
              ProblemCode.CLONE_NOT_STREAMING,
              "the standby does not stream even after a fresh clone",
              "see the server log, and raise wal_keep_size on the primary if WAL was removed");
    } else if (removed) {
      plan("the primary has removed WAL that this standby needs", new Job.Clone(from, null, keep));
    } else if (restarted) {
      plan("recovery makes no progress on these data", new Job.Clone(from, null, keep));
    } else {
      c.log("the standby does not stream although the primary accepts it: PostgreSQL is restarted");
      restarted = true;
      reachableSince = Context.LONG_AGO;
      shutdown.begin();
    }
  }

  private void plan(String reason, Job job) {
    if (failures == 0 && problem == null) {
      c.log(reason + ": " + (job instanceof Job.Rewind ? "rewinding" : "cloning"));
    }
    plan = job;
    notBefore = Context.LONG_AGO;
  }

  private void ended(Job job, Job.Result result) {
    plan = null;
    cleared = false;
    reachableSince = Context.LONG_AGO;
    ProblemCode code =
        job instanceof Job.Rewind ? ProblemCode.REWIND_FAILED : ProblemCode.CLONE_FAILED;
    problem = result instanceof Job.Result.Done ? null : Problem.of(code, problemOf(result));
    if (job instanceof Job.Rewind && !(result instanceof Job.Result.Refused)) {
      rewinds++;
    }
    if (result instanceof Job.Result.Done) {
      cloned = job instanceof Job.Clone;
      // pg_rewind leaves a server as it is if it finds nothing to undo.
      cleared = true;
      c.health.forgive();
      retryNow();
    } else if (result instanceof Job.Result.Failed) {
      // Each attempt loads the primary, too.
      failures++;
      long pause =
          Math.min(LAST_RETRY_MS, FIRST_RETRY_MS << Math.min(6, Math.max(0, failures - 3)));
      notBefore = c.now + pause;
      c.log(problemOf(result) + "; the next attempt is in " + pause / 1000 + " s");
    } else {
      notBefore = c.now + INSPECT_AGAIN_MS;
    }
  }
}
