package org.rale.protocol;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.dstore.Item;
import org.rale.dstore.KeyChange;
import org.rale.dstore.LeaseItem;
import org.rale.dstore.Step;
import org.rale.dstore.StepResult;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnOp;
import org.rale.dstore.TxnResult;
import org.rale.request.ErrorCode;
import org.rale.request.NodeInfo;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Field;

/** Writes replies as JSON objects. {@link ReplyParser} reads them. */
final class JsonReplies {
  private static final int BRIEF = 160;

  private JsonReplies() {}

  static Pieces render(Form.Json form, Response response) {
    JsonLine line = begin(form, response);
    Request request = form.request();
    switch (response) {
      case Response.Pong _ -> line.field("message", "PONG");
      case Response.Stopping _ -> line.field("message", "stopping");
      case Response.Value value -> {
        key(line, request).field("value", value.value());
        revisions(line, value.revision(), value.createdRevision(), value.version());
      }
      case Response.Stored(long revision, long created, long version) ->
          revisions(key(line, request), revision, created, version);
      case Response.Deleted(int count, long revision) ->
          key(line, request).field("deleted", count).field("revision", revision);
      case Response.KeyList keys -> keys(line, keys);
      case Response.Events events -> events(line, events);
      case Response.Txn txn -> txn(line, request, txn);
      case Response.NestedTxn txn -> nested(line, request, txn);
      case Response.Compacted(long revision) -> line.field("revision", revision);
      case Response.LeaseGranted(long lease, long ttlMs) ->
          line.field("lease", lease).field("ttl_ms", ttlMs);
      case Response.LeaseKept(long lease, long ttlMs) ->
          line.field("lease", lease).field("ttl_ms", ttlMs);
      case Response.LeaseTime time ->
          line.field("lease", time.lease())
              .field("ttl_ms", time.ttlMs())
              .field("left_ms", time.leftMs())
              .name("keys")
              .array(time.keys(), JsonReplies::keyElement);
      case Response.LeaseRevoked(long lease, int deleted, long revision) ->
          line.field("lease", lease).field("deleted", deleted).field("revision", revision);
      case Response.LeaseList leases -> leases(line, leases);
      case Response.BackupBegun begun -> backup(line, begun);
      case Response.BackupPart part -> backup(line, part);
      case Response.Probed probed -> probed(line, probed);
      case Response.Added added -> {
        line.field("node_id", added.id()).field("already_member", added.already());
        if (added.founded()) {
          line.field("founded", true);
        }
      }
      case Response.Removed(int id) -> line.field("node_id", id);
      case Response.Moved(int id) -> line.field("node_id", id);
      case Response.Transferred(int leaderId) -> line.field("leader_id", leaderId);
      case Response.Leader leader -> leader(line, leader);
      case Response.Nodes nodes -> nodes(line, nodes, JsonReplies::disk);
      case Response.StatusReport status -> status.fields().forEach(field -> field(line, field));
      case Response.Failed failed -> failed(line, failed);
    }
    return line.close('}').pieces();
  }

  static void probed(JsonLine line, Response.Probed probed) {
    line.strings("reached", probed.reached())
        .strings("unreached", probed.unreached())
        .strings("skipped", probed.skipped());
  }

  /** Returns a reply without any content. */
  static String ok(Form.Json form) {
    return text(begin(form, "ok", BRIEF).close('}'));
  }

  static String help(Form.Json form) {
    JsonLine line = begin(form, "ok", BRIEF).name("commands").open('[');
    Verb.names().forEach(line::string);
    return text(line.close(']').close('}'));
  }

  private static String text(JsonLine line) {
    return new String(line.toByteArray(), StandardCharsets.UTF_8);
  }

  private static JsonLine begin(Form.Json form, Response response) {
    return begin(
        form,
        response instanceof Response.Failed ? "error" : "ok",
        BRIEF
            + (response instanceof Response.Value value
                ? Math.min(value.value().length(), Pieces.DATA_BYTES)
                : 0));
  }

  static JsonLine begin(Form.Json form, String status, int capacity) {
    JsonLine line = new JsonLine(capacity).open('{').field("status", status);
    return form.id() == null ? line : line.name("id").raw(form.id());
  }

  private static JsonLine key(JsonLine line, @Nullable Request request) {
    Bytes key = keyOf(request);
    return key == null ? line : line.field("key", key);
  }

  /** Returns the single key that a request names, or null. */
  private static @Nullable Bytes keyOf(@Nullable Request request) {
    return switch (request) {
      case Request.Get get -> get.key();
      case Request.Wait wait -> wait.key();
      case Request.Change change ->
          change.command() instanceof StoreCommand.OfKey ofKey ? ofKey.key() : null;
      case Request.Read _, Request.Keys _, Request.Watch _, Request.Probe _ -> null;
      case Request.Leases _, Request.LeaseKeepAlive _, Request.LeaseTime _ -> null;
      case Request.Ping _, Request.Status _, Request.ListNodes _, Request.WatchLeader _ -> null;
      case Request.Add _, Request.Remove _, Request.Move _, Request.Transfer _ -> null;
      case Request.Backup _, Request.BackupPiece _, Request.Stop _ -> null;
      case null -> null;
    };
  }

  private static void revisions(JsonLine line, long revision, long created, long version) {
    line.field("revision", revision).field("created_revision", created).field("version", version);
  }

  private static void keyElement(JsonLine line, Bytes key) {
    line.element("key", key);
  }

  /** Writes the members of a reply to KEYS. The text protocol uses them, too. */
  static void keys(JsonLine line, Response.KeyList keys) {
    line.name("keys").array(keys.keys(), JsonReplies::keyElement);
    line.field("count", keys.keys().size()).field("truncated", keys.truncated());
    if (keys.revision() != 0) {
      line.field("revision", keys.revision());
    }
  }

  private static void nested(JsonLine line, @Nullable Request request, Response.NestedTxn txn) {
    StepResult result = txn.result().results().getFirst();
    if (result instanceof StepResult.Deleted deleted
        && request instanceof Request.Change change
        && change.command() instanceof StoreCommand.NestedTxn asked) {
      line.field("prefix", RequestWriter.deletedPrefix(asked.txn()));
      line.field("deleted", deleted.count()).field("revision", txn.revision());
    } else if (result instanceof StepResult.Found found
        && request instanceof Request.Read read
        && read.txn().then().getFirst() instanceof Step.Read step
        && step.extent() != Step.Extent.PAGE) {
      // The list comes last, so that a client can continue from wherever its connection breaks.
      line.field("count", found.count()).field("revision", txn.revision());
      if (step.extent() == Step.Extent.KEYS) {
        line.name("keys").array(found.items(), (list, each) -> keyElement(list, each.key()));
      } else {
        line.name("items").array(found.items(), JsonReplies::item);
      }
    } else {
      range(line, txn);
    }
  }

  /**
   * Writes the members of a reply to RANGE, whose transaction has a single step. The text protocol
   * uses them, too.
   */
  static void range(JsonLine line, Response.NestedTxn read) {
    if (!(read.result().results().getFirst() instanceof StepResult.Found found)) {
      throw new IllegalStateException("no JSON for " + read);
    }
    line.name("items").array(found.items(), JsonReplies::item);
    line.field("count", found.count()).field("revision", read.revision());
  }

  private static void item(JsonLine line, StepResult.KeyItem each) {
    Item item = each.item();
    line.open('{').field("key", each.key()).field("value", item.value());
    revisions(line, item.revision(), item.createdRevision(), item.version());
    if (item.lease() != 0) {
      line.field("lease", item.lease());
    }
    line.close('}');
  }

  /** Writes the members of a reply to WATCH. The text protocol uses them, too. */
  static void events(JsonLine line, Response.Events events) {
    line.name("events").array(events.changes(), JsonReplies::event);
    line.field("revision", events.revision());
  }

  private static void event(JsonLine line, KeyChange change) {
    Item item = change.item();
    line.open('{').field("event", item == null ? "DELETE" : "PUT").field("key", change.key());
    if (item == null) {
      line.field("revision", change.revision());
    } else {
      line.field("value", item.value());
      revisions(line, item.revision(), item.createdRevision(), item.version());
    }
    line.close('}');
  }

  /** Writes the members of a reply to LEASE LIST. The text protocol uses them, too. */
  static void leases(JsonLine line, Response.LeaseList list) {
    line.name("leases").array(list.leases(), JsonReplies::lease);
    line.field("count", list.leases().size());
  }

  private static void lease(JsonLine line, LeaseItem lease) {
    line.open('{')
        .field("lease", lease.id())
        .field("ttl_ms", lease.ttlMs())
        .field("keys", lease.keys())
        .close('}');
  }

  private static void txn(JsonLine line, @Nullable Request request, Response.Txn txn) {
    List<TxnOp> steps =
        request instanceof Request.Change change
                && change.command() instanceof StoreCommand.Txn asked
            ? asked.branch(txn.succeeded())
            : List.of();
    line.field("succeeded", txn.succeeded()).field("revision", txn.revision());
    line.name("results").open('[');
    for (int i = 0; i < txn.results().size(); i++) {
      line.open('{');
      // There may be no step for a result: if the client used a sequence number again, these are
      // the results of another transaction.
      Bytes key = i < steps.size() ? steps.get(i).key() : Bytes.EMPTY;
      switch (txn.results().get(i)) {
        case TxnResult.Stored stored -> {
          line.field("command", "PUT").field("key", key);
          revisions(line, txn.revision(), stored.createdRevision(), stored.version());
        }
        case TxnResult.Deleted(int count) ->
            line.field("command", "DELETE").field("key", key).field("deleted", count);
        case TxnResult.Got got -> got(line.field("command", "GET").field("key", key), got);
      }
      line.close('}');
    }
    line.close(']');
  }

  private static void got(JsonLine line, TxnResult.Got got) {
    line.field("found", got.found());
    Bytes value = got.value();
    if (value != null) {
      line.field("value", value);
    } else if (got.found()) {
      line.field("omitted", true);
    }
    if (got.found()) {
      revisions(line, got.revision(), got.createdRevision(), got.version());
    }
  }

  private static void leader(JsonLine line, Response.Leader leader) {
    line.field("leader_id", leader.leaderId()).field("term", leader.term());
    Response.Address address = leader.address();
    if (address != null) {
      line.field("name", address.name())
          .field("ip", address.host())
          .field("rale_port", address.ralePort())
          .field("dstore_port", address.dstorePort());
    }
  }

  /** Writes what only the JSON protocol says about a node's disk. */
  private static void disk(JsonLine line, NodeInfo node) {
    if (node.incarnation() != 0) {
      line.field("incarnation", Incarnation.toText(node.incarnation()));
    }
    if (node.lost()) {
      line.field("lost", true);
    }
  }

  /**
   * Writes the members of a reply to LIST. The text protocol uses them, too.
   *
   * @param more writes further members of a node
   */
  static void nodes(JsonLine line, Response.Nodes nodes, BiConsumer<JsonLine, NodeInfo> more) {
    line.name("nodes").open('[');
    for (NodeInfo node : nodes.nodes()) {
      line.open('{')
          .field("id", node.id())
          .field("name", node.name())
          .field("ip", node.host())
          .field("rale_port", node.ralePort())
          .field("dstore_port", node.dstorePort())
          .field("role", node.role())
          .field("state", node.online() ? "online" : "offline");
      more.accept(line, node);
      node.measured().forEach(field -> field(line, field));
      line.close('}');
    }
    line.close(']');
  }

  /** Writes the members of a reply to BACKUP. The text protocol uses them, too. */
  static void backup(JsonLine line, Response.BackupBegun begun) {
    line.field("backup_id", begun.id())
        .field("cluster_id", String.format(Locale.ROOT, "%016x", begun.clusterId()))
        .field("index", begun.index())
        .field("term", begun.term())
        .field("keys", begun.keys())
        .field("bytes", begun.bytes())
        .base64("meta", begun.meta());
  }

  /** Writes the members of a piece of a backup. The text protocol uses them, too. */
  static void backup(JsonLine line, Response.BackupPart part) {
    line.field("piece", part.piece())
        .field("last", part.last())
        .field("checksum", Integer.toUnsignedLong(part.checksum()))
        .base64("data", part.data());
  }

  private static void field(JsonLine line, Field field) {
    line.name(field.name());
    if (field.number()) {
      line.raw(field.value());
    } else {
      line.string(field.value());
    }
  }

  private static void failed(JsonLine line, Response.Failed failed) {
    line.field("code", failed.code().name()).field("message", failed.message());
    if (failed.detail() != null) {
      line.field("detail", failed.detail());
    }
    if (failed.hint() != null) {
      line.field("hint", failed.hint());
    }
    if (failed.revision() != 0 || failed.code() == ErrorCode.REVISION_MISMATCH) {
      line.field("revision", failed.revision());
    }
    if (!failed.servers().isEmpty()) {
      line.name("servers").open('[');
      failed.servers().forEach(line::string);
      line.close(']');
    }
  }
}
