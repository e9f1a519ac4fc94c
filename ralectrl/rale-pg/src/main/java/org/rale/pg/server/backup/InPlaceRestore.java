package org.rale.pg.server.backup;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import org.rale.bytes.MalformedException;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.server.data.ConfigurationFiles;
import org.rale.postgres.BackupPolicy;
import org.rale.postgres.Order;
import org.rale.postgres.TypedOrder;

/**
 * A restore that overwrites the last primary's data (P-15). Its preparation only records the order,
 * and the recovery takes place during the cutover.
 */
public final class InPlaceRestore {
  private static final String ORDER = "order";

  /** The backups of the plan. A later one would have whatever damage the restore is to undo. */
  private static final String BACKUPS = "backups";

  private final OrderContext run;
  private final Host host;
  private final TypedOrder.PrepareRestore order;
  private final TypedOrder.InPlace terms;

  /** Reads what was prepared. */
  public InPlaceRestore(OrderContext run) throws OperationException {
    this.run = run;
    host = run.host();
    order = read(run.staging().file(ORDER));
    terms = order.checked().inPlace().orElseThrow();
  }

  private static TypedOrder.PrepareRestore read(Path file) throws OperationException {
    String unreadable = "could not read " + file + ": check the disk";
    Order stored = Order.parse(Disk.read(file));
    try {
      if (stored != null
          && TypedOrder.decode(stored) instanceof TypedOrder.PrepareRestore order
          && order.checked().inPlace().isPresent()) {
        return order;
      }
    } catch (MalformedException e) {
      throw new OperationException(unreadable + " (" + e.getMessage() + ")");
    }
    throw new OperationException(unreadable);
  }

  /**
   * Returns whether the present database will be restorable from its repository once it has
   * stopped.
   */
  static boolean isArchived(OrderContext run, TypedOrder.InPlace terms) throws IOException {
    if (terms.archive().isEmpty() || !run.cluster().hasPrimary()) {
      return false;
    }
    try {
      new BackupOrders(run).archiveWal(terms.archive().get());
      // A server that is alone gets a new backup, which no earlier gap affects.
      return terms.alone() || archivedUpTo(run, terms.archive().get()) > 0;
    } catch (OperationException | SQLException e) {
      run.warn("the present database could not be restored from the repository: " + e.getMessage());
      return false;
    }
  }

  /** Returns the LSN that a restore of the present database would reach. */
  private static long archivedUpTo(OrderContext run, BackupPolicy policy)
      throws IOException, OperationException {
    try (Restore restore = toLatest(run, policy)) {
      RestorePlan plan = RestorePlan.choose(latest(run), restore.branches());
      List<String> present =
          Disk.list(run.host().data().file("pg_tblspc")).stream().map(Disk::name).toList();
      if (!restore.tablespaces(plan.backups().get(0)).keySet().containsAll(present)) {
        throw new OperationException(
            "a tablespace is newer than the last backup: run rale-pg backup take");
      }
      return plan.lineage().end();
    }
  }

  private static Restore toLatest(OrderContext run, BackupPolicy policy)
      throws IOException, OperationException {
    return new Restore(run, run.host(), policy, latest(run));
  }

  private static RestorePlan.Target latest(OrderContext run) {
    return new RestorePlan.Target(Instant.MAX, "", run.cluster().position().timeline());
  }

  static void prepare(OrderContext run, TypedOrder.PrepareRestore order, RestorePlan plan)
      throws IOException, OperationException {
    TypedOrder.InPlace terms = order.checked().inPlace().orElseThrow();
    if (terms.alone() && terms.archive().isPresent()) {
      try {
        // Whatever damage makes the restore fail must not also block the way back.
        Repository.of(run.tools(), terms.archive().get())
            .takeWayBack(/* full= */ true, run::progress, run::warn);
      } catch (OperationException e) {
        String failure = "could not back up the present database (" + e.text() + ")";
        if (!order.checked().force()) {
          throw new OperationException(
              failure + ": correct that, or rely on the earlier backups with --force");
        }
        run.warn(failure);
      }
    }
    Disk.createPrivate(run.staging().database());
    Disk.replace(
        run.staging().file(BACKUPS),
        plan.backups().stream().map(Catalog.Backup::label).collect(Collectors.joining("\n")));
    Disk.replace(run.staging().file(ORDER), order.toOrder(run.id(), List.of()).encode());
  }

  /** Recovers to the target, unless a promise of the plan no longer holds. */
  public void recover(boolean ownSettings) throws IOException, OperationException {
    if (terms.archive().isPresent()) {
      // A clean shutdown begins a new segment for its checkpoint.
      ControlFile control = host.data().control();
      if (control.state() != ControlFile.State.SHUT_DOWN
          || control.timeline() != run.cluster().position().timeline()
          || archivedUpTo(run, terms.archive().get()) + control.segmentSize()
              <= control.checkpoint()) {
        throw new OperationException(
            "the repository may lack the last commits, so nothing was overwritten");
      }
    }
    // If this fails, the server may be cloned.
    new ConfigurationFiles(host).save(run.cluster().system());
    TypedOrder.CheckRestore checked = order.checked();
    List<String> labels = List.of(Disk.read(run.staging().file(BACKUPS)).split("\n"));
    var target =
        new RestorePlan.Target(
            checked.time().orElse(Instant.MAX), labels.get(0), checked.timeline());
    try (Restore restore = new Restore(run, host, checked.policy(), target)) {
      Branches branches = restore.branches();
      recover(
          restore,
          branches,
          restore.choose(branches).withBackups(labels),
          ownSettings,
          checked.force());
    }
  }

  private void recover(
      Restore restore, Branches branches, RestorePlan plan, boolean ownSettings, boolean force)
      throws IOException, OperationException {
    restore.recoverAny(
        branches,
        plan,
        new Restore.Copy(Restore.Place.IN_PLACE, order.reserved(), ownSettings, force));
    run.succeed();
    Order.Reply result = run.reply();
    result.warnings().forEach(host.log()::warn);
    String commit = result.text("last-commit");
    host.log()
        .info(
            "recovered the backup %s up to %s"
                .formatted(
                    result.text("backup"),
                    commit.isEmpty() ? result.text("lsn") : "the commit at " + commit));
  }

  /**
   * Recovers the database that was overwritten, and returns false if that is left to a standby or
   * to the administrator. It takes the reserved timeline, of which nothing has left this server.
   */
  public boolean recoverFormer() throws IOException, OperationException {
    if (!terms.alone() || terms.archive().isEmpty() || !run.isLocal(run.cluster().lastHolder())) {
      return false;
    }
    try (Restore restore = toLatest(run, terms.archive().get())) {
      Branches branches = restore.branches();
      recover(
          restore, branches, restore.choose(branches), /* ownSettings= */ true, /* force= */ true);
      return true;
    } catch (OperationException e) {
      if (run.tools().runner().cancelled()) {
        throw e;
      }
      // While the agent kept trying, it could take no order to restore anything else.
      host.log().error("could not recover the former database: " + e.text());
      return false;
    }
  }
}
