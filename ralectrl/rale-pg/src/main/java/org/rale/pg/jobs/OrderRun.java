package org.rale.pg.jobs;

import java.io.IOException;
import java.sql.SQLException;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.TypedOrder;
import org.rale.agentkeys.TypedReply;
import org.rale.bytes.MalformedException;
import org.rale.pg.backup.BackupOrders;
import org.rale.pg.backup.OrderContext;
import org.rale.pg.backup.Restore;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.server.session.BadPages;
import org.rale.pg.server.session.SqlSession;
import org.rale.pg.upgrade.Upgrade;

/** One run of an {@link Order}. Any thread may ask for its reply, or cancel it. */
public final class OrderRun implements Runnable {
  private final Order order;
  private final OrderContext context;
  private volatile String cancellation = "";

  /**
   * @param revision that of the order's key
   */
  public OrderRun(Host host, Order order, long revision, ClusterState cluster) {
    this.order = order;
    context = new OrderContext(host, order, revision, cluster);
  }

  public Order.Reply reply() {
    return context.reply();
  }

  /** Returns false for the preparation of a restore in place, which writes almost nothing. */
  public boolean needsRoom() {
    try {
      return !(decode(order) instanceof TypedOrder.PrepareRestore restore
          && restore.checked().inPlace().isPresent());
    } catch (OperationException e) {
      return true;
    }
  }

  public void cancel(String reason) {
    cancellation = reason;
    context.tools().runner().cancel();
  }

  @Override
  public void run() {
    String failure;
    try {
      context.succeed(dispatch());
      return;
    } catch (OperationException e) {
      failure = e.text();
    } catch (IOException e) {
      failure = OperationException.of(e).text();
    } catch (SQLException e) {
      failure = "could not query PostgreSQL (" + SqlSession.describe(e) + "): see rale-pg list";
    }
    context.fail(cancellation.isEmpty() ? failure : cancellation);
  }

  private TypedReply dispatch() throws IOException, OperationException, SQLException {
    ClusterState cluster = context.cluster();
    // A standby that is overwritten, and has lost its source, can only be restored.
    boolean stranded = !cluster.hasPrimary() && context.host().data().isOverwritten();
    if (Cutover.underWay(cluster) != null
        || (context.staging().awaitingClone(cluster) != null && !stranded)) {
      throw new OperationException(
          "the last restore or upgrade has not ended here", "see rale-pg list");
    }
    TypedOrder typed = decode(order);
    if (!cluster.site().keepsBackups() && changesRepository(typed)) {
      throw new OperationException(
          "this site follows the other one or holds a drill, so its repository stays as it is",
          "see rale-pg list");
    }
    BackupOrders backups = new BackupOrders(context);
    return switch (typed) {
      case TypedOrder.CheckRepository(BackupPolicy policy) -> backups.checkRepository(policy);
      case TypedOrder.CreateStanza(BackupPolicy policy) -> {
        backups.createStanza(policy);
        yield new TypedReply.Nothing();
      }
      case TypedOrder.CheckStanza(BackupPolicy policy) -> backups.checkStanza(policy);
      case TypedOrder.TakeBackup(BackupPolicy policy, boolean full) ->
          backups.takeBackup(policy, full);
      case TypedOrder.PlanExpiry plan -> backups.planExpiry(plan);
      case TypedOrder.ExpireBackups(BackupPolicy policy) -> {
        backups.expire(policy);
        yield new TypedReply.Nothing();
      }
      case TypedOrder.ArchiveWal(BackupPolicy policy) -> {
        backups.archiveWal(policy);
        yield new TypedReply.Nothing();
      }
      case TypedOrder.VerifyBackup verify -> Restore.verify(context, verify);
      case TypedOrder.CheckRestore check -> {
        warnOfBadPages("a backup of it may have them too, and the standbys' copies are replaced");
        yield Restore.check(context, check);
      }
      case TypedOrder.PrepareRestore prepare -> Restore.prepare(context, prepare);
      case TypedOrder.CheckUpgrade check -> {
        warnOfBadPages("the upgraded database keeps them, and no standby can clone it");
        yield new Upgrade(context, check).rehearse();
      }
      case TypedOrder.PrepareUpgrade prepare -> {
        new Upgrade(context, prepare.checked()).prepare();
        yield new TypedReply.Nothing();
      }
      case TypedOrder.FinishUpgrade finish -> Upgrade.finish(context, finish.policy());
    };
  }

  private static boolean changesRepository(TypedOrder order) {
    return switch (order) {
      case TypedOrder.CreateStanza _,
          TypedOrder.TakeBackup _,
          TypedOrder.ExpireBackups _,
          TypedOrder.ArchiveWal _ ->
          true;
      case TypedOrder.CheckRepository _,
          TypedOrder.CheckStanza _,
          TypedOrder.PlanExpiry _,
          TypedOrder.VerifyBackup _ ->
          false;
      // These may archive or back up on the way, but their commands begin only at a writing site.
      case TypedOrder.CheckRestore _,
          TypedOrder.PrepareRestore _,
          TypedOrder.CheckUpgrade _,
          TypedOrder.PrepareUpgrade _,
          TypedOrder.FinishUpgrade _ ->
          false;
    };
  }

  /** After a cutover the standbys are cloned, although they may have the only sound copy. */
  private void warnOfBadPages(String consequence) {
    if (!context.isLocal(context.cluster().holder())) {
      return;
    }
    try (SqlSession session = SqlSession.openRegular(context.host(), SqlSession.DATABASE)) {
      BadPages.parse(session.row("select " + BadPages.EXPRESSION).text())
          .ifPresent(found ->
              context.warn(
                  found.describe("the primary")
                      + ": unless they have been repaired since, "
                      + consequence));
    } catch (SQLException e) {
      // A primary that does not answer is a reason for a restore, and an upgrade fails by itself.
    }
  }

  private static TypedOrder decode(Order order) throws OperationException {
    if (order.task() == Order.Task.UNKNOWN) {
      throw new OperationException("the agent does not know this task", "upgrade RALE here");
    }
    try {
      return TypedOrder.decode(order);
    } catch (MalformedException e) {
      throw new OperationException(
          "the agent does not understand the order (" + e.getMessage() + ")", "upgrade RALE here");
    }
  }
}
