package org.rale.raled.config;

import static org.rale.raled.config.ConfigKeys.BIND_IP;
import static org.rale.raled.config.ConfigKeys.BOOTSTRAP_CLUSTER;
import static org.rale.raled.config.ConfigKeys.CLUSTER_MEMBERS;
import static org.rale.raled.config.ConfigKeys.COMMUNICATION_SOCKET;
import static org.rale.raled.config.ConfigKeys.DSTORE_PORT;
import static org.rale.raled.config.ConfigKeys.ELECTION_TIMEOUT_MAX;
import static org.rale.raled.config.ConfigKeys.ELECTION_TIMEOUT_MIN;
import static org.rale.raled.config.ConfigKeys.HEARTBEAT_INTERVAL;
import static org.rale.raled.config.ConfigKeys.HTTP_IP;
import static org.rale.raled.config.ConfigKeys.HTTP_PORT;
import static org.rale.raled.config.ConfigKeys.KEEP_ALIVE_INTERVAL;
import static org.rale.raled.config.ConfigKeys.KEEP_ALIVE_TIMEOUT;
import static org.rale.raled.config.ConfigKeys.NODE_ID;
import static org.rale.raled.config.ConfigKeys.NODE_IP;
import static org.rale.raled.config.ConfigKeys.NODE_NAME;
import static org.rale.raled.config.ConfigKeys.RALE_PORT;
import static org.rale.raled.config.ConfigKeys.REWRITE_MAX_SIZE;
import static org.rale.raled.config.ConfigKeys.REWRITE_MIN_SIZE;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.RaleConfig.Founder;
import org.rale.settings.ConfigProblem;

/** Checks the rules between keys. Each single value is already known to be in its range. */
record CrossChecks(Settings settings, List<ConfigProblem> problems) {
  /**
   * The field {@code sun_path} has 108 bytes, including the final zero byte. PostgreSQL has the
   * same limit.
   */
  private static final int MAX_SOCKET_PATH_BYTES = 107;

  static void check(Settings settings, List<ConfigProblem> problems) {
    CrossChecks checks = new CrossChecks(settings, problems);
    checks.timeouts();
    checks.rewrites();
    checks.keepAlive();
    checks.members();
    checks.bootstrap();
    checks.addresses();
    checks.ports();
    checks.socket();
    checks.logFiles();
  }

  private void timeouts() {
    int min = settings.get(ELECTION_TIMEOUT_MIN);
    int max = settings.get(ELECTION_TIMEOUT_MAX);
    int heartbeat = settings.get(HEARTBEAT_INTERVAL);
    if (min >= max) {
      fail(
          "election_timeout_min must be less than election_timeout_max",
          "They are %s ms and %s ms.".formatted(min, max)
              + " Nodes with equal timeouts start elections at the same time and split the vote.",
          "The defaults are 150 and 300; twice the minimum is a good maximum.",
          ELECTION_TIMEOUT_MIN,
          ELECTION_TIMEOUT_MAX);
    }
    if (heartbeat > min / 2) {
      fail(
          "heartbeat_interval must be at most half of election_timeout_min",
          "They are %s ms and %s ms, so one lost heartbeat would trigger an election."
              .formatted(heartbeat, min),
          "The default is one third.",
          HEARTBEAT_INTERVAL,
          ELECTION_TIMEOUT_MIN);
    }
  }

  private void rewrites() {
    long min = settings.get(REWRITE_MIN_SIZE);
    long max = settings.get(REWRITE_MAX_SIZE);
    if (max < min) {
      fail(
          "rewrite_max_size must not be less than rewrite_min_size",
          "They are " + max + " and " + min + " bytes.",
          "The defaults are 256MB and 32MB.",
          REWRITE_MAX_SIZE,
          REWRITE_MIN_SIZE);
    }
  }

  private void keepAlive() {
    int interval = settings.get(KEEP_ALIVE_INTERVAL);
    int timeout = settings.get(KEEP_ALIVE_TIMEOUT);
    if (timeout <= interval) {
      warn(
          "dstore_keep_alive_timeout is not greater than dstore_keep_alive_interval",
          "They are %s s and %s s, so an idle link is closed before it is probed."
              .formatted(timeout, interval),
          KEEP_ALIVE_TIMEOUT,
          KEEP_ALIVE_INTERVAL);
    }
  }

  private void members() {
    if (ClusterMembers.isShortForm(settings.text(CLUSTER_MEMBERS))) {
      warn(
          "cluster_members has no effect without node IDs and DStore ports",
          "Use " + ClusterMembers.FORM + " for each member, or add the nodes with ralectrl ADD.",
          CLUSTER_MEMBERS);
    }
    List<Founder> founders = settings.get(CLUSTER_MEMBERS);
    if (founders.isEmpty()) {
      return;
    }
    int id = settings.get(NODE_ID);
    Optional<Founder> own = founders.stream().filter(founder -> founder.id() == id).findFirst();
    if (own.isEmpty()) {
      fail(
          "cluster_members does not include this node, whose node_id is " + id,
          "It includes " + founders.stream().map(founder -> "" + founder.id()).toList() + ".",
          "Use the same list on every node, and include every node in it.",
          CLUSTER_MEMBERS);
      return;
    }
    List<String> differences = new ArrayList<>();
    differ(differences, NODE_NAME, own.get().name());
    differ(differences, NODE_IP, own.get().host());
    differ(differences, RALE_PORT, own.get().ralePort());
    differ(differences, DSTORE_PORT, own.get().dstorePort());
    if (!differences.isEmpty()) {
      fail(
          "cluster_members does not match this node's own settings",
          String.join("; ", differences) + ".",
          "Use the same values in both.",
          CLUSTER_MEMBERS);
    }
  }

  private void bootstrap() {
    if (settings.get(BOOTSTRAP_CLUSTER)) {
      BootstrapRule.objection(settings)
          .ifPresent(why -> warn("bootstrap_cluster has no effect", why, BOOTSTRAP_CLUSTER));
    }
  }

  private <T> void differ(List<String> differences, ConfigKey<T> key, T inMembers) {
    T own = settings.get(key);
    if (!own.equals(inMembers)) {
      differences.add(key.name() + " is " + own + ", but cluster_members has " + inMembers);
    }
  }

  private void addresses() {
    String bind = settings.bindIp();
    String node = settings.get(NODE_IP);
    if (HostKinds.isLoopback(bind) && !HostKinds.isLoopback(node)) {
      warn(
          "no other host can reach this node",
          "It listens on " + bind + ", but tells its peers to use " + node + ".",
          BIND_IP,
          NODE_IP);
    }
  }

  private void ports() {
    int port = settings.get(HTTP_PORT);
    if (port != 0 && port == settings.get(DSTORE_PORT)) {
      fail(
          "http_port and dstore_port are the same",
          "Both are TCP port " + port + ", but they serve different protocols.",
          "etcd clients expect 2379.",
          HTTP_PORT,
          DSTORE_PORT);
    }
    if (port == 0 && settings.find(HTTP_IP).isPresent()) {
      warn(
          "http_ip has no effect without http_port",
          "Set http_port too, or remove http_ip.",
          HTTP_IP);
    }
  }

  private void socket() {
    settings
        .find(COMMUNICATION_SOCKET)
        .map(path -> path.toString().getBytes(StandardCharsets.UTF_8).length)
        .filter(length -> length > MAX_SOCKET_PATH_BYTES)
        .ifPresent(length ->
            fail(
                "the path of communication_socket is too long",
                "It is " + length + " bytes long; the limit is " + MAX_SOCKET_PATH_BYTES + ".",
                "Choose a shorter path; it may be relative.",
                COMMUNICATION_SOCKET));
  }

  /** Logs that share a file must rotate it in the same way. Otherwise lines would be lost. */
  private void logFiles() {
    List<LogKeys> logs = List.of(ConfigKeys.RALED_LOG, ConfigKeys.DSTORE_LOG, ConfigKeys.COMM_LOG);
    for (int i = 0; i < logs.size(); i++) {
      for (int j = 0; j < i; j++) {
        sharedFile(logs.get(j), logs.get(i));
      }
    }
  }

  private void sharedFile(LogKeys one, LogKeys other) {
    LogConfig first = one.read(settings);
    LogConfig second = other.read(settings);
    boolean shared =
        first.destination() == LogDestination.FILE
            && second.destination() == LogDestination.FILE
            && first.file().normalize().equals(second.file().normalize());
    if (shared
        && (first.rotationSizeMb() != second.rotationSizeMb()
            || first.rotationAgeDays() != second.rotationAgeDays())) {
      fail(
          other.file().name() + " and " + one.file().name() + " are the same file",
          "Logs that share a file must have the same rotation_size and rotation_age.",
          null,
          other.file(),
          one.file());
    }
  }

  private void warn(String message, String detail, ConfigKey<?>... causes) {
    problems.add(ConfigProblem.warning(settings.firstPlace(causes), message, detail));
  }

  private void fail(String message, String detail, @Nullable String hint, ConfigKey<?>... causes) {
    problems.add(ConfigProblem.error(settings.firstPlace(causes), message, detail, hint));
  }
}
