package org.rale.replica.leases;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.replica.node.NodeContext;
import org.rale.wire.LeaseMessage;
import org.rale.wire.PeerMessage;

/**
 * Tells the other nodes of the renewals that this leader makes in its term.
 *
 * <p>One batch is under way at a time. A majority that notes it also confirms that no later leader
 * was elected before the batch began, as a round of reads does (S-12).
 */
public final class Announcements {
  /** The interval between two summaries, in milliseconds. */
  public static final int SUMMARY_MS = 1_000;

  private final NodeContext context;
  private final Renewals renewals;
  private final long term;

  /** The number of the last renewals. */
  private long number;

  /** The batch that no majority has noted yet; null if there is none. */
  private LeaseMessage.@Nullable Renewed underWay;

  private final Set<Integer> noted = new HashSet<>();
  private long sendAt;
  private long summaryAt;
  private long summaryIndex;

  public Announcements(NodeContext context, Renewals renewals) {
    this.context = context;
    this.renewals = renewals;
    this.term = context.raft().term();
  }

  /** Renews a lease in this node's memory alone. */
  public void renew(long lease) {
    renewals.note(lease, term, ++number, renewals.nextTick());
  }

  /** Renews the leases, and begins to announce that. No other batch may be under way. */
  public void begin(List<Long> leases) {
    number++;
    leases.forEach(lease -> renewals.note(lease, term, number, renewals.nextTick()));
    underWay = new LeaseMessage.Renewed(term, number, leases);
    noted.clear();
    noted.add(context.nodeId());
    sendAt = renewals.now();
  }

  public void hear(int from, LeaseMessage.Noted answer) {
    if (underWay != null && answer.number() == underWay.number()) {
      noted.add(from);
    }
  }

  /**
   * Sends the batch to the voters that have not noted it, if that is due.
   *
   * @return whether a majority has noted it, or there is none
   */
  public boolean advance() {
    LeaseMessage.Renewed batch = underWay;
    Membership members = context.membership();
    if (batch == null || noted.stream().filter(members::isVoter).count() >= members.quorum()) {
      underWay = null;
      return true;
    }
    if (renewals.now() >= sendAt) {
      sendAt = renewals.now() + context.config.raft().heartbeatTicks();
      for (int voter : members.voters()) {
        if (!noted.contains(voter)) {
          context.out.send(voter, new PeerMessage.Leases(batch));
        }
      }
    }
    return false;
  }

  /** Makes a summary due, for a node that may have restarted. */
  public void summarizeSoon() {
    summaryAt = renewals.now();
  }

  /** Sends a summary, if one is due. This leader must know the last renewal of every lease. */
  public void summarize() {
    long applied = context.store().appliedIndex();
    long membershipIndex = context.raft().membershipIndex();
    boolean newMembership = summaryIndex < membershipIndex && membershipIndex <= applied;
    if (renewals.now() < summaryAt && !newMembership) {
      return;
    }
    summaryAt = renewals.now() + context.config.ticks(SUMMARY_MS);
    summaryIndex = applied;
    PeerMessage summary = new PeerMessage.Leases(renewals.summarize(term, number, applied));
    for (Member member : context.membership().members()) {
      if (member.id() != context.nodeId()) {
        context.out.send(member.id(), summary);
      }
    }
  }

  /** How many of the next ticks send nothing. */
  public long idleTicks() {
    return (underWay == null ? summaryAt : Math.min(sendAt, summaryAt)) - renewals.now() - 1;
  }
}
