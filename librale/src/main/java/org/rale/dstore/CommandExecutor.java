package org.rale.dstore;

import java.util.List;
import org.rale.bytes.Bytes;

/** What each {@link StoreCommand} does to the table. {@link DStore} has filtered out retries. */
final class CommandExecutor {
  final Transactions transactions;
  final NestedTransactions nestedTransactions;
  private final Table table;
  private final PastRevisions past;

  CommandExecutor(Table table, PastRevisions past) {
    this.table = table;
    this.past = past;
    this.transactions = new Transactions(table);
    this.nestedTransactions = new NestedTransactions(table);
  }

  Outcome change(long index, StoreCommand command) {
    return switch (command) {
      case StoreCommand.Put put -> store(index, put.key(), put.value(), put.lease());
      case StoreCommand.CompareAndSet cas -> compareAndSet(index, cas);
      case StoreCommand.Delete(_, Bytes key) ->
          new Outcome.Deleted(table.delete(index, key.shared()), index);
      case StoreCommand.Txn txn -> transactions.apply(index, txn);
      case StoreCommand.NestedTxn(_, Step.Branch txn) -> nestedTransactions.apply(index, txn);
      case StoreCommand.Compact(_, long revision) -> past.compact(index, revision);
      case StoreCommand.LeaseGrant(_, long ttlMs, LeaseKind kind) -> grant(index, ttlMs, kind);
      case StoreCommand.LeaseRevoke(_, long lease) -> end(index, lease);
      case StoreCommand.LeaseExpire(long lease) -> end(index, lease);
      case StoreCommand.Advance(_, long revision) -> {
        table.raiseRevision(Math.min(revision, index));
        yield new Outcome.Txn(/* succeeded= */ true, index, List.of());
      }
      case StoreCommand.SkipLeaseIds(long random) -> {
        table.leases.skipIds(random);
        yield new Outcome.Applied(index);
      }
      case StoreCommand.AllowLeaseKinds _ -> new Outcome.Applied(index);
    };
  }

  /** Completes a remembered outcome for a retry; see {@link Transactions#recall}. */
  Outcome withReadValues(Outcome first, StoreCommand command) {
    return first instanceof Outcome.Txn outcome && command instanceof StoreCommand.Txn txn
        ? transactions.recall(txn, outcome)
        : first;
  }

  private Outcome compareAndSet(long index, StoreCommand.CompareAndSet cas) {
    Row row = table.get(cas.key());
    long revision = row == null ? 0 : row.revision();
    return revision == cas.expected()
        ? store(index, cas.key(), cas.value(), cas.lease())
        : new Outcome.Mismatch(revision);
  }

  private Outcome store(long index, Bytes key, Bytes value, long lease) {
    Outcome refusal = lease == 0 ? null : table.refusal(lease, List.of(key));
    if (refusal != null) {
      return refusal;
    }
    Row row = table.put(index, key, value, lease);
    return new Outcome.Stored(index, row.createdRevision(), row.version());
  }

  private Outcome grant(long index, long ttlMs, LeaseKind kind) {
    if (!table.leases.hasRoom(kind)) {
      return kind == LeaseKind.RESERVED
          ? grant(index, ttlMs, LeaseKind.ORDINARY)
          : new Outcome.LeaseLimit(0);
    }
    long id = table.leases.takeId(index);
    table.leases.grant(id, ttlMs, kind);
    return new Outcome.LeaseGranted(id, ttlMs);
  }

  private Outcome end(long index, long id) {
    Lease lease = table.leases.get(id);
    return lease == null
        ? new Outcome.LeaseMissing(id)
        : new Outcome.LeaseEnded(id, table.end(index, lease), index);
  }
}
