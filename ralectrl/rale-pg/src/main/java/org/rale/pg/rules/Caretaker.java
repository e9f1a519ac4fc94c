package org.rale.pg.rules;

import java.util.List;
import org.rale.agentkeys.Roster;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.lock.PrimaryLock;
import org.rale.pg.rules.lock.ShortLease;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Inheritance;
import org.rale.pg.rules.model.Policy;

/**
 * The decisions of the process that bridges a restart of the agent. It renews the lease that it has
 * inherited, by the agent's own rules (P-01, P-09), and so objects to a challenge. It never looks
 * at PostgreSQL, takes no lock, and gets no new lease.
 */
public final class Caretaker {
  private final Outbox out;
  private final PrimaryLock lock;
  private final ShortLease shortLease;
  private final StoreExchanges exchanges;
  private final Policy configured;
  private Observation seen;
  private boolean fenced;

  /**
   * @param instance that of the agent that is leaving
   */
  public Caretaker(Policy policy, String instance, Inheritance inheritance) {
    Components parts = new Components(policy, inheritance, Roster.NONE);
    out = parts.out;
    lock = parts.lock;
    shortLease = parts.shortLease;
    exchanges = new StoreExchanges(parts);
    configured = policy;
    seen = Observation.initial(policy, new Observation.Identity(instance, ""));
  }

  /** Like {@link Agent#step}, but the only inputs are ticks and the results of exchanges. */
  public List<Action> step(AgentInput input, long now, long epochMs) {
    seen = seen.at(now, epochMs);
    if (input instanceof AgentInput.ExchangeResult result) {
      accept(result);
    }
    if (now >= lock.validUntil()) {
      lock.expire(shortLease.active());
      seen = seen.withStaleCluster();
    }
    if (lock.armed() && !lock.held() && !fenced) {
      fenced = true;
      out.error("stopping PostgreSQL immediately: this server no longer holds the lock");
      out.fence();
    }
    shortLease.publish(seen);
    if (isRenewing()) {
      if (!exchanges.isWriting() && !out.hasWrite()) {
        shortLease.announce(seen);
      }
      exchanges.sendIfDue(seen);
    }
    return out.takeActions();
  }

  private void accept(AgentInput.ExchangeResult result) {
    switch (result) {
      case AgentInput.Exchanged reply -> {
        seen = seen.withCluster(reply.cluster()).withPolicy(configured.in(reply.cluster()));
        exchanges.succeeded(seen, reply);
      }
      case AgentInput.StoreFailed(String problem) -> {
        seen = seen.withStaleCluster();
        exchanges.failed(problem);
      }
      case AgentInput.LeaseEnded _ -> {
        seen = seen.withStaleCluster();
        exchanges.failed("");
        lock.abandon();
      }
    }
  }

  /** Returns when the next {@link AgentInput.Tick} is due. */
  public long wakeAt() {
    long at = seen.now() + Policy.POLL_INTERVAL_MS;
    return exchanges.isExchanging() || !isRenewing() ? at : Math.min(at, exchanges.dueAt(seen));
  }

  /** Returns whether the server is being stopped, because the lock is lost. */
  public boolean hasFenced() {
    return fenced;
  }

  private boolean isRenewing() {
    return lock.lease() != 0 && !fenced;
  }
}
