package org.rale.client.output;

import java.util.List;

/** Formats rows as a table with aligned columns. */
public final class BoxTable {
  private BoxTable() {}

  /**
   * Returns a table with lines around every cell.
   *
   * @param header the title of each column
   * @param rows the rows; each has as many cells as there are titles
   */
  public static String boxed(List<String> header, List<List<String>> rows) {
    Columns columns = Columns.fitting(header, rows, 0);
    StringBuilder table = new StringBuilder(256);
    rule(table, columns, '┌', '┬', '┐');
    boxedRow(table, columns, header);
    rule(table, columns, '├', '┼', '┤');
    for (List<String> row : rows) {
      boxedRow(table, columns, row);
    }
    rule(table, columns, '└', '┴', '┘');
    return table.substring(0, table.length() - 1);
  }

  /** Returns a table with spaces between the columns, which awk and column can read. */
  public static String plain(List<String> header, List<List<String>> rows) {
    Columns columns = Columns.fitting(header, rows, 0);
    StringBuilder table = new StringBuilder(256);
    table.append(columns.row(header)).append('\n');
    for (List<String> row : rows) {
      table.append(columns.row(row)).append('\n');
    }
    return table.substring(0, table.length() - 1);
  }

  private static void rule(
      StringBuilder table, Columns columns, char left, char middle, char right) {
    for (int column = 0; column < columns.widths().size(); column++) {
      table
          .append(column == 0 ? left : middle)
          .append("─".repeat(Math.abs(columns.widths().get(column)) + 2));
    }
    table.append(right).append('\n');
  }

  private static void boxedRow(StringBuilder table, Columns columns, List<String> cells) {
    for (int column = 0; column < columns.widths().size(); column++) {
      table.append("│ ").append(columns.pad(column, cells.get(column))).append(' ');
    }
    table.append("│\n");
  }
}
