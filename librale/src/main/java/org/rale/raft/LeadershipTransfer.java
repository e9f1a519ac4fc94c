package org.rale.raft;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Hands leadership over to another node while both are alive (dissertation 3.10), because somebody
 * asked for it or because a voter of higher priority is available.
 *
 * <p>A hand-over for priority must not disturb the cluster without need:
 *
 * <ul>
 *   <li>The other voter must have been linked, answering and caught up without a break for {@link
 *       LeaderChanges#patience}. Each hand-over that it did not take doubles this time.
 *   <li>No member may be joining.
 *   <li>A leader that took over from a node of higher priority stays leader while that node is
 *       linked, because an operator wanted it so. Once that node has been away, it is treated like
 *       any other.
 * </ul>
 */
final class LeadershipTransfer {
  /** The token of a hand-over for priority, for which no client waits. */
  private static final long NOBODY_WAITS = Long.MIN_VALUE;

  private final Core core;
  private final Replication replication;

  /** The voters of higher priority that are steady, each with the tick since which it has been. */
  private final Map<Integer, Long> steadySince = new HashMap<>();

  /**
   * The leader that handed over to this node, or {@link Core#NOBODY}, also once that node is no
   * longer linked.
   */
  private int transferredFrom;

  /** The commit index at the last check for steady voters. */
  private long committedAtCheck;

  /** The tick of that check. */
  private long checkedAt;

  /** The node that is to take over; 0 if no hand-over is in progress. */
  private int target;

  /** The token of the client's request, or {@link #NOBODY_WAITS}. */
  private long token;

  private long deadline;

  /**
   * Whether the successor has ever been asked to take over. It is silent while it stores its vote.
   */
  private boolean mayCampaign;

  /** Whether the successor has been asked to take over since the last heartbeat. */
  private boolean asked;

  /**
   * @param transferredFrom the leader that handed over to this node, or {@link Core#NOBODY} if it
   *     was elected after a timeout
   */
  LeadershipTransfer(Core core, Replication replication, int transferredFrom) {
    this.core = core;
    this.replication = replication;
    this.transferredFrom = transferredFrom;
    this.committedAtCheck = Long.MAX_VALUE;
    this.checkedAt = core.now;
  }

  /**
   * Whether a hand-over is in progress. Proposals are refused meanwhile: otherwise the successor
   * could never catch up completely.
   */
  boolean isUnderWay() {
    return target != 0;
  }

  /** Schedules another request to the successor, because the last one may have been lost. */
  void askAgain() {
    asked = false;
  }

  void tick() {
    if (target != 0 && core.now >= deadline) {
      end("node " + target + " did not take over in time");
    }
    if (core.now - checkedAt >= core.settings.electionTicksMin()) {
      checkPriorities();
      checkedAt = core.now;
      committedAtCheck = core.commit();
    }
  }

  /** Returns how many of the next ticks have nothing to check. */
  long idleTicks() {
    return target != 0 ? 0 : checkedAt + core.settings.electionTicksMin() - core.now - 1;
  }

  void unlinked(int peer) {
    steadySince.remove(peer);
    if (peer == target) {
      end("the link to node " + target + " was lost");
    }
    if (peer == transferredFrom) {
      transferredFrom = Core.NOBODY;
    }
  }

  private void checkPriorities() {
    boolean keepsLeadership = core.timer.priorityOf(transferredFrom) > core.settings.priority();
    for (Progress peer : replication.peers()) {
      if (!keepsLeadership && isSteady(peer)) {
        steadySince.putIfAbsent(peer.peer, core.now);
      } else {
        steadySince.remove(peer.peer);
      }
    }
    steadySince.keySet().removeIf(peer -> !replication.isPeer(peer));
    long patience = core.leaderChanges.patience(core.now);
    steadySince.entrySet().stream()
        .filter(peer -> core.now - peer.getValue() >= patience)
        .map(Map.Entry::getKey)
        .max(Comparator.comparingInt(core.timer::priorityOf))
        .filter(_ -> target == 0 && !isBusy())
        .ifPresent(this::yieldTo);
  }

  /**
   * Whether a member is being added or gets a snapshot, which a change of leader would interrupt.
   */
  private boolean isBusy() {
    return core.memberships.currentIndex() > core.commit()
        || core.membership().voters().size() < core.membership().size()
        || replication.peers().stream().anyMatch(this::getsSnapshot);
  }

  /** Whether the peer really gets a snapshot; one that is down only needs it. */
  private boolean getsSnapshot(Progress peer) {
    return peer.mode() == Progress.Mode.SNAPSHOT
        && core.now - peer.heardAt() <= core.settings.snapshotTicks();
  }

  private boolean isSteady(Progress peer) {
    return core.membership().isVoter(peer.peer)
        && core.timer.priorityOf(peer.peer) > core.settings.priority()
        && peer.mode() == Progress.Mode.REPLICATE
        && peer.match() >= committedAtCheck
        && core.now - peer.acknowledgedAt() <= core.settings.electionTicksMin();
  }

  private void yieldTo(int better) {
    steadySince.clear();
    core.leaderChanges.yields();
    begin(better, NOBODY_WAITS);
    core.out.note(
        Event.Level.INFO,
        "node "
            + better
            + " is caught up and has priority "
            + core.timer.priorityOf(better)
            + ", this node "
            + core.settings.priority()
            + ": handing leadership over to it");
  }

  void transfer(long requestToken, int requested) {
    if (isUnderWay()) {
      core.out.add(new Effect.Refused(requestToken, Refusal.TRANSFERRING));
      return;
    }
    Optional<Integer> found =
        requested == 0 ? bestSuccessor() : Optional.of(requested).filter(this::mayTakeOver);
    if (found.isEmpty()) {
      core.out.add(new Effect.Refused(requestToken, Refusal.BAD_TARGET));
      return;
    }
    begin(found.get(), requestToken);
    core.out.note(Event.Level.INFO, "handing leadership over to node " + target);
  }

  private void begin(int successor, long requestToken) {
    target = successor;
    token = requestToken;
    // The successor stores the last entries, and then its own vote.
    deadline = core.now + core.leaseTicks(core.now) + 2L * core.delays.disk(core.now);
    asked = false;
    mayCampaign = false;
  }

  private boolean mayTakeOver(int id) {
    return hasStoredLately(id)
        && replication
            .peer(id)
            .isActive(core.now - core.leaseTicks(core.now), core.now, core.settings);
  }

  /**
   * Whether the node is another voter that has acknowledged entries recently, allowing for slow
   * disks.
   */
  private boolean hasStoredLately(int id) {
    return id != core.self()
        && core.membership().isVoter(id)
        && replication.isPeer(id)
        && replication.peer(id).mode() != Progress.Mode.LOST
        && core.now - replication.peer(id).acknowledgedAt()
            <= core.leaseTicks(core.now) + core.delays.disk(core.now);
  }

  private Optional<Integer> bestSuccessor() {
    return core.membership().voters().stream()
        .filter(this::mayTakeOver)
        .max(
            Comparator.<Integer>comparingLong(id -> replication.peer(id).match())
                .thenComparingInt(core.timer::priorityOf)
                .thenComparing(Comparator.reverseOrder()));
  }

  /** Asks the successor to take over as soon as it has all entries. */
  void advance() {
    if (target == 0 || asked) {
      return;
    }
    if (!(mayCampaign ? hasStoredLately(target) : mayTakeOver(target))) {
      end("node " + target + " does not answer");
    } else if (replication.peer(target).match() == core.log.lastIndex()) {
      asked = true;
      mayCampaign = true;
      core.out.send(target, new Message.TimeoutNow(core.term()));
    }
  }

  private void end(String why) {
    core.out.note(Event.Level.WARNING, "leadership transfer failed: " + why);
    if (token == NOBODY_WAITS) {
      core.leaderChanges.failed(core.now);
    } else {
      core.out.add(new Effect.Refused(token, Refusal.BAD_TARGET));
    }
    target = 0;
  }
}
