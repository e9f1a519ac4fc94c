package org.rale.process.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.rale.process.Client;
import org.rale.process.Daemon;

/**
 * A client of one node that sends one small write at a time with a short pause, and retries at once
 * after a failure or a timeout.
 */
final class SteadyWriter implements AutoCloseable {
  /** Between two writes or tries; three such clients are a light load. */
  private static final long REST_NANOS = 5_000_000;

  private static final int TIMEOUT_MS = 1_000;
  private static final Duration REPLY_TIMEOUT = Duration.ofMillis(2 * TIMEOUT_MS);
  private static final int KEYS = 8;

  final Daemon node;
  final Acks acks = new Acks();
  private final Acks all;
  private final Thread thread = new Thread(this::run, "steady-writer");
  private volatile boolean stopping;
  private long writes;

  /**
   * @param all also receives the acknowledgements
   */
  SteadyWriter(Daemon node, Acks all) {
    this.node = node;
    this.all = all;
    thread.setDaemon(true);
    thread.start();
  }

  private void run() {
    while (!stopping) {
      try (Client client = node.connect(REPLY_TIMEOUT)) {
        while (!stopping) {
          write(client);
          LockSupport.parkNanos(REST_NANOS);
        }
      } catch (IOException e) {
        // The node is suspended, stopping or down.
        LockSupport.parkNanos(REST_NANOS);
      }
    }
  }

  private void write(Client client) throws IOException {
    writes++;
    long sent = System.nanoTime();
    String reply =
        client.ask(
            "{\"command\":\"PUT\",\"key\":\"n%d-%d\",\"value\":\"%d\",\"timeout_ms\":%d}"
                .formatted(node.id, writes % KEYS, writes, TIMEOUT_MS));
    long answered = System.nanoTime();
    if (reply.startsWith("{\"status\":\"ok\"")) {
      acks.add(sent, answered);
      all.add(sent, answered);
    }
  }

  @Override
  public void close() {
    stopping = true;
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
