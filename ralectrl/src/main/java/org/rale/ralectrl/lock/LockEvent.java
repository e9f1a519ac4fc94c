package org.rale.ralectrl.lock;

import org.rale.client.output.Failure;

/** An event that the main thread waits for. */
sealed interface LockEvent {

  /**
   * This program received a signal.
   *
   * @param name the signal without "SIG"
   */
  record Signalled(String name) implements LockEvent {}

  /** The command's first process has ended. Others that it started may still run. */
  record Ended() implements LockEvent {}

  /**
   * A KEEPALIVE has succeeded.
   *
   * @param sentNanos when it was sent, as of {@link System#nanoTime()}
   */
  record Renewed(long sentNanos) implements LockEvent {}

  /** A KEEPALIVE has failed, but the lease may still exist. */
  record NotRenewed(Failure failure) implements LockEvent {}

  /** The lease does not exist any more. */
  record LeaseGone(Failure failure) implements LockEvent {}
}
