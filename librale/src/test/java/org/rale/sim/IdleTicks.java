package org.rale.sim;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.loop.Ticker;
import org.rale.raft.RaftSettings;
import org.rale.raft.Role;
import org.rale.replica.ReplicaInput;

/**
 * A node that says that it has nothing to do in the next ticks does nothing in them (S-13). Some
 * nodes are woken for each tick all the same, to see whether that is true.
 */
final class IdleTicks {
  private final NodeProcess process;
  private final boolean watches;

  /** How many of the next ticks the node called idle. */
  private long left;

  /** What the node did first since the last look. */
  private @Nullable Object act;

  /**
   * @param watches whether this node is woken for each tick
   */
  IdleTicks(NodeProcess process, boolean watches) {
    this.process = process;
    this.watches = watches;
  }

  /** The node did something that others can see. */
  void acted(Object what) {
    if (act == null) {
      act = what;
    }
  }

  /**
   * Looks at a turn that has ended.
   *
   * @param idle in how many of the next ticks the node says that it has nothing to do
   * @return for how many ticks to let it rest
   */
  long look(List<ReplicaInput> inputs, Ticker.Passed ticks, long idle) {
    int passed = ticks.idle().size() + ticks.due().size();
    boolean paused = !ticks.due().isEmpty() && ticks.due().get(0) instanceof ReplicaInput.Woke;
    if (inputs.isEmpty() && act != null && passed > 0 && passed <= left && !paused) {
      throw new SimFailure(
          "node " + process.id() + " called " + left + " ticks idle, and does in them: " + act);
    }
    requireAlert(idle);
    act = null;
    left = idle;
    return watches ? 0 : idle;
  }

  /** A follower that sleeps, and stands still without noticing it, still protects its leader. */
  private void requireAlert(long idle) {
    RaftSettings settings = process.machine.config().raft();
    long unnoticed = process.status().silentTicks() + idle + settings.pauseTicks();
    if (idle > 0
        && process.status().role() != Role.LEADER
        && unnoticed >= settings.electionTicksMin()) {
      throw new SimFailure(
          "node "
              + process.id()
              + " may take "
              + unnoticed
              + " ticks of its own sleep for silence of its leader");
    }
  }
}
