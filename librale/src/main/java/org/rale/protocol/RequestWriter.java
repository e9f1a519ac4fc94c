package org.rale.protocol;

import static java.util.Locale.ROOT;

import java.util.List;
import java.util.Locale;
import java.util.OptionalInt;
import org.rale.bytes.Bytes;
import org.rale.dstore.Compare;
import org.rale.dstore.KeyRange;
import org.rale.dstore.LeaseKind;
import org.rale.dstore.Origin;
import org.rale.dstore.Step;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.StoreLimits;
import org.rale.dstore.TxnOp;
import org.rale.request.AccessRequest;
import org.rale.request.AccessRight;
import org.rale.request.Request;

/** Writes requests as JSON lines, for clients. */
public final class RequestWriter {
  private RequestWriter() {}

  /**
   * Returns the request as one line, without its line end.
   *
   * @param timeoutMs how long the server may take, in milliseconds, 1 to 3,600,000; empty for the
   *     server's default
   */
  public static byte[] toJson(Request request, OptionalInt timeoutMs) {
    JsonLine line = new JsonLine(256).open('{').field("command", verb(request).toString());
    if (request instanceof Request.Get get) {
      line.shortField("key", get.key());
      if (get.local()) {
        line.field("local", true);
      }
      at(line, get.at());
    } else if (request instanceof Request.Read read) {
      range(line, read);
    } else if (request instanceof Request.Change change) {
      change(line, change.command());
    } else if (request instanceof Request.Keys keys) {
      line.shortField("prefix", keys.prefix()).field("limit", keys.limit());
    } else if (request instanceof Request.Watch watch) {
      line.shortField("prefix", watch.prefix());
      if (watch.from() >= 0) {
        line.field("from", watch.from());
      }
    } else if (request instanceof Request.Wait wait) {
      line.shortField("key", wait.key()).field("revision", wait.revision());
    } else if (request instanceof Request.Probe probe) {
      line.field("name", probe.cluster());
    } else if (request instanceof Request.Add add) {
      line.field("node_id", add.id()).field("name", add.name()).field("ip", add.host());
      line.field("rale_port", add.ralePort()).field("dstore_port", add.dstorePort());
    } else if (request instanceof Request.Move move) {
      line.field("node_id", move.id()).field("ip", move.host());
      line.field("rale_port", move.ralePort()).field("dstore_port", move.dstorePort());
    } else if (request instanceof Request.Remove remove) {
      line.field("node_id", remove.id());
      if (remove.incarnation() != 0) {
        line.field("incarnation", Incarnation.toText(remove.incarnation()));
      }
    } else if (request instanceof Request.Transfer transfer && transfer.id() != 0) {
      line.field("node_id", transfer.id());
    } else if (request instanceof Request.LeaseKeepAlive keepAlive) {
      line.field("lease", keepAlive.lease());
    } else if (request instanceof Request.LeaseTime time) {
      line.field("lease", time.lease());
    } else if (request instanceof Request.Backup backup && backup.local()) {
      line.field("local", true);
    } else if (request instanceof Request.WatchLeader watch && watch.term() >= 0) {
      line.field("leader_id", watch.leaderId()).field("term", watch.term());
    } else if (request instanceof Request.BackupPiece piece) {
      line.field("backup_id", piece.id()).field("piece", piece.piece());
    } else if (!(request instanceof Request.Ping
        || request instanceof Request.Status
        || request instanceof Request.ListNodes
        || request instanceof Request.Leases
        || request instanceof Request.Stop
        || request instanceof Request.Transfer
        || request instanceof Request.Backup
        || request instanceof Request.WatchLeader)) {
      throw new IllegalStateException("unexpected " + request.getClass());
    }
    if (timeoutMs.isPresent()) {
      line.field("timeout_ms", timeoutMs.getAsInt());
    }
    return line.close('}').toByteArray();
  }

  /**
   * Returns a request about users, roles or logging in as one line, without its line end.
   *
   * @param timeoutMs as for {@link #toJson(Request, OptionalInt)}
   */
  public static byte[] toJson(AccessRequest request, OptionalInt timeoutMs) {
    JsonLine line = new JsonLine(256).open('{');
    if (request instanceof AccessRequest.Login login) {
      command(line, Verb.AUTH).field("user", login.user());
      line.field("password", login.password().text());
    } else if (request instanceof AccessRequest.AddUser add) {
      command(line, Verb.USER_ADD).field("user", add.user());
      if (add.password() != null) {
        line.field("password", add.password().text());
      }
      if (add.role() != null) {
        line.field("role", add.role());
      }
    } else if (request instanceof AccessRequest.SetPassword set) {
      command(line, Verb.USER_PASSWORD).field("user", set.user());
      line.field("password", set.password().text()).field("keep", set.keep());
    } else if (request instanceof AccessRequest.RemoveUser remove) {
      command(line, Verb.USER_REMOVE).field("user", remove.user()).field("force", remove.force());
    } else if (request instanceof AccessRequest.GrantRole grant) {
      command(line, Verb.USER_GRANT).field("user", grant.user()).field("role", grant.role());
    } else if (request instanceof AccessRequest.RevokeRole revoke) {
      command(line, Verb.USER_REVOKE).field("user", revoke.user()).field("role", revoke.role());
      line.field("force", revoke.force());
    } else if (request instanceof AccessRequest.AddRole add) {
      command(line, Verb.ROLE_ADD).field("role", add.role());
    } else if (request instanceof AccessRequest.RemoveRole remove) {
      command(line, Verb.ROLE_REMOVE).field("role", remove.role());
    } else if (request instanceof AccessRequest.GrantRights grant) {
      rights(command(line, Verb.ROLE_GRANT).field("role", grant.role()), grant.rights());
    } else if (request instanceof AccessRequest.RevokeRights revoke) {
      rights(command(line, Verb.ROLE_REVOKE).field("role", revoke.role()), revoke.rights());
    } else if (request instanceof AccessRequest.CreateToken create) {
      command(line, Verb.TOKEN).field("ttl_ms", create.ttlMs());
    } else if (request instanceof AccessRequest.Rotate rotate) {
      command(line, Verb.ROTATE).field("force", rotate.force());
    } else if (request instanceof AccessRequest.RotationStep step) {
      command(line, Verb.ROTATE).field("op", step.phase().name());
      AccessRequest.RotationStep.Keys keys = step.keys();
      if (keys != null) {
        line.field("authority", keys.authority()).field("chain", keys.chain());
        line.field("authority_key", keys.authorityKey().text());
        line.field("secret", keys.secret().text());
      }
    } else if (request instanceof AccessRequest.Join join) {
      command(line, Verb.JOIN).field("secret", join.secret().text());
      line.field("machine", join.machine().text());
      line.field("name", join.name()).field("rename", join.rename()).field("ip", join.host());
      line.field("rale_port", join.ralePort()).field("dstore_port", join.dstorePort());
      if (join.replace() != null) {
        line.field("replace", join.replace());
      }
    } else if (request instanceof AccessRequest.ListUsers) {
      command(line, Verb.USER_LIST);
    } else if (request instanceof AccessRequest.ListRoles) {
      command(line, Verb.ROLE_LIST);
    } else {
      throw new IllegalStateException("unexpected " + request.getClass());
    }
    if (timeoutMs.isPresent()) {
      line.field("timeout_ms", timeoutMs.getAsInt());
    }
    return line.close('}').toByteArray();
  }

  private static JsonLine command(JsonLine line, Verb verb) {
    return line.field("command", verb.toString());
  }

  /** Both rights may come together, on the same prefix. */
  private static void rights(JsonLine line, List<AccessRight> rights) {
    AccessRight first = rights.get(0);
    if (!first.isOnPrefix()) {
      throw new IllegalArgumentException("not a client request: a right on " + first.range());
    }
    line.field("right", rights.size() > 1 ? "readwrite" : first.kind().name().toLowerCase(ROOT));
    line.shortField("prefix", first.prefix());
  }

  private static void range(JsonLine line, Request.Read request) {
    List<Step> steps = request.txn().then();
    if (steps.size() != 1
        || !(steps.get(0) instanceof Step.Read read)
        || !request.txn().compares().isEmpty()) {
      throw new IllegalArgumentException("not a client request: " + request);
    }
    line.shortField("start", read.range().from());
    Bytes end = read.range().end();
    if (end != null) {
      line.shortField("end", end);
    }
    if (read.extent() == Step.Extent.PAGE || read.limit() != StoreLimits.MAX_READ_ROWS) {
      line.field("limit", read.limit());
    }
    if (read.extent() != Step.Extent.PAGE) {
      line.field(read.extent() == Step.Extent.KEYS ? "keys_only" : "whole", true);
    }
    if (request.local()) {
      line.field("local", true);
    }
    at(line, read.at());
  }

  private static void at(JsonLine line, long revision) {
    if (revision != 0) {
      line.field("at", revision);
    }
  }

  private static Verb verb(Request request) {
    if (request instanceof Request.Change change) {
      return verb(change.command());
    }
    if (request instanceof Request.ListNodes) {
      return Verb.LIST;
    }
    if (request instanceof Request.WatchLeader) {
      return Verb.WATCH_LEADER;
    }
    if (request instanceof Request.BackupPiece) {
      return Verb.BACKUP;
    }
    if (request instanceof Request.Leases) {
      return Verb.LEASE_LIST;
    }
    if (request instanceof Request.LeaseKeepAlive) {
      return Verb.LEASE_KEEPALIVE;
    }
    if (request instanceof Request.LeaseTime) {
      return Verb.LEASE_TIME;
    }
    if (request instanceof Request.Read) {
      return Verb.RANGE;
    }
    // The other request classes are named after their commands.
    return Verb.valueOf(request.getClass().getSimpleName().toUpperCase(Locale.ROOT));
  }

  private static Verb verb(StoreCommand command) {
    if (command instanceof StoreCommand.Put) {
      return Verb.PUT;
    } else if (command instanceof StoreCommand.CompareAndSet) {
      return Verb.CAS;
    } else if (command instanceof StoreCommand.Delete
        || command instanceof StoreCommand.NestedTxn) {
      return Verb.DELETE;
    } else if (command instanceof StoreCommand.Txn) {
      return Verb.TXN;
    } else if (command instanceof StoreCommand.LeaseGrant) {
      return Verb.LEASE_GRANT;
    } else if (command instanceof StoreCommand.LeaseRevoke) {
      return Verb.LEASE_REVOKE;
    } else if (command instanceof StoreCommand.Compact) {
      return Verb.COMPACT;
    }
    throw new IllegalArgumentException("not a client request: " + command);
  }

  private static Verb verb(TxnOp step) {
    if (step instanceof TxnOp.Put) {
      return Verb.PUT;
    }
    if (step instanceof TxnOp.Delete) {
      return Verb.DELETE;
    }
    if (step instanceof TxnOp.Get) {
      return Verb.GET;
    }
    throw new IllegalStateException("unexpected " + step.getClass());
  }

  private static void change(JsonLine line, StoreCommand command) {
    if (command instanceof StoreCommand.CompareAndSet cas) {
      line.shortField("key", cas.key()).field("revision", cas.expected());
      lease(line.shortField("value", cas.value()), cas.lease());
    } else if (command instanceof StoreCommand.Put put) {
      line.shortField("key", put.key()).shortField("value", put.value());
      lease(line, put.lease());
    } else if (command instanceof StoreCommand.Delete delete) {
      line.shortField("key", delete.key());
    } else if (command instanceof StoreCommand.NestedTxn nested) {
      line.shortField("prefix", deletedPrefix(nested.txn()));
    } else if (command instanceof StoreCommand.Txn txn) {
      txn(line, txn);
    } else if (command instanceof StoreCommand.LeaseGrant grant) {
      line.field("ttl_ms", grant.ttlMs());
      if (grant.kind() == LeaseKind.ENDS_WITH_KEYS) {
        line.field("ends_with_keys", true);
      }
    } else if (command instanceof StoreCommand.LeaseRevoke revoke) {
      line.field("lease", revoke.lease());
    } else if (command instanceof StoreCommand.Compact compact) {
      line.field("revision", compact.revision());
    } else {
      throw new IllegalStateException("unexpected " + command.getClass());
    }
    Origin origin = command.origin();
    if (!origin.isPresent()) {
      return;
    }
    line.field(
            "client_id", new ClientIdArgument(origin.clientHigh(), origin.clientLow()).toString())
        .field("sequence", origin.sequence())
        .field("acknowledged", origin.acknowledged());
    if (origin.retry()) {
      line.field("retry", true);
    }
    line.field("since", origin.since());
  }

  /** The deletion of a prefix is the only nested transaction that this protocol has. */
  static Bytes deletedPrefix(Step.Branch txn) {
    if (txn.compares().isEmpty()
        && txn.then().size() == 1
        && txn.then().get(0) instanceof Step.Delete delete
        && delete.range().equals(KeyRange.startingWith(delete.range().from()))) {
      return delete.range().from();
    }
    throw new IllegalArgumentException("not a client request: " + txn);
  }

  private static void lease(JsonLine line, long lease) {
    if (lease != 0) {
      line.field("lease", lease);
    }
  }

  private static void txn(JsonLine line, StoreCommand.Txn txn) {
    line.name("compare").open('[');
    for (Compare compare : txn.compares()) {
      line.open('{').shortField("key", compare.key()).field("op", compare.relation().sign());
      switch (compare.target()) {
        case VALUE -> line.shortField("value", compare.value());
        case EXISTS -> line.field("exists", compare.number() == 1);
        default -> line.field(compare.target().name().toLowerCase(Locale.ROOT), compare.number());
      }
      line.close('}');
    }
    line.close(']');
    steps(line.name("then"), txn.then());
    steps(line.name("else"), txn.otherwise());
  }

  private static void steps(JsonLine line, List<TxnOp> steps) {
    line.open('[');
    for (TxnOp step : steps) {
      Verb verb = verb(step);
      line.open('{').field("command", verb.toString()).shortField("key", step.key());
      if (step instanceof TxnOp.Put put) {
        lease(line.shortField("value", put.value()), put.lease());
      }
      line.close('}');
    }
    line.close(']');
  }
}
