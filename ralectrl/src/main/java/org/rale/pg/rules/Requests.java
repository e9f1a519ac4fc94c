package org.rale.pg.rules;

import org.jspecify.annotations.Nullable;
import org.rale.postgres.Answer;
import org.rale.postgres.Key;
import org.rale.postgres.ServerRequest;

/** Serves {@code rale-pg restart} and {@code rale-pg reload}, which ask by {@link Key#REQUEST}. */
final class Requests {
  private final Context c;
  private final Shutdown shutdown;

  /** The revision of the request that the other fields belong to. */
  private long revision;

  private long requestedAt;
  private boolean begun;
  private @Nullable Answer answer;
  private boolean restartDue;

  Requests(Context c, Shutdown shutdown) {
    this.c = c;
    this.shutdown = shutdown;
  }

  void reloaded(Answer result) {
    if (begun) {
      answer = result;
    }
  }

  /**
   * @param inService whether the server accepts writes or streams
   */
  void step(boolean inService) {
    long current = c.cluster.get(Key.REQUEST).revision();
    if (current != revision) {
      revision = current;
      requestedAt = c.now;
      begun = false;
      answer = null;
    }
    if (restartDue) {
      restartDue = false;
      c.log("PostgreSQL is restarted on request");
      c.health.forgive();
      shutdown.begin();
      return;
    }
    ServerRequest request = c.cluster.request();
    if (request == null || !request.node().equals(c.node()) || request.lease() <= 0) {
      return;
    }
    switch (request.verb()) {
      case RELOAD -> reload(request);
      case RESTART -> restart(request);
      case RESTARTS -> {
        c.hurry();
        if (inService && c.writable()) {
          done(request, Answer.Outcome.DONE, "PostgreSQL was restarted, and accepts writes");
        } else if (inService && c.server() instanceof Server.Standby) {
          done(request, Answer.Outcome.DONE, "PostgreSQL was restarted, and streams");
        } else if (!c.health.startProblem().isEmpty()) {
          done(
              request,
              Answer.Outcome.FAILED,
              "PostgreSQL was stopped, and could not be started: " + c.health.startProblem());
        } else if (!c.replacingData()
            && c.health.stalledMs(requestedAt) > c.policy.startTimeoutMs()) {
          done(
              request,
              Answer.Outcome.FAILED,
              "PostgreSQL is not in service after the restart; see rale-pg status");
        }
      }
      default -> {}
    }
  }

  private void reload(ServerRequest request) {
    if (answer != null) {
      c.write(request.answer(c.cluster, answer));
    } else if (!begun) {
      begun = true;
      c.command(new Command.Reload());
    }
  }

  private void restart(ServerRequest request) {
    if (c.paused()) {
      done(
          request,
          Answer.Outcome.REFUSED,
          "nothing was done: the cluster is in maintenance; run rale-pg resume first");
    } else if (!c.running() || c.replacingData()) {
      done(
          request,
          Answer.Outcome.REFUSED,
          "nothing was done: PostgreSQL is not running; see rale-pg status");
    } else if (!begun && c.job() == null) {
      // The shutdown then has little left to write.
      begun = true;
      c.run(new Job.Checkpoint(1), result -> {});
    } else if (c.job() == null) {
      // Noted first, so that the next agent does not restart PostgreSQL a second time.
      c.write(request.beginRestart(c.cluster), () -> restartDue = true);
    }
  }

  private void done(ServerRequest request, Answer.Outcome outcome, String message) {
    c.write(request.answer(c.cluster, new Answer(outcome, message)));
  }
}
