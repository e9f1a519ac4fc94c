package org.rale.raled.etcd.service;

import org.rale.raled.io.GuardedLoop;
import org.rale.replica.ClusterView;

/** Notices when this node has known no leader for longer than an election takes. */
final class LeaderLoss {
  /** How long to wait for another leader, in milliseconds. */
  static final int TIMEOUT_MS = 2_000;

  private final GuardedLoop timer;
  private final Runnable lost;

  /** Counts the changes between a known and an unknown leader. Written by the node's loop alone. */
  private volatile int changes;

  /** The change that was followed by no leader in time. */
  private volatile int lostSince = -1;

  private boolean leaderless;

  /**
   * @param timer the thread on which {@code lost} is called
   */
  LeaderLoss(GuardedLoop timer, Runnable lost) {
    this.timer = timer;
    this.lost = lost;
  }

  /** Called on the node's loop with each new view. */
  void viewChanged(ClusterView view) {
    boolean none = view.leaderId() < 0;
    if (none == leaderless) {
      return;
    }
    leaderless = none;
    int change = changes + 1;
    changes = change;
    if (none) {
      timer.schedule(() -> check(change), TIMEOUT_MS);
    }
  }

  /** Whether there has been no leader for longer than an election takes. */
  boolean isLost() {
    return lostSince == changes;
  }

  private void check(int change) {
    if (changes == change) {
      lostSince = change;
      lost.run();
    }
  }
}
