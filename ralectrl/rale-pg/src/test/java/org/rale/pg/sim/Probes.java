package org.rale.pg.sim;

import java.util.Set;
import java.util.TreeSet;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;

/** Answers an agent's probes of its disk, and of the servers' ports. */
final class Probes {
  private static final long CRAWL_MS = 2000;

  private Probes() {}

  /** A disk crawls if each sync outlasts stall_timeout, which is at least the tolerance. */
  static long crawlMs(World world) {
    return CRAWL_MS + Math.max(0, DataAtRisk.toleranceMs(world) - Plan.STALL_TIMEOUT_MS);
  }

  static void probeDisk(AgentProcess agent) {
    Machine machine = agent.machine;
    long ms =
        machine.has(Trouble.DISK_CRAWLS)
            ? crawlMs(machine.world)
            : machine.has(Trouble.DISK_HANGS) ? 200 : 2;
    agent.after(
        ms,
        () -> {
          if (machine.has(Trouble.DISK_HANGS)) {
            probeDisk(agent);
          } else {
            agent.deliver(
                machine.has(Trouble.DISK_FULL)
                    ? new AgentInput.DiskProbed("no space", 0)
                    : new AgentInput.DiskProbed("", Long.MAX_VALUE));
          }
        });
  }

  /** The witness is a further machine, which cuts between two servers don't affect. */
  static void askWitnesses(AgentProcess agent) {
    World world = agent.machine.world;
    Set<String> reached = new TreeSet<>();
    Set<String> unreached = new TreeSet<>();
    if (!agent.machine.has(Trouble.STORE_CUT) && !world.store.isDown()) {
      for (Machine machine : world.machines) {
        boolean open = machine.isConnected() && machine.postgres != null && !machine.barsWitness;
        (open ? reached : unreached).add(machine.name);
      }
    }
    int failures =
        !unreached.contains(agent.machine.name)
            ? 0
            : agent.machine.barsWitness ? 1 : world.machines.size();
    agent.after(
        world.dice.between(5, Action.AskWitnesses.TIMEOUT_MS),
        () -> agent.deliver(new AgentInput.Witnessed(reached, unreached, failures)));
  }
}
