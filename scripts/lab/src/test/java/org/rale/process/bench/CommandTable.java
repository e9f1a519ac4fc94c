package org.rale.process.bench;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The results of {@link CommandBench}. A ratio is a peer's time divided by RALE's, so RALE is
 * faster where it is above 1.
 *
 * @param names of the contenders, RALE first
 */
record CommandTable(List<CompareTable.Name> names, List<Row> rows) {

  /**
   * @param ms each contender's median, or {@link Commands#NONE}
   */
  record Row(Feature feature, int size, int runs, List<Double> ms) {
    static Row of(Feature feature, int size, List<List<Double>> times) {
      return new Row(feature, size, times.get(0).size(), times.stream().map(Row::median).toList());
    }

    private static double median(List<Double> times) {
      List<Double> sorted = times.stream().sorted().toList();
      return (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2;
    }

    double ratio(int contender) {
      return ms.get(contender) / ms.get(0);
    }

    String text() {
      String input = cell("%,.0f ", size) + feature.unit;
      List<String> cells = new ArrayList<>(List.of(feature.label(), input, "" + runs));
      for (int index = 0; index < ms.size(); index++) {
        cells.add(cell("%,.0f", ms.get(index)));
        if (index > 0) {
          cells.add(cell("%.2f", ratio(index)));
        }
      }
      return line(cells);
    }
  }

  /** A table in Markdown, with both sizes of a feature together. */
  String text() {
    List<String> head = new ArrayList<>(List.of("feature", "size", "runs"));
    for (int index = 0; index < names.size(); index++) {
      head.add(names.get(index).label() + ", ms");
      if (index > 0) {
        head.add("ratio");
      }
    }
    List<String> lines = new ArrayList<>(List.of(line(head), "|" + "---|".repeat(head.size())));
    for (Row row : rows.stream().sorted(Comparator.comparing(Row::feature)).toList()) {
      lines.add(row.text());
    }
    return String.join("\n", lines);
  }

  private static String line(List<String> cells) {
    return "| " + String.join(" | ", cells) + " |";
  }

  private static String cell(String format, double number) {
    return Double.isNaN(number) ? "-" : String.format(Locale.ROOT, format, number);
  }

  String json() {
    ObjectNode report = new ObjectMapper().createObjectNode();
    ObjectNode labels = report.putObject("names");
    names.forEach(name -> labels.put(name.key(), name.label()));
    ArrayNode cases = report.putArray("cases");
    for (Row row : rows) {
      ObjectNode each = cases.addObject().put("case", row.feature().caseName());
      each.put("size", row.size()).put("unit", row.feature().unit).put("runs", row.runs());
      for (int index = 0; index < names.size(); index++) {
        if (!row.ms().get(index).isNaN()) {
          ObjectNode result = each.putObject(names.get(index).key()).put("ms", row.ms().get(index));
          if (index > 0) {
            result.put("ratio", row.ratio(index));
          }
        }
      }
    }
    return report.toPrettyString();
  }
}
