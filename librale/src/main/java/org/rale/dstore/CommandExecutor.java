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
    if (command instanceof StoreCommand.OfKey ofKey) {
      return changeKey(index, ofKey);
    } else if (command instanceof StoreCommand.Txn txn) {
      return transactions.apply(index, txn);
    } else if (command instanceof StoreCommand.NestedTxn nested) {
      return nestedTransactions.apply(index, nested.txn());
    } else if (command instanceof StoreCommand.Compact compact) {
      return past.compact(index, compact.revision());
    } else if (command instanceof StoreCommand.LeaseGrant grant) {
      return grant(index, grant.ttlMs(), grant.kind());
    } else if (command instanceof StoreCommand.LeaseRevoke revoke) {
      return end(index, revoke.lease());
    } else if (command instanceof StoreCommand.Advance advance) {
      table.raiseRevision(Math.min(advance.revision(), index));
      return new Outcome.Txn(/* succeeded= */ true, index, List.of());
    } else if (command instanceof StoreCommand.SkipLeaseIds skip) {
      table.leases.skipIds(skip.random());
      return new Outcome.Applied(index);
    } else if (command instanceof StoreCommand.AllowLeaseKinds) {
      return new Outcome.Applied(index);
    } else {
      return end(index, ((StoreCommand.LeaseExpire) command).lease());
    }
  }

  /** Completes a remembered outcome for a retry; see {@link Transactions#recall}. */
  Outcome withReadValues(Outcome first, StoreCommand command) {
    return first instanceof Outcome.Txn outcome && command instanceof StoreCommand.Txn txn
        ? transactions.recall(txn, outcome)
        : first;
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
    } else if (command instanceof StoreCommand.Delete) {
      return new Outcome.Deleted(table.delete(index, key.shared()), index);
    } else {
      throw new IllegalStateException("unexpected " + command.getClass());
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
