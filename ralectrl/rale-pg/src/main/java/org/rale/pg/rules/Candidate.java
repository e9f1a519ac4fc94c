package org.rale.pg.rules;

import java.util.Optional;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.LostData;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.StoredValue;
import org.rale.pg.rules.cycle.JobSlot;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.failover.FastFailover;
import org.rale.pg.rules.failover.LockContest;
import org.rale.pg.rules.health.ServerHealth;
import org.rale.pg.rules.lock.Eligibility;
import org.rale.pg.rules.lock.PrimaryLock;
import org.rale.pg.rules.model.Consent;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.repair.CloneRequest;
import org.rale.pg.rules.repair.StandbyRecovery;

/**
 * The role of an agent while the lock is free: it takes it, if it may and no server has more WAL.
 *
 * <p>The most advanced standby waits up to 3 s for a silent one, and a less advanced one steps in
 * if nothing happens for 5 s.
 *
 * <p>Faults can lengthen a failover: each unresponsive raled adds 1.5 s, a stalled promotion adds
 * {@code primary_start_timeout}, and a standby that dies during a switchover adds 10 s.
 */
final class Candidate implements AgentRole {
  /**
   * How long another server gets to take over before an administrator is told how to overrule it.
   */
  private static final long ADVICE_DELAY_MS = 30_000;

  private final Outbox out;
  private final PrimaryLock lock;
  private final JobSlot jobs;
  private final ServerHealth health;
  private final StandbyRecovery recovery;
  private final Eligibility eligibility;
  private final LockContest contest;
  private final FastFailover failover;

  Candidate(Components parts) {
    out = parts.out;
    lock = parts.lock;
    jobs = parts.jobs;
    health = parts.health;
    recovery = parts.recovery;
    eligibility = parts.eligibility;
    contest = parts.contest;
    failover = parts.failover;
  }

  @Override
  public void step(Observation seen) {
    out.pollSoon();
    if (jobs.isReplacingData()) {
      return;
    }
    jobs.cancel();
    StoredValue handover = seen.cluster().get(Key.HANDOVER);
    if (lock.leftBehind(seen)) {
      contest.reclaim(seen);
    } else if (!seen.isOtherSystem() && recovery.holdsAfterReset(seen)) {
      return;
    } else if (seen.paused()) {
      out.report(
          ProblemCode.BLOCKED_BY_MAINTENANCE,
          "there is no primary, and no server is promoted during maintenance",
          "run rale-pg resume");
    } else if (handover.exists() && !seen.cluster().handoverTarget().equals(seen.node())) {
      out.report(
          ProblemCode.WAITING_FOR_OTHER_SERVER,
          "the lock is reserved for " + seen.cluster().handoverTarget());
    } else {
      prepareServer(seen);
    }
  }

  private void prepareServer(Observation seen) {
    switch (seen.server()) {
      case Server.Empty _ -> bootstrap(seen);
      case Server.Foreign(String problem) ->
          out.report(ProblemCode.INVALID_DATA_DIRECTORY, problem);
      case Server _ when seen.isOtherSystem() ->
          out.report(
              ProblemCode.SYSTEM_ID_MISMATCH, Eligibility.otherSystem(seen), otherSystemHint(seen));
      case Server _ when seen.report().consent() instanceof Consent.Used ->
          out.report(
              ProblemCode.NO_CLONE_SOURCE,
              "the data of this server are partly overwritten",
              seen.cluster().lastHolder().equals(seen.node()) && mayRestore(seen)
                  ? "start another server, or run rale-pg restore --to latest --in-place"
                  : LostData.hint(seen.cluster(), seen.node()));
      case Server _ when seen.data().role() == Data.Role.HALF_REWOUND ->
          out.report(
              ProblemCode.NO_CLONE_SOURCE,
              "pg_rewind was interrupted, so this server must be cloned",
              LostData.hint(seen.cluster(), seen.node()));
      case Server.Stopped _ when CloneRequest.keepsStopped(seen) ->
          out.report(
              ProblemCode.NO_CLONE_SOURCE,
              "this server stays stopped for rale-pg reinit, but there is no primary to clone",
              "start another server or, to use the old data again, remove the file DATA.reinit"
                  + " beside the data directory");
      case Server.Stopped _ -> startOrResume(seen);
      case Server.Standby standby -> compete(seen, standby);
      case Server.Primary _, Server.Unavailable _, Server.Undecided _ ->
          recovery.awaitSession(seen, contest.vacantSince());
    }
  }

  /** A restore may have used a repository that is not the cluster's. */
  private static boolean mayRestore(Observation seen) {
    Cutover last = Cutover.of(seen.cluster());
    return LostData.hasBackups(seen.cluster())
        || (last != null && last.kind() == Cutover.Kind.RESTORE);
  }

  /** On the wrong server, adopt would replace the database that the administrator has chosen. */
  private static String otherSystemHint(Observation seen) {
    if (!seen.cluster().has(Key.TIMELINE)) {
      return "the cluster has taken another server's database: once that is the primary, run"
          + " rale-pg reinit here, which keeps the old data";
    }
    return seen.cluster().lastHolder().equals(seen.node())
        ? "correct data_directory or, if you have just run pg_upgrade here, run rale-pg adopt"
        : "start the last primary, or correct data_directory";
  }

  /** Returns whether a server that may have the WAL is running, as when all machines start. */
  private boolean isTurnOfAnother(Observation seen) {
    return seen.since(contest.vacantSince()) < ADVICE_DELAY_MS
        && seen.cluster().members().stream()
            .map(AgentReport::name)
            .anyMatch(name ->
                !name.equals(seen.node())
                    && (name.equals(seen.cluster().lastHolder())
                        || seen.cluster().quorum().contains(name)));
  }

  /** Without any database, the first agent to take the lock creates one. */
  private void bootstrap(Observation seen) {
    if (seen.cluster().has(Key.SYSTEM)) {
      out.report(
          ProblemCode.NO_CLONE_SOURCE,
          "there is no primary to clone",
          LostData.hint(seen.cluster(), seen.node()));
      return;
    }
    for (AgentReport member : seen.cluster().members()) {
      if (member.state() != AgentReport.State.EMPTY && member.state() != AgentReport.State.INITDB) {
        out.report(
            ProblemCode.WAITING_FOR_OTHER_SERVER,
            "waiting for " + member.name() + ", which has data, to become the primary");
        return;
      }
    }
    if (seen.since(contest.vacantSince()) < LockContest.REPORT_WAIT_MS) {
      out.report(
          ProblemCode.WAITING_FOR_OTHER_SERVER,
          "there is no database yet: waiting briefly for a server that has one");
    } else if (!contest.yields(seen)) {
      contest.acquire(seen);
    }
  }

  private void startOrResume(Observation seen) {
    // Its crash recovery would only compete with the promotion, and complicate the rewind.
    if (contest.defers(seen)) {
      return;
    }
    if (!seen.policy().mayLead() || !eligibility.mayResume(seen, /* uninterrupted= */ false)) {
      recovery.start(seen, null);
    } else if (health.mayStart(seen)) {
      contest.acquire(seen);
    }
  }

  private void compete(Observation seen, Server.Standby standby) {
    boolean handedOver = seen.cluster().has(Key.HANDOVER);
    boolean fast = failover.applies(seen) && !handedOver;
    boolean free = fast ? failover.step(seen, standby) : failover.hasWithdrawn(seen, standby);
    // A position from before the vacancy may lack the last WAL, and would rank this server wrongly.
    if (out.hasActed()
        || seen.reportedAt() < contest.vacantSince()
        || (!handedOver && contest.defers(seen))) {
      return;
    }
    Optional<Problem> obstacle = eligibility.obstacle(seen);
    if (obstacle.isEmpty()) {
      if (free && (fast || handedOver || contest.isFirst(seen))) {
        contest.acquire(seen);
      }
      return;
    }
    if (standby.replay() == Server.Replay.BUSY || standby.replay() == Server.Replay.DELAYED) {
      out.reportQuietly(
          Problem.of(
              ProblemCode.WAITING_FOR_REPLAY,
              "there is no primary, and this server is still replaying WAL"));
      return;
    }
    out.report(isTurnOfAnother(seen) ? obstacle.get().withHint("") : obstacle.get());
    // After a restart, the WAL that it has received counts only once it is replayed.
    if (standby.replay() == Server.Replay.IDLE) {
      recovery.useArchive(!fast);
    } else if (seen.policy().mayLead() && seen.cluster().syncAllows(seen.node())) {
      recovery.endReaders(seen);
      recovery.skipArchiveIfStalled(seen, contest.vacantSince());
    }
  }
}
