package org.rale.process.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.rale.process.Cluster;
import org.rale.process.Daemon;
import org.rale.process.load.BlockingClient;
import org.rale.process.load.LeaseHolder;
import org.rale.process.load.Operation;
import org.rale.process.load.Protocol;

/**
 * scripts/bench/fairness: the latency of a lone client, and the renewals of short leases, while
 * another client floods the same node. Each protocol takes each role.
 */
final class FairnessBench {
  private static final double GOAL_P99_MS = 50;
  private static final Duration LEASE_TTL = Duration.ofSeconds(2);
  private static final int KEYS = 10_000;
  private static final LoadShape LONE = new LoadShape("put", 1);
  private static final LoadShape FLOOD = new LoadShape("put", 4096);

  /** A node serves one request of an HTTP connection at a time, so this flood needs many. */
  private static final LoadShape HTTP_FLOOD = new LoadShape("put", 1024, 128);

  private static final double CONNECT_SECONDS = 0.3;
  private static final double FLOOD_RAMP_SECONDS = 1;

  private final double seconds;
  private final boolean atFollower;
  private final Cluster cluster;
  private final LoadProcess flooder;
  private final LoadProcess lone;
  private final List<String> missed = new ArrayList<>();

  private FairnessBench(Workspace workspace, double seconds, boolean atFollower)
      throws IOException {
    this.seconds = seconds;
    this.atFollower = atFollower;
    cluster = Cluster.of(workspace.home);
    for (Daemon node : cluster.nodes) {
      node.asShipped().http();
    }
    cluster.form().whole();
    flooder = new LoadProcess(workspace, "");
    lone = new LoadProcess(workspace, "");
  }

  /**
   * @param args seconds per cell; "leader" or "follower"; the flooding protocols, with commas
   */
  public static void main(String[] args) throws Exception {
    List<Protocol> floods = new ArrayList<>();
    for (String name : args[2].split(",")) {
      floods.add(Protocol.valueOf(name.toUpperCase(Locale.ROOT)));
    }
    Workspace workspace = new Workspace();
    FairnessBench bench =
        workspace.launch(() ->
            new FairnessBench(workspace, Double.parseDouble(args[0]), args[1].equals("follower")));
    try {
      bench.run(floods);
    } catch (IOException e) {
      if (workspace.isClosing()) {
        return;
      }
      throw e;
    }
    bench.missed.forEach(goal -> System.out.println("MISSED: " + goal));
    System.exit(bench.missed.isEmpty() ? 0 : 1);
  }

  private void run(List<Protocol> floods) throws IOException, InterruptedException {
    System.err.println("fairness: warming up");
    for (Protocol protocol : Protocol.values()) {
      Daemon node = node();
      flooder.measure(workload(protocol, node, flood(protocol), 0, seconds));
      lone.measure(workload(protocol, node, LONE, 0, seconds / 4));
      // The lease holders run in this process.
      try (BlockingClient client = new BlockingClient(protocol, node)) {
        client.call(Operation.PUT, "warm", "up", Duration.ofMinutes(1));
      }
    }
    System.out.printf(
        "A lone client's PUT at %s: median / 99th percentile in ms (goal: under %.0f)%n",
        atFollower ? "a follower" : "the leader", GOAL_P99_MS);
    System.out.printf("%-6s %8s", "flood", "PUT/s");
    for (Protocol protocol : Protocol.values()) {
      System.out.printf(" %17s", protocol);
    }
    System.out.printf("  leases of %d s (longest gap)%n", LEASE_TTL.toSeconds());
    System.out.printf("%-6s %8s%s%n", "none", "", measureLoneClients("no", node()));
    for (Protocol protocol : floods) {
      Daemon node = node();
      flooder.start(
          workload(protocol, node, flood(protocol), FLOOD_RAMP_SECONDS, Workload.UNTIL_STOPPED));
      String cells = measureLoneClients("the " + protocol, node);
      Measurement flood = flooder.stop();
      System.out.printf(Locale.ROOT, "%-6s %8.0f%s%n", protocol, flood.rate(), cells);
      if (flood.errors() > 0) {
        System.out.printf("       %d errors of the flood: %s%n", flood.errors(), flood.lastError());
      }
    }
  }

  private Daemon node() {
    return atFollower ? cluster.follower() : cluster.leader();
  }

  private static LoadShape flood(Protocol protocol) {
    return protocol == Protocol.HTTP ? HTTP_FLOOD : FLOOD;
  }

  private static Workload workload(
      Protocol protocol, Daemon node, LoadShape shape, double warmUpSeconds, double seconds) {
    return new Workload(
        new Workload.Target(protocol.toString(), protocol.address(node), "", List.of()),
        shape,
        KEYS,
        warmUpSeconds,
        seconds);
  }

  /** Measures each protocol in turn while a lease is held over each. Returns the row's cells. */
  private String measureLoneClients(String flood, Daemon node)
      throws IOException, InterruptedException {
    List<LeaseHolder> leases = new ArrayList<>();
    for (Protocol protocol : Protocol.values()) {
      leases.add(LeaseHolder.start(protocol, node, LEASE_TTL));
    }
    StringBuilder cells = new StringBuilder();
    for (Protocol protocol : Protocol.values()) {
      Measurement result = lone.measure(workload(protocol, node, LONE, CONNECT_SECONDS, seconds));
      cells.append(String.format(Locale.ROOT, " %8.2f / %6.1f", result.p50Ms(), result.p99Ms()));
      String pair = protocol + " beside " + flood + " flood: ";
      if (result.errors() > 0) {
        missed.add(pair + result.errors() + " errors: " + result.lastError());
      } else if (result.p99Ms() >= GOAL_P99_MS) {
        missed.add(pair + "99th percentile of " + Math.round(result.p99Ms()) + " ms");
      }
    }
    int missedBefore = missed.size();
    long longestGapMs = 0;
    for (LeaseHolder lease : leases) {
      lease.release().ifPresent(failure -> missed.add("beside " + flood + " flood, " + failure));
      longestGapMs = Math.max(longestGapMs, lease.longestGap().toMillis());
    }
    String verdict = missed.size() == missedBefore ? "always renewed" : "LOST";
    return cells + "  " + verdict + " (" + longestGapMs + " ms)";
  }
}
