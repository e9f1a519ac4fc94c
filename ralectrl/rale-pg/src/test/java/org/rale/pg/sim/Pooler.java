package org.rale.pg.sim;

import org.rale.agentkeys.Key;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Command;
import org.rale.sim.SimFailure;

/** The cluster's PgBouncer. Demands that the store always knows when it is paused (P-13). */
final class Pooler {
  private final World world;
  boolean paused;

  /** Whether an agent has ever stopped a primary on purpose while clients could reach it. */
  boolean clientsFailed;

  Pooler(World world) {
    this.world = world;
  }

  void pause(AgentProcess agent, long notAfter) {
    Machine machine = agent.machine;
    agent.after(
        world.dice.between(10, 100),
        () -> {
          if (!isReachable(machine) || machine.clock() > notAfter) {
            agent.deliver(new AgentInput.PoolersAnswered("the pooler does not answer", false));
            return;
          }
          paused = true;
          world.saw(Seen.POOLER_PAUSED);
          world.faults.aim(Faults.Moment.POOLERS, machine);
          boolean busy = machine.has(Trouble.POOLER_BUSY) || commitsWait(machine);
          agent.after(
              busy ? 1000 : 20,
              () ->
                  agent.deliver(
                      new AgentInput.PoolersAnswered(busy ? "the pooler is busy" : "", true)));
        });
  }

  void resume(AgentProcess agent) {
    agent.after(
        world.dice.between(10, 100),
        () -> {
          boolean reached = isReachable(agent.machine);
          paused &= !reached;
          agent.deliver(
              new AgentInput.PoolersAnswered(
                  reached ? "" : "the pooler does not answer", !reached));
        });
  }

  private boolean commitsWait(Machine machine) {
    return world.clientsAreBusy
        && machine.isWritable()
        && machine.postgres.autoConf.syncNames.equals(Command.NOBODY);
  }

  private static boolean isReachable(Machine machine) {
    return machine.isConnected() && !machine.has(Trouble.POOLER_CUT);
  }

  void primaryStops() {
    clientsFailed |= !paused;
  }

  /** An agent that finds the key can end the pause, whichever agent has died. */
  void judge() {
    if (paused && !world.store.state().has(Key.POOLERS) && !world.restores.wasEverRestored()) {
      throw new SimFailure("the pooler is paused, but the store does not say so");
    }
  }
}
