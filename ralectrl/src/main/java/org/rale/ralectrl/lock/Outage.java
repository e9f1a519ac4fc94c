package org.rale.ralectrl.lock;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;
import org.rale.client.output.Output;

/** Lets a command that runs for months wait until the cluster answers again. */
public final class Outage {
  /** Short enough for a lease of one second, and too long to keep a processor busy. */
  private static final long PAUSE_NANOS = 200_000_000;

  private final @Nullable Duration limit;
  private final Output output;
  private boolean ongoing;
  private long beganNanos;

  /**
   * @param limit how long an outage may last; null for ever
   */
  public Outage(@Nullable Duration limit, Output output) {
    this.limit = limit;
    this.output = output;
  }

  /**
   * Pauses before the next attempt. The first failure of an outage is a warning.
   *
   * @param askedNanos when the failed attempt began
   * @throws Failure the given one, if waiting does not help or the outage has lasted too long
   */
  void endure(Failure failure, long askedNanos) throws Failure {
    boolean passes =
        switch (failure.code()) {
          case NODE_UNREACHABLE, TIMEOUT, NO_LEADER, NOT_MEMBER, SHUTTING_DOWN, OVERLOADED -> true;
          default -> false;
        };
    beganNanos = ongoing ? beganNanos : askedNanos;
    if (!passes || (limit != null && System.nanoTime() - beganNanos >= limit.toNanos())) {
      throw failure;
    }
    if (!ongoing) {
      ongoing = true;
      String details = String.join("; ", failure.details());
      warn(failure.text() + (details.isEmpty() ? "" : " (" + details + ")") + "; trying again");
    }
    LockSupport.parkNanos(PAUSE_NANOS);
  }

  /** Notes that a server has answered. */
  void end() {
    ongoing = false;
  }

  void warn(String text) {
    try {
      output.warning(text);
    } catch (IOException _) {
      // A log that is full or closed must not end the work.
    }
  }
}
