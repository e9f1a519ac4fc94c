package org.rale.raled.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.rale.RaleConfig;
import org.rale.RaleConfig.Founder;
import org.rale.clusterdb.RewriteLimits;
import org.rale.raled.security.SecuritySettings;
import org.rale.settings.ConfigProblem;
import org.rale.settings.IpNetwork;
import org.rale.settings.Place;
import org.rale.settings.RaledConf;

/**
 * The configuration of a node. It is complete and free of contradictions.
 *
 * @param nodeId 1 to 10,000
 * @param nodeIp the address that other nodes use: IPv4, IPv6 without brackets, or a host name
 * @param nodePriority 1 to 100
 * @param bindIp the address that the ports listen on, in the same forms; may be a wildcard
 * @param httpPort the port for etcd clients, or 0 for none
 * @param httpIp the address that it listens on, in the same forms
 * @param founders the nodes of {@code cluster_members}; empty without that setting
 * @param dataDirectory like all paths, relative to the working directory
 * @param maxSizeBytes 0 means that only the heap limits the data
 * @param maxValueBytes 1 to 1.5 MiB
 * @param rewrite when {@code cluster.db} is rewritten
 * @param maxConnections how many clients may be connected at a time, at least 1
 * @param keepAlive reloadable
 * @param controlSocket the path of the Unix stream socket
 * @param controlSocketForGroup whether the group of this process may use the socket too
 * @param requestTimeout the timeout of requests that specify none
 * @param hooks reloadable
 * @param logging reloadable
 * @param security reloadable
 * @param settings the settings that this configuration was made from
 */
public record NodeConfig(
    int nodeId,
    String nodeName,
    String nodeIp,
    int nodePriority,
    String bindIp,
    int ralePort,
    int dstorePort,
    int httpPort,
    String httpIp,
    String clusterName,
    List<Founder> founders,
    Election election,
    Path dataDirectory,
    long maxSizeBytes,
    int maxValueBytes,
    RewriteLimits rewrite,
    int maxConnections,
    KeepAlive keepAlive,
    Path controlSocket,
    boolean controlSocketForGroup,
    Duration requestTimeout,
    HookCommands hooks,
    Logging logging,
    SecuritySettings security,
    Settings settings) {
  /** The limit that max_connections = 0 stands for. */
  public static final int DEFAULT_MAX_CONNECTIONS = 1000;

  /** The bounds of the adaptive election timeout, and the interval of the leader's heartbeats. */
  public record Election(int timeoutMinMs, int timeoutMaxMs, int heartbeatIntervalMs) {}

  /** How long a link may be silent before it is probed, and before it is closed. */
  public record KeepAlive(Duration interval, Duration timeout) {}

  /**
   * The commands to run when something changes.
   *
   * @param onRoleChange a command for {@code /bin/sh -c}, or empty for none
   * @param onMembershipChange likewise
   * @param timeout how long one run may take
   */
  public record HookCommands(String onRoleChange, String onMembershipChange, Duration timeout) {}

  /**
   * @param directory for log files with a relative name
   */
  public record Logging(Path directory, LogConfig raled, LogConfig dstore, LogConfig comm) {
    public List<LogConfig> all() {
      return List.of(raled, dstore, comm);
    }

    /**
     * Returns the files that are written.
     *
     * @param detached whether logs for the standard streams go to their files
     */
    public List<Path> files(boolean detached) {
      return all().stream()
          .filter(log ->
              log.destination() == LogDestination.FILE
                  || (detached && log.destination() != LogDestination.SYSLOG))
          .map(log -> directory.resolve(log.file()))
          .toList();
    }
  }

  public NodeConfig {
    founders = List.copyOf(founders);
  }

  static NodeConfig of(Settings settings, SecuritySettings security) {
    int ralePort = settings.get(ConfigKeys.RALE_PORT);
    int maxConnections = settings.get(ConfigKeys.MAX_CONNECTIONS);

    return new NodeConfig(
        settings.get(ConfigKeys.NODE_ID),
        settings.get(ConfigKeys.NODE_NAME),
        settings.get(ConfigKeys.NODE_IP),
        settings.get(ConfigKeys.NODE_PRIORITY),
        settings.bindIp(),
        ralePort,
        settings.get(ConfigKeys.DSTORE_PORT),
        settings.get(ConfigKeys.HTTP_PORT),
        settings.httpIp(),
        settings.get(ConfigKeys.CLUSTER_NAME),
        settings.get(ConfigKeys.CLUSTER_MEMBERS),
        new Election(
            settings.get(ConfigKeys.ELECTION_TIMEOUT_MIN),
            settings.get(ConfigKeys.ELECTION_TIMEOUT_MAX),
            settings.get(ConfigKeys.HEARTBEAT_INTERVAL)),
        settings.get(ConfigKeys.PATH),
        settings.get(ConfigKeys.MAX_SIZE),
        Math.toIntExact(settings.get(ConfigKeys.MAX_VALUE_SIZE)),
        new RewriteLimits(
            settings.get(ConfigKeys.REWRITE_MIN_SIZE),
            settings.get(ConfigKeys.REWRITE_SHARE),
            settings.get(ConfigKeys.REWRITE_MAX_SIZE)),
        maxConnections == 0 ? DEFAULT_MAX_CONNECTIONS : maxConnections,
        new KeepAlive(
            Duration.ofSeconds(settings.get(ConfigKeys.KEEP_ALIVE_INTERVAL)),
            Duration.ofSeconds(settings.get(ConfigKeys.KEEP_ALIVE_TIMEOUT))),
        settings
            .find(ConfigKeys.COMMUNICATION_SOCKET)
            .orElseGet(() -> RaledConf.defaultSocket(ralePort)),
        settings.get(ConfigKeys.COMMUNICATION_SOCKET_MODE).equals("0660"),
        Duration.ofSeconds(settings.get(ConfigKeys.COMMUNICATION_TIMEOUT)),
        new HookCommands(
            settings.get(ConfigKeys.ON_ROLE_CHANGE),
            settings.get(ConfigKeys.ON_MEMBERSHIP_CHANGE),
            Duration.ofSeconds(settings.get(ConfigKeys.HOOK_TIMEOUT))),
        new Logging(
            settings.get(ConfigKeys.LOG_DIRECTORY),
            ConfigKeys.RALED_LOG.read(settings),
            ConfigKeys.DSTORE_LOG.read(settings),
            ConfigKeys.COMM_LOG.read(settings)),
        security,
        settings);
  }

  /** The same configuration without founders, for a node that returns to an existing cluster. */
  public NodeConfig withoutFounders() {
    Settings none = new Settings(Map.of());
    return of(
        settings.with(ConfigKeys.CLUSTER_MEMBERS, none).with(ConfigKeys.BOOTSTRAP_CLUSTER, none),
        security);
  }

  /** Whether {@code bootstrap_cluster} makes this node found a cluster if it has no data. */
  public boolean foundsAlone() {
    return BootstrapRule.foundsAlone(settings);
  }

  /**
   * The address at which clients reach {@code http_port}, if it has one of its own. Otherwise it is
   * the node's address.
   */
  public Optional<String> ownHttpIp() {
    return httpIp.equals(bindIp) || HostKinds.isWildcard(httpIp)
        ? Optional.empty()
        : Optional.of(httpIp);
  }

  /** The directory with all of the node's keys, if they are arranged as by INIT and JOIN. */
  public Optional<Path> keyDirectory() {
    return authorityKey()
        .filter(key ->
            security.requireAuth()
                && isBeside(key, ConfigKeys.TLS_CA_FILE, "ca.crt")
                && isBeside(key, ConfigKeys.TLS_CERT_FILE, "node.crt")
                && isBeside(key, ConfigKeys.SHARED_SECRET_FILE, "secret"))
        .map(key -> key.resolveSibling(""));
  }

  private boolean isBeside(Path key, ConfigKey<Path> setting, String name) {
    return settings
        .find(setting)
        .map(Path::toAbsolutePath)
        .equals(Optional.of(key.resolveSibling(name)));
  }

  /** Reads the TLS files and the secrets again, but not raled.conf. Empty after an error. */
  public Optional<NodeConfig> withPresentKeys(List<ConfigProblem> problems) {
    SecuritySettings present = SecurityReader.read(settings, problems);
    return ConfigProblem.anyError(problems) ? Optional.empty() : Optional.of(of(settings, present));
  }

  /** Which of node_id and node_name come from variables, and so may differ from the file. */
  public List<String> overriddenIdentity() {
    return Stream.of(ConfigKeys.NODE_ID, ConfigKeys.NODE_NAME)
        .filter(
            key -> settings.firstPlace(key).equals(Place.variable(RaledConf.variable(key.name()))))
        .map(ConfigKey::name)
        .toList();
  }

  public Optional<String> zone() {
    return Optional.of(settings.get(ConfigKeys.NODE_ZONE))
        .filter(zone -> !zone.equals(ConfigKeys.NO_ZONE));
  }

  /** The additional host names that browsers may use for {@code http_port}; reloadable. */
  public List<String> httpHostNames() {
    return settings.get(ConfigKeys.HTTP_HOST_NAMES);
  }

  /** The hosts of {@code node_ip} and {@code cluster_members}. */
  public List<String> hosts() {
    return Stream.concat(Stream.of(nodeIp), founders.stream().map(Founder::host)).toList();
  }

  /** Where clients need no login, besides this machine and the members; reloadable. */
  public List<IpNetwork> trustedNetworks() {
    return settings.get(ConfigKeys.TRUSTED_NETWORKS);
  }

  /** The authority's private key, which may be missing; reloadable. Empty without TLS. */
  public Optional<Path> authorityKey() {
    return Optional.of(settings.get(ConfigKeys.TLS_CA_KEY_FILE))
        .filter(file -> !file.toString().isEmpty() && security.tls().isPresent())
        .map(Path::toAbsolutePath);
  }

  /** The part of the configuration that the library needs. */
  public RaleConfig raleConfig() {
    return RaleConfig.builder(nodeId, nodeName, dataDirectory)
        .host(nodeIp)
        .ralePort(ralePort)
        .dstorePort(dstorePort)
        .priority(nodePriority)
        .maxSizeBytes(maxSizeBytes)
        .maxValueBytes(maxValueBytes)
        .rewrite(rewrite)
        .electionTimeoutMs(election.timeoutMinMs(), election.timeoutMaxMs())
        .heartbeatIntervalMs(election.heartbeatIntervalMs())
        .requestTimeoutMs(Math.toIntExact(requestTimeout.toMillis()))
        .founders(
            foundsAlone()
                ? List.of(new Founder(nodeId, nodeName, nodeIp, ralePort, dstorePort))
                : founders)
        .build();
  }
}
