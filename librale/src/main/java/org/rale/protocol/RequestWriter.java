package org.rale.protocol;

import static java.util.Locale.ROOT;

import java.util.List;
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

/**
 * Writes requests as JSON lines, for clients.
 *
 * <p>Requests are told apart by chains of {@code instanceof}, because linking the first type switch
 * would add 7 to 14 ms to every command of ralectrl. {@code RoundTripTest} and {@code
 * AccessProtocolTest} check that the chains are complete.
 */
public final class RequestWriter {
  private RequestWriter() {}

  /**
   * Returns the request as one line, without its line end.
   *
   * @param timeoutMs how long the server may take, in milliseconds, 1 to 3,600,000; empty for the
   *     server's default
   */
  @SuppressWarnings("IfChainToSwitch") // see the class comment
  public static byte[] toJson(Request request, OptionalInt timeoutMs) {
    JsonLine line = new JsonLine(256).open('{');
    if (request instanceof Request.Get get) {
      command(line, Verb.GET).shortField("key", get.key());
      optional(flag(line, "local", get.local()), "at", get.at());
    } else if (request instanceof Request.Read read) {
      range(command(line, Verb.RANGE), read);
    } else if (request instanceof Request.Change change) {
      change(line, change.command());
    } else if (request instanceof Request.Keys keys) {
      command(line, Verb.KEYS).shortField("prefix", keys.prefix()).field("limit", keys.limit());
    } else if (request instanceof Request.Watch watch) {
      command(line, Verb.WATCH).shortField("prefix", watch.prefix());
      if (watch.from() >= 0) {
        line.field("from", watch.from());
      }
    } else if (request instanceof Request.Wait wait) {
      command(line, Verb.WAIT).shortField("key", wait.key()).field("revision", wait.revision());
    } else if (request instanceof Request.Probe probe) {
      command(line, Verb.PROBE).field("name", probe.cluster());
    } else if (request instanceof Request.Add add) {
      command(line, Verb.ADD).field("node_id", add.id()).field("name", add.name());
      address(line, add.host(), add.ralePort(), add.dstorePort());
    } else if (request instanceof Request.Move move) {
      command(line, Verb.MOVE).field("node_id", move.id());
      address(line, move.host(), move.ralePort(), move.dstorePort());
    } else if (request instanceof Request.Remove remove) {
      command(line, Verb.REMOVE).field("node_id", remove.id());
      if (remove.incarnation() != 0) {
        line.field("incarnation", Incarnation.toText(remove.incarnation()));
      }
    } else if (request instanceof Request.Transfer transfer) {
      optional(command(line, Verb.TRANSFER), "node_id", transfer.id());
    } else if (request instanceof Request.Leases) {
      command(line, Verb.LEASE_LIST);
    } else if (request instanceof Request.LeaseKeepAlive keepAlive) {
      command(line, Verb.LEASE_KEEPALIVE).field("lease", keepAlive.lease());
    } else if (request instanceof Request.LeaseTime time) {
      command(line, Verb.LEASE_TIME).field("lease", time.lease());
    } else if (request instanceof Request.Backup backup) {
      flag(command(line, Verb.BACKUP), "local", backup.local());
    } else if (request instanceof Request.BackupPiece piece) {
      command(line, Verb.BACKUP).field("backup_id", piece.id()).field("piece", piece.piece());
    } else if (request instanceof Request.WatchLeader watch) {
      command(line, Verb.WATCH_LEADER);
      if (watch.term() >= 0) {
        line.field("leader_id", watch.leaderId()).field("term", watch.term());
      }
    } else if (request instanceof Request.Ping) {
      command(line, Verb.PING);
    } else if (request instanceof Request.Status) {
      command(line, Verb.STATUS);
    } else if (request instanceof Request.ListNodes) {
      command(line, Verb.LIST);
    } else if (request instanceof Request.Stop) {
      command(line, Verb.STOP);
    } else {
      throw new IllegalStateException("unexpected " + request.getClass());
    }
    return end(line, timeoutMs);
  }

  /**
   * Returns a request about users, roles or logging in as one line, without its line end.
   *
   * @param timeoutMs as for {@link #toJson(Request, OptionalInt)}
   */
  @SuppressWarnings("IfChainToSwitch") // see the class comment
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
      line.field("name", join.name()).field("rename", join.rename());
      address(line, join.host(), join.ralePort(), join.dstorePort());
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
    return end(line, timeoutMs);
  }

  private static byte[] end(JsonLine line, OptionalInt timeoutMs) {
    if (timeoutMs.isPresent()) {
      line.field("timeout_ms", timeoutMs.getAsInt());
    }
    return line.close('}').toByteArray();
  }

  private static JsonLine command(JsonLine line, Verb verb) {
    return line.field("command", verb.toString());
  }

  /** Writes a flag if it is set. */
  private static JsonLine flag(JsonLine line, String name, boolean set) {
    return set ? line.field(name, true) : line;
  }

  /** Writes a number unless it is 0, which is the default. */
  private static void optional(JsonLine line, String name, long number) {
    if (number != 0) {
      line.field(name, number);
    }
  }

  private static void address(JsonLine line, String host, int ralePort, int dstorePort) {
    line.field("ip", host).field("rale_port", ralePort).field("dstore_port", dstorePort);
  }

  /** Writes one right, or the rights to read and to write the same prefix. */
  private static void rights(JsonLine line, List<AccessRight> rights) {
    AccessRight first = rights.getFirst();
    if (!first.isOnPrefix()) {
      throw new IllegalArgumentException("not a client request: a right on " + first.range());
    }
    line.field("right", rights.size() > 1 ? "readwrite" : first.kind().name().toLowerCase(ROOT));
    line.shortField("prefix", first.prefix());
  }

  private static void range(JsonLine line, Request.Read request) {
    List<Step> steps = request.txn().then();
    if (steps.size() != 1
        || !(steps.getFirst() instanceof Step.Read read)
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
    optional(flag(line, "local", request.local()), "at", read.at());
  }

  @SuppressWarnings("IfChainToSwitch") // see the class comment
  private static void change(JsonLine line, StoreCommand command) {
    if (command instanceof StoreCommand.Put put) {
      put(line, put.key(), put.value(), put.lease());
    } else if (command instanceof StoreCommand.CompareAndSet cas) {
      command(line, Verb.CAS).shortField("key", cas.key()).field("revision", cas.expected());
      optional(line.shortField("value", cas.value()), "lease", cas.lease());
    } else if (command instanceof StoreCommand.Delete delete) {
      command(line, Verb.DELETE).shortField("key", delete.key());
    } else if (command instanceof StoreCommand.NestedTxn nested) {
      command(line, Verb.DELETE).shortField("prefix", deletedPrefix(nested.txn()));
    } else if (command instanceof StoreCommand.Txn txn) {
      txn(command(line, Verb.TXN), txn);
    } else if (command instanceof StoreCommand.LeaseGrant grant) {
      command(line, Verb.LEASE_GRANT).field("ttl_ms", grant.ttlMs());
      flag(line, "ends_with_keys", grant.kind() == LeaseKind.ENDS_WITH_KEYS);
    } else if (command instanceof StoreCommand.LeaseRevoke revoke) {
      command(line, Verb.LEASE_REVOKE).field("lease", revoke.lease());
    } else if (command instanceof StoreCommand.Compact compact) {
      command(line, Verb.COMPACT).field("revision", compact.revision());
    } else {
      throw new IllegalArgumentException("not a client request: " + command);
    }
    Origin origin = command.origin();
    if (!origin.isPresent()) {
      return;
    }
    line.field(
            "client_id", new ClientIdArgument(origin.clientHigh(), origin.clientLow()).toString())
        .field("sequence", origin.sequence())
        .field("acknowledged", origin.acknowledged());
    flag(line, "retry", origin.retry()).field("since", origin.since());
  }

  private static void put(JsonLine line, Bytes key, Bytes value, long lease) {
    command(line, Verb.PUT).shortField("key", key).shortField("value", value);
    optional(line, "lease", lease);
  }

  /** Returns the prefix that a transaction deletes. This protocol has no other nested ones. */
  static Bytes deletedPrefix(Step.Branch txn) {
    if (txn.compares().isEmpty()
        && txn.then().size() == 1
        && txn.then().getFirst() instanceof Step.Delete delete
        && delete.range().equals(KeyRange.startingWith(delete.range().from()))) {
      return delete.range().from();
    }
    throw new IllegalArgumentException("not a client request: " + txn);
  }

  private static void txn(JsonLine line, StoreCommand.Txn txn) {
    line.name("compare").open('[');
    for (Compare compare : txn.compares()) {
      line.open('{').shortField("key", compare.key()).field("op", compare.relation().sign());
      switch (compare.target()) {
        case VALUE -> line.shortField("value", compare.value());
        case EXISTS -> line.field("exists", compare.number() == 1);
        case REVISION -> line.field("revision", compare.number());
        case CREATED_REVISION -> line.field("created_revision", compare.number());
        case VERSION -> line.field("version", compare.number());
      }
      line.close('}');
    }
    line.close(']');
    steps(line.name("then"), txn.then());
    steps(line.name("else"), txn.otherwise());
  }

  @SuppressWarnings("IfChainToSwitch") // see the class comment
  private static void steps(JsonLine line, List<TxnOp> steps) {
    line.open('[');
    for (TxnOp step : steps) {
      line.open('{');
      if (step instanceof TxnOp.Put put) {
        put(line, put.key(), put.value(), put.lease());
      } else if (step instanceof TxnOp.Delete) {
        command(line, Verb.DELETE).shortField("key", step.key());
      } else if (step instanceof TxnOp.Get) {
        command(line, Verb.GET).shortField("key", step.key());
      } else {
        throw new IllegalStateException("unexpected " + step.getClass());
      }
      line.close('}');
    }
    line.close(']');
  }
}
