package org.rale.process.bench;

import java.util.List;
import java.util.Locale;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * The results of scripts/bench/compare.
 *
 * @param seconds of each case
 * @param names of the contenders, RALE first; all lists below have this order
 * @param idleCosts empty if idle nodes were not measured
 */
record CompareTable(
    MachineLimits limits,
    int valueBytes,
    int keys,
    int seconds,
    List<Name> names,
    List<IdleCost> idleCosts,
    List<Row> rows) {

  /** A contender's names in JSON and in the table. */
  record Name(String key, String label) {}

  record Row(LoadShape shape, List<Measurement> turns) {}

  String text() {
    StringBuilder text = new StringBuilder(4096);
    line(
        text,
        "%d processors, Java %d; values of %d bytes over %d keys; %d s each",
        Runtime.getRuntime().availableProcessors(),
        Runtime.version().feature(),
        valueBytes,
        keys,
        seconds);
    line(
        text,
        "The machine: 4 KiB written and synced in %.0f us; echo over loopback in %.0f us, with 64"
            + " under way %.0f/s; a write to three bare nodes in %.0f us",
        limits.syncMicros(),
        limits.echoMicros(),
        limits.echoes64(),
        limits.writeMicros());
    if (!idleCosts.isEmpty()) {
      line(text, "");
      line(text, "%-34s %9s %9s %9s %9s", "an idle node", "% of core", "MB", "own MB", "wakes/s");
      for (int index = 0; index < idleCosts.size(); index++) {
        IdleCost one = idleCosts.get(index);
        line(
            text,
            "%-16s %-17s %9.2f %9.0f %9.0f %9.0f",
            "",
            names.get(index).label(),
            one.corePercent(),
            one.residentMb(),
            one.ownMb(),
            one.wakeUps());
      }
    }
    if (!rows.isEmpty()) {
      line(text, "");
      line(
          text,
          "%-34s %9s %9s %9s %9s %9s %9s %9s",
          "under way",
          "op/s",
          "p50 ms",
          "p99 ms",
          "CPU ms/op",
          "client's",
          "of limit",
          "RALE is");
      rows.forEach(row -> rows(text, row));
    }
    return text.toString().stripTrailing();
  }

  private void rows(StringBuilder text, Row row) {
    for (int index = 0; index < names.size(); index++) {
      Measurement turn = row.turns().get(index);
      line(
          text,
          "%-16s %-17s %9.0f %9.3f %9.3f %9.3f %9.3f %9s %9s",
          index == 0 ? row.shape().name() : "",
          names.get(index).label(),
          turn.rate(),
          turn.p50Ms(),
          turn.p99Ms(),
          turn.serverMs(),
          turn.clientMs(),
          row.shape().hasLimit() ? decimal("%.3f", turn.rate() / limit(row)) : "",
          index == 0 ? "" : decimal("%.2f x", ratio(row, turn)));
    }
  }

  private double limit(Row row) {
    return limits.rate(row.shape().operation(), row.shape().outstanding());
  }

  /** RALE's rate divided by the contender's. */
  private static double ratio(Row row, Measurement turn) {
    return row.turns().get(0).rate() / turn.rate();
  }

  private static String decimal(String format, double number) {
    return String.format(Locale.ROOT, format, number);
  }

  private static void line(StringBuilder text, String format, Object... values) {
    text.append(String.format(Locale.ROOT, format, values).stripTrailing()).append('\n');
  }

  /** One object on one line. */
  String json() {
    ObjectNode json = new ObjectMapper().createObjectNode();
    json.put("processors", Runtime.getRuntime().availableProcessors());
    json.put("java", Runtime.version().feature());
    json.put("value_size", valueBytes).put("keys", keys).put("seconds", seconds);
    json.put("sync_us", limits.syncMicros()).put("echo_us", limits.echoMicros());
    json.put("echoes_64_per_second", limits.echoes64()).put("bare_write_us", limits.writeMicros());
    names.forEach(name -> json.withObject("/names").put(name.key(), name.label()));
    for (int index = 0; index < idleCosts.size(); index++) {
      IdleCost one = idleCosts.get(index);
      ObjectNode idle = json.withObject("/idle").putObject(names.get(index).key());
      idle.put("core_percent", one.corePercent()).put("resident_mb", one.residentMb());
      idle.put("own_mb", one.ownMb()).put("wake_ups_per_second", one.wakeUps());
    }
    for (Row row : rows) {
      ObjectNode one = json.withArray("cases").addObject();
      one.put("operation", row.shape().operation()).put("outstanding", row.shape().outstanding());
      one.put("connections", row.shape().connections());
      if (row.shape().hasLimit()) {
        one.put("limit_per_second", limit(row));
      }
      for (int index = 0; index < names.size(); index++) {
        Measurement turn = row.turns().get(index);
        ObjectNode side = one.putObject(names.get(index).key());
        side.put("operations_per_second", turn.rate()).put("p50_ms", turn.p50Ms());
        side.put("p99_ms", turn.p99Ms()).put("processor_ms", turn.serverMs());
        side.put("client_ms", turn.clientMs());
        if (index > 0) {
          side.put("ratio", ratio(row, turn));
        }
      }
    }
    return json.toString();
  }
}
