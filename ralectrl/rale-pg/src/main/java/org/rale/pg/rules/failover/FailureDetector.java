package org.rale.pg.rules.failover;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import org.rale.agentkeys.AgentReport;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.lock.LeaseExtension;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;

/** Decides whether a standby's primary has been silent for too long, allowing for recent pauses. */
final class FailureDetector {
  static final long LONGEST_SILENCE_MS = 3000;

  private static final long SHORTEST_SILENCE_MS = Policy.SHORTEST_TOLERANCE_MS;

  /** Linux's scheduler lets a process run for up to this long before it chooses again. */
  private static final long TIME_SLICE_MS = 3;

  /** A pause lengthens the silence that counts. Its effect halves in this time. */
  private static final long MEMORY_MS = 15_000;

  /** How long the primary's guard has to call a standby that has just begun to listen. */
  private static final long FIRST_CALL_MS = 700;

  /** An election in raled takes less time than this. A longer wait points to the network. */
  private static final long OUTAGE_MS = 600;

  private static final long LONGEST_GRACE_MS = 2500;

  private long listeningSince = Long.MAX_VALUE;
  private long graceEndsAt = LONG_AGO;

  /** When the primary was last heard; {@link Observation#LONG_AGO} until its guard has called. */
  private long heardAt = LONG_AGO;

  private long term;
  private long silenceMs;
  private long longestPause;
  private long longestPauseAt;
  private long objectedAt = LONG_AGO;

  /** Notes that the local server can't listen, because it is not a running standby. */
  void loseContact() {
    listeningSince = Long.MAX_VALUE;
    heardAt = LONG_AGO;
    silenceMs = 0;
  }

  /** Starts afresh if the term has changed, or if the primary is not expected to be heard. */
  void expect(Observation seen, boolean expected) {
    if (!expected || term != seen.cluster().term()) {
      loseContact();
      term = seen.cluster().term();
    }
  }

  /** Notes that the primary has survived a challenge. */
  void primaryObjected(Observation seen) {
    objectedAt = seen.now();
  }

  /** After an outage of the whole network, the primary needs time to reconnect too. */
  void storeAnswered(Observation seen, long waitedMs) {
    if (waitedMs >= OUTAGE_MS) {
      graceEndsAt = seen.now() + Math.min(LONGEST_GRACE_MS, 2 * waitedMs);
    }
  }

  boolean isInGrace(Observation seen) {
    return seen.now() < graceEndsAt;
  }

  boolean hasContact() {
    return heardAt != LONG_AGO;
  }

  long silenceMs() {
    return silenceMs;
  }

  long pollIntervalMs(Observation seen) {
    long limit = toleratedMs(seen);
    return silenceMs > limit / 2 ? limit / 12 : limit / 3;
  }

  /**
   * Returns the shortest silence that counts. An extension begins with the challenge, so waiting
   * for the whole pause first would double the time of a failover. The silence covers only what the
   * primary's lease does not.
   */
  static long toleratedMs(Observation seen) {
    long extensionMs = LeaseExtension.announcedMs(seen.cluster());
    return Math.max(
        SHORTEST_SILENCE_MS + extensionMs / 5, seen.policy().pauseToleranceMs() - extensionMs);
  }

  void listen(Observation seen, Server.Standby standby) {
    long call = standby.upstream().callSilentMs();
    listeningSince = Math.min(listeningSince, seen.now());
    if (!hasContact() && (call < 0 || call >= SHORTEST_SILENCE_MS)) {
      // The primary may have failed while this standby or its agent was restarting.
      boolean absent =
          (call >= 0 || !standby.streaming())
              && seen.reportedAt() - listeningSince >= FIRST_CALL_MS;
      silenceMs = absent ? seen.reportedAt() - listeningSince : 0;
      return;
    }
    if (!hasContact()) {
      silenceMs = 0;
    }
    if (call >= 0) {
      heardAt = Math.max(heardAt, seen.reportedAt() - call);
    }
    if (standby.streaming()) {
      heardAt = Math.max(heardAt, seen.reportedAt() - standby.sourceSilentMs());
    }
    long silence = seen.reportedAt() - heardAt;
    if (silence < silenceMs && silenceMs > recentPause(seen)) {
      longestPause = Math.min(silenceMs, LONGEST_SILENCE_MS);
      longestPauseAt = seen.now();
    }
    silenceMs = silence;
  }

  private long recentPause(Observation seen) {
    return longestPause >> Math.min(Integer.SIZE, seen.since(longestPauseAt) / MEMORY_MS);
  }

  /** Returns the silence after which a primary that has not paused lately is challenged. */
  static long patienceMs(Observation seen) {
    return Math.max(toleratedMs(seen), Math.min(LONGEST_SILENCE_MS, schedulingDelayMs(seen)));
  }

  boolean isPrimarySilent(Observation seen) {
    long limit = Math.max(patienceMs(seen), Math.min(LONGEST_SILENCE_MS, 2 * recentPause(seen)));
    return silenceMs >= limit && seen.since(objectedAt) >= LONGEST_SILENCE_MS;
  }

  /**
   * When all of the primary's sessions wake at once, each may get a turn before its agent and its
   * guard do, whatever their priority.
   */
  private static long schedulingDelayMs(Observation seen) {
    AgentReport leader = seen.cluster().leader();
    return leader == null ? 0 : TIME_SLICE_MS * Math.min(LONGEST_SILENCE_MS, leader.crowding());
  }
}
