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
          "This node's ID, unique in the cluster. It cannot be changed, because cluster.db"
              + " records it.");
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
          "The node with the highest priority tends to become leader: it starts elections"
              + " first, and a leader with a lower priority transfers leadership once the node has"
              + " kept up for 10 s.");
  static final ConfigKey<String> BIND_IP =
      ConfigKey.of(
              "bind_ip",
              HostKinds.LISTEN,
              "node_ip",
              "The address to listen on; 0.0.0.0 or :: means all.")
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
          "The TCP port for etcd clients, such as Patroni, and for monitoring; usually 2379."
              + " 0 disables it.");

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
              "Additional host names that browsers may use for http_port, such as a proxy's."
                  + " Other clients may use any name.")
          .reloadable();

  static final ConfigKey<String> CLUSTER_NAME =
      ConfigKey.of(
          "cluster_name", Kinds.text(64), "rale", "The cluster name shown in each log line.");
  static final ConfigKey<ClusterMembers> CLUSTER_MEMBERS =
      ConfigKey.of(
          "cluster_members",
          ClusterMembers.KIND,
          "",
          "The founding members, identical on every node. Used only at the first start;"
              + " afterwards cluster.db holds the membership. If empty, ralectrl ADD founds the"
              + " cluster.");
  static final ConfigKey<Integer> ELECTION_TIMEOUT_MIN =
      ConfigKey.of(
          "election_timeout_min",
          Kinds.number(10, 60_000, "ms"),
          "150",
          "The minimum time without contact with the leader before a node starts an election."
              + " Each node picks a random timeout between min and max.");
  static final ConfigKey<Integer> ELECTION_TIMEOUT_MAX =
      ConfigKey.of(
          "election_timeout_max",
          Kinds.number(20, 120_000, "ms"),
          "300",
          "The maximum such time; must exceed election_timeout_min. Each connected voter with"
              + " a higher node_priority adds half of it, up to four times. Pauses and slow disks"
              + " raise it temporarily.");
  static final ConfigKey<Integer> HEARTBEAT_INTERVAL =
      ConfigKey.of(
          "heartbeat_interval",
          Kinds.number(1, 30_000, "ms"),
          "50",
          "The maximum time between the leader's heartbeats; a node that loses some gets up"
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
          "The maximum size of the live data, including pending writes; 0 means unlimited."
              + " DELETE always works.");
  static final ConfigKey<Long> MAX_VALUE_SIZE =
      ConfigKey.of(
          "max_value_size",
          Kinds.size(1, Limits.MAX_VALUE_BYTES),
          "1MB",
          "The maximum size of a value.");
  static final ConfigKey<Long> REWRITE_MIN_SIZE =
      ConfigKey.of(
          "rewrite_min_size",
          Kinds.size(1L << 20, 1L << 40),
          "32MB",
          "The data file is rewritten when its log reaches this size plus rewrite_share, or"
              + " rewrite_max_size. Startup replays the log, in half a second at the default.");
  static final ConfigKey<Integer> REWRITE_SHARE =
      ConfigKey.of(
          "rewrite_share",
          Kinds.number(0, 100, "% of the live data"),
          "15",
          "See rewrite_min_size. A larger share means fewer writes, more disk space and a"
              + " slower start.");
  static final ConfigKey<Long> REWRITE_MAX_SIZE =
      ConfigKey.of(
          "rewrite_max_size",
          Kinds.size(1L << 20, 1L << 40),
          "256MB",
          "See rewrite_min_size, which must not exceed it. A rewrite needs disk space for"
              + " twice the live data, this size, and 128 MB.");

  static final ConfigKey<Integer> MAX_CONNECTIONS =
      ConfigKey.of(
          "max_connections",
          Kinds.number(0, 100_000, ""),
          "0",
          "The maximum number of client connections, counted separately for dstore_port, the"
              + " control socket and http_port; 0 means "
              + NodeConfig.DEFAULT_MAX_CONNECTIONS
              + ".");
  static final ConfigKey<Integer> KEEP_ALIVE_INTERVAL =
      ConfigKey.of(
              "dstore_keep_alive_interval",
              Kinds.number(1, 3600, "s"),
              "5",
              "A link to another node is probed after being silent this long.")
          .reloadable();
  static final ConfigKey<Integer> KEEP_ALIVE_TIMEOUT =
      ConfigKey.of(
              "dstore_keep_alive_timeout",
              Kinds.number(1, 3600, "s"),
              "10",
              "A link to another node is closed and reopened after being silent this long.")
          .reloadable();
  static final ConfigKey<String> COMMUNICATION_PROTOCOL =
      ConfigKey.of(
          "communication_protocol",
          Kinds.word("unix"),
          "unix",
          "The type of the control socket: a Unix stream socket.");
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
          "The control socket's permissions: raled's user only (0600), or also its group (0660).");
  static final ConfigKey<Integer> COMMUNICATION_TIMEOUT =
      ConfigKey.of(
          "communication_timeout",
          Kinds.number(1, 3600, "s"),
          "5",
          "The timeout of a request whose client set none.");
  static final ConfigKey<Integer> COMMUNICATION_MAX_RETRIES =
      ConfigKey.of(
              "communication_max_retries",
              Kinds.number(0, 100, ""),
              "3",
              "A Unix socket accepts or refuses a connection at once, so there is nothing to"
                  + " retry.")
          .effect(Effect.NONE);

  static final ConfigKey<String> ON_ROLE_CHANGE =
      ConfigKey.of(
              "on_role_change",
              Kinds.text(MAX_TEXT_CHARS),
              "",
              "A command for /bin/sh -c, run when the node's role, its leader or the leader's"
                  + " term changes.")
          .reloadable();
  static final ConfigKey<String> ON_MEMBERSHIP_CHANGE =
      ConfigKey.of(
              "on_membership_change",
              Kinds.text(MAX_TEXT_CHARS),
              "",
              "Likewise, run when the members, their addresses or their voting rights change.")
          .reloadable();
  static final ConfigKey<Integer> HOOK_TIMEOUT =
      ConfigKey.of(
              "hook_timeout",
              Kinds.number(1, 3600, "s"),
              "30",
              "A hook receives TERM after this time, and KILL five seconds later.")
          .reloadable();

  static final ConfigKey<Path> LOG_DIRECTORY =
      ConfigKey.of(
              "log_directory",
              Kinds.PATH,
              "./log",
              "The directory for log files with a relative name; created if missing.")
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
              "This node's certificate and chain, in PEM and in any order. This file and the"
                  + " next two are reloaded when they change.")
          .reloadable();
  static final ConfigKey<Path> TLS_KEY_FILE =
      ConfigKey.of("tls_key_file", Kinds.FILE, "", "The private key of the certificate, in PEM.")
          .reloadable();
  static final ConfigKey<Path> TLS_CA_FILE =
      ConfigKey.of(
              "tls_ca_file",
              Kinds.FILE,
              "",
              "The root or intermediate CAs, in PEM, that verify the certificates of other"
                  + " nodes and clients.")
          .reloadable();
  static final ConfigKey<SharedSecretKind> SHARED_SECRET =
      ConfigKey.of(
              "shared_secret",
              SharedSecretKind.KIND,
              "",
              "The secret with which the nodes authenticate each other.")
          .reloadable();
  static final ConfigKey<Path> SHARED_SECRET_FILE =
      ConfigKey.of(
              "shared_secret_file",
              Kinds.FILE,
              "",
              "A file containing the secret instead. It may list several, one per line: the"
                  + " first is used, and all are accepted.")
          .reloadable();
  static final ConfigKey<Boolean> REQUIRE_AUTH =
      ConfigKey.of(
              "require_auth",
              Kinds.BOOL,
              "false",
              "TCP clients must log in, and have only the rights of their roles.")
          .reloadable();
  static final ConfigKey<Boolean> ALLOW_PLAIN =
      ConfigKey.of(
              "allow_plain",
              Kinds.BOOL,
              "false",
              "Also accept nodes and clients without TLS or the secret, while these are being"
                  + " rolled out.")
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
              "Security",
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
              "No effect",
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
                      "Batches are limited by size in bytes."),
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
                      "Messages have fixed size limits."),
                  noEffect(
                      "log_format",
                      Kinds.word("structured", "plain", "compact"),
                      "plain",
                      "All logs are plain."),
                  noEffect(
                      "enable_metrics",
                      Kinds.BOOL,
                      "false",
                      "Use http_port, which serves the metrics."))));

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
          throw new IllegalStateException("two keys are named " + name);
        }
      }
    }
    return Map.copyOf(byName);
  }
}
