package org.rale.pg.config;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.rale.Build;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ServeReads;
import org.rale.agentkeys.SharedSettings;
import org.rale.agentkeys.Traits;
import org.rale.client.output.Failure;
import org.rale.client.tls.TlsFiles;
import org.rale.pg.rules.model.Policy;
import org.slf4j.event.Level;

/**
 * All settings of an agent. docs/reference/POSTGRESQL.md explains each. Names and paths are checked
 * to need no quoting; {@code listenText} and the three commands are arbitrary text.
 *
 * @param file rale-pg.conf, as it was named
 * @param listenText listen_addresses as written, which is how every release records it in {@link
 *     #fixed}
 * @param serverTls null if PostgreSQL's own configuration decides on TLS
 * @param replicationTls null if connections to the other servers don't verify them
 * @param members null if only the endpoints in {@code store} are used
 * @param onPromote a shell command; empty if unset, as are the next two
 * @param sharing the file, and the shared settings that take precedence in the other components
 * @param sharingReport null if the agent ignores the shared settings
 * @param sharingProblems what the agent is to report about them
 */
public record Settings(
    Path file,
    String cluster,
    Path dataDirectory,
    Path binDirectory,
    String listenText,
    HttpPortSetting httpPort,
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
    List<Address> pgbouncers,
    String pgbouncerUser,
    List<String> pgbouncerDatabases,
    boolean sharedConfiguration,
    boolean lowerSessionPriority,
    long applyDelayMs,
    Level logLevel,
    Policy policy,
    SlotLimits slots,
    DurabilityExceptions durabilityExceptions,
    ClusterSettings ofCluster,
    StoreSettings store,
    @Nullable MembersFile members,
    Sharing sharing,
    SharedSettings.@Nullable Report sharingReport,
    List<Problem> sharingProblems) {

  /** The agent must have time to wait for a second, and for one attempt that fails. */
  private static final long MIN_RENEWAL_MS = 3000;

  /** The last renewal may precede a pause by a second, and the next may take as long. */
  private static final long RENEWAL_AROUND_PAUSE_MS = 2000;

  /** Where the package keeps rale-pg.conf. */
  public static final String DEFAULT_FILE = "/etc/rale/rale-pg.conf";

  /**
   * Reads rale-pg.conf on a machine that runs PostgreSQL, with the shared settings that its agent
   * has last applied.
   *
   * @throws Failure with exit code 2 if the file can't be read, or a setting is missing or invalid
   */
  public static Settings read(Path path) throws Failure {
    return read(SettingsFile.read(path)).asRecorded();
  }

  /** Returns these settings with the shared ones that the agent has last applied. */
  Settings asRecorded() throws Failure {
    String text = ProgramsFile.read(Sibling.SERVERS.of(dataDirectory));
    return of(Sharing.recorded(sharing.file(), text), store);
  }

  /**
   * Returns the same file with other shared settings. It reads no file.
   *
   * @param last the shared settings that stay in force where the known ones cannot be used
   */
  public Settings with(SharedSettings known, SharedSettings last) {
    try {
      return of(Sharing.of(sharing.file(), known, last), store);
    } catch (Failure e) {
      throw new IllegalStateException("the file was valid, and so are the values chosen for it", e);
    }
  }

  /** Returns the same file with the shared settings that the store has. */
  public Settings in(ClusterState state) {
    return with(
        Objects.requireNonNullElse(SharedSettings.of(state), sharing.known()), sharing.applied());
  }

  static Settings read(SettingsFile file) throws Failure {
    Settings settings = of(file);
    if (!Files.isExecutable(settings.programs().resolve("postgres"))) {
      throw file.invalid(
          Setting.BIN_DIRECTORY,
          "there is no PostgreSQL in bin_directory, " + settings.programs(),
          "Specify the directory that contains the program postgres.");
    }
    for (Setting.Tls files : List.of(Setting.SSL_FILES, Setting.REPLICATION_FILES)) {
      for (Setting<Path> setting : files.all()) {
        var _ = file.readable(setting);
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
    return of(Sharing.none(file), null);
  }

  /**
   * @param store null if it has yet to be read
   */
  private static Settings of(Sharing sharing, @Nullable StoreSettings store) throws Failure {
    SettingsFile file = sharing.effective();
    String cluster = file.get(Setting.CLUSTER);
    // Load balancers depend on the port, so a shared value of failover does not open or close it.
    HttpPortSetting httpPort =
        HttpPortSetting.of(file, sharing.file().get(Setting.FAILOVER).equals("fast"));
    Policy policy = policy(file, httpPort.number());
    Path data = file.get(Setting.DATA_DIRECTORY);
    Path state =
        file.orElse(Setting.STATE_DIRECTORY, Sibling.STATE.of(data).toString())
            .get(Setting.STATE_DIRECTORY);
    if (state.startsWith(data)) {
      throw file.invalid(
          Setting.STATE_DIRECTORY,
          "state_directory is inside data_directory, which is copied and replaced",
          "Choose a directory outside it.");
    }
    Path members = file.optional(Setting.RALE_MEMBERS_FILE);
    return new Settings(
        file.file(),
        cluster,
        data,
        file.get(Setting.BIN_DIRECTORY),
        file.get(Setting.LISTEN_ADDRESSES),
        httpPort,
        file.get(Setting.SOCKET_DIRECTORY),
        state,
        file.get(Setting.SUPERUSER),
        file.get(Setting.REPLICATION_USER),
        file.optional(Setting.PASSFILE),
        tls(file, Setting.SSL_FILES, Setting.SSL_FILES.certificate()),
        tls(file, Setting.REPLICATION_FILES, Setting.REPLICATION_FILES.ca()),
        file.optional(Setting.HBA_FILE),
        file.get(Setting.WATCHDOG).orElse(null),
        file.get(Setting.ON_PROMOTE),
        file.get(Setting.ON_DEMOTE),
        file.get(Setting.CLONE_COMMAND),
        file.get(Setting.PGBOUNCERS),
        file.get(Setting.PGBOUNCER_USER),
        file.get(Setting.PGBOUNCER_DATABASES),
        file.get(Setting.SHARED_CONFIGURATION),
        file.get(Setting.LOWER_SESSION_PRIORITY),
        file.get(Setting.APPLY_DELAY),
        Level.valueOf(
            file.get(Setting.LOG_LEVEL).replace("warning", "warn").toUpperCase(Locale.ROOT)),
        policy,
        new SlotLimits(file.get(Setting.SLOT_SIZE), file.get(Setting.SLOT_TIMEOUT)),
        file.get(Setting.DURABILITY_EXCEPTIONS),
        ClusterSettings.of(file),
        store == null ? StoreSettings.of(file) : store,
        members == null ? null : new MembersFile(members),
        sharing,
        sharing.report(),
        sharing.problems());
  }

  private static @Nullable TlsFiles tls(
      SettingsFile file, Setting.Tls files, Setting<Path> required) throws Failure {
    Path authorities = file.optional(files.ca());
    Path certificate = file.optional(files.certificate());
    Path key = file.optional(files.key());
    file.requireWith(files.certificate(), files.key());
    file.requireWith(files.key(), files.certificate());
    for (Setting<Path> setting : files.all()) {
      file.requireWith(setting, required);
    }
    return authorities == null && certificate == null
        ? null
        : new TlsFiles(authorities, certificate, key);
  }

  static Policy policy(SettingsFile file, int httpPort) throws Failure {
    long ttl = file.get(Setting.TTL);
    long marginMs = file.get(Setting.FENCE_MARGIN);
    if (ttl * 950 - marginMs < MIN_RENEWAL_MS) {
      throw file.invalid(
          Setting.FENCE_MARGIN,
          "a ttl of %d s, less 5 %% for clock drift and a fence_margin of %d ms, leaves under 3 s to renew the lock"
              .formatted(ttl, marginMs),
          "Lower fence_margin, or raise ttl.");
    }
    Long givenMs = file.optional(Setting.PAUSE_TOLERANCE);
    long toleranceMs = givenMs == null ? Policy.SHORTEST_TOLERANCE_MS : givenMs;
    // Replication and the watchdog time out after a pause of half of ttl.
    long longestPauseMs = Math.min(ttl * 500, ttl * 950 - marginMs - RENEWAL_AROUND_PAUSE_MS);
    if (toleranceMs > longestPauseMs) {
      throw file.invalid(
          Setting.PAUSE_TOLERANCE,
          "a ttl of %d s and a fence_margin of %d ms allow a pause_tolerance of at most %d ms"
              .formatted(ttl, marginMs, longestPauseMs),
          "Lower pause_tolerance, or raise ttl.");
    }
    Policy.Mode mode = file.get(Setting.SYNCHRONOUS_MODE);
    boolean fast = file.get(Setting.FAILOVER).equals("fast");
    if (fast && mode == Policy.Mode.OFF) {
      throw file.invalid(
          Setting.FAILOVER,
          "failover = fast needs a synchronous standby",
          "Set synchronous_mode to on or strict, or failover to lease.");
    }
    List<Address> poolers = file.get(Setting.PGBOUNCERS);
    return new Policy(
        file.get(Setting.NODE),
        new Address(file.get(Setting.HOST), file.get(Setting.PORT)),
        ttl * 1000,
        marginMs,
        mode,
        Objects.requireNonNullElse(file.optional(Setting.HEALTH_TIMEOUT), ttl / 2 * 1000),
        file.get(Setting.STALL_TIMEOUT),
        file.get(Setting.PRIMARY_START_TIMEOUT),
        file.get(Setting.MAXIMUM_LAG),
        mayLead(file),
        fast,
        file.get(Setting.STAND_IN),
        new Traits(
                Objects.requireNonNullElse(file.optional(Setting.ZONE), "")
                    .toLowerCase(Locale.ROOT),
                file.get(Setting.PRIORITY),
                httpPort,
                toleranceMs,
                Build.CURRENT.version())
            .withReads(reads(file)),
        fingerprint(poolers, file.get(Setting.PGBOUNCER_DATABASES), file.get(Setting.NODE)),
        file.get(Setting.WAIT_FOR_OTHER_SITE),
        givenMs == null ? Math.min(Policy.CAUTIOUS_TOLERANCE_MS, longestPauseMs) : givenMs);
  }

  /** A promotion would replay everything, and so destroy what the delay is there to keep. */
  private static boolean mayLead(SettingsFile file) throws Failure {
    boolean delayed = file.get(Setting.APPLY_DELAY) != 0;
    boolean mayLead = Objects.requireNonNullElse(file.optional(Setting.MAY_LEAD), !delayed);
    if (delayed && mayLead) {
      throw file.invalid(
          Setting.MAY_LEAD,
          "a server with apply_delay never leads",
          "Set may_lead = off, or remove apply_delay.");
    }
    return mayLead;
  }

  /** A delay in this file is known even while no agent has looked at the server. */
  private static ServeReads reads(SettingsFile file) throws Failure {
    ServeReads reads = file.get(Setting.SERVE_READS);
    return reads.admits(file.get(Setting.APPLY_DELAY) != 0) ? reads : ServeReads.OFF;
  }

  /**
   * Agents with the same fingerprint reach the same poolers and databases, which a loopback address
   * rules out.
   */
  private static String fingerprint(List<Address> poolers, List<String> databases, String node) {
    boolean local =
        poolers.stream().anyMatch(each -> each.host().matches("(?i)localhost|127\\..*|::1"));
    String text = poolers + (local ? node : "") + String.join(",", new TreeSet<>(databases));
    return poolers.isEmpty() ? "" : Integer.toHexString(text.hashCode());
  }

  /** Returns bin_directory, unless the {@link ProgramsFile} overrides it. This reads the disk. */
  public Path programs() {
    return new ProgramsFile(this).choose();
  }

  public String node() {
    return policy.node();
  }

  /** Returns where the other servers reach this one. */
  public Address address() {
    return policy.address();
  }

  /** Returns listen_addresses in PostgreSQL's syntax. */
  public String listenAddresses() {
    return SettingKinds.listenAddresses(listenText);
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

  /** Returns the settings that the agent passes to this version, each as {@code name=value}. */
  public List<String> serverOptions(int version) {
    List<String> options = new ArrayList<>(sslOptions());
    // A standby learns from pg_stat_activity when the primary's guard last called.
    if (policy.fast()) {
      options.add("track_activities=on");
    }
    // A successor needs the shutdown record (P-06). The agent itself ends senders that lag.
    if (version >= 19) {
      options.add("wal_sender_shutdown_timeout=-1");
    }
    String ttl = policy.ttlMs() + "ms";
    options.addAll(
        List.of(
            "port=" + address().port(),
            "listen_addresses=" + listenAddresses(),
            "unix_socket_directories=" + socketDirectory,
            "cluster_name=" + node(),
            "hot_standby=on",
            "wal_log_hints=on",
            "full_page_writes=on",
            "recovery_target_timeline=latest",
            "wal_sender_timeout=" + ttl,
            "wal_receiver_timeout=" + ttl,
            "update_process_title=on"));
    return options;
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
            programs().toString(),
            address().host(),
            Integer.toString(address().port()),
            listenText,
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
