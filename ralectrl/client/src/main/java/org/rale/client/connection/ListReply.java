package org.rale.client.connection;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import org.rale.bytes.ByteWriter;
import org.rale.protocol.JsonLine;
import org.rale.request.Request;

/**
 * A reply to RANGE or KEYS, taken apart while it arrives. Only one element of its list is in memory
 * at a time, so the reply may have any length.
 *
 * <p>This class only finds where the elements begin and end. A JSON parser would decode every value
 * for the caller to encode it again, which takes several times as long as the whole listing.
 */
final class ListReply {
  private static final int BUFFER_BYTES = 256 << 10;

  private static final byte[] ITEMS = ascii("\"items\":[");
  private static final byte[] KEYS = ascii("\"keys\":[");
  private static final byte[] KEY = ascii("{\"key\":\"");
  private static final byte[] VALUE = ascii(",\"value\":\"");

  /** The result of a search that needs more bytes. */
  private static final int INCOMPLETE = -1;

  /** What a string has beside printable ASCII. */
  private enum Spelling {
    PLAIN,
    /** Only escaped quotes and backslashes. */
    QUOTES_ESCAPED,
    OTHER
  }

  private final ServerConnection connection;
  private final Request request;
  private final Duration timeout;
  private final ListElement element = new ListElement();

  private byte[] buffer = new byte[BUFFER_BYTES];
  private int size;

  /** The bytes before this position are no longer needed. The latest element begins here. */
  private int kept;

  private int position;
  private int count;

  /** The reply up to the opening bracket of its list; all of it if it has no list. */
  private byte[] head = {};

  private boolean hasList;

  /** What {@link #endOfString} has seen in the latest string. */
  private Spelling spelling = Spelling.PLAIN;

  private ListReply(ServerConnection connection, Request request, Duration timeout) {
    this.connection = connection;
    this.request = request;
    this.timeout = timeout;
  }

  /**
   * Sends the request, and receives the beginning of the reply.
   *
   * @param timeout the limit of each later wait
   */
  static ListReply to(
      Request request, ServerConnection connection, Deadline deadline, Duration timeout)
      throws IOException {
    connection.send(Protocol.write(request, deadline.leftMs()), deadline);
    ListReply reply = new ListReply(connection, request, timeout);
    reply.readHead(deadline);
    return reply;
  }

  private void readHead(Deadline deadline) throws IOException {
    while (!hasList && (position == 0 || buffer[position - 1] != '\n')) {
      if (position == size) {
        receive(deadline);
      }
      // Neither name can end like this within a string, whose quotes are escaped.
      hasList =
          buffer[position++] == '['
              && (has(position - ITEMS.length, ITEMS) || has(position - KEYS.length, KEYS));
    }
    head = Arrays.copyOf(buffer, position);
  }

  /** Returns false for an error, or for another protocol. */
  boolean hasList() {
    return hasList;
  }

  /** Parses the members before the list, as if the list were empty. */
  ServerReply head() throws IOException {
    return hasList
        ? parse(ascii("]}"), 0, 2)
        : Protocol.read(request, Arrays.copyOf(head, head.length - 1));
  }

  /** Receives the rest after {@link #next} has returned false, and parses all but the elements. */
  ServerReply end() throws IOException {
    while (!isComplete()) {
      receive(Deadline.in(timeout));
    }
    return parse(buffer, position, size - 1);
  }

  private ServerReply parse(byte[] tail, int from, int to) throws IOException {
    ByteWriter line = new ByteWriter().raw(head, 0, head.length).raw(tail, from, to - from);
    return Protocol.read(request, line.toBytes().shared());
  }

  /** Returns how many elements {@link #next} has found. */
  int count() {
    return count;
  }

  /** Returns the latest element. It stays valid if {@link #next} fails or finds no other. */
  ListElement element() {
    return element;
  }

  /** Moves to the next element, and returns false if there is none. */
  boolean next() throws IOException {
    while (true) {
      if (position < size && buffer[position] == ']') {
        return false;
      }
      int from = count == 0 ? position : position + 1;
      if (from < size && scan(from)) {
        kept = from;
        count++;
        return true;
      }
      receiveMore();
    }
  }

  /** Returns false if the element is incomplete. */
  private boolean scan(int from) throws IOException {
    boolean bare = buffer[from] == '"';
    if ((count > 0 && buffer[from - 1] != ',') || (!bare && buffer[from] != '{')) {
      throw malformed();
    }
    int keyFrom = bare ? from : has(from, KEY) ? from + KEY.length - 1 : ListElement.UNKNOWN;
    int valueFrom = ListElement.UNKNOWN;
    int at = keyFrom == ListElement.UNKNOWN ? from + 1 : endOfString(keyFrom);
    int keyTo = at;
    if (spelling != Spelling.PLAIN) {
      keyFrom = ListElement.UNKNOWN;
    }
    if (!bare && has(at, VALUE)) {
      int quote = at + VALUE.length - 1;
      at = endOfString(quote);
      valueFrom = spelling == Spelling.OTHER ? ListElement.UNKNOWN : quote;
    }
    int to = bare || at == INCOMPLETE ? at : endOfObject(at);
    if (to == INCOMPLETE) {
      return false;
    }
    element.set(buffer, from, to, keyFrom, keyTo, valueFrom, at);
    position = to;
    return true;
  }

  /** Returns the position after the string that begins with this quote. */
  private int endOfString(int quote) {
    spelling = Spelling.PLAIN;
    for (int at = quote + 1; at < size; at++) {
      at = JsonLine.plainEnd(buffer, at, size);
      if (at < size && buffer[at] == '"') {
        return at + 1;
      }
      if (at >= size - 1) {
        break;
      }
      boolean simple = buffer[at] == '\\' && (buffer[++at] == '"' || buffer[at] == '\\');
      if (spelling != Spelling.OTHER) {
        spelling = simple ? Spelling.QUOTES_ESCAPED : Spelling.OTHER;
      }
    }
    return INCOMPLETE;
  }

  /** Returns the position after the object that is open at this position. */
  private int endOfObject(int from) {
    byte[] bytes = buffer;
    int end = size;
    int depth = 1;
    for (int at = from; at < end; at++) {
      byte each = bytes[at];
      if (each == '"') {
        for (at++; at < end && bytes[at] != '"'; at++) {
          if (bytes[at] == '\\') {
            at++;
          }
        }
      } else if (each == '{') {
        depth++;
      } else if (each == '}' && --depth == 0) {
        return at + 1;
      }
    }
    return INCOMPLETE;
  }

  private boolean has(int at, byte[] expected) {
    if (at < 0 || expected.length > size - at) {
      return false;
    }
    for (int index = 0; index < expected.length; index++) {
      if (buffer[at + index] != expected[index]) {
        return false;
      }
    }
    return true;
  }

  /** Doubles what there is of the element, so that a long one is searched only a few times. */
  private void receiveMore() throws IOException {
    if (isComplete()) {
      throw malformed();
    }
    int before = size - position;
    do {
      receive(Deadline.in(timeout));
    } while (size - position < 2 * before && !isComplete());
  }

  /** No other reply follows, so a line end can only be the last byte. */
  private boolean isComplete() {
    return buffer[size - 1] == '\n';
  }

  private void receive(Deadline deadline) throws IOException {
    if (size == buffer.length) {
      makeRoom();
    }
    size +=
        connection.receive(
            ByteBuffer.wrap(buffer, size, Math.min(BUFFER_BYTES, buffer.length - size)), deadline);
  }

  private void makeRoom() throws IOException {
    int needed = size - kept;
    if (needed > ReplyLines.MAX_LINE_BYTES / 2) {
      throw new IOException("could not parse the reply: an element is longer than any can be");
    }
    byte[] target = needed > buffer.length / 4 * 3 ? new byte[needed / 2 * 3] : buffer;
    System.arraycopy(buffer, kept, target, 0, needed);
    element.move(target, -kept);
    buffer = target;
    position -= kept;
    size = needed;
    kept = 0;
  }

  private static IOException malformed() {
    return new IOException("could not parse the reply: its list is malformed");
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }
}
