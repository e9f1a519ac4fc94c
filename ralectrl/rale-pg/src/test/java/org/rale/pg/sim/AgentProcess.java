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
    if (action instanceof Action.Exchange exchange) {
      if (world.sites != null && exchange.update() != null) {
        world.sites.writers.agentWrites(this, exchange.update());
      }
      if (exchange.update() != null) {
        world.shared.requested(this, exchange.update());
      }
      new Exchange(this, exchange);
    } else if (action instanceof Action.AskSite ask) {
      site.ask(ask.server());
    } else if (action instanceof Action.PublishSite publish) {
      site.publish(publish);
    } else if (action instanceof Action.Poll poll) {
      polls.begin(poll.commands());
    } else if (action instanceof Action.ProbeDisk) {
      Probes.probeDisk(this);
    } else if (action instanceof Action.AskWitnesses) {
      Probes.askWitnesses(this);
    } else if (action instanceof Action.Deadline deadline) {
      machine.deadline = deadline.at();
    } else if (action instanceof Action.ShortLease lease) {
      if (world.isTraced()
          && !(lease.grantors().equals(machine.shortLease.grantors())
              && lease.term() == machine.shortLease.term())) {
        world.trace(machine, "does", action);
      }
      machine.shortLease = lease;
    } else if (action instanceof Action.Transition transition) {
      machine.transitions.add(transition);
      world.trace(machine, transition.message(), "");
    } else {
      world.trace(machine, "does", action);
      Drills.judge(machine, action);
      if (action instanceof Action.Log line) {
        site.logged(line);
      } else if (action instanceof Action.Fence) {
        fence();
      } else if (action instanceof Action.Run run) {
        jobs.begin(run.job());
      } else if (action instanceof Action.PausePoolers pause) {
        world.pooler.pause(this, pause.notAfter());
      } else if (action instanceof Action.ResumePoolers) {
        world.pooler.resume(this);
      } else if (action instanceof Action.Cancel) {
        jobs.cancel();
      } else if (action instanceof Action.Promoted && machine.postgres != null) {
        machine.postgres.announced();
      } else if (action instanceof Action.RememberSync remember) {
        machine.syncObeyed = remember.obeyed();
      } else if (action instanceof Action.Remember remember) {
        SharedChanges.remember(this, remember.roster());
      } else if (action instanceof Action.Exit exit) {
        exit(exit.revoke());
      }
    }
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
