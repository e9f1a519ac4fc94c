package org.rale.process;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.rale.process.bench.Acks;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * A client that writes continuously, one write at a time, and moves to the next node after a
 * failure. It records each outcome in a {@link Ledger}.
 */
public final class Writer {
  /** A node to write to. */
  public interface Server {
    Client connect(Duration timeout) throws IOException;
  }

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final int KEYS = 8;

  private final int number;
  private final List<? extends Server> nodes;
  private final Ledger ledger;
  private final Thread thread = new Thread(this::run, "writer");
  private volatile boolean stopping;
  private List<Acks> timings = List.of();
  private int pauseMs = 10;
  private int timeoutMs = 15_000;
  private int generation;
  private long value;
  private long lastRevision;

  /**
   * @param number selects the writer's keys and its first node
   */
  public Writer(int number, List<? extends Server> nodes, Ledger ledger) {
    this.number = number;
    this.nodes = nodes;
    this.ledger = ledger;
  }

  /** Writes more often and gives up sooner than suits a busy machine, to measure outages. */
  public Writer timed(int requestTimeoutMs, Acks... acks) {
    pauseMs = 5;
    timeoutMs = requestTimeoutMs;
    timings = List.of(acks);
    return this;
  }

  public Writer start() {
    thread.setDaemon(true);
    thread.start();
    return this;
  }

  /** Waits for the outcome of the last write. */
  public void stop() {
    stopping = true;
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void run() {
    for (int turn = number; !stopping; turn++) {
      try (Client client =
          nodes.get(turn % nodes.size()).connect(Duration.ofMillis(2L * timeoutMs))) {
        boolean stays = true;
        while (stays && !stopping) {
          stays = write(client) || nodes.size() == 1;
          pause();
        }
      } catch (IOException | JacksonException e) {
        // The node is suspended, stopping or down.
        pause();
      } catch (RuntimeException e) {
        ledger.fault("writer " + number + ": " + e);
        return;
      }
    }
  }

  private void pause() {
    LockSupport.parkNanos(pauseMs * 1_000_000L);
  }

  /** Returns whether the write was acknowledged. */
  private boolean write(Client client) throws IOException {
    value++;
    String key = "w" + number + "/" + generation + "/" + value % KEYS;
    long sent = System.nanoTime();
    JsonNode reply;
    try {
      reply =
          JSON.readTree(
              client.ask(
                  "{\"command\":\"PUT\",\"key\":\"%s\",\"value\":\"%d\",\"timeout_ms\":%d}"
                      .formatted(key, value, timeoutMs)));
    } catch (IOException | JacksonException e) {
      giveUpKeys();
      throw e;
    }
    if (reply.path("status").asString().equals("ok")) {
      long answered = System.nanoTime();
      timings.forEach(acks -> acks.add(sent, answered));
      long revision = reply.path("revision").asLong();
      ledger.acknowledged(key, value, revision, lastRevision);
      lastRevision = revision;
      return true;
    }
    switch (reply.path("code").asString()) {
      case "UNKNOWN_OUTCOME" -> giveUpKeys();
      case "NO_LEADER", "NOT_MEMBER", "TIMEOUT", "SHUTTING_DOWN", "OVERLOADED" ->
          ledger.refused(key, value);
      default -> ledger.fault("PUT " + key + "=" + value + ": " + reply);
    }
    return false;
  }

  private void giveUpKeys() {
    ledger.unknown();
    generation++;
  }
}
