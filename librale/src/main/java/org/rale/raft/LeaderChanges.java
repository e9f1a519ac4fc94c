package org.rale.raft;

import java.util.ArrayDeque;

/**
 * Counts recent changes of leadership, to decide how soon leadership may move to a node of higher
 * priority.
 *
 * <p>Each change makes the next such move rarer. Otherwise two nodes could keep taking leadership
 * from each other.
 */
final class LeaderChanges {
  /**
   * Changes are remembered for this many times {@link RaftSettings#steadyTicks}: ten minutes with
   * the usual 10 s.
   */
  private static final int MEMORY = 60;

  /** The wait is doubled at most this many times: up to 320 s with the usual 10 s. */
  private static final int MAX_DOUBLINGS = 5;

  private final int self;
  private final int steadyTicks;
  private final ArrayDeque<Long> changes = new ArrayDeque<>();

  /**
   * The ticks of failed transfers to a higher priority, after which this node still led, or led
   * again.
   */
  private final ArrayDeque<Long> failures = new ArrayDeque<>();

  private int last = Core.NOBODY;

  /** Whether this node is handing over to a higher priority, and no new leader is known yet. */
  private boolean yielding;

  LeaderChanges(RaftSettings settings) {
    this.self = settings.nodeId();
    this.steadyTicks = settings.steadyTicks();
  }

  /** Notes which node leads now. */
  void leads(int leader, long now) {
    if (last != Core.NOBODY && leader != last) {
      note(changes, now);
    }
    last = leader;
    if (yielding && leader == self) {
      failed(now);
    } else if (yielding) {
      yielding = false;
      failures.clear();
    }
  }

  /** Notes that this node begins to hand over to a node of higher priority. */
  void yields() {
    yielding = true;
  }

  /** Notes that the hand-over failed. */
  void failed(long now) {
    yielding = false;
    note(failures, now);
  }

  private static void note(ArrayDeque<Long> events, long now) {
    events.add(now);
    if (events.size() > MAX_DOUBLINGS + 1) {
      events.remove();
    }
  }

  /**
   * Returns for how many ticks a node of higher priority must have been steady before leadership
   * moves to it. The first change of leadership is free, because it made the current leader; each
   * further change and each failed hand-over doubles the time.
   */
  long patience(long now) {
    forget(changes, now);
    forget(failures, now);
    int doublings = Math.max(0, changes.size() - 1) + failures.size();
    return (long) steadyTicks << Math.min(MAX_DOUBLINGS, doublings);
  }

  private void forget(ArrayDeque<Long> events, long now) {
    while (!events.isEmpty() && now - events.peek() > (long) MEMORY * steadyTicks) {
      events.remove();
    }
  }
}
