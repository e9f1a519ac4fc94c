package org.rale.ralectrl.lock;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.client.connection.ClusterClient;
import org.rale.client.connection.Deadline;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.ralectrl.lock.LockStore.State;
import org.rale.request.ErrorCode;

/**
 * Acquires a lock in two steps:
 *
 * <ol>
 *   <li>It gets a lease.
 *   <li>It creates the key of the lock, attached to the lease, in a transaction that fails if the
 *       key exists.
 * </ol>
 *
 * <p>If an attempt fails or has an unknown outcome, any key that it leaves behind is deleted when
 * its lease expires.
 */
final class Acquisition {
  /** How long to wait before the next attempt. */
  private static final Duration PAUSE = Duration.ofMillis(250);

  private final LockStore store;
  private final Bytes key;
  private final String name;
  private final Duration ttl;
  private final Function<Long, Bytes> holder;
  private final Pause pause;

  /** A wait that a termination signal cuts short. */
  interface Pause {
    /** Returns true after that time, or false as soon as a signal asks the program to end. */
    boolean noSignalWithin(Duration time);
  }

  /**
   * @param name the name of the lock, for messages
   * @param key the key of the lock
   * @param holder builds the key's value from the lease ID. The value identifies the holder, and
   *     must differ for each lease
   */
  Acquisition(
      LockStore store,
      String name,
      Bytes key,
      Duration ttl,
      Function<Long, Bytes> holder,
      Pause pause) {
    this.store = store;
    this.name = name;
    this.key = key;
    this.ttl = ttl;
    this.holder = holder;
    this.pause = pause;
  }

  /**
   * A lock that this program holds.
   *
   * @param lease the id of its lease
   * @param token the fencing token: the revision of the write that took the lock, so a later holder
   *     has a higher one
   * @param sentNanos when the last successful GRANT or KEEPALIVE was sent
   */
  record Held(long lease, long token, long sentNanos) {}

  /**
   * Tries to acquire the lock, at least once and until the timeout. Returns empty if a signal asked
   * the program to exit.
   *
   * @param maxWait how long to keep trying; 0 tries once
   * @throws Failure with {@link ExitCode#LOCK_IS_HELD} if another client still holds the lock
   */
  Optional<Held> acquire(Duration maxWait) throws Failure {
    Deadline end = Deadline.in(maxWait);
    while (true) {
      Failure failure;
      try {
        State state = store.read(key);
        Held held = state.isFree() ? attempt() : null;
        if (held != null) {
          return Optional.of(held);
        }
        failure = heldByOtherClient(state);
      } catch (Failure e) {
        if (!isTemporary(e)) {
          throw e;
        }
        failure = e;
      }
      if (!pause.noSignalWithin(Duration.ZERO)) {
        return Optional.empty();
      }
      if (end.isOver()) {
        throw failure;
      }
      if (!waitForRetry(end)) {
        return Optional.empty();
      }
    }
  }

  /**
   * Waits before the next attempt, but not beyond the end. Returns false if a signal asked the
   * program to end.
   */
  private boolean waitForRetry(Deadline end) {
    return pause.noSignalWithin(Duration.ofMillis(Math.min(PAUSE.toMillis(), end.leftMs())));
  }

  /**
   * Tries to take a lock that was free a moment ago. Returns null if another client was faster, or
   * if a signal asked the program to end.
   */
  private @Nullable Held attempt() throws Failure {
    long sent = System.nanoTime();
    long lease = store.grant(ttl);
    Held held = null;
    try {
      if (!pause.noSignalWithin(Duration.ZERO)) {
        return null;
      }
      Bytes own = holder.apply(lease);
      State state = take(own, lease);
      if (state.holder().equals(own)) {
        held = new Held(lease, state.revision(), isFresh(sent) ? sent : renew(lease));
      }
      return held;
    } finally {
      if (held == null) {
        dropLease(lease);
      }
    }
  }

  /**
   * Revokes a lease that is not needed. This also makes sure that a TXN still on its way can't take
   * the lock any more.
   */
  private void dropLease(long lease) {
    try {
      store.revoke(lease);
    } catch (Failure _) {
      // The lease is not renewed, so it will expire.
    }
  }

  /**
   * Returns whether less than a third of the ttl has passed, so that there is time to start the
   * command before the first renewal is due.
   */
  boolean isFresh(long sentNanos) {
    return System.nanoTime() - sentNanos < ttl.toNanos() / 3;
  }

  /** Renews the lease, and returns when the KEEPALIVE was sent. */
  long renew(long lease) throws Failure {
    long sent = System.nanoTime();
    store.keepAlive(lease, LeaseSchedule.replyTimeout(ttl));
    if (isFresh(sent)) {
      return sent;
    }
    throw Failure.of(
        ExitCode.UNAVAILABLE,
        ErrorCode.TIMEOUT,
        "the servers respond too slowly for a lock TTL of %s".formatted(ClusterClient.seconds(ttl)),
        List.of(),
        "Increase --ttl.");
  }

  /**
   * Tries to take the lock, and returns its state afterwards. If the outcome of the TXN is unknown,
   * the key identifies the holder.
   */
  private State take(Bytes own, long lease) throws Failure {
    try {
      return store.take(key, own, lease);
    } catch (Failure e) {
      if (e.code() == ErrorCode.UNKNOWN_OUTCOME) {
        State state = store.read(key);
        if (!state.isFree()) {
          return state;
        }
      }
      throw e;
    }
  }

  private Failure heldByOtherClient(State state) {
    return Failure.of(
        ExitCode.LOCK_IS_HELD,
        ErrorCode.REVISION_MISMATCH,
        "the lock \"%s\" is held by another client".formatted(name),
        state.isFree() ? List.of() : List.of("Holder: " + state.holder().toText()),
        "Wait for it with --wait SECONDS.");
  }

  /** Returns whether a later attempt may succeed. */
  private static boolean isTemporary(Failure e) {
    return switch (e.code()) {
      case NO_LEADER,
          TIMEOUT,
          UNKNOWN_OUTCOME,
          NODE_UNREACHABLE,
          NOT_MEMBER,
          OVERLOADED,
          SHUTTING_DOWN,
          STORE_FULL,
          LEASE_LIMIT,
          LEASE_NOT_FOUND ->
          true;
      default -> false;
    };
  }
}
