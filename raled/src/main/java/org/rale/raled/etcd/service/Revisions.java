package org.rale.raled.etcd.service;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.rale.dstore.Origin;
import org.rale.dstore.StepResult;
import org.rale.dstore.StoreCommand;
import org.rale.raled.auth.Caller;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/**
 * Turns log indexes into the revisions of etcd's headers, which rise only when a key changes. Some
 * clients rely on that: they watch from a header's revision, and wait for the event that made it.
 *
 * <p>A header's revision can also rise during an upgrade, after COMPACT, and when a watch starts at
 * a change that the node has discarded.
 */
final class Revisions {
  private static final Failed UNCONFIRMED =
      Failed.of(ErrorCode.UNKNOWN_OUTCOME, "this node has not caught up with the change in time");

  private final EtcdNode node;
  private final LongSupplier appliedIndex;
  private final LongSupplier stored;
  private final LongAccumulator reported = new LongAccumulator(Math::max, 0);

  /**
   * @param stored see {@link org.rale.Rale#revision}
   */
  Revisions(EtcdNode node, LongSupplier appliedIndex, LongSupplier stored) {
    this.node = node;
    this.appliedIndex = appliedIndex;
    this.stored = stored;
  }

  /**
   * The highest revision that this node has, or has reported. Its own table may be behind for a
   * moment, because a follower answers a change as soon as the leader has applied it. Clients
   * expect a node to know the revisions that it has reported.
   */
  long current() {
    return Math.max(stored.getAsLong(), reported.get());
  }

  /** Whether this node's table has all revisions that it has reported. */
  boolean areApplied() {
    return reported.get() <= appliedIndex.getAsLong();
  }

  /**
   * Returns the revision to report for the table at a log index. If a key has changed since, that
   * is the index itself: it stands for the same keys, and no later answer has a lower one.
   *
   * @param index a log index that this node has applied, or at which a key has changed
   */
  long report(long index) {
    long revision = index > appliedIndex.getAsLong() ? index : Math.min(index, stored.getAsLong());
    reported.accumulate(revision);
    return revision;
  }

  /**
   * Submits a change for the current call. The index in its response is fit for {@link #report}.
   */
  void change(Request.Change change, Consumer<Response> reply) {
    long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(EtcdNode.timeLeftMs());
    node.submit(change, leftMs(end), response -> changed(response, end, reply));
  }

  /** If no key has changed, only the table knows the revision, and a follower's may be behind. */
  private void changed(Response response, long end, Consumer<Response> reply) {
    if (isReportable(response)) {
      reply.accept(response);
      return;
    }
    node.submit(
        Caller.NODE,
        EtcdNode.READ_NOTHING,
        leftMs(end),
        EtcdNode.keeping(
            response, read -> reply.accept(read instanceof Failed ? UNCONFIRMED : response)));
  }

  private boolean isReportable(Response response) {
    long applied = appliedIndex.getAsLong();
    return switch (response) {
      case Response.NestedTxn txn -> txn.revision() <= applied || changesKeys(txn.result());
      case Response.Deleted(int count, long revision) -> revision <= applied || count > 0;
      case Response.LeaseRevoked(_, int deleted, long revision) ->
          revision <= applied || deleted > 0;
      case Response.Compacted(long revision) -> revision <= applied;
      // A grant names no index, but a leader has applied what it answers.
      case Response.LeaseGranted _ -> node.leads();
      case Response.Stored _, Failed _ -> true;
      // None of etcd's changes has such a reply.
      case Response.Txn _,
          Response.Value _,
          Response.KeyList _,
          Response.Events _,
          Response.LeaseKept _,
          Response.LeaseTime _,
          Response.LeaseList _,
          Response.Pong _,
          Response.Probed _,
          Response.Stopping _,
          Response.BackupBegun _,
          Response.BackupPart _,
          Response.Added _,
          Response.Removed _,
          Response.Moved _,
          Response.Transferred _,
          Response.Leader _,
          Response.Nodes _,
          Response.StatusReport _ ->
          true;
    };
  }

  private static boolean changesKeys(StepResult result) {
    return switch (result) {
      case StepResult.Branch branch -> branch.results().stream().anyMatch(Revisions::changesKeys);
      case StepResult.Stored _ -> true;
      case StepResult.Deleted deleted -> deleted.count() > 0;
      case StepResult.Found _ -> false;
    };
  }

  /** Makes a revision above this one without changing a key, if the cluster can do so in time. */
  void raiseAbove(long revision, Runnable then) {
    node.submit(
        Caller.NODE,
        new Request.Change(new StoreCommand.Advance(Origin.NONE, revision + 1)),
        Freshness.LIMIT_MS,
        _ -> then.run());
  }

  private static int leftMs(long endNanos) {
    return (int) Math.max(1, TimeUnit.NANOSECONDS.toMillis(endNanos - System.nanoTime()));
  }
}
