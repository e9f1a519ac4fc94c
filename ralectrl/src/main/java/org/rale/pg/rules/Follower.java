package org.rale.pg.rules;

import org.jspecify.annotations.Nullable;
import org.rale.postgres.Address;
import org.rale.postgres.Member;
import org.rale.postgres.Position;
import org.rale.postgres.ProblemCode;
import org.rale.postgres.SwitchoverRequest;

/** What an agent does while another one has the lock: it makes its server stream from there. */
final class Follower {
  /** A server that has diverged streams for a moment, too. */
  private static final long STEADY_MS = 500;

  /** How long a standby may wait for WAL before the agent looks for the reason. */
  private static final long STALL_MS = 2000;

  private static final long FOLLOW_AGAIN_MS = 1000;

  /** A server whose recovery fails this often needs other data. */
  private static final int MAX_FAILURES = 4;

  private final Context c;
  private final Recovery recovery;
  private final Repair repair;
  private long followedAt = Context.LONG_AGO;
  private boolean leaderServed;
  private long streamingSince = Context.LONG_AGO;
  private long wellAt;
  private int start;
  private boolean confirmed;

  Follower(Context c, Recovery recovery, Shutdown shutdown) {
    this.c = c;
    this.recovery = recovery;
    this.repair = new Repair(c, shutdown);
  }

  /** Forgets all that concerned the last primary. */
  void reset() {
    leaderServed = false;
    confirmed = false;
    streamingSince = Context.LONG_AGO;
    wellAt = c.now;
    repair.forget();
  }

  void retryNow() {
    repair.retryNow();
  }

  /** Returns whether this start of PostgreSQL streams on the primary's timeline. */
  boolean streams() {
    return confirmed && start == c.health.starts() && c.running();
  }

  /**
   * @param lastFlushed see {@link Holder#lastFlushed}
   */
  void step(Position lastFlushed) {
    Member leader = c.cluster.leader();
    Address source = leader == null ? null : leader.address();
    if (leader == null || source == null || leader.name().equals(c.node())) {
      return;
    }
    if (start != c.health.starts()) {
      start = c.health.starts();
      confirmed = false;
      streamingSince = Context.LONG_AGO;
    }
    Server server = c.server();
    if (repair.step(leader, source, lastFlushed)) {
      wellAt = c.now;
    } else if (server instanceof Server.Foreign foreign) {
      c.tell(ProblemCode.INVALID_DATA_DIRECTORY, foreign.problem());
    } else if (server instanceof Server.Empty) {
      repair.replace(false);
    } else if (Eligibility.isOtherSystem(c)) {
      otherSystem();
    } else if (c.data().role() == Data.Role.HALF_REWOUND) {
      repair.replace(false);
    } else if (server instanceof Server.Running running) {
      follow(running, leader, source);
    } else if (server instanceof Server.Stopped stopped) {
      start(stopped, source);
    }
  }

  private void otherSystem() {
    if (c.report.reinit()) {
      repair.replace(true);
    } else {
      c.tell(
          ProblemCode.SYSTEM_ID_MISMATCH,
          Eligibility.otherSystem(c),
          "correct data_directory or, if the primary was upgraded, run rale-pg reinit here, which"
              + " keeps the old data");
    }
  }

  private void start(Server.Stopped stopped, Address source) {
    wellAt = c.now;
    if (c.paused()) {
      return;
    }
    boolean failing = c.health.failures() >= MAX_FAILURES;
    if (c.report.reinit()) {
      repair.inspect(Repair.Suspicion.REINIT);
    } else if (stopped.ending() != Server.Ending.IN_RECOVERY && !repair.cleared()) {
      repair.inspect(Repair.Suspicion.FORMER_PRIMARY);
    } else if (failing && stopped.recoveryFailed() && repair.mayClone()) {
      repair.inspect(Repair.Suspicion.RECOVERY_FAILS);
    } else {
      if (failing) {
        c.tell(
            ProblemCode.START_FAILED,
            "PostgreSQL keeps exiting before it starts streaming",
            "see the server log");
      }
      recovery.start(source);
    }
  }

  private void follow(Server.Running server, Member leader, Address source) {
    Server.Standby standby = server instanceof Server.Standby each ? each : null;
    boolean streaming = standby != null && standby.streaming();
    boolean known = source.equals(server.vitals().source());
    // A WAL receiver retries only every 5 s by itself.
    boolean wake = leader.acceptsWrites() && !leaderServed && !streaming;
    leaderServed = leader.acceptsWrites();
    if (wake || (!known && c.now - followedAt >= FOLLOW_AGAIN_MS)) {
      if (!known) {
        c.log("following " + leader.name());
      }
      followedAt = c.now;
      wellAt = c.now;
      c.command(new Command.Follow(source));
    } else if (!known && !c.report.failure().isEmpty()) {
      c.tell(ProblemCode.COMMAND_FAILED, c.report.failure());
    }
    recovery.useArchive(!repair.skipsArchive());
    prepareForPromotion(standby);
    if (c.policy.mode() == Policy.Mode.STRICT
        && leader.acceptsWrites()
        && c.cluster.synchronousStandby().isEmpty()
        && !(streaming && c.position().timeline() == leader.timeline())) {
      // Commits wait for a standby, and the WAL receiver starts only when replay has caught up.
      recovery.endReaders();
    }
    if (c.report.reinit()) {
      repair.inspect(Repair.Suspicion.REINIT);
    } else if (streaming
        && known
        && leader.acceptsWrites()
        && c.position().timeline() == leader.timeline()) {
      stream();
    } else {
      confirmed = false;
      streamingSince = Context.LONG_AGO;
      c.hurry();
      awaitStream(standby, known && leader.acceptsWrites());
    }
  }

  private void prepareForPromotion(Server.@Nullable Standby standby) {
    if (standby == null || !c.policy.mayLead()) {
      return;
    }
    recovery.prepareSyncNames();
    String target = c.cluster.switchoverTarget();
    boolean chosen =
        target.equals(c.node())
            || (target.equals(SwitchoverRequest.ANY) && c.cluster.syncAllows(c.node()));
    if (chosen) {
      // The primary waits for this server's position.
      c.hurry();
      recovery.endReaders();
    }
    if (chosen || !standby.streaming()) {
      recovery.scanArchive();
    } else {
      recovery.forgetScan();
    }
  }

  private void stream() {
    if (streamingSince == Context.LONG_AGO) {
      streamingSince = c.reportedAt;
    }
    if (confirmed) {
      wellAt = c.now;
    } else if (c.reportedAt - streamingSince < STEADY_MS) {
      c.hurry();
    } else {
      confirmed = true;
      c.recovered();
      c.health.forgive();
      repair.succeeded();
      c.command(new Command.Confirm(true));
    }
  }

  private void awaitStream(Server.@Nullable Standby standby, boolean possible) {
    boolean waitsForWal =
        standby == null
            ? c.isUnavailable(Server.Cause.STARTING)
            : standby.replay() == Server.Replay.IDLE || standby.replay() == Server.Replay.RESTORING;
    if (!possible || c.paused()) {
      wellAt = c.now;
    } else if (waitsForWal && c.health.stalledMs(wellAt) >= STALL_MS) {
      repair.inspect(Repair.Suspicion.STALLED);
    }
  }
}
