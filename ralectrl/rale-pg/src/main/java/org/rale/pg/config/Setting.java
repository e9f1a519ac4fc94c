package org.rale.pg.config;

import static org.rale.pg.config.SettingKinds.COMMAND;
import static org.rale.pg.config.SettingKinds.DEVICE;
import static org.rale.pg.config.SettingKinds.ENDPOINTS;
import static org.rale.pg.config.SettingKinds.HOST_NAME;
import static org.rale.pg.config.SettingKinds.LISTEN_LIST;
import static org.rale.pg.config.SettingKinds.MODE;
import static org.rale.pg.config.SettingKinds.NAME;
import static org.rale.pg.config.SettingKinds.NODE_NAME;
import static org.rale.pg.config.SettingKinds.PATH;

import java.nio.file.Path;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.ServeReads;
import org.rale.agentkeys.Traits;
import org.rale.pg.rules.model.Policy;
import org.rale.settings.Kind;
import org.rale.settings.Kinds;
import org.rale.settings.Unit;
import org.rale.settings.ValueSyntax;

/**
 * A setting of rale-pg.conf, and the table of all of them. docs/reference/POSTGRESQL.md explains
 * each.
 */
public record Setting<T>(String name, Kind<T> kind) {
  private static final Map<String, String> DEFAULTS = new LinkedHashMap<>();

  public static final Setting<String> CLUSTER = define("cluster", NAME, "main");
  public static final Setting<String> NODE = define("node", NODE_NAME, "");
  public static final Setting<String> HOST = define("host", HOST_NAME, "127.0.0.1");
  public static final Setting<Integer> PORT = define("port", Kinds.number(1, 65535, ""), "5432");
  static final Setting<String> LISTEN_ADDRESSES = define("listen_addresses", LISTEN_LIST, "*");
  static final Setting<Integer> HTTP_PORT = define("http_port", Kinds.number(0, 65535, ""), "");
  static final Setting<Path> DATA_DIRECTORY = define("data_directory", PATH, "");
  static final Setting<Path> BIN_DIRECTORY =
      define("bin_directory", PATH, "/usr/lib/postgresql/15/bin");
  static final Setting<Path> SOCKET_DIRECTORY =
      define("socket_directory", PATH, "/var/run/postgresql");
  static final Setting<Path> STATE_DIRECTORY = define("state_directory", PATH, "");

  static final Setting<List<String>> RALE = define("rale", ENDPOINTS, "unix:/tmp/rale_7400.sock");
  static final Tls RALE_FILES = tls("rale");
  static final Setting<Path> RALE_LOGIN_FILE = define("rale_login_file", PATH, "");
  static final Setting<Path> RALE_MEMBERS_FILE = define("rale_members_file", PATH, "");

  static final Setting<Integer> TTL = define("ttl", Kinds.number(5, 300, "seconds"), "10");
  static final Setting<Long> FENCE_MARGIN =
      define("fence_margin", Kinds.amount(500, 100_000, Unit.MILLISECONDS), "1500");
  static final Setting<Long> HEALTH_TIMEOUT =
      define("health_timeout", Kinds.amount(2000, 300_000, Unit.SECONDS), "");
  public static final Setting<Long> PAUSE_TOLERANCE =
      define(
          Traits.PAUSE_TOLERANCE,
          Kinds.amount(Policy.SHORTEST_TOLERANCE_MS, 60_000, Unit.MILLISECONDS),
          "");
  static final Setting<Long> STALL_TIMEOUT =
      define("stall_timeout", Kinds.amount(600, 300_000, Unit.MILLISECONDS), "1500");
  static final Setting<Long> PRIMARY_START_TIMEOUT =
      define("primary_start_timeout", Kinds.amount(5000, 3_600_000, Unit.SECONDS), "30");
  static final Setting<Policy.Mode> SYNCHRONOUS_MODE = define("synchronous_mode", MODE, "on");
  static final Setting<String> FAILOVER = define("failover", Kinds.word("lease", "fast"), "lease");
  static final Setting<Boolean> STAND_IN = define("stand_in", Kinds.BOOL, "on");
  static final Setting<Boolean> WAIT_FOR_OTHER_SITE =
      define("wait_for_other_site", Kinds.BOOL, "on");
  static final Setting<Boolean> MAY_LEAD = define("may_lead", Kinds.BOOL, "");
  public static final Setting<Long> APPLY_DELAY =
      define("apply_delay", Kinds.amount(0, Integer.MAX_VALUE, Unit.SECONDS), "0");
  static final Setting<ServeReads> SERVE_READS =
      define("serve_reads", SettingKinds.SERVE_READS, "auto");
  static final Setting<Integer> PRIORITY = define("priority", Kinds.number(1, 1_000_000, ""), "1");
  static final Setting<String> ZONE = define("zone", NAME, "");
  static final Setting<List<Address>> PGBOUNCERS = define("pgbouncers", SettingKinds.ADDRESSES, "");
  static final Setting<String> PGBOUNCER_USER = define("pgbouncer_user", NAME, "rale_pg");
  static final Setting<List<String>> PGBOUNCER_DATABASES =
      define("pgbouncer_databases", SettingKinds.kind("a list of names", ValueSyntax::list), "");
  static final Setting<Boolean> SHARED_CONFIGURATION =
      define("shared_configuration", Kinds.BOOL, "off");
  static final Setting<Long> MAXIMUM_LAG =
      define("maximum_lag", Kinds.size(0, 99_999_999_999L), "1MB");
  static final Setting<DurabilityExceptions> DURABILITY_EXCEPTIONS =
      define("durability_exceptions", DurabilityExceptions.KIND, "");
  static final Setting<AcceptedWarnings> ACCEPTED_WARNINGS =
      define(Inventory.ACCEPTED_WARNINGS, AcceptedWarnings.KIND, "");
  static final Setting<Long> SLOT_SIZE =
      define(
          "slot_size",
          SettingKinds.orAuto(Kinds.amount(0, 1000L << 40, Unit.MEGABYTES), SlotLimits.AUTO),
          "auto");
  static final Setting<Long> SLOT_TIMEOUT =
      define("slot_timeout", Kinds.amount(1000, 365 * 86_400_000L, Unit.SECONDS), "30min");
  static final Setting<Boolean> LOWER_SESSION_PRIORITY =
      define("lower_session_priority", Kinds.BOOL, "on");
  static final Setting<Optional<Path>> WATCHDOG = define("watchdog", DEVICE, "off");

  public static final Setting<String> SUPERUSER = define("superuser", NAME, "postgres");
  static final Setting<String> REPLICATION_USER = define("replication_user", NAME, "replicator");
  static final Setting<Path> PASSFILE = define("passfile", PATH, "");
  static final Tls REPLICATION_FILES = tls("replication");
  static final Tls SSL_FILES = tls("ssl");
  static final Setting<Path> HBA_FILE = define("hba_file", PATH, "");

  static final Setting<String> ON_PROMOTE = define("on_promote", COMMAND, "");
  static final Setting<String> ON_DEMOTE = define("on_demote", COMMAND, "");
  static final Setting<String> CLONE_COMMAND = define("clone_command", COMMAND, "");

  static final Setting<String> LOG_LEVEL =
      define("log_level", Kinds.word("debug", "info", "warning", "error"), "info");

  /** The three settings that name the files of one use of TLS. */
  record Tls(Setting<Path> ca, Setting<Path> certificate, Setting<Path> key) {
    List<Setting<Path>> all() {
      return List.of(ca, certificate, key);
    }
  }

  private static Tls tls(String prefix) {
    return new Tls(
        define(prefix + "_ca_file", PATH, ""),
        define(prefix + "_cert_file", PATH, ""),
        define(prefix + "_key_file", PATH, ""));
  }

  private static <T> Setting<T> define(String name, Kind<T> kind, String defaultText) {
    DEFAULTS.put(name, defaultText);
    return new Setting<>(name, kind);
  }

  /**
   * Returns the default of every setting by its name, as it would be written in the file. It is
   * empty if there is none, or if it depends on other settings.
   */
  static Map<String, String> defaults() {
    return Collections.unmodifiableMap(DEFAULTS);
  }
}
