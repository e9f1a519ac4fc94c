package org.rale.pg.rules;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SwitchoverRequest;
import org.rale.pg.rules.cycle.JobSlot;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.cycle.StateMachine;
import org.rale.pg.rules.cycle.Transitions;
import org.rale.pg.rules.failover.FastFailover;
import org.rale.pg.rules.failover.LockContest;
import org.rale.pg.rules.health.ServerHealth;
import org.rale.pg.rules.lock.Eligibility;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.repair.CloneRequest;
import org.rale.pg.rules.repair.RejoinDecision;
import org.rale.pg.rules.repair.RejoinDecision.Suspicion;
import org.rale.pg.rules.repair.Repair;
import org.rale.pg.rules.repair.StandbyRecovery;
import org.rale.pg.rules.repair.Upstream;
import org.rale.pg.rules.sites.Sites;
import org.slf4j.event.Level;

/** The role of an agent while another one has the lock: it makes its server stream from there. */
final class Follower implements AgentRole {
  /** A diverged server also streams for a moment, and must not be declared good for that. */
  private static final long STEADY_MS = 500;

  private static final long CONFIRM_AGAIN_MS = 5000;

  /** How long a standby may wait for WAL before the agent looks for the reason. */
  private static final long STALL_MS = 2000;

  /** A server whose recovery fails this often needs other data. */
  private static final int MAX_FAILURES = 4;

  sealed interface Phase {}

  record Connecting() implements Phase {}

  record Confirming(long streamingSince) implements Phase {}

  record Streaming() implements Phase {}

  /** See {@link DelayWait}. */
  record Delayed() implements Phase {}

  static final Transitions TRANSITIONS =
      Transitions.of("follower")
          .report(Connecting.class, "connecting")
          .report(Confirming.class, "confirming")
          .report(Streaming.class, "streaming")
          .report(Delayed.class, "delayed")
          .allow(
              List.of(Connecting.class, Delayed.class),
              Confirming.class,
              "the standby streams on the primary's timeline")
          .allow(List.of(Confirming.class), Streaming.class, "the stream is steady")
          .allowFromAny(Delayed.class, "the standby has WAL that is not due yet, and no stream")
          .allowFromAny(Connecting.class, "the standby has stopped streaming")
          .announce(Confirming.class, Level.INFO, "")
          .announce(Connecting.class, Level.INFO, "");

  private final Outbox out;
  private final JobSlot jobs;
  private final ServerHealth health;
  private final StandbyRecovery recovery;
  private final Eligibility eligibility;
  private final LockContest contest;
  private final FastFailover failover;
  private final Repair repair;
  private final Sites sites;
  private final DelayWait delay;
  private final StateMachine<Phase> phase;

  private boolean sourceServed;

  /** When the standby last streamed, or had a known reason not to. */
  private long healthyAt;

  private long confirmedAt;

  Follower(Components parts, Observation seen) {
    out = parts.out;
    jobs = parts.jobs;
    health = parts.health;
    recovery = parts.recovery;
    eligibility = parts.eligibility;
    contest = parts.contest;
    failover = parts.failover;
    repair = parts.repair;
    sites = parts.sites;
    delay = parts.delay;
    phase = new StateMachine<>(out, TRANSITIONS, new Connecting());
    healthyAt = seen.now();
  }

  @Override
  public boolean isFollowing() {
    return switch (phase.get()) {
      case Streaming _, Delayed _ -> true;
      case Connecting _, Confirming _ -> false;
    };
  }

  /** Notes that the server has no source at the moment. */
  void interrupt() {
    phase.enter(new Connecting());
    sourceServed = false;
  }

  @Override
  public String phase() {
    return repair.activity().or(failover::activity).orElseGet(phase::name);
  }

  @Override
  public void observe(Observation seen) {
    if (!seen.running()) {
      phase.enter(new Connecting());
    }
  }

  @Override
  public void step(Observation seen) {
    if (seen.server() instanceof Server.Standby standby
        && !jobs.isReplacingData()
        && failover.step(seen, standby)) {
      preempt(seen);
    } else if (seen.cluster().has(Key.SUSPECT) && seen.token() == seen.cluster().term()) {
      // If this standby followed again, it could acknowledge commits beyond the position that it
      // has reported. Another standby would then be promoted without them (P-10).
      out.pollSoon();
      if (seen.server() instanceof Server.Stopped && failover.applies(seen)) {
        recovery.startWithoutSource(seen);
      }
    } else if (sites.isMarkedAsFollowing()) {
      // If this standby acknowledged commits and the store were then lost, its mark could make the
      // site follow again (P-17).
      out.pollSoon();
    } else if (sites.isOutsideDrill(seen)) {
      out.pollSoon();
    } else if (!out.hasActed()) {
      Upstream.lockHolder(seen).ifPresent(source -> follow(seen, source));
    }
  }

  /** Takes the lock from a primary that has not objected to a challenge. */
  private void preempt(Observation seen) {
    Optional<Problem> obstacle =
        seen.isOtherSystem()
            ? Optional.of(Problem.of(ProblemCode.SYSTEM_ID_MISMATCH, Eligibility.otherSystem(seen)))
            : eligibility.obstacle(seen);
    if (obstacle.isEmpty()) {
      contest.acquire(seen);
    } else {
      out.report(obstacle.get());
    }
  }

  /** Takes the next step towards streaming from the source. */
  void follow(Observation seen, Upstream source) {
    repair.request.obstacle().ifPresent(out::report);
    if (repair.step(seen, source)) {
      healthyAt = seen.now();
      return;
    }
    Optional<RejoinDecision> clone =
        RejoinDecision.withoutInspection(seen, repair.request.isPending());
    switch (seen.server()) {
      case Server.Foreign(String problem) ->
          out.report(ProblemCode.INVALID_DATA_DIRECTORY, problem);
      case Server _ when clone.isPresent() -> repair.replace(seen, source, clone.get());
      case Server _ when seen.isOtherSystem() ->
          out.report(
              ProblemCode.SYSTEM_ID_MISMATCH,
              Eligibility.otherSystem(seen),
              "correct data_directory or, if the primary was upgraded, run rale-pg reinit here,"
                  + " which keeps the old data");
      case Server.Running running -> stream(seen, running, source);
      case Server.Stopped stopped -> start(seen, stopped, source);
      case Server.Undecided _ -> {}
      case Server.Empty _ -> throw new IllegalStateException("an empty directory needs a clone");
    }
  }

  private void start(Observation seen, Server.Stopped stopped, Upstream source) {
    healthyAt = seen.now();
    if (seen.paused()) {
      return;
    }
    boolean failing = health.failures() >= MAX_FAILURES;
    if (repair.request.isDue(seen)) {
      repair.inspect(seen, source, Suspicion.REINIT);
    } else if (CloneRequest.keepsStopped(seen)) {
      out.pollSoon();
    } else if (seen.endsAsPrimary() && !repair.cleared(seen)) {
      repair.inspect(seen, source, Suspicion.FORMER_PRIMARY);
    } else if (repair.holdsBack(seen, source)) {
      repair.inspect(seen, source, Suspicion.FORCED_FAILOVER);
    } else if (failing && stopped.recoveryFailed() && repair.mayClone()) {
      repair.inspect(seen, source, Suspicion.RECOVERY_FAILS);
    } else {
      if (failing) {
        out.report(
            ProblemCode.START_FAILED,
            "PostgreSQL keeps exiting before it starts streaming",
            "see the server log");
      }
      repair.noteStart(seen);
      recovery.start(seen, source.address());
    }
  }

  private void stream(Observation seen, Server.Running server, Upstream source) {
    Server.Standby standby = server instanceof Server.Standby each ? each : null;
    boolean streaming = standby != null && standby.streaming();
    boolean known = source.address().equals(server.vitals().source());
    // A WAL receiver retries only every 5 s by itself.
    boolean wake = source.acceptsWrites() && !sourceServed && !streaming;
    sourceServed = source.acceptsWrites();
    boolean heldBack = !known && repair.holdsBack(seen, source);
    // The primary's WAL could give a file that the crash has left to a new table (P-16).
    boolean uninspected = !known && seen.data().crashed() && !repair.cleared(seen);
    if (heldBack || uninspected) {
      recovery.useArchive(false);
      repair.inspect(
          seen, source, uninspected ? Suspicion.FORMER_PRIMARY : Suspicion.FORCED_FAILOVER);
    } else if (wake || (!known && recovery.mayFollowAgain(seen))) {
      if (!known) {
        out.info("following " + source.name());
      }
      healthyAt = seen.now();
      recovery.follow(seen, source.address());
    } else if (!known && !seen.report().failure().isEmpty()) {
      out.report(ProblemCode.COMMAND_FAILED, seen.report().failure());
    }
    // During a promotion, the archive could lead this standby past the fork on the old timeline.
    if (source.acceptsWrites() && !heldBack && !uninspected) {
      recovery.useArchive(!repair.skipsArchive());
    }
    prepareForPromotion(seen, standby);
    if (seen.policy().mode() == Policy.Mode.STRICT
        && source.acceptsWrites()
        && !seen.cluster().site().hasNoLeader()
        && seen.cluster().synchronousStandby().isEmpty()
        && !(streaming && seen.position().timeline() == source.timeline())) {
      // Commits wait for a standby, and the WAL receiver starts only when replay has caught up.
      recovery.endReaders(seen);
    }
    if (repair.request.isDue(seen)) {
      repair.inspect(seen, source, Suspicion.REINIT);
    } else if (streaming
        && known
        && source.acceptsWrites()
        && seen.position().timeline() == source.timeline()) {
      confirmStream(seen);
    } else if (known && source.acceptsWrites() && delay.onlyWaits(seen)) {
      awaitDelay(seen, source);
    } else {
      phase.enter(new Connecting());
      out.pollSoon();
      awaitStream(seen, source, standby, known && source.acceptsWrites());
    }
  }

  private void prepareForPromotion(Observation seen, Server.@Nullable Standby standby) {
    if (standby == null || !seen.policy().mayLead()) {
      return;
    }
    recovery.prepareSyncNames(seen);
    String target = seen.cluster().switchoverTarget();
    boolean chosen =
        target.equals(seen.node())
            || (target.equals(SwitchoverRequest.ANY) && seen.cluster().syncAllows(seen.node()));
    if (chosen) {
      // The primary waits for this server's position.
      out.pollSoon();
      recovery.endReaders(seen);
    }
    if (chosen || !standby.streaming()) {
      recovery.scanArchive(seen);
    } else {
      recovery.forgetScan();
    }
  }

  private void confirmStream(Observation seen) {
    switch (phase.get()) {
      case Connecting _, Delayed _ -> {
        phase.enter(new Confirming(seen.reportedAt()));
        out.pollSoon();
      }
      case Confirming(long since) when seen.reportedAt() - since < STEADY_MS -> out.pollSoon();
      case Confirming _ -> {
        phase.enter(new Streaming());
        out.problemResolved();
        health.resetFailures();
        repair.succeeded();
        confirm(seen);
      }
      case Streaming _ -> {
        healthyAt = seen.now();
        if (seen.data().role() != Data.Role.STANDBY
            && seen.since(confirmedAt) >= CONFIRM_AGAIN_MS) {
          confirm(seen);
        }
      }
    }
  }

  /** A standby that gets its WAL from the archive may never stream, even after a clone. */
  private void awaitDelay(Observation seen, Upstream source) {
    healthyAt = seen.now();
    if (phase.get() instanceof Delayed) {
      return;
    }
    phase.enter(new Delayed());
    out.problemResolved();
    health.resetFailures();
    // On another timeline, only the end of its WAL will show whether it has diverged.
    if (seen.position().timeline() == source.timeline()
        && seen.data().role() != Data.Role.UNMANAGED) {
      repair.succeeded();
      confirm(seen);
    }
  }

  private void confirm(Observation seen) {
    confirmedAt = seen.now();
    out.command(new Command.Confirm(true));
  }

  private void awaitStream(
      Observation seen, Upstream source, Server.@Nullable Standby standby, boolean possible) {
    boolean waitsForWal =
        standby == null
            ? seen.isUnavailable(Server.Cause.STARTING)
            : standby.replay() == Server.Replay.IDLE || standby.replay() == Server.Replay.RESTORING;
    if (!possible || seen.paused()) {
      healthyAt = seen.now();
    } else if (waitsForWal && health.stalledMs(seen, healthyAt) >= STALL_MS) {
      repair.inspect(seen, source, Suspicion.STALLED);
    }
  }
}
