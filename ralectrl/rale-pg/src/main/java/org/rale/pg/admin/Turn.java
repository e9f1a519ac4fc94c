package org.rale.pg.admin;

import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.rale.client.connection.Deadline;
import org.rale.client.output.Failure;
import org.rale.pg.store.ConfigurationStore;

/**
 * Keeps commands of several steps from interleaving when a tool runs them on all machines at once.
 * No data depend on it, since each step has its own conditions.
 */
public final class Turn implements AutoCloseable {
  /** How long a command waits for others. */
  static final Duration PATIENCE = Duration.ofMinutes(2);

  private static final long RENEWAL_MS = 1000;

  /** The commands that take turns with each other. The names are stored. */
  public enum Subject {
    CONFIG,
    BACKUP,
    /** A restore or an upgrade, which must not replace the result of another: it never waits. */
    CUTOVER
  }

  private final ClusterAdmin admin;
  private final Subject subject;
  private final String name;
  private @Nullable Holder holder;

  public Turn(ClusterAdmin admin, Subject subject) {
    this.admin = admin;
    this.subject = subject;
    name = subject.name().toLowerCase(Locale.ROOT);
  }

  /** Waits for the turn. If that takes too long, the command goes on without it. */
  public void take() throws Failure, InterruptedException {
    take(PATIENCE);
  }

  public void take(Duration patience) throws Failure, InterruptedException {
    ConfigurationStore store = admin.configuration();
    Deadline deadline = Deadline.in(patience);
    for (long seen = 0; ; admin.next()) {
      long revision = store.turn(name);
      if (revision == 0 && claim()) {
        return;
      } else if (subject == Subject.CUTOVER && seen != 0 && revision > seen) {
        throw Failure.failed(
            "another restore or upgrade is under way, so nothing was done",
            "Wait for that command, or interrupt it.");
      } else if (deadline.isOver()) {
        admin.listener.note("warning: the other command has not ended, so this one goes on");
        return;
      }
      seen = revision;
      admin.progress(
          subject == Subject.CUTOVER
              ? "checking whether an earlier restore or upgrade still runs"
              : "waiting for another rale-pg " + name + " to end");
    }
  }

  private boolean claim() throws Failure {
    Holder candidate = new Holder();
    holder = candidate;
    if (!admin.configuration().takeTurn(name, candidate.lease.id())) {
      close();
      return false;
    }
    var _ =
        candidate.timer.scheduleWithFixedDelay(
            candidate::renew, RENEWAL_MS, RENEWAL_MS, TimeUnit.MILLISECONDS);
    return true;
  }

  /** Lets the next command begin. The turn can be taken again. */
  @Override
  public void close() {
    if (holder != null) {
      holder.release();
      holder = null;
    }
  }

  /** Has its own thread and connection, because the command's steps can block for long. */
  private final class Holder {
    final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    final ClusterAdmin own = ClusterAdmin.patient(admin.settings, admin.listener);
    final RequestLease lease;

    Holder() throws Failure {
      lease = new RequestLease(own, () -> {});
    }

    synchronized void renew() {
      if (timer.isShutdown()) {
        return;
      }
      lease.keepAlive();
      try {
        if (subject == Subject.CUTOVER) {
          // A new revision tells this command from one that was killed, and may be repeated.
          own.configuration().touchTurn(name, lease.id());
        }
      } catch (Failure ignored) {
        // The next renewal tries again.
      }
    }

    synchronized void release() {
      timer.shutdown();
      lease.close();
      own.close();
    }
  }
}
