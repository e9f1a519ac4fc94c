package org.rale.replica.membership;

import org.rale.replica.node.NodeContext;

/** The time after its start in which an empty node listens for a former cluster (S-22). */
final class FoundingWait {
  private final NodeContext context;
  private long ticksLeft;
  private long lastTick;

  FoundingWait(NodeContext context) {
    this.context = context;
    int waitMs = context.config.foundingWaitMs();
    this.ticksLeft = waitMs <= 0 ? 0 : context.config.ticks(waitMs);
  }

  void tick() {
    // A paused process accepts no connections, so a long pause counts only as a short one (S-13).
    long longestStep = context.config.ticks(context.config.foundingWaitMs() / 10);
    ticksLeft = Math.max(0, ticksLeft - Math.min(context.now() - lastTick, longestStep));
    lastTick = context.now();
  }

  long ticksLeft() {
    return ticksLeft;
  }

  boolean isOver() {
    return ticksLeft == 0;
  }
}
