package org.rale.pg.admin;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.BackupHold;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.ConfigurationReport;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.PrimaryChange;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.RestoredBackups;
import org.rale.agentkeys.Severity;
import org.rale.agentkeys.SiteUnion;
import org.rale.agentkeys.StoreNodes;
import org.rale.agentkeys.TaskProgress;
import org.rale.agentkeys.Update;
import org.rale.agentkeys.diagnosis.Diagnosis;
import org.rale.agentkeys.diagnosis.Zones;
import org.rale.client.connection.Deadline;
import org.rale.client.output.Failure;
import org.rale.pg.config.ClientSettings;
import org.rale.pg.store.ClusterStore;
import org.rale.pg.store.ConfigurationStore;
import org.rale.pg.store.EndpointCheck;
import org.rale.pg.store.MemberStatus;
import org.rale.pg.store.PatientChannel;
import org.rale.pg.store.StoreChannel;
import org.rale.pg.store.StoreWatch;
import org.rale.pg.store.VoterZones;
import org.rale.request.ErrorCode;

/**
 * An administrator's connection to a cluster, with the operations that take one step. It is not
 * thread-safe. Each operation throws {@link Failure} if it is refused or raled does not answer.
 */
public final class ClusterAdmin implements AutoCloseable {
  /** How long a waiting command tolerates a store that does not answer. */
  private static final Duration OUTAGE = Duration.ofMinutes(1);

  private static final Duration SILENCE = Duration.ofSeconds(5);
  private static final Duration POLL = Duration.ofSeconds(1);

  /** Is told what happens while an operation runs. */
  public interface Listener {
    void note(String text);

    /**
     * The process is ending, and withdraws its request. Any later failure results from that.
     *
     * @param outcome what becomes of the work
     */
    void interrupted(String outcome);
  }

  final ClientSettings settings;
  final Listener listener;
  private final StoreChannel channel;
  private final PatientChannel requests;
  final ClusterStore store;

  /** The revision of the last answer that this command has read in {@link Key#REQUEST}. */
  long lastAnswer;

  private @Nullable StoreWatch watch;
  private String progress = "";
  private Deadline silence = Deadline.in(SILENCE);

  public ClusterAdmin(ClientSettings settings, Listener listener) {
    this(settings, listener, Duration.ZERO);
  }

  /**
   * Returns a connection for an operation with many steps, each of which waits out a short outage
   * of raled.
   */
  public static ClusterAdmin patient(ClientSettings settings, Listener listener) {
    return new ClusterAdmin(settings, listener, OUTAGE);
  }

  private ClusterAdmin(ClientSettings settings, Listener listener, Duration patience) {
    this.settings = settings;
    this.listener = listener;
    channel = new StoreChannel(settings.store(), listener::note);
    requests = new PatientChannel(channel, patience);
    store = new ClusterStore(requests, settings.cluster());
  }

  public ClusterState state() throws Failure {
    return store.read();
  }

  /**
   * Warns if the configured cluster has no servers, but another has. A witness is never set up, so
   * its file names the default cluster. It asks nothing if raled has not answered so far.
   */
  public void warnOfWrongCluster() {
    if (!settings.node().isEmpty() || channel.connection() == null) {
      return;
    }
    try {
      Optional<String> other = store.otherCluster();
      if (other.isPresent()) {
        listener.note(
            "warning: the cluster %s has no servers; for the cluster %s, change the setting cluster in %s"
                .formatted(settings.cluster(), other.get(), settings.file()));
      }
    } catch (Failure ignored) {
      // This is only advice, and the user may lack the right to list other clusters.
    }
  }

  /** Returns the PostgreSQL settings of the running servers, by server and setting. */
  public Map<String, Map<String, String>> serverSettings(ClusterState state) throws Failure {
    return store.settings(state.members());
  }

  /** Returns the reports of the servers that obey the shared configuration, by server. */
  public Map<String, ConfigurationReport> configurationReports(ClusterState state) throws Failure {
    return store.configurationReports(state.members());
  }

  public ConfigurationStore configuration() {
    return new ConfigurationStore(requests, settings.cluster());
  }

  /** Records that the two sites have one configuration, unless the store has that. */
  public void unite() throws Failure {
    ClusterState state = state();
    if (!SiteUnion.exists(state)) {
      // An agent may record the same meanwhile, so there is no condition.
      write(SiteUnion.addTo(Update.NONE, state.site().pairing()));
    }
  }

  /** Returns, for each zone in use, why its loss would not be survived; empty if it would. */
  public Map<String, String> zoneObstacles(ClusterState state) throws Failure {
    Map<String, String> obstacles = new TreeMap<>();
    if (Zones.areUsed(state)) {
      VoterZones voters = VoterZones.read(channel, settings.store(), state);
      Set<String> zones = new TreeSet<>(voters.zones());
      state.members().forEach(member -> zones.add(member.traits().zone()));
      zones.remove("");
      for (String zone : zones) {
        String database = Zones.obstacle(state, zone);
        obstacles.put(zone, database.isEmpty() ? voters.obstacle(zone) : database);
      }
    }
    return obstacles;
  }

  /** Asks each member of raled for its status. */
  public List<MemberStatus> storeMembers() throws Failure {
    return MemberStatus.read(channel, settings.store());
  }

  /** Returns the members of raled as one of them sees them, which needs no majority. */
  public StoreNodes storeNodes() {
    return MemberStatus.nodes(channel);
  }

  /** Returns the recorded promotions, the oldest first. */
  public List<PrimaryChange> history() throws Failure {
    return store.history();
  }

  /** Diagnoses the cluster, and this machine's connections to raled. */
  public Diagnosis check() {
    try {
      return Diagnosis.of(store.read())
          .withLocal(settings.node(), EndpointCheck.unusable(channel, settings.cluster()).values());
    } catch (Failure e) {
      Problem problem = Problem.of(ProblemCode.STORE_UNREACHABLE, e.sentence());
      return new Diagnosis(List.of(problem.withSeverity(Severity.CRITICAL)));
    }
  }

  /** Removes the record of a server whose agent is not running. */
  public void forget(String node) throws Failure {
    ClusterState state = store.read();
    if (state.member(node) != null) {
      throw Failure.failed("the agent of " + node + " is running", "Stop it first.");
    }
    if (state.server(node) == null) {
      throw Failure.failed("the cluster has no server " + node, "See rale-pg list.");
    }
    KnownServer reporter = state.reporter();
    if (reporter != null && reporter.name().equals(node)) {
      throw Failure.failed(
          node + " was the last primary, and its record says which WAL a successor needs",
          SiteRefusal.staysOut(state)
              ? "If this site is to follow the other, run rale-pg site demote first."
              : "Wait for a new primary, or use rale-pg failover.");
    }
    // A primary writes its own record with each position, so these conditions fail if this server
    // has reported since. One on the position would also fail at every report of another primary.
    write(
        Update.NONE
            .ifUnchanged(state, ClusterState.SERVER + node)
            .ifUnchanged(state, ClusterState.NODE + node)
            .delete(ClusterState.SERVER + node));
  }

  /** Records when the last backup ended, in epoch seconds. */
  public void recordBackup(long ended) throws Failure {
    write(Update.NONE.put(Key.LAST_BACKUP, ended));
  }

  /** Stops the scheduled backups, and the reports on them. */
  public void disableBackups() throws Failure {
    configuration().setBackupPolicy(null);
    write(
        Update.NONE
            .put(Key.LAST_BACKUP, 0)
            .delete(Key.ARCHIVE_BACKLOG)
            .delete(Key.BACKUP_HOLD)
            .delete(Key.BACKUP_WARNINGS));
  }

  /** Notes that a backup was restored, and that its database could be opened. */
  public void recordRestore(String backup) throws Failure {
    write(RestoredBackups.record(state(), backup, Instant.now()));
  }

  /**
   * @param held whether the {@link BackupHold} is to stay. It ends last, so that an interruption
   *     deletes nothing
   */
  public void enableBackups(BackupPolicy policy, boolean held) throws Failure {
    if (BackupHold.of(state()) == BackupHold.CONFIRMED) {
      // The agents would take the new policy for the restored one, and object.
      write(Update.NONE.delete(Key.BACKUP_HOLD));
    }
    configuration().setBackupPolicy(policy);
    write(
        held
            ? Update.NONE.put(Key.BACKUP_HOLD, BackupHold.UNCHOSEN.encode())
            : Update.NONE.delete(Key.BACKUP_HOLD));
  }

  /** Applies an update, or explains why it was not applied. */
  void write(Update update) throws Failure {
    if (!tryWrite(update)) {
      throw Failure.failed(
          "the cluster changed in the meantime, so nothing was done",
          "See rale-pg list and try again.");
    }
  }

  /** Applies an update, and returns false if one of its conditions does not hold. */
  boolean tryWrite(Update update) throws Failure {
    try {
      return store.write(update);
    } catch (Failure e) {
      throw e.code() == ErrorCode.UNKNOWN_OUTCOME
          ? Failure.failed(e.text(), "See rale-pg list.")
          : e;
    }
  }

  /** Returns the state after the next change, or after a second without one. */
  public ClusterState next() throws Failure, InterruptedException {
    if (watch == null) {
      watch = new StoreWatch(() -> channel, settings.cluster());
    }
    Deadline patience = Deadline.in(OUTAGE);
    while (true) {
      watch.await(POLL);
      try {
        return store.read();
      } catch (Failure e) {
        if (patience.isOver()) {
          throw e;
        }
        progress("waiting for raled to answer");
      }
    }
  }

  /**
   * Shows what a server is waiting for, unless that was the last thing shown. It leaves out the
   * hint, since the command has not failed.
   *
   * @param goal what the server is to do, such as "restart PostgreSQL"; shown after a silence
   */
  void progress(@Nullable AgentReport member, String goal) {
    if (member != null && !obstacle(member).isEmpty()) {
      progress(obstacle(member));
    } else if (member != null && silence.isOver()) {
      TaskProgress work = member.agent().progress();
      progress(
          "waiting for "
              + member.name()
              + " to "
              + goal
              + (work == null ? "" : ": " + work.text()));
    }
  }

  private static String obstacle(AgentReport member) {
    Problem problem = member.agent().problem();
    return problem == null ? "" : problem.about(member.name()).summary();
  }

  /** Keeps {@link #progress} from showing a problem that the command has just solved. */
  void hide(AgentReport member) {
    progress = obstacle(member);
  }

  void progress(String text) {
    if (!text.equals(progress)) {
      progress = text;
      silence = Deadline.in(SILENCE);
      listener.note(text);
    }
  }

  @Override
  public void close() {
    channel.close();
    if (watch != null) {
      watch.close();
    }
  }
}
