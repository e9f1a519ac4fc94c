package org.rale.pg.cli;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.BackupHold;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.TypedOrder;
import org.rale.client.output.Failure;
import org.rale.owner.Root;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.Orders;
import org.rale.pg.config.ClientSettings;
import org.rale.pg.config.Setting;
import org.rale.pg.config.Settings;
import org.rale.pg.config.SettingsFile;
import org.rale.text.Shell;

/**
 * What this machine knows of the cluster whose backup a {@link CopyDialog} opens. A spare machine
 * knows nothing.
 */
final class CopySource implements AutoCloseable {
  final boolean wasRoot = Root.isCurrentUser();
  private final Dialog dialog;
  private final boolean namesRepository;
  private @Nullable ClientSettings settings;
  private @Nullable Settings server;
  private String superuser = "postgres";
  private @Nullable ClusterAdmin admin;
  private ClusterState state = ClusterState.EMPTY;
  private @Nullable BackupPolicy stored;

  CopySource(Dialog dialog) throws Failure {
    this.dialog = dialog;
    namesRepository = dialog.namesRepository();
    Path file = dialog.arguments.config();
    try {
      if (!file.toString().equals(Settings.DEFAULT_FILE) || Files.exists(file)) {
        superuser =
            SettingsFile.read(file).values().getOrDefault(Setting.SUPERUSER.name(), superuser);
        settings = ClientSettings.read(file);
        server = settings.node().isEmpty() ? null : settings.ofServer();
      }
    } catch (Failure e) {
      if (!namesRepository) {
        throw e;
      }
      dialog.warn("going on without the cluster: " + e.text());
    }
  }

  String cluster() {
    return settings == null ? "main" : settings.cluster();
  }

  String superuser() {
    return superuser;
  }

  Optional<Settings> server() {
    return Optional.ofNullable(server);
  }

  ClusterState state() {
    return state;
  }

  /** Reads the store if this machine belongs to a cluster, and returns the repository to use. */
  BackupPolicy connect() throws Failure {
    if (settings != null && (server != null || !namesRepository)) {
      CommandContext context = new CommandContext(dialog.arguments, dialog.terminal, settings);
      admin =
          new ClusterAdmin(
              dialog.arguments.has(CommonOptions.RALED_CONFIG)
                  ? administrator(context)
                  : settings.withLocalSocket(System.getenv()),
              context);
      try {
        state = admin.state();
        stored = admin.configuration().instructions().policy();
      } catch (Failure e) {
        if (!namesRepository) {
          throw Failure.failed(
              e.text(), "To do without raled, name the --repository or the --pgbackrest-config.");
        }
        dialog.warn("going on without the cluster: " + e.text());
      }
    }
    new StoredPolicy(stored, BackupHold.of(state)).requireCurrentStanza(dialog);
    return dialog.parseBackupOptions(stored, cluster());
  }

  private static ClientSettings administrator(CommandContext context) throws Failure {
    try (ClusterAdmin agents = new ClusterAdmin(context.settings(), context)) {
      return Administrator.settings(
          context.arguments(), context.settings(), agents, /* changes= */ true);
    }
  }

  Optional<Instant> target() throws Failure {
    return RestoreTarget.of(
        dialog,
        admin == null || !state.hasPrimary() ? Map.of() : admin.serverSettings(state),
        state,
        server());
  }

  boolean guessesStanza() throws Failure {
    return dialog.source(stored, cluster()) == TypedOrder.Source.GUESSED;
  }

  boolean archivesTo(BackupPolicy policy) {
    return state.hasPrimary() && stored != null && stored.options().equals(policy.options());
  }

  /** A table that was dropped a moment ago should not have to wait for archive_timeout. */
  void archiveLatestWal(BackupPolicy policy) throws InterruptedException {
    try (Orders orders = new Orders(Objects.requireNonNull(admin), dialog::warn)) {
      orders.run(new TypedOrder.ArchiveWal(policy), state.holder());
    } catch (Failure e) {
      dialog.warn(
          "could not have the latest WAL archived, which may take until archive_timeout: "
              + e.text());
    }
  }

  /**
   * Returns the options by which psql reaches the primary. Only its own machine needs no password.
   */
  String primaryOptions() {
    if (server != null && server.node().equals(state.holder())) {
      return "-h %s -p %d -U %s"
          .formatted(
              Shell.word(server.socketDirectory().toString()),
              server.address().port(),
              Shell.word(superuser));
    }
    AgentReport leader = state.leader();
    Address address = leader == null ? null : leader.address();
    return address == null
        ? "-h PRIMARY -U OWNER"
        : "-h %s -p %d -U OWNER".formatted(Shell.word(address.host()), address.port());
  }

  @Override
  public void close() {
    if (admin != null) {
      admin.close();
    }
  }
}
