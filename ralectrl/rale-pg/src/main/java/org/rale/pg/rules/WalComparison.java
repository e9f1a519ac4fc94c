package org.rale.pg.rules;

import org.rale.postgres.Key;
import org.rale.postgres.Member;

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

  /** The token of the primary to which the state applies. */
  private long token = -1;

  /** The revision of {@link Key#ABANDONED}. Until it changes, all primaries have one history. */
  private long forcedAt;

  private long pendingSince;
  private State state = State.PENDING;

  WalComparison(Outbox out) {
    this.out = out;
  }

  /** Returns whether the server must not get any of the primary's WAL yet. */
  boolean holdsBack(Observation seen) {
    if (!seen.cluster().isAbandoned(seen.position().timeline())) {
      return false;
    }
    notePrimary(seen);
    Member leader = seen.cluster().leader();
    if (leader == null || !(leader.acceptsWrites() || leader.state() == Member.State.BUSY)) {
      // During a promotion no commit waits, and no inspection is possible.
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
  void inspected(Observation began, Job.Result.Inspected found) {
    notePrimary(began);
    state = found.differs() || differs() ? State.DIFFERS : State.MAY_FOLLOW;
  }

  boolean differs() {
    return state == State.DIFFERS;
  }

  /** Notes that the server has been repaired, or streams. */
  void settle() {
    state = State.MAY_FOLLOW;
  }

  private void notePrimary(Observation seen) {
    long revision = seen.cluster().get(Key.ABANDONED).revision();
    if (forcedAt != revision || (token != seen.token() && !differs())) {
      forcedAt = revision;
      token = seen.token();
      pendingSince = seen.now();
      state = State.PENDING;
    }
  }
}
