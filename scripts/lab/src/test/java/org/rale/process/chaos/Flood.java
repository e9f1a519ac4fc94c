package org.rale.process.chaos;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.rale.process.Client;
import org.rale.process.Daemon;
import org.rale.process.Until;
import org.rale.process.load.BlockingClient;
import org.rale.process.load.LeaseHolder;
import org.rale.process.load.Operation;
import org.rale.process.load.Protocol;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * Floods all nodes in all protocols with long values, long reads, many connections and stalled
 * readers. A node may refuse any of these requests, but it must keep running, keep renewing leases,
 * and serve every protocol afterwards.
 */
final class Flood {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Duration LEASE_TTL = Duration.ofSeconds(10);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final int POLL_MS = 250;
  private static final int DELETES_AT_ONCE = 64;

  private final Testbed testbed;
  private final List<Daemon> nodes;
  private final Random random;
  private final List<FloodClient> clients = new ArrayList<>();

  /** Watches start here, so that they have past changes to catch up on. */
  private volatile long recentRevision = 1;

  Flood(Testbed testbed, long seed) {
    this.testbed = testbed;
    this.nodes = testbed.cluster.nodes;
    this.random = new Random(seed);
  }

  void run(Duration duration) throws IOException, InterruptedException {
    // This also loads the clients' classes, which would delay the first renewals.
    requireService("before");
    testbed.fault("flood", "scenario flood: all protocols, for " + duration.toSeconds() + " s");
    Map<Protocol, List<LeaseHolder>> leases = new EnumMap<>(Protocol.class);
    for (Protocol protocol : Protocol.values()) {
      leases.put(
          protocol,
          nodes.stream().map(node -> LeaseHolder.start(protocol, node, LEASE_TTL)).toList());
    }
    List<Duration> before = processorTimes();
    flood(duration);
    reportProcessorTimes(before);
    Map<Protocol, List<Long>> gapsMs = new EnumMap<>(Protocol.class);
    List<String> failures = new ArrayList<>();
    for (Protocol protocol : Protocol.values()) {
      for (LeaseHolder lease : leases.get(protocol)) {
        lease.release().ifPresent(failures::add);
        gapsMs
            .computeIfAbsent(protocol, unused -> new ArrayList<>())
            .add(lease.longestGap().toMillis());
      }
    }
    testbed.say("longest gap between renewals of a lease at each node, in ms: " + gapsMs);
    for (Protocol protocol : Protocol.values()) {
      report(protocol, failures);
    }
    testbed.requireRunning();
    if (!failures.isEmpty()) {
      throw new AssertionError(String.join("\nFAULT: ", failures));
    }
    Until.holds("the flood's keys are deleted", this::deleteKeys);
    requireService("after");
    testbed.requireRecovery();
  }

  private void flood(Duration duration) throws InterruptedException {
    List<Thread> threads = new ArrayList<>();
    for (Protocol protocol : Protocol.values()) {
      for (FloodClient.Role role : FloodClient.Role.values()) {
        FloodClient client =
            new FloodClient(protocol, role, nodes, () -> recentRevision, random.nextLong());
        clients.add(client);
        Thread thread = new Thread(client, "flood-" + protocol + "-" + role);
        thread.setDaemon(true);
        thread.start();
        threads.add(thread);
      }
    }
    try {
      long end = System.nanoTime() + duration.toNanos();
      while (System.nanoTime() < end) {
        testbed.requireRunning();
        updateRevision();
        TimeUnit.MILLISECONDS.sleep(POLL_MS);
      }
    } finally {
      clients.forEach(FloodClient::stop);
      for (Thread thread : threads) {
        thread.join();
      }
    }
  }

  /** Of the clients' process, then of each node. */
  private List<Duration> processorTimes() {
    return Stream.concat(
            Stream.of(ProcessHandle.current()),
            nodes.stream().map(node -> node.process().toHandle()))
        .map(process -> process.info().totalCpuDuration().orElse(Duration.ZERO))
        .toList();
  }

  /** These show whether late renewals are due to a busy node or to a busy machine. */
  private void reportProcessorTimes(List<Duration> before) {
    List<Duration> after = processorTimes();
    List<Long> usedMs =
        IntStream.range(0, after.size())
            .mapToObj(index -> after.get(index).minus(before.get(index)).toMillis())
            .toList();
    testbed.say(
        "processor time in ms: clients %d, nodes %s"
            .formatted(usedMs.get(0), usedMs.subList(1, usedMs.size())));
  }

  private void updateRevision() {
    try {
      Daemon node = nodes.get(random.nextInt(nodes.size()));
      recentRevision = Long.parseLong(node.status(TIMEOUT).get("last_applied"));
    } catch (IOException e) {
      // An older revision will do.
    }
  }

  private void report(Protocol protocol, List<String> failures) {
    Map<Operation, Long> served = new EnumMap<>(Operation.class);
    Map<String, Long> refused = new TreeMap<>();
    for (FloodClient client : clients) {
      if (client.protocol == protocol) {
        client.successes.forEach((operation, count) -> served.merge(operation, count, Long::sum));
        client.failures.forEach((reason, count) -> refused.merge(reason, count, Long::sum));
      }
    }
    testbed.say(protocol + ": served " + served + ", refused " + refused);
    if (!served.containsKey(Operation.PUT)) {
      failures.add("no write of the flood over " + protocol + " was served");
    }
    for (String code : List.of("INTERNAL", "BAD_REQUEST")) {
      if (refused.containsKey(code)) {
        failures.add("the flood over " + protocol + " got " + code);
      }
    }
  }

  /** Deletes a page of keys, which must work in a full store. Returns whether none was left. */
  private boolean deleteKeys() throws IOException {
    try (Client client = testbed.cluster.leader().connect(TIMEOUT)) {
      String request = "{\"command\":\"KEYS\",\"prefix\":\"%s\",\"limit\":1000}";
      JsonNode reply = JSON.readTree(client.ask(request.formatted(FloodClient.PREFIX)));
      if (!reply.has("keys")) {
        throw new IOException(reply.toString());
      }
      int unanswered = 0;
      for (JsonNode key : reply.get("keys")) {
        client.send("DELETE " + key.asString());
        if (++unanswered > DELETES_AT_ONCE) {
          client.reply();
          unanswered--;
        }
      }
      for (; unanswered > 0; unanswered--) {
        client.reply();
      }
      return reply.get("keys").isEmpty();
    }
  }

  /** A long value needs memory from the budget, so this also finds memory that was not returned. */
  private void requireService(String when) {
    String value = "v".repeat(1 << 20);
    for (Daemon node : nodes) {
      for (Protocol protocol : Protocol.values()) {
        Until.holds(
            "node %d serves 1 MiB over %s %s the flood".formatted(node.id, protocol, when),
            () -> {
              try (BlockingClient client = new BlockingClient(protocol, node)) {
                client.call(Operation.PUT, "long-value", value, TIMEOUT);
                client.call(Operation.GET, "long-value", "", TIMEOUT);
                client.call(Operation.DELETE, "long-value", "", TIMEOUT);
              }
              return true;
            });
      }
    }
  }
}
