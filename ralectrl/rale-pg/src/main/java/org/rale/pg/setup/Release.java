package org.rale.pg.setup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.SharedSettings;
import org.rale.agentkeys.Update;
import org.rale.client.output.Failure;
import org.rale.client.tls.TlsFiles;
import org.rale.owner.Owner;
import org.rale.owner.Root;
import org.rale.pg.admin.SiteRefusal;
import org.rale.pg.backup.PgBackRestCommand;
import org.rale.pg.config.ClientSettings;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Disk;
import org.rale.pg.host.OperationException;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.store.ClusterStore;
import org.rale.pg.store.ConfigurationStore;
import org.rale.pg.store.StoreChannel;
import org.rale.request.ErrorCode;

/**
 * The command release: ends rale-pg's control of one server, and leaves it running with plain
 * streaming replication. The primary comes last, so no agent is left that could promote another.
 */
public final class Release {
  /** Without its file, the agent can't be started by accident. */
  private static final String RETIRED = ".released";

  private static final Path PGBOUNCER = Path.of("/etc/pgbouncer/pgbouncer.ini");

  private final Path config;
  private final Settings settings;
  private final ClusterStore store;
  private final ConfigurationStore configuration;
  private final SetupListener listener;
  private final RetainedFiles files;

  /**
   * What the released server is now.
   *
   * @param detached whether it is a standby without a source
   */
  public record Result(String node, boolean standby, boolean detached) {
    public String role() {
      return standby ? "standby" : "primary";
    }

    public String text() {
      if (detached) {
        return """
        %s is a plain standby that accepts only reads, and receives no more WAL. Nothing starts it
        after a reboot. When all servers here are released, run rale-pg site remove at the other site.
        """
            .formatted(node);
      }
      return """

      %s is a plain %s, with asynchronous replication. Nothing starts it after a reboot.
      %s
      """
          .formatted(
              node,
              role(),
              standby
                  ? "Run rale-pg release on any other standby, and then on the primary."
                  : "To hand the servers to Patroni or to systemd, see start/ADOPTION.md.");
    }
  }

  private Release(Path config, Settings settings, StoreChannel channel, SetupListener listener) {
    this.config = config;
    this.settings = settings;
    this.store = new ClusterStore(channel, settings.cluster());
    this.configuration = new ConfigurationStore(channel, settings.cluster());
    this.listener = listener;
    this.files = new RetainedFiles(settings, listener);
  }

  /**
   * Releases the local server. It can be repeated after an interruption. The process becomes the
   * owner of the data.
   */
  public static Result run(Path named, boolean confirmed, SetupListener listener) throws Failure {
    Path config = named.toAbsolutePath().normalize();
    Path retired = Disk.withSuffix(config, RETIRED);
    Settings settings =
        Settings.read(
            (Files.notExists(config) || DraftSettings.isTemplate(config)) && Files.exists(retired)
                ? retired
                : ClientSettings.read(config).serverFile());
    try (StoreChannel channel = new StoreChannel(settings.storeWithMembers(), listener::warn)) {
      return new Release(config, settings, channel, listener).run(confirmed);
    } catch (IOException e) {
      throw Failure.failed(
          OperationException.of(e).text(), "Correct that, and repeat the command.");
    } catch (OperationException e) {
      throw Failure.failed(e.text(), "Correct that, and repeat the command.");
    }
  }

  private ClusterState readCluster() throws Failure {
    try {
      return store.read();
    } catch (Failure e) {
      throw e.code() != ErrorCode.NO_LEADER
          ? e
          : Failure.of(
              e.exitCode(),
              e.code(),
              e.text(),
              e.details(),
              "Only the store can show that no other server will be promoted. If its machines"
                  + " cannot return, follow \"The majority is lost\" in repair/STORE_REPAIR.md"
                  + " first.");
    }
  }

  private Result run(boolean confirmed) throws Failure, IOException, OperationException {
    ClusterState planned = readCluster();
    check(planned);
    requireReadable();
    warnOfWhatEnds();
    if (!confirmed) {
      listener.confirm(
          "PostgreSQL on %s will be restarted without rale-pg, and %s."
              .formatted(
                  settings.node(),
                  yieldsToOtherSite(planned)
                      ? "as a standby that receives no more WAL"
                      : "the cluster will have no automatic failover any more"));
    }
    ClusterState state = store.read();
    check(state);
    boolean primary = isPrimary(state);
    boolean detached = yieldsToOtherSite(state);
    // A repetition on the primary finds the keys deleted.
    boolean follows = !primary && state.has(Key.SYSTEM);
    if (state.has(Key.SYSTEM) && !state.has(Key.PAUSE) && !detached) {
      // A released standby would not follow another primary.
      if (!store.write(
          Update.NONE.ifUnchanged(state, Key.PRIMARY, Key.LAST).put(Key.PAUSE, settings.node()))) {
        throw Failure.failed(
            "the primary has just changed, so nothing was done",
            "See rale-pg list, and try again.");
      }
      listener.changed("paused the cluster");
    }
    Optional<BackupPolicy> backups = backups();
    String user = Account.owning(settings.dataDirectory()).name();
    retireAgent();
    Optional<Owner> owner = Owner.along(settings.dataDirectory());
    if (owner.isPresent()) {
      Root.become(owner.get());
    }
    PlainServer server =
        new PlainServer(settings, config, Disk.withSuffix(config, RETIRED), files, listener);
    if (!server.run(primary, follows, detached)) {
      throw refusal(
          "PostgreSQL has its socket, log or statistics in a directory that disappears with RALE",
          "Stop PostgreSQL, and repeat the command, which moves them and starts it.");
    }
    if (primary && backups.isPresent()) {
      listener.warn(
          "to go on with the backups, have root run this regularly: "
              + PgBackRestCommand.inPlaceOfAgent(user, backups.get(), server.lastingSettings()));
    }
    files.adaptPooler(PGBOUNCER);
    TlsFiles tls = settings.serverTls();
    if (tls != null && files.credentials().contains(tls.certificate())) {
      listener.warn(
          "PostgreSQL's certificates are no longer renewed: replace them before they expire");
    }
    boolean standby = server.awaitService(detached);
    if (follows && !standby) {
      throw refusal(
          "it accepts writes, but is not the cluster's primary",
          "Stop it at once, and create standby.signal in its data directory.");
    }
    server.removeAgentFiles();
    if (primary || (detached && others(store.read()).isEmpty())) {
      store.deleteAll();
    } else {
      store.write(Update.NONE.delete(ClusterState.SERVER + settings.node()));
    }
    return new Result(settings.node(), standby, detached);
  }

  /** Comes before the question, because the applications may have to be redirected first. */
  private void warnOfWhatEnds() {
    if (settings.httpPort().number() != 0) {
      listener.warn(
          "the agent's health checks end, so HAProxy or a load balancer that uses them will send no"
              + " client to "
              + settings.node()
              + ": give it the primary's address without them, as \"Leaving rale-pg\" in"
              + " start/ADOPTION.md shows");
    }
    if (backups().isPresent()) {
      listener.warn(
          "the daily backups and their expiry end with the primary's agent, but WAL is still"
              + " archived, so the repository keeps growing: schedule the command that the"
              + " primary's release prints at its end");
    }
    if (!settings.onPromote().isEmpty() || !settings.onDemote().isEmpty()) {
      listener.warn(
          "on_promote and on_demote no longer run: if they move an address, assign it to the"
              + " primary yourself");
    }
  }

  private Optional<BackupPolicy> backups() {
    try {
      return Optional.ofNullable(configuration.instructions().policy());
    } catch (Failure e) {
      // An agent that may not read the schedule takes no backups.
      return Optional.empty();
    }
  }

  /** The agent's unit may have a group that PostgreSQL's user lacks. */
  private void requireReadable() throws Failure {
    Account owner = Account.owning(settings.dataDirectory());
    for (Path file : files.credentials()) {
      if (!owner.test("-r", file)) {
        throw refusal(
            "the user %s can't read %s, of which PostgreSQL needs a copy"
                .formatted(owner.name(), file),
            "Let that user read it, and repeat the command.");
      }
    }
  }

  private boolean isPrimary(ClusterState state) {
    return state.lastHolder().equals(settings.node()) && !yieldsToOtherSite(state);
  }

  /** Returns whether even this site's last primary would be a second one if it wrote (P-17). */
  static boolean yieldsToOtherSite(ClusterState state) {
    return state.site().hasNoLeader() || SiteRefusal.staysOut(state);
  }

  private Set<String> others(ClusterState state) {
    Set<String> others = new TreeSet<>(state.missing());
    state.members().forEach(member -> others.add(member.name()));
    others.remove(settings.node());
    return others;
  }

  private void check(ClusterState state) throws Failure {
    AgentReport self = state.member(settings.node());
    Set<String> others = others(state);
    SiteRefusal.requireNoDrill(state);
    if (yieldsToOtherSite(state) && !state.isRestored()) {
      if (state.has(Key.PRIMARY) || state.site().isChoosing()) {
        throw refusal("the site is changing its role", "Wait until rale-pg list shows the result.");
      } else if (self != null
          && self.state() != AgentReport.State.REPLICA
          && self.state() != AgentReport.State.DEAD) {
        throw refusal("this server is neither a standby nor stopped", "See rale-pg list.");
      }
    } else if (state.site().isPaired() && !state.isRestored()) {
      throw refusal(
          "the cluster has a second site, whose login and slots would stay for ever",
          "Run rale-pg site remove first.");
    } else if (settings.policy().mode() == Policy.Mode.STRICT) {
      throw refusal(
          "in mode strict, commits would wait for the released standbys",
          "First "
              + SharedSettings.howToSet(SharedSettings.areObeyed(state), SharedSettings.MODE, "on")
              + ".");
    } else if (isPrimary(state) && !others.isEmpty()) {
      throw refusal(
          "the primary must come last",
          "Run rale-pg release on "
              + String.join(", ", others)
              + " first, or rale-pg forget for a server that is gone.");
    } else if (state.isRestored()
        || (self != null && !(isPrimary(state) ? self.acceptsWrites() : self.follows()))) {
      throw refusal(
          "this server is neither the running primary nor streaming", "See rale-pg list.");
    }
  }

  private Failure refusal(String reason, String hint) {
    return Failure.failed(settings.node() + " was not released: " + reason, hint);
  }

  private void retireAgent() throws Failure {
    Path data = settings.dataDirectory();
    if (Service.stop(config, data, Account.owning(data))) {
      listener.changed("stopped the agent and PostgreSQL");
    }
    if (settings.file().equals(config)) {
      Account.owning(Disk.parent(config)).rename(config, Disk.withSuffix(config, RETIRED));
      listener.changed("renamed " + config + " to " + Disk.name(config) + RETIRED);
    }
  }
}
