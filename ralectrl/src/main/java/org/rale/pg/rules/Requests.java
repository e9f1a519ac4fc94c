package org.rale.pg.rules;

import org.rale.postgres.Entry;
import org.rale.postgres.Key;
import org.rale.postgres.Text;
import org.rale.postgres.Update;
import org.rale.protocol.MessageWord;

/** Serves {@code rale-pg restart} and {@code rale-pg reload}, which ask by {@link Key#REQUEST}. */
final class Requests {
  private final Context c;
  private final Shutdown shutdown;

  /** The revision of the request that the other fields belong to. */
  private long revision;

  private long requestedAt;
  private boolean begun;
  private String answer = "";
  private boolean restartDue;

  Requests(Context c, Shutdown shutdown) {
    this.c = c;
    this.shutdown = shutdown;
  }

  void reloaded(String message) {
    if (begun) {
      answer = message;
    }
  }

  /**
   * @param inService whether the server accepts writes or streams
   */
  void step(boolean inService) {
    Entry request = c.cluster.get(Key.REQUEST);
    if (request.revision() != revision) {
      revision = request.revision();
      requestedAt = c.now;
      begun = false;
      answer = "";
    }
    if (restartDue) {
      restartDue = false;
      c.log("PostgreSQL is restarted on request");
      c.health.forgive();
      shutdown.begin();
      return;
    }
    if (!request.exists() || !request.word(1).equals(c.node())) {
      return;
    }
    long lease = Text.number(request.word(2));
    if (lease <= 0) {
      return;
    }
    switch (request.word(0)) {
      case "reload" -> reload(lease);
      case "restart" -> restart(lease);
      case "restarts" -> {
        c.hurry();
        if (inService && c.writable()) {
          done("PostgreSQL was restarted, and accepts writes", lease);
        } else if (inService && c.server() instanceof Server.Standby) {
          done("PostgreSQL was restarted, and streams", lease);
        } else if (!c.health.startProblem().isEmpty()) {
          done(
              "PostgreSQL was stopped, and nothing was done after that: " + c.health.startProblem(),
              lease);
        } else if (!c.replacingData()
            && c.health.stalledMs(requestedAt) > c.policy.startTimeoutMs()) {
          done(
              "PostgreSQL is not in service after the restart, and nothing was done after that; see"
                  + " rale-pg status",
              lease);
        }
      }
      default -> {}
    }
  }

  private void reload(long lease) {
    if (!answer.isEmpty()) {
      done(answer, lease);
    } else if (!begun) {
      begun = true;
      c.command(new Command.Reload());
    }
  }

  private void restart(long lease) {
    // The command line of every release takes "nothing was done" for a failure.
    if (c.paused()) {
      done("nothing was done: the cluster is in maintenance; run rale-pg resume first", lease);
    } else if (!c.running() || c.replacingData()) {
      done("nothing was done: PostgreSQL does not run here; see rale-pg status", lease);
    } else if (!begun && c.job() == null) {
      // The shutdown then has little left to write.
      begun = true;
      c.run(new Job.Checkpoint(1), result -> {});
    } else if (c.job() == null) {
      // Noted first, so that the next agent does not restart PostgreSQL a second time.
      c.write(put("restarts " + c.node() + " " + lease, lease), () -> restartDue = true);
    }
  }

  private void done(String message, long lease) {
    c.write(put("done " + c.node() + " " + MessageWord.encode(message), lease));
  }

  private Update put(String value, long lease) {
    return Update.NONE.ifUnchanged(c.cluster, Key.REQUEST).put(Key.REQUEST.path(), value, lease);
  }
}
