package org.rale;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.dstore.Compare;
import org.rale.dstore.Step;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.StoreLimits;
import org.rale.dstore.TxnOp;
import org.rale.request.ErrorCode;
import org.rale.request.Limits;
import org.rale.request.Request;
import org.rale.request.Response.Failed;

/**
 * Checks the sizes in a request that a program passes to {@link Rale#submit}. The parsers of the
 * text and JSON protocols check the same limits themselves.
 */
final class Bounds {
  private Bounds() {}

  /** Returns the refusal of a request that breaks a limit, or null if it breaks none. */
  static @Nullable Failed refuse(Request request, int maxValueBytes) {
    if (request instanceof Request.Read read) {
      return refuse(read.txn().mayChange() ? "a change in a read" : read.txn().fault());
    }
    if (request instanceof Request.LeaseKeepAlive keepAlive) {
      return refuseLease(keepAlive.lease());
    }
    if (request instanceof Request.LeaseTime time) {
      return refuseLease(time.lease());
    }
    if (!(request instanceof Request.Change change)) {
      return null;
    }
    StoreCommand command = change.command();
    if (command instanceof StoreCommand.OfKey ofKey) {
      Failed failed = refuse(ofKey.key(), ofKey.value(), maxValueBytes);
      return failed == null ? refuseNumbers(ofKey) : failed;
    }
    if (command instanceof StoreCommand.LeaseRevoke revoke) {
      return refuseLease(revoke.lease());
    }
    if (command instanceof StoreCommand.Compact compact) {
      return refuseRevision(compact.revision());
    }
    if (command instanceof StoreCommand.Advance advance) {
      return refuseRevision(advance.revision());
    }
    if (command instanceof StoreCommand.Txn txn) {
      return refuse(txn, maxValueBytes);
    }
    if (command instanceof StoreCommand.NestedTxn nested) {
      Failed failed = refuse(nested.fault());
      return failed == null ? refuse(nested.txn(), maxValueBytes) : failed;
    }
    if (command instanceof StoreCommand.LeaseGrant grant
        && (grant.ttlMs() < StoreLimits.MIN_LEASE_TTL_MS
            || grant.ttlMs() > StoreLimits.MAX_LEASE_TTL_MS)) {
      return Failed.of(
          ErrorCode.BAD_REQUEST,
          "the ttl is " + grant.ttlMs() + " ms",
          "it must be from "
              + StoreLimits.MIN_LEASE_TTL_MS
              + " to "
              + StoreLimits.MAX_LEASE_TTL_MS);
    }
    return command instanceof StoreCommand.OfLeader
        ? Failed.of(
            ErrorCode.BAD_REQUEST,
            "only the leader expires leases and chooses their ids",
            "grant or revoke the lease instead")
        : null;
  }

  private static @Nullable Failed refuseNumbers(StoreCommand.OfKey command) {
    if (command instanceof StoreCommand.CompareAndSet cas) {
      Failed failed = refuseRevision(cas.expected());
      return failed == null ? refuseLease(cas.lease()) : failed;
    }
    return command instanceof StoreCommand.Put put ? refuseLease(put.lease()) : null;
  }

  /** The codecs reject negative numbers, and no lease id is negative. */
  private static @Nullable Failed refuseLease(long lease) {
    return lease >= 0
        ? null
        : Failed.of(
            ErrorCode.LEASE_NOT_FOUND, "lease not found: " + lease, "lease ids are never negative");
  }

  private static @Nullable Failed refuseRevision(long revision) {
    return revision >= 0
        ? null
        : Failed.of(ErrorCode.BAD_REQUEST, "the revision is " + revision, "revisions begin with 1");
  }

  private static @Nullable Failed refuse(@Nullable String fault) {
    return fault == null
        ? null
        : Failed.of(
            ErrorCode.BAD_REQUEST,
            "the transaction has " + fault,
            "split it into several transactions");
  }

  private static @Nullable Failed refuse(Step.Branch txn, int maxValueBytes) {
    Failed failed = null;
    for (List<Step> list : List.of(txn.then(), txn.otherwise())) {
      for (Step step : list) {
        if (failed == null && step instanceof Step.Put put) {
          Bytes value = put.value();
          failed = refuse(put.key(), value == null ? Bytes.EMPTY : value, maxValueBytes);
        } else if (failed == null && step instanceof Step.Branch branch) {
          failed = refuse(branch, maxValueBytes);
        }
      }
    }
    return failed;
  }

  private static @Nullable Failed refuse(StoreCommand.Txn txn, int maxValueBytes) {
    Failed failed = refuse(txn.fault());
    for (Compare compare : txn.compares()) {
      failed = failed == null ? refuse(compare.key(), compare.value(), maxValueBytes) : failed;
    }
    for (List<TxnOp> list : List.of(txn.then(), txn.otherwise())) {
      for (TxnOp op : list) {
        failed = failed == null ? refuse(op.key(), op.value(), maxValueBytes) : failed;
        if (failed == null && op instanceof TxnOp.Put put) {
          failed = refuseLease(put.lease());
        }
      }
    }
    return failed;
  }

  private static @Nullable Failed refuse(Bytes key, Bytes value, int maxValueBytes) {
    if (key.isEmpty()) {
      return Failed.of(ErrorCode.BAD_REQUEST, "the key is empty", "give the key at least one byte");
    }
    if (key.length() > Limits.MAX_KEY_BYTES) {
      return Failed.of(
          ErrorCode.KEY_TOO_LONG,
          "the key has "
              + key.length()
              + " bytes, at most "
              + Limits.MAX_KEY_BYTES
              + " are allowed",
          "use a shorter key");
    }
    if (value.length() > maxValueBytes) {
      return Failed.of(
          ErrorCode.VALUE_TOO_LARGE,
          "the value has " + value.length() + " bytes, at most " + maxValueBytes + " are allowed",
          "split it, or raise max_value_size on every node");
    }
    return null;
  }
}
