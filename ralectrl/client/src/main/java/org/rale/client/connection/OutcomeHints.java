package org.rale.client.connection;

import org.jspecify.annotations.Nullable;
import org.rale.dstore.StoreCommand;
import org.rale.request.AccessRequest;
import org.rale.request.Request;

/**
 * The hints for a request whose outcome is unknown. Each names a check that can show the outcome,
 * and is null if there is none or if the request can simply be repeated.
 */
final class OutcomeHints {
  private OutcomeHints() {}

  static @Nullable String of(Request request) {
    return switch (request) {
      case Request.Change change -> of(change.command());
      case Request.Add _, Request.Remove _ ->
          "Check with LIST whether the node is a member before you retry.";
      case Request.Transfer _ -> "Check with LIST which node is the leader before you retry.";
      case Request.Stop _ -> "Check with PING whether the node is still running.";
      case Request.Move _, Request.Probe _, Request.Backup _, Request.BackupPiece _ -> null;
      case Request.Get _, Request.Read _, Request.Keys _, Request.Watch _, Request.Wait _ -> null;
      case Request.Leases _, Request.LeaseKeepAlive _, Request.LeaseTime _ -> null;
      case Request.Ping _, Request.Status _, Request.ListNodes _, Request.WatchLeader _ -> null;
    };
  }

  private static @Nullable String of(StoreCommand command) {
    return switch (command) {
      case StoreCommand.OfKey _ -> "Read the key with GET before you write again.";
      case StoreCommand.Txn _ -> "Read the transaction's keys with GET before you write again.";
      // The only nested transaction that a client can send is the deletion of a prefix.
      case StoreCommand.NestedTxn _ -> "List the keys with KEYS before you delete again.";
      case StoreCommand.LeaseGrant _ ->
          "Request another lease. If this one was granted, it will expire by itself.";
      case StoreCommand.LeaseRevoke _ -> "Check with LEASE list whether the lease still exists.";
      case StoreCommand.Compact _ ->
          "Send it again. It fails as too old if the compaction has happened.";
      case StoreCommand.Advance _, StoreCommand.OfLeader _ -> null;
    };
  }

  static @Nullable String of(AccessRequest request) {
    return switch (request) {
      case AccessRequest.SetPassword _ ->
          "Check whether the user can log in with the new password.";
      case AccessRequest.AddUser _,
          AccessRequest.RemoveUser _,
          AccessRequest.GrantRole _,
          AccessRequest.RevokeRole _,
          AccessRequest.AddRole _,
          AccessRequest.RemoveRole _,
          AccessRequest.GrantRights _,
          AccessRequest.RevokeRights _ ->
          "Check the result with USER list and ROLE list.";
      case AccessRequest.Login _, AccessRequest.ListUsers _, AccessRequest.ListRoles _ -> null;
      case AccessRequest.CreateToken _, AccessRequest.Join _ -> null;
      case AccessRequest.Rotate _, AccessRequest.RotationStep _ -> null;
    };
  }
}
