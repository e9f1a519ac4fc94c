package org.rale.pg.sim;

import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.SharedSettings;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.pg.rules.Agent;
import org.rale.pg.rules.Caretaker;
import org.rale.pg.rules.RoleStatus;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;

/** One life of an agent or its caretaker: gives it its inputs, and carries out its actions. */
final class AgentProcess {
  final Machine machine;
  final Contracts contracts;
  final SiteChannel site;

  /** Until when the process is stopped by SIGSTOP. */
  long stoppedUntil;

  boolean stopRequested;

  /** The shared settings from which the agent's policy comes. */
  SharedSettings shared;

  /** How long the next agent takes to start once this one has exited. */
  long downMs = 1000;

  private final World world;
  private final Step rules;
  private final LongSupplier wakeAt;
  private final Polls polls;
  private final Jobs jobs;
  private @Nullable Agent agent;
  private boolean ended;
  private boolean announcing;

  /** When the next tick is scheduled, by the machine's clock. */
  private long alarm = Long.MAX_VALUE;

  private interface Step {
    List<Action> step(AgentInput input, long now, long epochMs);
  }

  AgentProcess(Machine machine, Agent agent) {
    this(machine, agent::step, agent::wakeAt);
    this.agent = agent;
  }

  AgentProcess(Machine machine, Caretaker caretaker) {
    this(machine, caretaker::step, caretaker::wakeAt);
  }

  private AgentProcess(Machine machine, Step rules, LongSupplier wakeAt) {
    this.machine = machine;
    this.rules = rules;
    this.wakeAt = wakeAt;
    world = machine.world;
    shared = machine.roster.settings();
    contracts = new Contracts(machine);
    polls = new Polls(this);
    jobs = new Jobs(this);
    site = new SiteChannel(this);
  }

  RoleStatus roleStatus() {
    return agent.roleStatus();
  }

  boolean isStopped() {
    return world.now() < stoppedUntil || machine.has(Trouble.SUSPENDED);
  }

  /** Runs something in this process: later if it is stopped, and never if it has ended. */
  void after(long delayMs, Runnable action) {
    world.schedule.after(
        delayMs,
        () -> {
          if (ended) {
            return;
          } else if (isStopped()) {
            long left = stoppedUntil - world.now();
            after(left > 0 ? Math.min(500, left) : world.dice.between(1, 100), action);
          } else {
            action.run();
          }
        });
  }

  void post(AgentInput input) {
    after(world.dice.between(1, 10), () -> deliver(input));
  }

  /** Like the watch, this announces changes that follow each other closely only once. */
  void announceChange() {
    if (!announcing) {
      announcing = true;
      after(
          world.dice.between(2, 25),
          () -> {
            announcing = false;
            deliver(new AgentInput.StoreChanged());
          });
    }
  }

  void exchanged(AgentInput result) {
    if (!(result instanceof AgentInput.Exchanged)) {
      world.trace(machine, "gets", result);
    }
    deliver(result);
  }

  void deliver(AgentInput input) {
    contracts.received(input);
    for (Action action : rules.step(input, machine.clock(), world.epochMs())) {
      contracts.began(action);
      perform(action);
    }
    if (agent != null && machine.cutOffMs() > World.TICK_MS) {
      Answers.published(machine, roleStatus());
    }
    setAlarm();
  }

  void resetAlarm() {
    alarm = Long.MAX_VALUE;
    setAlarm();
  }

  private void setAlarm() {
    long due = wakeAt.getAsLong();
    if (due < alarm) {
      alarm = due;
      after(machine.delayUntil(due), () -> ring(due));
    }
  }

  private void ring(long due) {
    if (due == alarm) {
      alarm = Long.MAX_VALUE;
      if (wakeAt.getAsLong() <= machine.clock()) {
        deliver(new AgentInput.Tick());
      } else {
        setAlarm();
      }
    }
  }

  private void perform(Action action) {
    if (world.isTraced() && isWorthTracing(action)) {
      world.trace(machine, "does", action);
    }
    Drills.judge(machine, action);
    switch (action) {
      case Action.Exchange exchange -> {
        if (world.sites != null && exchange.update() != null) {
          world.sites.writers.agentWrites(this, exchange.update());
        }
        if (exchange.update() != null) {
          world.shared.requested(this, exchange.update());
        }
        new Exchange(this, exchange);
      }
      case Action.AskSite ask -> site.ask(ask.server());
      case Action.PublishSite publish -> site.publish(publish);
      case Action.Poll poll -> polls.begin(poll.commands());
      case Action.ProbeDisk _ -> Probes.probeDisk(this);
      case Action.AskWitnesses _ -> Probes.askWitnesses(this);
      case Action.Deadline(long at) -> machine.deadline = at;
      case Action.ShortLease lease -> machine.shortLease = lease;
      case Action.Transition transition -> {
        machine.transitions.add(transition);
        world.trace(machine, transition.message(), "");
      }
      case Action.Log line -> site.logged(line);
      case Action.Fence _ -> fence();
      case Action.Run run -> jobs.begin(run.job());
      case Action.PausePoolers(long notAfter) -> world.pooler.pause(this, notAfter);
      case Action.ResumePoolers _ -> world.pooler.resume(this);
      case Action.Cancel _ -> jobs.cancel();
      case Action.Promoted _ -> {
        if (machine.postgres != null) {
          machine.postgres.announced();
        }
      }
      case Action.RememberSync(boolean obeyed) -> machine.syncObeyed = obeyed;
      case Action.Remember remember -> SharedChanges.remember(this, remember.roster());
      case Action.Exit exit -> exit(exit.revoke());
    }
  }

  /** Returns false for the routine actions, which would bury the others. */
  private boolean isWorthTracing(Action action) {
    return switch (action) {
      case Action.ShortLease lease ->
          !lease.grantors().equals(machine.shortLease.grantors())
              || lease.term() != machine.shortLease.term();
      case Action.Exchange _,
          Action.AskSite _,
          Action.PublishSite _,
          Action.Poll _,
          Action.ProbeDisk _,
          Action.AskWitnesses _,
          Action.Deadline _,
          Action.Transition _ ->
          false;
      case Action.Log _,
          Action.Fence _,
          Action.Run _,
          Action.PausePoolers _,
          Action.ResumePoolers _,
          Action.Cancel _,
          Action.Promoted _,
          Action.RememberSync _,
          Action.Remember _,
          Action.Exit _ ->
          true;
    };
  }

  private void fence() {
    if (machine.postgres == null) {
      post(new AgentInput.ServerChanged());
    } else {
      contracts.interrupts(machine.postgres);
      world.saw(machine.isWritable() ? Seen.PRIMARY_FENCED : Seen.STANDBY_FENCED);
      machine.postgres.kill();
    }
  }

  private void exit(long lease) {
    if (lease != 0 && !world.store.isDown() && !machine.has(Trouble.STORE_CUT)) {
      world.store.apply(new StoreCommand.LeaseRevoke(Origin.NONE, lease));
    }
    world.saw(Seen.AGENT_EXITED);
    machine.endAgent(downMs);
  }

  void end() {
    world.trace(machine, "agent has ended", "");
    ended = true;
    jobs.interrupt();
  }
}
