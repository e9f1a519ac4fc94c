package org.rale.pg.rules.switchover;

import java.util.List;
import java.util.Optional;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ArchiveRetention;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SwitchoverRequest;
import org.rale.agentkeys.Update;
import org.rale.agentkeys.diagnosis.SlotRisks;
import org.rale.pg.rules.cycle.JobSlot;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.cycle.StateMachine;
import org.rale.pg.rules.cycle.Transitions;
import org.rale.pg.rules.health.Poolers;
import org.rale.pg.rules.health.Shutdown;
import org.rale.pg.rules.health.ShutdownPreparation;
import org.rale.pg.rules.lock.AcknowledgedWal;
import org.rale.pg.rules.lock.LockUpdates;
import org.rale.pg.rules.lock.PrimaryLock;
import org.rale.pg.rules.model.Server;
import org.slf4j.event.Level;

/**
 * Hands the lock to a standby without losing a commit. All that can be checked is checked while
 * writes go on. The primary waits as long as things improve, and otherwise refuses.
 */
public final class Switchover {
  private static final long CONFIRMATION_MS = 10_000;
  private static final long HANDOVER_MS = 10_000;
  private static final long POOLERS_MS = 15_000;
  private static final Problem MAINTENANCE =
      Problem.of(
          ProblemCode.BLOCKED_BY_MAINTENANCE,
          "the cluster is in maintenance",
          "run rale-pg resume first");

  /**
   * @param revision that of {@link Key#SWITCHOVER}
   * @param forced whether a gap in the archive, a lost slot, a target that is not ready, or a
   *     pooler that does not pause is accepted
   */
  record Request(long revision, boolean forced) {}

  sealed interface Phase {}

  /** The states in which a request is pending, and PostgreSQL still runs. */
  sealed interface BeforeShutdown extends Phase {
    Request request();
  }

  sealed interface AfterShutdown extends Phase {}

  record Idle() implements Phase {}

  record Checking(Request request, SwitchoverChecks checks) implements BeforeShutdown {}

  /** All checks have passed, and are repeated until the poolers hold back their clients. */
  record Pausing(Request request, SwitchoverChecks checks, long since) implements BeforeShutdown {}

  record Refusing(Request request, Problem reason) implements BeforeShutdown {}

  /**
   * @param retention the successor's, when the shutdown began
   */
  record Stopping(Request request, String successor, ArchiveRetention retention)
      implements AfterShutdown {}

  record Confirming(Request request, String successor, ArchiveRetention retention, long stoppedAt)
      implements AfterShutdown {}

  /** The update may reach the store late, so it is repeated until the lock is gone. */
  record HandingOver(String successor) implements AfterShutdown {}

  record Canceling(Request request, Problem reason) implements AfterShutdown {}

  static final Transitions TRANSITIONS =
      Transitions.of("switchover")
          .allow(
              List.of(Idle.class, Pausing.class),
              Checking.class,
              "a switchover was requested, or must wait again")
          .allow(List.of(Checking.class), Pausing.class, "the poolers must be paused")
          .allow(List.of(Checking.class, Pausing.class), Stopping.class, "the target is ready")
          .allow(List.of(Stopping.class), Confirming.class, "PostgreSQL has stopped")
          .allow(List.of(Confirming.class), HandingOver.class, "the target has the shutdown record")
          .allow(
              List.of(Idle.class, Checking.class, Pausing.class),
              Refusing.class,
              "a check has failed")
          .allow(
              List.of(Confirming.class), Canceling.class, "the target or the archive may lack WAL")
          .allow(
              List.of(Checking.class, Pausing.class, Refusing.class, Canceling.class),
              Idle.class,
              "the request has ended")
          .announce(HandingOver.class, Level.INFO, "handing over the lock: ");

  private final Outbox out;
  private final PrimaryLock lock;
  private final JobSlot jobs;
  private final Shutdown shutdown;
  private final Poolers poolers;
  private final StateMachine<Phase> phase;
  private ShutdownPreparation preparation;

  public Switchover(
      Outbox out, PrimaryLock lock, JobSlot jobs, Shutdown shutdown, Poolers poolers) {
    this.out = out;
    this.lock = lock;
    this.jobs = jobs;
    this.shutdown = shutdown;
    this.poolers = poolers;
    preparation = new ShutdownPreparation(out, jobs);
    phase = new StateMachine<>(out, TRANSITIONS, new Idle());
  }

  /**
   * Returns the update that reserves the lock for a standby that has reached the end of the WAL.
   */
  public static Update handOver(
      Observation seen, ChangeCause cause, String successor, Position end) {
    return AcknowledgedWal.withPosition(
        seen, LockUpdates.handOver(seen, cause, successor, HANDOVER_MS), end.lsn());
  }

  public boolean holdsClients() {
    return phase.get() instanceof Pausing;
  }

  public boolean hasStoppedServer() {
    return phase.get() instanceof AfterShutdown;
  }

  public void observe(Observation seen) {
    if (phase.get() instanceof BeforeShutdown current && isWithdrawn(seen, current.request())) {
      preparation.abandon();
      phase.enter(new Idle());
    }
  }

  private static boolean isWithdrawn(Observation seen, Request request) {
    return seen.cluster().get(Key.SWITCHOVER).revision() != request.revision();
  }

  /** Serves the request while the primary runs. */
  public void step(Observation seen, Server.Primary primary) {
    out.pollSoon();
    if (phase.get() instanceof Idle) {
      boolean forced = SwitchoverRequest.isForced(seen.cluster());
      Request request = new Request(seen.cluster().get(Key.SWITCHOVER).revision(), forced);
      phase.enter(
          seen.paused()
              ? new Refusing(request, MAINTENANCE)
              : new Checking(request, new SwitchoverChecks(seen, forced)));
      preparation = new ShutdownPreparation(out, jobs);
    }
    switch (phase.get()) {
      case Checking checking -> check(seen, primary, checking);
      case Pausing pausing -> pause(seen, primary, pausing);
      case Refusing(Request request, Problem reason) -> {
        preparation.abandon();
        refuse(seen, request, reason);
      }
      case Idle _, AfterShutdown _ -> {}
    }
  }

  private void check(Observation seen, Server.Primary primary, Checking checking) {
    Request request = checking.request();
    SwitchoverChecks checks = checking.checks();
    String target = SwitchoverChecks.target(seen, primary);
    boolean busy = preparation.isWaiting(seen);
    SwitchoverChecks.Obstacle obstacle = busy ? null : checks.obstacle(seen, primary, target);
    if (busy) {
      checks.noteProgress(seen);
    }
    Optional<Problem> lostSlot = SlotRisks.ofAnySwitchover(seen.report().notes().inventory());
    if (lostSlot.isPresent() && !request.forced()) {
      phase.enter(new Refusing(request, lostSlot.get()));
    } else if (!preparation.failure().isEmpty()) {
      phase.enter(
          new Refusing(
              request,
              Problem.of(
                  ProblemCode.SWITCHOVER_FAILED,
                  "the preceding checkpoint failed: " + preparation.failure(),
                  "see the server log")));
    } else if (obstacle != null) {
      out.reportQuietly(obstacle.problem().causing("the switchover is waiting"));
      if (checks.isStalledBy(seen, obstacle)) {
        phase.enter(new Refusing(request, obstacle.problem()));
      }
    } else if (busy || seen.paused()) {
      out.reportQuietly(seen.paused() ? MAINTENANCE.causing("the switchover is waiting") : null);
    } else if (!preparation.step(seen)) {
      checks.recheckReplay();
    } else if (seen.policy().poolers().isEmpty()) {
      stop(seen, request, target);
    } else {
      phase.enter(new Pausing(request, checks, checks.beginPause(seen)));
    }
  }

  private void pause(Observation seen, Server.Primary primary, Pausing pausing) {
    Request request = pausing.request();
    String target = SwitchoverChecks.target(seen, primary);
    Problem failure = poolers.failureSince(pausing.since());
    if (seen.paused() || pausing.checks().obstacle(seen, primary, target) != null) {
      pausing.checks().noteProgress(seen);
      phase.enter(new Checking(request, pausing.checks()));
    } else if ((failure != null && request.forced()) || poolers.hold(seen)) {
      stop(seen, request, target);
    } else if (failure != null && seen.since(pausing.since()) >= POOLERS_MS) {
      phase.enter(
          new Refusing(
              request,
              Problem.of(failure.code(), failure.message(), "try again later, or use --force")));
    } else if (failure != null) {
      out.reportQuietly(failure.causing("the switchover is waiting"));
    }
  }

  private void stop(Observation seen, Request request, String target) {
    ArchiveRetention retention = ArchiveRetention.of(seen.cluster(), target);
    boolean archives = !request.forced() && retention == ArchiveRetention.NONE;
    phase.enter(new Stopping(request, target, retention));
    shutdown.beginHandover(
        seen,
        "switchover to " + target,
        target,
        archives ? Shutdown.ArchiveWait.EVERYTHING : preparation.archiveWait(seen),
        preparation.isCheckpointSlow(seen));
  }

  /** Hands the lock over, or cancels the switchover, once PostgreSQL has stopped. */
  public void finish(Observation seen) {
    out.pollSoon();
    if (phase.get() instanceof Stopping stopping) {
      phase.enter(
          new Confirming(
              stopping.request(), stopping.successor(), stopping.retention(), seen.now()));
    }
    if (phase.get() instanceof Confirming confirming) {
      phase.enter(confirm(seen, confirming));
    }
    switch (phase.get()) {
      case HandingOver(String successor) ->
          out.write(seen, handOver(seen, ChangeCause.SWITCHOVER, successor, shutdown.end(seen)));
      case Canceling(Request request, Problem reason) -> refuse(seen, request, reason);
      case Confirming _ -> {}
      case Idle _, BeforeShutdown _, Stopping _ ->
          throw new IllegalStateException("unexpected " + phase.get());
    }
  }

  private Phase confirm(Observation seen, Confirming confirming) {
    Request request = confirming.request();
    AgentReport successor = seen.cluster().member(confirming.successor());
    if (!(seen.server() instanceof Server.Stopped stopped) || !shutdown.wasOrderly(seen)) {
      return new Canceling(
          request,
          Problem.of(
              ProblemCode.SWITCHOVER_FAILED,
              "PostgreSQL did not shut down cleanly",
              "see the server log"));
    } else if (!request.forced() && !confirming.retention().keeps(stopped.unarchived())) {
      Problem pending = SwitchoverChecks.unarchived(stopped.unarchived());
      return new Canceling(
          request,
          confirming.retention() == ArchiveRetention.NONE
              ? pending
              : Problem.of(
                  pending.code(), pending.message(), "try again under less load, or use --force"));
    } else if (successor != null && shutdown.hasReached(seen, successor)) {
      return new HandingOver(successor.name());
    } else if (seen.since(confirming.stoppedAt()) >= CONFIRMATION_MS) {
      // A shutdown is clean even if it gave up on a standby after wal_sender_timeout.
      return new Canceling(
          request,
          Problem.of(
              ProblemCode.SWITCHOVER_FAILED,
              confirming.successor() + " did not receive the end of the WAL",
              "check its connection"));
    }
    return confirming;
  }

  private void refuse(Observation seen, Request request, Problem reason) {
    out.report(reason.causing("the switchover was canceled"));
    if (isWithdrawn(seen, request)) {
      phase.enter(new Idle());
    } else {
      out.write(
          seen,
          SwitchoverRequest.refuse(seen.cluster(), reason, lock.lease()),
          _ -> phase.enter(new Idle()));
    }
  }
}
