package org.rale.raled;

import java.util.concurrent.TimeUnit;
import org.rale.replica.ClusterView;

/** Measures how long this node has known its current leader, or has had none. */
final class LeaderAge {
  /**
   * @param id -1 if no leader is known
   * @param term the leader's term; 0 without a leader, since failed elections raise the term
   * @param nanos when this state began
   */
  private record Leader(int id, long term, long nanos) {}

  private volatile Leader leader = new Leader(-1, 0, System.nanoTime());

  /** Called on the node's loop with each new view. */
  void viewChanged(ClusterView view) {
    Leader before = leader;
    long term = view.leaderId() < 0 ? 0 : view.term();
    if (view.leaderId() != before.id || term != before.term) {
      leader = new Leader(view.leaderId(), term, System.nanoTime());
    }
  }

  /** Returns the time in milliseconds. */
  long ms() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - leader.nanos);
  }
}
