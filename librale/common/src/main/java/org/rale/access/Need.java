package org.rale.access;

import java.util.ArrayList;
import java.util.List;
import org.rale.bytes.Bytes;
import org.rale.dstore.Compare;
import org.rale.dstore.KeyRange;
import org.rale.dstore.RangeCompare;
import org.rale.dstore.Step;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnOp;
import org.rale.request.AccessRight.Kind;
import org.rale.request.Request;

/** The permission that a request requires. This is the only class that decides it. */
public sealed interface Need {
  /** Open to all clients. */
  record Nothing() implements Need {}

  /** Open to any user, and to a node that has neither secret nor certificate. */
  record State() implements Need {}

  /** Open to any user. */
  record Login() implements Need {}

  /** Requires a user with a right on each of these ranges. */
  record Keys(List<Part> parts) implements Need {
    public Keys {
      parts = List.copyOf(parts);
    }
  }

  /**
   * A right on a range of keys.
   *
   * @param kind not {@link Kind#ADMIN}
   */
  record Part(Kind kind, KeyRange range) {}

  /** Requires the right to write at least one key. */
  record AnyWrite() implements Need {}

  /** Requires the right to write all keys of the lease. */
  record KeysOfLease(long lease) implements Need {}

  /** Requires an administrator. */
  record Admin() implements Need {}

  /** Returns the permission that the request requires. */
  static Need of(Request request) {
    if (request instanceof Request.Ping) {
      return new Nothing();
    } else if (request instanceof Request.Get get) {
      return keys(Kind.READ, KeyRange.of(get.key()));
    } else if (request instanceof Request.Change change) {
      return of(change.command());
    } else if (request instanceof Request.Wait wait) {
      return keys(Kind.READ, KeyRange.of(wait.key()));
    } else if (request instanceof Request.Keys keys) {
      return keys(Kind.READ, KeyRange.startingWith(keys.prefix()));
    } else if (request instanceof Request.Watch watch) {
      return keys(Kind.READ, watch.range());
    } else if (request instanceof Request.Read read) {
      return of(read.txn());
    } else if (request instanceof Request.Probe probe) {
      KeyRange cluster = KeyRange.startingWith(Bytes.utf8(probe.prefix()));
      return keys(List.of(new Part(Kind.READ, cluster), new Part(Kind.WRITE, cluster)));
    } else if (request instanceof Request.Status || request instanceof Request.ListNodes) {
      return new State();
    } else if (request instanceof Request.WatchLeader
        || request instanceof Request.Leases
        || request instanceof Request.LeaseTime
        || request instanceof Request.LeaseKeepAlive) {
      return new Login();
    }
    // ADD, REMOVE, TRANSFER, BACKUP and STOP, and by default any new kind of request.
    return new Admin();
  }

  private static Need of(StoreCommand command) {
    if (command instanceof StoreCommand.OfKey ofKey) {
      return keys(Kind.WRITE, KeyRange.of(ofKey.key()));
    } else if (command instanceof StoreCommand.Txn txn) {
      List<Part> parts = new ArrayList<>();
      for (Compare compare : txn.compares()) {
        parts.add(new Part(Kind.READ, KeyRange.of(compare.key())));
      }
      for (List<TxnOp> list : List.of(txn.then(), txn.otherwise())) {
        for (TxnOp op : list) {
          parts.add(new Part(op.changes() ? Kind.WRITE : Kind.READ, KeyRange.of(op.key())));
        }
      }
      return keys(parts);
    } else if (command instanceof StoreCommand.NestedTxn nested) {
      return of(nested.txn());
    } else if (command instanceof StoreCommand.LeaseGrant) {
      return new AnyWrite();
    } else if (command instanceof StoreCommand.LeaseRevoke revoke) {
      return new KeysOfLease(revoke.lease());
    }
    // COMPACT, which discards old revisions for all clients.
    return new Admin();
  }

  private static Need of(Step.Branch txn) {
    List<Part> parts = new ArrayList<>();
    collect(txn, parts);
    return keys(parts);
  }

  private static void collect(Step.Branch txn, List<Part> parts) {
    for (RangeCompare compare : txn.compares()) {
      parts.add(new Part(Kind.READ, compare.range()));
    }
    for (List<Step> list : List.of(txn.then(), txn.otherwise())) {
      for (Step step : list) {
        if (step instanceof Step.Put put) {
          written(KeyRange.of(put.key()), put.previous(), parts);
        } else if (step instanceof Step.Delete delete) {
          written(delete.range(), delete.previous(), parts);
        } else if (step instanceof Step.Read read) {
          parts.add(new Part(Kind.READ, read.range()));
        } else if (step instanceof Step.Branch branch) {
          collect(branch, parts);
        } else {
          throw new IllegalStateException("unexpected " + step.getClass());
        }
      }
    }
  }

  /** A change that returns the previous value is also a read. */
  private static void written(KeyRange range, boolean previous, List<Part> parts) {
    parts.add(new Part(Kind.WRITE, range));
    if (previous) {
      parts.add(new Part(Kind.READ, range));
    }
  }

  private static Need keys(Kind kind, KeyRange range) {
    return new Keys(List.of(new Part(kind, range)));
  }

  /** An empty transaction reads only the revision. */
  private static Need keys(List<Part> parts) {
    return parts.isEmpty() ? new Login() : new Keys(parts);
  }

  /** Returns the keys of a range in words, for messages. */
  static String words(KeyRange range) {
    Bytes from = range.from();
    if (range.equals(KeyRange.of(from))) {
      return "key " + from.toText();
    }
    if (range.end() == null
        && from.length() <= 2
        && from.equals(Bytes.wrap(new byte[from.length()]))) {
      return "all keys";
    }
    if (range.equals(KeyRange.startingWith(from))) {
      return "keys that begin with " + from.toText();
    }
    Bytes end = range.end();
    return "keys from " + from.toText() + (end == null ? " on" : " and below " + end.toText());
  }
}
