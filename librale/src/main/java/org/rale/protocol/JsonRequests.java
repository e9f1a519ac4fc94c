package org.rale.protocol;

import static org.rale.protocol.RefusedException.badRequest;

import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.dstore.KeyRange;
import org.rale.dstore.LeaseKind;
import org.rale.dstore.Origin;
import org.rale.dstore.Step;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.StoreLimits;
import org.rale.protocol.ParsedLine.Answered;
import org.rale.protocol.ParsedLine.Parsed;
import org.rale.protocol.ParsedLine.Rejected;
import org.rale.request.Limits;
import org.rale.request.Request;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.json.JsonFactory;

/**
 * Parses JSON requests. A member is refused if it is unknown, repeated, of the wrong type, or not
 * used by the command. If a misspelt "revsion" were ignored, a compare-and-swap would overwrite the
 * key whatever its revision is.
 */
final class JsonRequests {
  private final Arguments arguments;
  private final JsonTransactions transactions;
  private final JsonFactory factory = Json.factoryForRequests();

  JsonRequests(Arguments arguments) {
    this.arguments = arguments;
    this.transactions = new JsonTransactions(arguments);
  }

  ParsedLine parse(byte[] array, int from, int to) {
    byte[] line = Arrays.copyOfRange(array, from, to);
    JsonFields fields = new JsonFields(line);
    try {
      read(line, fields);
      fields.throwFault();
      Verb verb = verb(fields);
      fields.allowOnly(verb);
      if (verb == Verb.QUIT) {
        return new ParsedLine.Quit(new Form.Json(null, fields.id()));
      }
      ParsedLine parsed = parsed(verb, fields);
      String login = fields.text(JsonMember.AUTH);
      return login == null ? parsed : new ParsedLine.WithLogin(AccessCommands.login(login), parsed);
    } catch (RefusedException e) {
      return new Rejected(e.failure(), new Form.Json(null, fields.id()));
    }
  }

  private ParsedLine parsed(Verb verb, JsonFields fields) throws RefusedException {
    OptionalInt timeoutMs = timeoutMs(fields);
    if (verb == Verb.KEEP_ALIVE || verb == Verb.HELP) {
      Form.Json form = new Form.Json(null, fields.id());
      return new Answered(verb == Verb.HELP ? JsonReplies.help(form) : JsonReplies.ok(form), form);
    }
    if (verb == Verb.RESERVE) {
      Form.Json form = new Form.Json(null, fields.id());
      return new ParsedLine.Reserve(new Answered(JsonReplies.ok(form), form));
    }
    if (verb.isAccess()) {
      return new ParsedLine.Access(
          AccessCommands.parse(verb, fields), new Form.Json(null, fields.id()), timeoutMs);
    }
    Request request = request(verb, fields);
    return new Parsed(request, new Form.Json(request, fields.id()), timeoutMs);
  }

  private void read(byte[] line, JsonFields fields) throws RefusedException {
    int bad = Utf8.firstNotJson(line, 0, line.length);
    if (bad >= 0) {
      throw badRequest(
          "the line is not valid UTF-8 JSON at position " + (bad + 1),
          "send binary data as key_base64 or value_base64");
    }
    try (JsonParser parser = factory.createParser(ObjectReadContext.empty(), line)) {
      JsonToken token = parser.nextToken();
      while ((token = parser.nextToken()) == JsonToken.PROPERTY_NAME) {
        fields.read(parser);
      }
      if (token != JsonToken.END_OBJECT || parser.nextToken() != null) {
        fields.fault("unexpected text after the JSON object", "send one object per line");
      }
    } catch (JacksonException e) {
      if (e instanceof StreamConstraintsException) {
        fields.throwFault();
      }
      TokenStreamLocation location = e.getLocation();
      String where = location == null ? "" : " at column " + location.getColumnNr();
      throw badRequest("malformed JSON" + where + ": " + fault(e), "send one JSON object per line");
    }
  }

  /**
   * Returns the parser's message without the position at which the value began, which is meant for
   * programmers.
   */
  private static String fault(JacksonException e) {
    String message = e.getOriginalMessage();
    int origin = message.indexOf(" [Source: ");
    int bracket = origin < 0 ? -1 : message.lastIndexOf(" (", origin);
    return bracket < 0 ? message : message.substring(0, bracket);
  }

  private static Verb verb(JsonFields fields) throws RefusedException {
    String command = fields.requiredText(JsonMember.COMMAND);
    Verb verb = Verb.find(command);
    if (verb == null) {
      throw Arguments.unknownCommand(command);
    }
    return verb;
  }

  private static OptionalInt timeoutMs(JsonFields fields) throws RefusedException {
    if (!fields.has(JsonMember.TIMEOUT_MS)) {
      return OptionalInt.empty();
    }
    return OptionalInt.of((int) fields.requiredNumber(JsonMember.TIMEOUT_MS));
  }

  private Request request(Verb verb, JsonFields fields) throws RefusedException {
    return switch (verb) {
      case GET ->
          new Request.Get(
              key(fields), fields.flag(JsonMember.LOCAL), fields.number(JsonMember.AT, 0));
      case PUT ->
          new Request.Change(
              new StoreCommand.Put(origin(fields), key(fields), value(fields), lease(fields)));
      case CAS ->
          new Request.Change(
              new StoreCommand.CompareAndSet(
                  origin(fields),
                  key(fields),
                  fields.requiredNumber(JsonMember.REVISION),
                  value(fields),
                  lease(fields)));
      case DELETE -> new Request.Change(delete(fields));
      case KEYS -> keys(fields);
      case RANGE -> range(fields);
      case WATCH ->
          new Request.Watch(
              prefix(fields),
              fields.has(JsonMember.FROM) ? fields.requiredNumber(JsonMember.FROM) : -1);
      case WAIT -> new Request.Wait(key(fields), fields.number(JsonMember.REVISION, 0));
      case PING -> new Request.Ping();
      case STATUS -> new Request.Status();
      case LIST -> new Request.ListNodes();
      case ADD ->
          Arguments.add(
              fields.requiredNumber(JsonMember.NODE_ID),
              fields.requiredText(JsonMember.NAME),
              fields.requiredText(JsonMember.IP),
              fields.requiredNumber(JsonMember.RALE_PORT),
              fields.requiredNumber(JsonMember.DSTORE_PORT));
      case REMOVE ->
          new Request.Remove((int) fields.requiredNumber(JsonMember.NODE_ID), incarnation(fields));
      case MOVE ->
          Arguments.move(
              fields.requiredNumber(JsonMember.NODE_ID),
              fields.requiredText(JsonMember.IP),
              fields.requiredNumber(JsonMember.RALE_PORT),
              fields.requiredNumber(JsonMember.DSTORE_PORT));
      case TRANSFER ->
          new Request.Transfer(
              fields.has(JsonMember.NODE_ID) ? (int) fields.requiredNumber(JsonMember.NODE_ID) : 0);
      case WATCH_LEADER -> watchLeader(fields);
      case BACKUP -> backup(fields);
      case PROBE -> Arguments.probe(fields.requiredText(JsonMember.NAME));
      case STOP -> new Request.Stop();
      case TXN -> new Request.Change(transactions.parse(origin(fields), fields));
      case LEASE_GRANT ->
          new Request.Change(
              new StoreCommand.LeaseGrant(
                  origin(fields),
                  fields.requiredNumber(JsonMember.TTL_MS),
                  fields.flag(JsonMember.ENDS_WITH_KEYS)
                      ? LeaseKind.ENDS_WITH_KEYS
                      : LeaseKind.ORDINARY));
      case LEASE_KEEPALIVE -> new Request.LeaseKeepAlive(fields.requiredNumber(JsonMember.LEASE));
      case LEASE_TIME -> new Request.LeaseTime(fields.requiredNumber(JsonMember.LEASE));
      case COMPACT ->
          new Request.Change(
              new StoreCommand.Compact(origin(fields), fields.requiredNumber(JsonMember.REVISION)));
      case LEASE_REVOKE ->
          new Request.Change(
              new StoreCommand.LeaseRevoke(
                  origin(fields), fields.requiredNumber(JsonMember.LEASE)));
      case LEASE_LIST -> new Request.Leases();
      case LEASE_PUT ->
          throw badRequest("LEASE PUT has no JSON form", "send PUT with the member 'lease'");
      case KEEP_ALIVE,
          HELP,
          QUIT,
          RESERVE,
          AUTH,
          USER_ADD,
          USER_PASSWORD,
          USER_REMOVE,
          USER_GRANT,
          USER_REVOKE,
          USER_LIST,
          ROLE_ADD,
          ROLE_REMOVE,
          ROLE_GRANT,
          ROLE_REVOKE,
          ROLE_LIST,
          TOKEN,
          ROTATE,
          JOIN ->
          throw new IllegalStateException(verb + " has no request");
    };
  }

  /** Returns the incarnation of the member to remove, or 0 if the request names none. */
  private static long incarnation(JsonFields fields) throws RefusedException {
    String text = fields.text(JsonMember.INCARNATION);
    try {
      return text == null ? 0 : Incarnation.parse(text);
    } catch (MalformedException e) {
      throw badRequest(
          String.valueOf(e.getMessage()), "use the 16 hexadecimal digits that LIST shows");
    }
  }

  private static StoreCommand delete(JsonFields fields) throws RefusedException {
    if (!fields.has(JsonMember.PREFIX) && !fields.has(JsonMember.PREFIX_BASE64)) {
      return new StoreCommand.Delete(origin(fields), key(fields));
    }
    if (fields.has(JsonMember.KEY) || fields.has(JsonMember.KEY_BASE64)) {
      throw badRequest("both a key and a prefix are given", "specify only one of them");
    }
    Bytes prefix = prefix(fields);
    if (prefix.isEmpty()) {
      throw badRequest("the prefix is empty", "DELETE does not delete all keys at once");
    }
    Step delete = new Step.Delete(KeyRange.startingWith(prefix), /* previous= */ false);
    return new StoreCommand.NestedTxn(origin(fields), new Step.Branch(List.of(delete)));
  }

  private static Request keys(JsonFields fields) throws RefusedException {
    return new Request.Keys(prefix(fields), (int) fields.number(JsonMember.LIMIT, Limits.MAX_KEYS));
  }

  private static Request range(JsonFields fields) throws RefusedException {
    Bytes start = bytes(fields, JsonMember.START, JsonMember.START_BASE64);
    Bytes end = bytes(fields, JsonMember.END, JsonMember.END_BASE64);
    KeyRange range =
        new KeyRange(
            start == null ? Bytes.EMPTY : Arguments.rangeEnd("start", start),
            end == null ? null : Arguments.rangeEnd("end", end));
    Step.Extent extent =
        fields.flag(JsonMember.KEYS_ONLY)
            ? Step.Extent.KEYS
            : fields.flag(JsonMember.WHOLE) ? Step.Extent.WHOLE : Step.Extent.PAGE;
    int most = extent == Step.Extent.PAGE ? Limits.MAX_KEYS : StoreLimits.MAX_READ_ROWS;
    int limit = (int) fields.number(JsonMember.LIMIT, most);
    Step.Read read = new Step.Read(range, limit, fields.number(JsonMember.AT, 0), extent);
    return new Request.Read(new Step.Branch(List.of(read)), fields.flag(JsonMember.LOCAL));
  }

  /** Returns the prefix, which is empty if the request names none. */
  static Bytes prefix(JsonFields fields) throws RefusedException {
    Bytes prefix = bytes(fields, JsonMember.PREFIX, JsonMember.PREFIX_BASE64);
    return prefix == null ? Bytes.EMPTY : Arguments.prefix(prefix);
  }

  private static Request watchLeader(JsonFields fields) throws RefusedException {
    if (!fields.has(JsonMember.LEADER_ID) && !fields.has(JsonMember.TERM)) {
      return new Request.WatchLeader();
    }
    return new Request.WatchLeader(
        (int) fields.requiredNumber(JsonMember.LEADER_ID), fields.requiredNumber(JsonMember.TERM));
  }

  private static Request backup(JsonFields fields) throws RefusedException {
    if (!fields.has(JsonMember.BACKUP_ID) && !fields.has(JsonMember.PIECE)) {
      return new Request.Backup(fields.flag(JsonMember.LOCAL));
    }
    if (fields.has(JsonMember.LOCAL)) {
      throw badRequest(
          "'local' cannot be combined with 'backup_id'",
          "it applies only to the request that begins a backup");
    }
    return Arguments.backupPiece(
        fields.requiredNumber(JsonMember.BACKUP_ID), fields.requiredNumber(JsonMember.PIECE));
  }

  /** Returns the lease, or 0 if the request names none. */
  static long lease(JsonFields fields) throws RefusedException {
    return fields.number(JsonMember.LEASE, 0);
  }

  static Bytes key(JsonFields fields) throws RefusedException {
    return Arguments.key(required(fields, JsonMember.KEY, JsonMember.KEY_BASE64));
  }

  private Bytes value(JsonFields fields) throws RefusedException {
    return value(arguments, fields);
  }

  static Bytes value(Arguments arguments, JsonFields fields) throws RefusedException {
    return arguments.value(required(fields, JsonMember.VALUE, JsonMember.VALUE_BASE64));
  }

  private static Origin origin(JsonFields fields) throws RefusedException {
    String clientId = fields.text(JsonMember.CLIENT_ID);
    if (clientId == null) {
      for (JsonMember member : ClientIdArgument.MEMBERS) {
        if (fields.has(member)) {
          throw badRequest(
              "'" + member.jsonName() + "' requires 'client_id'",
              "it describes the changes of one client");
        }
      }
      return Origin.NONE;
    }
    long sequence = fields.requiredNumber(JsonMember.SEQUENCE);
    long acknowledged =
        Arguments.number(
            "acknowledged", fields.number(JsonMember.ACKNOWLEDGED, 0), 0, sequence - 1);
    ClientIdArgument id = ClientIdArgument.parse(clientId);
    return new Origin(
        id.high(),
        id.low(),
        sequence,
        acknowledged,
        fields.flag(JsonMember.RETRY),
        fields.number(JsonMember.SINCE, 0));
  }

  private static Bytes required(JsonFields fields, JsonMember plain, JsonMember base64)
      throws RefusedException {
    Bytes bytes = bytes(fields, plain, base64);
    if (bytes == null) {
      throw badRequest(
          "member '" + plain.jsonName() + "' is missing",
          "specify " + plain.jsonName() + " or " + base64.jsonName());
    }
    return bytes;
  }

  private static @Nullable Bytes bytes(JsonFields fields, JsonMember plain, JsonMember base64)
      throws RefusedException {
    String text = fields.text(plain);
    String encoded = fields.text(base64);
    if (text != null && encoded != null) {
      throw badRequest(
          "both '" + plain.jsonName() + "' and '" + base64.jsonName() + "' are given",
          "specify only one of them");
    }
    if (text != null) {
      return utf8(plain, text);
    }
    return encoded == null ? null : decoded(base64, encoded);
  }

  /**
   * Encodes a string as UTF-8. This fails if it contains half a surrogate pair, which JSON allows.
   */
  private static Bytes utf8(JsonMember member, String text) throws RefusedException {
    Bytes bytes = Bytes.exactUtf8(text);
    if (bytes == null) {
      throw badRequest(
          "'" + member.jsonName() + "' contains an unpaired surrogate",
          "send binary data as " + member.jsonName() + "_base64");
    }
    return bytes;
  }

  private static Bytes decoded(JsonMember member, String encoded) throws RefusedException {
    try {
      return Bytes.wrap(Base64.getDecoder().decode(encoded));
    } catch (IllegalArgumentException _) {
      throw badRequest(
          "'" + member.jsonName() + "' is not valid base64",
          "use the alphabet of RFC 4648, section 4");
    }
  }
}
