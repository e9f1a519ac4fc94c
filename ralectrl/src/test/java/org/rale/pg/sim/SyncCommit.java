package org.rale.pg.sim;

import java.util.List;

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
  private List<String> standbys = List.of();
  private int required;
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
    reloadSenders();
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
    if (now >= sendersAt && !inSenders.equals(configured)) {
      reloadSenders();
    }
    if (now >= checkpointerAt && now >= checkpointerBusyUntil) {
      flag = !configured.isEmpty();
    }
  }

  /** Parses a single name, or {@code ANY 1 ("a","b")}. */
  private void reloadSenders() {
    inSenders = configured;
    boolean any = configured.startsWith("ANY ");
    List<String> words = any ? List.of(configured.split("[ (\",)]+")) : List.of(configured);
    required = any ? Integer.parseInt(words.get(1)) : 1;
    standbys = any ? words.subList(2, words.size()) : words;
  }

  int required() {
    return required;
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
    return standbys.contains(standby);
  }

  boolean waits() {
    return flag;
  }

  private int confirmations(long lsn) {
    int count = 0;
    for (Link link : postgres.senders) {
      count += link.flushed >= lsn && counts(link.standby.name) ? 1 : 0;
    }
    return count;
  }

  /** Returns the LSN up to which commits return; 0 if none does. */
  long released() {
    long lsn = flag ? 0 : postgres.disk.log.end();
    for (Link link : postgres.senders) {
      if (link.flushed > lsn && confirmations(link.flushed) >= required) {
        lsn = link.flushed;
      }
    }
    return postgres.disk.log.stint().lastCommit(lsn) > aborted ? lsn : 0;
  }
}
