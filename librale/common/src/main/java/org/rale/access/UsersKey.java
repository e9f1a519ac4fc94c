package org.rale.access;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.dstore.Compare;
import org.rale.dstore.KeyChange;
import org.rale.dstore.KeyRange;
import org.rale.dstore.RangeCompare;
import org.rale.dstore.Step;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnOp;
import org.rale.request.Limits;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * The key that stores the users and roles. Clients can neither see nor write it: a range that would
 * include it starts after it, so that deleting all keys does not delete the users.
 */
public final class UsersKey {
  /** A single zero byte, the lowest possible key. */
  public static final Bytes KEY = Bytes.wrap(new byte[1]);

  /** The next key after it. */
  private static final Bytes NEXT = Bytes.wrap(new byte[2]);

  private static final KeyRange ONLY = KeyRange.of(KEY);

  private UsersKey() {}

  /** Returns the request without the key, or null if the request is about the key itself. */
  public static @Nullable Request hide(Request request) {
    if (request instanceof Request.Get get) {
      return isKey(get.key()) ? null : request;
    } else if (request instanceof Request.Wait wait) {
      return isKey(wait.key()) ? null : request;
    } else if (request instanceof Request.Keys keys) {
      // Hiding the key removes one from the reply, so request one more.
      return KEY.startsWith(keys.prefix()) && keys.limit() < Limits.MAX_KEYS
          ? new Request.Keys(keys.prefix(), keys.limit() + 1)
          : request;
    } else if (request instanceof Request.Read read) {
      if (!touches(read.txn())) {
        return read;
      }
      Step.Branch txn = hide(read.txn());
      return txn == null ? null : new Request.Read(txn, read.local());
    } else if (request instanceof Request.Change change) {
      return hide(change);
    }
    if (request instanceof Request.Ping
        || request instanceof Request.Status
        || request instanceof Request.ListNodes
        || request instanceof Request.WatchLeader
        || request instanceof Request.Watch
        || request instanceof Request.Leases
        || request instanceof Request.LeaseKeepAlive
        || request instanceof Request.LeaseTime
        || request instanceof Request.Backup
        || request instanceof Request.BackupPiece
        || request instanceof Request.Add
        || request instanceof Request.Remove
        || request instanceof Request.Move
        || request instanceof Request.Transfer
        || request instanceof Request.Probe
        || request instanceof Request.Stop) {
      return request;
    }
    throw new IllegalStateException("unexpected " + request.getClass());
  }

  private static @Nullable Request hide(Request.Change change) {
    StoreCommand command = change.command();
    if (command instanceof StoreCommand.OfKey ofKey) {
      return isKey(ofKey.key()) ? null : change;
    } else if (command instanceof StoreCommand.Txn txn) {
      return names(txn) ? null : change;
    } else if (command instanceof StoreCommand.NestedTxn nested && touches(nested.txn())) {
      Step.Branch txn = hide(nested.txn());
      return txn == null ? null : change.with(new StoreCommand.NestedTxn(nested.origin(), txn));
    }
    if (command instanceof StoreCommand.NestedTxn
        || command instanceof StoreCommand.Compact
        || command instanceof StoreCommand.Advance
        || command instanceof StoreCommand.LeaseGrant
        || command instanceof StoreCommand.LeaseRevoke
        || command instanceof StoreCommand.OfLeader) {
      return change;
    }
    throw new IllegalStateException("unexpected " + command.getClass());
  }

  private static boolean names(StoreCommand.Txn txn) {
    for (Compare compare : txn.compares()) {
      if (isKey(compare.key())) {
        return true;
      }
    }
    for (List<TxnOp> list : List.of(txn.then(), txn.otherwise())) {
      for (TxnOp op : list) {
        if (isKey(op.key())) {
          return true;
        }
      }
    }
    return false;
  }

  /** Whether any part of the transaction starts before the first client key. */
  private static boolean touches(Step step) {
    if (step instanceof Step.Put put) {
      return isKey(put.key());
    } else if (step instanceof Step.Delete delete) {
      return touches(delete.range());
    } else if (step instanceof Step.Read read) {
      return touches(read.range());
    }
    Step.Branch txn = (Step.Branch) step;
    return txn.compares().stream().anyMatch(compare -> touches(compare.range()))
        || txn.then().stream().anyMatch(UsersKey::touches)
        || txn.otherwise().stream().anyMatch(UsersKey::touches);
  }

  private static boolean touches(KeyRange range) {
    return range.from().compareTo(NEXT) < 0;
  }

  /** Returns null if a part names the key. */
  private static Step.@Nullable Branch hide(Step.Branch txn) {
    List<RangeCompare> compares = new ArrayList<>();
    for (RangeCompare compare : txn.compares()) {
      KeyRange range = hide(compare.range());
      if (range == null) {
        return null;
      }
      compares.add(
          new RangeCompare(
              range, compare.target(), compare.relation(), compare.number(), compare.value()));
    }
    List<Step> then = hide(txn.then());
    List<Step> otherwise = hide(txn.otherwise());
    return then == null || otherwise == null ? null : new Step.Branch(compares, then, otherwise);
  }

  private static @Nullable List<Step> hide(List<Step> steps) {
    List<Step> hidden = new ArrayList<>();
    for (Step step : steps) {
      Step next = hide(step);
      if (next == null) {
        return null;
      }
      hidden.add(next);
    }
    return hidden;
  }

  private static @Nullable Step hide(Step step) {
    if (step instanceof Step.Put put) {
      return isKey(put.key()) ? null : put;
    } else if (step instanceof Step.Delete delete) {
      KeyRange range = hide(delete.range());
      return range == null ? null : new Step.Delete(range, delete.previous());
    } else if (step instanceof Step.Read read) {
      KeyRange range = hide(read.range());
      return range == null ? null : new Step.Read(range, read.limit(), read.at(), read.extent());
    }
    return hide((Step.Branch) step);
  }

  /** Returns null if the range has only the key. */
  private static @Nullable KeyRange hide(KeyRange range) {
    if (!touches(range)) {
      return range;
    }
    return range.equals(ONLY) ? null : new KeyRange(NEXT, range.end());
  }

  /**
   * Returns the reply without the key.
   *
   * @param request the client's original request
   */
  public static Response hide(Request request, Response response) {
    if (response instanceof Response.KeyList list && request instanceof Request.Keys asked) {
      List<Bytes> keys = list.keys();
      if (!keys.isEmpty() && isKey(keys.get(0))) {
        keys = keys.subList(1, keys.size());
      }
      boolean more = keys.size() > asked.limit();
      return new Response.KeyList(
          more ? keys.subList(0, asked.limit()) : keys, list.truncated() || more, list.revision());
    }
    if (response instanceof Response.Events events) {
      for (KeyChange change : events.changes()) {
        if (isKey(change.key())) {
          return new Response.Events(
              events.changes().stream().filter(each -> !isKey(each.key())).toList(),
              events.revision());
        }
      }
    }
    return response;
  }

  private static boolean isKey(Bytes key) {
    return key.length() == 1 && key.at(0) == 0;
  }
}
