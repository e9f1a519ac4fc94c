package org.rale.pg.cli;

import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.Incident;
import org.rale.agentkeys.PrimaryChange;
import org.rale.agentkeys.Text;
import org.rale.client.output.Columns;
import org.rale.protocol.JsonLine;

/**
 * The output of history. Scripts read the text as one table, and the member changes of the JSON as
 * the promotions, so incidents are rows of the same form, and a member of their own.
 */
record HistoryOutput(List<PrimaryChange> changes, List<Incident> incidents) {
  private static final Columns COLUMNS = Columns.fixed(" ", -25, -16, -16, 8, 15, 0);

  /** A period without a standby that begins this soon after a promotion is part of its row. */
  private static final long SEQUEL_MS = 5000;

  private record Row(
      long epochMs, String from, String to, long timeline, long outageMs, String cause) {}

  String text(ZoneId zone) {
    DateTimeFormatter format = DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ssxxx").withZone(zone);
    StringBuilder text =
        new StringBuilder(
            COLUMNS.row("time", "from", "to", "timeline", "without primary", " cause\n"));
    for (Row row : rows()) {

      text.append(
          COLUMNS.row(
              row.epochMs() < 0 ? "-" : format.format(Instant.ofEpochMilli(row.epochMs())),
              row.from().isEmpty() ? "-" : row.from(),
              row.to(),
              Long.toString(row.timeline()),
              row.outageMs() < 0 ? "-" : seconds(row.outageMs()),
              " " + row.cause() + "\n"));
    }
    return text.toString();
  }

  static String seconds(long ms) {
    return ms / 1000 + "." + ms % 1000 / 100 + " s";
  }

  /** Promotions keep the order of the store, since the clocks of two servers may differ. */
  private List<Row> rows() {
    Deque<Incident> rest =
        new ArrayDeque<>(
            incidents.stream().sorted(Comparator.comparingLong(Incident::listedMs)).toList());
    List<Row> rows = new ArrayList<>();
    for (PrimaryChange change : changes) {
      while (!rest.isEmpty() && rest.getFirst().listedMs() < change.epochMs()) {
        rows.add(row(rest.removeFirst()));
      }
      String sequel =
          !rest.isEmpty() && follows(rest.getFirst(), change)
              ? "; then " + withoutStandby(rest.removeFirst())
              : "";
      rows.add(
          new Row(
              change.epochMs(),
              change.from(),
              change.to(),
              change.timeline(),
              change.outageMs(),
              change.cause().message() + sequel));
    }
    rest.forEach(incident -> rows.add(row(incident)));
    return rows;
  }

  private static boolean follows(Incident incident, PrimaryChange change) {
    return !incident.stoppedWrites()
        && incident.timeline() == change.timeline()
        && incident.epochMs() - change.epochMs() <= SEQUEL_MS;
  }

  private static Row row(Incident incident) {
    boolean stopped = incident.stoppedWrites();
    return new Row(
        incident.listedMs(),
        incident.server(),
        incident.cause().code() == ChangeCause.Code.SITE_DEMOTED ? "-" : incident.server(),
        incident.timeline(),
        stopped ? incident.durationMs() : Text.UNKNOWN,
        (stopped ? "" : withoutStandby(incident) + ": ") + incident.cause().message());
  }

  private static String withoutStandby(Incident period) {
    return "no synchronous standby "
        + (period.ongoing()
            ? "ever since"
            : period.durationMs() < 0
                ? "for an unknown time"
                : "for " + (period.durationMs() + 999) / 1000 + " s");
  }

  String json(String cluster) {
    JsonLine json = JsonLine.object().field("cluster", cluster).name("changes").open('[');
    for (PrimaryChange change : changes) {
      json.open('{')
          .fieldOrNull("time", time(change.epochMs()))
          .fieldOrNull("from", change.from())
          .fieldOrNull("to", change.to())
          .fieldOrNull("timeline", change.timeline())
          .fieldOrNull("outage_ms", change.outageMs())
          .fieldOrNull("cause", change.cause().message())
          .field("code", change.cause().code().word())
          .close('}');
    }
    json.close(']').name("incidents").open('[');
    for (Incident incident : incidents) {
      json.open('{')
          .field("kind", incident.kind().word())
          .field("time", time(incident.epochMs()))
          .fieldOrNull("duration_ms", incident.durationMs())
          .field("ongoing", incident.ongoing())
          .field("server", incident.server())
          .fieldOrNull("timeline", incident.timeline())
          .fieldOrNull("cause", incident.cause().message())
          .field("code", incident.cause().code().word())
          .close('}');
    }
    return json.close(']').end() + "\n";
  }

  private static String time(long epochMs) {
    return epochMs < 0 ? "" : Instant.ofEpochMilli(epochMs).toString();
  }
}
