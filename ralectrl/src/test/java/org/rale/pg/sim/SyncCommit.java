package org.rale.pg.sim;

/**
 * Which commits of a primary may return. A new synchronous_standby_names reaches sessions, WAL
 * senders and the checkpointer at different times, and commits wait only while the checkpointer's
 * flag says that the setting is not empty.
 */
final class SyncCommit {
  private final Postgres postgres;
  private final World world;
  private String configured;
  private String inSessions;
  private String inSenders;
  private boolean flag;
  private long sessionsAt;
  private long sendersAt;
  private long checkpointerAt;
  private long checkpointerBusyUntil;

  /** The commits up to here will never return. */
  private long aborted;

  SyncCommit(Postgres postgres, String names) {
    this.postgres = postgres;
    world = postgres.machine.world;
    configured = names;
    inSessions = names;
    inSenders = names;
    flag = !names.isEmpty();
  }

  void set(String names) {
    if (names.equals(configured)) {
      return;
    }
    configured = names;
    sessionsAt = world.in(0, 100);
    sendersAt = world.in(0, 300);
    checkpointerAt = world.in(0, postgres.machine.has(Trouble.SLOW_CHECKPOINT) ? 5000 : 300);
  }

  void tick() {
    long now = world.now();
    if (now >= sendersAt) {
      inSenders = configured;
    }
    if (now >= checkpointerAt && now >= checkpointerBusyUntil) {
      flag = !configured.isEmpty();
    }
  }

  /** The checkpointer reloads before an immediate checkpoint, but not during it. */
  void beginCheckpoint(long durationMs) {
    flag = !sessionNames().isEmpty();
    checkpointerBusyUntil = world.now() + durationMs;
  }

  void abortWaiting(long lsn) {
    aborted = lsn;
  }

  String sessionNames() {
    if (world.now() >= sessionsAt) {
      inSessions = configured;
    }
    return inSessions;
  }

  boolean counts(String standby) {
    return inSenders.equals(standby);
  }

  boolean waits() {
    return flag;
  }

  /** Returns the LSN up to which commits return; 0 if none does. */
  long released() {
    long lsn = flag ? 0 : postgres.disk.log.end();
    for (Link link : postgres.senders) {
      if (counts(link.standby.name)) {
        lsn = Math.max(lsn, link.flushed);
      }
    }
    return postgres.disk.log.stint().lastCommit(lsn) > aborted ? lsn : 0;
  }
}
