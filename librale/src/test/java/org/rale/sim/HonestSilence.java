package org.rale.sim;

import java.util.Map;
import java.util.TreeMap;
import org.rale.replica.ReplicaInput;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Checks that a process says "no change" only if it has applied all that any node had applied 3 s
 * and three election timeouts ago, by its own clock, and all that was applied before its start
 * (S-12).
 */
final class HonestSilence {
  private final NodeProcess process;
  private final World world;

  /** The highest index that any node had applied at each tick in which that index had risen. */
  private final TreeMap<Long, Long> applied = new TreeMap<>();

  private long ticks;

  HonestSilence(NodeProcess process, World world) {
    this.process = process;
    this.world = world;
    applied.put(0L, world.judges.applied.last());
  }

  /** Takes note of an input, before the node does. */
  void steps(ReplicaInput input) {
    if (input instanceof ReplicaInput.Woke woke) {
      ticks += woke.missedTicks();
    } else if (input instanceof ReplicaInput.Tick) {
      ticks++;
      long last = world.judges.applied.last();
      if (last != applied.lastEntry().getValue()) {
        applied.put(ticks, last);
      }
    }
  }

  void answered(Request request, Response response) {
    if (!isSilence(request, response)) {
      return;
    }
    long bound = 3_000 / Plan.TICK_MS + 3L * process.machine.config().raft().electionTicksMax();
    Map.Entry<Long, Long> then = applied.floorEntry(Math.max(0, ticks - bound));
    long own = process.replica().appliedIndex();
    if (own < then.getValue()) {
      throw new SimFailure(
          "node %d reports no change for %s at index %d, but %d had been applied %d ticks ago"
              .formatted(process.id(), request, own, then.getValue(), ticks - then.getKey()));
    }
  }

  private static boolean isSilence(Request request, Response response) {
    return request instanceof Request.Watch
        ? response instanceof Response.Events events && events.changes().isEmpty()
        : response instanceof Response.Failed failed && WatchCorrectness.isInVain(failed);
  }
}
