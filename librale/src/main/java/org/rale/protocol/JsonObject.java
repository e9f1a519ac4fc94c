package org.rale.protocol;

import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.protocol.JsonTree.Numeral;
import org.rale.request.PathInfo;

/**
 * The members of a JSON object, with their types checked.
 *
 * @param members as {@link JsonTree} has them; one in Base64 may be decoded already
 */
public record JsonObject(Map<String, Object> members) {

  /**
   * Parses a line that must be one object.
   *
   * @throws MalformedException if it is anything else
   */
  public static JsonObject parse(byte[] line) throws MalformedException {
    return new JsonObject(new JsonTree().object(line));
  }

  /** Takes an element of a list, which must be an object. */
  @SuppressWarnings("unchecked") // JsonTree creates no other maps
  public static JsonObject of(Object value) throws MalformedException {
    if (value instanceof Map<?, ?> map) {
      return new JsonObject((Map<String, Object>) map);
    }
    throw new MalformedException("an element that is not an object");
  }

  public boolean has(String name) {
    return members.containsKey(name);
  }

  /** Returns false if the member is missing or null. */
  public boolean hasValue(String name) {
    return has(name) && !(members.get(name) instanceof JsonTree.Null);
  }

  public String text(String name) throws MalformedException {
    return member(name, String.class);
  }

  public @Nullable String optionalText(String name) throws MalformedException {
    return has(name) ? text(name) : null;
  }

  public boolean flag(String name) throws MalformedException {
    return member(name, Boolean.class);
  }

  public List<?> list(String name) throws MalformedException {
    return member(name, List.class);
  }

  /** Returns a list of strings. */
  public List<String> texts(String name) throws MalformedException {
    List<String> texts = new ArrayList<>();
    for (Object element : list(name)) {
      if (!(element instanceof String text)) {
        throw new MalformedException("a '" + name + "' with an element that is not a string");
      }
      texts.add(text);
    }
    return texts;
  }

  /** Returns a number as it is written. */
  public String numeral(String name) throws MalformedException {
    return member(name, Numeral.class).text();
  }

  public long number(String name) throws MalformedException {
    String digits = numeral(name);
    try {
      return Long.parseLong(digits);
    } catch (NumberFormatException _) {
      throw new MalformedException("a reply whose '" + name + "' is " + digits);
    }
  }

  /**
   * Reads a decimal number from 0 to {@code max}. Returns it in thousandths, or {@link
   * PathInfo#UNKNOWN} if it is missing.
   */
  long thousandths(String name, double max) throws MalformedException {
    if (!has(name)) {
      return PathInfo.UNKNOWN;
    }
    String digits = numeral(name);
    double value = Double.parseDouble(digits);
    if (!(value >= 0 && value <= max)) {
      throw new MalformedException("a reply whose '" + name + "' is " + digits);
    }
    return Math.round(value * 1000);
  }

  boolean hasBytes(String name) {
    return has(name) || has(name + "_base64");
  }

  public Bytes bytes(String name) throws MalformedException {
    String base64 = name + "_base64";
    if (!has(base64)) {
      return Bytes.utf8(text(name));
    }
    if (members.get(base64) instanceof Bytes decoded) {
      return decoded;
    }
    try {
      return Bytes.wrap(Base64.getDecoder().decode(text(base64)));
    } catch (IllegalArgumentException _) {
      throw new MalformedException("a reply whose '" + base64 + "' is not valid base64");
    }
  }

  private <T> T member(String name, Class<T> type) throws MalformedException {
    Object value = members.get(name);
    if (!type.isInstance(value)) {
      throw new MalformedException(
          value == null
              ? "a reply without '" + name + "'"
              : "a reply whose '" + name + "' has the wrong type");
    }
    return type.cast(value);
  }
}
