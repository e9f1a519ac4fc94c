package org.rale.process.lab.bench;

import java.util.HashMap;
import java.util.Map;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Processes;

/** The processor time that each kind of process has used on each machine, up to one moment. */
final class ProcessorTimes {
  enum Kind {
    POSTGRESQL("PostgreSQL", "^\\S*postgres[: ]"),
    RALED("raled", "org.rale.raled.Main"),
    AGENT("agent", "org.rale.pg.Main"),
    /** The guard asks for grants with psql. */
    GUARD("guard", "postgresql/guard|^\\S*psql "),
    STAND_IN("stand-in", "DiscardingReceiver");

    final String title;
    private final String commandLine;

    Kind(String title, String commandLine) {
      this.title = title;
      this.commandLine = commandLine;
    }

    Processes on(Machine machine) {
      return machine.processes(commandLine);
    }
  }

  private record Group(Machine machine, Kind kind) {}

  private final long takenAt = System.nanoTime();
  private final Map<Group, Long> nanos = new HashMap<>();

  ProcessorTimes(PgCluster cluster) {
    for (Machine machine : cluster.machines()) {
      for (Kind kind : Kind.values()) {
        nanos.put(new Group(machine, kind), kind.on(machine).processorTime().toNanos());
      }
    }
  }

  /** Returns the average number of cores that these have kept busy since the earlier moment. */
  double coresSince(ProcessorTimes earlier, Machine machine, Kind kind) {
    Group group = new Group(machine, kind);
    return (double) (nanos.get(group) - earlier.nanos.get(group)) / (takenAt - earlier.takenAt);
  }
}
