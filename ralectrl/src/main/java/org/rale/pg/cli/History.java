package org.rale.pg.cli;

import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import org.rale.postgres.PrimaryChange;
import org.rale.ralectrl.output.Failure;

/** The command history. */
final class History {
  private static final String ROW = "%-25s %-16s %-16s %8s %15s  %s\n";

  private History() {}

  static void print(Session session, boolean json) throws Failure {
    List<PrimaryChange> changes = session.store.history();
    session
        .terminal
        .out()
        .print(
            json
                ? json(session.settings.cluster(), changes)
                : text(changes, ZoneId.systemDefault()));
  }

  static String text(List<PrimaryChange> changes, ZoneId zone) {
    DateTimeFormatter format = DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ssxxx").withZone(zone);
    StringBuilder text =
        new StringBuilder(
            ROW.formatted("time", "from", "to", "timeline", "without primary", "cause"));
    for (PrimaryChange change : changes) {
      long outageMs = change.outageMs();
      text.append(
          ROW.formatted(
              change.epochMs() < 0 ? "-" : format.format(Instant.ofEpochMilli(change.epochMs())),
              change.from().isEmpty() ? "-" : change.from(),
              change.to(),
              change.timeline(),
              outageMs < 0 ? "-" : outageMs / 1000 + "." + outageMs % 1000 / 100 + " s",
              change.cause().message()));
    }
    return text.toString();
  }

  static String json(String cluster, List<PrimaryChange> changes) {
    List<Json> objects = new ArrayList<>();
    for (PrimaryChange change : changes) {
      objects.add(
          new Json()
              .text(
                  "time",
                  change.epochMs() < 0 ? "" : Instant.ofEpochMilli(change.epochMs()).toString())
              .text("from", change.from())
              .text("to", change.to())
              .number("timeline", change.timeline())
              .number("outage_ms", change.outageMs())
              .text("cause", change.cause().message()));
    }
    return new Json().text("cluster", cluster).objects("changes", objects) + "\n";
  }
}
