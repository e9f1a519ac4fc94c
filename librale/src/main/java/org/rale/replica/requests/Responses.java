package org.rale.replica.requests;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.dstore.Item;
import org.rale.dstore.KeyChange;
import org.rale.dstore.Outcome;
import org.rale.dstore.StepResult;
import org.rale.dstore.TxnResult;
import org.rale.replica.node.Failures;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/** Turns the table's outcome of a command into the response to the client. */
public final class Responses {
  /**
   * About the memory that a lease, a change or a result of a transaction takes, in bytes, without
   * key and value.
   */
  private static final int PART_BYTES = 64;

  private Responses() {}

  public static Response of(Request request, Outcome outcome) {
    if (outcome instanceof Outcome.Stored stored) {
      return new Response.Stored(stored.revision(), stored.createdRevision(), stored.version());
    }
    if (outcome instanceof Outcome.Deleted deleted) {
      return new Response.Deleted(deleted.count(), deleted.revision());
    }
    if (outcome instanceof Outcome.Mismatch mismatch) {
      return Failed.revisionMismatch(mismatch.revision());
    }
    if (outcome instanceof Outcome.Txn txn) {
      return of(txn);
    }
    if (outcome instanceof Outcome.NestedTxn txn) {
      return new Response.NestedTxn(txn.revision(), txn.result());
    }
    if (outcome instanceof Outcome.Refused refused) {
      return Failures.refused(refused);
    }
    if (outcome instanceof Outcome.UnknownRevision unknown) {
      return Failures.unknownRevision(unknown.revision(), unknown.nearest());
    }
    if (outcome instanceof Outcome.Compacted compacted) {
      return new Response.Compacted(compacted.revision());
    }
    if (outcome instanceof Outcome.Applied) {
      return Failures.unknownOutcome(request, "it was applied, but its result is no longer known");
    }
    if (outcome instanceof Outcome.LeaseGranted granted) {
      return new Response.LeaseGranted(granted.lease(), granted.ttlMs());
    }
    if (outcome instanceof Outcome.LeaseEnded ended) {
      return new Response.LeaseRevoked(ended.lease(), ended.deleted(), ended.revision());
    }
    if (outcome instanceof Outcome.LeaseMissing missing) {
      return Failures.leaseNotFound(missing.lease());
    }
    if (outcome instanceof Outcome.LeaseLimit limit) {
      return Failures.leaseLimit(limit.lease());
    }
    if (outcome instanceof Outcome.Forgotten) {
      return Failures.unknownOutcome(
          request, "it was sent before, and its outcome is no longer known");
    }
    throw new IllegalStateException("unexpected " + outcome.getClass());
  }

  public static Response.Txn of(Outcome.Txn txn) {
    return new Response.Txn(txn.succeeded(), txn.revision(), txn.results());
  }

  /** About the size of these changes in bytes. */
  static long bytes(List<KeyChange> changes) {
    long bytes = 0;
    for (KeyChange change : changes) {
      bytes += PART_BYTES + change.key().length() + bytes(change.item()) + bytes(change.previous());
    }
    return bytes;
  }

  private static long bytes(@Nullable Item item) {
    return item == null ? 0 : item.value().length();
  }

  private static long bytes(StepResult.Branch branch) {
    long bytes = 0;
    for (StepResult result : branch.results()) {
      if (result instanceof StepResult.Found found) {
        bytes += (long) PART_BYTES * found.items().size() + found.bytes();
      } else if (result instanceof StepResult.Branch inner) {
        bytes += bytes(inner);
      }
    }
    return bytes;
  }

  /**
   * About the size of what a transaction read or of a list of leases or of their keys, in bytes; 0
   * for other responses.
   */
  static long bytes(Response response) {
    if (response instanceof Response.LeaseList list) {
      return (long) PART_BYTES * list.leases().size();
    }
    if (response instanceof Response.LeaseTime time) {
      return (long) PART_BYTES * time.keys().size();
    }
    if (response instanceof Response.NestedTxn txn) {
      return bytes(txn.result());
    }
    long bytes = 0;
    if (response instanceof Response.Txn txn) {
      for (TxnResult result : txn.results()) {
        Bytes value = result instanceof TxnResult.Got got ? got.value() : null;
        bytes += PART_BYTES + (value == null ? 0 : value.length());
      }
    }
    return bytes;
  }
}
