package org.rale.raled.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.rale.raled.config.ConfigKey.Effect;
import org.rale.request.Limits;

/**
 * The table of all keys. The configuration reader uses it, and tests compare the sample file and
 * docs/CONFIGURATION.md with it.
 */
final class ConfigKeys {
  /** The longest value of a command, and of a key that has no effect yet. */
  private static final int MAX_TEXT_CHARS = 1024;

  static final ConfigKey<Integer> NODE_ID =
      ConfigKey.of(
          "node_id",
          Kinds.number(1, Limits.MAX_NODE_ID, ""),
          "1",
          "The number of this node, which no other node of the cluster has. It never changes:"
              + " cluster.db belongs to it.");
  static final ConfigKey<String> NODE_NAME =
      ConfigKey.of(
          "node_name", Kinds.NODE_NAME, "default", "The name of this node, as LIST shows it.");
  static final ConfigKey<String> NODE_IP =
      ConfigKey.of(
          "node_ip",
          HostKinds.PEER,
          "127.0.0.1",
          "The address at which the other nodes reach this one.");
  static final ConfigKey<Integer> NODE_PRIORITY =
      ConfigKey.of(
          "node_priority",
          Kinds.number(1, 100, ""),
          "1",
          "The node with the highest priority tends to lead: it stands for election first, and a"
              + " leader of lower priority hands over to it once it has kept up for 10 s.");
  static final ConfigKey<String> BIND_IP =
      ConfigKey.of(
              "bind_ip",
              HostKinds.LISTEN,
              "node_ip",
              "The address that the ports listen on; 0.0.0.0 or :: means all.")
          .derived();
  static final ConfigKey<Integer> RALE_PORT =
      ConfigKey.of(
          "rale_port",
          Kinds.number(1, 65535, ""),
          "5001",
          "The UDP port for elections and heartbeats.");
  static final ConfigKey<Integer> DSTORE_PORT =
      ConfigKey.of(
          "dstore_port",
          Kinds.number(1, 65535, ""),
          "6001",
          "The TCP port for clients and for replication between nodes.");
  static final ConfigKey<Integer> HTTP_PORT =
      ConfigKey.of(
          "http_port",
          Kinds.number(0, 65535, ""),
          "0",
          "The TCP port for clients of etcd, such as Patroni, and for monitoring; 2379 is usual. 0:"
              + " none.");

  static final ConfigKey<String> HTTP_IP =
      ConfigKey.of(
              "http_ip",
              HostKinds.LISTEN,
              "bind_ip",
              "The address that http_port listens on. With 127.0.0.1, only programs on this host"
                  + " reach it.")
          .derived();

  static final ConfigKey<HostKinds.Names> HTTP_HOST_NAMES =
      ConfigKey.of(
              "http_host_names",
              HostKinds.NAMES,
              "",
              "Further names under which browsers may reach http_port, such as that of a proxy."
                  + " Other programs may use any name.")
          .reloadable();

  static final ConfigKey<String> CLUSTER_NAME =
      ConfigKey.of(
          "cluster_name",
          Kinds.text(64),
          "rale",
          "The name of the cluster in each line of the log.");
  static final ConfigKey<ClusterMembers> CLUSTER_MEMBERS =
      ConfigKey.of(
          "cluster_members",
          ClusterMembers.KIND,
          "",
          "The members that found the cluster at their first start, the same list on every node."
              + " Afterwards cluster.db counts. Empty: ralectrl ADD founds the cluster.");
  static final ConfigKey<Integer> ELECTION_TIMEOUT_MIN =
      ConfigKey.of(
          "election_timeout_min",
          Kinds.number(10, 60_000, "ms"),
          "150",
          "The shortest time without a sign of the leader after which a node stands for election."
              + " Each node draws its own timeout between min and max.");
  static final ConfigKey<Integer> ELECTION_TIMEOUT_MAX =
      ConfigKey.of(
          "election_timeout_max",
          Kinds.number(20, 120_000, "ms"),
          "300",
          "The longest such time, more than election_timeout_min. Each linked voter of higher"
              + " node_priority adds half of it, up to four times. Pauses and slow disks raise it"
              + " for a while.");
  static final ConfigKey<Integer> HEARTBEAT_INTERVAL =
      ConfigKey.of(
          "heartbeat_interval",
          Kinds.number(1, 30_000, "ms"),
          "50",
          "The longest time between two heartbeats of the leader; a node that loses some gets up"
              + " to five times as many. At most half of election_timeout_min.");

  static final ConfigKey<Path> PATH =
      ConfigKey.of(
              "path",
              Kinds.PATH,
              "./db1",
              "The data directory, with cluster.db; created if missing.")
          .alias("data_dir");
  static final ConfigKey<Long> MAX_SIZE =
      ConfigKey.of(
          "max_size",
          Kinds.size(0, 1L << 40),
          "0",
          "The most live data that the store accepts, writes under way included; 0 means"
              + " unlimited. DELETE always works.");
  static final ConfigKey<Long> MAX_VALUE_SIZE =
      ConfigKey.of(
          "max_value_size",
          Kinds.size(1, Limits.MAX_VALUE_BYTES),
          "1MB",
          "The largest value that a key may have.");
  static final ConfigKey<Long> REWRITE_MIN_SIZE =
      ConfigKey.of(
          "rewrite_min_size",
          Kinds.size(1L << 20, 1L << 40),
          "32MB",
          "When the log in cluster.db reaches this size plus rewrite_share, or rewrite_max_size,"
              + " the file is rewritten. A start reads that log: half a second for the default.");
  static final ConfigKey<Integer> REWRITE_SHARE =
      ConfigKey.of(
          "rewrite_share",
          Kinds.number(0, 100, "% of the live data"),
          "15",
          "See rewrite_min_size. A larger share writes less, needs more disk, and starts more"
              + " slowly.");
  static final ConfigKey<Long> REWRITE_MAX_SIZE =
      ConfigKey.of(
          "rewrite_max_size",
          Kinds.size(1L << 20, 1L << 40),
          "256MB",
          "See rewrite_min_size; not less than it. A rewrite needs disk space for twice the live"
              + " data, this size, and 128 MB.");

  static final ConfigKey<Integer> MAX_CONNECTIONS =
      ConfigKey.of(
          "max_connections",
          Kinds.number(0, 100_000, ""),
          "0",
          "The most client connections to dstore_port, as many again to the control socket, and as"
              + " many again to http_port; 0 means "
              + NodeConfig.DEFAULT_MAX_CONNECTIONS
              + ".");
  static final ConfigKey<Integer> KEEP_ALIVE_INTERVAL =
      ConfigKey.of(
              "dstore_keep_alive_interval",
              Kinds.number(1, 3600, "s"),
              "5",
              "A link to another node that was silent for so long is probed.")
          .reloadable();
  static final ConfigKey<Integer> KEEP_ALIVE_TIMEOUT =
      ConfigKey.of(
              "dstore_keep_alive_timeout",
              Kinds.number(1, 3600, "s"),
              "10",
              "A link to another node that was silent for so long is closed and opened anew.")
          .reloadable();
  static final ConfigKey<String> COMMUNICATION_PROTOCOL =
      ConfigKey.of(
          "communication_protocol",
          Kinds.word("unix"),
          "unix",
          "The kind of the control socket: a Unix stream socket.");
  static final ConfigKey<Path> COMMUNICATION_SOCKET =
      ConfigKey.of(
              "communication_socket",
              Kinds.PATH,
              "/tmp/rale_<rale_port>.sock",
              "The control socket, for ralectrl on this host.")
          .alias("socket_path")
          .derived();
  static final ConfigKey<String> COMMUNICATION_SOCKET_MODE =
      ConfigKey.of(
          "communication_socket_mode",
          Kinds.word("0600", "0660"),
          "0600",
          "Who may use the control socket: raled's own user (0600), or its group, too (0660).");
  static final ConfigKey<Integer> COMMUNICATION_TIMEOUT =
      ConfigKey.of(
          "communication_timeout",
          Kinds.number(1, 3600, "s"),
          "5",
          "The time limit of a request whose client set none.");
  static final ConfigKey<Integer> COMMUNICATION_MAX_RETRIES =
      ConfigKey.of(
              "communication_max_retries",
              Kinds.number(0, 100, ""),
              "3",
              "A Unix socket accepts or refuses a connection at once: there is nothing to"
                  + " retry.")
          .effect(Effect.NONE);

  static final ConfigKey<String> ON_ROLE_CHANGE =
      ConfigKey.of(
              "on_role_change",
              Kinds.text(MAX_TEXT_CHARS),
              "",
              "A command for /bin/sh -c, run when the node's role, its leader or the leader's"
                  + " term changes. Empty: none.")
          .reloadable();
  static final ConfigKey<String> ON_MEMBERSHIP_CHANGE =
      ConfigKey.of(
              "on_membership_change",
              Kinds.text(MAX_TEXT_CHARS),
              "",
              "The same, run when the members, their addresses or votes change.")
          .reloadable();
  static final ConfigKey<Integer> HOOK_TIMEOUT =
      ConfigKey.of(
              "hook_timeout",
              Kinds.number(1, 3600, "s"),
              "30",
              "After this time a hook is sent TERM, and five seconds later KILL.")
          .reloadable();

  static final ConfigKey<Path> LOG_DIRECTORY =
      ConfigKey.of(
              "log_directory",
              Kinds.PATH,
              "./log",
              "The directory of log files with a relative name; created if missing.")
          .reloadable();
  static final LogKeys RALED_LOG = LogKeys.of("raled").aliases("log_file", "log_level");
  static final LogKeys DSTORE_LOG = LogKeys.of("dstore");
  static final LogKeys COMM_LOG = LogKeys.of("comm");

  static final ConfigKey<Boolean> ENABLE_TLS =
      ConfigKey.of(
              "enable_tls",
              Kinds.BOOL,
              "false",
              "TLS on dstore_port, between nodes and for clients, and on http_port.")
          .reloadable();
  static final ConfigKey<Path> TLS_CERT_FILE =
      ConfigKey.of(
              "tls_cert_file",
              Kinds.FILE,
              "",
              "This node's certificate and its chain, in PEM and in any order. This file and the"
                  + " next two are read again when they change.")
          .reloadable();
  static final ConfigKey<Path> TLS_KEY_FILE =
      ConfigKey.of("tls_key_file", Kinds.FILE, "", "The private key of the certificate, in PEM.")
          .reloadable();
  static final ConfigKey<Path> TLS_CA_FILE =
      ConfigKey.of(
              "tls_ca_file",
              Kinds.FILE,
              "",
              "The authorities, in PEM, that the certificates of other nodes and of clients must"
                  + " come from: roots or intermediates.")
          .reloadable();
  static final ConfigKey<SharedSecretKind> SHARED_SECRET =
      ConfigKey.of(
              "shared_secret",
              SharedSecretKind.KIND,
              "",
              "The secret by which the nodes of the cluster know each other.")
          .reloadable();
  static final ConfigKey<Path> SHARED_SECRET_FILE =
      ConfigKey.of(
              "shared_secret_file",
              Kinds.FILE,
              "",
              "A file with that secret instead. It may have several, one a line: the first is used,"
                  + " all are accepted.")
          .reloadable();
  static final ConfigKey<Boolean> REQUIRE_AUTH =
      ConfigKey.of(
              "require_auth",
              Kinds.BOOL,
              "false",
              "Clients over TCP must log in, and may do what their roles allow.")
          .reloadable();
  static final ConfigKey<Boolean> ALLOW_PLAIN =
      ConfigKey.of(
              "allow_plain",
              Kinds.BOOL,
              "false",
              "Also accept nodes and clients without TLS or the secret, while these are being"
                  + " turned on.")
          .reloadable();

  /** All keys by topic, in the order of the documentation. */
  static final List<Section> SECTIONS =
      List.of(
          new Section(
              "Node",
              List.of(
                  NODE_ID,
                  NODE_NAME,
                  NODE_IP,
                  NODE_PRIORITY,
                  BIND_IP,
                  RALE_PORT,
                  DSTORE_PORT,
                  HTTP_PORT,
                  HTTP_IP,
                  HTTP_HOST_NAMES)),
          new Section(
              "Cluster",
              List.of(
                  CLUSTER_NAME,
                  CLUSTER_MEMBERS,
                  ELECTION_TIMEOUT_MIN,
                  ELECTION_TIMEOUT_MAX,
                  HEARTBEAT_INTERVAL)),
          new Section(
              "Data",
              List.of(
                  PATH,
                  MAX_SIZE,
                  MAX_VALUE_SIZE,
                  REWRITE_MIN_SIZE,
                  REWRITE_SHARE,
                  REWRITE_MAX_SIZE)),
          new Section(
              "Connections",
              List.of(
                  MAX_CONNECTIONS,
                  KEEP_ALIVE_INTERVAL,
                  KEEP_ALIVE_TIMEOUT,
                  COMMUNICATION_PROTOCOL,
                  COMMUNICATION_SOCKET,
                  COMMUNICATION_SOCKET_MODE,
                  COMMUNICATION_TIMEOUT,
                  COMMUNICATION_MAX_RETRIES)),
          new Section("Hooks", List.of(ON_ROLE_CHANGE, ON_MEMBERSHIP_CHANGE, HOOK_TIMEOUT)),
          new Section(
              "Logs: raled (the daemon), dstore (the store), comm (the network)", logKeys()),
          new Section(
              "SecuritySettings",
              List.of(
                  ENABLE_TLS,
                  TLS_CERT_FILE,
                  TLS_KEY_FILE,
                  TLS_CA_FILE,
                  SHARED_SECRET,
                  SHARED_SECRET_FILE,
                  REQUIRE_AUTH,
                  ALLOW_PLAIN)),
          new Section(
              "Without effect",
              List.of(
                  noEffect("external_ip", Kinds.text(MAX_TEXT_CHARS), "", "Use node_ip."),
                  noEffect(
                      "advertise_rale_port",
                      Kinds.text(MAX_TEXT_CHARS),
                      "",
                      "Peers use rale_port: translated ports are not supported."),
                  noEffect(
                      "advertise_dstore_port",
                      Kinds.text(MAX_TEXT_CHARS),
                      "",
                      "Peers use dstore_port: translated ports are not supported."),
                  noEffect(
                      "join_cluster",
                      Kinds.text(MAX_TEXT_CHARS),
                      "",
                      "Use ralectrl ADD on a member."),
                  noEffect(
                      "bootstrap_nodes", Kinds.text(MAX_TEXT_CHARS), "", "Use cluster_members."),
                  noEffect(
                      "bootstrap_cluster", Kinds.text(MAX_TEXT_CHARS), "", "Use cluster_members."),
                  noEffect(
                      "max_log_entries_per_request",
                      Kinds.number(1, 1_000_000, ""),
                      "100",
                      "Batches are bounded by bytes."),
                  noEffect(
                      "leadership_priority", Kinds.number(1, 10, ""), "1", "Use node_priority."),
                  noEffect(
                      "auto_stepdown",
                      Kinds.BOOL,
                      "true",
                      "A leader without a majority always steps down."),
                  noEffect(
                      "max_message_size",
                      Kinds.text(MAX_TEXT_CHARS),
                      "",
                      "Messages have fixed bounds."),
                  noEffect(
                      "log_format",
                      Kinds.word("structured", "plain", "compact"),
                      "plain",
                      "All logs are plain."),
                  noEffect(
                      "enable_metrics", Kinds.BOOL, "false", "Metrics come with http_port."))));

  static final List<ConfigKey<?>> ALL =
      SECTIONS.stream().<ConfigKey<?>>flatMap(section -> section.keys().stream()).toList();

  private static final Map<String, ConfigKey<?>> BY_NAME = byName();

  private ConfigKeys() {}

  /** A group of keys with a title. */
  record Section(String title, List<ConfigKey<?>> keys) {
    Section {
      keys = List.copyOf(keys);
    }
  }

  static Optional<ConfigKey<?>> find(String nameOrAlias) {
    return Optional.ofNullable(BY_NAME.get(nameOrAlias));
  }

  /**
   * Converts the name to the spelling of keys: lower case, with underscores for dashes and dots.
   */
  static String spelled(String name) {
    return name.toLowerCase(Locale.ROOT).replace('-', '_').replace('.', '_');
  }

  /** The names and aliases of all keys. */
  static Iterable<String> names() {
    return BY_NAME.keySet();
  }

  private static <T> ConfigKey<T> noEffect(
      String name, Kind<T> kind, String defaultText, String help) {
    return ConfigKey.of(name, kind, defaultText, help).effect(Effect.NONE);
  }

  private static List<ConfigKey<?>> logKeys() {
    List<ConfigKey<?>> keys = new ArrayList<>(List.of(LOG_DIRECTORY));
    keys.addAll(RALED_LOG.all());
    keys.addAll(DSTORE_LOG.all());
    keys.addAll(COMM_LOG.all());
    return keys;
  }

  private static Map<String, ConfigKey<?>> byName() {
    Map<String, ConfigKey<?>> byName = new HashMap<>();
    for (ConfigKey<?> key : ALL) {
      List<String> names = new ArrayList<>(key.aliases());
      names.add(key.name());
      for (String name : names) {
        if (byName.put(name, key) != null) {
          throw new IllegalStateException("two keys are called " + name);
        }
      }
    }
    return Map.copyOf(byName);
  }
}
