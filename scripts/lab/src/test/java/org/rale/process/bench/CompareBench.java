package org.rale.process.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;

/**
 * scripts/bench/compare: RALE, its peers and other checkouts in one run. All clusters keep running
 * and take turns, so that other load on the machine affects them equally.
 */
final class CompareBench {

  /** The longest time spent on each of the machine's limits, in seconds. */
  private static final double LONGEST_LIMIT = 3;

  /** A case is measured in rounds, because the speed of a machine moves within seconds. */
  private static final int LEAST_ROUNDS = 5;

  private static final int LONGEST_TURN_SECONDS = 2;

  private static final int WARM_UP_TURN_SECONDS = 3;
  private static final double CONNECTING_SECONDS = 0.3;
  private static final String IDLE = "idle";
  private static final int LOG_LINES = 12;

  private final Workspace workspace;
  private final Path home;
  private final int keys = Integer.getInteger("keys");
  private final int seconds = Integer.getInteger("seconds");
  private final int warmUp = Integer.getInteger("warm_up");
  private final Duration rest = Duration.ofSeconds(Integer.getInteger("rest"));
  private final Duration age = Duration.ofSeconds(Integer.getInteger("age"));
  private final List<Contender> contenders;
  private final Map<String, LoadProcess> clients = new HashMap<>();

  private CompareBench(Workspace workspace) throws IOException {
    this.workspace = workspace;
    this.home = workspace.home;
    this.contenders = contenders(home);
  }

  /** RALE, and those that the options put beside it. */
  static List<Contender> contenders(Path home) throws IOException {
    List<Contender> contenders = new ArrayList<>();
    boolean etcdProtocol = isEtcdProtocol();
    contenders.add(RaleCluster.own(home.resolve("rale"), etcdProtocol, false));
    for (String name : System.getProperty("beside").split(",")) {
      contenders.add(
          switch (name) {
            case "tls" -> RaleCluster.own(home.resolve(name), etcdProtocol, true);
            case "etcd" -> new EtcdCluster(home.resolve(name));
            case "zookeeper" -> new ZooKeeperCluster(home.resolve(name));
            default ->
                RaleCluster.other(
                    Path.of(name), home.resolve("rale" + contenders.size()), etcdProtocol);
          });
    }
    return contenders;
  }

  private static boolean isEtcdProtocol() {
    return System.getProperty("protocol").equals("etcd");
  }

  /**
   * Takes the options of scripts/bench/compare as system properties. {@code beside} may also name
   * "tls", and {@code rest} is the number of seconds for which idle nodes are measured.
   */
  public static void main(String[] args) throws Exception {
    List<String> wanted = List.of(System.getProperty("case").split(","));
    List<LoadShape> cases = LoadShape.of(isEtcdProtocol());
    for (String name : wanted) {
      if (!name.equals(IDLE) && cases.stream().noneMatch(each -> each.matches(name))) {
        System.err.println("compare: there is no case \"" + name + "\"; they are:");
        System.err.println("  " + IDLE);
        cases.forEach(each -> System.err.println("  " + each.name()));
        System.exit(2);
      }
    }
    List<LoadShape> selected =
        cases.stream().filter(each -> wanted.stream().anyMatch(each::matches)).toList();
    CompareBench bench = new CompareBench(new Workspace());
    try {
      CompareTable table = bench.run(selected, wanted.contains(IDLE) || wanted.contains("all"));
      boolean json = System.getProperty("output").equals("json");
      System.out.println(json ? table.json() : table.text());
    } catch (JacksonException | IOException e) {
      if (!bench.workspace.isClosing()) {
        throw e;
      }
    }
  }

  private CompareTable run(List<LoadShape> cases, boolean idle) throws Exception {
    say("measuring the machine; files are in " + home);
    MachineLimits before = MachineLimits.measure(home, Math.min(LONGEST_LIMIT, seconds));
    for (Contender each : contenders) {
      say("starting three nodes of " + each.label());
      try {
        start(each);
      } catch (AssertionError e) {
        if (!workspace.isClosing()) {
          say(e.getMessage() + logs());
        }
        throw new IOException(each.label() + " has not started", e);
      }
    }
    List<IdleCost> idleCosts = idle ? rest() : List.of();
    List<CompareTable.Row> rows = new ArrayList<>();
    if (!cases.isEmpty()) {
      for (Contender each : contenders) {
        say("filling " + keys + " keys of " + each.label());
        load(each, new LoadShape("fill", 256), 0, 0);
      }
      warmUp();
    }
    for (LoadShape each : cases) {
      rows.add(new CompareTable.Row(each, turns(each, rows.size() % contenders.size())));
    }
    say("measuring the machine once more");
    MachineLimits after = MachineLimits.measure(home, Math.min(LONGEST_LIMIT, seconds));
    return new CompareTable(
        before.better(after), Workload.VALUE_BYTES, keys, seconds, names(), idleCosts, rows);
  }

  /**
   * Four Java processes that share the processors need long to compile their code. This happens in
   * turns, because the first contender would otherwise lose its time to the client's compiler.
   */
  private void warmUp() throws Exception {
    say("warming up");
    List<LoadShape> shapes =
        List.of(new LoadShape("put", 64), new LoadShape("mix", 16), new LoadShape("get", 1));
    int rounds = (int) rest.toSeconds() / (4 * WARM_UP_TURN_SECONDS);
    for (int round = 0; round < rounds; round++) {
      for (LoadShape shape : shapes) {
        for (Contender each : contenders) {
          load(each, shape, WARM_UP_TURN_SECONDS, 0);
        }
      }
    }
  }

  private void start(Contender contender) throws Exception {
    workspace.launch(() -> {
      contender.start();
      String protocol = contender.protocol();
      if (!clients.containsKey(protocol)) {
        clients.put(protocol, new LoadProcess(workspace, Contender.libraries(protocol)));
      }
      return null;
    });
    contender.address();
  }

  /** The end of each log of a peer. */
  private String logs() throws IOException {
    StringBuilder text = new StringBuilder();
    try (Stream<Path> files = Files.walk(home)) {
      for (Path log :
          files
              .filter(file -> file.endsWith(Contender.LOG) && Files.isRegularFile(file))
              .toList()) {
        List<String> lines = Files.readAllLines(log);
        text.append("\n").append(log).append(":\n");
        text.append(
            String.join("\n", lines.subList(Math.max(0, lines.size() - LOG_LINES), lines.size())));
      }
    }
    return text.toString();
  }

  private static void say(String what) {
    System.err.println("compare: " + what);
  }

  private List<CompareTable.Name> names() throws Exception {
    List<CompareTable.Name> names = new ArrayList<>();
    for (Contender each : contenders) {
      names.add(new CompareTable.Name(each.key(), each.label()));
    }
    return names;
  }

  /** Runs before the keys are written, so that all nodes are empty. */
  private List<IdleCost> rest() throws Exception {
    say("all nodes rest for " + age.toSeconds() + " s, and then are measured");
    Thread.sleep(age.toMillis());
    return IdleCost.measure(contenders.stream().map(Contender::nodes).toList(), rest);
  }

  /**
   * @param first the index of the contender that starts
   * @return each contender's turn with the median rate
   */
  private List<Measurement> turns(LoadShape shape, int first) throws Exception {
    say(shape.name());
    List<List<Measurement>> turns = new ArrayList<>();
    contenders.forEach(each -> turns.add(new ArrayList<>()));
    int rounds = Math.max(Math.min(seconds, LEAST_ROUNDS), seconds / LONGEST_TURN_SECONDS);
    for (int count = 0; count < rounds * turns.size(); count++) {
      int index = (first + count) % turns.size();
      double before = count < turns.size() ? warmUp : CONNECTING_SECONDS;
      turns.get(index).add(load(contenders.get(index), shape, before, (double) seconds / rounds));
    }
    turns.forEach(each -> each.sort(Comparator.comparingDouble(Measurement::rate)));
    return turns.stream().map(each -> each.get(rounds / 2)).toList();
  }

  /** Looks the leader up each time, because leadership may have moved. */
  private Measurement load(
      Contender contender, LoadShape shape, double warmUpSeconds, double measuredSeconds)
      throws Exception {
    String driver =
        switch (contender.protocol()) {
          case "rale" -> "text";
          case "etcd" -> Boolean.getBoolean("direct") ? "jetcd-direct" : "jetcd";
          default -> contender.protocol();
        };
    // gRPC keeps no order among a connection's calls, so more connections would only add work.
    LoadShape used =
        contender.protocol().equals("etcd")
            ? new LoadShape(shape.operation(), shape.outstanding())
            : shape;
    List<Long> pids = contender.nodes().stream().map(ProcessHandle::pid).toList();
    Workload.Target target =
        new Workload.Target(driver, contender.address(), contender.authority(), pids);
    Measurement result =
        clients
            .get(contender.protocol())
            .measure(new Workload(target, used, keys, warmUpSeconds, measuredSeconds));
    if (result.errors() > 0) {
      say(
          "%s, %s: %d errors: %s"
              .formatted(shape.name(), contender.label(), result.errors(), result.lastError()));
    }
    return result;
  }
}
