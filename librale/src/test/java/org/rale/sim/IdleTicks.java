package org.rale.sim;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.loop.Ticker;
import org.rale.raft.RaftSettings;
import org.rale.raft.Role;
import org.rale.replica.ReplicaInput;

/**
 * Checks that a node does nothing during the ticks that it has declared idle (S-13). Some nodes are
 * woken on every tick anyway, to verify that.
 */
final class IdleTicks {
  private final NodeProcess process;
  private final boolean watches;

  /** The remaining ticks that the node has declared idle. */
  private long left;

  /** The node's first action since the last check. */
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
   * Checks a completed turn.
   *
   * @param idle the number of coming ticks that the node declares idle
   * @return the number of ticks to let it sleep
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

  /** A sleeping follower that is paused without noticing would go on protecting its leader. */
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
