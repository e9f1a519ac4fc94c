package org.rale.protocol;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.rale.bytes.MalformedException;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;

/**
 * Parses JSON into a tree. Objects become maps that keep the order of their members, and arrays
 * become lists.
 */
final class JsonTree {
  /** A number, as it was written. */
  record Numeral(String text) {}

  /** The JSON value null. */
  record Null() {}

  private final JsonFactory factory = Json.factory();

  /** Parses a line that must be one object. */
  Map<String, Object> object(byte[] line) throws MalformedException {
    return JsonObject.of(parse(line, 0, line.length, /* onlyObject= */ true)).members();
  }

  /** Parses a part of an array that must be one value. */
  Object value(byte[] array, int from, int to) throws MalformedException {
    return parse(array, from, to, /* onlyObject= */ false);
  }

  private Object parse(byte[] array, int from, int to, boolean onlyObject)
      throws MalformedException {
    try (JsonParser parser =
        factory.createParser(ObjectReadContext.empty(), array, from, to - from)) {
      JsonToken first = parser.nextToken();
      if (first == null || (onlyObject && first != JsonToken.START_OBJECT)) {
        throw new MalformedException("a reply that is not a JSON object");
      }
      Object value = value(parser);
      if (parser.nextToken() != null) {
        throw new MalformedException("text after the JSON object");
      }
      return value;
    } catch (JacksonException e) {
      throw new MalformedException("malformed JSON: " + e.getOriginalMessage());
    }
  }

  private static Map<String, Object> members(JsonParser parser) {
    Map<String, Object> members = new LinkedHashMap<>();
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      String name = parser.currentName();
      parser.nextToken();
      members.put(name, value(parser));
    }
    return members;
  }

  private static List<Object> elements(JsonParser parser) {
    List<Object> elements = new ArrayList<>();
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      elements.add(value(parser));
    }
    return elements;
  }

  private static Object value(JsonParser parser) {
    return switch (parser.currentToken()) {
      case START_OBJECT -> members(parser);
      case START_ARRAY -> elements(parser);
      case VALUE_STRING -> parser.getString();
      case VALUE_TRUE, VALUE_FALSE -> parser.getBooleanValue();
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> new Numeral(parser.getString());
      default -> new Null();
    };
  }
}
