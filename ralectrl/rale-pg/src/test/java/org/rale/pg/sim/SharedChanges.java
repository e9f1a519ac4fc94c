package org.rale.pg.sim;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Roster;
import org.rale.agentkeys.SharedSettings;
import org.rale.agentkeys.Traits;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Policy;
import org.rale.sim.SimFailure;

/**
 * Changes the agents' shared settings as {@code rale-pg config} does, stands in for the code that
 * applies them, and judges rule P-27.
 */
final class SharedChanges {
  private final World world;

  /** Every change that an administrator has made. */
  private SharedSettings made = SharedSettings.NONE;

  /** The settings that each server had applied when it last asked for the lock. */
  private final Map<String, SharedSettings> requests = new HashMap<>();

  SharedChanges(World world) {
    this.world = world;
  }

  /** An empty value resets a setting. */
  void change(Map<String, String> values) {
    SharedSettings next = stored().with(values, world.epochMs());
    world.trace("operator", "shares", values);
    world.saw(Seen.SETTINGS_SHARED);
    Optional.ofNullable(next.values().get(SharedSettings.MODE))
        .ifPresent(mode -> world.commits.configured(Scenario.constant(Policy.Mode.class, mode)));
    made = made.merge(next);
    world.store.write(Update.NONE.put(Key.AGENT_SETTINGS, next.encode()));
  }

  /** Returns every server to its file. */
  void resetAll() {
    if (!made.entries().isEmpty()) {
      change(made.entries().keySet().stream().collect(Collectors.toMap(name -> name, _ -> "")));
    }
  }

  SharedSettings stored() {
    return Objects.requireNonNullElse(SharedSettings.of(world.store.state()), SharedSettings.NONE);
  }

  /** Returns the policy that follows from a machine's file and the settings on its disk. */
  static Policy policy(Machine machine) {
    Map<String, String> shared = machine.roster.settings().values();
    Policy file = machine.loaded;
    if (shared.isEmpty()) {
      return file;
    }
    String tolerance = shared.get(Traits.PAUSE_TOLERANCE);
    return machine.world.plan.policy(
        machine.name,
        Scenario.constant(
            Policy.Mode.class, shared.getOrDefault(SharedSettings.MODE, file.mode().word())),
        file.mayLead(),
        shared.getOrDefault("failover", file.fast() ? "fast" : "lease").equals("fast"),
        file.standIn(),
        tolerance == null
            ? Operator.toleranceOf(file)
            : Long.parseLong(tolerance.replace("ms", "")));
  }

  /** Answers {@link Action.Remember}. The answer may wait behind other inputs. */
  static void remember(AgentProcess agent, Roster roster) {
    Machine machine = agent.machine;
    boolean changed = !roster.settings().equals(machine.roster.settings());
    machine.roster = roster;
    if (changed) {
      agent.after(
          machine.world.dice.between(1, 100),
          () -> {
            machine.policy = policy(machine);
            agent.shared = machine.roster.settings();
            agent.deliver(new AgentInput.Reconfigured(machine.policy, agent.shared));
          });
    }
  }

  /** Notes with which settings an agent has asked for the lock. */
  void requested(AgentProcess agent, Update update) {
    if (update.changes().stream()
        .anyMatch(each -> each.path().equals(Key.PRIMARY.path()) && each.value() != null)) {
      requests.put(agent.machine.name, agent.shared);
    }
  }

  /** An agent must not get the lock with settings that are older than the store's. */
  private void judgeLock(ClusterState before, ClusterState after) {
    SharedSettings applied = requests.get(after.holder());
    SharedSettings stored =
        Objects.requireNonNullElse(SharedSettings.of(before), SharedSettings.NONE);
    if (applied != null
        && !world.restores.isPending()
        && before.get(Key.PRIMARY).revision() != after.get(Key.PRIMARY).revision()
        && !applied.merge(stored).equals(applied)) {
      throw new SimFailure(
          after.holder() + " takes the lock before it has applied " + stored.encode());
    }
  }

  /**
   * Only a restore takes a change back, and the next primary is chosen only once that is undone.
   */
  void storeChanged(ClusterState before, ClusterState after) {
    judgeLock(before, after);
    if (!before.has(Key.RESTORED) || after.has(Key.RESTORED) || after.reporter() == null) {
      return;
    }
    SharedSettings stored =
        Objects.requireNonNullElse(SharedSettings.of(after), SharedSettings.NONE);
    for (Machine machine : world.machines) {
      if (after.member(machine.name) != null
          && machine.roster.system().equals(after.system())
          && !stored.merge(machine.roster.settings()).equals(stored)) {
        throw new SimFailure(
            "the restore ends without the shared settings that " + machine + " knows");
      }
    }
  }
}
