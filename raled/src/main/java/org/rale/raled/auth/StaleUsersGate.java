package org.rale.raled.auth;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/**
 * Holds the requests of users back while this node may have missed a change of their rights: from
 * the loss of its leader, or of the link to it, until a linearizable read of the users. Otherwise a
 * removed user's request would wait at a partitioned node, and be carried out when that reconnects.
 *
 * <p>Requests leave in the order in which they came. Any thread may submit one.
 */
final class StaleUsersGate {
  private static final int REREAD_MS = 2_000;

  private final CurrentUsers users;
  private final LongSupplier appliedIndex;
  private final Set<Runnable> waiting = new LinkedHashSet<>();
  private int leaderId;
  private long term;
  private volatile long closedAtIndex;
  private volatile boolean closed;

  StaleUsersGate(CurrentUsers users, LongSupplier appliedIndex) {
    this.users = users;
    this.appliedIndex = appliedIndex;
  }

  /** See {@link Access#leaderIs}. Only the node's loop may call this. */
  void leaderIs(int nextLeader, long nextTerm) {
    if (nextLeader == leaderId && nextTerm == term) {
      return;
    }
    synchronized (this) {
      if (!closed) {
        closedAtIndex = appliedIndex.getAsLong();
        closed = true;
      }
      leaderId = nextLeader;
      term = nextTerm;
      if (nextLeader < 0 || waiting.isEmpty()) {
        return;
      }
    }
    // A read that found no link is repeated only after a while.
    users.refresh(
        REREAD_MS,
        response -> {
          if (CurrentUsers.isAuthoritative(response)) {
            open();
          }
        });
  }

  boolean isClosed() {
    return closed;
  }

  /** Whether the table may have data that is newer than the users who are known. */
  boolean isBehindTable() {
    return closed && appliedIndex.getAsLong() > closedAtIndex;
  }

  /**
   * Calls one of the two callbacks, on any thread.
   *
   * @param then gets the milliseconds that are left, once the users are up to date
   * @param otherwise gets the reason why they could not be read in time
   */
  void await(Caller user, int timeoutMs, IntConsumer then, Consumer<Response> otherwise) {
    long began = System.nanoTime();
    Runnable pass =
        () -> {
          long waitedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
          then.accept((int) Math.max(1, timeoutMs - waitedMs));
        };
    if (!enqueue(pass)) {
      pass.run();
      return;
    }
    users.refresh(
        timeoutMs,
        response -> {
          if (CurrentUsers.isAuthoritative(response)) {
            open();
          } else if (leave(pass)) {
            otherwise.accept(unchecked(user, (Failed) response));
          }
        });
  }

  private synchronized boolean enqueue(Runnable pass) {
    return closed && waiting.add(pass);
  }

  private synchronized boolean leave(Runnable pass) {
    return waiting.remove(pass);
  }

  /** The gate stays closed until all have left, so that no later request overtakes them. */
  private synchronized void open() {
    List<Runnable> due = List.copyOf(waiting);
    waiting.clear();
    due.forEach(Runnable::run);
    closed = leaderId < 0;
  }

  private static Failed unchecked(Caller user, Failed cause) {
    return new Failed(
        cause.code(),
        "this node can't check the rights of user " + user + " at present",
        cause.message(),
        cause.hint(),
        0,
        cause.servers());
  }
}
