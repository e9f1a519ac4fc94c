package org.rale.wire;

import java.util.List;

/**
 * A message that tells when leases were last renewed, so that a new leader can go on counting where
 * the former one stopped. Nodes keep this in memory only.
 */
public sealed interface LeaseMessage {
  /** The sender's term. A message of another term than the receiver's is ignored. */
  long term();

  /**
   * The last renewal of a lease that the sender knows.
   *
   * @param term the term of the leader that renewed the lease
   * @param number orders the renewals of that term
   * @param ageMs at least this many milliseconds have passed since the renewal
   */
  record Renewal(long lease, long term, long number, long ageMs) {
    /** The highest age, about 68 years. Above 24 days, ages travel in whole seconds. */
    public static final long MAX_AGE_MS = Integer.MAX_VALUE * 1_000L;
  }

  /**
   * The leader has just renewed these leases, and waits for {@link Noted}.
   *
   * @param number the {@link Renewal#number} of all of them
   */
  record Renewed(long term, long number, List<Long> leases) implements LeaseMessage {
    public Renewed {
      leases = List.copyOf(leases);
    }
  }

  /** The sender remembers the renewals with this number. */
  record Noted(long term, long number) implements LeaseMessage {}

  /**
   * The last renewal of every lease, from the leader.
   *
   * @param number the leader's highest {@link Renewal#number}
   * @param index the leader's applied index
   */
  record Summary(long term, long number, long index, List<Renewal> renewals)
      implements LeaseMessage {
    public Summary {
      renewals = List.copyOf(renewals);
    }
  }

  /** A new leader asks for a {@link Report}. */
  record Query(long term) implements LeaseMessage {}

  /**
   * All renewals that the sender remembers.
   *
   * @param completeBefore the sender knows all renewals of earlier terms, from a {@link Summary} or
   *     because it led; 0 if its process has had no summary
   * @param summaryIndex the index of the last summary
   * @param forgottenTerm the sender has restarted, and may have forgotten renewals that it noted in
   *     terms up to this one; 0 if a summary has replaced them since
   */
  record Report(
      long term, long completeBefore, long summaryIndex, long forgottenTerm, List<Renewal> renewals)
      implements LeaseMessage {
    public Report {
      renewals = List.copyOf(renewals);
    }
  }
}
