package org.rale.ralectrl.db;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.client.output.Quoted;
import org.rale.dstore.LeaseKind;
import org.rale.dstore.Origin;
import org.rale.dstore.Step;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;
import org.rale.protocol.JsonLine;

/**
 * Formats the changes in log entries.
 *
 * @param values whether to show values, or only their length
 */
record CommandFormat(boolean values) {

  String text(Bytes encoded) {
    StoreCommand command;
    try {
      command = StoreCodec.decode(encoded);
    } catch (MalformedException e) {
      return "unreadable: it contains " + e.getMessage();
    }
    String name = name(command);
    return switch (command) {
      case StoreCommand.OfKey ofKey -> text(ofKey);
      case StoreCommand.Txn txn -> txn(txn.compares(), txn.then(), txn.otherwise());
      case StoreCommand.NestedTxn(_, Step.Branch txn) ->
          txn(txn.compares(), txn.then(), txn.otherwise());
      case StoreCommand.Compact compact -> name + " " + compact.revision();
      case StoreCommand.Advance advance -> name + " " + advance.revision();
      case StoreCommand.LeaseGrant grant ->
          name + " " + grant.ttlMs() + " ms" + kind(grant).map(" "::concat).orElse("");
      case StoreCommand.LeaseRevoke _, StoreCommand.LeaseExpire _ -> name + " " + lease(command);
      case StoreCommand.SkipLeaseIds _, StoreCommand.AllowLeaseKinds _ -> name;
    };
  }

  private static Optional<String> kind(StoreCommand.LeaseGrant grant) {
    return grant.kind() == LeaseKind.ORDINARY
        ? Optional.empty()
        : Optional.of(grant.kind().name().toLowerCase(Locale.ROOT));
  }

  private static String txn(List<?> conditions, List<?> then, List<?> otherwise) {
    return "TXN "
        + Count.of(conditions.size(), "condition")
        + ", then "
        + Count.of(then.size(), "step")
        + ", else "
        + Count.of(otherwise.size(), "step");
  }

  private static void txn(JsonLine line, List<?> conditions, List<?> then, List<?> otherwise) {
    line.field("compare", conditions.size());
    line.field("then", then.size()).field("else", otherwise.size());
  }

  private String text(StoreCommand.OfKey command) {
    String text = name(command) + " " + Quoted.of(command.key());
    if (command instanceof StoreCommand.Delete) {
      return text;
    }
    if (command instanceof StoreCommand.CompareAndSet cas) {
      text += " at " + cas.expected();
    }
    if (lease(command) != 0) {
      text += " lease " + lease(command);
    }
    text += " " + Count.of(command.value().length(), "byte");
    return values ? text + " " + Quoted.of(command.value()) : text;
  }

  void json(JsonLine line, Bytes encoded) {
    StoreCommand command;
    try {
      command = StoreCodec.decode(encoded);
    } catch (MalformedException e) {
      line.field("command", "UNREADABLE").field("detail", "it contains " + e.getMessage());
      return;
    }
    line.field("command", name(command));
    switch (command) {
      case StoreCommand.OfKey ofKey -> json(line, ofKey);
      case StoreCommand.Txn txn -> txn(line, txn.compares(), txn.then(), txn.otherwise());
      case StoreCommand.NestedTxn(_, Step.Branch txn) ->
          txn(line, txn.compares(), txn.then(), txn.otherwise());
      case StoreCommand.Compact compact -> line.field("revision", compact.revision());
      case StoreCommand.Advance advance -> line.field("revision", advance.revision());
      case StoreCommand.LeaseGrant grant -> {
        line.field("ttl_ms", grant.ttlMs());
        kind(grant).ifPresent(kind -> line.field("kind", kind));
      }
      case StoreCommand.LeaseRevoke _, StoreCommand.LeaseExpire _ -> {}
      case StoreCommand.SkipLeaseIds _, StoreCommand.AllowLeaseKinds _ -> {}
    }
    if (lease(command) != 0) {
      line.field("lease", lease(command));
    }
    Origin origin = command.origin();
    if (origin.isPresent()) {
      String client =
          String.format(Locale.ROOT, "%016x%016x", origin.clientHigh(), origin.clientLow());
      line.field("client_id", client).field("sequence", origin.sequence());
      line.field("retry", origin.retry());
    }
  }

  private void json(JsonLine line, StoreCommand.OfKey command) {
    line.field("key", command.key());
    if (command instanceof StoreCommand.CompareAndSet cas) {
      line.field("revision", cas.expected());
    }
    if (!(command instanceof StoreCommand.Delete)) {
      line.field("value_bytes", command.value().length());
      if (values) {
        line.field("value", command.value());
      }
    }
  }

  /** Returns the lease that the command names; 0 if there is none. */
  private static long lease(StoreCommand command) {
    return switch (command) {
      case StoreCommand.Put put -> put.lease();
      case StoreCommand.CompareAndSet cas -> cas.lease();
      case StoreCommand.LeaseRevoke revoke -> revoke.lease();
      case StoreCommand.LeaseExpire expire -> expire.lease();
      case StoreCommand.Delete _, StoreCommand.Txn _, StoreCommand.NestedTxn _ -> 0;
      case StoreCommand.Compact _, StoreCommand.Advance _, StoreCommand.LeaseGrant _ -> 0;
      case StoreCommand.SkipLeaseIds _, StoreCommand.AllowLeaseKinds _ -> 0;
    };
  }

  private static String name(StoreCommand command) {
    return switch (command) {
      case StoreCommand.Put _ -> "PUT";
      case StoreCommand.CompareAndSet _ -> "CAS";
      case StoreCommand.Delete _ -> "DELETE";
      case StoreCommand.Txn _, StoreCommand.NestedTxn _ -> "TXN";
      case StoreCommand.Compact _ -> "COMPACT";
      case StoreCommand.Advance _ -> "ADVANCE";
      case StoreCommand.LeaseGrant _ -> "LEASE GRANT";
      case StoreCommand.LeaseRevoke _ -> "LEASE REVOKE";
      case StoreCommand.LeaseExpire _ -> "LEASE EXPIRE";
      case StoreCommand.SkipLeaseIds _ -> "SKIP LEASE IDS";
      case StoreCommand.AllowLeaseKinds _ -> "ALLOW LEASE KINDS";
    };
  }
}
