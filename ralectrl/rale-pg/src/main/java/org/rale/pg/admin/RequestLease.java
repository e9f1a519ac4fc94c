package org.rale.pg.admin;

import java.time.Duration;
import org.rale.client.connection.Deadline;
import org.rale.client.output.Failure;
import org.rale.client.output.ShutdownAction;
import org.rale.pg.store.ClusterStore;

/**
 * The lease of a request to an agent. It ends with the command, even after Ctrl-C, so that an agent
 * never acts on a request for which nobody waits.
 */
final class RequestLease implements AutoCloseable {
  static final String NOT_UNDONE = "what the agent has begun is not undone";

  private static final long TTL_MS = 30_000;
  private static final Duration RENEWAL = Duration.ofSeconds(3);

  private final ClusterStore store;
  private final long id;
  private final ShutdownAction onSignal;
  private Deadline due = Deadline.in(RENEWAL);

  RequestLease(ClusterAdmin admin) throws Failure {
    // The main thread would take the end of the request for the agent's refusal.
    this(admin, () -> admin.listener.interrupted(NOT_UNDONE));
  }

  RequestLease(ClusterAdmin admin, Runnable onInterrupt) throws Failure {
    store = admin.store;
    long lease = store.grant(TTL_MS);
    id = lease;
    onSignal =
        new ShutdownAction(() -> {
          onInterrupt.run();
          // The main thread is still using the connection.
          try (ClusterAdmin own = new ClusterAdmin(admin.settings, admin.listener)) {
            revoke(own.store, lease);
          }
        });
  }

  long id() {
    return id;
  }

  /** Renews the lease if that is due. The caller notices a lost lease by its missing request. */
  void keepAlive() {
    try {
      if (due.isOver()) {
        store.renew(id);
        due = Deadline.in(RENEWAL);
      }
    } catch (Failure ignored) {
      // The next call tries again.
    }
  }

  private static void revoke(ClusterStore store, long lease) {
    try {
      store.revoke(lease);
    } catch (Failure ignored) {
      // The lease expires by itself.
    }
  }

  @Override
  public void close() {
    revoke(store, id);
    onSignal.cancel();
  }
}
