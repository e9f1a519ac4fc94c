package org.rale.pg.rules;

import org.jspecify.annotations.Nullable;
import org.rale.postgres.ChangeCause;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Key;
import org.rale.postgres.KnownServer;
import org.rale.postgres.Member;
import org.rale.postgres.PrimaryChange;
import org.rale.postgres.Text;
import org.rale.postgres.Update;

/** Observes how one primary follows another, for {@code rale-pg history}. */
final class Succession {
  private final Context c;

  /** The last server that held the lock before this one took it, and its token. */
  private String holder = "";

  private long token;
  private boolean handedOver;
  private boolean preempted;

  /** When a primary was last known to serve, and when this standby last heard from it. */
  private long servedAt = Context.LONG_AGO;

  private long heardAt = Context.LONG_AGO;
  private boolean serving;

  private @Nullable PrimaryChange planned;
  private @Nullable PrimaryChange unrecorded;

  Succession(Context c) {
    this.c = c;
  }

  /** Adds the reason why this server is about to release the lock. */
  static Update withReason(Context c, Update update, ChangeCause cause) {
    return update.put(Key.REASON, cause.encode(c.lock.token()));
  }

  void observe() {
    ClusterState cluster = c.cluster;
    Member leader = cluster.leader();
    boolean own = c.server() instanceof Server.Primary;
    if (own && planned != null) {
      // The outage that has just ended is still to be measured.
      return;
    }
    boolean nowServing =
        own || (!c.lock.held() && !c.lock.leftBehind() && leader != null && leader.acceptsWrites());
    if (nowServing || serving) {
      servedAt = c.now;
    }
    serving = nowServing;
    if (own) {
      heardAt = c.reportedAt;
    } else if (c.server() instanceof Server.Standby standby && standby.streaming()) {
      heardAt = c.reportedAt - standby.sourceSilentMs();
    }
    if (own || !c.lock.held()) {
      holder = cluster.lastHolder();
      token = cluster.get(Key.LAST).revision();
      handedOver = cluster.has(Key.HANDOVER);
      preempted = cluster.has(Key.PRIMARY);
    }
  }

  /** Notes the circumstances of a promotion while the store still shows them. */
  void promoting(long timeline) {
    KnownServer reporter = c.cluster.reporter();
    String from = reporter != null ? reporter.name() : c.cluster.has(Key.TIMELINE) ? holder : "";
    planned = new PrimaryChange(0, timeline, from, c.node(), Text.UNKNOWN, cause());
  }

  private ChangeCause cause() {
    ClusterState cluster = c.cluster;
    ChangeCause released = cluster.releaseCause(token);
    if (!cluster.has(Key.TIMELINE)) {
      return new ChangeCause(ChangeCause.Code.FIRST_START, "first start of the database");
    } else if (Eligibility.isForced(cluster)) {
      return new ChangeCause(
          ChangeCause.Code.FORCED_FAILOVER, "failover forced by an administrator");
    } else if (released != null) {
      return released;
    } else if (handedOver) {
      return ChangeCause.SWITCHOVER;
    }
    return holder.isEmpty() || holder.equals(c.node())
        ? new ChangeCause(
            ChangeCause.Code.PRIMARY_RESTARTED, "PostgreSQL was restarted after a failure")
        : preempted
            ? new ChangeCause(
                ChangeCause.Code.PRIMARY_SILENT,
                holder + " fell silent: its machine or network failed")
            : new ChangeCause(
                ChangeCause.Code.LOCK_EXPIRED,
                "the lock of " + holder + " ended: its machine, agent or network failed");
  }

  /** Notes that the server has begun to accept writes. */
  void promoted() {
    PrimaryChange plan = planned;
    planned = null;
    if (plan != null && plan.timeline() == c.position().timeline()) {
      // The store goes on showing a lost primary until its lease ends.
      long since = Math.min(servedAt, Math.max(heardAt, servedAt - c.policy.ttlMs()));
      long outageMs = servedAt == Context.LONG_AGO ? Text.UNKNOWN : c.now - since;
      unrecorded =
          new PrimaryChange(
              c.epochMs, plan.timeline(), plan.from(), plan.to(), outageMs, plan.cause());
    }
  }

  /** Writes the last promotion to the store, and returns whether there was one to write. */
  boolean record() {
    PrimaryChange change = unrecorded;
    if (change != null) {
      c.write(c.asHolder().put(change.path(), change.encode(), 0), () -> unrecorded = null);
    }
    return change != null;
  }
}
