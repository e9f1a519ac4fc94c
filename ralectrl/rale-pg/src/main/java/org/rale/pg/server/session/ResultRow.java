package org.rale.pg.server.session;

import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.rale.agentkeys.Text;

/**
 * A row of a result, which is read by the names of its columns. The methods without a name are for
 * a result with one column. A null is empty as text, and 0 as a number. A negative number is 0 too.
 */
public record ResultRow(List<String> names, List<String> values) {
  private record Shape(Constructor<?> constructor, List<String> columns, List<Class<?>> types) {}

  /** Polls read the same few records all the time. */
  private static final Map<Class<?>, Shape> SHAPES = new ConcurrentHashMap<>();

  public String text(String column) {
    int index = names.indexOf(column);
    if (index < 0) {
      throw new IllegalArgumentException("there is no column " + column + " among " + names);
    }
    return values.get(index);
  }

  public String text() {
    return values.getFirst();
  }

  public long number(String column) {
    return Math.max(0, Text.number(text(column)));
  }

  public long number() {
    return number(names.getFirst());
  }

  public boolean isTrue(String column) {
    return text(column).equals("t");
  }

  public boolean isTrue() {
    return isTrue(names.getFirst());
  }

  /**
   * Fills a record of strings, longs and booleans. A component {@code slotName} gets the column
   * {@code slot_name}.
   */
  public <T extends Record> T as(Class<T> type) {
    Shape shape = SHAPES.computeIfAbsent(type, ResultRow::shapeOf);
    Object[] arguments = new Object[shape.columns().size()];
    for (int index = 0; index < arguments.length; index++) {
      arguments[index] = value(shape.columns().get(index), shape.types().get(index));
    }
    try {
      return type.cast(shape.constructor().newInstance(arguments));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  private Object value(String column, Class<?> type) {
    if (type == long.class) {
      return number(column);
    }
    return type == boolean.class ? isTrue(column) : text(column);
  }

  private static Shape shapeOf(Class<?> type) {
    List<String> columns = new ArrayList<>();
    List<Class<?>> types = new ArrayList<>();
    for (RecordComponent component : type.getRecordComponents()) {
      columns.add(component.getName().replaceAll("[A-Z]", "_$0").toLowerCase(Locale.ROOT));
      types.add(component.getType());
    }
    try {
      Constructor<?> constructor = type.getDeclaredConstructor(types.toArray(new Class<?>[0]));
      constructor.setAccessible(true);
      return new Shape(constructor, columns, types);
    } catch (NoSuchMethodException e) {
      throw new IllegalStateException(e);
    }
  }
}
