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

  /** About the memory that a key in a list takes beside its own bytes. */
  private static final int KEY_FIXED_BYTES = 32;

  private Responses() {}

  public static Response of(Request request, Outcome outcome) {
    return switch (outcome) {
      case Outcome.Stored(long revision, long created, long version) ->
          new Response.Stored(revision, created, version);
      case Outcome.Deleted(int count, long revision) -> new Response.Deleted(count, revision);
      case Outcome.Mismatch(long revision) -> Failed.revisionMismatch(revision);
      case Outcome.Txn txn -> of(txn);
      case Outcome.NestedTxn txn -> new Response.NestedTxn(txn.revision(), txn.result());
      case Outcome.Refused refused -> Failures.refused(refused);
      case Outcome.UnknownRevision(long revision, long nearest) ->
          Failures.unknownRevision(revision, nearest);
      case Outcome.Compacted(long revision) -> new Response.Compacted(revision);
      case Outcome.Applied _ ->
          Failures.unknownOutcome(request, "it was applied, but its result is no longer known");
      case Outcome.LeaseGranted(long lease, long ttlMs) -> new Response.LeaseGranted(lease, ttlMs);
      case Outcome.LeaseEnded(long lease, int deleted, long revision) ->
          new Response.LeaseRevoked(lease, deleted, revision);
      case Outcome.LeaseMissing(long lease) -> Failures.leaseNotFound(lease);
      case Outcome.LeaseLimit(long lease) -> Failures.leaseLimit(lease);
      case Outcome.Forgotten _ ->
          Failures.unknownOutcome(
              request, "it was sent before, and its outcome is no longer known");
    };
  }

  public static Response.Txn of(Outcome.Txn txn) {
    return new Response.Txn(txn.succeeded(), txn.revision(), txn.results());
  }

  /** Estimates the size of these changes in bytes. */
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
      bytes +=
          switch (result) {
            case StepResult.Found found -> (long) PART_BYTES * found.items().size() + found.bytes();
            case StepResult.Branch inner -> bytes(inner);
            case StepResult.Stored _, StepResult.Deleted _ -> 0;
          };
    }
    return bytes;
  }

  /** Estimates the size in bytes of the part of a read's reply that varies in length. */
  static long bytes(Response response) {
    return switch (response) {
      case Response.Value value -> value.value().length();
      case Response.KeyList list ->
          list.keys().stream().mapToLong(key -> KEY_FIXED_BYTES + key.length()).sum();
      case Response.Txn txn -> bytes(txn);
      case Response.NestedTxn txn -> bytes(txn.result());
      case Response.LeaseList list -> (long) PART_BYTES * list.leases().size();
      case Response.LeaseTime time -> (long) PART_BYTES * time.keys().size();
      case Response.BackupPart part -> part.data().length();
      case Failed _, Response.LeaseKept _, Response.BackupBegun _ -> 0;
      // PendingReads gives none of these.
      case Response.Stored _,
          Response.Deleted _,
          Response.Compacted _,
          Response.Events _,
          Response.Leader _,
          Response.LeaseGranted _,
          Response.LeaseRevoked _,
          Response.Added _,
          Response.Removed _,
          Response.Moved _,
          Response.Transferred _,
          Response.Nodes _,
          Response.StatusReport _,
          Response.Pong _,
          Response.Probed _,
          Response.Stopping _ ->
          0;
    };
  }

  private static long bytes(Response.Txn txn) {
    long bytes = 0;
    for (TxnResult result : txn.results()) {
      Bytes value = result instanceof TxnResult.Got got ? got.value() : null;
      bytes += PART_BYTES + (value == null ? 0 : value.length());
    }
    return bytes;
  }
}
