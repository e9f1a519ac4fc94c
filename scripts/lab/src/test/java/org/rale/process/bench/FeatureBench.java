package org.rale.process.bench;

import io.etcd.jetcd.Client;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.rale.Rale;
import org.rale.process.load.JetcdDriver;

/**
 * scripts/bench/compare --case features: each {@link CallFeature} through each interface of RALE
 * and of its peer, in turns. It takes the script's options as system properties.
 */
final class FeatureBench {
  private static final CallFeature.Filling SMALL = new CallFeature.Filling(1_000, 100);
  private static final int LEAST_LARGE_KEYS = 10_000;
  private static final int KEYS_A_LEASE = 100;

  /** Half of what RALE allows. */
  private static final int MOST_LEASES = 5_000;

  private static final int MOST_ROUNDS = 3;

  /**
   * One interface of one store.
   *
   * @param peer the column that does the same job in the peer; empty if there is none
   */
  private record Column(String name, String peer, Callable<StoreClient> connector) {}

  private final List<Column> columns = new ArrayList<>();

  /** One client of each store. */
  private final List<Callable<StoreClient>> fillers = new ArrayList<>();

  private final Workspace workspace;

  private FeatureBench(Workspace workspace) {
    this.workspace = workspace;
  }

  public static void main(String[] args) throws Exception {
    System.setProperty("slf4j.internal.verbosity", "ERROR");
    System.setProperty("io.netty.leakDetection.level", "disabled");
    int keys = Math.max(LEAST_LARGE_KEYS, Integer.getInteger("keys"));
    CallFeature.Filling large =
        new CallFeature.Filling(keys, Math.min(MOST_LEASES, keys / KEYS_A_LEASE));
    List<CallFeature> all = CallFeature.all(SMALL, large);
    List<CallFeature> features = new ArrayList<>();
    for (String wanted : System.getProperty("case").split(",")) {
      if (!features.addAll(
          all.stream().filter(each -> ("features-" + each.name()).startsWith(wanted)).toList())) {
        System.err.println("compare: there is no case \"" + wanted + "\"; the features are:");
        all.forEach(each -> System.err.println("  features-" + each.name()));
        System.exit(2);
      }
    }
    FeatureBench bench = new FeatureBench(new Workspace());
    int exitCode = 0;
    try {
      bench.start(System.getProperty("beside"));
      bench.run(features, large, Integer.getInteger("seconds"));
    } catch (Exception | AssertionError e) {
      if (!bench.workspace.isClosing()) {
        e.printStackTrace();
      }
      exitCode = 1;
    }
    // jetcd leaves threads running.
    System.exit(exitCode);
  }

  private void start(String peer) throws Exception {
    Path home = workspace.home;
    boolean etcd = peer.equals("etcd");
    add(RaleCluster.own(home.resolve("rale"), true, false), "", etcd ? "etcd " : "other ");
    if (etcd) {
      add(new EtcdCluster(home.resolve("etcd")), "etcd ", "");
    } else {
      add(RaleCluster.other(Path.of(peer), home.resolve("other"), true), "other ", "");
    }
    Rale node = EmbeddedClient.start(home.resolve("library"));
    columns.add(new Column("library", "", () -> new EmbeddedClient(node)));
    fillers.add(() -> new EmbeddedClient(node));
  }

  /**
   * @param own what the names of its columns begin with
   * @param peer the same for its peer; empty if it is the peer
   */
  private void add(Contender store, String own, String peer) throws Exception {
    say("starting three nodes of " + store.label());
    workspace.launch(() -> {
      store.start();
      return null;
    });
    String address = store.address();
    Client jetcd =
        JetcdDriver.builder("http://" + address, Boolean.getBoolean("direct"))
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build();
    Map<String, Callable<StoreClient>> interfaces = new LinkedHashMap<>();
    if (store instanceof RaleCluster rale) {
      String lines = rale.lineAddress();
      interfaces.put("text", () -> new TextClient(lines));
      interfaces.put("JSON", () -> new JsonClient.Remote(lines));
    }
    interfaces.put("gRPC", () -> new JetcdClient(jetcd));
    interfaces.put("HTTP", () -> new GatewayClient(address));
    interfaces.forEach((name, connector) -> {
      // etcd's own protocol is gRPC.
      String same = peer.equals("etcd ") && !name.equals("HTTP") ? "gRPC" : name;
      columns.add(new Column(own + name, peer.isEmpty() ? "" : peer + same, connector));
    });
    fillers.add(() -> new JetcdClient(jetcd));
  }

  private void run(List<CallFeature> features, CallFeature.Filling large, int seconds)
      throws Exception {
    fill(new CallFeature.Filling(0, 0), SMALL);
    boolean quick = Boolean.getBoolean("quick");
    if (!quick) {
      say("warming up");
      for (CallFeature each : features) {
        row(each, each.small(), Integer.getInteger("warm_up"));
      }
    }
    Map<CallFeature, String> rows = new LinkedHashMap<>();
    for (CallFeature each : features) {
      rows.put(each, row(each, each.small(), seconds));
    }
    if (!quick) {
      fill(SMALL, large);
      for (CallFeature each : features) {
        rows.merge(each, row(each, each.large(), seconds), String::concat);
      }
    }
    System.out.println(
        "Median milliseconds of a call (the peer's time divided by it). The library is a single"
            + " node.");
    System.out.print(line("feature", "size", columns.stream().map(Column::name).toList()));
    rows.values().forEach(System.out::print);
  }

  private void fill(CallFeature.Filling from, CallFeature.Filling to) throws Exception {
    say("filling each store with " + to.keys() + " keys and " + to.leases() + " leases");
    for (Callable<StoreClient> each : fillers) {
      try (StoreClient client = each.call()) {
        CallFeature.fill(client, CallFeature.STORED, from.keys(), to.keys(), StoreClient.NO_LEASE);
        for (int count = from.leases(); count < to.leases(); count++) {
          client.grant();
        }
      }
    }
  }

  /** Measures a feature in all columns, and returns its line of the table. */
  private String row(CallFeature feature, int size, int seconds) throws Exception {
    Map<String, List<Double>> times = new HashMap<>();
    int rounds = Math.min(MOST_ROUNDS, seconds);
    for (int round = 0; round < rounds; round++) {
      for (Column column : columns) {
        List<Double> own = times.computeIfAbsent(column.name(), name -> new ArrayList<>());
        Turn turn = new Turn(column.connector(), (double) seconds / rounds / columns.size(), own);
        try (StoreClient client = turn.connect()) {
          if (feature.isInText() || !(client instanceof TextClient)) {
            feature.body().run(turn, client, size);
          }
        } catch (UnsupportedOperationException e) {
          own.clear();
        } catch (Exception e) {
          throw new IOException(feature.name() + " has failed through " + column.name(), e);
        }
      }
    }
    List<String> cells = new ArrayList<>();
    for (Column column : columns) {
      cells.add(cell(times.get(column.name()), times.getOrDefault(column.peer(), List.of())));
    }
    String line = line(feature.name(), format("%,d %s", size, feature.unit()), cells);
    say(line.strip().replaceAll(" +", " "));
    return line;
  }

  private static String cell(List<Double> own, List<Double> peer) {
    if (own.isEmpty()) {
      return "-";
    }
    double median = median(own);
    String time = format(median < 1 ? "%.3f" : median < 10 ? "%.2f" : "%.1f", median);
    return peer.isEmpty() ? time : time + format(" (%.1f)", median(peer) / median);
  }

  private static double median(List<Double> times) {
    times.sort(null);
    return times.get(times.size() / 2);
  }

  private static String line(String feature, String size, List<String> cells) {
    StringBuilder line = new StringBuilder(format("%-14s %-20s", feature, size));
    cells.forEach(cell -> line.append(format(" %14s", cell)));
    return line.append('\n').toString();
  }

  private static String format(String pattern, Object... values) {
    return String.format(Locale.ROOT, pattern, values);
  }

  private static void say(String what) {
    System.err.println("compare: " + what);
  }
}
