package org.rale.pg.rules.health;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.cycle.PollSchedule;
import org.rale.pg.rules.lock.PrimaryLock;
import org.rale.pg.rules.lock.ShortLease;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Server;

/**
 * What a series of reports says about the server: whether it answers, advances or keeps exiting.
 */
public final class ServerHealth {
  /** A primary gets two restarts here; on another machine it may not crash. */
  public static final int MAX_PRIMARY_FAILURES = 3;

  /** A server that has run this long without a crash has a clean record. */
  private static final long STABLE_MS = 60_000;

  private static final long RESTART_PAUSE_MS = 1000;

  private enum Status {
    LAUNCHING,
    RUNNING,
    ENDED
  }

  /** One life of the postmaster. */
  private static final class Run {
    final int number;
    Status status;
    boolean hasAnswered;
    boolean stopExpected;
    boolean announced;
    long answeredAt;
    long advancedAt;
    long notPrimaryAt;
    long replayed;
    int crashes;

    Run(int number, Status status, long now) {
      this.number = number;
      this.status = status;
      answeredAt = now;
      advancedAt = now;
      notPrimaryAt = now;
    }
  }

  private final PollSchedule polls;
  private final Outbox out;
  private final PrimaryLock lock;
  private final ShortLease shortLease;

  private Run run = new Run(0, Status.ENDED, 0);
  private long startedAt = LONG_AGO;
  private long failedAt;
  private long activity;
  private int failures;
  private String startProblem = "";

  public ServerHealth(PollSchedule polls, Outbox out, PrimaryLock lock, ShortLease shortLease) {
    this.polls = polls;
    this.out = out;
    this.lock = lock;
    this.shortLease = shortLease;
  }

  /**
   * @param fencing whether the agent itself is killing PostgreSQL
   */
  public void observe(Observation seen, boolean fencing) {
    if (run.status == Status.LAUNCHING && !polls.isReportOutdated()) {
      startProblem = seen.report().failure();
      run.status = startProblem.isEmpty() ? Status.RUNNING : Status.ENDED;
    }
    if (seen.server() instanceof Server.Running server) {
      observeRunning(seen, server);
    } else if (run.status == Status.RUNNING) {
      run.status = Status.ENDED;
      boolean clean =
          seen.server() instanceof Server.Stopped stopped
              && stopped.ending() == Server.Ending.CLEAN
              && run.hasAnswered;
      if (!run.stopExpected && !clean) {
        countFailure(seen);
      }
      if (!run.stopExpected && !fencing) {
        out.error("PostgreSQL has exited; see the server log");
      }
    }
  }

  private void observeRunning(Observation seen, Server.Running server) {
    Server.Vitals vitals = server.vitals();
    if (run.status == Status.ENDED) {
      // An earlier agent has started it.
      run = new Run(run.number + 1, Status.RUNNING, seen.now());
      run.crashes = vitals.crashes();
    }
    while (run.crashes < vitals.crashes()) {
      run.crashes++;
      run.notPrimaryAt = seen.now();
      out.error("a process of PostgreSQL has crashed; see the server log");
      countFailure(seen);
    }
    boolean answered = !(server instanceof Server.Unavailable);
    run.hasAnswered |= answered;
    // A frozen server is silent for a known reason, and keeps its sessions if it thaws.
    if (!seen.isUnavailable(Server.Cause.SILENT) || shortLease.mayHaveLapsed(seen)) {
      run.answeredAt = seen.now();
    }
    long replayed = server instanceof Server.Standby standby ? standby.replayed() : run.replayed;
    if (vitals.activity() != activity
        || replayed > run.replayed
        || server instanceof Server.Primary) {
      run.advancedAt = seen.now();
    }
    if (!(server instanceof Server.Primary)) {
      run.notPrimaryAt = seen.now();
    }
    activity = vitals.activity();
    run.replayed = replayed;
    if (answered && seen.since(Math.max(startedAt, failedAt)) >= STABLE_MS) {
      failures = 0;
    }
  }

  private void countFailure(Observation seen) {
    failures++;
    failedAt = seen.now();
    run.notPrimaryAt = seen.now();
  }

  /** Returns whether the last start is long enough ago for another. */
  public boolean mayStart(Observation seen) {
    boolean failing = failures > 1 || !startProblem.isEmpty();
    return seen.since(startedAt) >= (failing ? 2 : 1) * RESTART_PAUSE_MS;
  }

  /** Starts PostgreSQL by this command. */
  public void start(Observation seen, Command command) {
    out.command(command);
    startedAt = seen.now();
    run = new Run(run.number + 1, Status.LAUNCHING, seen.now());
  }

  /** Returns whether the running server was started by an earlier agent. */
  public boolean isInherited() {
    return startedAt == LONG_AGO;
  }

  /** Notes that the running server was announced as the primary. */
  public void markAnnounced() {
    run.announced = true;
  }

  /** Returns whether the server runs as the primary, even if it does not answer at the moment. */
  public boolean isServing(Observation seen) {
    return lock.held() && seen.writable() && run.announced;
  }

  /** Returns a number that changes with each start. */
  public int starts() {
    return run.number;
  }

  /** Returns why the last start was refused; empty if it was not. */
  public String startProblem() {
    return startProblem;
  }

  void expectStop() {
    run.stopExpected = true;
  }

  /** Returns how often PostgreSQL has crashed, or was killed, without a stable run in between. */
  public int failures() {
    return failures;
  }

  public void resetFailures() {
    failures = 0;
    startProblem = "";
  }

  /** Returns for how long recovery or shutdown has made no progress, counted from {@code since}. */
  public long stalledMs(Observation seen, long since) {
    return seen.now() - Math.max(run.advancedAt, since);
  }

  /** Returns whether the guard may have frozen or stopped the server. */
  public boolean mayBeFenced(Observation seen) {
    return shortLease.mayHaveLapsed(seen);
  }

  /** Returns whether the server has been silent for too long. */
  public boolean hung(Observation seen) {
    long limit = run.hasAnswered ? seen.policy().healthTimeoutMs() : seen.policy().startTimeoutMs();
    return seen.isUnavailable(Server.Cause.SILENT) && seen.since(run.answeredAt) >= limit;
  }

  /** Returns for how long the primary has accepted sessions without interruption. */
  public long primaryMs(Observation seen) {
    // The server may have crashed since the last report.
    return seen.reportedAt() - run.notPrimaryAt;
  }

  public long silentSeconds(Observation seen) {
    return seen.since(run.answeredAt) / 1000;
  }
}
