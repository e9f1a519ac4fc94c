package org.rale.client.output;

import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;

/**
 * Aligns the rows of a table. It avoids {@link String#format}, whose first call would take a tenth
 * of a short command's time.
 *
 * @param widths the least width of each column; a negative one is aligned to the left
 */
public record Columns(String gap, List<Integer> widths) {
  /** Returns columns that never move, for a table whose form scripts rely on. */
  public static Columns fixed(String gap, Integer... widths) {
    return new Columns(gap, List.of(widths));
  }

  /**
   * Returns the narrowest columns that hold these cells.
   *
   * @param numbers how many of the last columns are aligned to the right
   */
  public static Columns fitting(List<String> header, List<List<String>> rows, int numbers) {
    List<Integer> widths = new ArrayList<>();
    for (int column = 0; column < header.size(); column++) {
      int width = width(header.get(column));
      for (List<String> row : rows) {
        width = Math.max(width, width(row.get(column)));
      }
      widths.add(column < header.size() - numbers ? -width : width);
    }
    return new Columns("  ", widths);
  }

  public String row(String... cells) {
    return row(List.of(cells));
  }

  /** Returns a line, without padding after its last cell. */
  public String row(List<String> cells) {
    StringJoiner row = new StringJoiner(gap);
    for (int column = 0; column < cells.size(); column++) {
      boolean open = column == cells.size() - 1 && widths.get(column) < 0;
      row.add(open ? cells.get(column) : pad(column, cells.get(column)));
    }
    return row.toString();
  }

  String pad(int column, String cell) {
    String padding = " ".repeat(Math.max(0, Math.abs(widths.get(column)) - width(cell)));
    return widths.get(column) < 0 ? cell + padding : padding + cell;
  }

  private static int width(String cell) {
    return cell.codePointCount(0, cell.length());
  }
}
