package org.rale.replica.node;

import org.jspecify.annotations.Nullable;
import org.rale.dstore.StoreCommand;
import org.rale.request.Request;

/** What a failure calls each request, and which check can show its unknown outcome. */
final class RequestWording {
  private RequestWording() {}

  /** Names a request, as the subject of a sentence. */
  static String what(Request request) {
    return switch (request) {
      case Request.Change change -> what(change.command());
      case Request.Add add -> "ADD of node " + add.id();
      case Request.Remove remove -> "REMOVE of node " + remove.id();
      case Request.Move move -> "MOVE of node " + move.id();
      case Request.Transfer _ -> "the hand-over";
      case Request.Ping _,
          Request.Status _,
          Request.ListNodes _,
          Request.WatchLeader _,
          Request.Watch _,
          Request.Wait _,
          Request.Get _,
          Request.Read _,
          Request.Keys _,
          Request.Leases _,
          Request.LeaseKeepAlive _,
          Request.LeaseTime _,
          Request.Backup _,
          Request.BackupPiece _,
          Request.Probe _,
          Request.Stop _ ->
          "the request";
    };
  }

  private static String what(StoreCommand command) {
    return switch (command) {
      case StoreCommand.Put put -> ofKey("PUT", put);
      case StoreCommand.Delete delete -> ofKey("DELETE", delete);
      case StoreCommand.CompareAndSet cas -> ofKey("CAS", cas);
      case StoreCommand.Txn _, StoreCommand.NestedTxn _ -> "the transaction";
      case StoreCommand.Advance _ -> "the change of format";
      case StoreCommand.Compact _ -> "the compaction";
      case StoreCommand.LeaseGrant _ -> "LEASE GRANT";
      case StoreCommand.LeaseRevoke revoke -> "LEASE REVOKE of " + revoke.lease();
      case StoreCommand.OfLeader _ -> "the request";
    };
  }

  private static String ofKey(String verb, StoreCommand.OfKey command) {
    return verb + " of " + command.key().toText();
  }

  /** Returns the hint for a request whose outcome is unknown, or null if no check can show it. */
  static @Nullable String check(Request request) {
    return switch (request) {
      case Request.Change change -> check(change.command());
      case Request.Add _, Request.Remove _, Request.Move _, Request.Transfer _ ->
          "check LIST before you try again";
      case Request.Ping _,
          Request.Status _,
          Request.ListNodes _,
          Request.WatchLeader _,
          Request.Watch _,
          Request.Wait _,
          Request.Get _,
          Request.Read _,
          Request.Keys _,
          Request.Leases _,
          Request.LeaseKeepAlive _,
          Request.LeaseTime _,
          Request.Backup _,
          Request.BackupPiece _,
          Request.Probe _,
          Request.Stop _ ->
          null;
    };
  }

  private static @Nullable String check(StoreCommand command) {
    return switch (command) {
      case StoreCommand.OfKey _ -> "read the key before you write again";
      case StoreCommand.NestedTxn nested when nested.txn().coversRange() ->
          "list the keys with KEYS before you write again";
      case StoreCommand.Txn _, StoreCommand.NestedTxn _ -> "read the keys before you write again";
      // The client does not know the lease's id, so it could not find the lease in a list.
      case StoreCommand.LeaseGrant _ ->
          "request another lease; if this one was granted, it expires by itself";
      case StoreCommand.LeaseRevoke _ -> "check LEASE LIST before you try again";
      // A failed read of an old revision proves nothing, because nodes also forget by themselves.
      case StoreCommand.Compact _ ->
          "send it again; it fails as too old if the compaction has happened";
      case StoreCommand.Advance _, StoreCommand.OfLeader _ -> null;
    };
  }
}
