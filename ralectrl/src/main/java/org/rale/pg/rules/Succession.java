package org.rale.pg.rules;

import org.jspecify.annotations.Nullable;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Entry;
import org.rale.postgres.Key;
import org.rale.postgres.KnownServer;
import org.rale.postgres.Member;
import org.rale.postgres.PrimaryChange;
import org.rale.postgres.Text;
import org.rale.postgres.Update;
import org.rale.protocol.MessageWord;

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
  static Update withReason(Context c, Update update, String reason) {
    return update.put(Key.REASON, c.lock.token() + " " + MessageWord.encode(reason));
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
      holder = cluster.get(Key.LAST).value();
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

  private String cause() {
    ClusterState cluster = c.cluster;
    Entry reason = cluster.get(Key.REASON);
    if (!cluster.has(Key.TIMELINE)) {
      return "first start of the database";
    } else if (Eligibility.isForced(cluster)) {
      return "failover forced by an administrator";
    } else if (Text.number(reason.word(0)) == token) {
      return MessageWord.decode(reason.word(1));
    } else if (handedOver) {
      return "switchover";
    }
    return holder.isEmpty() || holder.equals(c.node())
        ? "PostgreSQL was restarted after a failure"
        : preempted
            ? holder + " fell silent: its machine or network failed"
            : "the lock of " + holder + " ended: its machine, agent or network failed";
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
