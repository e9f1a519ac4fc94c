package org.rale.pg.server.operations;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.rale.bytes.MalformedException;
import org.rale.pg.others.ServerConfiguration;
import org.rale.pg.server.host.Disk;
import org.rale.pg.server.host.Host;
import org.rale.pg.server.host.OperationException;
import org.rale.pg.server.host.Runner;
import org.rale.pg.server.jobs.Staging;
import org.rale.pg.server.jobs.Tools;
import org.rale.pg.server.session.Row;
import org.rale.pg.server.session.SqlSession;
import org.rale.postgres.BackupPolicy;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Cutover;
import org.rale.postgres.Order;
import org.rale.postgres.TypedOrder;

/** One run of an {@link Order}. Any thread may ask for its reply, or cancel it. */
public final class OrderRun implements Runnable {
  final Order order;
  final ClusterState cluster;
  final Host host;
  final Tools tools;
  final Staging staging;

  private final long revision;
  private final Map<String, String> facts = new TreeMap<>();
  private final List<String> warnings = new ArrayList<>();
  private volatile Order.Reply reply;
  private volatile String cancellation = "";

  /**
   * @param revision that of the order's key
   */
  public OrderRun(Host host, Order order, long revision, ClusterState cluster) {
    this.host = host;
    this.order = order;
    this.revision = revision;
    this.cluster = cluster;
    tools = new Tools(host, new Runner(host));
    staging = new Staging(host);
    reply = new Order.Reply(revision, Order.Reply.State.RUNNING, "", Map.of(), List.of());
  }

  public Order.Reply reply() {
    return reply;
  }

  public void cancel(String reason) {
    cancellation = reason;
    tools.runner().cancel();
  }

  @Override
  public void run() {
    String failure;
    try {
      dispatch();
      reply = new Order.Reply(revision, Order.Reply.State.DONE, "", facts, warnings);
      return;
    } catch (OperationException e) {
      failure = e.text();
    } catch (IOException e) {
      failure = OperationException.of(e).text();
    } catch (SQLException e) {
      failure = "could not query PostgreSQL (" + SqlSession.describe(e) + "): see rale-pg status";
    }
    reply =
        new Order.Reply(
            revision,
            Order.Reply.State.FAILED,
            cancellation.isEmpty() ? failure : cancellation,
            Map.of(),
            warnings);
  }

  private void dispatch() throws IOException, OperationException, SQLException {
    if (Cutover.underWay(cluster) != null || staging.awaitingClone(cluster) != null) {
      throw new OperationException(
          "the last restore or upgrade has not ended here: see rale-pg status");
    }
    TypedOrder typed = decode();
    if (typed instanceof TypedOrder.CheckRepository check) {
      checkRepository(check.policy());
    } else if (typed instanceof TypedOrder.CreateStanza create) {
      createStanza(create.policy());
    } else if (typed instanceof TypedOrder.CheckStanza check) {
      checkStanza(check.policy());
    } else if (typed instanceof TypedOrder.TakeBackup backup) {
      takeBackup(backup.policy(), backup.full());
    } else if (typed instanceof TypedOrder.VerifyBackup verify) {
      Restore.of(this, verify).verify(verify.dryRun());
    } else if (typed instanceof TypedOrder.CheckRestore check) {
      Restore.of(this, check).check(isLocal(check.leader()));
    } else if (typed instanceof TypedOrder.PrepareRestore prepare) {
      Restore.of(this, prepare.checked()).prepare(prepare);
    } else if (typed instanceof TypedOrder.CheckUpgrade check) {
      new Upgrade(this, check).rehearse();
    } else if (typed instanceof TypedOrder.PrepareUpgrade prepare) {
      new Upgrade(this, prepare.checked()).prepare();
    } else {
      Upgrade.finish(this, ((TypedOrder.FinishUpgrade) typed).policy());
    }
  }

  private TypedOrder decode() throws OperationException {
    if (order.task() == Order.Task.UNKNOWN) {
      throw new OperationException("the agent does not know this task: upgrade RALE here");
    }
    try {
      return TypedOrder.decode(order);
    } catch (MalformedException e) {
      throw new OperationException(
          "the agent does not understand the order: upgrade RALE here (" + e.getMessage() + ")");
    }
  }

  void progress(String activity) {
    reply = new Order.Reply(revision, Order.Reply.State.RUNNING, activity, Map.of(), List.of());
  }

  void found(String name, Object value) {
    facts.put(name, value.toString());
  }

  void warn(String warning) {
    warnings.add(warning);
  }

  boolean isLocal(String server) {
    return server.equals(host.settings().node());
  }

  /** Runs a query on the local server. */
  List<Row> query(String database, String sql) throws SQLException {
    try (SqlSession session = SqlSession.openRegular(host, database)) {
      tools.runner().onCancel(session::abort);
      session.setTimeout(0);
      return session.query("set lock_timeout = '10s'; " + sql);
    }
  }

  private void checkRepository(BackupPolicy policy) throws IOException, OperationException {
    Path path = Path.of(policy.path());
    if (policy.location() == BackupPolicy.Location.DIRECTORY) {
      ArchiveRehearsal.requireWritable(path);
      if (host.data().layout().contains(path)) {
        throw new OperationException(
            path + " lies inside the data directory: choose one that all servers share");
      }
    }
    if (Disk.read(path).lines().anyMatch(line -> line.matches("\\s*repo1?-host\\s*=.*"))) {
      throw new OperationException(
          path
              + " names a repository host, which takes the backups itself: see \"Backups by hand\""
              + " in OPERATIONS.md");
    }
    Catalog catalog = Repository.of(tools, policy).catalog();
    if (!catalog.databases().isEmpty() && !catalog.belongsTo(cluster.system())) {
      throw new OperationException(
          "the stanza %s has the backups of another database: choose another with --stanza or, after a pg_upgrade by hand, run pgbackrest stanza-upgrade"
              .formatted(policy.stanza()));
    }
    ServerConfiguration files = ServerConfiguration.ofData(host.data().path());
    String command = files.unescaped("archive_command");
    if (!files.value("archive_library").isEmpty()) {
      throw new OperationException(
          "archive_library is set, so another tool archives the WAL: remove that setting first");
    }
    found(
        "replaces",
        !command.isEmpty()
            && !command.equals(policy.archiveCommand())
            && !command.matches("(/usr)?(/bin/)?true"));
    found("timeout", !files.value("archive_timeout").isEmpty());
  }

  private void createStanza(BackupPolicy policy) throws IOException, OperationException {
    Repository repository = Repository.of(tools, policy);
    if (repository.catalog().databases().isEmpty()) {
      repository.administer("stanza-create");
    }
  }

  private void checkStanza(BackupPolicy policy) throws IOException, OperationException {
    if (!Repository.of(tools, policy).catalog().belongsTo(cluster.system())) {
      throw new OperationException(
          "the primary's stanza is not visible through %s: all servers need the same repository, such as an NFS mount"
              .formatted(policy.path()));
    }
  }

  void takeBackup(BackupPolicy policy, boolean full) throws IOException, OperationException {
    Repository repository = Repository.of(tools, policy);
    BackupTimer.ownCatalog(repository, cluster);
    Catalog.Backup backup = repository.backUp(full, policy.keep(), this::progress);
    found("backup", backup.label());
    found("ended", backup.ended().getEpochSecond());
  }
}
