package org.rale.process.bench;

import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.rale.process.Cluster;
import org.rale.process.Daemon;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** ralectrl and raled. */
final class RaleCommands extends Commands {
  private static final ObjectMapper JSON = new ObjectMapper();

  private final RaleCluster contender;
  private final Cluster cluster;
  private Daemon leader;
  private int lastNodeId = Contender.NODES;

  RaleCommands(Workspace workspace, RaleCluster contender) throws IOException {
    super(workspace);
    this.contender = contender;
    this.cluster = contender.cluster();
    this.leader = cluster.leader();
  }

  @Override
  double time(Feature feature, int size) throws Exception {
    leader = cluster.leader();
    // With TLS, a further node would need a certificate.
    boolean grows = contender.authority().isEmpty();
    return switch (feature) {
      case IMPORT -> importKeys(size);
      case PUT -> run(command("PUT", "one", "-"), valueOfLength(size)).ms();
      case GET -> {
        run(command("PUT", "one", "-"), valueOfLength(size));
        yield ctl("GET", "one").having(1, valueOfLength(size));
      }
      case DELETE -> {
        write("one/", 1, 0);
        yield ctl("DELETE", key("one/", 0)).having(1, "deleted 1");
      }
      case TXN -> {
        String document =
            "{\"compare\":[{\"key\":\"none\",\"exists\":false}],\"then\":[%s]}"
                .formatted(puts("txn/", IntStream.range(0, size), 0));
        yield run(command("TXN", "-"), document).ms();
      }
      case LEASE_GRANT -> ctl("LEASE", "grant", LEASE_SECONDS).ms();
      case LEASE_KEEPALIVE -> ctl("LEASE", "keepalive", lease(0)).ms();
      case LEASE_TIME -> ctl("LEASE", "time", lease(size)).having(size, LEASED);
      case LEASE_REVOKE -> ctl("LEASE", "revoke", lease(size)).ms();
      case WATCH -> {
        long before = write(WATCHED, size, 0) - 1;
        yield ctl("WATCH", "--from", "" + before, "--count", "" + size, WATCHED)
            .having(size, WATCHED);
      }
      case LOCK -> ctl("LOCK", "lock", "--", "true").ms();
      case KEYS -> ctl("KEYS", STORED).having(size, STORED);
      case KEYS_VALUES -> ctl("KEYS", STORED, "--values").having(size, STORED);
      case KEYS_JSON -> ctl("KEYS", STORED, "--values", "-o", "json").having(size, STORED);
      case STATUS -> ctl("STATUS").ms();
      case LIST -> ctl("LIST").ms();
      case DOCTOR -> ctl("DOCTOR").ms();
      case TRANSFER -> ctl("TRANSFER", "" + cluster.follower().id).ms();
      case BACKUP -> backUp();
      case DB_CHECK -> {
        backUp();
        yield run(List.of(contender.ralectrl().toString(), "DB", "check", backup()), "").ms();
      }
      case RESTORE -> restore();
      case START -> restart();
      case ADD, REMOVE -> grows ? addAndRemove(feature) : NONE;
      case DELETE_PREFIX -> deleteAll().having(1, "deleted " + size);
    };
  }

  private List<String> command(String... words) {
    List<String> command =
        List.of(
            contender.ralectrl().toString(),
            "--server",
            leader.host.ip() + ":" + leader.dstorePort,
            "--timeout",
            "120");
    String authority = contender.authority();
    return join(authority.isEmpty() ? command : join(command, "--tls-ca-file", authority), words);
  }

  private Ended ctl(String... words) throws IOException, InterruptedException {
    return run(command(words), "");
  }

  private JsonNode ask(String request) throws IOException {
    JsonNode reply = JSON.readTree(leader.ask(request));
    if (!reply.path("status").asString().equals("ok")) {
      throw new IOException(contender.label() + " has refused a request: " + reply);
    }
    return reply;
  }

  private String puts(String prefix, IntStream numbers, long lease) {
    String end = lease == 0 ? "}" : ",\"lease\":" + lease + "}";
    return numbers
        .mapToObj(number -> "{\"command\":\"PUT\"," + item(prefix, number) + end)
        .collect(Collectors.joining(","));
  }

  private String item(String prefix, int number) {
    return "\"key\":\"" + key(prefix, number) + "\",\"value\":\"" + value(number) + "\"";
  }

  @Override
  long transact(String prefix, IntStream numbers, long lease) throws IOException {
    return ask("{\"command\":\"TXN\",\"then\":[" + puts(prefix, numbers, lease) + "]}")
        .get("revision")
        .asLong();
  }

  /** A new lease with that many keys. */
  private String lease(int keys) throws Exception {
    String lease = ctl("LEASE", "grant", LEASE_SECONDS).output().strip();
    write(LEASED, keys, Long.parseLong(lease));
    return lease;
  }

  private Ended deleteAll() throws IOException, InterruptedException {
    stored = 0;
    return ctl("DELETE", "--prefix", STORED);
  }

  private double importKeys(int keys) throws IOException, InterruptedException {
    deleteAll();
    Path file = home.resolve("export.json");
    try (Writer export = Files.newBufferedWriter(file)) {
      export.write("{\"items\":[");
      for (int number = 0; number < keys; number++) {
        export.write((number == 0 ? "{" : ",{") + item(STORED, number) + "}");
      }
      export.write("]}");
    }
    double ms = ctl("IMPORT", file.toString()).having(1, "written " + keys + ",");
    Files.delete(file);
    stored = keys;
    return ms;
  }

  private String backup() {
    return home.resolve("backup").toString();
  }

  private double backUp() throws IOException, InterruptedException {
    Files.deleteIfExists(Path.of(backup()));
    return ctl("BACKUP", backup()).ms();
  }

  private Daemon newNode() throws IOException {
    return new Daemon(home, ++lastNodeId, leader.host).asShipped();
  }

  private void start(Daemon node, String... options) throws Exception {
    workspace.launch(() -> node.launch(options)).awaitReady();
  }

  private void awaitLastKey(Daemon node) throws Exception {
    awaitRead(() -> node.ask("GET " + key(STORED, stored - 1)).contains(value(stored - 1)));
  }

  private double restore() throws Exception {
    backUp();
    try (Daemon node = newNode()) {
      long start = System.nanoTime();
      start(node, "--restore", backup());
      awaitLastKey(node);
      return msSince(start);
    }
  }

  private double restart() throws Exception {
    Daemon node = cluster.follower();
    node.signal("TERM");
    node.exitCode();
    long start = System.nanoTime();
    start(node);
    awaitLastKey(node);
    return msSince(start);
  }

  private double addAndRemove(Feature timed) throws Exception {
    try (Daemon node = newNode()) {
      long start = System.nanoTime();
      start(node);
      ctl(("ADD " + node.words()).split(" "));
      awaitLastKey(node);
      double added = msSince(start);
      double removed = ctl("REMOVE", "" + node.id).ms();
      return timed == Feature.ADD ? added : removed;
    }
  }
}
