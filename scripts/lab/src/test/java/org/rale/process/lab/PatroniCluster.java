package org.rale.process.lab;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.time.Duration;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.rale.process.Until;
import tools.jackson.databind.JsonNode;

/**
 * The same machines, load and faults with Patroni as the agent and etcd as the store, for
 * comparisons. Methods that talk to raled or rale-pg fail on it, including {@link #judge}.
 */
public final class PatroniCluster extends PgCluster {
  private static final String CONF = Machine.HOME + "/patroni.yml";
  private static final int ETCD_PORT = 2379;

  private final Map<String, Integer> timeouts;

  /**
   * @param timeouts the dynamic settings, such as ttl, that differ from Patroni's defaults
   */
  public PatroniCluster(ClusterSpec spec, Map<String, Integer> timeouts) {
    super(spec);
    this.timeouts = timeouts;
  }

  @Override
  public void start() {
    createMachines(null);
    machines().forEach(Machine::powerOn);
    machines().forEach(Machine::startRaled);
    servers().forEach(server -> server.write(CONF, configuration(server)));
    Server first = servers().get(0);
    moveStoreLeader(first);
    first.startAgent();
    Until.holds("Patroni has created the database", RECOVERY, () -> primary() == first);
    Template.createSchema(first);
    servers().forEach(Server::startAgent);
    servers().forEach(load()::attach);
    load().awaitEnoughSamples(Site.PATIENCE);
    awaitReplication(Site.PATIENCE);
  }

  private String configuration(Server server) {
    return """
    scope: main
    name: %1$s
    etcd3: {host: '%2$s:%3$d'}
    restapi: {listen: '%2$s:8008', connect_address: '%2$s:8008'}
    bootstrap:
      dcs:
        <<: %4$s
        synchronous_mode: true
        postgresql: {use_pg_rewind: true, parameters: {wal_keep_size: 256MB, %6$s}}
      initdb: [encoding: UTF8, locale: C.UTF-8, data-checksums]
    postgresql:
      listen: %2$s:5432
      connect_address: %2$s:5432
      data_dir: %5$s
      authentication: {superuser: {username: postgres}, replication: {username: replicator}}
      parameters: {unix_socket_directories: /run/postgresql}
      pg_hba: [local all all peer, host all app all scram-sha-256, host all all all trust, host replication all all trust]
    watchdog: {mode: 'off'}
    """
        .formatted(
            server,
            server.address(),
            ETCD_PORT,
            Store.JSON.valueToTree(timeouts).toString(),
            Server.DATA,
            String.join(", ", spec().settings()).replace(" = ", ": "));
  }

  @Override
  String[] storeCommand(Machine machine) {
    String clients = "http://" + machine.address() + ":" + ETCD_PORT;
    return new String[] {
      "etcd",
      "--name=" + machine,
      "--listen-client-urls=" + clients,
      "--advertise-client-urls=" + clients,
      "--listen-peer-urls=" + peerUrl(machine),
      "--initial-advertise-peer-urls=" + peerUrl(machine),
      "--initial-cluster="
          + machines().stream()
              .map(each -> each + "=" + peerUrl(each))
              .collect(Collectors.joining(","))
    };
  }

  private static String peerUrl(Machine machine) {
    return "http://" + machine.address() + ":2380";
  }

  @Override
  String[] agentCommand(Server server) {
    return new String[] {"patroni", CONF};
  }

  @Override
  public Server primary() {
    return server(get(machine(3), "leader"));
  }

  @Override
  public List<Server> standbys() {
    Server primary = primary();
    String synchronous = sync(machine(3)).path("sync_standby").asString();
    return servers().stream()
        .filter(server -> server != primary)
        .sorted(Comparator.comparing(server -> !server.name().equals(synchronous)))
        .toList();
  }

  @Override
  public void switchOver() {
    Server standby = standby();
    standby
        .run(
            "patronictl",
            "-c",
            CONF,
            "switchover",
            "main",
            "--force",
            "--leader=" + primary(),
            "--candidate=" + standby)
        .require();
  }

  @Override
  public boolean isProtected(Machine observer) {
    JsonNode sync = sync(observer);
    return sync.path("leader").asString().equals(get(observer, "leader"))
        && sync.path("sync_standby").isString()
        && server(sync.path("sync_standby").asString()).isStreaming();
  }

  @Override
  void awaitReplication(Duration limit) {
    Until.holds(
        "the cluster is healthy",
        limit,
        () -> isProtected(machine(3)) && standbys().stream().allMatch(Server::isStreaming));
  }

  @Override
  public void moveStoreLeader(Machine target) {
    Until.holds(
        target + " leads etcd",
        () -> {
          JsonNode status = ask(target, "maintenance/status", Map.of());
          String id = status.path("header").required("member_id").asString();
          if (status.path("leader").asString().equals(id)) {
            return true;
          }
          // All but the leader refuse.
          machines()
              .forEach(
                  each -> ask(each, "maintenance/transfer-leadership", Map.of("targetID", id)));
          return false;
        });
  }

  private static JsonNode sync(Machine observer) {
    return Store.JSON.readTree(get(observer, "sync"));
  }

  private static String get(Machine observer, String key) {
    JsonNode reply =
        ask(observer, "kv/range", Map.of("key", ("/service/main/" + key).getBytes(UTF_8)));
    return new String(Base64.getDecoder().decode(reply.at("/kvs/0/value").asString()), UTF_8);
  }

  /** Java's HTTP clients would connect from threads outside the machine's network. */
  private static JsonNode ask(Machine machine, String route, Map<String, Object> request) {
    return machine.inNetwork(() -> {
      String body = Store.JSON.writeValueAsString(request);
      try (Socket socket = new Socket(Proxy.NO_PROXY)) {
        socket.connect(new InetSocketAddress(machine.address(), ETCD_PORT), 3000);
        socket.setSoTimeout(3000);
        socket
            .getOutputStream()
            .write(
                "POST /v3/%s HTTP/1.0\r\nContent-Length: %d\r\n\r\n%s"
                    .formatted(route, body.length(), body)
                    .getBytes(UTF_8));
        String reply = new String(socket.getInputStream().readAllBytes(), UTF_8);
        return Store.JSON.readTree(reply.split("\r\n\r\n", 2)[1]);
      }
    });
  }
}
