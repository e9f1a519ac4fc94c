package org.rale.protocol;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rale.dstore.StoreLimits;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;
import org.rale.typo.Nearest;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * The members of a JSON request. The first error is deferred until the whole object has been read,
 * because the {@code id} may come after the error and must be in the reply.
 */
final class JsonFields {
  /**
   * The maximum length of the {@code id} in bytes. It is limited because every reply returns it.
   */
  static final int MAX_ID_BYTES = 1024;

  private final byte[] line;

  /**
   * Whether this is an element of a list. An element can't contain lists, so that the memory in use
   * stays in proportion to the length of the line.
   */
  private final boolean nested;

  private final Map<JsonMember, Object> values = new EnumMap<>(JsonMember.class);

  /** Formatted only when it is thrown: a line may have thousands of invalid elements. */
  private @Nullable Supplier<Failed> fault;

  JsonFields(byte[] line) {
    this(line, /* nested= */ false);
  }

  private JsonFields(byte[] line, boolean nested) {
    this.line = line;
    this.nested = nested;
  }

  /** Reads the value of a member. The parser must be at its name. */
  void read(JsonParser parser) {
    String name = parser.currentName();
    JsonToken token = parser.nextToken();
    JsonMember member = JsonMember.find(name);
    if (member == null) {
      parser.skipChildren();
      fault(() -> unknown(name));
      return;
    }
    if (values.containsKey(member)) {
      fault("duplicate member '" + name + "'", "remove one of them");
    }
    Object value = member == JsonMember.ID ? id(parser) : value(member, token, parser);
    if (value == null) {
      parser.skipChildren();
      fault("member '" + name + "' has the wrong type", "expected " + member.words());
    } else {
      values.put(member, value);
    }
  }

  private static Failed unknown(String name) {
    return Failed.of(
        ErrorCode.BAD_REQUEST,
        "unknown member '" + Arguments.shown(name) + "'",
        Nearest.to(name, JsonMember.names())
            .map(known -> "did you mean '" + known + "'?")
            .orElse("store/PROTOCOL.md lists the members"));
  }

  private @Nullable Object value(JsonMember member, JsonToken token, JsonParser parser) {
    return switch (member.type()) {
      case TEXT -> token == JsonToken.VALUE_STRING ? parser.getString() : null;
      case FLAG -> token.isBoolean() ? (Object) parser.getBooleanValue() : null;
      case NUMBER -> {
        boolean fits =
            token == JsonToken.VALUE_NUMBER_INT
                && parser.getNumberType() != JsonParser.NumberType.BIG_INTEGER;
        yield fits ? (Object) parser.getLongValue() : null;
      }
      case LIST -> token == JsonToken.START_ARRAY && !nested ? list(member, parser) : null;
      case ANY -> throw new IllegalStateException(member + " is parsed elsewhere");
    };
  }

  private List<JsonFields> list(JsonMember member, JsonParser parser) {
    List<JsonFields> elements = new ArrayList<>();
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      if (elements.size() == StoreLimits.MAX_TXN_PARTS) {
        parser.skipChildren();
        fault(
            "'" + member.jsonName() + "' has more than " + elements.size() + " elements",
            "send several requests");
      } else if (parser.currentToken() != JsonToken.START_OBJECT) {
        parser.skipChildren();
        fault(
            "'" + member.jsonName() + "' has an element that is not an object",
            "expected " + member.words());
      } else {
        JsonFields element = new JsonFields(line, /* nested= */ true);
        while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
          element.read(parser);
        }
        elements.add(element);
      }
    }
    return elements;
  }

  /** Returns the id exactly as it was written, so that 1.0 comes back as 1.0. */
  private String id(JsonParser parser) {
    int from = (int) parser.currentTokenLocation().getByteOffset();
    parser.skipChildren();
    parser.finishToken();
    int to = (int) parser.currentLocation().getByteOffset();
    if (to - from > MAX_ID_BYTES) {
      fault("the id has " + (to - from) + " bytes", "the limit is " + MAX_ID_BYTES);
      return "null";
    }
    String id = new String(line, from, to - from, StandardCharsets.UTF_8);
    // A tab can only be between two tokens here, because JSON allows none inside a string.
    return Utf8.oneLine(id.replace('\t', ' '));
  }

  /** Records an error, unless there was an earlier one. */
  void fault(String message, String hint) {
    fault(() -> Failed.of(ErrorCode.BAD_REQUEST, message, hint));
  }

  private void fault(Supplier<Failed> mistake) {
    if (fault == null) {
      fault = mistake;
    }
  }

  void throwFault() throws RefusedException {
    if (fault != null) {
      throw new RefusedException(fault.get());
    }
  }

  /** Returns the id as JSON, or null if the request has none. */
  @Nullable String id() {
    return text(JsonMember.ID);
  }

  boolean has(JsonMember member) {
    return values.containsKey(member);
  }

  /** Refuses members that the command does not use. */
  void allowOnly(Verb verb) throws RefusedException {
    for (JsonMember member : values.keySet()) {
      if (!member.isCommon() && !verb.members().contains(member)) {
        throw RefusedException.badRequest(
            verb + " does not take '" + member.jsonName() + "'", members(verb));
      }
    }
  }

  /**
   * Refuses members that an element of a list does not use.
   *
   * @param what the kind of element, for messages
   */
  void allowOnly(String what, List<JsonMember> members) throws RefusedException {
    throwFault();
    for (JsonMember member : values.keySet()) {
      if (!members.contains(member)) {
        throw RefusedException.badRequest(
            what + " does not take '" + member.jsonName() + "'",
            "it takes " + String.join(", ", members.stream().map(JsonMember::jsonName).toList()));
      }
    }
  }

  /** Returns the elements of a list, or none if the request does not have it. */
  @SuppressWarnings("unchecked") // list() creates no other type
  List<JsonFields> elements(JsonMember member) {
    return (List<JsonFields>) values.getOrDefault(member, List.of());
  }

  private static String members(Verb verb) {
    return verb.members().isEmpty()
        ? "it takes no members of its own"
        : "it takes "
            + String.join(", ", verb.members().stream().map(JsonMember::jsonName).toList());
  }

  @Nullable String text(JsonMember member) {
    return (String) values.get(member);
  }

  String requiredText(JsonMember member) throws RefusedException {
    String text = text(member);
    if (text == null) {
      throw missing(member);
    }
    return text;
  }

  long number(JsonMember member, long defaultValue) throws RefusedException {
    Long number = (Long) values.get(member);
    return number == null ? defaultValue : member.inRange(number);
  }

  long requiredNumber(JsonMember member) throws RefusedException {
    Long number = (Long) values.get(member);
    if (number == null) {
      throw missing(member);
    }
    return member.inRange(number);
  }

  boolean flag(JsonMember member) {
    return Boolean.TRUE.equals(values.get(member));
  }

  private static RefusedException missing(JsonMember member) {
    return RefusedException.badRequest(
        "member '" + member.jsonName() + "' is missing", "expected " + member.words());
  }
}
