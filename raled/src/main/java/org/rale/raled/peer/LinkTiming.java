package org.rale.raled.peer;

import java.util.function.LongSupplier;

/** The timeouts of all links of a node. The keep-alive times may change while links are open. */
final class LinkTiming {
  /** How long a Hello may take after its first byte. A node writes it in one piece. */
  static final int HELLO_TIMEOUT_MS = 2_000;

  /** A stuck attempt delays the next one, however long the keep-alive timeout is. */
  private static final int MAX_HANDSHAKE_MS = 10_000;

  /**
   * How long a peer may take to answer a probe. When a peer dials again, its older link must prove
   * within this time that it still works.
   */
  static final int PROBE_TIMEOUT_MS = 1_000;

  /**
   * How long the decision waits when a second process dials with the identity of a linked one: the
   * probe's timeout and a little more.
   */
  static final int TWIN_TIMEOUT_MS = PROBE_TIMEOUT_MS + 200;

  private final LongSupplier nanoClock;
  private volatile KeepAlive keepAlive;

  private record KeepAlive(int intervalMs, int timeoutMs) {}

  /**
   * @param keepAliveIntervalMs after this much silence, the peer is probed
   * @param keepAliveTimeoutMs after this much silence, the link counts as dead
   * @param nanoClock monotonic
   */
  LinkTiming(int keepAliveIntervalMs, int keepAliveTimeoutMs, LongSupplier nanoClock) {

    this.nanoClock = nanoClock;
    this.keepAlive = new KeepAlive(keepAliveIntervalMs, keepAliveTimeoutMs);
  }

  LongSupplier nanoClock() {
    return nanoClock;
  }

  int keepAliveTimeoutMs() {
    return keepAlive.timeoutMs();
  }

  /**
   * How long the handshake of a link may take, in milliseconds. An overloaded peer gets as much
   * time for it as for any other answer.
   */
  int handshakeTimeoutMs() {
    return Math.clamp(keepAlive.timeoutMs(), HELLO_TIMEOUT_MS, MAX_HANDSHAKE_MS);
  }

  /**
   * How often to check for silence, in milliseconds: at least twice within the timeout, whatever
   * the interval is.
   */
  long checkEveryMs() {
    KeepAlive now = keepAlive;
    return Math.max(1, Math.min(now.intervalMs(), now.timeoutMs() / 2));
  }

  /** Changes the keep-alive times. Open links use them from their next check on. */
  void keepAlive(int intervalMs, int timeoutMs) {
    keepAlive = new KeepAlive(intervalMs, timeoutMs);
  }
}
