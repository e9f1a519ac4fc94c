package org.rale.dstore;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;

/**
 * The replicated state machine: keys, leases, and what was applied for each client.
 *
 * <p>Only {@link #apply}, {@link #begin} and {@link #skip} change it, with rising log indexes, and
 * the result depends on their arguments alone (S-14, S-20). All of it is in the state hash and in
 * snapshots, except for the history of changes.
 *
 * <p>It belongs to one thread. {@link #freeze} returns an image that other threads may read.
 */
public final class DStore {
  /** How many commands {@link #prefetch} looks at. */
  public static final int PREFETCHED = Prefetch.GROUP;

  private final Table table = new Table();
  private final PastRevisions past = new PastRevisions(table, this::appliedIndex);
  private final CommandExecutor executor = new CommandExecutor(table, past);
  private final Sessions sessions;
  private long appliedIndex;
  private int format = StoreCodec.FIRST_FORMAT;

  /** Creates an empty store, before the first log index. */
  public DStore() {
    this(SessionBounds.DEFAULT);
  }

  DStore(SessionBounds bounds) {
    sessions = new Sessions(bounds);
  }

  /** Returns the last log index that was applied. */
  public long appliedIndex() {
    return appliedIndex;
  }

  /**
   * Returns the revision that clients of etcd know: the log index of the last change of a key, or a
   * later one that a {@link StoreCommand.Compact} or {@link StoreCommand.Advance} has named. The
   * keys are the same at all indexes from there to the applied one.
   *
   * <p>It never falls, and is the same on all nodes. So before format 5 it is the applied index,
   * which older programs report and older images carry.
   */
  public long revision() {
    return format >= StoreCodec.FORMAT_5 && !isUnfinished() ? table.revision() : appliedIndex;
  }

  /**
   * Returns the highest format of the commands that were applied.
   *
   * <p>A store has the state hash and the image that programs produce which know only its format.
   * So the nodes of a cluster that is updated one by one agree until the first command of a newer
   * format.
   */
  public int format() {
    return format;
  }

  /**
   * Applies the encoded command at the index.
   *
   * @param index higher than that of any command before
   * @throws MalformedException if this program does not know the command. Nothing has changed then,
   *     and the node must not go on with later commands, because its state would differ from that
   *     of the others
   * @throws IllegalStateException if the index is not higher than that of any command before
   */
  public Outcome apply(long index, Bytes command) throws MalformedException {
    Outcome outcome = begin(index, command);
    complete();
    return outcome;
  }

  /**
   * Does the same as {@link #apply}, but leaves the deletion of a range or of a lease's keys to
   * {@link #resume}. Every method that shows keys or changes completes that first, so the delay is
   * never seen. Only the sizes and the leases lag behind.
   */
  public Outcome begin(long index, Bytes command) throws MalformedException {
    checkNext(index);
    complete();
    StoreCommand decoded = StoreCodec.decode(command);
    // The first command of format 5 starts from the revision that clients have seen.
    table.raiseRevision(revision());
    if (command.at(0) > format) {
      setFormat(command.at(0));
    }
    appliedIndex = index;
    Outcome outcome = execute(index, decoded);
    if (!isUnfinished()) {
      table.leases.endEmptied();
    }
    return outcome;
  }

  private Outcome execute(long index, StoreCommand decoded) {
    if (!decoded.origin().isPresent()) {
      return executor.change(index, decoded);
    }
    Session session = sessions.of(decoded.origin());
    Outcome recalled = sessions.recall(session, decoded.origin());
    if (recalled != null) {
      sessions.touch(session, index, decoded.origin());
      return executor.withReadValues(recalled, decoded);
    }
    Outcome outcome = executor.change(index, decoded);
    sessions.remember(session, index, decoded.origin(), outcome);
    return outcome;
  }

  /** Whether the latest command has changes left for {@link #resume}. */
  public boolean isUnfinished() {
    return !table.pending.isEmpty();
  }

  /** Makes further changes of the latest command, at most {@code max}, and returns how many. */
  public int resume(int max) {
    return table.pending.make(max);
  }

  private void complete() {
    table.pending.makeAll();
  }

  /**
   * Returns the leases of the kind {@link LeaseKind#ENDS_WITH_KEYS} that have ended with their last
   * keys, and forgets them. Call this whenever a command is finished: a later command that ends
   * such leases replaces the list.
   */
  public List<Long> takeEmptiedLeases() {
    return table.leases.takeEndedEmpty();
  }

  /**
   * Loads the rows of commands that will be applied next into the processor's caches. This has no
   * effect but on speed: in a large table, a change mostly waits for memory, and this call waits
   * for many rows at once.
   *
   * @param commands encoded; only the first {@value #PREFETCHED} are looked at
   */
  public void prefetch(List<Bytes> commands) {
    table.prefetch(commands);
  }

  /** Does the same as {@link #prefetch} for keys whose values will be read next. */
  public void prefetchValues(List<Bytes> keys) {
    table.prefetchValues(keys);
  }

  /**
   * Passes a log entry without a command: only the applied index changes.
   *
   * @throws IllegalStateException if the index is not higher than that of any entry before
   */
  public void skip(long index) {
    checkNext(index);
    complete();
    appliedIndex = index;
  }

  /** Returns the key's value and revisions, or null if the key does not exist. */
  public @Nullable Item get(Bytes key) {
    complete();
    Row row = table.get(key);
    return row == null ? null : row.item();
  }

  /**
   * Carries out a transaction that changes nothing. Its revision is the applied index.
   *
   * @throws IllegalArgumentException if the transaction may change something
   */
  public Outcome.Txn read(StoreCommand.Txn txn) {
    complete();
    if (txn.mayChange()) {
      throw new IllegalArgumentException("not read-only: " + txn);
    }
    return (Outcome.Txn) executor.transactions.apply(appliedIndex, txn);
  }

  /**
   * Carries out a nested transaction that changes nothing.
   *
   * @return {@link Outcome.NestedTxn} with the applied index, {@link Outcome.Refused} or {@link
   *     Outcome.UnknownRevision}
   * @throws IllegalArgumentException if the transaction may change something
   */
  public Outcome read(Step.Branch txn) {
    return read(txn, ReadLimits.DEFAULT);
  }

  /** Does the same as {@link #read(Step.Branch)}, with these limits for whole ranges. */
  public Outcome read(Step.Branch txn, ReadLimits limits) {
    complete();
    if (txn.mayChange()) {
      throw new IllegalArgumentException("not read-only: " + txn);
    }
    return executor.nestedTransactions.read(txn, appliedIndex, past.oldestRevision(), limits);
  }

  /**
   * Works out again what a nested transaction returned, for a retry that got only its revision.
   * This may take long, so only the node that answers the client does it.
   *
   * @return {@code applied} if the states around that revision are forgotten
   */
  public Outcome recall(StoreCommand.NestedTxn nested, Outcome.Applied applied) {
    complete();
    return executor.nestedTransactions.recall(nested.txn(), applied);
  }

  /** Returns what this node remembers of earlier revisions. */
  public PastRevisions past() {
    return past;
  }

  /** Returns the lease with this id, or null if there is none. */
  public @Nullable LeaseItem lease(long id) {
    Lease lease = table.leases.get(id);
    return lease == null ? null : item(lease);
  }

  /** Returns the keys that are attached to the lease, in order; none if there is no such lease. */
  public List<Bytes> leaseKeys(long id) {
    complete();
    Lease lease = table.leases.get(id);
    return lease == null ? List.of() : List.copyOf(lease.keys());
  }

  /** Returns all leases, sorted by id. */
  public List<LeaseItem> leases() {
    return table.leases.all().stream().map(DStore::item).toList();
  }

  public int leaseCount() {
    return table.leases.size();
  }

  /** Returns the number of leases that count against {@link StoreLimits#MAX_LEASES}. */
  public int unreservedLeaseCount() {
    return table.leases.size() - table.leases.reserved();
  }

  /** Returns the id of the lease that the key is attached to, or 0. */
  public long leaseOf(Bytes key) {
    complete();
    Row row = table.get(key);
    return row == null ? 0 : row.lease();
  }

  private static LeaseItem item(Lease lease) {
    return new LeaseItem(lease.id(), lease.ttlMs(), lease.keys().size());
  }

  /**
   * Returns keys that start with the prefix, in order.
   *
   * @param limit the maximum number of keys, 0 or more
   */
  public List<Bytes> keys(Bytes prefix, int limit) {
    complete();
    if (limit < 0) {
      throw new IllegalArgumentException("negative limit: " + limit);
    }
    return table.keys(prefix, limit);
  }

  public int size() {
    return table.size();
  }

  /**
   * Returns the size of the data in bytes: about what a snapshot takes.
   *
   * <p>An item counts its key, its value and 30 bytes. A lease counts 20 bytes, and each of its
   * keys counts there again, with 2 more bytes. A client counts 44 bytes, and each of its
   * remembered outcomes 17 to 33, or more for a transaction's. This is the size of the image
   * without the first piece, the last piece and the 6-byte headers of the others.
   */
  public long liveBytes() {
    return table.liveBytes() + sessions.liveBytes();
  }

  /** Returns the part of {@link #liveBytes} that client sessions take. */
  public long sessionsLiveBytes() {
    return sessions.liveBytes();
  }

  /** Returns the part of {@link #heapBytes} that keys and values take. */
  public long rowsHeapBytes() {
    return table.rowsHeapBytes();
  }

  /** Returns the {@link HeapCost} of keys, leases and client sessions, in bytes. */
  public long heapBytes() {
    return table.heapBytes() + sessionsHeapBytes();
  }

  /** Returns the part of {@link #heapBytes} that client sessions take. */
  public long sessionsHeapBytes() {
    return HeapCost.ofSessions(sessions.size(), sessions.liveBytes());
  }

  /**
   * Returns the total {@link HeapCost} of the rows that were overwritten or deleted while they were
   * part of the latest image. An image keeps such rows in memory for as long as it is in use.
   */
  public long retiredHeapBytes() {
    return table.retiredHeapBytes();
  }

  /** Returns the total {@link HeapCost} of all rows that were ever loaded or stored. */
  public long storedHeapBytes() {
    return table.storedHeapBytes();
  }

  /** Returns the highest {@link HeapCost} of a row in the table, but at least 64 KiB. */
  public long largestRowHeapBytes() {
    return table.largestRowHeapBytes();
  }

  /**
   * Whether no client has ever changed this store. Even a key that was deleted again counts as a
   * change.
   */
  public boolean isUnused() {
    return table.size() == 0
        && table.leases.size() == 0
        && sessions.size() == 0
        && sessions.forgottenThrough() == 0;
  }

  /**
   * Returns a hash of the whole state: keys, leases, clients and applied index. It is updated with
   * each change, so this call is cheap.
   */
  public long stateHash() {
    complete();
    SipHash hash =
        new SipHash()
            .add(appliedIndex)
            .add(table.size())
            .add(table.rowsDigest())
            .add(sessions.size())
            .add(sessions.digest())
            .add(sessions.forgottenThrough());
    if (format > StoreCodec.FIRST_FORMAT) {
      hash.add(format).add(table.leases.size()).add(table.leases.digest());
    }
    if (format > StoreCodec.TXN_FORMAT) {
      hash.add(past.compactedRevision());
    }
    if (format >= StoreCodec.LEASE_IDS_FORMAT) {
      hash.add(table.leases.lastId());
    }
    if (format >= StoreCodec.FORMAT_5) {
      hash.add(revision());
    }
    return hash.finish();
  }

  /**
   * Returns an image of the store as it is now, without copying the data; {@link RowHeap} says what
   * it costs.
   */
  public FrozenStore freeze() {
    return freeze(/* withHistory= */ false);
  }

  /**
   * Returns an image as {@link #freeze()} does.
   *
   * @param withHistory whether it carries what watchers of quiet keys need to resume from an older
   *     revision
   */
  public FrozenStore freeze(boolean withHistory) {
    complete();
    return new FrozenStore(
        appliedIndex,
        revision(),
        format,
        stateHash(),
        liveBytes(),
        sessions.forgottenThrough(),
        past.compactedRevision(),
        table.leases.lastId(),
        table.freeze(appliedIndex),
        sessions.freeze(),
        withHistory ? List.copyOf(table.sparseHistory.entries()) : null);
  }

  Sessions sessions() {
    return sessions;
  }

  Table table() {
    return table;
  }

  /** For loading: sets the applied index, as the last step. The history begins at the revision. */
  void restoreApplied(long index) {
    skip(index);
    table.history.beginAt(revision());
  }

  /** Sets the format; for loading, as the first step. */
  void setFormat(int newFormat) {
    format = newFormat;
    table.useLimitsOf(newFormat);
  }

  private void checkNext(long index) {
    if (index <= appliedIndex) {
      throw new IllegalStateException("index " + index + " to be applied after " + appliedIndex);
    }
  }
}
