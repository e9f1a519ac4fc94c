package org.rale.pg.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.rale.agentkeys.Age;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.TypedOrder;
import org.rale.agentkeys.TypedReply.Recovery;
import org.rale.bytes.MalformedException;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.DataLayout;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.server.configuration.ConfigurationCheck;
import org.rale.pg.server.data.ConfigurationFiles;
import org.rale.pg.server.session.Passfile;

/**
 * A restore that overwrites the last primary's data (P-15). Its preparation only records the order,
 * and the recovery takes place during the cutover.
 */
public final class InPlaceRestore {
  private static final String ORDER = "order";

  /** The backups of the plan. A later one would have whatever damage the restore is to undo. */
  private static final String BACKUPS = "backups";

  /** The LSN that the way back must reach to have every commit. Release 0.6 did not record it. */
  private static final String PROMISED = "promised";

  /** Names the place for a way back that has not reached that LSN. */
  private static final String KEPT = "kept";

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
    String unreadable = "could not read " + file;
    Order stored = Order.parse(Disk.read(file));
    try {
      if (stored != null
          && TypedOrder.decode(stored) instanceof TypedOrder.PrepareRestore order
          && order.checked().inPlace().isPresent()) {
        return order;
      }
    } catch (MalformedException e) {
      throw new OperationException(unreadable, "check the disk (" + e.getMessage() + ")");
    }
    throw new OperationException(unreadable, "check the disk");
  }

  /**
   * Returns whether the present database will be restorable from its repository once it has
   * stopped.
   */
  private static boolean isArchived(OrderContext run, TypedOrder.InPlace terms) throws IOException {
    if (terms.archive().isEmpty() || !run.cluster().hasPrimary()) {
      return false;
    }
    try {
      new BackupOrders(run).archiveWal(terms.archive().get());
      // A server that is alone gets a new backup, which no earlier gap affects.
      return terms.alone() || wayBack(run, terms.archive().get()).lineage().end() > 0;
    } catch (OperationException | SQLException e) {
      run.warn("the present database could not be restored from the repository: " + e.getMessage());
      return false;
    }
  }

  /** Warns of the risks on this server, and returns whether its database {@link #isArchived}. */
  static boolean check(OrderContext run, TypedOrder.InPlace terms) throws IOException {
    boolean archived = isArchived(run, terms);
    if (!Passfile.password(run.host().settings()).isEmpty()) {
      run.warn(
          "if the agent needs its password, and that was changed after the target, the restore"
              + " fails after it has overwritten the data");
    }
    return archived;
  }

  /** Plans a restore of the present database. */
  private static RestorePlan wayBack(OrderContext run, BackupPolicy policy)
      throws IOException, OperationException {
    try (Restore restore = toLatest(run, policy)) {
      RestorePlan plan = RestorePlan.choose(latest(run), restore.branches());
      List<String> present =
          Disk.list(run.host().data().file("pg_tblspc")).stream().map(Disk::name).toList();
      if (!restore.tablespaces(plan.backups().getFirst()).keySet().containsAll(present)) {
        throw new OperationException(
            "a tablespace is newer than the last backup", "run rale-pg backup take");
      }
      requireBackupSinceLastTablespace(run.host(), plan.backups().getFirst());
      return plan;
    }
  }

  /** A tablespace that is gone may also have been created since the backup. */
  private static void requireBackupSinceLastTablespace(Host host, Catalog.Backup backup)
      throws OperationException {
    Optional<Instant> changed = host.data().layout().tablespacesChanged();
    if (changed.isEmpty()) {
      return;
    }
    Instant now = Instant.now();
    if (Age.of(changed.get(), now).isInFuture()) {
      throw new OperationException(
          "%s is dated in the future".formatted(host.data().file("pg_tblspc")),
          "touch it, and run rale-pg backup take");
    }
    // pgBackRest rounds its times down.
    if (backup.isMisdated(now) || backup.began().plusSeconds(1).isBefore(changed.get())) {
      throw new OperationException(
          "the tablespaces may have changed since the last backup", "run rale-pg backup take");
    }
  }

  private static Restore toLatest(OrderContext run, BackupPolicy policy)
      throws IOException, OperationException {
    return new Restore(run, run.host(), policy, latest(run));
  }

  private static RestorePlan.Target latest(OrderContext run) {
    return new RestorePlan.Target(Instant.MAX, "", run.cluster().position().timeline());
  }

  static void prepare(
      OrderContext run, TypedOrder.PrepareRestore order, RestorePlan plan, boolean ownSettings)
      throws IOException, OperationException {
    TypedOrder.InPlace terms = order.checked().inPlace().orElseThrow();
    if (ownSettings || (terms.alone() && terms.archive().isPresent())) {
      trySettings(run, order.checked().force());
    }
    if (terms.alone() && terms.archive().isPresent()) {
      try {
        // Whatever damage makes the restore fail must not also block the way back.
        Repository.of(run.tools(), terms.archive().get())
            .takeWayBack(/* full= */ true, run::progress, run::warn);
      } catch (OperationException e) {
        String failure = "could not back up the present database (" + e.text() + ")";
        if (!order.checked().force()) {
          throw new OperationException(
              failure, "correct that, or rely on the earlier backups with --force");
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

  /** A fault in the settings would fail the restore, and then its way back. */
  private static void trySettings(OrderContext run, boolean force)
      throws IOException, OperationException {
    if (run.staging().isShortOfRoom()) {
      run.warn("the disk is too full to test the configuration before the data are overwritten");
      return;
    }
    run.progress("testing the configuration");
    Optional<String> fault = Optional.empty();
    try {
      fault =
          ConfigurationCheck.beforeRestore(
              run.host(), run.tools().runner(), run.staging().file("trial"), force);
    } catch (OperationException e) {
      run.warn("could not test the configuration: " + e.text());
    }
    if (fault.isPresent()) {
      throw new OperationException(
          "the restored database would not start with this server's configuration (%s), so nothing was overwritten"
              .formatted(fault.get()),
          "correct that, and try again");
    }
  }

  /** Recovers to the target, unless a promise of the plan no longer holds. */
  public void recover(boolean ownSettings) throws IOException, OperationException {
    if (terms.archive().isPresent()) {
      // A clean shutdown begins a new segment for its checkpoint.
      ControlFile control = host.data().control();
      RestorePlan back = wayBack(run, terms.archive().get());
      if (control.state() != ControlFile.State.SHUT_DOWN
          || control.timeline() != run.cluster().position().timeline()
          || back.lineage().end() + control.segmentSize() <= control.checkpoint()) {
        throw new OperationException(
            "the repository may lack the last commits, so nothing was overwritten");
      }
      Disk.replace(run.staging().file(PROMISED), Long.toString(back.required()));
    }
    // If this fails, the server may be cloned.
    new ConfigurationFiles(host).save(run.cluster().system());
    TypedOrder.CheckRestore checked = order.checked();
    List<String> labels = List.of(Disk.read(run.staging().file(BACKUPS)).split("\n"));
    var target =
        new RestorePlan.Target(
            checked.time().orElse(Instant.MAX), labels.getFirst(), checked.timeline());
    try (Restore restore = new Restore(run, host, checked.policy(), target, checked.source())) {
      Branches branches = restore.branches();
      BackupRecovery recovery =
          restore.recovery(
              branches,
              restore.choose(branches).withBackups(labels),
              copy(ownSettings, checked.force()));
      Recovery result = recovery.run();
      recovery.tryStart();
      log(result);
    }
  }

  private BackupRecovery.Copy copy(boolean ownSettings, boolean force) {
    return new BackupRecovery.Copy(
        BackupRecovery.Place.IN_PLACE, order.reserved(), ownSettings, force);
  }

  private void log(Recovery result) {
    run.conclude().forEach(host.log()::warn);
    host.log()
        .info(
            "recovered the backup %s up to %s"
                .formatted(
                    result.backup(),
                    result.lastCommit().map(time -> "the commit at " + time).orElse(result.lsn())));
  }

  /**
   * Recovers the database that was overwritten, and returns false if that is left to a standby or
   * to the administrator. It takes the reserved timeline, of which nothing has left this server.
   * There is no trial start, because a database that needs a correction is better than none.
   */
  public boolean recoverFormer() throws IOException, OperationException {
    if (!terms.alone() || terms.archive().isEmpty() || !run.isLocal(run.cluster().lastHolder())) {
      return false;
    }
    // A crash may have interrupted what follows a failure.
    if (host.data().whyNotRecovered().isEmpty() && tryFormer(terms.archive().get())) {
      return true;
    }
    keepIncomplete();
    return false;
  }

  private boolean tryFormer(BackupPolicy archive) throws IOException, OperationException {
    Disk.unmark(run.staging().file(KEPT));
    // Without this room, a recovery that has filled the disk could not be given up.
    Path ballast = run.staging().file("ballast");
    Disk.replace(ballast, new byte[256 << 10]);
    BackupRecovery recovery = null;
    try (Restore restore = toLatest(run, archive)) {
      Branches branches = restore.branches();
      RestorePlan plan = RestorePlan.asFarAsPossible(latest(run), branches);
      recovery = restore.recovery(branches, plan, copy(/* ownSettings= */ true, /* force= */ true));
      Recovery result = recovery.run();
      Disk.deleteEntry(ballast);
      if (!keepsPromise(plan, recovery.reached())) {
        throw new OperationException(
            "it lacks commits, because the archive's WAL after %s is missing or damaged"
                .formatted(Position.format(recovery.reached())));
      }
      log(result);
      return true;
    } catch (OperationException e) {
      if (run.tools().runner().cancelled()) {
        throw e;
      }
      Disk.deleteEntry(ballast);
      String reason = e.text();
      if (recovery != null && recovery.reached() > 0) {
        Path place = Sibling.KEPT.of(host.data().path(), Sibling.timestamp());
        Disk.replace(run.staging().file(KEPT), place.toString());
        reason = "the result accepts no writes, and is kept in %s (%s)".formatted(place, reason);
      }
      // While the agent kept trying, it could take no order to restore anything else.
      host.data().markNotRecovered(reason);
      host.log().error("could not recover the former database: " + reason);
      return false;
    }
  }

  private boolean keepsPromise(RestorePlan plan, long reached) {
    long promised = Text.number(Disk.read(run.staging().file(PROMISED)));
    if (promised == Text.UNKNOWN) {
      // The last position in the store is at most that of the shutdown, whose segment has no
      // commit.
      return plan.stop() instanceof RestorePlan.Stop.AtEnd
          && plan.lineage().end()
              >= plan.lineage().segments().floor(run.cluster().position().lsn());
    }
    return reached >= promised;
  }

  private void keepIncomplete() throws IOException {
    String place = Disk.read(run.staging().file(KEPT));
    if (!place.isEmpty()) {
      if (Files.exists(run.staging().database())) {
        host.directory(run.staging().database()).moveTo(Path.of(place));
      }
      new DataLayout(Path.of(place)).makeLinksAbsolute();
    }
  }
}
