package org.rale.raled.limits;

import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts the connections of one listening socket. They have a limit of their own, and one that all
 * sockets share.
 */
public final class ConnectionGate {
  public enum Verdict {
    /** Below the limits: the client is served. */
    SERVE,
    /**
     * Above the limits, but it may be a node, an agent or an operator. Any other client is refused
     * with an error.
     */
    LATE,
    /** Far above the limits: the connection is closed without an answer. */
    CLOSE
  }

  private final int max;
  private final int maxLate;
  private final Semaphore sharedSlots;
  private final AtomicInteger served = new AtomicInteger();
  private final AtomicInteger late = new AtomicInteger();

  /** The late connections that may stay. The other half remains for nodes and operators. */
  private final Semaphore reserve;

  /** The connections that are served, and how many there can be at present. */
  public record Usage(int served, int limit) {
    public double share() {
      return limit == 0 ? 1 : (double) served / limit;
    }
  }

  /**
   * @param max the most served connections
   * @param maxLate the most connections beyond those that are served
   * @param sharedSlots the connections that all listening sockets may serve together
   */
  public ConnectionGate(int max, int maxLate, Semaphore sharedSlots) {
    this.max = max;
    this.maxLate = maxLate;
    this.sharedSlots = sharedSlots;
    this.reserve = new Semaphore(maxLate / 2);
  }

  /**
   * Counts a new connection and decides about it. One thread at a time may call this; {@link
   * #leave} may be called by any.
   */
  public Verdict enter() {
    if (served.get() < max && sharedSlots.tryAcquire()) {
      served.incrementAndGet();
      return Verdict.SERVE;
    }
    if (late.get() < maxLate) {
      late.incrementAndGet();
      return Verdict.LATE;
    }
    return Verdict.CLOSE;
  }

  /**
   * Called when the connection has closed, or no longer counts.
   *
   * @param verdict the result of {@link #enter}
   */
  public void leave(Verdict verdict) {
    switch (verdict) {
      case SERVE -> {
        served.decrementAndGet();
        sharedSlots.release();
      }
      case LATE -> late.decrementAndGet();
      case CLOSE -> {}
    }
  }

  /** Lets a late connection stay (S-29). Returns false if the reserve is used up. */
  public boolean takeReserve() {
    return reserve.tryAcquire();
  }

  /** Called when a connection that has taken the reserve has closed. */
  public void giveReserve() {
    reserve.release();
  }

  /**
   * Returns the usage against this socket's limit, or against the shared limit if that is lower.
   */
  public Usage usage() {
    int now = served.get();
    return new Usage(now, Math.min(max, now + sharedSlots.availablePermits()));
  }

  /** Whether one more connection would be served. */
  boolean hasRoom() {
    return !isAtOwnLimit() && sharedSlots.availablePermits() > 0;
  }

  boolean isAtOwnLimit() {
    return served.get() >= max;
  }

  /** The connections that are served. */
  public int served() {
    return served.get();
  }

  /** All open connections that are counted. */
  public int open() {
    return served.get() + late.get();
  }
}
