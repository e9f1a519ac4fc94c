package org.rale.dstore;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;

/** Applies transactions atomically. */
final class Transactions {
  private final Table table;

  Transactions(Table table) {
    this.table = table;
  }

  /**
   * Applies a transaction.
   *
   * @param index the revision of everything that it changes
   */
  Outcome apply(long index, StoreCommand.Txn txn) {
    boolean succeeded =
        txn.compares().stream().allMatch(compare -> compare.holds(table.get(compare.key())));
    List<TxnOp> steps = txn.branch(succeeded);
    Outcome refusal = refusal(steps);
    if (refusal != null) {
      return refusal;
    }
    List<TxnResult> results = new ArrayList<>(steps.size());
    int room = StoreLimits.MAX_TXN_READ_BYTES;
    for (TxnOp step : steps) {
      results.add(
          switch (step) {
            case TxnOp.Put(Bytes key, Bytes value, long lease) -> {
              Row row = table.put(index, key, value, lease);
              yield new TxnResult.Stored(row.createdRevision(), row.version());
            }
            case TxnOp.Delete(Bytes key) -> TxnResult.Deleted.of(table.delete(index, key.shared()));
            case TxnOp.Get(Bytes key) -> {
              TxnResult.Got got = get(key, room);
              room -= got.value() == null ? 0 : got.value().length();
              yield got;
            }
          });
    }
    return new Outcome.Txn(succeeded, index, results);
  }

  /**
   * Returns the outcome of the first application, for a retry. Values that the transaction read are
   * not remembered; they are added again where the key has not changed since.
   */
  Outcome recall(StoreCommand.Txn txn, Outcome.Txn first) {
    List<TxnOp> steps = txn.branch(first.succeeded());
    if (steps.size() != first.results().size()) {
      return first; // The client used one sequence number for two different changes.
    }
    List<TxnResult> results = new ArrayList<>(steps.size());
    int room = StoreLimits.MAX_TXN_READ_BYTES;
    for (int i = 0; i < steps.size(); i++) {
      TxnResult result = first.results().get(i);
      if (result instanceof TxnResult.Got got && got.found()) {
        TxnResult.Got now = get(steps.get(i).key(), room);
        if (now.revision() == got.revision()) {
          room -= now.value() == null ? 0 : now.value().length();
          result = now;
        }
      }
      results.add(result);
    }
    return new Outcome.Txn(first.succeeded(), first.revision(), results);
  }

  private TxnResult.Got get(Bytes key, int room) {
    Row row = table.get(key);
    return row == null
        ? TxnResult.Got.MISSING
        : TxnResult.Got.of(row, /* withValue= */ row.value().length <= room);
  }

  /**
   * Returns why the steps can't be carried out, or null if they can: a lease doesn't exist or has
   * no room for the keys.
   */
  private @Nullable Outcome refusal(List<TxnOp> steps) {
    for (long lease : StoreCommand.Txn.leases(steps)) {
      List<Bytes> attached = new ArrayList<>();
      for (TxnOp step : steps) {
        if (step instanceof TxnOp.Put put && put.lease() == lease) {
          attached.add(put.key());
        }
      }
      Outcome refusal = table.refusal(lease, attached);
      if (refusal != null) {
        return refusal;
      }
    }
    return null;
  }
}
