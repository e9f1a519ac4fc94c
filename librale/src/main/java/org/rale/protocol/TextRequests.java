package org.rale.protocol;

import static org.rale.protocol.RefusedException.badRequest;

import java.util.Locale;
import java.util.OptionalInt;
import org.rale.bytes.Bytes;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.protocol.ParsedLine.Answered;
import org.rale.protocol.ParsedLine.Parsed;
import org.rale.protocol.ParsedLine.Rejected;
import org.rale.request.Limits;
import org.rale.request.Request;

/**
 * Parses text requests.
 *
 * <ul>
 *   <li>White space at the start and end of the line and between words does not matter, except in
 *       values.
 *   <li>A value is everything after the one space or tab that ends the word before it. So with two
 *       spaces before the {@code v}, {@code PUT k v} stores " v". {@code PUT k} with one space
 *       after it stores the empty value.
 *   <li>{@code PUT key=value} is only recognized if no white space follows it. {@code PUT a=b c}
 *       sets the key "a=b", because the form with a space must be able to name every key that GET
 *       can name.
 * </ul>
 */
final class TextRequests {
  private final Arguments arguments;

  TextRequests(Arguments arguments) {
    this.arguments = arguments;
  }

  ParsedLine parse(byte[] array, int from, int to) {
    Form unknown = new Form.Text(null);
    try {
      checkText(array, from, to);
      Words words = new Words(array, from, to);
      if (words.atEnd()) {
        throw badRequest("Empty command", "HELP lists the commands");
      }
      Verb verb = words.verb();
      if (verb == null) {
        throw Arguments.unknownCommand(words.text());
      }
      if (verb == Verb.KEEP_ALIVE || verb == Verb.HELP) {
        end(verb, words);
        return new Answered(verb == Verb.HELP ? help() : "OK", unknown);
      }
      if (verb == Verb.QUIT) {
        end(verb, words);
        return new ParsedLine.Quit(unknown);
      }
      if (verb == Verb.RESERVE) {
        end(verb, words);
        return new ParsedLine.Reserve(new Answered("OK", unknown));
      }
      if (verb.isAccess()) {
        return new ParsedLine.Access(
            AccessCommands.parse(verb, words), unknown, OptionalInt.empty());
      }
      if (verb == Verb.WATCH_LEADER || verb == Verb.WATCH || verb == Verb.WAIT) {
        return TextWatches.parse(verb, words);
      }
      Request request = request(verb, words);
      return new Parsed(request, new Form.Text(request), OptionalInt.empty());
    } catch (RefusedException e) {
      return new Rejected(e.failure(), unknown);
    }
  }

  private static void checkText(byte[] array, int from, int to) throws RefusedException {
    int bad = Utf8.firstNotOneLine(array, from, to);
    if (bad < 0) {
      return;
    }
    boolean malformed = Utf8.codePoint(array, bad, to) == Utf8.MALFORMED;
    throw badRequest(
        String.format(
            Locale.ROOT,
            "the line contains %s, byte 0x%02x at position %d",
            malformed ? "invalid UTF-8" : "a control character",
            array[bad] & 0xff,
            bad - from + 1),
        "send such keys and values in the JSON form");
  }

  private Request request(Verb verb, Words words) throws RefusedException {
    return switch (verb) {
      case GET -> get(words);
      case PUT -> put(words);
      case CAS -> cas(words);
      case DELETE -> delete(words);
      case KEYS -> keys(words);
      case PING -> withoutArguments(verb, words, new Request.Ping());
      case STATUS -> withoutArguments(verb, words, new Request.Status());
      case LIST -> withoutArguments(verb, words, new Request.ListNodes());
      case ADD -> add(words);
      case REMOVE -> remove(words);
      case MOVE -> move(words);
      case TRANSFER -> transfer(words);
      case BACKUP -> backup(words);
      case PROBE -> probe(words);
      case STOP -> withoutArguments(verb, words, new Request.Stop());
      case LEASE_GRANT -> leaseGrant(words);
      case LEASE_KEEPALIVE -> new Request.LeaseKeepAlive(lease(verb, words));
      case LEASE_REVOKE ->
          new Request.Change(new StoreCommand.LeaseRevoke(Origin.NONE, lease(verb, words)));
      case LEASE_LIST -> withoutArguments(verb, words, new Request.Leases());
      case LEASE_PUT -> leasePut(words);
      case LEASE_TIME -> new Request.LeaseTime(lease(verb, words));
      case COMPACT -> compact(words);
      case RANGE ->
          throw badRequest(
              "RANGE has no text form",
              "send it as JSON: {\"command\":\"RANGE\",\"start\":\"...\",\"end\":\"...\"}");
      case TXN ->
          throw badRequest(
              "TXN has no text form",
              "send it as JSON:"
                  + " {\"command\":\"TXN\",\"compare\":[...],\"then\":[...],\"else\":[...]}");
      case WATCH_LEADER,
          WATCH,
          WAIT,
          KEEP_ALIVE,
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
          throw new IllegalStateException(verb + " is parsed elsewhere");
    };
  }

  private static Request get(Words words) throws RefusedException {
    Bytes key = key(Verb.GET, words);
    boolean local = words.skip("LOCAL");
    long at = 0;
    if (words.skip("AT")) {
      String revision = required(Verb.GET, "a revision", words);
      at = JsonMember.AT.inRange(Arguments.number("the revision", revision));
    }
    end(Verb.GET, words);
    return new Request.Get(key, local, at);
  }

  private Request put(Words words) throws RefusedException {
    if (words.atEnd()) {
      throw badRequest("PUT requires a key and a value", usage(Verb.PUT));
    }
    Bytes key = words.spaceFollows() ? words.wordAlone() : words.wordUpTo('=');
    if (key == null) {
      throw badRequest(
          "PUT requires a value", usage(Verb.PUT) + "; for an empty value write PUT key=");
    }
    Arguments.key(key);
    Bytes value = arguments.value(words.valueAfterSeparator());
    return new Request.Change(new StoreCommand.Put(Origin.NONE, key, value));
  }

  private Request cas(Words words) throws RefusedException {
    Bytes key = key(Verb.CAS, words);
    if (words.atEnd()) {
      throw badRequest("CAS requires a revision", usage(Verb.CAS));
    }
    boolean valueFollows = words.spaceFollows();
    long expected = Arguments.number("the revision", words.wordAlone().toText());
    if (!valueFollows) {
      throw badRequest(
          "CAS requires a value",
          usage(Verb.CAS) + "; for an empty value, end the line with one space");
    }
    Bytes value = arguments.value(words.valueAfterSeparator());
    return new Request.Change(new StoreCommand.CompareAndSet(Origin.NONE, key, expected, value));
  }

  private static Request delete(Words words) throws RefusedException {
    Bytes key = key(Verb.DELETE, words);
    end(Verb.DELETE, words);
    return new Request.Change(new StoreCommand.Delete(Origin.NONE, key));
  }

  private static Request keys(Words words) throws RefusedException {
    Bytes prefix = Arguments.prefix(words.word());
    end(Verb.KEYS, words);
    return new Request.Keys(prefix, Limits.MAX_KEYS);
  }

  private static Request add(Words words) throws RefusedException {
    String id = required(Verb.ADD, "a node id", words);
    String name = required(Verb.ADD, "a node name", words);
    String host = required(Verb.ADD, "an ip", words);
    String ralePort = required(Verb.ADD, "a rale_port", words);
    String dstorePort = required(Verb.ADD, "a dstore_port", words);
    end(Verb.ADD, words);
    return Arguments.add(
        Arguments.number("the node id", id),
        name,
        host,
        Arguments.number("rale_port", ralePort),
        Arguments.number("dstore_port", dstorePort));
  }

  private static Request remove(Words words) throws RefusedException {
    String id = required(Verb.REMOVE, "a node id", words);
    end(Verb.REMOVE, words);
    return new Request.Remove(Arguments.nodeId(Arguments.number("the node id", id)));
  }

  private static Request move(Words words) throws RefusedException {
    String id = required(Verb.MOVE, "a node id", words);
    String host = required(Verb.MOVE, "an ip", words);
    String ralePort = required(Verb.MOVE, "a rale_port", words);
    String dstorePort = required(Verb.MOVE, "a dstore_port", words);
    end(Verb.MOVE, words);
    return Arguments.move(
        Arguments.number("the node id", id),
        host,
        Arguments.number("rale_port", ralePort),
        Arguments.number("dstore_port", dstorePort));
  }

  private static Request transfer(Words words) throws RefusedException {
    if (words.atEnd()) {
      return new Request.Transfer(0);
    }
    String id = words.text();
    end(Verb.TRANSFER, words);
    return new Request.Transfer(Arguments.nodeId(Arguments.number("the node id", id)));
  }

  private static Request backup(Words words) throws RefusedException {
    boolean local = words.skip("LOCAL");
    if (local || words.atEnd()) {
      end(Verb.BACKUP, words);
      return new Request.Backup(local);
    }
    String id = words.text();
    String piece = required(Verb.BACKUP, "a piece", words);
    end(Verb.BACKUP, words);
    return Arguments.backupPiece(
        Arguments.number("the backup id", id), Arguments.number("the piece", piece));
  }

  private static Request leaseGrant(Words words) throws RefusedException {
    String ttl = required(Verb.LEASE_GRANT, "a ttl in seconds", words);
    end(Verb.LEASE_GRANT, words);
    return new Request.Change(new StoreCommand.LeaseGrant(Origin.NONE, Arguments.ttlMs(ttl)));
  }

  private static Request probe(Words words) throws RefusedException {
    String cluster = required(Verb.PROBE, "the name of a PostgreSQL cluster", words);
    end(Verb.PROBE, words);
    return Arguments.probe(cluster);
  }

  private static Request compact(Words words) throws RefusedException {
    String revision = required(Verb.COMPACT, "a revision", words);
    end(Verb.COMPACT, words);
    return new Request.Change(
        new StoreCommand.Compact(Origin.NONE, Arguments.number("the revision", revision)));
  }

  private static long lease(Verb verb, Words words) throws RefusedException {
    String lease = required(verb, "a lease", words);
    end(verb, words);
    return Arguments.lease(lease);
  }

  private Request leasePut(Words words) throws RefusedException {
    long lease = Arguments.lease(required(Verb.LEASE_PUT, "a lease", words));
    if (words.atEnd()) {
      throw badRequest("LEASE PUT requires a key", usage(Verb.LEASE_PUT));
    }
    boolean valueFollows = words.spaceFollows();
    Bytes key = Arguments.key(words.wordAlone());
    if (!valueFollows) {
      throw badRequest(
          "LEASE PUT requires a value",
          usage(Verb.LEASE_PUT) + "; for an empty value, end the line with one space");
    }
    Bytes value = arguments.value(words.valueAfterSeparator());
    return new Request.Change(new StoreCommand.Put(Origin.NONE, key, value, lease));
  }

  private static Request withoutArguments(Verb verb, Words words, Request request)
      throws RefusedException {
    end(verb, words);
    return request;
  }

  static Bytes key(Verb verb, Words words) throws RefusedException {
    if (words.atEnd()) {
      throw badRequest(verb + " requires a key", usage(verb));
    }
    return Arguments.key(words.word());
  }

  static String required(Verb verb, String what, Words words) throws RefusedException {
    if (words.atEnd()) {
      throw badRequest(verb + " requires " + what, usage(verb));
    }
    return words.text();
  }

  static void end(Verb verb, Words words) throws RefusedException {
    if (!words.atEnd()) {
      throw badRequest(
          verb + " does not take '" + Arguments.shown(words.text()) + "'", usage(verb));
    }
  }

  static String usage(Verb verb) {
    return "usage: " + verb.usage();
  }

  private static String help() {
    return "OK: " + String.join(", ", Verb.all().stream().map(Verb::usage).toList());
  }
}
