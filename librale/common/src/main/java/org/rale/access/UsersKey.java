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

  /** The lowest key that clients can use. */
  private static final Bytes NEXT = Bytes.wrap(new byte[2]);

  private static final KeyRange ONLY = KeyRange.of(KEY);

  private UsersKey() {}

  /** Returns the request without the key, or null if the request is about the key itself. */
  public static @Nullable Request hide(Request request) {
    return switch (request) {
      case Request.Get get -> isKey(get.key()) ? null : request;
      case Request.Change change -> hide(change);
      case Request.Read read when touches(read.txn()) -> {
        Step.Branch txn = hide(read.txn());
        yield txn == null ? null : new Request.Read(txn, read.local());
      }
      case Request.Wait wait -> isKey(wait.key()) ? null : request;
      // Hiding the key removes one from the reply, so request one more.
      case Request.Keys(Bytes prefix, int limit) ->
          KEY.startsWith(prefix) && limit < Limits.MAX_KEYS
              ? new Request.Keys(prefix, limit + 1)
              : request;
      case Request.Read _,
          Request.Watch _,
          Request.LeaseKeepAlive _,
          Request.LeaseTime _,
          Request.Leases _,
          Request.Ping _,
          Request.Status _,
          Request.ListNodes _,
          Request.WatchLeader _,
          Request.Backup _,
          Request.BackupPiece _,
          Request.Add _,
          Request.Remove _,
          Request.Move _,
          Request.Transfer _,
          Request.Probe _,
          Request.Stop _ ->
          request;
    };
  }

  private static @Nullable Request hide(Request.Change change) {
    return switch (change.command()) {
      case StoreCommand.OfKey ofKey -> isKey(ofKey.key()) ? null : change;
      case StoreCommand.Txn txn -> names(txn) ? null : change;
      case StoreCommand.NestedTxn nested when touches(nested.txn()) -> {
        Step.Branch txn = hide(nested.txn());
        yield txn == null ? null : change.with(new StoreCommand.NestedTxn(nested.origin(), txn));
      }
      case StoreCommand.NestedTxn _,
          StoreCommand.Compact _,
          StoreCommand.Advance _,
          StoreCommand.LeaseGrant _,
          StoreCommand.LeaseRevoke _,
          StoreCommand.OfLeader _ ->
          change;
    };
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
    return switch (step) {
      case Step.Put put -> isKey(put.key());
      case Step.Delete delete -> touches(delete.range());
      case Step.Read read -> touches(read.range());
      case Step.Branch txn ->
          txn.compares().stream().anyMatch(compare -> touches(compare.range()))
              || txn.then().stream().anyMatch(UsersKey::touches)
              || txn.otherwise().stream().anyMatch(UsersKey::touches);
    };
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
    return switch (step) {
      case Step.Put put -> isKey(put.key()) ? null : put;
      case Step.Delete delete -> {
        KeyRange range = hide(delete.range());
        yield range == null ? null : new Step.Delete(range, delete.previous());
      }
      case Step.Read read -> {
        KeyRange range = hide(read.range());
        yield range == null ? null : new Step.Read(range, read.limit(), read.at(), read.extent());
      }
      case Step.Branch txn -> hide(txn);
    };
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
      if (!keys.isEmpty() && isKey(keys.getFirst())) {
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
