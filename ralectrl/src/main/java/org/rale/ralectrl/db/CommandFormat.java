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
    if (command instanceof StoreCommand.OfKey ofKey) {
      return text(ofKey);
    }
    if (command instanceof StoreCommand.Txn txn) {
      return txn(txn.compares(), txn.then(), txn.otherwise());
    }
    if (command instanceof StoreCommand.NestedTxn nested) {
      Step.Branch txn = nested.txn();
      return txn(txn.compares(), txn.then(), txn.otherwise());
    }
    if (command instanceof StoreCommand.Compact compact) {
      return name(command) + " " + compact.revision();
    }
    if (command instanceof StoreCommand.Advance advance) {
      return name(command) + " " + advance.revision();
    }
    if (command instanceof StoreCommand.SkipLeaseIds
        || command instanceof StoreCommand.AllowLeaseKinds) {
      return name(command);
    }
    return command instanceof StoreCommand.LeaseGrant grant
        ? name(command) + " " + grant.ttlMs() + " ms" + kind(grant).map(" "::concat).orElse("")
        : name(command) + " " + lease(command);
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
    if (command instanceof StoreCommand.OfKey ofKey) {
      json(line, ofKey);
    } else if (command instanceof StoreCommand.Txn txn) {
      line.field("compare", txn.compares().size());
      line.field("then", txn.then().size()).field("else", txn.otherwise().size());
    } else if (command instanceof StoreCommand.NestedTxn nested) {
      line.field("compare", nested.txn().compares().size());
      line.field("then", nested.txn().then().size());
      line.field("else", nested.txn().otherwise().size());
    } else if (command instanceof StoreCommand.Compact compact) {
      line.field("revision", compact.revision());
    } else if (command instanceof StoreCommand.Advance advance) {
      line.field("revision", advance.revision());
    } else if (command instanceof StoreCommand.LeaseGrant grant) {
      line.field("ttl_ms", grant.ttlMs());
      kind(grant).ifPresent(kind -> line.field("kind", kind));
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
    if (command instanceof StoreCommand.Put put) {
      return put.lease();
    }
    if (command instanceof StoreCommand.CompareAndSet cas) {
      return cas.lease();
    }
    if (command instanceof StoreCommand.LeaseRevoke revoke) {
      return revoke.lease();
    }
    return command instanceof StoreCommand.LeaseExpire expire ? expire.lease() : 0;
  }

  private static String name(StoreCommand command) {
    if (command instanceof StoreCommand.Put) {
      return "PUT";
    }
    if (command instanceof StoreCommand.CompareAndSet) {
      return "CAS";
    }
    if (command instanceof StoreCommand.Delete) {
      return "DELETE";
    }
    if (command instanceof StoreCommand.Txn || command instanceof StoreCommand.NestedTxn) {
      return "TXN";
    }
    if (command instanceof StoreCommand.Compact) {
      return "COMPACT";
    }
    if (command instanceof StoreCommand.LeaseGrant) {
      return "LEASE GRANT";
    }
    if (command instanceof StoreCommand.Advance) {
      return "ADVANCE";
    }
    if (command instanceof StoreCommand.SkipLeaseIds) {
      return "SKIP LEASE IDS";
    }
    if (command instanceof StoreCommand.AllowLeaseKinds) {
      return "ALLOW LEASE KINDS";
    }
    if (command instanceof StoreCommand.LeaseRevoke) {
      return "LEASE REVOKE";
    }
    if (command instanceof StoreCommand.LeaseExpire) {
      return "LEASE EXPIRE";
    }
    throw new IllegalStateException("unexpected " + command.getClass());
  }
}
