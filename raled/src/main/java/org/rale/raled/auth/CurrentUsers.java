package org.rale.raled.auth;

import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.rale.access.Users;
import org.rale.access.Users.User;
import org.rale.access.UsersFormat;
import org.rale.access.UsersKey;
import org.rale.bytes.MalformedException;
import org.rale.raled.io.FatalErrors;
import org.rale.raled.io.RequestHandler;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The users and roles, as this node's table has them.
 *
 * <p>The node's loop says when the table may have changed. Then it is looked at, a few times a
 * second at most, so a change is in force on all nodes within that time.
 */
final class CurrentUsers {
  private static final Logger log = LoggerFactory.getLogger(CurrentUsers.class);

  private static final long LOOK_AGAIN_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
  private static final int TIMEOUT_MS = 2_000;

  private final RequestHandler node;
  private final LongSupplier appliedIndex;
  private final Executor reader;
  private final Runnable passwordEnded;
  private final AtomicBoolean looking = new AtomicBoolean();

  /** The revision of the table at the last look; -1 if that has failed. */
  private volatile long lookedAt = -1;

  /** Used by the node's loop alone. */
  private long lookedNanos = System.nanoTime() - LOOK_AGAIN_NANOS;

  private volatile @Nullable Known known;
  private volatile boolean confirmed;

  /**
   * A version of the users and roles.
   *
   * @param revision of the key; 0 if it does not exist
   * @param fault why the document can't be read, or null. There are no users then
   */
  record Known(long revision, Users users, @Nullable String fault) {}

  /**
   * @param appliedIndex the revision of the node's table
   * @param reader parses the document; it may take some milliseconds
   * @param passwordEnded called when a user's password was removed or replaced, which ends its
   *     logins
   */
  CurrentUsers(
      RequestHandler node, LongSupplier appliedIndex, Executor reader, Runnable passwordEnded) {
    this.node = node;
    this.appliedIndex = appliedIndex;
    this.reader = reader;
    this.passwordEnded = passwordEnded;
  }

  /** Returns the users, or null as long as the node has not looked. */
  @Nullable Known known() {
    return known;
  }

  /** Returns the users; none as long as the node has not looked. */
  Users all() {
    Known now = known;
    return now == null ? Users.NONE : now.users();
  }

  /** The revision of the users; -1 as long as the node has not looked. */
  long revision() {
    Known now = known;
    return now == null ? -1 : now.revision();
  }

  /** Called on the node's loop after each turn. */
  void turned() {
    long applied = appliedIndex.getAsLong();
    long now = System.nanoTime();
    if ((applied != lookedAt || known == null)
        && now - lookedNanos >= LOOK_AGAIN_NANOS
        && looking.compareAndSet(false, true)) {
      lookedAt = applied;
      lookedNanos = now;
      fetch(
          /* local= */ true,
          TIMEOUT_MS,
          response -> {
            if (response instanceof Failed failed && !meansNoUsers(failed)) {
              lookedAt = -1;
            }
            looking.set(false);
          });
    }
  }

  /** Reads the users linearizably, and passes on the node's reply after {@link #known} has it. */
  void refresh(int timeoutMs, Consumer<Response> then) {
    fetch(
        /* local= */ false,
        timeoutMs,
        response -> {
          if (isAuthoritative(response)) {
            confirmed = true;
          }
          then.accept(response);
        });
  }

  /** Whether this reply to a {@link #refresh} is the cluster's current version. */
  static boolean isAuthoritative(Response response) {
    return !(response instanceof Failed failed) || failed.code() == ErrorCode.KEY_NOT_FOUND;
  }

  /** Whether a {@link #refresh} has succeeded. Until then, the table may lack old changes. */
  boolean isConfirmed() {
    return confirmed;
  }

  private void fetch(boolean local, int timeoutMs, Consumer<Response> then) {
    node.submit(
        new Request.Get(UsersKey.KEY, local),
        timeoutMs,
        response -> {
          Known now = known;
          if (response instanceof Response.Value value
              && (now == null || value.revision() > now.revision())) {
            reader.execute(
                FatalErrors.guarded(() -> {
                  read(value);
                  then.accept(response);
                }));
            return;
          }
          boolean unknown = now == null || now.fault() != null;
          if (unknown && response instanceof Failed failed && meansNoUsers(failed)) {
            known = new Known(0, Users.NONE, null);
          }
          then.accept(response);
        });
  }

  private static boolean meansNoUsers(Failed failed) {
    return failed.code() == ErrorCode.KEY_NOT_FOUND || failed.code() == ErrorCode.NOT_MEMBER;
  }

  private void read(Response.Value value) {
    try {
      learn(new Known(value.revision(), UsersFormat.read(value.value()), null));
    } catch (MalformedException e) {
      log.error(
          "the users and roles can't be read, so administration is possible only over the control"
              + " socket: {}",
          e.getMessage());
      learn(new Known(value.revision(), Users.NONE, String.valueOf(e.getMessage())));
    }
  }

  /** Learns of a change, unless a later one is known. */
  synchronized void learn(Known next) {
    Known now = known;
    if (now == null || next.revision() > now.revision()) {
      if (now != null && endsPassword(now.users(), next.users())) {
        passwordEnded.run();
      }
      known = next;
    }
  }

  private static boolean endsPassword(Users before, Users after) {
    return after.users().values().stream()
        .anyMatch(user -> {
          User former = before.user(user.name());
          return former != null && !user.passwords().containsAll(former.passwords());
        });
  }
}
