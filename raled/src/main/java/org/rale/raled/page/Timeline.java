package org.rale.raled.page;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.rale.agentkeys.Age;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.Incident;
import org.rale.agentkeys.PrimaryChange;
import org.rale.raled.postgres.PostgresCluster;

/**
 * Draws the recent past of a cluster in lanes: which server was the primary, when there were no
 * writes, and when there was no synchronous standby. It uses SVG, because the page's security
 * policy forbids inline styles.
 */
record Timeline(PostgresCluster cluster, Window window, long now) {
  /** The share of the width that keeps the shortest period visible. */
  private static final double MIN_PERCENT = 0.6;

  /** How far a timeline reaches back. */
  enum Window {
    MINUTES(Duration.ofMinutes(10), "10 min", "5 min"),
    HOUR(Duration.ofHours(1), "1 h", "30 min"),
    HOURS(Duration.ofHours(6), "6 h", "3 h"),
    DAY(Duration.ofDays(1), "24 h", "12 h"),
    DAYS(Duration.ofDays(8), "8 d", "4 d");

    private final long ms;
    private final String whole;
    private final String half;

    Window(Duration length, String whole, String half) {
      this.ms = length.toMillis();
      this.whole = whole;
      this.half = half;
    }
  }

  private record Span(long from, long to) {}

  /** Returns the shortest timeline that has all these times that are recent, if any is. */
  static Optional<Timeline> of(PostgresCluster cluster, List<Long> times, long now) {
    long age =
        times.stream()
            .filter(time -> time >= 0 && now - time <= Window.DAYS.ms)
            .filter(time -> !isInFuture(time, now))
            .mapToLong(time -> Math.max(0, now - time))
            .max()
            .orElse(Long.MAX_VALUE);
    for (Window window : Window.values()) {
      if (age <= window.ms) {
        return Optional.of(new Timeline(cluster, window, now));
      }
    }
    return Optional.empty();
  }

  void render(Html html) {
    html.add(
        "<div class=\"timeline\" role=\"img\" aria-label=\"The last {}, as in the table below\">",
        window.whole);
    primaries().forEach((server, spans) -> lane(html, "Primary " + server, "serving", spans));
    List<Span> stopped = new ArrayList<>();
    List<Span> alone = new ArrayList<>();
    for (PrimaryChange each : cluster.history()) {
      // The first start ends no outage.
      if (each.epochMs() >= 0 && !each.from().isEmpty()) {
        stopped.add(new Span(lostAt(each), each.epochMs()));
      }
    }
    for (Incident each : cluster.incidents()) {
      (each.stoppedWrites() ? stopped : alone)
          .add(new Span(each.epochMs(), each.ongoing() ? now : each.endMs()));
    }
    lane(html, "No writes", "stopped", stopped);
    lane(html, "No sync standby", "alone", alone);
    html.add(
        "<p><span>{} ago</span> <span>{} ago</span> <span>now</span></p></div>\n",
        window.whole,
        window.half);
  }

  /** Returns the terms of each server, by name. */
  private Map<String, List<Span>> primaries() {
    Map<String, List<Span>> terms = new TreeMap<>();
    // When the last primary was lost is not known until the next one records it.
    long end = now;
    PrimaryChange oldest = null;
    for (int index = cluster.history().size() - 1; index >= 0; index--) {
      PrimaryChange each = cluster.history().get(index);
      if (each.epochMs() >= 0) {
        add(
            terms,
            each.to(),
            new Span(each.epochMs(), Math.max(Math.min(end, demotionAfter(each)), each.epochMs())));
        end = Math.min(end, lostAt(each));
        oldest = each;
      }
    }
    // If older promotions were left out, it is not known since when the predecessor had served.
    if (oldest != null && cluster.history().size() < PrimaryChange.KEPT) {
      add(terms, oldest.from(), new Span(now - window.ms, end));
    }
    return terms;
  }

  private long demotionAfter(PrimaryChange promotion) {
    return cluster.incidents().stream()
        .filter(each -> each.cause().code() == ChangeCause.Code.SITE_DEMOTED)
        .mapToLong(Incident::epochMs)
        .filter(time -> time >= promotion.epochMs())
        .min()
        .orElse(now);
  }

  private static void add(Map<String, List<Span>> terms, String server, Span term) {
    if (!server.isEmpty()) {
      terms.computeIfAbsent(server, _ -> new ArrayList<>()).add(term);
    }
  }

  private static long lostAt(PrimaryChange promotion) {
    return promotion.epochMs() - Math.max(0, promotion.outageMs());
  }

  private void lane(Html html, String label, String css, List<Span> spans) {
    List<Span> visible =
        spans.stream()
            .filter(span -> span.to() >= now - window.ms)
            .filter(span -> !isInFuture(span.from(), now))
            .toList();
    if (visible.isEmpty()) {
      return;
    }
    html.add("<span>{}</span><svg class=\"{}\">", label, css);
    for (Span span : visible) {
      double left = Math.min(percent(span.from()), 100 - MIN_PERCENT);
      double width = Math.max(percent(span.to()) - left, MIN_PERCENT);
      html.add("<rect x=\"{}%\" width=\"{}%\" height=\"100%\"></rect>", text(left), text(width));
    }
    html.add("</svg>");
  }

  private static boolean isInFuture(long time, long now) {
    return Age.ofEpochMilli(time, Instant.ofEpochMilli(now)).isInFuture();
  }

  private double percent(long time) {
    return Math.clamp(100 - 100.0 * (now - time) / window.ms, 0, 100);
  }

  private static String text(double percent) {
    return String.format(Locale.ROOT, "%.2f", percent);
  }
}
