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
    return switch (response) {
      case Response.Value value ->
          value.value().length() <= SHORT_VALUE_BYTES ? 0 : value.value().length();
      case Response.Stored _, Response.Deleted _ -> 0;
      case Response.NestedTxn txn -> of(txn.result());
      case Response.Events events -> events.changes().stream().mapToLong(ReplySize::of).sum();
      case Response.KeyList list -> ofKeys(list.keys());
      case Response.LeaseTime time -> ofKeys(time.keys());
      case Response.Txn txn -> txn.results().stream().mapToLong(ReplySize::of).sum();
      case Response.LeaseList list -> (long) ROW_BYTES * list.leases().size();
      case Response.BackupPart part -> part.data().length();
      case Response.Failed _,
          Response.LeaseKept _,
          Response.LeaseGranted _,
          Response.LeaseRevoked _,
          Response.Compacted _,
          Response.Pong _,
          Response.Probed _,
          Response.Stopping _,
          Response.BackupBegun _,
          Response.Added _,
          Response.Removed _,
          Response.Moved _,
          Response.Transferred _,
          Response.Leader _,
          Response.Nodes _,
          Response.StatusReport _ ->
          0;
    };
  }

  private static long of(StepResult result) {
    return switch (result) {
      case StepResult.Stored stored ->
          stored.previous() == null ? 0 : ofRows(List.of(stored.previous()));
      case StepResult.Found found -> (long) ROW_BYTES * found.items().size() + found.bytes();
      case StepResult.Deleted deleted -> ofRows(deleted.previous());
      case StepResult.Branch branch -> {
        long bytes = 0;
        for (StepResult step : branch.results()) {
          bytes += of(step);
        }
        yield bytes;
      }
    };
  }

  private static long of(TxnResult result) {
    return switch (result) {
      case TxnResult.Got got -> got.value() == null ? 0 : got.value().length();
      case TxnResult.Stored _, TxnResult.Deleted _ -> 0;
    };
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
