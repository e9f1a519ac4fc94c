package org.rale.pg.setup;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Traits;
import org.rale.client.output.Failure;
import org.rale.owner.OutputLinks;
import org.rale.pg.config.ClusterSettings;
import org.rale.pg.config.Setting;
import org.rale.pg.config.Settings;
import org.rale.pg.config.SettingsFile;
import org.rale.pg.host.Disk;
import org.rale.request.NodeInfo;
import org.rale.settings.ValueSyntax;

/** The settings of this server: those of an existing rale-pg.conf, or of the one to be written. */
final class DraftSettings {
  /** How the SHA-256 of conf/package/rale-pg.conf begins, in each release. */
  private static final Set<String> TEMPLATES =
      Set.of(
          "f93ef68472881b7f",
          "4156977284624753",
          "74e91baca0550f02",
          "faddbf99f1078df5",
          "88f1e516a36fe891",
          "1bb4df9f85be85ec",
          "b08acce0274ce259",
          "adf8206cca084ace");

  /** The setting that each option gives. */
  private static final Map<String, String> OPTIONS =
      Map.of(
          "--cluster",
          "cluster",
          "--node",
          "node",
          "--host",
          "host",
          "--port",
          "port",
          "--adopt",
          "data_directory",
          "--bin-directory",
          "bin_directory",
          Superuser.OPTION,
          "superuser");

  private static final String TOLERANCE_OPTION = "--pause-tolerance";

  /** Its value is in milliseconds. */
  static final String DELAY_OPTION = "--delay";

  private static final String LISTEN_OPTION = "--listen-addresses";

  /** No option of the command line: the bind_ip of this machine's raled. */
  static final String BIND_IP = "bind_ip";

  private static final String HEADER =
      """
      # The settings of rale-pg on this machine. "rale-pg setup" wrote this file, and leaves it to you.
      # reference/POSTGRESQL.md, also in /usr/share/doc/rale, explains each setting. "rale-pg reload" applies changes.

      """;

  final Path file;

  /** Whether the file has yet to be written. Only then can settings be changed. */
  final boolean fresh;

  /** The directory for keys and the like, and for the data of a new database. */
  final Path home;

  /** The settings in which the file still has an address from before a MOVE. */
  private final List<String> outdated = new ArrayList<>();

  /** Where this machine's raled listens; empty if that is this server's host. */
  private final String bindIp;

  /** The value of {@link #TOLERANCE_OPTION}, as the agents spell it. */
  private final @Nullable String tolerance;

  private final Map<String, String> values = new LinkedHashMap<>();

  /**
   * @param options by name, with absolute paths
   * @param imported settings that replace the usual choices for a new file
   * @throws Failure with exit code 2 if the settings are invalid, or contradict the options
   */
  DraftSettings(
      Path file,
      Map<String, String> options,
      Map<String, String> imported,
      NodeInfo raled,
      Account postgres)
      throws Failure {
    this.file = file;
    fresh = !Files.exists(file) || isTemplate(file);
    String cluster = options.getOrDefault("--cluster", "main");
    String standard = "/var/lib/postgresql/rale" + (cluster.equals("main") ? "" : "-" + cluster);
    String beside = file.toString().replaceFirst("\\.conf$", "") + ".d";
    home = Path.of(options.getOrDefault("--directory", Account.isRoot() ? standard : beside));
    if (fresh) {
      choose(cluster, raled, postgres);
      values.putAll(imported);
    } else {
      SettingsFile existing = SettingsFile.read(file);
      Settings parsed = check(existing);
      values.putAll(existing.values());
      // These have several spellings, and are compared as text.
      values.put("host", parsed.address().host());
      values.put("port", Integer.toString(parsed.address().port()));
      values.put("data_directory", parsed.dataDirectory().toString());
      values.put("bin_directory", parsed.programs().toString());
    }
    String bound = options.getOrDefault(BIND_IP, "");
    boolean sameHost = raled.host().equals(options.getOrDefault("--host", get("host")));
    bindIp = (sameHost || !bound.isEmpty()) ? bound : raled.host();
    if (!fresh
        && raled.host().equals(options.get("--host"))
        && get("rale").equals(new Address(get("host"), raled.dstorePort()).toString())) {
      moveTo(raled);
    }
    for (Map.Entry<String, String> option : OPTIONS.entrySet()) {
      String given = options.get(option.getKey());
      String key = option.getValue();
      if (given != null) {
        requireAgreement(option.getKey(), given, key, get(key));
        set(key, given);
      }
    }
    String listened = options.get(LISTEN_OPTION);
    if (listened != null) {
      applyListenOption(listened);
    }
    String delay = options.get(DELAY_OPTION);
    if (delay != null) {
      applyDelayOption(Long.parseLong(delay));
    }
    Map<String, String> ofCluster = settings().ofCluster().values();
    tolerance = options.get(TOLERANCE_OPTION);
    if (tolerance != null) {
      requireAgreement(
          TOLERANCE_OPTION,
          tolerance,
          Traits.PAUSE_TOLERANCE,
          ofCluster.getOrDefault(Traits.PAUSE_TOLERANCE, ""));
    }
  }

  private void applyDelayOption(long ms) throws Failure {
    String key = Setting.APPLY_DELAY.name();
    String given =
        ms % 3_600_000 == 0
            ? ms / 3_600_000 + "h"
            : ms % 60_000 == 0 ? ms / 60_000 + "min" : ClusterSettings.spelling(ms);
    if (ms != settings().applyDelayMs()) {
      requireAgreement(DELAY_OPTION, given, key, get(key));
      set(key, given);
      // It stays when the delay is removed, until an administrator decides otherwise.
      set("may_lead", "off");
    }
  }

  private void applyListenOption(String text) throws Failure {
    ListenAddresses given = ListenAddresses.of(text);
    if (given.items().isEmpty() || given.items().size() != ValueSyntax.list(text).size()) {
      throw Failure.usage(
          LISTEN_OPTION + " needs addresses or host names, or *",
          "Separate them with commas, as in localhost,10.0.0.2.");
    }
    ListenAddresses present = ListenAddresses.of(values.getOrDefault(ListenAddresses.NAME, "*"));
    ListenAddresses wanted = given.narrowlyReachableAt(get("host"), bindIp, "");
    if (!present.equals(wanted) && !present.equals(given)) {
      requireAgreement(LISTEN_OPTION, text, ListenAddresses.NAME, get(ListenAddresses.NAME));
    }
    set(ListenAddresses.NAME, wanted);
  }

  private void requireAgreement(String option, String given, String key, String present)
      throws Failure {
    if (!fresh && !given.equals(present)) {
      throw Failure.usage(
          "%s has %s, but %s is %s"
              .formatted(
                  file, present.isEmpty() ? "no " + key : key + " = " + present, option, given),
          "The set-up never changes that file: edit it, or move it away.");
    }
  }

  /** Returns those of another server's settings that differ, and that no option overrides. */
  Map<String, String> toTakeFrom(Map<String, String> reported) throws Failure {
    Map<String, String> taken = settings().ofCluster().toTakeFrom(reported);
    if (tolerance != null) {
      taken.remove(Traits.PAUSE_TOLERANCE);
    }
    return taken;
  }

  /** Applies {@link #TOLERANCE_OPTION}. Its limit is known only once ttl has been inherited. */
  void applyTolerance() throws Failure {
    if (tolerance == null) {
      return;
    }
    set(Traits.PAUSE_TOLERANCE, tolerance);
    try {
      var _ = Settings.of(SettingsFile.of(file, values).withoutStoreCredentials());
    } catch (Failure e) {
      throw Failure.usage(
          String.valueOf(e.getMessage()).replace(file + ": ", ""),
          "Give a lower "
              + TOLERANCE_OPTION
              + ". To go beyond it later, raise ttl in rale-pg.conf.");
    }
  }

  private void moveTo(NodeInfo raled) {
    ListenAddresses before = ListenAddresses.of(get(ListenAddresses.NAME));
    ListenAddresses after = before.moved(get("host"), raled.host(), bindIp);
    if (!raled.host().equals(get("host"))) {
      outdated.addAll(List.of("host", "rale"));
      values.put("host", raled.host());
      values.put("rale", raled.host() + ":" + raled.dstorePort());
    }
    if (!after.equals(before)) {
      outdated.add(ListenAddresses.NAME);
      values.put(ListenAddresses.NAME, after.toString());
    }
  }

  /** Returns whether {@link #save} will correct the addresses in the file. */
  boolean moved() {
    return !outdated.isEmpty();
  }

  /** Gives a new file the addresses of an existing server, or Patroni's, and that for standbys. */
  void keepListening(String ofServer) {
    ListenAddresses kept = ListenAddresses.of(values.getOrDefault(ListenAddresses.NAME, ofServer));
    set(ListenAddresses.NAME, kept.reachableAt(get("host"), bindIp));
  }

  /** See {@link ListenAddresses#narrowlyReachableAt}. */
  void listenOn(ListenAddresses list, String likely) {
    ListenAddresses reachable = list.narrowlyReachableAt(get("host"), bindIp, likely);
    set(ListenAddresses.NAME, reachable.items().isEmpty() ? "localhost" : reachable);
  }

  /**
   * Returns the file for a set-up. A further cluster on a machine gets its own beside the first.
   */
  static Path fileFor(Path file, @Nullable String cluster) throws Failure {
    if (cluster == null || !file.equals(Path.of(Settings.DEFAULT_FILE))) {
      return file;
    }
    Path own = file.resolveSibling("pg-" + cluster + ".conf");
    boolean taken =
        Files.exists(file)
            && !isTemplate(file)
            && !cluster.equals(SettingsFile.read(file).values().get("cluster"));
    return taken || Files.exists(own) ? own : file;
  }

  static boolean isTemplate(Path file) {
    try {
      byte[] hash =
          MessageDigest.getInstance("SHA-256")
              .digest(Disk.read(file).getBytes(StandardCharsets.UTF_8));
      return TEMPLATES.contains(HexFormat.of().formatHex(hash, 0, 8));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has SHA-256", e);
    }
  }

  private void choose(String cluster, NodeInfo raled, Account postgres) throws Failure {
    set("cluster", cluster);
    set("node", raled.name().toLowerCase(Locale.ROOT));
    set("host", raled.host());
    set("port", "5432");
    set("data_directory", home.resolve("data"));
    set("bin_directory", "/usr/bin");
    Service.unitOf(file)
        .ifPresent(unit ->
            set("state_directory", "/run/" + unit.replace(".service", "").replace('@', '-')));
    if (!postgres.test("-w", Path.of("/var/run/postgresql"))) {
      set("socket_directory", home);
    }
    if (!postgres.name().equals("postgres")) {
      // Peer authentication needs the name of the system's user.
      set("superuser", postgres.name());
    }
    set("synchronous_mode", "on");
    set("failover", "fast");
    set("rale", raled.host() + ":" + raled.dstorePort());
    set("rale_members_file", home.resolve("raled_members"));
    set("replication_user", "rale_" + cluster);
  }

  /** Returns a value; empty if a fresh draft lacks it. */
  String get(String key) {
    return values.getOrDefault(key, "");
  }

  Map<String, String> values() {
    return Collections.unmodifiableMap(values);
  }

  Path path(String key) {
    return Path.of(get(key));
  }

  /** Sets a value, unless the file exists. */
  void set(String key, Object value) {
    if (fresh) {
      values.put(key, value.toString());
    }
  }

  /** Sets all of these values or, if they are invalid or would not be read back, none. */
  void setAll(Map<String, String> others) throws Failure {
    if (others.values().stream().anyMatch(value -> value.contains("#"))) {
      throw Failure.failed("a value contains #", null);
    }
    Map<String, String> all = new LinkedHashMap<>(values);
    all.putAll(others);
    var _ = check(SettingsFile.of(file, all));
    others.forEach(this::set);
  }

  void chooseStrict() {
    set("synchronous_mode", "strict");
    set("failover", "fast");
  }

  /** Returns the settings without the credentials for raled, whose files may not exist yet. */
  Settings settings() throws Failure {
    return check(SettingsFile.of(file, values));
  }

  private Settings check(SettingsFile settings) throws Failure {
    try {
      return Settings.of(settings.withoutStoreCredentials());
    } catch (Failure e) {
      throw fresh
          ? Failure.usage(
              e.sentence().replace(file + ": ", ""),
              "Choose another value with an option; see rale-pg --help.")
          : Failure.usage(
              e.sentence(),
              "The set-up never changes an edited file: complete it, or move it away.");
    }
  }

  /** Writes the file, unless it exists. After a move, it corrects the addresses. */
  void save(SetupListener listener) throws Failure {
    if (moved()) {
      Account owner = Account.owning(Disk.parent(file));
      String text = owner.read(file);
      for (String key : outdated) {
        text = text.replaceAll("(?im)^\\h*" + key + "\\h*=.*", key + " = " + get(key));
      }
      owner.write(target(owner), text, /* secret= */ false);
      listener.changed("changed the address in " + file + " to " + get("host"));
      if (outdated.contains(ListenAddresses.NAME)) {
        listener.changed("changed listen_addresses to " + get(ListenAddresses.NAME));
      }
    } else if (fresh) {
      var _ = settings();
      StringBuilder text = new StringBuilder(HEADER);
      values.forEach((key, value) -> text.append(key + " = " + value + "\n"));
      Account owner = Account.owning(Disk.parent(file));
      if (!Files.isDirectory(Disk.parent(file))) {
        owner.change(Disk.parent(file), "install", "-d", Disk.parent(file).toString());
      }
      owner.write(target(owner), Account.bytesOf(text.toString()), /* secret= */ false);
      listener.changed("wrote " + file);
    }
  }

  /** Returns the file to replace, which may be behind a symbolic link. */
  private Path target(Account owner) throws Failure {
    if (!owner.equals(Account.SELF) && Files.isRegularFile(file)) {
      // A link gains that user nothing, since the user does the writing.
      return Disk.real(file);
    }
    try {
      return OutputLinks.toReplace(file);
    } catch (IOException e) {
      throw Failure.failed(
          "could not write %s: %s".formatted(file, e.getMessage()),
          "Correct that, and run rale-pg setup again.");
    }
  }
}
