package org.rale.pg.rules.history;

import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.PrimaryChange;
import org.rale.agentkeys.Text;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.health.ServerHealth;
import org.rale.pg.rules.health.Shutdown;
import org.rale.pg.rules.lock.Eligibility;
import org.rale.pg.rules.lock.PrimaryLock;
import org.rale.pg.rules.lock.ShortLease;
import org.rale.pg.rules.sync.StandbyProgress;

/** Observes how one primary follows another, or itself, for {@code rale-pg history}. */
public final class PromotionHistory {
  /**
   * The last server that held the lock before this one took it.
   *
   * @param preempted whether its lock was taken before it had expired
   * @param fault what it reported if it resigned; otherwise empty
   */
  private record Predecessor(
      String name, long token, boolean handedOver, boolean preempted, String fault) {}

  private final Outbox out;
  private final PrimaryLock lock;
  private final ServerHealth health;
  private final OutageWatch outage;
  private final Incidents incidents;

  private Predecessor predecessor = new Predecessor("", 0, false, false, "");
  private @Nullable PrimaryChange planned;
  private @Nullable PrimaryChange unrecorded;

  /** Whether {@link #serving} was called since this agent started. */
  private boolean hasServed;

  public PromotionHistory(
      Outbox out, PrimaryLock lock, ShortLease shortLease, ServerHealth health, Shutdown shutdown) {
    this.out = out;
    this.lock = lock;
    this.health = health;
    outage = new OutageWatch(lock, shortLease, shutdown);
    incidents = new Incidents(out);
  }

  public void observe(Observation seen, boolean storeUnreachable) {
    outage.observe(seen, storeUnreachable);
    incidents.observe(seen);
    if (seen.fresh() && !lock.held()) {
      notePredecessor(seen.cluster());
    }
  }

  private void notePredecessor(ClusterState cluster) {
    AgentReport leader = cluster.leader();
    predecessor =
        new Predecessor(
            cluster.lastHolder(),
            cluster.get(Key.LAST).revision(),
            cluster.has(Key.HANDOVER),
            cluster.has(Key.PRIMARY),
            leader != null && cluster.hasResigned() ? faultOf(leader) : "");
  }

  private static String faultOf(AgentReport resigned) {
    return resigned.disk().isFaulty()
        ? "its disk was " + resigned.disk().word()
        : "it could not serve clients";
  }

  /** Notes the circumstances of a promotion while the store still shows them. */
  public void promoting(Observation seen, long timeline) {
    KnownServer reporter = seen.cluster().reporter();
    ChangeCause cause = cause(seen);
    String from =
        reporter != null
            ? reporter.name()
            : cause.code() == ChangeCause.Code.FIRST_START ? "" : predecessor.name();
    // The last primary was at the other site, so the time without writes is not known here.
    planned =
        new PrimaryChange(
            0, timeline, cause.promotesSite() ? "" : from, seen.node(), Text.UNKNOWN, cause);
  }

  private ChangeCause cause(Observation seen) {
    ClusterState cluster = seen.cluster();
    ChangeCause released = cluster.releaseCause(predecessor.token());
    if (released != null && released.replacesDatabase()) {
      return released;
    } else if (!cluster.has(Key.TIMELINE)) {
      return new ChangeCause(ChangeCause.Code.FIRST_START, "first start of the database");
    } else if (Eligibility.isForced(cluster)) {
      return new ChangeCause(
          ChangeCause.Code.FORCED_FAILOVER, "failover forced by an administrator");
    } else if (released != null) {
      return released;
    } else if (!predecessor.fault().isEmpty()) {
      return new ChangeCause(
          ChangeCause.Code.PRIMARY_FAILED, predecessor.name() + " failed: " + predecessor.fault());
    } else if (predecessor.handedOver()) {
      return ChangeCause.SWITCHOVER;
    }
    String holder = predecessor.name();
    ChangeCause own = outage.ownCause();
    if (holder.isEmpty() || holder.equals(seen.node())) {
      return own != null
          ? own
          : new ChangeCause(
              ChangeCause.Code.PRIMARY_RESTARTED,
              "PostgreSQL was restarted after its agent or its machine had stopped");
    }
    return predecessor.preempted()
        ? new ChangeCause(
            ChangeCause.Code.PRIMARY_SILENT, holder + " fell silent: its machine or network failed")
        : new ChangeCause(
            ChangeCause.Code.LOCK_EXPIRED,
            "the lock of " + holder + " ended: its machine, agent or network failed");
  }

  /** Notes that the server accepts writes, which may end an outage. */
  public void serving(Observation seen) {
    PrimaryChange plan = planned;
    planned = null;
    if (plan != null && plan.timeline() == seen.position().timeline()) {
      unrecorded =
          new PrimaryChange(
              seen.epochMs(),
              plan.timeline(),
              plan.from(),
              plan.to(),
              outageMs(seen, plan.from()),
              outage.withStore(seen, plan.cause()));
    } else if (outage.ownCause() != null
        || (!hasServed && !health.isInherited() && predecessor.name().equals(seen.node()))) {
      incidents.outageEnded(seen, outageMs(seen, seen.node()), outage.withStore(seen, cause(seen)));
    }
    hasServed = true;
    outage.serving(seen);
    notePredecessor(seen.cluster());
  }

  /** An agent that has just started relies on what the last holder of the lock has written. */
  private long outageMs(Observation seen, String lastPrimary) {
    long watched = outage.outageMs(seen, lastPrimary);
    long releasedAt = seen.cluster().releaseTime(predecessor.token());
    return watched < 0
            && predecessor.name().equals(lastPrimary)
            && releasedAt >= 0
            && releasedAt <= seen.epochMs()
        ? seen.epochMs() - releasedAt
        : watched;
  }

  /** Returns whether the last promotion is in the store. */
  public boolean isRecorded() {
    return unrecorded == null;
  }

  /** Writes a promotion or an incident to the store, and returns whether there was one to write. */
  public boolean record(Observation seen, StandbyProgress standbys) {
    PrimaryChange change = unrecorded;
    if (change == null) {
      return incidents.record(seen, standbys);
    }
    out.write(
        seen,
        seen.asHolder().put(change.path(seen.cluster()), change.encode(), 0),
        _ -> unrecorded = null);
    return true;
  }
}
