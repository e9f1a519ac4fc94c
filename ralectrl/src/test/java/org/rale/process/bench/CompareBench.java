package org.rale.process.bench;

import com.fasterxml.jackson.databind.JsonNode;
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

/**
 * scripts/bench/compare: RALE and its peers in one run. All clusters stand all the time, and their
 * turns alternate, so that other load on the machine meets all.
 */
final class CompareBench {
  private static final int VALUE_BYTES = 256;

  /** Seconds for each of what the machine allows. */
  private static final double LONGEST_LIMIT = 3;

  /** A case is measured in rounds, because the speed of a machine moves within seconds. */
  private static final int LEAST_ROUNDS = 5;

  private static final int LONGEST_TURN_SECONDS = 2;

  private static final double CONNECTING_SECONDS = 0.3;
  private static final String IDLE = "idle";
  private static final int LOG_LINES = 12;

  private final Path home;
  private final int keys = Integer.getInteger("keys");
  private final int seconds = Integer.getInteger("seconds");
  private final int warmUp = Integer.getInteger("warm_up");
  private final Duration rest = Duration.ofSeconds(Integer.getInteger("rest"));
  private final Duration age = Duration.ofSeconds(Integer.getInteger("age"));
  private final List<Contender> contenders = new ArrayList<>();
  private final Map<String, LoadProcess> clients = new HashMap<>();

  /** The run ends: what fails now fails because of that. */
  private volatile boolean ending;

  private CompareBench(Path home) throws IOException {
    this.home = home;
    boolean etcdProtocol = isEtcdProtocol();
    contenders.add(new Rale(home.resolve("rale"), etcdProtocol, false));
    for (String name : System.getProperty("beside").split(",")) {
      contenders.add(
          switch (name) {
            case "tls" -> new Rale(home.resolve(name), etcdProtocol, true);
            case "etcd" -> new Etcd(home.resolve(name));
            case "zookeeper" -> new ZooKeeper(home.resolve(name));
            case "sofajraft" -> new SofaJRaft(home.resolve(name));
            default -> throw new IllegalArgumentException(name);
          });
    }
  }

  private static boolean isEtcdProtocol() {
    return System.getProperty("protocol").equals("etcd");
  }

  /**
   * It reads system properties: case (idle, names of {@link CompareCase}, or all; with commas),
   * keys, seconds and warm_up of each case, age and rest (seconds before idle nodes are measured,
   * and while they are), output (text or json), protocol (rale or etcd), direct (true or false),
   * and beside: tls, etcd, zookeeper, sofajraft, with commas.
   */
  public static void main(String[] args) throws Exception {
    List<String> wanted = List.of(System.getProperty("case").split(","));
    List<CompareCase> cases = CompareCase.of(isEtcdProtocol());
    for (String name : wanted) {
      if (!name.equals(IDLE) && cases.stream().noneMatch(each -> each.isMeant(name))) {
        System.err.println("compare: there is no case \"" + name + "\"; they are:");
        System.err.println("  " + IDLE);
        cases.forEach(each -> System.err.println("  " + each.name()));
        System.exit(2);
      }
    }
    List<CompareCase> meant =
        cases.stream().filter(each -> wanted.stream().anyMatch(each::isMeant)).toList();
    CompareBench bench = new CompareBench(Files.createTempDirectory("rale"));
    Runtime.getRuntime().addShutdownHook(new Thread(bench::clean, "compare-clean"));
    try {
      CompareTable table = bench.run(meant, wanted.contains(IDLE) || wanted.contains("all"));
      boolean json = System.getProperty("output").equals("json");
      System.out.println(json ? table.json() : table.text());
    } catch (IOException e) {
      if (!bench.ending) {
        throw e;
      }
    }
  }

  /** At the end, at Ctrl-C and after a failure: no process and no file stays. */
  private void clean() {
    ending = true;
    synchronized (contenders) {
      List<ProcessHandle> left = ProcessHandle.current().descendants().toList();
      while (!left.isEmpty()) {
        left.forEach(ProcessHandle::destroyForcibly);
        left.forEach(each -> each.onExit().join());
        left = ProcessHandle.current().descendants().toList();
      }
    }
    try (Stream<Path> files = Files.walk(home)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(file);
      }
    } catch (IOException e) {
      say(home + " could not be deleted: " + e.getMessage());
    }
  }

  private CompareTable run(List<CompareCase> cases, boolean idle) throws Exception {
    String files = Files.getFileStore(home).type();
    say("measuring the machine; files are in " + home + " (" + files + ")");
    if (files.equals("tmpfs")) {
      say(
          "warning: that is memory, where a sync costs nothing: set TMPDIR to a directory on a"
              + " disk");
    }
    MachineLimits before = MachineLimits.measure(home, Math.min(LONGEST_LIMIT, seconds));
    for (Contender each : contenders) {
      say("starting three nodes of " + each.label());
      try {
        start(each);
      } catch (AssertionError e) {
        if (!ending) {
          say(e.getMessage() + logs());
        }
        throw new IOException(each.label() + " has not started", e);
      }
    }
    List<Resting> resting = idle ? rest() : List.of();
    List<CompareTable.Row> rows = new ArrayList<>();
    if (!cases.isEmpty()) {
      for (Contender each : contenders) {
        say("filling " + keys + " keys of " + each.label());
        load(each, new CompareCase("fill", 256), 0, 0);
        say("warming up " + each.label());
        // Four Java processes that share the processors need this long to compile their code.
        for (CompareCase warm :
            List.of(
                new CompareCase("put", 64),
                new CompareCase("mix", 16),
                new CompareCase("get", 1))) {
          load(each, warm, rest.toSeconds() / 4, 0);
        }
      }
    }
    for (CompareCase each : cases) {
      rows.add(new CompareTable.Row(each, turns(each, rows.size() % contenders.size())));
    }
    say("measuring the machine once more");
    MachineLimits after = MachineLimits.measure(home, Math.min(LONGEST_LIMIT, seconds));
    return new CompareTable(
        before.better(after), VALUE_BYTES, keys, seconds, names(), resting, rows);
  }

  private void start(Contender contender) throws Exception {
    synchronized (contenders) {
      if (ending) {
        throw new IOException("the run was ended");
      }
      contender.start();
      if (!clients.containsKey(contender.protocol())) {
        clients.put(contender.protocol(), new LoadProcess(contender.protocol(), home));
      }
    }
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

  /** Before there are keys: nodes of the same size are compared. */
  private List<Resting> rest() throws Exception {
    say("all nodes rest for " + age.toSeconds() + " s, and then are measured");
    Thread.sleep(age.toMillis());
    return Resting.measure(contenders.stream().map(Contender::nodes).toList(), rest);
  }

  /**
   * @param first whose turn it is first
   * @return the turn with the median rate of each, in the order of the contenders
   */
  private List<CompareTable.Turn> turns(CompareCase one, int first) throws Exception {
    say(one.name());
    List<List<CompareTable.Turn>> turns = new ArrayList<>();
    contenders.forEach(each -> turns.add(new ArrayList<>()));
    int rounds = Math.max(Math.min(seconds, LEAST_ROUNDS), seconds / LONGEST_TURN_SECONDS);
    for (int count = 0; count < rounds * turns.size(); count++) {
      int index = (first + count) % turns.size();
      double before = count < turns.size() ? warmUp : CONNECTING_SECONDS;
      turns.get(index).add(turn(contenders.get(index), one, before, (double) seconds / rounds));
    }
    turns.forEach(each -> each.sort(Comparator.comparingDouble(CompareTable.Turn::rate)));
    return turns.stream().map(each -> each.get(rounds / 2)).toList();
  }

  private CompareTable.Turn turn(
      Contender contender, CompareCase one, double warmUpSeconds, double measuredSeconds)
      throws Exception {
    JsonNode reply = load(contender, one, warmUpSeconds, measuredSeconds);
    if (reply.get("errors").longValue() > 0) {
      say(one.name() + ", " + contender.label() + ": errors: " + reply);
    }
    return new CompareTable.Turn(
        reply.get("operations_per_second").doubleValue(),
        reply.get("p50_ms").doubleValue(),
        reply.get("p99_ms").doubleValue(),
        reply.get("processor_ms").doubleValue(),
        reply.get("client_ms").doubleValue());
  }

  /** The address is asked for anew each time: leadership may have moved. */
  private JsonNode load(
      Contender contender, CompareCase one, double warmUpSeconds, double measuredSeconds)
      throws Exception {
    // The calls of jetcd have no order to keep, so that more connections would only be more work.
    int connections = contender.protocol().equals("etcd") ? 1 : one.connections();
    List<String> nodes = contender.nodes().stream().map(node -> "" + node.pid()).toList();
    return clients
        .get(contender.protocol())
        .measure(
            "address=" + contender.address(),
            "authority=" + contender.authority(),
            "direct=" + Boolean.getBoolean("direct"),
            "operation=" + one.operation(),
            "keys=" + keys,
            "value_bytes=" + VALUE_BYTES,
            "outstanding=" + one.outstanding(),
            "connections=" + connections,
            "warm_up=" + warmUpSeconds,
            "seconds=" + measuredSeconds,
            "nodes=" + String.join(",", nodes));
  }
}
