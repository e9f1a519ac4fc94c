package org.rale.raled.config;

import static org.rale.raled.config.ConfigKey.Trait.DERIVED;
import static org.rale.raled.config.ConfigKey.Trait.IGNORED;
import static org.rale.raled.config.ConfigKey.Trait.RELOADABLE;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.rale.RaleConfig.Founder;
import org.rale.raled.config.ConfigKey.Trait;
import org.rale.raled.security.SharedSecret;
import org.rale.request.Limits;
import org.rale.settings.IpNetwork;
import org.rale.settings.Kind;
import org.rale.settings.Kinds;
import org.rale.settings.RaledConf;

/**
 * The table of all keys. The configuration reader uses it, and tests compare the sample file and
 * docs/store/CONFIGURATION.md with it.
 */
final class ConfigKeys {
  /** The longest value of a command, and of a key that has no effect. */
  static final int MAX_TEXT_CHARS = 1024;

  private static final Section NODE = new Section("Node");
  private static final Section CLUSTER = new Section("Cluster");
  private static final Section DATA = new Section("Data");
  private static final Section CONNECTIONS = new Section("Connections");
  private static final Section HOOKS = new Section("Hooks");
  private static final Section LOGS =
      new Section("Logs: raled (the daemon), dstore (the store), comm (the network)");
  private static final Section SECURITY = new Section("Security");
  private static final Section NO_EFFECT = new Section("No effect");

  static final String NO_ZONE = "none";

  static final ConfigKey<Integer> NODE_ID =
      NODE.define(
          "node_id",
          Kinds.number(1, Limits.MAX_NODE_ID, ""),
          RaledConf.defaultOf("node_id"),
          "This node's ID, unique in the cluster. It cannot be changed, because cluster.db"
              + " records it.");
  static final ConfigKey<String> NODE_NAME =
      NODE.define(
          "node_name",
          Kinds.NODE_NAME,
          RaledConf.defaultOf("node_name"),
          "The name of this node, as LIST shows it.");
  static final ConfigKey<String> NODE_IP =
      NODE.define(
          "node_ip",
          HostKinds.PEER,
          RaledConf.defaultOf("node_ip"),
          "The address at which the other nodes reach this one.");
  static final ConfigKey<String> EXTERNAL_IP =
      NODE.define(
          "external_ip",
          HostKinds.PEER.orIfEmpty(""),
          "",
          "Takes the place of node_ip, unless that is set. It needs bind_ip, the address to listen"
              + " on.");
  static final ConfigKey<Integer> NODE_PRIORITY =
      NODE.define(
          "node_priority",
          Kinds.number(1, 100, ""),
          "1",
          "The node with the highest priority tends to become leader: it starts elections"
              + " first, and a leader with a lower priority transfers leadership once the node has"
              + " kept up for 10 s.");
  static final ConfigKey<String> NODE_ZONE =
      NODE.define(
          "node_zone",
          Kinds.NODE_NAME,
          NO_ZONE,
          "The failure domain of a witness, so that rale-pg status can tell whether a majority"
              + " would survive the loss of a zone.");
  static final ConfigKey<String> BIND_IP =
      NODE.define(
          "bind_ip",
          HostKinds.LISTEN,
          "node_ip",
          "The address to listen on; 0.0.0.0 or :: means all.",
          DERIVED);
  static final ConfigKey<Integer> RALE_PORT =
      NODE.define(
          "rale_port",
          Kinds.number(1, 65535, ""),
          RaledConf.defaultOf("rale_port"),
          "The UDP port for elections and heartbeats.");
  static final ConfigKey<Integer> DSTORE_PORT =
      NODE.define(
          "dstore_port",
          Kinds.number(1, 65535, ""),
          RaledConf.defaultOf("dstore_port"),
          "The TCP port for clients and for replication between nodes.");
  static final ConfigKey<Integer> HTTP_PORT =
      NODE.define(
          "http_port",
          Kinds.number(0, 65535, ""),
          RaledConf.defaultOf("http_port"),
          "The TCP port for etcd clients, such as Patroni, and for monitoring; usually 2379."
              + " 0 disables it.");

  static final ConfigKey<String> HTTP_IP =
      NODE.define(
          "http_ip",
          HostKinds.LISTEN,
          "bind_ip",
          "The address that http_port listens on. With 127.0.0.1, only programs on this host"
              + " reach it.",
          DERIVED);

  static final ConfigKey<List<String>> HTTP_HOST_NAMES =
      NODE.define(
          "http_host_names",
          HostKinds.NAMES,
          "",
          "Additional host names that browsers may use for http_port, such as a proxy's."
              + " Other clients may use any name.",
          RELOADABLE);

  static final ConfigKey<String> CLUSTER_NAME =
      CLUSTER.define(
          "cluster_name", Kinds.text(64), "rale", "The cluster name shown in each log line.");
  static final ConfigKey<List<Founder>> CLUSTER_MEMBERS =
      CLUSTER.define(
          "cluster_members",
          ClusterMembers.KIND,
          "",
          "The founding members, identical on every node. After the first start, cluster.db holds"
              + " the membership, and this list only helps to find members that have moved."
              + " If empty, bootstrap_cluster or ralectrl ADD"
              + " founds the cluster.");
  static final ConfigKey<Boolean> BOOTSTRAP_CLUSTER =
      CLUSTER.define(
          "bootstrap_cluster",
          Kinds.BOOL.orIfEmpty(false),
          "false",
          "A node without data founds a cluster of one, unless a former peer calls it. Set this on"
              + " one node only, and remove it once ADD has added others.");
  static final ConfigKey<Integer> ELECTION_TIMEOUT_MIN =
      CLUSTER.define(
          "election_timeout_min",
          Kinds.number(10, 60_000, "ms"),
          "150",
          "The minimum time without contact with the leader before a node starts an election."
              + " Each node picks a random timeout between min and max.");
  static final ConfigKey<Integer> ELECTION_TIMEOUT_MAX =
      CLUSTER.define(
          "election_timeout_max",
          Kinds.number(20, 120_000, "ms"),
          "300",
          "The maximum such time; must exceed election_timeout_min. Each connected voter with"
              + " a higher node_priority adds half of it, up to four times. Pauses and slow disks"
              + " raise it temporarily.");
  static final ConfigKey<Integer> HEARTBEAT_INTERVAL =
      CLUSTER.define(
          "heartbeat_interval",
          Kinds.number(1, 30_000, "ms"),
          "50",
          "The maximum time between the leader's heartbeats; a node that loses some gets up"
              + " to five times as many. At most half of election_timeout_min.");

  static final ConfigKey<Path> PATH =
      DATA.define(
          "path",
          Kinds.PATH,
          "./" + RaledConf.defaultOf("path"),
          "The data directory, with cluster.db; created if missing. It must be absolute for"
              + " cluster_members, bootstrap_cluster or a restore to form a cluster in it.");
  static final ConfigKey<Long> MAX_SIZE =
      DATA.define(
          "max_size",
          Kinds.size(0, 1L << 40),
          "0",
          "The maximum size of the live data, including pending writes. With 0, only the smallest"
              + " voter's heap limits it. DELETE always works.");
  static final ConfigKey<Long> MAX_VALUE_SIZE =
      DATA.define(
          "max_value_size",
          Kinds.size(1, Limits.MAX_VALUE_BYTES),
          "1536kB",
          "The maximum size of a value.");
  static final ConfigKey<Long> REWRITE_MIN_SIZE =
      DATA.define(
          "rewrite_min_size",
          Kinds.size(1L << 20, 1L << 40),
          "32MB",
          "The data file is rewritten when its log reaches this size plus rewrite_share, or"
              + " rewrite_max_size. Startup replays the log, in half a second at the default.");
  static final ConfigKey<Integer> REWRITE_SHARE =
      DATA.define(
          "rewrite_share",
          Kinds.number(0, 100, "% of the live data"),
          "15",
          "See rewrite_min_size. A larger share means fewer writes, more disk space and a"
              + " slower start.");
  static final ConfigKey<Long> REWRITE_MAX_SIZE =
      DATA.define(
          "rewrite_max_size",
          Kinds.size(1L << 20, 1L << 40),
          "256MB",
          "See rewrite_min_size, which must not exceed it. A rewrite needs disk space for"
              + " twice the live data, this size, and 128 MB.");

  static final ConfigKey<Integer> MAX_CONNECTIONS =
      CONNECTIONS.define(
          "max_connections",
          Kinds.number(0, 100_000, ""),
          "0",
          "The maximum number of client connections, counted separately for dstore_port, the"
              + " control socket and http_port; 0 means "
              + NodeConfig.DEFAULT_MAX_CONNECTIONS
              + ".");
  static final ConfigKey<Integer> KEEP_ALIVE_INTERVAL =
      CONNECTIONS.define(
          "dstore_keep_alive_interval",
          Kinds.number(1, 3600, "s"),
          "5",
          "A link to another node is probed after being silent this long.",
          RELOADABLE);
  static final ConfigKey<Integer> KEEP_ALIVE_TIMEOUT =
      CONNECTIONS.define(
          "dstore_keep_alive_timeout",
          Kinds.number(1, 3600, "s"),
          "10",
          "A link to another node is closed and reopened after being silent this long.",
          RELOADABLE);
  static final ConfigKey<String> COMMUNICATION_PROTOCOL =
      CONNECTIONS.define(
          "communication_protocol",
          Kinds.word("unix"),
          "unix",
          "The type of the control socket: a Unix stream socket.");
  static final ConfigKey<Path> COMMUNICATION_SOCKET =
      CONNECTIONS.define(
          "communication_socket",
          Kinds.PATH,
          "/tmp/rale_<rale_port>.sock",
          "The control socket, for ralectrl on this host.",
          DERIVED);
  static final ConfigKey<String> COMMUNICATION_SOCKET_MODE =
      CONNECTIONS.define(
          "communication_socket_mode",
          Kinds.word("0600", "0660"),
          "0600",
          "The control socket's permissions: raled's user only (0600), or also its group (0660).");
  static final ConfigKey<Integer> COMMUNICATION_TIMEOUT =
      CONNECTIONS.define(
          "communication_timeout",
          Kinds.number(1, 3600, "s"),
          "5",
          "The timeout of a request whose client set none.");
  static final ConfigKey<Integer> COMMUNICATION_MAX_RETRIES =
      CONNECTIONS.define(
          "communication_max_retries",
          Kinds.number(0, 100, ""),
          "3",
          "A Unix socket accepts or refuses a connection at once, so there is nothing to"
              + " retry.",
          IGNORED);

  static final ConfigKey<String> ON_ROLE_CHANGE =
      HOOKS.define(
          "on_role_change",
          Kinds.text(MAX_TEXT_CHARS),
          "",
          "A command for /bin/sh -c, run when the node's role, its leader or the leader's"
              + " term changes.",
          RELOADABLE);
  static final ConfigKey<String> ON_MEMBERSHIP_CHANGE =
      HOOKS.define(
          "on_membership_change",
          Kinds.text(MAX_TEXT_CHARS),
          "",
          "Likewise, run when the members, their addresses or their voting rights change.",
          RELOADABLE);
  static final ConfigKey<Integer> HOOK_TIMEOUT =
      HOOKS.define(
          "hook_timeout",
          Kinds.number(1, 3600, "s"),
          "30",
          "A hook receives TERM after this time, and KILL five seconds later.",
          RELOADABLE);

  static final ConfigKey<Path> LOG_DIRECTORY =
      LOGS.define(
          "log_directory",
          Kinds.PATH,
          "./log",
          "The directory for log files with a relative name; created if missing.",
          RELOADABLE);
  static final LogKeys RALED_LOG = LogKeys.define(LOGS, "raled");
  static final LogKeys DSTORE_LOG = LogKeys.define(LOGS, "dstore");
  static final LogKeys COMM_LOG = LogKeys.define(LOGS, "comm");

  static final ConfigKey<Boolean> ENABLE_TLS =
      SECURITY.define(
          "enable_tls",
          Kinds.BOOL,
          "false",
          "TLS on dstore_port, between nodes and for clients, and on http_port.",
          RELOADABLE);
  static final ConfigKey<Path> TLS_CERT_FILE =
      SECURITY.define(
          "tls_cert_file",
          Kinds.FILE,
          "",
          "This node's certificate and chain, in PEM and in any order. This file and the"
              + " next two are reloaded when they change.",
          RELOADABLE);
  static final ConfigKey<Path> TLS_KEY_FILE =
      SECURITY.define(
          "tls_key_file",
          Kinds.FILE,
          "",
          "The private key of the certificate, in PEM.",
          RELOADABLE);
  static final ConfigKey<Path> TLS_CA_FILE =
      SECURITY.define(
          "tls_ca_file",
          Kinds.FILE,
          "",
          "The root or intermediate CAs, in PEM, that verify the certificates of other"
              + " nodes and clients.",
          RELOADABLE);
  static final ConfigKey<Path> TLS_CA_KEY_FILE =
      SECURITY.define(
          "tls_ca_key_file",
          Kinds.FILE,
          "",
          "The authority's ca.key, with ca.crt beside it. While it exists, the node renews the"
              + " certificates in that directory, and serves TOKEN and JOIN.",
          RELOADABLE);
  static final ConfigKey<Optional<SharedSecret>> SHARED_SECRET =
      SECURITY.define(
          "shared_secret",
          SharedSecretValue.KIND,
          "",
          "The secret with which the nodes authenticate each other.",
          RELOADABLE);
  static final ConfigKey<Path> SHARED_SECRET_FILE =
      SECURITY.define(
          "shared_secret_file",
          Kinds.FILE,
          "",
          "A file containing the secret instead. It may list several, one per line: the"
              + " first is used, and all are accepted.",
          RELOADABLE);
  static final ConfigKey<Boolean> REQUIRE_AUTH =
      SECURITY.define(
          "require_auth",
          Kinds.BOOL,
          "false",
          "TCP clients must log in, and have only the rights of their roles.",
          RELOADABLE);
  static final ConfigKey<List<IpNetwork>> TRUSTED_NETWORKS =
      SECURITY.define(
          "trusted_networks",
          IpNetwork.LIST,
          "",
          "Where clients need no login, besides this machine and the members: 10.0.0.5,"
              + " 10.1.0.0/16. Such clients may do everything. With require_auth, no address is"
              + " trusted.",
          RELOADABLE);
  static final ConfigKey<Boolean> ALLOW_PLAIN =
      SECURITY.define(
          "allow_plain",
          Kinds.BOOL,
          "false",
          "Also accept nodes and clients without TLS or the secret, while these are being"
              + " rolled out.",
          RELOADABLE);

  static {
    IgnoredKeys.define(NO_EFFECT);
  }

  /** All keys by topic, in the order of the documentation. */
  static final List<Section> SECTIONS =
      List.of(NODE, CLUSTER, DATA, CONNECTIONS, HOOKS, LOGS, SECURITY, NO_EFFECT);

  static final List<ConfigKey<?>> ALL =
      SECTIONS.stream().<ConfigKey<?>>flatMap(section -> section.keys().stream()).toList();

  private static final Map<String, ConfigKey<?>> BY_NAME = byName();

  private ConfigKeys() {}

  /** A titled group of keys, which is filled while this class is initialized. */
  record Section(String title, List<ConfigKey<?>> keys) {
    private Section(String title) {
      this(title, new ArrayList<>());
    }

    <T> ConfigKey<T> define(
        String name, Kind<T> kind, String defaultText, String help, Trait... traits) {
      List<String> aliases = RaledConf.names(name).stream().skip(1).toList();
      ConfigKey<T> key = new ConfigKey<>(name, aliases, kind, defaultText, help, Set.of(traits));
      keys.add(key);
      return key;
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

  private static Map<String, ConfigKey<?>> byName() {
    Map<String, ConfigKey<?>> byName = new HashMap<>();
    for (ConfigKey<?> key : ALL) {
      for (String name : key.names()) {
        if (byName.put(name, key) != null) {
          throw new IllegalStateException("two keys are named " + name);
        }
      }
    }
    return Map.copyOf(byName);
  }
}
