package org.rale.replica.node;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.rale.clusterdb.Recovered;
import org.rale.raft.Entry;
import org.rale.raft.Membership;
import org.rale.raft.Payload;
import org.rale.raft.Raft;
import org.rale.wire.CompletedMove;
import org.rale.wire.LogSummary;

/** Compares what other nodes report with this node's log (S-24). */
record OwnHistory(NodeContext context) {
  /** What the log says about a move. */
  enum Fit {
    RECORDED,
    /** The log is not applied that far. */
    AHEAD,
    /**
     * The member has another address by now or is removed, and its address at that index is
     * forgotten.
     */
    ELSEWHERE,
    CONTRADICTED
  }

  Fit fit(CompletedMove move) {
    Raft raft = context.raft();
    return fit(move, raft.membershipAt(move.index()), raft.membershipIndex());
  }

  /** Judges by the file, which at a start has more of the former memberships than Raft keeps. */
  Fit fit(CompletedMove move, Recovered file) {
    Membership then = file.base().membership();
    for (Entry entry : file.entries()) {
      if (entry.index() <= move.index() && entry.payload() instanceof Payload.Members members) {
        then = members.membership();
      }
    }
    return fit(move, then, file.base().index());
  }

  private Fit fit(CompletedMove move, Membership then, long knownFrom) {
    if (move.index() <= context.raft().lastIndex()
        && move.memberIn(then).filter(member -> member.location().equals(move.to())).isPresent()) {
      return Fit.RECORDED;
    }
    if (move.index() > context.raft().appliedIndex()) {
      return Fit.AHEAD;
    }
    return move.index() >= knownFrom ? Fit.CONTRADICTED : Fit.ELSEWHERE;
  }

  /** Whether the disk is a member now, but not where this move has led. */
  boolean hasOtherAddress(CompletedMove move) {
    return move.memberIn(context.membership())
        .filter(member -> !member.location().equals(move.to()))
        .isPresent();
  }

  /**
   * Whether the terms prove that the other node has committed other entries. Equal terms prove
   * nothing, because two clusters can each elect a leader for the same term.
   */
  boolean differsFrom(LogSummary other) {
    long common = Math.min(other.index(), context.raft().appliedIndex());
    Map.Entry<Long, Long> last = other.terms().floorEntry(common);
    return (last != null && hasOtherTerm(common, last.getValue()))
        || other.terms().headMap(common, true).entrySet().stream()
            .anyMatch(first -> hasOtherTerm(first.getKey(), first.getValue()));
  }

  private boolean hasOtherTerm(long index, long term) {
    long own = context.raft().termAt(index);
    return own > 0 && own != term;
  }

  LogSummary summary() {
    return summary(context.raft().appliedIndex());
  }

  LogSummary summary(long committed) {
    Raft raft = context.raft();
    NavigableMap<Long, Long> terms = new TreeMap<>();
    for (long last = committed;
        last > 0 && raft.termAt(last) > 0 && terms.size() < LogSummary.MAX_TERMS;
        last = terms.firstKey() - 1) {
      terms.put(firstWithTermOf(last), raft.termAt(last));
    }
    return new LogSummary(committed, context.store().size(), terms);
  }

  private long firstWithTermOf(long index) {
    long term = context.raft().termAt(index);
    long before = 0;
    long first = index;
    while (first - before > 1) {
      long middle = (before + first) >>> 1;
      if (context.raft().termAt(middle) == term) {
        first = middle;
      } else {
        before = middle;
      }
    }
    return first;
  }
}
