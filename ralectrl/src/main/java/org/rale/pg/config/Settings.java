package org.rale.pg.config;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.rale.pg.rules.Command;
import org.rale.pg.rules.Policy;
import org.rale.postgres.Address;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.tls.TlsFiles;

/**
 * All settings of an agent. docs/POSTGRESQL.md explains each. Names and paths are checked to need
 * no quoting; {@code listenAddresses} and the three commands are arbitrary text.
 *
 * @param file rale-pg.conf, as it was named
 * @param serverTls null if PostgreSQL's own configuration decides on TLS
 * @param replicationTls null if connections to the other servers don't verify them
 * @param members null if only the endpoints in {@code store} are used
 * @param onPromote a shell command; empty if unset, as are the next two
 */
public record Settings(
    Path file,
    String cluster,
    Path dataDirectory,
    Path binDirectory,
    String listenAddresses,
    HttpPort httpPort,
    Path socketDirectory,
    Path stateDirectory,
    String superuser,
    String replicationUser,
    @Nullable Path passfile,
    @Nullable TlsFiles serverTls,
    @Nullable TlsFiles replicationTls,
    @Nullable Path hbaFile,
    @Nullable Path watchdog,
    String onPromote,
    String onDemote,
    String cloneCommand,
    Policy policy,
    SlotLimits slots,
    DurabilityExceptions durabilityExceptions,
    StoreSettings store,
    @Nullable MembersFile members) {

  /** The agent must have time to wait for a second, and for one attempt that fails. */
  private static final long MIN_RENEWAL_MS = 3000;

  /**
   * Reads rale-pg.conf on a machine that runs PostgreSQL.
   *
   * @throws Failure with exit code 2 if the file can't be read, or a setting is missing or invalid
   */
  public static Settings read(Path path) throws Failure {
    SettingsFile file = SettingsFile.read(path);
    Settings settings = of(file);
    if (!Files.isExecutable(settings.binDirectory.resolve("postgres"))) {
      throw file.invalid("there is no PostgreSQL in bin_directory, " + settings.binDirectory);
    }
    for (String prefix : List.of("ssl", "replication")) {
      for (String suffix : List.of("_ca_file", "_cert_file", "_key_file")) {
        var unused = file.readable(prefix + suffix);
      }
    }
    return settings;
  }

  /**
   * Checks the settings, but not whether PostgreSQL and its certificates are there.
   *
   * @throws Failure with exit code 2 if a setting is missing or invalid
   */
  public static Settings of(SettingsFile file) throws Failure {
    return of(file, /* skipPlaceholders= */ false);
  }

  static Settings of(SettingsFile file, boolean skipPlaceholders) throws Failure {
    String cluster = file.name("cluster");
    Policy policy = policy(file);
    Path data = file.path("data_directory");
    Path state = file.orElse("state_directory", data + ".rale").path("state_directory");
    if (state.startsWith(data)) {
      throw file.invalid(
          "state_directory, "
              + state
              + ", lies in data_directory, which is copied and replaced: put it beside it");
    }
    Path members = file.optionalPath("rale_members_file");
    return new Settings(
        file.file(),
        cluster,
        data,
        file.path("bin_directory"),
        file.text("listen_addresses"),
        HttpPort.of(file, policy),
        file.path("socket_directory"),
        state,
        file.name("superuser"),
        file.name("replication_user"),
        file.optionalPath("passfile"),
        tls(file, "ssl", "ssl_cert_file"),
        tls(file, "replication", "replication_ca_file"),
        file.optionalPath("hba_file"),
        file.text("watchdog").equals("off") ? null : file.optionalPath("watchdog"),
        file.text("on_promote"),
        file.text("on_demote"),
        file.text("clone_command"),
        policy,
        SlotLimits.of(file),
        DurabilityExceptions.of(file),
        StoreSettings.of(file, skipPlaceholders),
        members == null ? null : new MembersFile(members));
  }

  private static @Nullable TlsFiles tls(SettingsFile file, String prefix, String required)
      throws Failure {
    Path authorities = file.optionalPath(prefix + "_ca_file");
    Path certificate = file.optionalPath(prefix + "_cert_file");
    Path key = file.optionalPath(prefix + "_key_file");
    if ((certificate == null) != (key == null)) {
      throw file.invalid("set both %1$s_cert_file and %1$s_key_file, or neither".formatted(prefix));
    }
    if (authorities == null && certificate == null) {
      return null;
    }
    if (file.text(required).isEmpty()) {
      throw file.invalid("the other %s_*_file settings need %s".formatted(prefix, required));
    }
    return new TlsFiles(authorities, certificate, key);
  }

  private static Policy policy(SettingsFile file) throws Failure {
    String node = node(file);
    if (!Address.isHost(file.text("host"))) {
      throw file.wrong(
          "host", "is an IPv4 address, an IPv6 address without brackets, or a host name");
    }
    long ttl = file.number("ttl", 5, 300);
    long margin = file.number("fence_margin", 500, 100_000);
    if (ttl * 950 - margin < MIN_RENEWAL_MS) {
      throw file.invalid(
          "ttl, %d s, leaves less than 3 s after 5 %% for clock drift and fence_margin, %d ms: raise ttl"
              .formatted(ttl, margin));
    }
    Policy.Mode mode =
        switch (file.text("synchronous_mode")) {
          case "off" -> Policy.Mode.OFF;
          case "on" -> Policy.Mode.ON;
          case "strict" -> Policy.Mode.STRICT;
          default -> throw file.wrong("synchronous_mode", "is off, on or strict");
        };
    if (!List.of("on", "off").contains(file.text("may_lead"))) {
      throw file.wrong("may_lead", "is on or off");
    }
    boolean fast = file.text("failover").equals("fast");
    if (!fast && !file.text("failover").equals("lease")) {
      throw file.wrong("failover", "is lease or fast");
    }
    if (fast && mode == Policy.Mode.OFF) {
      throw file.wrong("failover", "must be lease unless synchronous_mode is on or strict");
    }
    SettingsFile filled = file.orElse("health_timeout", Long.toString(ttl / 2));
    return new Policy(
        node,
        new Address(file.text("host"), (int) file.number("port", 1, 65535)),
        ttl * 1000,
        margin,
        mode,
        filled.number("health_timeout", 2, 300) * 1000,
        file.number("primary_start_timeout", 5, 3600) * 1000,
        file.number("maximum_lag", 0, 99_999_999_999L),
        file.text("may_lead").equals("on"),
        fast);
  }

  private static String node(SettingsFile file) throws Failure {
    String node = file.name("node");
    if (!node.equals(node.toLowerCase(Locale.ROOT))) {
      throw file.invalid(
          "node needs lower-case letters, since PostgreSQL ignores case in the names of standbys");
    }
    if (node.startsWith("-") || node.equals("any") || node.equals(Command.NOBODY)) {
      throw file.invalid(
          "node can neither be any nor rale_nobody, nor begin with -: \"" + node + "\"");
    }
    return node;
  }

  public String node() {
    return policy.node();
  }

  /** Returns where the other servers reach this one. */
  public Address address() {
    return policy.address();
  }

  /** Returns {@link #store}, with the members of raled that are on file. */
  public StoreSettings storeWithMembers() {
    return members == null ? store : store.with(members.read());
  }

  /** Returns libpq's parameters for the replication role's login, with these further ones. */
  public String replicationLogin(String parameters) {
    StringBuilder login = new StringBuilder("user=" + replicationUser + " " + parameters);
    if (passfile != null) {
      login.append(" passfile=").append(passfile);
    }
    if (replicationTls != null) {
      login.append(" sslmode=verify-full sslrootcert=").append(replicationTls.authorities());
      if (replicationTls.certificate() != null) {
        login.append(" sslcert=").append(replicationTls.certificate());
        login.append(" sslkey=").append(replicationTls.key());
      }
    }
    return login.toString();
  }

  /** Returns PostgreSQL's settings for {@link #serverTls}, each as {@code name=value}. */
  public List<String> sslOptions() {
    if (serverTls == null) {
      return List.of();
    }
    List<String> options =
        new ArrayList<>(
            List.of(
                "ssl=on",
                "ssl_cert_file=" + serverTls.certificate(),
                "ssl_key_file=" + serverTls.key()));
    if (serverTls.authorities() != null) {
      options.add("ssl_ca_file=" + serverTls.authorities());
    }
    return options;
  }

  /** Returns, in one line, the settings that can't change while PostgreSQL runs. */
  public String fixed() {
    return String.join(
            " ",
            cluster,
            node(),
            dataDirectory.toString(),
            binDirectory.toString(),
            address().host(),
            Integer.toString(address().port()),
            listenAddresses,
            socketDirectory.toString(),
            stateDirectory.toString(),
            Long.toString(policy.ttlMs() / 1000),
            Long.toString(policy.fenceMarginMs()),
            superuser,
            watchdog == null ? "off" : watchdog.toString(),
            replicationUser)
        + (serverTls == null ? "" : " " + String.join(" ", sslOptions()));
  }
}
