package org.rale.replica.leases;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.rale.dstore.LeaseItem;
import org.rale.raft.Event;
import org.rale.raft.Membership;
import org.rale.replica.node.NodeContext;
import org.rale.wire.LeaseMessage;
import org.rale.wire.PeerMessage;

/**
 * A new leader's search for the last renewal of each lease.
 *
 * <p>Every renewal that a client was told of was noted by a majority, and the reports of a majority
 * include one of its nodes. That node noted the renewal before it entered this term. Two things can
 * break the argument, and a summary repairs both, because it has all renewals that came before it:
 *
 * <ul>
 *   <li>The node has restarted. Its report counts only if it got a summary since, or if another
 *       node knows all renewals of the terms that the former process reached.
 *   <li>The voters have changed, so that the two majorities need not overlap. So some node must
 *       have a summary that was made under the present membership.
 * </ul>
 *
 * <p>Without enough reports, every lease counts as renewed when this term began.
 */
public final class LeaseRecovery {
  /** The {@link LeaseMessage.Renewal#number} of a renewal that no client asked for. */
  private static final long ASSUMED = 0;

  /** A report without its renewals. */
  private record Memory(long completeBefore, long summaryIndex, long forgottenTerm) {}

  private final NodeContext context;
  private final Renewals renewals;
  private final long term;
  private final long beganAt;
  private final Map<Integer, Memory> reported = new HashMap<>();
  private long askAt;

  /** Begins the search. The entry that opened this leader's term must be applied. */
  public LeaseRecovery(NodeContext context, Renewals renewals) {
    this.context = context;
    this.renewals = renewals;
    this.term = context.raft().term();
    this.beganAt = renewals.nextTick();
    hear(context.nodeId(), renewals.report(term));
  }

  public void hear(int from, LeaseMessage.Report report) {
    renewals.merge(report.renewals());
    reported.put(
        from, new Memory(report.completeBefore(), report.summaryIndex(), report.forgottenTerm()));
  }

  /**
   * Goes on with the search.
   *
   * @return whether it is over, so that {@link Renewals} has the last renewal of every lease
   */
  public boolean advance() {
    if (context.store().leaseCount() == 0 || isComplete()) {
      finish(true);
      return true;
    }
    List<Integer> silent =
        context.membership().voters().stream().filter(id -> !reported.containsKey(id)).toList();
    if (silent.isEmpty()
        || renewals.now() - beganAt >= context.patience() + context.raft().diskAllowance()) {
      context.note(
          Event.Level.INFO,
          "no majority remembers when the leases were last renewed: each gets its full ttl");
      giveUp();
      return true;
    }
    if (renewals.now() >= askAt) {
      // Rarely, because the answer may be long.
      askAt = renewals.now() + context.config.raft().electionTicksMin();
      silent.forEach(
          id -> context.out.send(id, new PeerMessage.Leases(new LeaseMessage.Query(term))));
    }
    return false;
  }

  /** Ends the search without a result. */
  public void giveUp() {
    finish(false);
  }

  private boolean isComplete() {
    long membershipIndex = context.raft().membershipIndex();
    long completeBefore =
        reported.values().stream()
            .filter(memory -> memory.summaryIndex() >= membershipIndex)
            .mapToLong(Memory::completeBefore)
            .max()
            .orElse(0);
    Membership members = context.membership();
    long reliable =
        members.voters().stream()
            .map(reported::get)
            .filter(memory -> memory != null && memory.forgottenTerm() < completeBefore)
            .count();
    return reliable >= members.quorum();
  }

  /**
   * @param complete whether the reports had all renewals. A lease that none of them names was not
   *     promised to any client then, but it needs a deadline all the same
   */
  private void finish(boolean complete) {
    Set<Long> existing = new HashSet<>();
    for (LeaseItem item : context.store().leases()) {
      existing.add(item.id());
      if (!complete || renewals.renewedAt(item.id()).isEmpty()) {
        renewals.note(item.id(), term, ASSUMED, beganAt);
      }
    }
    renewals.retain(existing);
  }
}
