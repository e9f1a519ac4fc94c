package org.rale.process.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.rale.process.Client;
import org.rale.process.Ledger;
import org.rale.process.Until;
import org.rale.process.bench.Acks;

/**
 * Writes to running nodes until standard input ends. Then it reads each key, and reports lost
 * writes and the longest pause between two acknowledgements. See scripts/package-trial.
 */
final class UpgradeLoad {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final int WRITERS = 3;
  private static final int KEYS = 100;
  private static final int TIMEOUT_MS = 2_000;
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  /** A light load suffices: only the times of the acknowledgements matter. */
  private static final long REST_NANOS = 5_000_000;

  private final List<String> hosts;
  private final int port;
  private final Ledger ledger = new Ledger();
  private final Acks acks = new Acks();
  private volatile boolean stopping;

  private UpgradeLoad(List<String> hosts, int port) {
    this.hosts = hosts;
    this.port = port;
  }

  /**
   * Exits with 1 if a write was lost, or writes paused for too long.
   *
   * @param args the longest pause allowed, in milliseconds, the port, and the addresses of the
   *     nodes
   */
  public static void main(String[] args) throws Exception {
    double limitMs = Double.parseDouble(args[0]);
    List<String> hosts = List.of(args).subList(2, args.length);
    System.exit(new UpgradeLoad(hosts, Integer.parseInt(args[1])).run(limitMs) ? 0 : 1);
  }

  private boolean run(double limitMs) throws Exception {
    List<Thread> writers = new ArrayList<>();
    for (int i = 0; i < WRITERS; i++) {
      int number = i;
      writers.add(new Thread(() -> write(number), "writer-" + i));
    }
    writers.forEach(Thread::start);
    System.in.transferTo(java.io.OutputStream.nullOutputStream());
    stopping = true;
    for (Thread writer : writers) {
      writer.join();
    }
    int read;
    try (Client client = Client.tcp(hosts.get(0), port, Until.PATIENCE)) {
      read = ledger.check(client);
    }
    double pauseMs = acks.longestPauseMs(Long.MIN_VALUE / 2, Long.MAX_VALUE / 2);
    ledger.faults().forEach(System.out::println);
    System.out.printf(
        "%s; %d keys read back, %d faults; longest pause %.0f ms%n",
        ledger.counts(), read, ledger.faults().size(), pauseMs);
    return ledger.faults().isEmpty() && ledger.acknowledgements() > 0 && pauseMs <= limitMs;
  }

  /** One client. It starts at its own node, and moves to the next after a failure. */
  private void write(int number) {
    long value = 0;
    int generation = 0;
    long lastRevision = 0;
    for (int turn = number; !stopping; turn++) {
      try (Client client = Client.tcp(hosts.get(turn % hosts.size()), port, TIMEOUT)) {
        boolean requireRecovery = true;
        while (requireRecovery && !stopping) {
          value++;
          String key = "upgrade/" + number + "/" + generation + "/" + value % KEYS;
          long sent = System.nanoTime();
          JsonNode reply = put(client, key, value);
          String code = reply.path("code").asText();
          if (reply.path("status").asText().equals("ok")) {
            acks.add(sent, System.nanoTime());
            long revision = reply.path("revision").asLong();
            ledger.acknowledged(key, value, revision, lastRevision);
            lastRevision = revision;
          } else if (code.equals("UNKNOWN_OUTCOME")) {
            ledger.unknown();
            generation++;
            requireRecovery = false;
          } else {
            ledger.refused(key, value);
            requireRecovery = false;
          }
          LockSupport.parkNanos(REST_NANOS);
        }
      } catch (IOException e) {
        // The connection ended, perhaps after the write was made.
        generation++;
        LockSupport.parkNanos(REST_NANOS);
      }
    }
  }

  private static JsonNode put(Client client, String key, long value) throws IOException {
    return JSON.readTree(
        client.ask(
            "{\"command\":\"PUT\",\"key\":\"%s\",\"value\":\"%d\",\"timeout_ms\":%d}"
                .formatted(key, value, TIMEOUT_MS)));
  }
}
