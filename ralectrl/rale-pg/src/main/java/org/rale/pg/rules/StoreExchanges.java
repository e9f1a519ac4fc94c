package org.rale.pg.rules;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.cycle.PollSchedule;
import org.rale.pg.rules.failover.FastFailover;
import org.rale.pg.rules.health.ServerHealth;
import org.rale.pg.rules.health.Shutdown;
import org.rale.pg.rules.health.Witnesses;
import org.rale.pg.rules.lock.PrimaryLock;
import org.rale.pg.rules.lock.ShortLease;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Policy;

/** Sends one {@link Action.Exchange} at a time, and passes its result on. */
final class StoreExchanges {
  private static final long URGENT_READS_MS = 250;
  private static final long RETRY_MS = 200;

  /** The short lease needs only reads, and a renewal with each would double raled's work. */
  private static final long RENEWAL_MS = 500;

  /** A slower store gets a renewal with every read, so that {@code LeaseExtension} times both. */
  private static final long PROMPT_MS = 20;

  private final PollSchedule polls;
  private final Outbox out;
  private final Witnesses witnesses;
  private final FastFailover failover;
  private final PrimaryLock lock;
  private final ShortLease shortLease;
  private final ServerHealth health;
  private final Shutdown shutdown;

  private boolean exchanging;
  private Outbox.@Nullable Write sent;
  private long sentAt = LONG_AGO;
  private boolean notified;

  /** Until then the lease needs no renewal. */
  private long renewalDueAt = LONG_AGO;

  /** When the first exchange was sent that the store has not answered. */
  private long waitingSince;

  /** Why the last exchange failed; empty if it did not. */
  private String failure = "";

  private String writeError = "";
  private long writeErrorAt = LONG_AGO;

  StoreExchanges(Components parts) {
    polls = parts.polls;
    out = parts.out;
    witnesses = parts.witnesses;
    failover = parts.failover;
    lock = parts.lock;
    shortLease = parts.shortLease;
    health = parts.health;
    shutdown = parts.shutdown;
  }

  boolean isExchanging() {
    return exchanging;
  }

  /** Returns when the last exchange began. Its reply is no older than that. */
  long sentAt() {
    return sentAt;
  }

  boolean isWriting() {
    return sent != null;
  }

  boolean isUnreachable() {
    return !failure.isEmpty();
  }

  /** Makes a read due. */
  void storeChanged() {
    notified = true;
  }

  /**
   * @param seen already includes the reply's state of the cluster
   */
  void succeeded(Observation seen, AgentInput.Exchanged reply) {
    if (reply.ttlMs() == 0) {
      lock.read(seen);
    } else {
      lock.renewed(seen, reply, sentAt);
      renewalDueAt = sentAt + RENEWAL_MS;
    }
    if (seen.since(sentAt) > PROMPT_MS) {
      renewalDueAt = LONG_AGO;
    }
    shortLease.renewed(seen, sentAt);
    failover.storeAnswered(seen, seen.since(waitingSince));
    if (!reply.writeError().isEmpty()) {
      writeError = reply.writeError();
      writeErrorAt = seen.now();
    }
    if (sent != null && reply.written()) {
      sent.confirmed().accept(seen);
    }
    end("");
  }

  /**
   * @param message empty if the store did answer, but the lease is gone
   */
  void failed(String message) {
    // A write that is still waiting rests on a state that is now stale.
    out.takeWrite();
    renewalDueAt = LONG_AGO;
    end(message);
  }

  private void end(String message) {
    exchanging = false;
    sent = null;
    failure = message;
  }

  /** Reports any error, and returns whether a refused write is too recent to be repeated. */
  boolean backOff(Observation seen) {
    if (isUnreachable()) {
      out.report(ProblemCode.STORE_UNREACHABLE, failure);
    }
    if (seen.since(writeErrorAt) >= RETRY_MS) {
      return false;
    }
    out.report(ProblemCode.STORE_WRITE_FAILED, writeError);
    out.pollSoon();
    return true;
  }

  void sendIfDue(Observation seen) {
    if (exchanging || (!out.hasWrite() && seen.now() < dueAt(seen))) {
      return;
    }
    if (!out.hasWrite() && shortLease.isChallenged(seen)) {
      // This can't wait for a decision, because a frozen server does not answer polls.
      out.warn(
          seen.cluster().challenger() + " does not hear this primary, which objects to a failover");
      witnesses.challenged(seen);
      boolean unprovoked =
          health.isServing(seen) && !shutdown.isUnderWay() && seen.cluster().request() == null;
      out.write(
          seen,
          seen.asHolder().ifUnchanged(seen.cluster(), Key.SUSPECT).delete(Key.SUSPECT),
          later -> {
            if (unprovoked) {
              shortLease.countChallenge(later);
            }
          });
    } else if (!out.hasWrite() && shortLease.needsChallenge(seen)) {
      out.write(
          seen,
          seen.asHolder()
              .ifUnchanged(seen.cluster(), Key.SUSPECT, Key.LEASE_EXTENSION)
              .delete(Key.LEASE_EXTENSION)
              .put(Key.SUSPECT.path(), seen.node(), lock.lease()));
    }
    if (!isUnreachable()) {
      waitingSince = seen.now();
    }
    exchanging = true;
    notified = false;
    sentAt = seen.now();
    sent = out.takeWrite();
    boolean renew =
        sent != null
            || !shortLease.wanted(seen)
            || sentAt + shortLease.renewalMs(seen) > renewalDueAt;
    out.emit(new Action.Exchange(lock.lease(), renew, sent == null ? null : sent.update()));
  }

  long dueAt(Observation seen) {
    if (isUnreachable()) {
      return sentAt + RETRY_MS;
    }
    if (notified || (shortLease.isChallenged(seen) && writeErrorAt < sentAt)) {
      return sentAt;
    }
    if (shortLease.wanted(seen)) {
      return sentAt + shortLease.renewalMs(seen);
    }
    return sentAt + (polls.isUrgent() ? URGENT_READS_MS : Policy.POLL_INTERVAL_MS);
  }
}
