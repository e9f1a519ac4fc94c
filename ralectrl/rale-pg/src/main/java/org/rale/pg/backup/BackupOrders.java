package org.rale.pg.backup;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.TypedOrder;
import org.rale.agentkeys.TypedReply.ExpiryPlan;
import org.rale.agentkeys.TypedReply.RepositoryCheck;
import org.rale.agentkeys.TypedReply.StanzaCheck;
import org.rale.agentkeys.TypedReply.TakenBackup;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.server.configuration.ArchiveCommand;
import org.rale.pg.server.session.SqlSession;
import org.rale.pg.server.session.Tools;

/** Carries out the orders of {@code rale-pg backup enable}, {@code take} and {@code expire}. */
public final class BackupOrders {
  private final OrderContext run;
  private final Host host;
  private final Tools tools;
  private final ClusterState cluster;

  public BackupOrders(OrderContext run) {
    this.run = run;
    host = run.host();
    tools = run.tools();
    cluster = run.cluster();
  }

  public RepositoryCheck checkRepository(BackupPolicy policy)
      throws IOException, OperationException {
    Path path = Path.of(policy.path());
    if (policy.location() == BackupPolicy.Location.DIRECTORY) {
      ArchiveCheck.requireWritable(path);
      if (host.data().layout().contains(path)) {
        throw new OperationException(
            path + " lies inside the data directory", "choose one that all servers share");
      }
    }
    if (Disk.read(path).lines().anyMatch(line -> line.matches("\\s*repo1?-host\\s*=.*"))) {
      throw new OperationException(
          path + " names a repository host, which takes the backups itself",
          "see \"Backups by hand\" in operate/BACKUP.md");
    }
    Catalog catalog;
    try {
      catalog = Repository.of(tools, policy).catalog();
    } catch (OperationException e) {
      // Without its section, a stanza is sought in pgBackRest's default directory.
      StanzaOwner.requireSection(run, policy);
      throw e;
    }
    ServerConfiguration files = ServerConfiguration.ofData(host.data().path());
    String command = files.unescaped("archive_command");
    boolean inUse = List.of(command.split(" ")).containsAll(policy.options());
    // The hint has this server's paths, so a standby leaves the refusal to its primary.
    if (!catalog.databases().isEmpty()
        && !catalog.belongsTo(cluster.system())
        && (!cluster.hasPrimary() || run.isLocal(cluster.holder()))) {
      throw new OperationException(
          "the stanza %s has the backups of another database".formatted(policy.stanza()),
          "choose another with --stanza or, after a pg_upgrade by hand, run there as root "
              + Repository.of(tools, policy).printed().upgradeStanza(host));
    }
    // A following site has created no stanza that lacks a backup.
    boolean begunElsewhere =
        cluster.site().state().follows()
            && !catalog.databases().isEmpty()
            && catalog.backups().isEmpty();
    if ((!inUse && begunElsewhere)
        || ((!inUse || SiteBackups.isUnused(cluster))
            && SiteBackups.isOfOtherSite(cluster.site(), catalog))) {
      throw SiteBackups.refusal();
    }
    if (!files.value("archive_library").isEmpty()) {
      throw new OperationException(
          "archive_library is set, so another tool archives the WAL", "remove that setting first");
    }
    boolean replacesCommand =
        !command.isEmpty()
            && !policy.sharesRepositoryWith(ArchiveCommand.shared(command))
            && !command.matches("(/usr)?(/bin/)?true");
    boolean archives = inUse && files.value("archive_mode").matches("on|always");
    Optional<RepositoryCheck.OtherOwner> otherOwner =
        !archives && (run.isLocal(cluster.holder()) || cluster.site().state().follows())
            ? StanzaOwner.findOther(run, policy)
            : Optional.empty();
    for (Repository other : Repository.of(tools, policy).all()) {
      if (!other.isFirst() && run.isLocal(cluster.holder())) {
        run.warn(
            "%s gets the WAL, but its backups are yours to schedule: %s"
                .formatted(other.name(), other.backupHint()));
      }
    }
    return new RepositoryCheck(
        replacesCommand,
        !files.value("archive_timeout").isEmpty(),
        catalog.ends().size(),
        otherOwner);
  }

  public void createStanza(BackupPolicy policy) throws IOException, OperationException {
    for (Repository repository : Repository.of(tools, policy).all()) {
      if (repository.catalog().databases().isEmpty()) {
        repository.administer("stanza-create");
      }
    }
  }

  public StanzaCheck checkStanza(BackupPolicy policy) throws IOException, OperationException {
    // A following site gets its stanza at the promotion.
    if (!cluster.site().state().follows()
        && !Repository.of(tools, policy).catalog().belongsTo(cluster.system())) {
      throw new OperationException(
          "the primary's stanza is not visible through %s".formatted(policy.path()),
          "all servers need the same repository, such as an NFS mount");
    }
    return new StanzaCheck(loadArchiveSettings());
  }

  /**
   * Has PostgreSQL read an edit of these settings that nobody has reloaded, and returns its
   * archive_mode if it answers.
   */
  private Optional<String> loadArchiveSettings() {
    Optional<String> mode = Optional.empty();
    ServerConfiguration files = ServerConfiguration.ofData(host.data().path());
    try (SqlSession session = SqlSession.openRegular(host, SqlSession.DATABASE)) {
      mode = Optional.of(setting(session, "archive_mode"));
      // While archive_mode is off, the first reads "(disabled)".
      for (String name : List.of("archive_command", "archive_library", "restore_command")) {
        if (!setting(session, name).equals(files.unescaped(name))) {
          session.change("select pg_reload_conf()");
          break;
        }
      }
    } catch (SQLException e) {
      // A server that is being cloned reads the files when it starts.
      if (host.socket().toFile().exists()
          && !SqlSession.CANNOT_CONNECT_NOW.equals(e.getSQLState())) {
        run.warn("could not check the settings for archiving: " + SqlSession.describe(e));
      }
    }
    return mode;
  }

  private static String setting(SqlSession session, String name) throws SQLException {
    return session
        .row("select coalesce(current_setting(%s, true), '')".formatted(SqlSession.literal(name)))
        .text();
  }

  public ExpiryPlan planExpiry(TypedOrder.PlanExpiry order) throws IOException, OperationException {
    return new ExpiryPlan(backupRun(order.policy()).plan(order.after()));
  }

  /** Recovery knows that it has reached a time only when it finds a later commit. */
  public void archiveWal(BackupPolicy policy) throws IOException, OperationException, SQLException {
    run.progress("archiving the latest WAL");
    run.query(SqlSession.DATABASE, "select pg_current_xact_id()");
    Repository.of(tools, policy).administer("check");
  }

  public void expire(BackupPolicy policy) throws IOException, OperationException {
    backupRun(policy).expire();
  }

  public TakenBackup takeBackup(BackupPolicy given, boolean full)
      throws IOException, OperationException {
    // A restored store may name a stanza that gets no WAL any more.
    BackupPolicy policy =
        Branches.archivesTo(given, host)
            ? given
            : Objects.requireNonNull(new KnownSchedule(host).inForce(given, cluster));
    BackupTimer.ownCatalog(Repository.of(tools, policy), cluster);
    Catalog.Backup backup =
        backupRun(policy)
            .take(
                full ? BackupRun.Occasion.REQUEST_FOR_FULL : BackupRun.Occasion.REQUEST,
                Optional.empty(),
                run::progress);
    return new TakenBackup(backup.label(), backup.ended().getEpochSecond());
  }

  private BackupRun backupRun(BackupPolicy policy) {
    return new BackupRun(host, Repository.of(tools, policy), policy, cluster, run::warn);
  }
}
