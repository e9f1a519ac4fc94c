package org.rale.pg.sim;

import java.util.List;
import java.util.Optional;
import org.rale.agentkeys.Quorum;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Server;
import org.rale.sim.SimFailure;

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
  private Quorum awaited = Quorum.NONE;
  private boolean flag;
  private long sampled;
  private long sampledAt;
  private long sessionsAt;
  private long sendersAt;
  private long checkpointerAt;
  private long checkpointerBusyUntil;

  /** The commits up to here will never return. */
  private long aborted;

  /** What the stand-in has acknowledged; 0 without one. */
  private long standIn;

  boolean standInHangs;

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
    if (standIn != 0 && !standInHangs) {
      standIn = postgres.disk.log.end();
    }
    if (now >= checkpointerAt
        && now >= checkpointerBusyUntil
        && !postgres.machine.has(Trouble.CHECKPOINTER_BUSY)) {
      flag = !configured.isEmpty();
    }
  }

  /** Parses a single name, or {@code ANY 1 ("a","b")}, independently of the agent. */
  static Quorum parse(String names) {
    if (!names.startsWith("ANY ")) {
      return new Quorum(List.of(names), 1);
    }
    List<String> words = List.of(names.split("[ (\",)]+"));
    return new Quorum(words.subList(2, words.size()), Integer.parseInt(words.get(1)));
  }

  private void reloadSenders() {
    inSenders = configured;
    awaited = parse(configured);
  }

  String configured() {
    return configured;
  }

  int required() {
    return awaited.required();
  }

  /** The checkpointer reloads before an immediate checkpoint, but not during it. */
  void beginCheckpoint(long durationMs) {
    flag = !sessionNames().isEmpty();
    checkpointerBusyUntil = world.now() + durationMs;
  }

  void abortWaiting(long lsn) {
    aborted = lsn;
    endStandIn();
  }

  void startStandIn() {
    world.saw(Seen.STAND_IN);
    standIn = postgres.disk.log.end();
    standInHangs = false;
  }

  void endStandIn() {
    standIn = 0;
  }

  /** Returns the stand-in's row in pg_stat_replication. */
  Optional<Server.Sender> standInRow() {
    return standIn == 0
        ? Optional.empty()
        : Optional.of(
            new Server.Sender(
                Command.STAND_IN,
                new Server.Client(1, "localhost", 0),
                true,
                standIn,
                standIn,
                counts(Command.STAND_IN)));
  }

  String sessionNames() {
    if (world.now() >= sessionsAt) {
      inSessions = configured;
    }
    return inSessions;
  }

  boolean counts(String standby) {
    return awaited.contains(standby);
  }

  /** Returns whether commits wait for another machine. */
  boolean waits() {
    return flag && !(standIn != 0 && counts(Command.STAND_IN));
  }

  private int confirmations(long lsn) {
    Impostor impostor = postgres.impostor;
    int count = impostor != null && impostor.flushed >= lsn && counts(impostor.name) ? 1 : 0;
    for (Link link : postgres.senders) {
      if (link.isRemote() && counts(link.name)) {
        throw new SimFailure(link.standby + " may acknowledge commits of the other site");
      }
      count += confirmed(link) >= lsn && counts(link.name) ? 1 : 0;
    }
    return count;
  }

  private long confirmed(Link link) {
    if (postgres.machine.has(Trouble.REPLY_MISSED)) {
      return 0;
    }
    return postgres.machine.has(Trouble.REMOTE_APPLY) ? link.replayed : link.flushed;
  }

  /** Returns how long a commit has waited, as far as the calls of this method have seen. */
  long sampleWaitMs() {
    Stint stint = postgres.disk.log.stint();
    if (sampled <= Math.max(aborted, stint.acknowledged)) {
      sampled = stint.lastCommit(stint.end);
      sampledAt = world.now();
    }
    return (world.now() - sampledAt) / 1000 * 1000;
  }

  /** Returns the LSN of a commit that waits, and the same one until it returns; 0 if none does. */
  long awaited() {
    sampleWaitMs();
    return sampled > Math.max(aborted, postgres.disk.log.stint().acknowledged) ? sampled : 0;
  }

  /** Returns the LSN up to which commits return; 0 if none does. */
  long released() {
    long lsn = !flag ? postgres.disk.log.end() : counts(Command.STAND_IN) ? standIn : 0;
    for (Link link : postgres.senders) {
      if (confirmed(link) > lsn && confirmations(confirmed(link)) >= required()) {
        lsn = confirmed(link);
      }
    }
    Impostor impostor = postgres.impostor;
    if (impostor != null
        && impostor.flushed > lsn
        && confirmations(impostor.flushed) >= required()) {
      lsn = impostor.flushed;
    }
    return postgres.disk.log.stint().lastCommit(lsn) > aborted ? lsn : 0;
  }
}
