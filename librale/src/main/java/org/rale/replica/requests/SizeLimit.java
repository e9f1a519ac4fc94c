package org.rale.replica.requests;

import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.dstore.DStore;
import org.rale.dstore.HeapCost;
import org.rale.dstore.Item;
import org.rale.dstore.Step;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnOp;
import org.rale.replica.node.Failures;
import org.rale.replica.node.NodeContext;
import org.rale.replica.node.Quota;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.wire.Capacity;

/**
 * Refuses changes for which the store has no room. There are two limits, and both apply: {@code
 * max_size} for the size of the data in a snapshot, and the capacity of the smallest voter for its
 * size in memory.
 *
 * <p>Entries that are in the log and not applied yet count in full. They may add less, because they
 * may overwrite or delete something, but this way the limits hold without looking at each of them.
 * The room that a write frees counts only when it is applied. So near a limit, a write may be
 * refused that would have fitted a moment later. A transaction counts as much as the branch that
 * adds more, without the room that its deletes free.
 *
 * <p>A change with the reserve may use the rest of the capacity, and exceed {@code max_size} by as
 * much (S-29). Client sessions and leases do not count for it: no limit on space refuses them, so
 * they would use the reserve up. Nor do the unapplied changes of other clients, which were admitted
 * below their own limit.
 */
public final class SizeLimit {
  /** What an item takes beside its key and value, in bytes; see {@code DStore.liveBytes}. */
  private static final long ITEM_OVERHEAD = 30;

  /** What a lease takes, and what a key takes in its lease beside its own bytes. */
  private static final long LEASE_BYTES = 20;

  private static final long LEASE_KEY_OVERHEAD = 2;

  /** A transaction of the shortest keys takes about this many times its length in the table. */
  private static final long MAX_EXPANSION = 16;

  /** The lock of {@code rale-restart}, and the longest value of it that needs no room. */
  private static final Bytes RESTART_LOCK = Bytes.utf8("lock/rale-restart");

  private static final int RESTART_LOCK_BYTES = 1_024;

  /** A value is in its request, its log entry, its row, and later in the history. */
  private static final long WRITE_COPIES = 4;

  /**
   * The bytes that a command adds.
   *
   * @param live to the size in a snapshot; negative if it frees some
   * @param heap to the size in memory. Freed room does not count, because several transactions
   *     under way could each claim it
   */
  private record Growth(long live, long heap) {
    static final Growth NONE = new Growth(0, 0);

    Growth plus(Growth other) {
      return new Growth(live + other.live, heap + other.heap);
    }

    Growth max(Growth other) {
      return new Growth(Math.max(live, other.live), Math.max(heap, other.heap));
    }
  }

  /** One of the limits, with the bytes that are used and those that unapplied changes may add. */
  private record Space(long used, long underWay, long limit) {
    boolean isExceededBy(long added) {
      return added > 0 && used + underWay + added > limit;
    }
  }

  /** An entry that this leader appended, and the memory that it may add to the table. */
  private record Pending(long index, long heapBytes, boolean reserved) {}

  private final NodeContext context;

  /** The entries of this leader that are not applied yet, in log order. */
  private final ArrayDeque<Pending> pending = new ArrayDeque<>();

  private long pendingHeapBytes;
  private long pendingReservedBytes;

  /** The term of {@link #pending}, and the last entry that the log had before them. */
  private long term;

  private long inheritedThrough;

  public SizeLimit(NodeContext context) {
    this.context = context;
  }

  /**
   * Returns STORE_FULL if there is no room for the change, and null if there is. Only changes that
   * add data are refused, so deletes always work.
   *
   * <p>More room takes a restart of each node, and so the lock of {@code rale-restart}. Its key is
   * therefore never refused. Nor is a lease, since the number of leases has its own limit.
   */
  public @Nullable Response refusal(Request.Change change) {
    StoreCommand command = change.command();
    if (command instanceof StoreCommand.LeaseGrant) {
      return null;
    }
    // Looking up the old rows is slow, and is needed only near a limit.
    long fullCost = growth(command, false).heap();
    if (!isNearLimit(fullCost)) {
      return null;
    }
    long maxSize = context.config.maxSizeBytes();
    Capacity node = context.capacities.smallest();
    Growth growth = growth(command, true);
    Space live = change.reserved() ? liveWithReserve(maxSize, node) : live(maxSize);
    if (maxSize > 0 && live.isExceededBy(growth.live())) {
      return Failures.storeFull(
          what(command), growth.live(), live.used(), live.underWay(), live.limit());
    }
    if (node == null) {
      return null;
    }
    long added =
        lacksRoomToCopy(fullCost) || context.heap.isFilledByRewrite() ? fullCost : growth.heap();
    Space heap =
        change.reserved()
            ? new Space(context.store().rowsHeapBytes(), pendingReservedBytes, node.tableBytes())
            : heap(node);
    return heap.isExceededBy(added)
        ? Failures.heapFull(what(command), added, heap.used(), heap.underWay(), heap.limit(), node)
        : null;
  }

  private Space heap(Capacity node) {
    return new Space(
        context.capacities.usedBytes(node), pendingHeapBytes, context.capacities.limitBytes(node));
  }

  private Space live(long maxSize) {
    return new Space(context.store().liveBytes(), context.raft().unappliedBytes(), maxSize);
  }

  private Space liveWithReserve(long maxSize, @Nullable Capacity node) {
    DStore store = context.store();
    long keys = store.liveBytes() - store.sessionsLiveBytes() - LEASE_BYTES * store.leaseCount();
    long reserve = node == null ? Capacity.MAX_RESERVE_BYTES : node.reserveBytes();
    return new Space(keys, pendingReservedBytes, maxSize + reserve);
  }

  private boolean isNearLimit(long heapBytes) {
    forgetApplied();
    Capacity node = context.capacities.smallest();
    return context.config.maxSizeBytes() != 0
        || (node != null
            && context.capacities.usedBytes(node) + pendingHeapBytes + heapBytes
                > context.capacities.limitBytes(node));
  }

  /**
   * Whether this node's heap is too full for the copies that a long write needs on its way, even if
   * it adds nothing. That happens only with data that was stored with a larger heap.
   */
  private boolean lacksRoomToCopy(long bytes) {
    long copies = WRITE_COPIES * (context.raft().unappliedBytes() + bytes);
    return bytes > Quota.SHORT_BYTES
        && context.heap.dataBytes() + copies > context.config.heap().ceilingBytes();
  }

  /**
   * Whether the unapplied entries are as much as a smaller voter can hold. Raft itself enforces
   * this node's own limit. Short requests get twice the room, so that long ones can't starve them.
   */
  boolean isLogFull(long requestBytes) {
    Capacity node = context.capacities.smallest();
    return node != null
        && node.logBytes() < context.config.heap().logBytes()
        && context.raft().unappliedBytes() / (requestBytes > Quota.SHORT_BYTES ? 1 : 2)
            >= node.logBytes();
  }

  /** Counts a command that Raft has just appended to the log. */
  void appended(Request.Change change) {
    long heapBytes = growth(change.command(), false).heap();
    pending.add(new Pending(context.raft().lastIndex(), heapBytes, change.reserved()));
    pendingReservedBytes += change.reserved() ? heapBytes : 0;
    pendingHeapBytes += heapBytes;
  }

  /**
   * Whether the change must wait until earlier entries are applied: a long deletion, which may make
   * room for it, or those of an earlier leader, which may fill the table.
   */
  boolean mustWait(StoreCommand command) {
    if (context.isApplying()) {
      return isNearLimit(growth(command, false).heap())
          || context.store().appliedIndex() < inheritedThrough;
    }
    forgetApplied();
    Capacity node = context.capacities.smallest();
    return node != null
        && context.store().appliedIndex() < inheritedThrough
        && context.capacities.usedBytes(node) + MAX_EXPANSION * context.raft().unappliedBytes()
            > context.capacities.limitBytes(node);
  }

  private void forgetApplied() {
    if (term != context.raft().term()) {
      term = context.raft().term();
      inheritedThrough = context.raft().lastIndex();
      pending.clear();
      pendingHeapBytes = 0;
      pendingReservedBytes = 0;
    }
    while (!pending.isEmpty() && pending.getFirst().index() <= context.store().appliedIndex()) {
      Pending applied = pending.removeFirst();
      pendingHeapBytes -= applied.heapBytes();
      pendingReservedBytes -= applied.reserved() ? applied.heapBytes() : 0;
    }
  }

  /**
   * Returns by how much a command may make the table grow.
   *
   * @param lookUp whether the rows that the command replaces are subtracted
   */
  private Growth growth(StoreCommand command, boolean lookUp) {
    return switch (command) {
      case StoreCommand.Put put -> growth(put.key(), put.value(), put.lease(), lookUp);
      case StoreCommand.CompareAndSet cas -> growth(cas.key(), cas.value(), cas.lease(), lookUp);
      case StoreCommand.Txn txn -> growth(txn.then(), lookUp).max(growth(txn.otherwise(), lookUp));
      case StoreCommand.NestedTxn nested -> growth(nested.txn(), lookUp);
      case StoreCommand.LeaseGrant _ -> new Growth(LEASE_BYTES, HeapCost.LEASE_BYTES);
      case StoreCommand.Delete _,
          StoreCommand.Compact _,
          StoreCommand.Advance _,
          StoreCommand.LeaseRevoke _,
          StoreCommand.OfLeader _ ->
          Growth.NONE;
    };
  }

  private Growth growth(Step step, boolean lookUp) {
    return switch (step) {
      case Step.Put put -> growth(put.key(), put.value(), put.lease(), lookUp);
      case Step.Branch branch ->
          growthOfSteps(branch.then(), lookUp).max(growthOfSteps(branch.otherwise(), lookUp));
      case Step.Delete _, Step.Read _ -> Growth.NONE;
    };
  }

  private Growth growthOfSteps(List<Step> steps, boolean lookUp) {
    Growth sum = Growth.NONE;
    for (Step step : steps) {
      sum = sum.plus(growth(step, lookUp));
    }
    return sum;
  }

  private Growth growth(List<TxnOp> steps, boolean lookUp) {
    Growth sum = Growth.NONE;
    for (TxnOp step : steps) {
      switch (step) {
        case TxnOp.Put(Bytes key, Bytes value, long lease) ->
            sum = sum.plus(growth(key, value, lease, lookUp));
        case TxnOp.Delete _, TxnOp.Get _ -> {}
      }
    }
    return sum;
  }

  /**
   * @param value null if the key keeps its value
   * @param lease 0 for none, or {@link Step#KEEP_LEASE}
   */
  private Growth growth(Bytes key, @Nullable Bytes value, long lease, boolean lookUp) {
    if (value != null && value.length() <= RESTART_LOCK_BYTES && key.equals(RESTART_LOCK)) {
      return Growth.NONE;
    }
    Item old = lookUp ? context.store().get(key) : null;
    int oldLength = old == null ? 0 : old.value().length();
    boolean wasLeased = old != null && old.lease() != 0;
    int length = value == null ? oldLength : value.length();
    boolean leased = lease == Step.KEEP_LEASE ? wasLeased || !lookUp : lease != 0;
    long live = liveBytes(key, length, leased);
    long heap = HeapCost.ofRow(key.length(), length, leased);
    return old == null
        ? new Growth(live, heap)
        : new Growth(
            live - liveBytes(key, oldLength, wasLeased),
            Math.max(0, heap - HeapCost.ofRow(key.length(), oldLength, wasLeased)));
  }

  private static long liveBytes(Bytes key, int valueLength, boolean leased) {
    return ITEM_OVERHEAD
        + key.length()
        + valueLength
        + (leased ? LEASE_KEY_OVERHEAD + key.length() : 0);
  }

  private static String what(StoreCommand command) {
    if (command instanceof StoreCommand.OfKey ofKey) {
      return ofKey.key().toText();
    }
    return "the transaction";
  }
}
