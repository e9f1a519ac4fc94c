package org.rale.process.chaos;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.rale.history.Op;
import org.rale.process.Cluster;
import org.rale.process.Daemon;
import org.rale.process.Host;
import org.rale.process.Until;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * A run of scripts/chaos: named scenarios and then random faults under a recorded load, followed by
 * a check of the clients' history.
 */
final class Chaos {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Pattern ELECTED = Pattern.compile(" leads term (\\d+) from index ");
  private static final int CALLERS = 8;
  private static final int LONGEST_HOLD_MS = 5000;

  /** How long the flood lasts as one of all scenarios. */
  private static final Duration SHORT_FLOOD = Duration.ofSeconds(10);

  private static final Duration LOOK = Duration.ofSeconds(5);

  private final Cluster cluster;
  private final Set<Capability> capabilities;
  private final Random random;
  private final KeyPool keys = new KeyPool();
  private final Recorder recorder = new Recorder();
  private final Testbed testbed;
  private final Operator operator;
  private final Scenarios scenarios;
  private final List<RecordedClient> callers = new ArrayList<>();
  private final List<Thread> threads = new ArrayList<>();

  /**
   * @param cluster already running
   * @param capabilities of this machine and run
   */
  Chaos(
      Cluster cluster,
      Set<Capability> capabilities,
      long seed,
      Duration floodDuration,
      int crashRounds) {
    this.cluster = cluster;
    this.capabilities = capabilities;
    this.random = new Random(seed);
    this.testbed = new Testbed(cluster, recorder);
    this.operator = new Operator(testbed);
    this.scenarios = new Scenarios(testbed, seed, floodDuration, crashRounds);
    for (int i = 0; i < CALLERS; i++) {
      Random own = new Random(random.nextLong());
      RecordedClient caller = new RecordedClient(i, cluster.nodes, keys, recorder, own);
      callers.add(caller);
      Thread thread = new Thread(caller, "caller-" + i);
      thread.setDaemon(true);
      threads.add(thread);
    }
  }

  /**
   * @param scenario the only one to run, or "all" for every scenario followed by random faults
   * @return the failed checks
   */
  List<String> run(String scenario, Duration time) throws Exception {
    long end = System.nanoTime() + time.toNanos();
    List<String> faults = new ArrayList<>();
    threads.forEach(Thread::start);
    try {
      testbed.requireWrites(0);
      for (Map.Entry<String, Scenarios.Scenario> named : scenarios.byName().entrySet()) {
        boolean selected = scenario.equals("all") || scenario.equals(named.getKey());
        if (selected && capabilities.contains(named.getValue().needs())) {
          named.getValue().step().run();
        }
      }
      for (int round = 1; scenario.equals("all") && System.nanoTime() < end; round++) {
        round("round " + round + ": ");
        requireNoFault();
      }
    } catch (AssertionError | RuntimeException | IOException e) {
      faults.add(sentence(e));
    }
    finish(faults);
    return faults;
  }

  private static String sentence(Throwable e) {
    Throwable cause = e.getCause();
    return e.getMessage() + (cause == null ? "" : " (" + cause + ")");
  }

  private void requireNoFault() {
    for (RecordedClient caller : callers) {
      if (caller.fault() != null) {
        throw new AssertionError("a client got an unexpected reply", caller.fault());
      }
    }
    for (Daemon node : cluster.nodes) {
      if (node.log().contains(" differs from the leader's at index ")) {
        throw new AssertionError("the table of node " + node.id + " differs, its log says");
      }
    }
  }

  private void round(String name) throws Exception {
    Daemon one = cluster.nodes.get(random.nextInt(cluster.nodes.size()));
    Daemon other = cluster.nodes.get(random.nextInt(cluster.nodes.size()));
    int holdMs = 200 + random.nextInt(LONGEST_HOLD_MS);
    switch (random.nextInt(12)) {
      case 0 -> scenarios.rollingRestart(name);
      case 1 -> {
        testbed.fault("transfer", name + "transfer to node " + one.id + ", asked at " + other.id);
        testbed.say("the answer: " + operator.transfer(other, one));
        testbed.requireRecovery();
      }
      case 2 -> {
        testbed.fault("replace", name + "replace node " + one.id);
        operator.replace(one);
        testbed.requireRecovery();
      }
      case 3 -> churn(name, one, other, holdMs, false);
      case 4 -> churn(name, one, other, holdMs, true);
      default -> {
        draw().inject(testbed, name);
        TimeUnit.MILLISECONDS.sleep(holdMs);
        if (random.nextInt(3) == 0) {
          draw().inject(testbed, name + "and ");
          TimeUnit.MILLISECONDS.sleep(holdMs);
        }
        testbed.healAndRecover();
      }
    }
  }

  private RandomFault draw() {
    return RandomFault.draw(cluster.nodes, capabilities, random);
  }

  /** Removes a member and adds it again, perhaps during another fault. */
  private void churn(String name, Daemon node, Daemon by, int holdMs, boolean disturbed)
      throws Exception {
    if (disturbed) {
      draw().inject(testbed, name);
    }
    testbed.fault("churn", name + "remove node " + node.id + ", asked at node " + by.id);
    testbed.say("the answer: " + operator.remove(by, node));
    TimeUnit.MILLISECONDS.sleep(holdMs);
    testbed.heal();
    operator.addAll();
    testbed.requireRecovery();
  }

  /** Stops the load, reads every key, compares the nodes, and judges. */
  private void finish(List<String> faults) throws Exception {
    recorder.end();
    callers.forEach(RecordedClient::stop);
    for (Thread thread : threads) {
      thread.join();
    }
    try {
      requireNoFault();
      testbed.heal();
      cluster.whole();
      keys.all().forEach(this::look);
      requireEqualState();
      testbed.requireRunning();
      recorder.judge(keys.all().size());
    } catch (AssertionError | RuntimeException | IOException e) {
      faults.add(sentence(e));
    }
  }

  /** Reads a key at random nodes until one answers. */
  private void look(String key) {
    Until.holds(
        "GET " + key,
        () -> {
          Op op = new Op(CALLERS, Op.Kind.GET, key, null, 0, recorder.now());
          Daemon node = cluster.nodes.get(random.nextInt(cluster.nodes.size()));
          JsonNode reply =
              JSON.readTree(node.ask("{\"command\":\"GET\",\"key\":\"%s\"}".formatted(key), LOOK));
          boolean there = reply.path("status").asString().equals("ok");
          if (there) {
            op.value = reply.path("value").asString();
          } else if (!reply.path("code").asString().equals("KEY_NOT_FOUND")) {
            return false;
          }
          recorder.looked(op, there, reply.path("revision").asLong());
          return true;
        });
  }

  /** Nodes with the same applied index must have the same state hash. */
  private void requireEqualState() {
    Map<String, Set<String>> hashes = new HashMap<>();
    Until.holds(
        "all nodes have applied the same index",
        () -> {
          Map<String, Set<String>> now = new TreeMap<>();
          for (Daemon node : cluster.nodes) {
            Map<String, String> status = node.status();
            now.computeIfAbsent(status.get("last_applied"), index -> new TreeSet<>())
                .add(status.get("state_hash"));
          }
          hashes.putAll(now);
          return now.size() == 1;
        });
    hashes.forEach((index, different) -> {
      if (different.size() > 1) {
        throw new AssertionError("different tables at index " + index + ": " + different);
      }
    });
    System.out.println("chaos: state hash at last_applied: " + hashes);
  }

  void summary() {
    Set<String> terms = new TreeSet<>();
    for (Daemon node : cluster.nodes) {
      Matcher elected = ELECTED.matcher(node.log());
      while (elected.find()) {
        terms.add(elected.group(1));
      }
    }
    int total = testbed.faults().values().stream().mapToInt(Integer::intValue).sum();
    System.out.println("chaos: " + total + " faults: " + testbed.faults());
    System.out.println("chaos: " + recorder.counts() + "; " + keys.all().size() + " keys");
    System.out.println(
        "chaos: %d elections; longest %s"
            .formatted(terms.size(), recorder.longestUnavailability()));
  }

  void writeHistory(Path file) throws IOException {
    recorder.write(file);
  }

  /**
   * @param args directory, nodes, seed, seconds, scenario or "all", the prefix of the namespaces or
   *     "-" for loopback, "open", "secret" or "secure", the daemons' heap in MiB, and the rounds of
   *     crashes
   */
  public static void main(String[] args) throws Exception {
    Path home = Path.of(args[0]);
    int nodes = Integer.parseInt(args[1]);
    long seed = Long.parseLong(args[2]);
    Duration time = Duration.ofSeconds(Long.parseLong(args[3]));
    boolean withNet = !args[5].equals("-");
    Set<Capability> capabilities = EnumSet.of(Capability.SIGNALS);
    if (withNet) {
      capabilities.add(Capability.NAMESPACES);
    }
    if (SlowDisks.isPossible()) {
      capabilities.add(Capability.STRACE);
    } else {
      System.out.println("chaos: disks can't be slowed here: strace is missing, or may not attach");
      if (args[4].equals("slow-disks")) {
        System.exit(1);
      }
    }
    List<Host> hosts =
        IntStream.rangeClosed(1, nodes)
            .mapToObj(id -> withNet ? Host.namespace(args[5] + id, "10.77.0." + id) : Host.LOOPBACK)
            .toList();
    Cluster cluster = Cluster.of(home, hosts).shortTimeouts();
    if (args[6].equals("secure")) {
      cluster.secure(home.resolve("ca"));
    } else if (args[6].equals("secret")) {
      for (Daemon node : cluster.nodes) {
        node.secrets("a secret that all daemons share");
      }
    }
    for (Daemon node : cluster.nodes) {
      node.heap(Integer.parseInt(args[7])).http();
      if (withNet) {
        // The clients have a namespace of their own.
        node.set("trusted_networks", "10.77.0.0/24");
      }
    }
    if (!args[6].equals("secure")) {
      capabilities.add(Capability.PLAIN_CLIENTS);
    }
    Runtime.getRuntime().addShutdownHook(new Thread(cluster::close));
    Chaos chaos =
        new Chaos(
            cluster.form(),
            capabilities,
            seed,
            args[4].equals("flood") ? time : SHORT_FLOOD,
            Integer.parseInt(args[8]));
    List<String> faults = chaos.run(args[4], time);
    chaos.summary();
    faults.forEach(fault -> System.out.println("FAULT: " + fault));
    if (!faults.isEmpty()) {
      chaos.writeHistory(home.resolve("history.txt"));
    }
    System.exit(faults.isEmpty() ? 0 : 1);
  }
}
