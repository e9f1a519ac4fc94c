package org.rale.pg.rules.repair;

import org.rale.agentkeys.Key;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.model.Job;

/**
 * Holds back a server on an abandoned timeline until its WAL has been compared with the primary's
 * (P-07). A primary that was forced may have another timeline under the same number, and PostgreSQL
 * would replay one after the other.
 */
final class WalComparison {
  /** Commits that wait for this standby may hold every connection that an inspection could use. */
  private static final long PATIENCE_MS = 10_000;

  private enum State {
    PENDING,
    MAY_FOLLOW,
    DIFFERS
  }

  private final Outbox out;

  /** The {@link Upstream#tenure} to which the state applies. */
  private long tenure = -1;

  /** The revision of {@link Key#ABANDONED}. Until it changes, all primaries have one history. */
  private long forcedAt;

  private long pendingSince;
  private State state = State.PENDING;

  WalComparison(Outbox out) {
    this.out = out;
  }

  /** Returns whether the server must not get any of the primary's WAL yet. */
  boolean holdsBack(Observation seen, Upstream source) {
    if (!seen.cluster().isAbandoned(seen.position().timeline())) {
      return false;
    }
    noteSource(seen, source);
    if (source.state() == Upstream.State.NOT_READY) {
      // No inspection is possible yet, and no commit waits. A slow promotion would otherwise use
      // up the time, and this server would follow without a comparison.
      pendingSince = seen.now();
    }
    if (state == State.PENDING && seen.since(pendingSince) >= PATIENCE_MS) {
      state = State.MAY_FOLLOW;
      out.warn("could not compare this server's WAL with the new primary's: following it anyway");
    }
    return state != State.MAY_FOLLOW;
  }

  /**
   * Notes the result of an inspection. A difference is remembered, because the primary may remove
   * the WAL that shows it.
   *
   * @param began the observation at the start of the inspection
   */
  void inspected(Observation began, Upstream source, Job.Result.Inspected found) {
    noteSource(began, source);
    state = found.differs() || differs() ? State.DIFFERS : State.MAY_FOLLOW;
  }

  boolean differs() {
    return state == State.DIFFERS;
  }

  /** Notes that the server has been repaired, or streams. */
  void settle() {
    state = State.MAY_FOLLOW;
  }

  private void noteSource(Observation seen, Upstream source) {
    long revision = seen.cluster().get(Key.ABANDONED).revision();
    if (forcedAt != revision || (tenure != source.tenure() && !differs())) {
      forcedAt = revision;
      tenure = source.tenure();
      pendingSince = seen.now();
      state = State.PENDING;
    }
  }
}
