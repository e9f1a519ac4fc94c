package org.rale.pg.setup;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.rale.agentkeys.Text;
import org.rale.client.output.Failure;
import org.rale.pg.host.Disk;
import org.rale.pg.managers.Program;
import org.rale.pg.rules.model.Policy;
import org.rale.settings.ValueSyntax;

/**
 * Translates Patroni's configuration. PostgreSQL's own settings are in the server's files, and
 * {@link AdoptionReview} examines them.
 *
 * @param local Patroni's file on this server
 * @param dynamic the configuration in its store, as it has saved that in the data directory
 * @param directory Patroni's working directory, from which relative paths in its file begin
 */
record PatroniSettings(Yaml local, Yaml dynamic, Path directory) {
  private static final Set<String> KNOWN_TAGS =
      Set.of("nofailover", "failover_priority", "noloadbalance", "zone");

  /** Returns the dynamic configuration that Patroni has saved in a data directory, if any. */
  static Yaml savedIn(Path data, Account postgres) throws Failure {
    Path saved = data.resolve("patroni.dynamic.json");
    return Yaml.parse(saved.toString(), postgres.readIfPresent(saved));
  }

  /**
   * Reads the configuration. Patroni's sample has a relative data_dir, so that is looked for from
   * each of these directories in turn, of which there is at least one.
   */
  static PatroniSettings of(Yaml local, List<Path> directories, Account postgres) throws Failure {
    Path directory =
        directories.stream()
            .filter(each -> Program.PATRONI.hasUsed(dataIn(local, each)))
            .findFirst()
            .orElse(directories.getFirst());
    return new PatroniSettings(local, savedIn(dataIn(local, directory), postgres), directory);
  }

  private static Path dataIn(Yaml local, Path directory) {
    return Disk.real(directory.resolve(local.text("postgresql.data_dir")));
  }

  Path data() {
    return dataIn(local, directory);
  }

  Path configuration() {
    String named = local.text("postgresql.config_dir");
    return named.isEmpty() ? data() : Disk.real(directory.resolve(named));
  }

  /** Returns the options of setup that follow from the configuration. */
  Map<String, String> options() {
    Map<String, String> options = new TreeMap<>();
    options.put("--adopt", data().toString());
    options.put(LocalDatabases.CONFIGURATION, configuration().toString());
    options.put("--cluster", Text.isName(local.text("scope")) ? local.text("scope") : "");
    options.put(
        "--node", local.text("name").toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9_-]", "-"));
    String listen = local.text("postgresql.listen");
    String address =
        local.has("postgresql.connect_address") ? local.text("postgresql.connect_address") : listen;
    options.put("--host", host(address).matches("\\*|0\\.0\\.0\\.0|::|.*,.*") ? "" : host(address));
    options.put("--port", port(listen, "5432"));
    options.put("--bin-directory", local.text("postgresql.bin_dir").replaceFirst("/+$", ""));
    options.values().removeIf(String::isEmpty);
    return options;
  }

  /** Returns the other settings for rale-pg.conf. */
  Map<String, String> settings() {
    Map<String, String> settings = new TreeMap<>();
    settings.put("listen_addresses", host(local.text("postgresql.listen")));
    settings.put("socket_directory", socketDirectory());
    settings.put("http_port", port(local.text("restapi.listen"), "8008"));
    settings.put("superuser", user("superuser"));
    settings.put("replication_user", user("replication"));
    Yaml login = local.at("postgresql.authentication.replication");
    if (login.has("sslrootcert") && login.text("sslmode").equals("verify-full")) {
      settings.put("replication_ca_file", login.text("sslrootcert"));
      settings.put("replication_cert_file", login.text("sslcert"));
      settings.put("replication_key_file", login.text("sslkey"));
    }
    settings.put(
        "synchronous_mode", CommitGuarantee.word(isAsynchronous() ? Policy.Mode.ON : mode()));
    settings.put("failover", isAsynchronous() ? "lease" : "fast");
    settings.put("maximum_lag", dynamic.text("maximum_lag_on_failover"));
    String priority = local.text("tags.failover_priority");
    boolean never =
        local.has("tags.nofailover") ? local.isOn("tags.nofailover") : priority.matches("0|-\\d+");
    settings.put("may_lead", never ? "off" : "");
    settings.put("serve_reads", local.isOn("tags.noloadbalance") ? "off" : "");
    settings.put("priority", Text.number(priority) > 0 ? priority : "");
    settings.put("zone", Text.isName(local.text("tags.zone")) ? local.text("tags.zone") : "");
    settings.values().removeIf(String::isEmpty);
    return settings;
  }

  /** Returns the mode that promises as much as Patroni's configuration does. */
  private Policy.Mode mode() {
    Policy.Mode own = CommitGuarantee.ofPatroni(dynamic).mode();
    return own != Policy.Mode.OFF
        ? own
        : CommitGuarantee.ofNames(postgresql("parameters." + CommitGuarantee.NAMES)).mode();
  }

  private boolean isAsynchronous() {
    return mode() == Policy.Mode.OFF;
  }

  /**
   * Returns the first one; empty if the agent can't use it, as in the data that a clone replaces.
   */
  private String socketDirectory() {
    String named =
        postgresql("parameters.unix_socket_directories").split(",", 2)[0].strip().replace("\"", "");
    if (!Text.consistsOf(named, "_./-")) {
      return "";
    }
    Path socket = data().resolve(named).normalize();
    return socket.startsWith(data()) ? "" : socket.toString();
  }

  /** Returns libpq's password file; empty if Patroni has no passwords. */
  String passfile() {
    StringBuilder text = new StringBuilder();
    for (String role : List.of("replication", "superuser")) {
      String password = local.text("postgresql.authentication." + role + ".password");
      if (!password.isEmpty()) {
        text.append(
            "*:*:*:"
                + user(role)
                + ":"
                + password.replace("\\", "\\\\").replace(":", "\\:")
                + "\n");
      }
    }
    return text.toString();
  }

  /** Patroni writes it only into the files of standbys. */
  String restoreCommand() {
    return postgresql("recovery_conf.restore_command");
  }

  /** Returns why rale-pg can't run this cluster; empty if it can. */
  String obstacle() {
    if (!local.has("postgresql.data_dir") || !local.has("name") || user("replication").isEmpty()) {
      return "the file lacks name, postgresql.data_dir or postgresql.authentication.replication,"
          + " and Patroni's environment variables are not read";
    } else if (dynamic.has("standby_cluster") || local.has("citus")) {
      return "rale-pg supports neither standby clusters nor Citus";
    }
    Yaml login = local.at("postgresql.authentication.replication");
    return (login.has("sslcert") || login.text("sslmode").startsWith("verify"))
            && !settings().containsKey("replication_ca_file")
        ? "rale-pg uses certificates for replication only with sslmode verify-full and sslrootcert"
        : "";
  }

  List<String> untranslated() {
    List<String> items = new ArrayList<>();
    if (isAsynchronous()) {
      items.add(
          "asynchronous replication can lose commits in a failover, so with synchronous_mode = on,"
              + " commits wait for a standby; to keep it asynchronous, set synchronous_mode = off"
              + " in rale-pg.conf on every server afterwards, and run rale-pg reload --all");
    }
    for (String tag : local.at("tags").keys()) {
      String value = local.text("tags." + tag);
      if (!KNOWN_TAGS.contains(tag) && ValueSyntax.bool(value).orElse(true)) {
        items.add(
            "the tag "
                + tag
                + " has no counterpart"
                + (tag.equals("nosync")
                    ? ": may_lead = off also keeps a server from being synchronous"
                    : ""));
      }
    }
    note(items, "postgresql.callbacks", "are not run: see on_promote and on_demote");
    note(items, "postgresql.pre_promote", "is not run: rale-pg fences the former primary itself");
    note(items, "postgresql.before_stop", "is not run: see pgbouncers");
    note(items, "postgresql.create_replica_method", "is not used: see clone_command");
    note(items, "postgresql.create_replica_methods", "are not used: see clone_command");
    note(
        items,
        "postgresql.authentication.rewind",
        "is not used: the replication role gets the rights for pg_rewind");
    note(items, "restapi.certfile", "is not used: the health checks have no TLS");
    note(items, "restapi.allowlist", "is not used: the health checks change nothing");
    note(
        items,
        "slots",
        "are kept; physical slots follow the primary, but logical ones only with the option"
            + " failover of PostgreSQL 17");
    if (local.has("watchdog") && ValueSyntax.bool(local.text("watchdog.mode")).orElse(true)) {
      items.add("watchdog is not used unless you set watchdog in rale-pg.conf");
    }
    if (dynamic.isOn("failsafe_mode") && isAsynchronous()) {
      items.add("failsafe_mode needs failover = fast");
    }
    return items;
  }

  private void note(List<String> items, String path, String consequence) {
    if (local.has(path) || dynamic.has(path)) {
      items.add(path + " " + consequence);
    }
  }

  /** Returns whether a physical slot that no standby uses is one that Patroni kept for a member. */
  boolean isMemberSlot(String slot, List<String> members) {
    // Patroni drops every slot that it does not know, unless it is told otherwise.
    boolean dropsOthers =
        !dynamic.has("ignore_slots") && ValueSyntax.bool(postgresql("use_slots")).orElse(true);
    return members.stream().map(PatroniSettings::slotOf).anyMatch(slot::equals)
        || (dropsOthers && !slot.startsWith("rale_") && !dynamic.at("slots").keys().contains(slot));
  }

  /** Returns the name that Patroni gives a member's slot. */
  static String slotOf(String member) {
    StringBuilder name = new StringBuilder();
    member
        .toLowerCase(Locale.ROOT)
        .codePoints()
        .forEach(c -> {
          String letter = Character.toString(c).replaceAll("[-.]", "_");
          name.append(letter.matches("[a-z0-9_]") ? letter : "u%04d".formatted(c));
        });
    return name.substring(0, Math.min(63, name.length()));
  }

  String user(String role) {
    return local.text("postgresql.authentication." + role + ".username");
  }

  /** The file takes precedence over the store. */
  private String postgresql(String path) {
    return (local.has("postgresql." + path) ? local : dynamic).text("postgresql." + path);
  }

  private static String host(String address) {
    return (port(address, "").isEmpty() ? address : address.substring(0, address.lastIndexOf(':')))
        .replaceAll("[\\[\\]]", "");
  }

  private static String port(String address, String otherwise) {
    return address.matches(".*[^:]:\\d+")
        ? address.substring(address.lastIndexOf(':') + 1)
        : otherwise;
  }
}
