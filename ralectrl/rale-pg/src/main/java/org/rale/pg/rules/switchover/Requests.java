package org.rale.pg.rules.switchover;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.Answer;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.ServerRequest;
import org.rale.agentkeys.StoredValue;
import org.rale.pg.rules.cycle.JobSlot;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.cycle.StateMachine;
import org.rale.pg.rules.cycle.Transitions;
import org.rale.pg.rules.health.Poolers;
import org.rale.pg.rules.health.ServerHealth;
import org.rale.pg.rules.health.Shutdown;
import org.rale.pg.rules.health.ShutdownPreparation;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Server;
import org.slf4j.event.Level;

/** Serves {@code rale-pg restart} and {@code rale-pg reload}, which ask by {@link Key#REQUEST}. */
public final class Requests {
  /** After two failed starts, the agent has returned to the configuration that last worked. */
  private static final int MAX_FAILED_STARTS = 4;

  private static final long POOLERS_MS = 15_000;
  private static final long TRIAL_AGAIN_MS = 3000;

  sealed interface Phase {}

  /** The states in which a {@link ShutdownPreparation} has begun, and may have to be undone. */
  sealed interface Preparing extends Phase {}

  record Idle() implements Phase {}

  record Reloading() implements Phase {}

  record Answering(Answer answer) implements Phase {}

  /** No server is stopped that could not start again. */
  record Testing(long since) implements Phase {}

  /** See {@link ShutdownPreparation}. A restart never does without the shutdown checkpoint. */
  record Checkpointing() implements Preparing {}

  /** A primary's clients are to wait in their poolers. */
  record Pausing(long since) implements Preparing {}

  /** The store is told first, so that the next agent does not restart PostgreSQL a second time. */
  record Recorded() implements Phase {}

  /**
   * @param wasPrimary whether the server had the lock when the restart began
   * @param startFailed whether a start has failed since, after which an edit may have been undone
   */
  record Restarting(long since, boolean wasPrimary, boolean startFailed) implements Phase {
    static Restarting begin(Observation seen) {
      return new Restarting(seen.now(), seen.cluster().holder().equals(seen.node()), false);
    }
  }

  static final Transitions TRANSITIONS =
      Transitions.of("request")
          .allow(List.of(Idle.class), Reloading.class, "a reload was requested")
          .allow(
              List.of(Reloading.class, Testing.class),
              Answering.class,
              "the configuration was read, or has failed the trial")
          .allow(List.of(Idle.class), Testing.class, "a restart was requested")
          .allow(List.of(Testing.class), Checkpointing.class, "the trial has found no error")
          .allow(List.of(Checkpointing.class), Pausing.class, "the poolers must be paused")
          .allow(
              List.of(Checkpointing.class, Pausing.class),
              Recorded.class,
              "the store has recorded the restart")
          .allow(List.of(Idle.class, Recorded.class), Restarting.class, "the restart has begun")
          .allowFromAny(Idle.class, "the request has ended")
          .announce(Testing.class, Level.INFO, "");

  private final Outbox out;
  private final JobSlot jobs;
  private final ServerHealth health;
  private final Shutdown shutdown;
  private final Poolers poolers;
  private final StateMachine<Phase> phase;

  /** The content of {@link Key#REQUEST} that the state belongs to. */
  private @Nullable StoredValue served;

  private ShutdownPreparation preparation;

  public Requests(
      Outbox out, JobSlot jobs, ServerHealth health, Shutdown shutdown, Poolers poolers) {
    this.out = out;
    this.jobs = jobs;
    this.health = health;
    this.shutdown = shutdown;
    this.poolers = poolers;
    preparation = new ShutdownPreparation(out, jobs);
    phase = new StateMachine<>(out, TRANSITIONS, new Idle());
  }

  public boolean holdsClients() {
    return switch (phase.get()) {
      case Pausing _, Recorded _ -> true;
      case Idle _, Reloading _, Answering _, Testing _, Checkpointing _, Restarting _ -> false;
    };
  }

  public void reloaded(Answer answer) {
    if (phase.get() instanceof Reloading) {
      phase.enter(new Answering(answer));
    }
  }

  /**
   * @param inService whether the server accepts writes, streams, or only waits for its delay
   */
  public void step(Observation seen, boolean inService) {
    StoredValue entry = seen.cluster().get(Key.REQUEST);
    boolean replaced = !entry.equals(served);
    served = entry;
    if (phase.get() instanceof Recorded) {
      phase.enter(Restarting.begin(seen));
      health.resetFailures();
      shutdown.begin(seen, "restarting PostgreSQL on request", preparation.archiveWait(seen));
      return;
    }
    if (replaced && phase.get() instanceof Preparing) {
      preparation.abandon();
    }
    ServerRequest request = seen.cluster().request();
    if (request == null || !request.node().equals(seen.node()) || request.lease() <= 0) {
      phase.enter(new Idle());
      return;
    }
    if (replaced
        || (phase.get() instanceof Restarting && request.verb() != ServerRequest.Verb.RESTARTS)) {
      phase.enter(new Idle());
    }
    switch (request.verb()) {
      case RELOAD -> reload(seen, request);
      case RESTART -> restart(seen, request);
      case RESTARTS -> awaitRestart(seen, request, inService);
      case UNKNOWN -> {}
    }
  }

  private void reload(Observation seen, ServerRequest request) {
    switch (phase.get()) {
      case Idle _ -> {
        phase.enter(new Reloading());
        out.command(new Command.Reload());
      }
      case Answering(Answer answer) when isPolicyPublished(seen) ->
          out.write(seen, request.answer(seen.cluster(), answer));
      case Reloading _, Answering _, Testing _, Preparing _, Recorded _, Restarting _ -> {}
    }
  }

  /** The next server to reload judges its own settings by this one's report. */
  private static boolean isPolicyPublished(Observation seen) {
    AgentReport self = seen.cluster().member(seen.node());
    return self == null
        || (self.mayLead() == seen.policy().mayLead()
            && self.traits().zone().equals(seen.policy().traits().zone()));
  }

  private void restart(Observation seen, ServerRequest request) {
    if (seen.paused()) {
      answer(
          seen,
          request,
          Answer.Outcome.REFUSED,
          "nothing was done: the cluster is in maintenance; run rale-pg resume first");
    } else if (Cutover.underWay(seen.cluster()) != null) {
      // The cutover's shutdown needs the archiver.
      preparation.abandon();
      answer(
          seen,
          request,
          Answer.Outcome.REFUSED,
          "nothing was done: a restore or an upgrade is under way");
    } else if (!seen.running() || jobs.isReplacingData()) {
      answer(
          seen,
          request,
          Answer.Outcome.REFUSED,
          "nothing was done: PostgreSQL is not running; see rale-pg list");
    } else {
      prepareRestart(seen, request);
    }
  }

  private void prepareRestart(Observation seen, ServerRequest request) {
    switch (phase.get()) {
      case Answering(Answer refusal) -> out.write(seen, request.answer(seen.cluster(), refusal));
      case Pausing(long since) -> {
        // A restart has no --force, and may be the cure for whatever keeps the poolers busy.
        if (!health.isServing(seen) || seen.since(since) >= POOLERS_MS || poolers.hold(seen)) {
          record(seen, request);
        }
      }
      case Checkpointing _ -> {
        if (!jobs.isFree() || !preparation.step(seen)) {
          return;
        }
        if (health.isServing(seen) && !seen.policy().poolers().isEmpty()) {
          phase.enter(new Pausing(seen.now()));
          out.pollSoon();
        } else {
          record(seen, request);
        }
      }
      case Idle _, Reloading _, Testing _, Recorded _, Restarting _ -> {
        if (jobs.isFree() && isTrialDue(seen)) {
          phase.enter(new Testing(seen.now()));
          jobs.run(new Job.TrialStart(), (_, result) -> trialEnded(result));
        }
      }
    }
  }

  /** A canceled trial is repeated after a pause, because a candidate cancels each one at once. */
  private boolean isTrialDue(Observation seen) {
    return !(phase.get() instanceof Testing last) || seen.since(last.since()) >= TRIAL_AGAIN_MS;
  }

  private void record(Observation seen, ServerRequest request) {
    out.write(seen, request.beginRestart(seen.cluster()), _ -> phase.enter(new Recorded()));
  }

  /** A trial that could not be made, as on a full disk, is no reason to refuse. */
  private void trialEnded(Job.Result result) {
    if (!(phase.get() instanceof Testing)) {
      return;
    }
    if (result instanceof Job.Result.Failed) {
      phase.enter(
          new Answering(
              new Answer(Answer.Outcome.REFUSED, "nothing was done: " + result.problem())),
          "PostgreSQL would not start again");
    } else {
      phase.enter(new Checkpointing());
      preparation = new ShutdownPreparation(out, jobs);
    }
  }

  private void awaitRestart(Observation seen, ServerRequest request, boolean inService) {
    out.pollSoon();
    Restarting begun = phase.get() instanceof Restarting known ? known : Restarting.begin(seen);
    Restarting restarting =
        new Restarting(
            begun.since(), begun.wasPrimary(), begun.startFailed() || health.failures() > 0);
    phase.enter(restarting);
    if (inService && restarting.wasPrimary() && seen.server() instanceof Server.Standby) {
      answer(
          seen,
          request,
          Answer.Outcome.FAILED,
          "PostgreSQL did not return as the primary, and is now a standby of %s; see rale-pg history"
              .formatted(seen.cluster().holder()));
    } else if (inService && restarting.startFailed()) {
      answer(
          seen,
          request,
          Answer.Outcome.FAILED,
          "PostgreSQL failed to start at first, and may be running with earlier settings; see"
              + " rale-pg check and the agent's log");
    } else if (inService && seen.writable()) {
      answer(seen, request, Answer.Outcome.DONE, "PostgreSQL was restarted, and accepts writes");
    } else if (inService && seen.server() instanceof Server.Standby standby) {
      String doing = standby.streaming() ? "streams" : "waits for its delay";
      answer(seen, request, Answer.Outcome.DONE, "PostgreSQL was restarted, and " + doing);
    } else if (!health.startProblem().isEmpty()) {
      answer(
          seen,
          request,
          Answer.Outcome.FAILED,
          "PostgreSQL was stopped, and could not be started: " + health.startProblem());
    } else if (health.failures() >= MAX_FAILED_STARTS) {
      answer(
          seen,
          request,
          Answer.Outcome.FAILED,
          "PostgreSQL was stopped, and keeps exiting; see rale-pg list");
    } else if (!jobs.isReplacingData()
        && health.stalledMs(seen, restarting.since()) > seen.policy().startTimeoutMs()) {
      answer(
          seen,
          request,
          Answer.Outcome.FAILED,
          "PostgreSQL is not in service after the restart; see rale-pg list");
    }
  }

  private void answer(
      Observation seen, ServerRequest request, Answer.Outcome outcome, String message) {
    out.write(seen, request.answer(seen.cluster(), new Answer(outcome, message)));
  }
}
