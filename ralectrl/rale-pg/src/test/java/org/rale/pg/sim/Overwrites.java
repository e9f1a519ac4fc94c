package org.rale.pg.sim;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.model.Consent;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.sim.SimFailure;

/** Does what the option --in-place does, and judges every overwriting against P-15. */
final class Overwrites {
  static final String WITHDRAWAL = "withdraw it to keep the data";

  private final World world;
  private final Map<Machine, Consent> given = new HashMap<>();

  private final Set<Machine> condemned = new HashSet<>();

  /** The primary that the plan of each consent named. */
  private final Map<Machine, String> primaries = new HashMap<>();

  /** Whether the operator adds the option to every command that has it. */
  boolean chosen;

  Overwrites(World world) {
    this.world = world;
  }

  void reinit(Machine machine) {
    ClusterState state = world.store.state();
    if (machine.disk != null
        && (world.hasNoLeader() || (world.primary() != null && world.primary() != machine))) {
      // As in the real poll, the consent to a cutover takes precedence.
      boolean superseded = consent(machine) instanceof Consent.ToCutover;
      machine.reinit = true;
      condemned.add(machine);
      Machine remote = state.site().state().follows() ? world.sites.other(world).primary() : null;
      if (chosen && (state.hasPrimary() || remote != null) && !superseded) {
        give(
            machine,
            new Consent.ToReinit(state.get(Key.LAST).revision(), /* discards= */ false),
            remote == null ? state.holder() : remote.name);
      }
    }
  }

  void give(Machine machine, Consent consent, String primary) {
    machine.reinit = true;
    given.put(machine, consent);
    primaries.put(machine, primary);
  }

  /** Unlike the real poll, this leaves it to the rules to notice that a consent has lapsed. */
  Consent consent(Machine machine) {
    if (!machine.reinit) {
      given.remove(machine);
    }
    return machine.disk != null && machine.disk.overwritten
        ? new Consent.Used()
        : given.getOrDefault(machine, Consent.NONE);
  }

  /** Adds the poll's warning of a request that an administrator has made. */
  List<Problem> warnings(Machine machine) {
    List<Problem> warnings = new ArrayList<>(machine.findings);
    if (isCondemned(machine)) {
      warnings.add(Problem.of(ProblemCode.REINIT_PENDING, "rale-pg reinit was run", WITHDRAWAL));
    }
    return warnings;
  }

  private boolean isCondemned(Machine machine) {
    if (!machine.reinit) {
      condemned.remove(machine);
    }
    return condemned.contains(machine);
  }

  /** Withdraws the requests that have lapsed, would lose commits, or have no primary to clone. */
  void withdrawUnusable() {
    for (Machine machine : world.machines) {
      AgentReport member = world.store.state().member(machine.name);
      if (isCondemned(machine)
          && !world.store.state().has(Key.PRIMARY)
          && member != null
          && member.state() == AgentReport.State.DEAD) {
        machine.reinit = false;
        machine.suspect = true;
      }
    }
    given.forEach((machine, consent) -> {
      Job.Clone.Method method = consent.allows(world.store.state());
      AgentReport member = world.store.state().member(machine.name);
      Problem problem = member == null ? null : member.agent().problem();
      if (member != null
          && member.state() != AgentReport.State.CLONE
          && (method == Job.Clone.Method.BESIDE
              || (problem != null && problem.code() == ProblemCode.CLONE_FAILED))) {
        machine.reinit = false;
        machine.suspect = true;
      }
    });
    given.keySet().removeIf(machine -> !machine.reinit);
  }

  /** The job's own check, which like pg_waldump goes by the history files. */
  static boolean isRefused(Machine machine, Postgres source, Job.Clone job) {
    Disk disk = machine.disk;
    return job.method() == Job.Clone.Method.IN_PLACE
        && disk != null
        && (job.keep()
            || (disk.role != Data.Role.HALF_REWOUND
                && disk.log.hasCommitAfter(disk.log.wal().forkFrom(source.disk.log.wal()).lsn())));
  }

  void clones(Machine machine, Postgres source) {
    Disk disk = machine.disk;
    if (disk.overwritten) {
      return;
    }
    if (!source.machine.name.equals(primaries.get(machine))) {
      throw new SimFailure(machine + " is overwritten from " + source.machine + " without consent");
    } else if (world.store.state().quorum().contains(machine.name) && !world.restores.isPending()) {
      throw new SimFailure(machine + " is overwritten while the key sync names it");
    } else if (given.get(machine) instanceof Consent.ToReinit
        && disk.role != Data.Role.HALF_REWOUND
        && disk.log.hasCommitAfter(disk.log.shared(source.disk.log))) {
      throw new SimFailure(machine + " is overwritten with commits that the primary lacks");
    }
    world.saw(Seen.STANDBY_OVERWRITTEN);
    overwrite(disk);
  }

  /** Judges the moment at which the last primary gets permission to overwrite itself. */
  void requireWholeElsewhere(Machine primary) {
    Log last = primary.disk.log;
    if (last.stint().destroyed < last.end()
        && world.machines.stream()
            .noneMatch(
                each -> each != primary && each.disk != null && each.disk.log.contains(last))) {
      throw new SimFailure(primary + " may be overwritten, but no standby has " + last);
    }
  }

  void restores(Machine machine) {
    world.saw(Seen.PRIMARY_OVERWRITTEN);
    overwrite(machine.disk);
  }

  private static void overwrite(Disk disk) {
    disk.overwritten = true;
    disk.role = Data.Role.HALF_REWOUND;
  }
}
