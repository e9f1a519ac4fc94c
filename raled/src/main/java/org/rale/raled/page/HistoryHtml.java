package org.rale.raled.page;

import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.rale.agentkeys.Incident;
import org.rale.agentkeys.Phrases;
import org.rale.agentkeys.PrimaryChange;
import org.rale.raled.postgres.PostgresCluster;

/** Renders the latest promotions and incidents of a cluster: a {@link Timeline}, and a table. */
record HistoryHtml(Html html, PostgresCluster cluster, ZonedDateTime at) {
  private static final DateTimeFormatter DATE_AND_TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss zzz", Locale.ROOT);

  private static final int MAX_ROWS = 10;

  private record Row(
      long epochMs, long timeline, String primary, long outageMs, String note, boolean failover) {}

  void render() {
    List<Row> all = rows();
    List<Row> rows = shown(all);
    if (rows.isEmpty()) {
      return;
    }
    Timeline.of(cluster, rows.stream().map(Row::epochMs).toList(), at.toInstant().toEpochMilli())
        .ifPresent(timeline -> timeline.render(html));
    html.add(
        "<table class=\"history\"><thead><tr><th scope=\"col\">Time</th><th"
            + " scope=\"col\">Primary</th><th scope=\"col\" class=\"number\">Without"
            + " writes</th></tr></thead><tbody>\n");
    for (Row row : rows) {
      html.add(
          "<tr><th scope=\"row\">{} <small>timeline {}</small></th><td>{}</td>"
              + "<td class=\"number\">{}</td></tr>\n",
          row.epochMs() < 0
              ? "–"
              : DATE_AND_TIME.format(Instant.ofEpochMilli(row.epochMs()).atZone(at.getZone())),
          row.timeline(),
          row.primary(),
          row.outageMs() < 0 ? "–" : Phrases.duration(row.outageMs() + 999));
      if (!row.note().isEmpty()) {
        html.add(
            "<tr class=\"note\"><td colspan=\"3\">{}</td></tr>\n",
            Phrases.sentence(row.note(), cluster.names()));
      }
    }
    html.add("</tbody></table>");
    if (rows.size() < all.size()) {
      html.add(
          "<p class=\"note\">These are the latest {} events and earlier failovers, of {} on"
              + " record.</p>",
          MAX_ROWS,
          all.size());
    }
  }

  /** Restarts and switchovers must not push a failover off the page. */
  private static List<Row> shown(List<Row> all) {
    return Stream.concat(
            all.stream().limit(MAX_ROWS),
            all.stream().skip(MAX_ROWS).filter(Row::failover).limit(MAX_ROWS))
        .toList();
  }

  /** Returns the latest first. Timelines give no order, since an upgrade begins them anew. */
  private List<Row> rows() {
    List<Row> rows = new ArrayList<>();
    for (PrimaryChange each : cluster.history()) {
      String from =
          each.from().isEmpty() || each.from().equals(each.to()) ? "" : each.from() + " → ";
      String to = each.to().isEmpty() ? "–" : each.to();
      rows.add(
          new Row(
              each.epochMs(),
              each.timeline(),
              from + to,
              each.outageMs(),
              each.cause().message(),
              each.isFailover()));
    }
    for (Incident each : cluster.incidents()) {
      rows.add(
          new Row(
              each.listedMs(),
              each.timeline(),
              each.server(),
              each.stoppedWrites() ? each.durationMs() : PostgresCluster.UNKNOWN,
              (each.stoppedWrites() ? "" : withoutStandby(each)) + each.cause().message(),
              /* failover= */ false));
    }
    rows.sort(Comparator.comparingLong(Row::epochMs));
    return rows.reversed();
  }

  private static String withoutStandby(Incident period) {
    if (period.ongoing()) {
      return "no synchronous standby ever since: ";
    }
    return "no synchronous standby for "
        + (period.durationMs() < 0
            ? "an unknown time"
            : Phrases.duration(period.durationMs() + 999))
        + ": ";
  }
}
