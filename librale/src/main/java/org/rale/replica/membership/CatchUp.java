package org.rale.replica.membership;

import java.util.Optional;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.PeerStatus;
import org.rale.replica.node.NodeContext;

/**
 * Decides when a learner may become a voter.
 *
 * <p>The learner catches up in rounds (dissertation 4.2.1): each lasts until it has the log as it
 * was when the round began. It has caught up when a round takes no longer than an election timeout.
 * On a busy machine no round may ever be that quick, so a slower one counts if the learner then
 * lacks only a few entries, or if the quorum stays the same and no commit will wait for it.
 */
final class CatchUp {
  /** The longest round that can count, in milliseconds. */
  private static final long SLOW_ROUND_MS = 5_000;

  private static final long FEW_ENTRIES = 32;

  private final NodeContext context;
  private final int id;
  private long roundTarget = -1;
  private long roundSince;

  CatchUp(NodeContext context, int id) {
    this.context = context;
    this.id = id;
  }

  /** Follows the learner's progress, and returns whether to promote it now. Called in each turn. */
  boolean advance() {
    Optional<PeerStatus> peer = context.peer(id);
    if (peer.isEmpty()) {
      return false;
    }
    if (roundTarget < 0) {
      beginRound();
    }
    while (peer.get().match() >= roundTarget) {
      long ticks = context.now() - roundSince;
      beginRound();
      if (isQuickEnough(ticks)) {
        return keepsQuorum();
      }
    }
    return false;
  }

  private void beginRound() {
    roundTarget = context.raft().status().lastIndex();
    roundSince = context.now();
  }

  private boolean isQuickEnough(long ticks) {
    return ticks <= context.writePatience()
        || (ticks <= context.config.ticks(SLOW_ROUND_MS)
            && (isNear() || promoted().quorum() == context.membership().quorum()));
  }

  /** Whether the learner answers, has stored entries, and lacks only a few. */
  boolean isNear() {
    return context.hears(id) && match() > 0 && lag() <= FEW_ENTRIES;
  }

  /** How many entries the learner has not acknowledged. */
  long lag() {
    return context.raft().status().lastIndex() - match();
  }

  private long match() {
    return context.peer(id).map(PeerStatus::match).orElse(0L);
  }

  private boolean keepsQuorum() {
    Membership next = promoted();
    return context.heard(next) >= next.quorum();
  }

  /** The present membership with the learner as a voter. */
  Membership promoted() {
    Membership now = context.membership();
    return now.member(id).map(Member::asVoter).map(now::with).orElse(now);
  }
}
