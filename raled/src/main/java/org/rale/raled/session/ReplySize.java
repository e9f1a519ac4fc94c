package org.rale.raled.session;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.dstore.Item;
import org.rale.dstore.KeyChange;
import org.rale.dstore.StepResult;
import org.rale.dstore.StepResult.KeyItem;
import org.rale.dstore.TxnResult;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Estimates the memory that a reply keeps alive. Keys and values count in full: the reply shares
 * them with the table, but may outlive them there.
 */
public final class ReplySize {
  /** The objects around a key, in the reply and in its protobuf message. */
  private static final int ROW_BYTES = 128;

  /** A value up to this length is no larger than its request, and not worth counting. */
  private static final int SHORT_VALUE_BYTES = Request.FIXED_BYTES;

  private ReplySize() {}

  /** Returns the size in bytes; 0 for short replies. */
  public static long of(Response response) {
    if (response instanceof Response.Value value) {
      return value.value().length() <= SHORT_VALUE_BYTES ? 0 : value.value().length();
    } else if (response instanceof Response.NestedTxn txn) {
      return of(txn.result());
    } else if (response instanceof Response.Events events) {
      return events.changes().stream().mapToLong(ReplySize::of).sum();
    } else if (response instanceof Response.KeyList list) {
      return ofKeys(list.keys());
    } else if (response instanceof Response.LeaseTime time) {
      return ofKeys(time.keys());
    } else if (response instanceof Response.Txn txn) {
      return txn.results().stream().mapToLong(ReplySize::of).sum();
    } else if (response instanceof Response.LeaseList list) {
      return (long) ROW_BYTES * list.leases().size();
    }
    return response instanceof Response.BackupPart part ? part.data().length() : 0;
  }

  private static long of(StepResult result) {
    long bytes = 0;
    if (result instanceof StepResult.Branch branch) {
      for (StepResult step : branch.results()) {
        bytes += of(step);
      }
    } else if (result instanceof StepResult.Found found) {
      bytes = (long) ROW_BYTES * found.items().size() + found.bytes();
    } else if (result instanceof StepResult.Deleted deleted) {
      bytes = ofRows(deleted.previous());
    } else if (result instanceof StepResult.Stored stored) {
      bytes = stored.previous() == null ? 0 : ofRows(List.of(stored.previous()));
    } else {
      throw new IllegalStateException("unexpected " + result.getClass());
    }
    return bytes;
  }

  private static long of(TxnResult result) {
    Bytes value = result instanceof TxnResult.Got got ? got.value() : null;
    return value == null ? 0 : value.length();
  }

  /** Returns the size of one event in bytes. */
  public static long of(KeyChange change) {
    return ofRow(change.key(), change.item())
        + (change.previous() == null ? 0 : ofRow(change.key(), change.previous()));
  }

  private static long ofRows(List<KeyItem> rows) {
    long bytes = 0;
    for (KeyItem row : rows) {
      bytes += ofRow(row.key(), row.item());
    }
    return bytes;
  }

  private static long ofKeys(List<Bytes> keys) {
    return keys.stream().mapToLong(key -> ofRow(key, null)).sum();
  }

  private static long ofRow(Bytes key, @Nullable Item item) {
    return (long) ROW_BYTES + key.length() + (item == null ? 0 : item.value().length());
  }
}
