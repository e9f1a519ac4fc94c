package org.rale.process.bench;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.ProcessBuilder.Redirect;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.rale.process.Until;
import org.rale.process.bench.EtcdCluster.Member;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** etcdctl, etcdutl and etcd. Inputs are prepared through etcd's HTTP gateway. */
final class EtcdCommands extends Commands {
  private static final ObjectMapper JSON = new ObjectMapper();

  /** etcdctl prints an event's type, key and value on a line each. */
  private static final int LINES_OF_EVENT = 3;

  private final EtcdCluster cluster;
  private Member leader;
  private int lastNodeId = Contender.NODES;

  EtcdCommands(Workspace workspace, EtcdCluster cluster) throws IOException {
    super(workspace);
    this.cluster = cluster;
    this.leader = cluster.leader();
  }

  @Override
  double time(Feature feature, int size) throws Exception {
    leader = cluster.leader();
    return switch (feature) {
      case IMPORT -> NONE;
      case PUT -> run(command("put", "one"), valueOfLength(size)).ms();
      case GET -> {
        run(command("put", "one"), valueOfLength(size));
        yield ctl("get", "--print-value-only", "one").having(1, valueOfLength(size));
      }
      case DELETE -> {
        write("one/", 1, 0);
        yield ctl("del", key("one/", 0)).having(1, "1");
      }
      case TXN -> {
        String puts =
            IntStream.range(0, size)
                .mapToObj(number -> "put " + key("txn/", number) + " " + value(number) + "\n")
                .collect(Collectors.joining());
        yield run(command("txn"), "version(\"none\") = \"0\"\n\n" + puts + "\n\n")
            .having(size, "OK");
      }
      case LEASE_GRANT -> ctl("lease", "grant", LEASE_SECONDS).ms();
      case LEASE_KEEPALIVE -> ctl("lease", "keep-alive", "--once", lease(0)).ms();
      case LEASE_TIME -> ctl("lease", "timetolive", "--keys", lease(size)).having(size, LEASED);
      case LEASE_REVOKE -> ctl("lease", "revoke", lease(size)).ms();
      case WATCH -> watch(size);
      case LOCK -> ctl("lock", "lock", "true").ms();
      case KEYS -> ctl("get", "--prefix", STORED, "--keys-only").having(size, STORED);
      case KEYS_VALUES -> ctl("get", "--prefix", STORED).having(size, STORED);
      case KEYS_JSON -> ctl("get", "--prefix", STORED, "-w", "json").having(size, base64(STORED));
      case STATUS -> ctl("endpoint", "status").ms();
      case LIST -> ctl("member", "list").ms();
      case DOCTOR -> ctl("endpoint", "health", "--cluster").ms();
      case TRANSFER -> ctl("move-leader", id(follower())).ms();
      case BACKUP -> backUp();
      case DB_CHECK -> {
        backUp();
        yield run(List.of("etcdutl", "snapshot", "status", backup()), "").ms();
      }
      case RESTORE -> restore();
      case START -> restart();
      case ADD, REMOVE -> addAndRemove(feature);
      case DELETE_PREFIX -> {
        stored = 0;
        yield ctl("del", "--prefix", STORED).having(1, "" + size);
      }
    };
  }

  private List<String> command(String... words) {
    return join(
        List.of("etcdctl", "--endpoints=" + leader.clientUrl(), "--command-timeout=120s"), words);
  }

  private Ended ctl(String... words) throws IOException, InterruptedException {
    return run(command(words), "");
  }

  private static JsonNode post(Member node, String path, String request) throws IOException {
    HttpURLConnection connection =
        (HttpURLConnection) URI.create(node.clientUrl() + "/v3/" + path).toURL().openConnection();
    connection.setDoOutput(true);
    connection.setReadTimeout((int) Until.PATIENCE.toMillis());
    try (OutputStream body = connection.getOutputStream()) {
      body.write(request.getBytes(StandardCharsets.UTF_8));
    }
    try (InputStream reply = connection.getInputStream()) {
      return JSON.readTree(reply);
    }
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  @Override
  long transact(String prefix, IntStream numbers, long lease) throws IOException {
    String puts =
        numbers
            .mapToObj(number ->
                "{\"request_put\":{\"key\":\"%s\",\"value\":\"%s\",\"lease\":\"%s\"}}"
                    .formatted(base64(key(prefix, number)), base64(value(number)), lease))
            .collect(Collectors.joining(","));
    return post(leader, "kv/txn", "{\"success\":[" + puts + "]}").at("/header/revision").asLong();
  }

  /** A new lease with that many keys. */
  private String lease(int keys) throws Exception {
    long lease = post(leader, "lease/grant", "{\"TTL\":" + LEASE_SECONDS + "}").get("ID").asLong();
    write(LEASED, keys, lease);
    return Long.toHexString(lease);
  }

  /** etcdctl watch never ends, so its time is that until the last event. */
  private double watch(int events) throws Exception {
    List<String> command =
        command("watch", "--prefix", WATCHED, "--rev=" + write(WATCHED, events, 0));
    long start = System.nanoTime();
    Process process = Contender.command(command).redirectError(Redirect.INHERIT).start();
    try {
      long lines = (long) LINES_OF_EVENT * events;
      if (process.inputReader().lines().limit(lines).count() != lines) {
        throw new IOException(command + " has ended early");
      }
      return msSince(start);
    } finally {
      process.destroyForcibly().waitFor();
    }
  }

  private Member follower() {
    return cluster.members().stream().filter(each -> !each.equals(leader)).findAny().orElseThrow();
  }

  private static String id(Member node) throws IOException {
    String decimal = post(node, "maintenance/status", "{}").at("/header/member_id").asString();
    return Long.toHexString(Long.parseUnsignedLong(decimal));
  }

  private String backup() {
    return home.resolve("backup").toString();
  }

  private double backUp() throws IOException, InterruptedException {
    Files.deleteIfExists(Path.of(backup()));
    return ctl("snapshot", "save", backup()).ms();
  }

  private void awaitLastKey(Member node) throws Exception {
    String request = "{\"key\":\"" + base64(key(STORED, stored - 1)) + "\"}";
    awaitRead(() -> post(node, "kv/range", request).has("kvs"));
  }

  private double restore() throws Exception {
    backUp();
    Member node = Member.of(home, ++lastNodeId);
    long start = System.nanoTime();
    List<String> command = List.of("etcdutl", "snapshot", "restore", backup());
    run(join(command, node.identity(List.of(node)).toArray(String[]::new)), "");
    ProcessHandle process = workspace.launch(() -> node.launch(List.of(node)));
    awaitLastKey(node);
    double ms = msSince(start);
    kill(process);
    return ms;
  }

  private static void kill(ProcessHandle process) {
    process.destroyForcibly();
    process.onExit().join();
  }

  private double restart() throws Exception {
    Member node = follower();
    int index = cluster.members().indexOf(node);
    cluster.nodes().get(index).destroy();
    cluster.nodes().get(index).onExit().join();
    long start = System.nanoTime();
    cluster.nodes().set(index, workspace.launch(() -> node.launch(cluster.members())));
    awaitLastKey(node);
    return msSince(start);
  }

  private double addAndRemove(Feature timed) throws Exception {
    Member node = Member.of(home, ++lastNodeId);
    double announced = changeMembers("add", node.name(), "--peer-urls=" + node.peerUrl());
    long start = System.nanoTime();
    List<Member> all = new ArrayList<>(cluster.members());
    all.add(node);
    ProcessHandle process =
        workspace.launch(() -> node.launch(all, "--initial-cluster-state=existing"));
    awaitLastKey(node);
    double added = announced + msSince(start);
    double removed = changeMembers("remove", id(node));
    kill(process);
    return timed == Feature.ADD ? added : removed;
  }

  /** etcd refuses until its members have been connected for 5 s. Only the last attempt counts. */
  private double changeMembers(String... words) {
    AtomicReference<Ended> ended = new AtomicReference<>();
    Until.holds(
        "etcd changes its members",
        () -> {
          ended.set(run(join(command("member"), words), ""));
          return true;
        });
    return ended.get().ms();
  }
}
