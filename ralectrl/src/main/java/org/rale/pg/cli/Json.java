package org.rale.pg.cli;

import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.rale.ralectrl.output.Output;

/** Builds a JSON object on one line. An empty text and a negative number become null. */
public final class Json {
  private final StringJoiner members = new StringJoiner(",", "{", "}");

  public Json text(String name, String value) {
    return add(name, value.isEmpty() ? "null" : Output.quoted(value));
  }

  Json number(String name, long value) {
    return add(name, value < 0 ? "null" : Long.toString(value));
  }

  public Json bool(String name, boolean value) {
    return add(name, Boolean.toString(value));
  }

  public Json texts(String name, List<String> values) {
    StringJoiner array = new StringJoiner(",", "[", "]");
    for (String value : values) {
      array.add(Output.quoted(value));
    }
    return add(name, array.toString());
  }

  /** Adds an object whose members are strings, even if they are empty. */
  Json texts(String name, Map<String, String> values) {
    Json object = new Json();
    for (Map.Entry<String, String> each : values.entrySet()) {
      object.add(each.getKey(), Output.quoted(each.getValue()));
    }
    return object(name, object);
  }

  Json object(String name, Json value) {
    return add(name, value.toString());
  }

  Json objects(String name, List<Json> values) {
    StringJoiner array = new StringJoiner(",", "[", "]");
    for (Json value : values) {
      array.add(value.toString());
    }
    return add(name, array.toString());
  }

  private Json add(String name, String json) {
    members.add(Output.quoted(name) + ":" + json);
    return this;
  }

  @Override
  public String toString() {
    return members.toString();
  }
}
