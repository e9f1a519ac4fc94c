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
    return switch (request) {
      case Request.Change change -> refuse(change.command(), maxValueBytes);
      case Request.Read(Step.Branch txn, _) ->
          refuse(txn.mayChange() ? "a change in a read" : txn.fault());
      case Request.LeaseKeepAlive(long lease) -> refuseLease(lease);
      case Request.LeaseTime(long lease) -> refuseLease(lease);
      case Request.Get _,
          Request.Keys _,
          Request.Leases _,
          Request.Watch _,
          Request.Wait _,
          Request.WatchLeader _,
          Request.Backup _,
          Request.BackupPiece _,
          Request.Add _,
          Request.Remove _,
          Request.Move _,
          Request.Transfer _,
          Request.Ping _,
          Request.Status _,
          Request.ListNodes _,
          Request.Probe _,
          Request.Stop _ ->
          null;
    };
  }

  private static @Nullable Failed refuse(StoreCommand command, int maxValueBytes) {
    return switch (command) {
      case StoreCommand.OfKey ofKey -> {
        Failed failed = refuse(ofKey.key(), ofKey.value(), maxValueBytes);
        yield failed == null ? refuseNumbers(ofKey) : failed;
      }
      case StoreCommand.Txn txn -> refuse(txn, maxValueBytes);
      case StoreCommand.NestedTxn nested -> {
        Failed failed = refuse(nested.fault());
        yield failed == null ? refuse(nested.txn(), maxValueBytes) : failed;
      }
      case StoreCommand.Compact(_, long revision) -> refuseRevision(revision);
      case StoreCommand.Advance(_, long revision) -> refuseRevision(revision);
      case StoreCommand.LeaseGrant grant -> refuseTtl(grant.ttlMs());
      case StoreCommand.LeaseRevoke(_, long lease) -> refuseLease(lease);
      case StoreCommand.OfLeader _ ->
          Failed.of(
              ErrorCode.BAD_REQUEST,
              "only the leader expires leases and chooses their ids",
              "grant or revoke the lease instead");
    };
  }

  private static @Nullable Failed refuseNumbers(StoreCommand.OfKey command) {
    return switch (command) {
      case StoreCommand.Put put -> refuseLease(put.lease());
      case StoreCommand.CompareAndSet cas -> {
        Failed failed = refuseRevision(cas.expected());
        yield failed == null ? refuseLease(cas.lease()) : failed;
      }
      case StoreCommand.Delete _ -> null;
    };
  }

  private static @Nullable Failed refuseTtl(long ttlMs) {
    return ttlMs >= StoreLimits.MIN_LEASE_TTL_MS && ttlMs <= StoreLimits.MAX_LEASE_TTL_MS
        ? null
        : Failed.of(
            ErrorCode.BAD_REQUEST,
            "the ttl is " + ttlMs + " ms",
            "it must be from "
                + StoreLimits.MIN_LEASE_TTL_MS
                + " to "
                + StoreLimits.MAX_LEASE_TTL_MS);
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
    for (List<Step> list : List.of(txn.then(), txn.otherwise())) {
      for (Step step : list) {
        Failed failed =
            switch (step) {
              case Step.Put(Bytes key, _, Bytes value, _) ->
                  refuse(key, value == null ? Bytes.EMPTY : value, maxValueBytes);
              case Step.Branch branch -> refuse(branch, maxValueBytes);
              case Step.Delete _, Step.Read _ -> null;
            };
        if (failed != null) {
          return failed;
        }
      }
    }
    return null;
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
