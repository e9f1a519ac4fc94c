package org.rale.pg.sim;

import org.jspecify.annotations.Nullable;
import org.rale.dstore.StoreCommand;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Server;
import org.rale.sim.SimFailure;

/** Demands that an agent keeps the rules of its actions, does not spin, and lets promotions end. */
final class Contracts {
  private static final int MOST_STEPS_PER_SECOND = 400;

  private final Machine machine;
  private boolean exchanging;
  private boolean polling;
  private boolean exited;
  private @Nullable Job job;
  private long second;
  private int steps;

  Contracts(Machine machine) {
    this.machine = machine;
  }

  static StoreCommand.Txn checked(StoreCommand.Txn txn) {
    if (txn.fault() != null) {
      throw new SimFailure("raled would refuse an update: " + txn.fault());
    }
    return txn;
  }

  void received(AgentInput input) {
    steps = second == machine.world.now() / 1000 ? steps + 1 : 1;
    second = machine.world.now() / 1000;
    require(steps <= MOST_STEPS_PER_SECOND || machine.world.clocksWereWrong, "spins");
    if (input instanceof AgentInput.Polled) {
      polling = false;
    } else if (input instanceof AgentInput.JobEnded) {
      job = null;
    } else if (input instanceof AgentInput.ExchangeResult) {
      exchanging = false;
    }
  }

  void began(Action action) {
    require(!exited, "acts after its exit");
    if (action instanceof Action.Exchange) {
      require(!exchanging, "begins a second exchange");
      exchanging = true;
    } else if (action instanceof Action.Poll) {
      require(!polling, "begins a second poll");
      polling = true;
    } else if (action instanceof Action.Run run) {
      require(job == null, "begins a second job");
      job = run.job();
      require(!(job instanceof Job.Initdb) || machine.disk == null, "runs initdb on a database");
    } else if (action instanceof Action.Exit) {
      require(machine.postgres == null || machine.postgres.isDying(), "leaves PostgreSQL running");
      exited = true;
    }
  }

  void starts(boolean resume) {
    Disk disk = machine.disk;
    require(disk == null || disk.pending == null, "starts a database whose cutover is undecided");
    require(disk != null && disk.role != Data.Role.HALF_REWOUND, "starts without a database");
    require(!(job instanceof Job.OfRepair), "starts during a copy");
    require(!resume || disk.ending == Server.Ending.CLEAN, "resumes without a clean shutdown");
  }

  /** Judges a stop or a fence. */
  void interrupts(Postgres postgres) {
    boolean hasReason =
        machine.world.now() < machine.disturbedUntil
            || (machine.agent != null && machine.agent.stopRequested)
            || machine.world.clocksWereWrong;
    require(
        hasReason || !postgres.recovery.isPromotionAdvancing(),
        "ends a promotion that makes progress");
  }

  private void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new SimFailure("the agent of " + machine + " " + otherwise);
    }
  }
}
