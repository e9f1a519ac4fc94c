package org.rale.ralectrl.lock;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.request.ErrorCode;

/**
 * Holds the lock while the command runs: renews the lease until no process of the command is left,
 * or ends the command before the lease can expire.
 */
final class Supervisor implements AutoCloseable {
  /** How often to check for processes that are left after the command's first one has ended. */
  private static final long CHECK_NANOS = 100_000_000;

  private static final String SURVIVED = "sent KILL, but some of its processes remain";

  private final LockStore store;
  private final long lease;
  private final LeaseSchedule schedule;
  private final BlockingQueue<LockEvent> events;
  private final Consumer<String> warnings;
  private final ThreadPoolExecutor renewer;

  /** Why the last KEEPALIVE failed; null if it did not. */
  private @Nullable Failure lastFailure;

  /** Starts the thread for renewals at once, because it might be impossible to start one later. */
  Supervisor(
      LockStore store,
      long lease,
      LeaseSchedule schedule,
      BlockingQueue<LockEvent> events,
      Consumer<String> warnings) {
    this.store = store;
    this.lease = lease;
    this.schedule = schedule;
    this.events = events;
    this.warnings = warnings;
    this.renewer =
        new ThreadPoolExecutor(
            1,
            1,
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().name("ralectrl-keepalive").daemon().factory());
    renewer.prestartAllCoreThreads();
  }

  @Override
  public void close() {
    renewer.shutdownNow();
  }

  /** Waits until no process of the command is left, and returns the program's exit code. */
  int hold(ProcessSession command) throws IOException {
    while (!hasEnded(command)) {
      LeaseSchedule.Step step = schedule.next(System.nanoTime());
      switch (step.action()) {
        case RENEW -> renewer.execute(this::renew);
        case TERM -> command.forward("TERM");
        case KILL -> {
          boolean killed = command.kill();
          return lost(killed ? "killed" : SURVIVED);
        }
        case WAIT -> await(step.atNanos(), command);
      }
    }
    if (!schedule.isLost(System.nanoTime())) {
      return command.exitCode();
    }
    // Other process groups may have outlived the command's.
    if (!command.kill()) {
      return lost(SURVIVED);
    }
    return lost(
        schedule.isTerminating()
            ? "terminated by TERM"
            : "not stopped in time, but exited by itself");
  }

  /** Returns whether the command has ended, taking into account all events up to its end. */
  private boolean hasEnded(ProcessSession command) throws IOException {
    if (!command.isGone()) {
      return false;
    }
    boolean signalled = false;
    for (LockEvent event = events.poll(); event != null; event = events.poll()) {
      signalled |= event instanceof LockEvent.Signalled;
      handle(event, command);
    }
    return !signalled || command.isGone();
  }

  /**
   * Warns that the lock was lost. Call it only after the command has exited: the write blocks if
   * the output is not being read.
   */
  private int lost(String what) {
    warnings.accept(
        "the lock was lost, and the command was %s: %s"
            .formatted(what, lastFailure == null ? "KEEPALIVE timed out" : lastFailure.text()));
    return ExitCode.LOCK_LOST;
  }

  private void renew() {
    long sent = System.nanoTime();
    try {
      store.keepAlive(lease, schedule.replyTimeout());
      events.add(new LockEvent.Renewed(sent));
    } catch (Failure e) {
      events.add(
          e.code() == ErrorCode.LEASE_NOT_FOUND
              ? new LockEvent.LeaseGone(e)
              : new LockEvent.NotRenewed(e));
    } catch (RuntimeException | Error e) {
      // Report every error: the main thread waits for an event before it tries again.
      events.add(
          new LockEvent.NotRenewed(
              Failure.of(
                  ExitCode.LOCK_FAILED,
                  ErrorCode.INTERNAL,
                  "could not send KEEPALIVE: " + e,
                  List.of(),
                  null)));
    }
  }

  /** Waits until that time or the next event, and handles the event. */
  private void await(long atNanos, ProcessSession command) throws IOException {
    long left = atNanos - System.nanoTime();
    LockEvent event = poll(command.hasEnded() ? Math.min(left, CHECK_NANOS) : left);
    if (event != null) {
      handle(event, command);
    }
  }

  private void handle(LockEvent event, ProcessSession command) throws IOException {
    switch (event) {
      case LockEvent.Signalled(String name) -> command.forward(name);
      case LockEvent.Renewed(long sentNanos) -> {
        lastFailure = null;
        schedule.renewed(sentNanos);
      }
      case LockEvent.NotRenewed(Failure failure) -> {
        lastFailure = failure;
        schedule.notRenewed(System.nanoTime());
      }
      case LockEvent.LeaseGone(Failure failure) -> {
        lastFailure = failure;
        schedule.leaseGone();
      }
      case LockEvent.Ended _ -> {}
    }
  }

  private @Nullable LockEvent poll(long nanos) {
    try {
      return events.poll(nanos, TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      throw new IllegalStateException("unexpected interrupt of the main thread", e);
    }
  }
}
