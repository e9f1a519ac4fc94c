package org.rale.pg.sim;

import java.util.Map;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.SharedSettings;
import org.rale.agentkeys.StoredValue;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Policy;

/** Does what the commands of rale-pg do to the store and to the configuration. */
final class Operator {
  private static final long REQUEST_MS = 30_000;

  private final World world;

  Operator(World world) {
    this.world = world;
  }

  void switchover(String target) {
    ClusterState state = world.store.state();
    if (state.has(Key.PRIMARY)
        && !state.has(Key.SWITCHOVER)
        && !state.has(Key.PAUSE)
        && !state.holder().equals(target)) {
      world.store.write(Update.NONE.putFor(Key.SWITCHOVER, "to=" + target, REQUEST_MS));
    }
  }

  void request(String verb, Machine machine) {
    if (world.store.state().request() == null) {
      long lease = world.store.grant(REQUEST_MS);
      String value = verb + " " + machine.name + " " + lease;
      world.store.write(Update.NONE.put(Key.REQUEST.path(), value, lease));
    }
  }

  /** Changes the mode for the cluster, or on one server after the other. */
  void changeMode(Policy.Mode mode) {
    if (world.dice.chance(0.5)) {
      world.shared.change(Map.of(SharedSettings.MODE, mode.word()));
      return;
    }
    for (Machine machine : world.machines) {
      world.after(0, 1000, () -> configure(machine, mode, machine.configured.mayLead()));
    }
  }

  void configureFailover(Machine machine, boolean fast) {
    machine.wantsFast = fast;
    configure(machine, machine.configured.mode(), machine.configured.mayLead());
  }

  void switchStandIn(Machine machine) {
    machine.wantsStandIn = !machine.wantsStandIn;
    world.trace(machine, "may use the stand-in:", machine.wantsStandIn);
    configure(machine, machine.configured.mode(), machine.configured.mayLead());
  }

  void configureTolerance(Machine machine, long toleranceMs) {
    world.trace(machine, "tolerates pauses of", toleranceMs);
    configure(machine, machine.configured.mode(), machine.configured.mayLead(), toleranceMs);
  }

  void configure(Machine machine, Policy.Mode mode, boolean mayLead) {
    configure(machine, mode, mayLead, toleranceOf(machine));
  }

  /** Returns the pause_tolerance in its rale-pg.conf, or {@link Plan#UNSET}. */
  static long toleranceOf(Machine machine) {
    return toleranceOf(machine.configured);
  }

  static long toleranceOf(Policy file) {
    return file.pauseToleranceMs() == file.cautiousToleranceMs()
        ? file.pauseToleranceMs()
        : Plan.UNSET;
  }

  private void configure(Machine machine, Policy.Mode mode, boolean mayLead, long toleranceMs) {
    machine.configured =
        world.plan.policy(
            machine.name, mode, mayLead, machine.wantsFast, machine.wantsStandIn, toleranceMs);
    world.commits.configured(mode);
    world.trace(
        machine,
        "is configured with mode " + mode + ", may lead: " + mayLead + ", fast:",
        machine.wantsFast);
    if (world.dice.chance(0.3)) {
      request("reload", machine);
    }
    if (machine.agent != null) {
      machine.agent.post(new AgentInput.ReloadRequested());
    }
  }

  void pause(long forMs) {
    world.saw(Seen.PAUSED);
    world.store.write(Update.NONE.put(Key.PAUSE, "a"));
    world.schedule.after(forMs, this::resume);
  }

  void resume() {
    world.store.write(Update.NONE.delete(Key.PAUSE));
  }

  /** Asks for a clone where an initdb has lost the race with another. */
  void reinitOtherSystems() {
    StoredValue system = world.store.state().get(Key.SYSTEM);
    for (Machine machine : world.machines) {
      machine.reinit |=
          machine.disk != null
              && machine.disk.pending == null
              && system.exists()
              && !machine.disk.system.equals(system.value());
    }
  }

  /** Returns whether a running server has data with which the rules allow a promotion. */
  boolean hasCandidate() {
    ClusterState state = world.store.state();
    Log known = world.commits.known();
    for (Machine machine : world.machines) {
      if (machine.up
          && machine.hasUsableData()
          && !needsLostWal(machine.disk)
          && (state.member(machine.name) == null || !state.member(machine.name).barred())
          && state.syncAllows(machine.name)
          && (!state.quorum().contains(machine.name) || hasQuorum(state))) {
        Log own = machine.disk.log.complete();
        boolean lossless = state.has(Key.SYNC) || machine.policy.mode() != Policy.Mode.OFF;
        long allowed = lossless ? 0 : world.plan.maximumLag();
        boolean current =
            known == null
                || (own.timeline() >= state.position().timeline()
                    && known.end() - own.shared(known) <= allowed);
        if (current && own.stint().managed) {
          return true;
        }
      }
    }
    return false;
  }

  /**
   * Returns whether these data can never open. A rewind leaves them in need of its source's next
   * record, which is gone if the source's disk is then rolled back.
   */
  private boolean needsLostWal(Disk disk) {
    Log own = disk.log.complete();
    return disk.consistentAt > disk.log.end()
        && world.machines.stream()
            .map(machine -> machine.disk)
            .noneMatch(other ->
                other != null && other.log.contains(own) && other.log.end() >= disk.consistentAt);
  }

  private boolean hasQuorum(ClusterState state) {
    return state.quorum().standbys().stream()
            .map(world::machine)
            .filter(machine -> machine.up && machine.hasUsableData())
            .filter(machine -> machine.disk.log.stint().managed)
            .count()
        >= state.quorum().neededForFailover();
  }

  /** Runs {@code rale-pg failover} if no server can be promoted, and the target is a standby. */
  void forceIfStuck(Machine target) {
    ClusterState state = world.store.state();
    AgentReport member = state.member(target.name);
    if ((state.has(Key.PRIMARY) && !state.isRestored())
        || state.has(Key.HANDOVER)
        || state.has(Key.PAUSE)
        || world.store.isDown()
        || member == null
        || member.state() != AgentReport.State.REPLICA
        || !target.hasUsableData()
        || !world.cutovers.isCurrent(target.disk)
        || (world.restores.isPending()
            ? !world.restores.needsOperator()
            : world.hasNoLeader() || hasCandidate())) {
      return;
    }
    Position position = new Position(member.timeline(), Math.min(member.lsn(), member.replayed()));
    Update update =
        Update.NONE
            .put(Key.POSITION, position.encode())
            .put(Key.ABANDONED, state.get(Key.TIMELINE).value())
            .putFor(Key.HANDOVER, target.name, REQUEST_MS);
    world.saw(Seen.FORCED);
    world.trace(target, "FAILOVER IS FORCED at", position.encode());
    if (!world.restores.isPending()) {
      acceptLoss(target, position);
    }
    world.store.write(state.has(Key.SYNC) ? update.put(Key.SYNC, target.name + " -") : update);
  }

  /** Gives up the commits that the target lacks at this position. */
  void acceptLoss(Machine target, Position position) {
    Log kept = world.logAt(position);
    world.commits.forced(
        target,
        kept != null && target.disk.log.contains(kept)
            ? kept
            : target.disk.log.cut(position.lsn()));
  }

  /** Keeps the data of a server that was promoted before its clone, as the warning offers. */
  void cancelReinitOfPrimary() {
    Machine primary = world.primary();
    if (primary != null) {
      primary.reinit = false;
    }
  }
}
