package org.rale.process.lab.bench;

import java.util.EnumMap;
import java.util.Map;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Processes;
import org.rale.process.lab.Server;

/** The processor time that each kind of process has used on all machines, up to one moment. */
final class ProcessorTimes {
  enum Kind {
    POSTGRESQL,
    STAND_IN,
    RALED,
    AGENT,
    GUARD
  }

  private final long takenAt = System.nanoTime();
  private final Map<Kind, Long> nanos = new EnumMap<>(Kind.class);

  ProcessorTimes(PgCluster cluster) {
    for (Machine machine : cluster.machines()) {
      add(Kind.RALED, machine.raled());
    }
    for (Server server : cluster.servers()) {
      add(Kind.POSTGRESQL, server.postgres());
      add(Kind.STAND_IN, server.processes("DiscardingReceiver"));
      add(Kind.AGENT, server.agent());
      // The guard asks for grants with psql.
      add(Kind.GUARD, server.processes("postgresql/guard|^\\S*psql "));
    }
  }

  private void add(Kind kind, Processes processes) {
    nanos.merge(kind, processes.processorTime().toNanos(), Long::sum);
  }

  /** Returns the average number of cores that this kind has kept busy since the earlier moment. */
  double coresSince(ProcessorTimes earlier, Kind kind) {
    return (double) (nanos.get(kind) - earlier.nanos.get(kind)) / (takenAt - earlier.takenAt);
  }
}
