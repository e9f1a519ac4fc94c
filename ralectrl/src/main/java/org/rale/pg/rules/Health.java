package org.rale.pg.rules;

import org.rale.postgres.Position;

/** What a series of reports says about the server: whether it answers, advances or keeps ending. */
final class Health {
  /** A server that has run this long without a crash has a clean record. */
  private static final long STABLE_MS = 60_000;

  private static final long RESTART_PAUSE_MS = 1000;

  private final Context c;
  private boolean running;
  private boolean launching;
  private boolean hasAnswered;
  private boolean stopExpected;
  private long startedAt = Context.LONG_AGO;
  private long answeredAt;
  private long advancedAt;
  private long failedAt;
  private long notPrimaryAt;
  private long activity;
  private long replayed;
  private int crashes;
  private int failures;
  private int starts;
  private String startProblem = "";
  private Position crashedAt = Position.ZERO;

  Health(Context c) {
    this.c = c;
  }

  /** Returns where pg_wal ended when the server was last found crashed, to within a page. */
  Position crashedAt() {
    return crashedAt;
  }

  void observe(Report report) {
    if (report.server() instanceof Server.Stopped stopped
        && stopped.ending() == Server.Ending.CRASHED) {
      crashedAt = report.data().wal().end();
    }
    if (launching && !c.reportOutdated) {
      launching = false;
      startProblem = report.failure();
      running = startProblem.isEmpty();
    }
    if (report.server() instanceof Server.Running server) {
      observe(server);
    } else if (running) {
      running = false;
      boolean clean =
          report.server() instanceof Server.Stopped stopped
              && stopped.ending() == Server.Ending.CLEAN
              && hasAnswered;
      if (!stopExpected && !clean) {
        failed();
      }
      if (!stopExpected && !c.fencing()) {
        c.log("PostgreSQL has ended; its log says why");
      }
    }
  }

  private void observe(Server.Running server) {
    Server.Vitals vitals = server.vitals();
    if (!running) {
      // An earlier agent has started it.
      running = true;
      reset();
      crashes = vitals.crashes();
    }
    while (crashes < vitals.crashes()) {
      crashes++;
      c.log("a process of PostgreSQL has crashed; its log says why");
      failed();
    }
    boolean answered = !(server instanceof Server.Unavailable);
    hasAnswered |= answered;
    if (!c.isUnavailable(Server.Cause.SILENT)) {
      answeredAt = c.now;
    }
    long nowReplayed = server instanceof Server.Standby standby ? standby.replayed() : replayed;
    if (vitals.activity() != activity
        || nowReplayed > replayed
        || server instanceof Server.Primary) {
      advancedAt = c.now;
    }
    if (!(server instanceof Server.Primary)) {
      notPrimaryAt = c.now;
    }
    activity = vitals.activity();
    replayed = nowReplayed;
    if (answered && c.now - Math.max(startedAt, failedAt) >= STABLE_MS) {
      failures = 0;
    }
  }

  private void failed() {
    failures++;
    failedAt = c.now;
    notPrimaryAt = c.now;
  }

  private void reset() {
    starts++;
    notPrimaryAt = c.now;
    answeredAt = c.now;
    advancedAt = c.now;
    hasAnswered = false;
    stopExpected = false;
    replayed = 0;
    crashes = 0;
  }

  /** Returns whether the last start is long enough ago for another. */
  boolean mayStart() {
    boolean failing = failures > 1 || !startProblem.isEmpty();
    return c.now - startedAt >= (failing ? 2 : 1) * RESTART_PAUSE_MS;
  }

  /** Starts PostgreSQL by this command. */
  void start(Command command) {
    c.command(command);
    launching = true;
    startedAt = c.now;
    reset();
  }

  /** Returns a number that changes with each start. */
  int starts() {
    return starts;
  }

  /** Returns why the last start was refused; empty if it was not. */
  String startProblem() {
    return startProblem;
  }

  void expectStop() {
    stopExpected = true;
  }

  /** Returns how often PostgreSQL has crashed, or was killed, without a stable run in between. */
  int failures() {
    return failures;
  }

  /** Gives the server a clean record. */
  void forgive() {
    failures = 0;
    startProblem = "";
  }

  /** Returns for how long recovery or shutdown has made no progress, counted from {@code since}. */
  long stalledMs(long since) {
    return c.now - Math.max(advancedAt, since);
  }

  /** Returns whether the server has been silent for too long. */
  boolean hung() {
    long limit = hasAnswered ? c.policy.healthTimeoutMs() : c.policy.startTimeoutMs();
    return c.isUnavailable(Server.Cause.SILENT) && c.now - answeredAt >= limit;
  }

  /** Returns for how long the primary has accepted sessions without interruption. */
  long primaryMs() {
    return c.now - notPrimaryAt;
  }

  long silentSeconds() {
    return (c.now - answeredAt) / 1000;
  }
}
