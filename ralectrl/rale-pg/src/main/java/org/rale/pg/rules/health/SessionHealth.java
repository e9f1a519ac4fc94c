package org.rale.pg.rules.health;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.cycle.JobSlot;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.SessionState;

/**
 * Reports commits that wait and logins that fail, whatever the cause, and repairs known causes.
 *
 * <p>Failing logins alone are no reason for a restart or a failover. That would end the sessions
 * that still work, and a cause in the catalogs or the settings would survive it.
 */
public final class SessionHealth {
  /** Beyond stall_timeout, the time in which a stalled standby is normally dropped. */
  private static final long GRACE_MS = 1500;

  private static final long PROMPT_AGAIN_MS = 5000;
  private static final long RESTART_AGAIN_MS = 30_000;

  private final Outbox out;
  private final JobSlot jobs;
  private final ServerHealth health;
  private final Shutdown shutdown;
  private final ListenHealth addresses;

  private long promptedAt = LONG_AGO;
  private long triedAt = LONG_AGO;

  /** The start of PostgreSQL whose configuration has just passed the trial; otherwise 0. */
  private int restartable;

  private @Nullable ProblemCode logged;

  public SessionHealth(
      Outbox out, JobSlot jobs, ServerHealth health, Shutdown shutdown, ListenHealth addresses) {
    this.out = out;
    this.jobs = jobs;
    this.health = health;
    this.shutdown = shutdown;
    this.addresses = addresses;
  }

  public static boolean commitsWait(Observation seen) {
    return seen.report().sessions().commitWaitMs() >= seen.policy().stallTimeoutMs() + GRACE_MS;
  }

  /** Runs after the role, whose problem is more specific if it is critical too. */
  public void report(Observation seen) {
    Problem problem = problem(seen);
    if (problem == null) {
      logged = null;
      return;
    }
    if (problem.code() != ProblemCode.CONNECTION_LIMIT_REACHED || out.problem() == null) {
      out.reportQuietly(problem);
    }
    if (problem.equals(out.problem()) && problem.code() != logged) {
      logged = problem.code();
      out.warn(problem.text());
    }
  }

  private static @Nullable Problem problem(Observation seen) {
    if (commitsWait(seen) && seen.server() instanceof Server.Primary primary) {
      return Problem.of(
          ProblemCode.WAITING_FOR_SYNC_STANDBY,
          "commits are waiting for synchronous replication",
          primary.syncNames().isEmpty()
              ? "check the checkpointer, which has yet to release them"
              : "see pg_stat_replication; with synchronous_commit = remote_apply, check the"
                  + " standbys' replay");
    }
    SessionState sessions = seen.report().sessions();
    return switch (sessions.logins()) {
      case WORK -> null;
      case AT_LIMIT ->
          Problem.of(
              ProblemCode.CONNECTION_LIMIT_REACHED,
              "all connection slots for ordinary users are in use",
              "end idle sessions, use a pooler, or raise max_connections");
      case FAIL ->
          Problem.of(
              ProblemCode.NEW_SESSIONS_FAIL,
              "no new session can connect (" + sessions.loginError() + ")",
              "see the server log, and keep open sessions for the repair");
      case LACK_SHARED_MEMORY ->
          Problem.of(
              ProblemCode.NEW_SESSIONS_FAIL,
              "no new session can connect until a restart, because PostgreSQL's shared memory was"
                  + " removed from /dev/shm",
              "set RemoveIPC=no in logind.conf");
    };
  }

  /** Runs if the role has nothing to do. */
  public void repair(Observation seen) {
    boolean tested = restartable == health.starts();
    restartable = 0;
    List<String> late = addresses.toRebind(seen);
    if (needsRestart(seen) || !late.isEmpty()) {
      if (tested && !late.isEmpty()) {
        out.command(new Command.NoteRebind(late));
        shutdown.begin(
            seen, "restarting PostgreSQL, so that it listens on " + String.join(", ", late));
      } else if (tested) {
        shutdown.begin(seen, "restarting PostgreSQL, because its shared memory was removed");
      } else if (jobs.isFree() && seen.since(triedAt) >= RESTART_AGAIN_MS) {
        int start = health.starts();
        jobs.run(new Job.TrialStart(), (later, result) -> trialEnded(later, start, result));
      }
    } else if (lacksOnlyReply(seen) && seen.since(promptedAt) >= PROMPT_AGAIN_MS) {
      promptedAt = seen.now();
      out.command(new Command.PromptStandbys());
    }
  }

  /** A change of the primary comes first, and the agent's own session suffices for that. */
  private static boolean needsRestart(Observation seen) {
    return seen.report().sessions().logins() == SessionState.Logins.LACK_SHARED_MEMORY
        && !seen.paused()
        && seen.cluster().hasPrimary()
        && !seen.cluster().has(Key.SUSPECT)
        && !seen.cluster().has(Key.SWITCHOVER);
  }

  /** As with a requested restart, a trial that could not be made is no obstacle. */
  private void trialEnded(Observation seen, int start, Job.Result result) {
    triedAt = seen.now();
    if (result instanceof Job.Result.Failed) {
      out.error("PostgreSQL is not restarted: " + result.problem());
    } else {
      restartable = start;
    }
  }

  /**
   * A WAL sender releases commits only when its standby replies. If it has become synchronous since
   * the last reply, they wait for WAL that the standby already has.
   */
  private static boolean lacksOnlyReply(Observation seen) {
    if (seen.report().sessions().commitWaitMs() == 0
        || !(seen.server() instanceof Server.Primary primary)) {
      return false;
    }
    List<Server.Sender> awaited =
        primary.senders().stream().filter(Server.Sender::synchronous).toList();
    return !awaited.isEmpty()
        && awaited.stream().allMatch(sender -> sender.flushed() >= seen.position().lsn());
  }
}
