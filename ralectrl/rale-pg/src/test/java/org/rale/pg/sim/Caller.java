package org.rale.pg.sim;

import org.jspecify.annotations.Nullable;

/** A guard's connection to one standby. It has at most one question under way. */
final class Caller {
  private static final long PERIOD_MS = 100;
  private static final long TIMEOUT_MS = 2000;

  final Machine from;
  final Machine to;
  boolean closed;

  /** When the last question that was answered with the term was sent, by the guard's clock. */
  long grantedAt = Long.MIN_VALUE / 2;

  /** The same for the last answer that came from a promoted server. */
  long promotedAt = Long.MIN_VALUE / 2;

  private final World world;
  private final long term;
  private @Nullable Postgres session;
  private boolean asking;
  private boolean arrived;
  private long answer = -1;
  private boolean promoted;
  private long askedAt = Long.MIN_VALUE / 2;
  private long askedByClock;
  private long dueAt;

  Caller(Machine from, Machine to, long term) {
    this.from = from;
    this.to = to;
    this.term = term;
    world = from.world;
  }

  /** As with TCP, a message that a partition holds up arrives when the partition ends. */
  void tick() {
    long now = world.now();
    if (asking && now - askedAt >= TIMEOUT_MS) {
      asking = false;
      session = null;
    }
    if (!asking) {
      if (now - askedAt < PERIOD_MS) {
        return;
      }
      asking = true;
      arrived = false;
      askedAt = now;
      askedByClock = from.clock();
      dueAt = now + delay();
    }
    if (!arrived && now >= dueAt) {
      arrive();
    }
    if (asking && arrived && now >= dueAt && to.sendsTo(from)) {
      asking = false;
      grantedAt = answer == term ? askedByClock : grantedAt;
      promotedAt = promoted ? askedByClock : promotedAt;
    }
  }

  private void arrive() {
    Postgres server = to.postgres;
    if (!from.sendsTo(to) || (server != null && server.isStalled())) {
      return;
    }
    if (to.has(Trouble.CALLS_REFUSED)) {
      asking = false;
      to.callsRefusedSince = Math.min(to.callsRefusedSince, world.now());
    } else if (server == null || !server.acceptsConnections()) {
      asking = false;
    } else if (server == session || to.sendsTo(from)) {
      session = server;
      arrived = true;
      promoted = answer == 0 && server.isWritable();
      answer = server.grantor.answer(this);
      dueAt = world.now() + delay();
    }
  }

  private long delay() {
    boolean slow = from.has(Trouble.JITTER) || to.has(Trouble.JITTER);
    return slow && world.dice.chance(0.5) ? world.dice.between(1, 500) : 0;
  }
}
