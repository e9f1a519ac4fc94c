package org.rale.replica.leases;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.rale.wire.LeaseMessage;
import org.rale.wire.LeaseMessage.Renewal;

/**
 * The last renewal of each lease that this node knows, and the clock that measures its age.
 *
 * <p>An age is never too high. The clock counts no more than the time that has passed, and neither
 * the time that a message spends on its way nor a fraction of a tick counts. So of two ages of the
 * same renewal the higher one is the better one. That is why delays don't add up as a renewal
 * passes from leader to leader.
 *
 * <p>Times are taken at the end of a turn. Before that, ticks that are due may not be counted yet.
 */
public final class Renewals {
  /**
   * @param tick a reading of the clock that is not before the renewal
   */
  private record Known(long term, long number, long tick) {
    boolean isAfter(long otherTerm, long otherNumber) {
      return term != otherTerm ? term > otherTerm : number > otherNumber;
    }

    Known orBetter(Known other) {
      boolean same = term == other.term && number == other.number;
      return (same ? tick <= other.tick : isAfter(other.term, other.number)) ? this : other;
    }
  }

  private final int tickMs;
  private final Map<Long, Known> byLease = new HashMap<>();
  private long now;

  /** These three are explained in {@link LeaseMessage.Report}. */
  private long completeBefore;

  private long summaryIndex;
  private long forgottenTerm;

  /**
   * @param startTerm the term in cluster.db when this process started
   */
  public Renewals(int tickMs, long startTerm) {
    this.tickMs = tickMs;
    this.forgottenTerm = startTerm;
  }

  /** The clock, in ticks. */
  public long now() {
    return now;
  }

  /** A reading of the clock that is not before anything that has happened so far. */
  public long nextTick() {
    return now + 1;
  }

  /** Moves the clock by ticks that have really passed. */
  public void advance(long ticks) {
    now += ticks;
  }

  /** Records a renewal that was made at or before the tick, unless a later one is known. */
  public void note(long lease, long term, long number, long tick) {
    byLease.merge(lease, new Known(term, number, tick), Known::orBetter);
  }

  /** The tick of the lease's last known renewal. */
  public OptionalLong renewedAt(long lease) {
    Known known = byLease.get(lease);
    return known == null ? OptionalLong.empty() : OptionalLong.of(known.tick());
  }

  public void ended(long lease) {
    byLease.remove(lease);
  }

  /** Forgets all leases but these. */
  void retain(Set<Long> leases) {
    byLease.keySet().retainAll(leases);
  }

  /** Takes a message of the leader of this node's term. Returns the answers: one or none. */
  public List<LeaseMessage> hear(LeaseMessage message) {
    return switch (message) {
      case LeaseMessage.Renewed(long term, long number, List<Long> leases) -> {
        leases.forEach(lease -> note(lease, term, number, nextTick()));
        yield List.of(new LeaseMessage.Noted(term, number));
      }
      case LeaseMessage.Summary summary -> {
        take(summary);
        yield List.of();
      }
      case LeaseMessage.Query(long term) -> List.of(report(term));
      // These are answers to a leader.
      case LeaseMessage.Noted _, LeaseMessage.Report _ -> List.of();
    };
  }

  private void take(LeaseMessage.Summary summary) {
    Set<Long> listed = new HashSet<>();
    summary.renewals().forEach(renewal -> listed.add(renewal.lease()));
    // A summary may be overtaken by renewals of leases that were granted after it.
    byLease
        .entrySet()
        .removeIf(entry ->
            !listed.contains(entry.getKey())
                && !entry.getValue().isAfter(summary.term(), summary.number()));
    merge(summary.renewals());
    completeAsOf(summary.term(), summary.index());
  }

  void merge(List<Renewal> renewals) {
    for (Renewal renewal : renewals) {
      long tick = nextTick() - renewal.ageMs() / tickMs;
      note(renewal.lease(), renewal.term(), renewal.number(), tick);
    }
  }

  private void completeAsOf(long beforeTerm, long index) {
    completeBefore = Math.max(completeBefore, beforeTerm);
    summaryIndex = Math.max(summaryIndex, index);
    forgottenTerm = 0;
  }

  /** For a leader that knows the last renewal of every lease. */
  LeaseMessage.Summary summarize(long term, long number, long appliedIndex) {
    // The leader also knows the renewals that it has yet to make in its term.
    completeAsOf(term + 1, appliedIndex);
    return new LeaseMessage.Summary(term, number, appliedIndex, all());
  }

  LeaseMessage.Report report(long term) {
    return new LeaseMessage.Report(term, completeBefore, summaryIndex, forgottenTerm, all());
  }

  private List<Renewal> all() {
    List<Renewal> all = new ArrayList<>(byLease.size());
    byLease.forEach((lease, known) -> {
      long ageMs = Math.min(Renewal.MAX_AGE_MS, Math.max(0, now - known.tick()) * tickMs);
      all.add(new Renewal(lease, known.term(), known.number(), ageMs));
    });
    return all;
  }
}
