package org.rale.protocol;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.dstore.Item;
import org.rale.dstore.KeyChange;
import org.rale.dstore.LeaseItem;
import org.rale.dstore.StepResult;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnResult;
import org.rale.protocol.JsonTree.Numeral;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.ErrorCode;
import org.rale.request.NodeInfo;
import org.rale.request.PathInfo;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.rale.request.Response.Field;

/**
 * Parses JSON replies, for clients. Unknown members are ignored, so that newer servers can add
 * some.
 *
 * <p>Requests are told apart by chains of {@code instanceof}, for the same reason as in {@link
 * RequestWriter}. {@code RoundTripTest} checks that the chains are complete.
 */
public final class ReplyParser {
  /**
   * The longest time that is accepted, in milliseconds. It is far longer than any real one, and a
   * double still represents its thousandths.
   */
  private static final double MAX_MS = 1e9;

  private static final String PIECE_DATA = ",\"data_base64\":\"";
  private static final int MAX_PIECE_HEAD = 256;

  private final JsonTree tree = new JsonTree();

  /**
   * Parses a reply.
   *
   * @param request the request that this is the reply to
   * @param line without its line end
   * @throws MalformedException if this is no reply to such a request
   */
  public Response parse(Request request, byte[] line) throws MalformedException {
    JsonObject fields =
        new JsonObject(request instanceof Request.BackupPiece ? piece(line) : tree.object(line));
    String status = fields.text("status");
    if (status.equals("error")) {
      return failed(fields);
    }
    if (!status.equals("ok")) {
      throw new MalformedException("a reply with the status '" + Arguments.shown(status) + "'");
    }
    return response(request, fields);
  }

  /**
   * Decodes the data of a backup's piece straight from the line, if it is the last member. To make
   * a string of it first would take longer than all the rest of the backup.
   */
  private Map<String, Object> piece(byte[] line) throws MalformedException {
    String start = new String(line, 0, Math.min(line.length, MAX_PIECE_HEAD), ISO_8859_1);
    int at = start.indexOf(PIECE_DATA);
    int from = at + PIECE_DATA.length();
    int to = line.length - 2;
    if (at < 0 || to < from || line[to] != '"' || line[to + 1] != '}') {
      return tree.object(line);
    }
    ByteBuffer data;
    try {
      data = Base64.getDecoder().decode(ByteBuffer.wrap(line, from, to - from));
    } catch (IllegalArgumentException _) {
      // Escapes, further members, or damage.
      return tree.object(line);
    }
    byte[] head = Arrays.copyOf(line, at + 1);
    head[at] = '}';
    Map<String, Object> members = tree.object(head);
    members.put("data_base64", Bytes.copyOf(data.array(), data.arrayOffset(), data.limit()));
    return members;
  }

  /**
   * Parses the reply to a request about users, roles or logging in.
   *
   * @param line without its line end
   * @throws MalformedException if this is no reply to such a request
   */
  public AccessResponse parse(AccessRequest request, byte[] line) throws MalformedException {
    JsonObject fields = new JsonObject(tree.object(line));
    return fields.text("status").equals("ok")
        ? AccessReplies.parse(request, fields)
        : new AccessResponse.Refused(failed(fields));
  }

  @SuppressWarnings("IfChainToSwitch") // see the class comment
  private static Response response(Request request, JsonObject fields) throws MalformedException {
    if (request instanceof Request.Get || request instanceof Request.Wait) {
      return new Response.Value(
          fields.bytes("value"),
          fields.number("revision"),
          fields.number("created_revision"),
          fields.number("version"));
    } else if (request instanceof Request.Change change) {
      return change(change.command(), fields);
    } else if (request instanceof Request.LeaseKeepAlive) {
      return new Response.LeaseKept(fields.number("lease"), fields.number("ttl_ms"));
    } else if (request instanceof Request.LeaseTime) {
      return new Response.LeaseTime(
          fields.number("lease"),
          fields.number("ttl_ms"),
          fields.number("left_ms"),
          keyList(fields));
    } else if (request instanceof Request.Read) {
      return range(fields);
    } else if (request instanceof Request.Leases) {
      return leases(fields);
    } else if (request instanceof Request.Keys) {
      return keys(fields);
    } else if (request instanceof Request.Watch) {
      return events(fields);
    } else if (request instanceof Request.ListNodes) {
      return nodes(fields);
    } else if (request instanceof Request.Status) {
      return status(fields);
    } else if (request instanceof Request.WatchLeader) {
      return leader(fields);
    } else if (request instanceof Request.Backup) {
      return backupBegun(fields);
    } else if (request instanceof Request.BackupPiece) {
      return new Response.BackupPart(
          (int) fields.number("piece"),
          fields.flag("last"),
          (int) fields.number("checksum"),
          fields.bytes("data"));
    } else if (request instanceof Request.Add) {
      return new Response.Added(
          (int) fields.number("node_id"),
          fields.flag("already_member"),
          fields.has("founded") && fields.flag("founded"));
    } else if (request instanceof Request.Remove) {
      return new Response.Removed((int) fields.number("node_id"));
    } else if (request instanceof Request.Move) {
      return new Response.Moved((int) fields.number("node_id"));
    } else if (request instanceof Request.Transfer) {
      return new Response.Transferred((int) fields.number("leader_id"));
    } else if (request instanceof Request.Probe) {
      return new Response.Probed(
          fields.texts("reached"), fields.texts("unreached"), fields.texts("skipped"));
    } else if (request instanceof Request.Ping) {
      return new Response.Pong();
    } else if (request instanceof Request.Stop) {
      return new Response.Stopping();
    }
    throw new IllegalStateException("no reply is known for " + request);
  }

  @SuppressWarnings("IfChainToSwitch") // see the class comment
  private static Response change(StoreCommand command, JsonObject fields)
      throws MalformedException {
    if (command instanceof StoreCommand.Put || command instanceof StoreCommand.CompareAndSet) {
      return new Response.Stored(
          fields.number("revision"), fields.number("created_revision"), fields.number("version"));
    }
    if (command instanceof StoreCommand.Delete) {
      return new Response.Deleted((int) fields.number("deleted"), fields.number("revision"));
    }
    if (command instanceof StoreCommand.Txn) {
      List<TxnResult> results = new ArrayList<>();
      for (Object element : fields.list("results")) {
        results.add(result(JsonObject.of(element)));
      }
      return new Response.Txn(fields.flag("succeeded"), fields.number("revision"), results);
    }
    if (command instanceof StoreCommand.NestedTxn) {
      return onlyStep(fields, new StepResult.Deleted((int) fields.number("deleted"), List.of()));
    }
    if (command instanceof StoreCommand.Compact) {
      return new Response.Compacted(fields.number("revision"));
    }
    if (command instanceof StoreCommand.LeaseGrant) {
      return new Response.LeaseGranted(fields.number("lease"), fields.number("ttl_ms"));
    }
    if (command instanceof StoreCommand.LeaseRevoke) {
      return new Response.LeaseRevoked(
          fields.number("lease"), (int) fields.number("deleted"), fields.number("revision"));
    }
    throw new IllegalStateException("unexpected " + command.getClass());
  }

  private static TxnResult result(JsonObject fields) throws MalformedException {
    String command = fields.text("command");
    if (command.equals("DELETE")) {
      return new TxnResult.Deleted((int) fields.number("deleted"));
    }
    if (command.equals("PUT")) {
      return new TxnResult.Stored(fields.number("created_revision"), fields.number("version"));
    }
    if (!fields.flag("found")) {
      return new TxnResult.Got(0, 0, 0, null);
    }
    long revision = fields.number("revision");
    if (revision < 1) {
      throw new MalformedException("a reply in which a key was found at revision " + revision);
    }
    boolean omitted = fields.has("omitted") && fields.flag("omitted");
    return new TxnResult.Got(
        revision,
        fields.number("created_revision"),
        fields.number("version"),
        omitted ? null : fields.bytes("value"));
  }

  private static Response range(JsonObject fields) throws MalformedException {
    List<StepResult.KeyItem> items = new ArrayList<>();
    for (Object element : fields.list(fields.has("keys") ? "keys" : "items")) {
      items.add(item(element));
    }
    return onlyStep(fields, new StepResult.Found(items, (int) fields.number("count")));
  }

  private static Response onlyStep(JsonObject fields, StepResult result) throws MalformedException {
    return new Response.NestedTxn(
        fields.number("revision"), new StepResult.Branch(true, List.of(result)));
  }

  /**
   * Parses one element of the list in a reply to RANGE or KEYS. A bare key has an empty value, and
   * 0 for all numbers.
   */
  public StepResult.KeyItem parseElement(byte[] array, int from, int to) throws MalformedException {
    return item(tree.value(array, from, to));
  }

  private static StepResult.KeyItem item(Object element) throws MalformedException {
    if (element instanceof String || !JsonObject.of(element).hasBytes("value")) {
      return new StepResult.KeyItem(key(element), new Item(Bytes.EMPTY, 0, 0, 0));
    }
    JsonObject item = JsonObject.of(element);
    return new StepResult.KeyItem(
        item.bytes("key"),
        new Item(
            item.bytes("value"),
            item.number("revision"),
            item.number("created_revision"),
            item.number("version"),
            item.has("lease") ? item.number("lease") : 0));
  }

  private static Bytes key(Object element) throws MalformedException {
    return element instanceof String text ? Bytes.utf8(text) : JsonObject.of(element).bytes("key");
  }

  private static Response leases(JsonObject fields) throws MalformedException {
    List<LeaseItem> leases = new ArrayList<>();
    for (Object element : fields.list("leases")) {
      JsonObject lease = JsonObject.of(element);
      leases.add(
          new LeaseItem(lease.number("lease"), lease.number("ttl_ms"), (int) lease.number("keys")));
    }
    return new Response.LeaseList(leases);
  }

  /**
   * Reads an error. An unknown code comes from a newer server. It becomes INTERNAL, and is added to
   * the message.
   */
  private static Failed failed(JsonObject fields) throws MalformedException {
    String name = fields.text("code");
    String message = fields.text("message");
    ErrorCode code = ErrorCode.INTERNAL;
    boolean known = false;
    for (ErrorCode candidate : ErrorCode.values()) {
      if (candidate.name().equals(name)) {
        code = candidate;
        known = true;
      }
    }
    return new Failed(
        code,
        known ? message : name + ": " + message,
        fields.optionalText("detail"),
        fields.optionalText("hint"),
        fields.has("revision") ? fields.number("revision") : 0,
        servers(fields));
  }

  private static List<String> servers(JsonObject fields) throws MalformedException {
    List<String> servers = new ArrayList<>();
    if (fields.has("servers")) {
      for (Object element : fields.list("servers")) {
        if (!(element instanceof String server)) {
          throw new MalformedException("a reply whose 'servers' are not strings");
        }
        servers.add(server);
      }
    }
    return servers;
  }

  private static Response leader(JsonObject fields) throws MalformedException {
    Response.Address address =
        fields.has("name")
            ? new Response.Address(
                fields.text("name"),
                fields.text("ip"),
                (int) fields.number("rale_port"),
                (int) fields.number("dstore_port"))
            : null;
    return new Response.Leader((int) fields.number("leader_id"), fields.number("term"), address);
  }

  private static Response backupBegun(JsonObject fields) throws MalformedException {
    String clusterId = fields.text("cluster_id");
    try {
      return new Response.BackupBegun(
          fields.number("backup_id"),
          Long.parseUnsignedLong(clusterId, 16),
          fields.number("index"),
          fields.number("term"),
          (int) fields.number("keys"),
          fields.number("bytes"),
          fields.bytes("meta"));
    } catch (NumberFormatException _) {
      throw new MalformedException("a reply whose 'cluster_id' is " + Arguments.shown(clusterId));
    }
  }

  private static List<Bytes> keyList(JsonObject fields) throws MalformedException {
    List<Bytes> keys = new ArrayList<>();
    for (Object element : fields.list("keys")) {
      keys.add(key(element));
    }
    return keys;
  }

  private static Response keys(JsonObject fields) throws MalformedException {
    // A revision of 0 is left out.
    return new Response.KeyList(
        keyList(fields),
        fields.flag("truncated"),
        fields.has("revision") ? fields.number("revision") : 0);
  }

  private static Response events(JsonObject fields) throws MalformedException {
    List<KeyChange> changes = new ArrayList<>();
    for (Object element : fields.list("events")) {
      JsonObject event = JsonObject.of(element);
      String kind = event.text("event");
      if (!kind.equals("PUT") && !kind.equals("DELETE")) {
        throw new MalformedException("a reply with the event '" + Arguments.shown(kind) + "'");
      }
      long revision = event.number("revision");
      Item item =
          kind.equals("DELETE")
              ? null
              : new Item(
                  event.bytes("value"),
                  revision,
                  event.number("created_revision"),
                  event.number("version"));
      changes.add(new KeyChange(event.bytes("key"), revision, item));
    }
    return new Response.Events(changes, fields.number("revision"));
  }

  private static Response nodes(JsonObject fields) throws MalformedException {
    List<NodeInfo> nodes = new ArrayList<>();
    for (Object element : fields.list("nodes")) {
      JsonObject node = JsonObject.of(element);
      nodes.add(
          new NodeInfo(
              (int) node.number("id"),
              node.text("name"),
              node.text("ip"),
              (int) node.number("rale_port"),
              (int) node.number("dstore_port"),
              node.text("role"),
              node.text("state").equals("online"),
              node.has("incarnation") ? Incarnation.parse(node.text("incarnation")) : 0,
              node.has("lost") && node.flag("lost"),
              path(node),
              node.has("match_index") ? node.number("match_index") : NodeInfo.UNKNOWN,
              node.has("lag") ? node.number("lag") : NodeInfo.UNKNOWN));
    }
    return new Response.Nodes(nodes);
  }

  private static PathInfo path(JsonObject node) throws MalformedException {
    return new PathInfo(
        node.has("path") ? PathInfo.Use.of(node.text("path")) : PathInfo.Use.UNKNOWN,
        node.thousandths("rtt_ms", MAX_MS),
        PathInfo.UNKNOWN,
        node.thousandths("jitter_ms", MAX_MS),
        (int) node.thousandths("loss", 1),
        node.has("last_contact_ms") ? node.number("last_contact_ms") : PathInfo.UNKNOWN);
  }

  private static Response status(JsonObject fields) {
    List<Field> shown = new ArrayList<>();
    for (Map.Entry<String, Object> member : fields.members().entrySet()) {
      String name = member.getKey();
      if (member.getValue() instanceof Numeral numeral) {
        shown.add(new Field(name, numeral.text(), true));
      } else if (member.getValue() instanceof String text
          && !name.equals("status")
          && !name.equals("id")) {
        shown.add(new Field(name, text, false));
      }
    }
    return new Response.StatusReport(shown);
  }
}
