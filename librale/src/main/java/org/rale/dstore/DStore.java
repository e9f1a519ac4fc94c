package org.rale.dstore;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.ByteReader;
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
  private final Transactions transactions = new Transactions(table);
  private final NestedTransactions nestedTransactions = new NestedTransactions(table);
  private final Sessions sessions;
  private long appliedIndex;
  private long compactedRevision;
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
   * never seen. Only the sizes, and the numbers of keys on leases, lag behind.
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
    if (!decoded.origin().isPresent()) {
      return change(index, decoded);
    }
    Session session = sessions.of(decoded.origin());
    Outcome recalled = sessions.recall(session, decoded.origin());
    if (recalled != null) {
      sessions.touch(session, index, decoded.origin());
      return withReadValues(recalled, decoded);
    }
    Outcome outcome = change(index, decoded);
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
    resume(Integer.MAX_VALUE);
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
      throw new IllegalArgumentException("no read: " + txn);
    }
    return (Outcome.Txn) transactions.apply(appliedIndex, txn);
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
      throw new IllegalArgumentException("no read: " + txn);
    }
    return nestedTransactions.read(txn, appliedIndex, oldestRevision(), limits);
  }

  /**
   * Works out again what a nested transaction returned, for a retry that got only its revision.
   * This may take long, so only the node does it that has a client to tell.
   *
   * @return {@code applied} if the states around that revision are forgotten
   */
  public Outcome recall(StoreCommand.NestedTxn nested, Outcome.Applied applied) {
    complete();
    return nestedTransactions.recall(nested.txn(), applied);
  }

  /** Sets how much is remembered of past changes, from the next change on. */
  public void limitHistory(HistoryLimits limits) {
    table.limitHistory(limits);
  }

  /** Returns how many changes a read at this revision has to undo. */
  public long changesAfter(long revision) {
    complete();
    return table.changesAfter(revision);
  }

  /**
   * Returns the lowest revision whose state this node can still read. It rises as old changes are
   * dropped, and with {@link StoreCommand.Compact}.
   */
  public long oldestRevision() {
    complete();
    return Math.max(table.history.floor(), compactedRevision);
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
      throw new IllegalArgumentException("a limit of " + limit);
    }
    return table.keys(prefix, limit);
  }

  /**
   * Returns the revision after which this node still has all changes in its history; 0 if it has
   * all that ever were. It rises as old changes are dropped, which happens at other times on each
   * node, and with {@link StoreCommand.Compact}.
   */
  public long historyFloor() {
    complete();
    return Math.max(table.history.floor(), compactedRevision - 1);
  }

  /**
   * Returns the keys that changed after the revision.
   *
   * @param revision not below {@link #historyFloor}
   * @param lookups about how many prefixes will be looked up in the result
   */
  public ChangedKeys changedKeys(long revision, int lookups) {
    if (revision < historyFloor()) {
      throw new IllegalArgumentException(
          "changes after " + revision + ", where those after " + historyFloor() + " are known");
    }
    return new ChangedKeys(table.history.keysAfter(revision), lookups);
  }

  /**
   * Returns changes of the keys in the range, in the order in which they were applied.
   *
   * <p>From {@link #historyFloor} on, all changes are known. Before it, those of quiet keys are. To
   * look these up takes about as long as a read of the whole range at an old revision.
   *
   * @param revision only later changes are returned
   * @param mostBytes a limit for the size of the result: keys, values and {@value
   *     History#CHANGE_BYTES} bytes for each change. Changes of one revision are never split, and
   *     the first matching revision is returned even if it exceeds the limit
   * @param maxScanned about how many changes of any keys are searched
   * @param previous whether the changes come with what the keys had before
   * @return null if the revision was compacted, or if some of the changes may be forgotten
   */
  public @Nullable Changes changes(
      KeyRange range, long revision, long mostBytes, int maxScanned, boolean previous) {
    complete();
    if (revision < compactedRevision - 1) {
      return null;
    }
    return revision < table.history.floor()
        ? new OldChanges(table, range, revision, previous).find(appliedIndex, mostBytes, maxScanned)
        : table.history.after(revision, range, appliedIndex, mostBytes, maxScanned, previous);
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
      hash.add(compactedRevision);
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
   *     revision. Only programs that know format 4 can read it then, whatever the store's format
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
        compactedRevision,
        table.leases.lastId(),
        table.freeze(appliedIndex),
        sessions.freeze(),
        withHistory ? List.copyOf(table.sparseHistory.entries()) : null);
  }

  /**
   * Returns a loader for a caller that does other work between two pieces: each call takes time in
   * proportion to the piece.
   */
  public static Loader loader() {
    return new Loader(SessionBounds.DEFAULT, false);
  }

  /**
   * Returns a loader for a caller that waits for the whole image. It is much faster, but does most
   * of its work at the end.
   */
  public static Loader loaderAtOnce() {
    return new Loader(SessionBounds.DEFAULT, true);
  }

  /**
   * Builds a store from the pieces of an image.
   *
   * <p>The pieces may come from anywhere. Damage is reported as {@link MalformedException}, and the
   * memory that is used is never more than a small multiple of the input. After a failure, every
   * further call fails.
   */
  public static final class Loader {
    private final ImageReader reader;

    Loader(SessionBounds bounds, boolean atOnce) {
      reader = new ImageReader(new DStore(bounds), bounds, atOnce);
    }

    /** Adds the next piece, in the order of {@link FrozenStore#pieces}. */
    public void add(Bytes piece) throws MalformedException {
      add(new ByteReader(piece));
    }

    /** Adds the next piece: all that the reader has left. */
    public void add(ByteReader piece) throws MalformedException {
      reader.add(piece);
    }

    /** Returns the {@link DStore#heapBytes} of the pieces so far. */
    public long heapBytes() {
      return reader.heapBytes();
    }

    /**
     * Returns the store.
     *
     * @throws MalformedException if a piece is missing or was damaged
     */
    public DStore finish() throws MalformedException {
      return reader.finish();
    }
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

  /** For loading. */
  void restoreCompacted(long revision) {
    compactedRevision = revision;
  }

  /** Sets the format; for loading, as the first step. */
  void setFormat(int newFormat) {
    format = newFormat;
    table.useLimitsOf(newFormat);
  }

  private Outcome withReadValues(Outcome first, StoreCommand command) {
    return first instanceof Outcome.Txn outcome && command instanceof StoreCommand.Txn txn
        ? transactions.recall(txn, outcome)
        : first;
  }

  private Outcome change(long index, StoreCommand command) {
    if (command instanceof StoreCommand.OfKey ofKey) {
      return changeKey(index, ofKey);
    } else if (command instanceof StoreCommand.Txn txn) {
      return transactions.apply(index, txn);
    } else if (command instanceof StoreCommand.NestedTxn nested) {
      return nestedTransactions.apply(index, nested.txn());
    } else if (command instanceof StoreCommand.Compact compact) {
      return compact(index, compact.revision());
    } else if (command instanceof StoreCommand.LeaseGrant grant) {
      return grant(index, grant.ttlMs());
    } else if (command instanceof StoreCommand.LeaseRevoke revoke) {
      return end(index, revoke.lease());
    } else if (command instanceof StoreCommand.Advance advance) {
      table.raiseRevision(Math.min(advance.revision(), index));
      return new Outcome.Txn(/* succeeded= */ true, index, List.of());
    } else if (command instanceof StoreCommand.SkipLeaseIds skip) {
      table.leases.skipIds(skip.random());
      return new Outcome.Applied(index);
    } else {
      return end(index, ((StoreCommand.LeaseExpire) command).lease());
    }
  }

  private Outcome changeKey(long index, StoreCommand.OfKey command) {
    Bytes key = command.key();
    if (command instanceof StoreCommand.Put put) {
      return store(index, key, put.value(), put.lease());
    } else if (command instanceof StoreCommand.CompareAndSet cas) {
      Row row = table.get(key);
      long revision = row == null ? 0 : row.revision();
      return revision == cas.expected()
          ? store(index, key, cas.value(), cas.lease())
          : new Outcome.Mismatch(revision);
    } else {
      return new Outcome.Deleted(table.delete(index, key.shared()), index);
    }
  }

  private Outcome store(long index, Bytes key, Bytes value, long lease) {
    Outcome refusal = lease == 0 ? null : table.refusal(lease, List.of(key));
    if (refusal != null) {
      return refusal;
    }
    Row row = table.put(index, key, value, lease);
    return new Outcome.Stored(index, row.createdRevision(), row.version());
  }

  private Outcome compact(long index, long revision) {
    if (revision <= compactedRevision || revision >= index) {
      return new Outcome.UnknownRevision(
          revision, revision >= index ? index - 1 : compactedRevision);
    }
    compactedRevision = revision;
    // The present revision must stay readable.
    table.raiseRevision(revision);
    table.sparseHistory.compact(revision);
    return new Outcome.Compacted(index);
  }

  private Outcome grant(long index, long ttlMs) {
    if (table.leases.size() >= StoreLimits.MAX_LEASES) {
      return new Outcome.LeaseLimit(0);
    }
    long id = table.leases.takeId(index);
    table.leases.grant(id, ttlMs);
    return new Outcome.LeaseGranted(id, ttlMs);
  }

  private Outcome end(long index, long id) {
    Lease lease = table.leases.get(id);
    return lease == null
        ? new Outcome.LeaseMissing(id)
        : new Outcome.LeaseEnded(id, table.end(index, lease), index);
  }

  private void checkNext(long index) {
    if (index <= appliedIndex) {
      throw new IllegalStateException("index " + index + " to be applied after " + appliedIndex);
    }
  }
}
