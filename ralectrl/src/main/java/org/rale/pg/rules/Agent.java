package org.rale.pg.rules;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.pg.cluster.Member;

/** The decisions of one agent. */
public final class Agent {
  /**
   * What an agent takes over from its predecessor, whose guard and PostgreSQL still run.
   *
   * @param lease the predecessor's lease; 0 if unknown
   * @param deadline the last {@link Action.Deadline}
   */
  public record Inheritance(long lease, long deadline) {}

  /**
   * @param instance see {@link Member#instance}
   * @param inheritance null if no PostgreSQL runs
   */
  public Agent(Policy policy, String instance, @Nullable Inheritance inheritance) {}

  /**
   * Takes an input, and returns what is to be done. The first input is a {@link Input.Tick}.
   *
   * @param now milliseconds of a monotonic clock that goes on while the machine is suspended
   * @param epochMs the time of day, which is only recorded
   */
  public List<Action> step(Input input, long now, long epochMs) {
    return List.of();
  }

  /** Returns when the next {@link Input.Tick} is due. It may change with each step. */
  public long wakeAt() {
    return 0;
  }
}
