package org.rale.pg.sim;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Inventory;
import org.rale.pg.rules.model.Listening;
import org.rale.pg.rules.model.Policy;
import org.rale.sim.SimFailure;

/**
 * The address at which applications reach one machine, and the judge of the restarts for it.
 * Replication does not use that address, so it goes on even if the server counts as listening on
 * loopback alone.
 */
final class Addresses {
  private final Machine machine;

  /** The address as listen_addresses has it. */
  String item;

  /** Whether the server has no other address than this one and loopback. */
  boolean isOnlyOne;

  /** Whether the agent reports its listen_addresses, as that of release 0.9 does not. */
  boolean isReported = true;

  /** The run of PostgreSQL that began without the address. */
  private @Nullable Postgres deaf;

  private boolean tried;

  Addresses(Machine machine) {
    this.machine = machine;
    item = "apps-" + machine.name;
    isOnlyOne = !machine.world.plan.faults().isEmpty() && machine.world.plan.seed() % 2 == 0;
  }

  void started() {
    deaf =
        machine.has(Trouble.ADDRESS_ABSENT) || machine.has(Trouble.BIND_FAILS)
            ? machine.postgres
            : null;
    tried &= deaf != null;
  }

  boolean isServed() {
    return machine.postgres != null && machine.postgres != deaf;
  }

  Listening look() {
    if (machine.postgres == null || isServed()) {
      return Listening.COMPLETE;
    }
    Listening.Cause late = tried ? Listening.Cause.STILL_LATE : Listening.Cause.LATE;
    Listening.Cause cause = machine.has(Trouble.ADDRESS_ABSENT) ? Listening.Cause.ABSENT : late;
    return new Listening(List.of(new Listening.Gap(item, cause)), isOnlyOne);
  }

  Inventory addTo(Inventory inventory) {
    Map<String, String> settings = new HashMap<>(inventory.settings());
    settings.put(Inventory.LISTEN_ADDRESSES, item);
    return isReported ? inventory.withSettings(settings) : inventory;
  }

  void restarts() {
    machine.world.saw(Seen.RESTARTED_FOR_ADDRESS);
    if (tried) {
      throw new SimFailure(machine + " is restarted twice for one address");
    } else if (machine.isWritable() && machine.disk.log.stint().managed && !isOnlyOne) {
      throw new SimFailure(machine + " is restarted although clients reach it as the primary");
    }
    tried = true;
  }

  /** Demands that no restart is left undone, and then does those that are an administrator's. */
  static void settle(World world, Trials trials) {
    // A standby that has had its one restart stays out of the quorum until its hint is followed.
    world.machines.stream()
        .filter(machine -> machine.addresses.tried)
        .forEach(machine -> machine.addresses.deaf = null);
    for (Machine machine : world.machines) {
      if (world.plan.faults().contains(Fault.ADDRESS_LATE) && !machine.addresses.isServed()) {
        trials.calmDown();
        if (!world.await(60_000, () -> !machine.addresses.isOverdue())) {
          throw new SimFailure(machine + " is not restarted, although its address has come");
        }
        trials.settle();
        machine.addresses.deaf = null;
      }
    }
    if (world.plan.faults().contains(Fault.ADDRESS_LATE)) {
      world.await(3000, () -> false);
    }
  }

  private boolean isOverdue() {
    return !isServed()
        && !tried
        && (machine.isWritable() ? isOnlyOne : machine.policy.mode() != Policy.Mode.STRICT);
  }
}
