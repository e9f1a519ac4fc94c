package org.rale.pg.sim;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.rale.sim.SimFailure;

/** Demands that agents never write two histories under one timeline number. */
final class Timelines {
  private final World world;
  private final Map<Long, Stint> last = new HashMap<>();

  /** The numbers of other clusters' history files in the archive. */
  private final Set<Long> foreign = new HashSet<>();

  Timelines(World world) {
    this.world = world;
  }

  void addForeign(long timeline) {
    foreign.add(timeline);
    world.archivedHistories.add(timeline);
  }

  /** Forgets the foreign numbers, because an agent can't find them while the archive hangs. */
  void excuseForeign() {
    foreign.clear();
  }

  void opened(Stint stint) {
    Stint earlier = last.put(stint.timeline, stint);
    if (earlier != null && !stint.base.equals(earlier.upTo(earlier.end))) {
      throw new SimFailure(
          stint + " begins at " + stint.base + ", but " + earlier + " ended at " + earlier.end);
    }
    if (stint.timeline < stint.base.timeline() || foreign.contains(stint.timeline)) {
      throw new SimFailure(stint + " has a number that was taken");
    }
  }

  /** Frees the number of a restored database that was deleted before any other server saw it. */
  void discarded(Stint stint) {
    last.remove(stint.timeline, stint);
  }

  /** Forgets all numbers, because an upgrade begins at 1 again. */
  void startOver() {
    last.clear();
    foreign.clear();
  }
}
