package org.rale.dstore;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;

/** Applies nested transactions atomically. */
final class NestedTransactions {
  private final Table table;

  NestedTransactions(Table table) {
    this.table = table;
  }

  /**
   * Applies a transaction. Its changes from the first deletion on are left {@link Table#pending}.
   *
   * @param index the revision of everything that it changes
   */
  Outcome apply(long index, Step.Branch txn) {
    NestedRun run =
        new NestedRun(index, index, table, table, txn, table.limits(), ReadLimits.DEFAULT);
    StepResult.Branch result = run.run(txn);
    Outcome refusal = run.refusal() == null ? leaseRefusal(run.attached()) : run.refusal();
    if (refusal != null) {
      return refusal;
    }
    for (NestedRun.Change change : run.changes()) {
      if (change.deletes()) {
        table.pending.add(change.rows(), row -> table.delete(index, row.key()));
      } else if (table.pending.isEmpty()) {
        table.put(change.rows().getFirst());
      } else {
        table.pending.add(change.rows(), table::put);
      }
    }
    return new Outcome.NestedTxn(index, result);
  }

  private @Nullable Outcome leaseRefusal(Map<Long, List<Bytes>> attached) {
    for (Map.Entry<Long, List<Bytes>> lease : attached.entrySet()) {
      Outcome refusal = table.refusal(lease.getKey(), lease.getValue());
      if (refusal != null) {
        return refusal;
      }
    }
    return null;
  }

  /**
   * Returns the outcome of the first application, for a retry, or {@code first} if the rows of that
   * time are not known any more.
   */
  Outcome recall(Step.Branch txn, Outcome.Applied first) {
    long before = first.revision() - 1;
    if (before < table.history.floor() || table.changesAfter(before) > StoreLimits.MAX_UNDONE) {
      return first;
    }
    NestedRun run =
        new NestedRun(
            first.revision(),
            before,
            table.allAt(before),
            table,
            txn,
            table.limits(),
            ReadLimits.DEFAULT);
    return new Outcome.NestedTxn(first.revision(), run.run(txn));
  }

  /**
   * Carries out a transaction that changes nothing.
   *
   * @param newest the applied index
   * @param oldest the lowest revision that can be read
   */
  Outcome read(Step.Branch txn, long newest, long oldest, ReadLimits limits) {
    NestedRun run = new NestedRun(newest, oldest, table, table, txn, table.limits(), limits);
    StepResult.Branch result = run.run(txn);
    return run.refusal() == null ? new Outcome.NestedTxn(newest, result) : run.refusal();
  }
}
