package org.rale.pg.loop;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.BackupHold;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.BackupWarnings;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.RestoredBackups;
import org.rale.agentkeys.TypedReply.TakenBackup;
import org.rale.agentkeys.Update;
import org.rale.client.output.Failure;
import org.rale.pg.backup.BackupTimer;
import org.rale.pg.backup.KnownSchedule;
import org.rale.pg.backup.SiteBackups;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.jobs.OrderRun;
import org.rale.pg.server.data.Staging;
import org.rale.pg.store.ClusterStore;
import org.rale.pg.store.ConfigurationStore;

/**
 * Has this server's {@link Order}s and scheduled backups carried out in the background, reports on
 * them, and removes what they leave behind. The thread of the {@link ConfigurationWatcher} calls
 * it.
 */
final class OrderWatcher {
  private final Host host;
  private final Staging staging;
  private final BackupTimer timer;
  private final KnownSchedule schedule;

  /** One thread does all work in the staging directory. */
  private final Executor worker;

  private CompletableFuture<?> work = CompletableFuture.completedFuture(null);
  private @Nullable OrderRun run;
  private long reportedOn;
  private volatile List<Problem> warnings = List.of();

  private volatile List<Problem> held = List.of();

  /** Whether the site has followed since the repository was last examined. */
  private boolean followed;

  OrderWatcher(Host host) {
    this(host, executor("order"));
  }

  OrderWatcher(Host host, Executor worker) {
    this.host = host;
    this.worker = worker;
    staging = new Staging(host);
    schedule = new KnownSchedule(host);
    timer = new BackupTimer(host, task -> Thread.ofPlatform().name("backup").daemon().start(task));
  }

  private static Executor executor(String name) {
    return Executors.newSingleThreadExecutor(Thread.ofPlatform().name(name).daemon().factory());
  }

  List<Problem> warnings() {
    return Stream.concat(warnings.stream(), held.stream()).toList();
  }

  /**
   * Returns whether an order or a first look at the backups is under way, so that the next step
   * should follow soon.
   */
  boolean step(ConfigurationStore orders, ClusterStore keys, long lease) throws Failure {
    if (run != null && staging.isShortOfRoom() && run.needsRoom()) {
      run.cancel(
          "the disk is nearly full: free up space, or see --in-place and --into in"
              + " repair/RESTORE.md");
    }
    ConfigurationStore.Instructions wanted = orders.instructions();
    Order order = wanted.order();
    if (run != null && run.reply().revision() != wanted.revision()) {
      run.cancel("the command has ended");
      // Only a new backup is likely to have cured something.
      if (TakenBackup.read(run.reply()).ended() > 0) {
        timer.forget();
      } else {
        timer.lookAgain();
      }
      run = null;
    }
    if (order == null && wanted.policy() == null && !staging.exists() && !schedule.exists()) {
      stop();
      return false;
    }
    // A command begins its cutover before it withdraws its order, so this read must come second.
    ClusterState cluster = keys.read();
    String node = host.settings().node();
    if (order == null || isCutOver(order, cluster)) {
      tidy(cluster);
    } else if (run == null && order.servers().contains(node)) {
      run = new OrderRun(host, order, wanted.revision(), cluster);
      worker.execute(run);
    }
    BackupPolicy policy = follow(wanted.policy(), cluster, keys);
    followed =
        !cluster.site().keepsBackups()
            || (followed && (cluster.holder().equals(node) || !cluster.hasPrimary()));
    if (!cluster.holder().equals(node) || !cluster.site().keepsBackups()) {
      timer.stop();
      warnings = List.of();
    } else if (policy == null) {
      timer.stop();
      // The warning is not logged, because "backup enable" passes through this state.
      warnings = order == null ? schedule.whenLost() : List.of();
    } else if (order == null && cluster.hasPrimary()) {
      keepBackups(policy, cluster, keys);
    }
    if (followed && policy != null && !cluster.site().state().isDrill()) {
      // A promotion may come before the next step. The diagnosis shows this only for a primary.
      warnings = List.of(SiteBackups.NEEDED);
    }
    if (run == null) {
      return timer.isUninformed();
    }
    Order.Reply reply = run.reply();
    String path = Order.Reply.path(node);
    if (lease != reportedOn || !keys.has(path, reply.encode())) {
      keys.write(
          RestoredBackups.recordFailures(cluster, reply, Instant.now())
              .put(path, reply.encode(), lease));
      reportedOn = lease;
    }
    return reply.state() == Order.Reply.State.RUNNING;
  }

  /** Compares the store's policy with this server's record, and returns the one to follow. */
  private @Nullable BackupPolicy follow(
      @Nullable BackupPolicy stored, ClusterState cluster, ClusterStore keys) throws Failure {
    BackupHold hold = schedule.review(stored, cluster);
    if (hold != BackupHold.of(cluster)) {
      keys.write(
          Update.NONE.ifUnchanged(cluster, Key.BACKUP_HOLD).put(Key.BACKUP_HOLD, hold.encode()));
    }
    try {
      schedule.update(stored, cluster);
    } catch (IOException e) {
      // The agent reports a failing disk, and the next step tries again.
    }
    List<Problem> found = schedule.whenHeld(stored, cluster);
    if (!found.equals(held)) {
      found.forEach(each -> host.log().warn(each.text()));
    }
    held = found;
    return schedule.inForce(stored, cluster);
  }

  /** Ends all work, because the server has no instructions or no longer obeys them. */
  void stop() {
    if (run != null) {
      run.cancel("shared_configuration was turned off");
    }
    timer.stop();
    held = List.of();
    warnings = schedule.whenIgnored();
  }

  /** Returns whether a cutover has used this preparation, which a new agent must not repeat. */
  private static boolean isCutOver(Order order, ClusterState cluster) {
    Cutover cutover = Cutover.of(cluster);
    return cutover != null
        && cutover.id().equals(order.id())
        && order.task() != Order.Task.FINISH_UPGRADE;
  }

  private void keepBackups(BackupPolicy policy, ClusterState cluster, ClusterStore keys)
      throws Failure {
    List<Problem> found = timer.step(policy, cluster);
    followed &= timer.isUninformed();
    if (timer.isUninformed()) {
      // A backup may have cured the others, but damage should not vanish with each backup.
      found = warnings.stream().filter(each -> each.code() == ProblemCode.BACKUP_DAMAGED).toList();
    }
    found.stream().filter(this::isNew).forEach(each -> host.log().warn(each.text()));
    warnings = found;
    record(Key.GAP_BACKUP, timer.recentGapBackup(), cluster, keys);
    long last = record(Key.LAST_BACKUP, timer.lastBackup(), cluster, keys);
    String stored = found.isEmpty() ? "" : BackupWarnings.encode(found, last);
    if (!timer.isUninformed() && !stored.equals(cluster.get(Key.BACKUP_WARNINGS).value())) {
      Update update = Update.NONE.ifUnchanged(cluster, Key.PRIMARY);
      keys.write(
          found.isEmpty()
              ? update.delete(Key.BACKUP_WARNINGS)
              : update.put(Key.BACKUP_WARNINGS, stored));
    }
  }

  /** Returns the number that the key is to have. */
  private static long record(
      Key key, Optional<Instant> ended, ClusterState cluster, ClusterStore keys) throws Failure {
    long recorded = cluster.get(key).number();
    long last = ended.map(Instant::getEpochSecond).orElse(recorded);
    if (last != recorded) {
      keys.write(Update.NONE.ifUnchanged(cluster, Key.PRIMARY, key).put(key, last));
    }
    return last;
  }

  /** The report of corrupt pages has a size that keeps growing. */
  private boolean isNew(Problem problem) {
    return problem.code() == ProblemCode.BACKUP_DAMAGED
        ? warnings.stream().noneMatch(each -> each.hint().equals(problem.hint()))
        : !warnings.contains(problem);
  }

  private void tidy(ClusterState cluster) {
    Cutover last = Cutover.of(cluster);
    // The old version's files stay until the new one has started.
    boolean starting =
        last != null && last.phase() == Cutover.Phase.COMMITTED && !cluster.hasPrimary();
    if (work.isDone()
        && !starting
        && staging.exists()
        && Cutover.underWay(cluster) == null
        && staging.awaitingClone(cluster) == null) {
      work =
          CompletableFuture.runAsync(
              () -> {
                try {
                  staging.discard();
                } catch (IOException e) {
                  host.log()
                      .warn(
                          "could not clean up after a restore or an upgrade: "
                              + OperationException.of(e).text());
                }
              },
              worker);
    }
  }
}
