package org.rale.pg.cli;

import java.time.Duration;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Entry;
import org.rale.postgres.Key;
import org.rale.postgres.KnownServer;
import org.rale.postgres.Member;
import org.rale.postgres.Update;
import org.rale.protocol.MessageWord;
import org.rale.ralectrl.client.Deadline;
import org.rale.ralectrl.output.Failure;

/** The command switchover. */
final class Switchover {
  /** The limit for waits in which no agent judges the progress. */
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private static final String ANY = "any";

  private Switchover() {}

  static void run(Session session, Arguments arguments) throws Failure, InterruptedException {
    ClusterState before = session.store.read();
    if (!before.has(Key.PRIMARY)) {
      throw Session.failure("there is no primary; rale-pg status says why");
    }
    requireNoMaintenance(before);
    String to = arguments.to().isEmpty() ? ANY : arguments.to();
    if (!to.equals(ANY)) {
      Member target = before.member(to);
      // The primary waits for a standby that is starting.
      if (target == null
          || (target.state() != Member.State.REPLICA && target.state() != Member.State.STARTING)) {
        throw Session.failure(
            to
                + " is not a running standby; "
                + (to.equals(before.holder())
                    ? "it is already the primary"
                    : "see rale-pg status"));
      }
    }
    ClusterState released = request(session, before, to, arguments.force());
    String primary = awaitPrimary(session, released);
    if (to.equals(ANY) && primary.equals(before.holder())) {
      throw Session.failure("no switchover: " + primary + " is primary again; the logs say why");
    }
    announce(session, primary, to.equals(ANY) ? primary : to);
  }

  static void requireNoMaintenance(ClusterState state) throws Failure {
    if (state.has(Key.PAUSE)) {
      throw Session.failure("the cluster is in maintenance: rale-pg resume first");
    }
  }

  /** Renews the request, and returns the first state without the primary's lock. */
  private static ClusterState request(
      Session session, ClusterState before, String to, boolean force)
      throws Failure, InterruptedException {
    try (RequestLease lease = new RequestLease(session)) {
      Update update =
          Update.NONE
              .ifUnchanged(before, Key.PRIMARY)
              .put(Key.SWITCHOVER.path(), "to=" + to, lease.id());
      session.write(
          force
              ? update.put(Key.SWITCHOVER_FORCE.path(), "1", lease.id())
              : update.delete(Key.SWITCHOVER_FORCE));
      Deadline patience = Deadline.in(PATIENCE);
      while (true) {
        ClusterState state = session.next();
        if (state.get(Key.PRIMARY).revision() != before.get(Key.PRIMARY).revision()) {
          return state;
        }
        if (!state.has(Key.SWITCHOVER)) {
          throw refusal(before, state);
        }
        requireNoMaintenance(state);
        // A shell agent, which leaves no reporter, never refuses a request.
        KnownServer reporter = state.reporter();
        if (patience.isOver() && (reporter == null || !reporter.name().equals(state.holder()))) {
          throw Session.failure("no switchover within a minute; the log of the primary says why");
        }
        session.progress(state.leader());
        lease.keepAlive();
      }
    }
  }

  private static Failure refusal(ClusterState before, ClusterState state) {
    Entry refusal = state.get(Key.SWITCHOVER_REFUSAL);
    boolean isNew = refusal.revision() > before.get(Key.SWITCHOVER_REFUSAL).revision();
    return Session.failure(
        state.holder()
            + " has given the switchover up, and remains the primary"
            + (isNew ? ": " + MessageWord.decode(refusal.value()) : "; its log says why"));
  }

  /**
   * Waits until a server accepts writes, and returns its name. A promotion may take any time, since
   * its agent gives up if it stalls. Only the time in which no server holds the lock is limited.
   */
  static String awaitPrimary(Session session, ClusterState first)
      throws Failure, InterruptedException {
    ClusterState state = first;
    long leftNanos = PATIENCE.toNanos();
    while (!Health.hasPrimary(state)) {
      if (leftNanos <= 0) {
        throw Session.failure("no server was promoted within a minute; rale-pg status says why");
      }
      session.progress(state.leader());
      long began = System.nanoTime();
      state = session.next();
      leftNanos -= state.leader() == null ? System.nanoTime() - began : 0;
    }
    return state.holder();
  }

  static void announce(Session session, String primary, String wanted) throws Failure {
    if (!primary.equals(wanted)) {
      throw Session.failure("primary is " + primary + " now, not " + wanted);
    }
    session.terminal.out().println("primary is " + primary);
  }
}
