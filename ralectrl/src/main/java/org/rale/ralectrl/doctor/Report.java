package org.rale.ralectrl.doctor;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import org.rale.ralectrl.doctor.Finding.Level;
import org.rale.ralectrl.output.Output;

/** The findings of all checks, as text or JSON. */
public final class Report {
  private static final String ROW = "%-8s %-13s %s";

  private final List<Finding> findings;

  Report(List<Finding> findings) {
    this.findings = List.copyOf(findings);
  }

  public boolean hasProblem() {
    return worst() == Level.PROBLEM;
  }

  private Level worst() {
    return findings.stream().map(Finding::level).max(Comparator.naturalOrder()).orElse(Level.OK);
  }

  /** Returns a line for each finding, and below it one for its hint. */
  public String text() {
    List<String> lines = new ArrayList<>();
    for (Finding each : findings) {
      lines.add(ROW.formatted(each.level().word(), each.check(), Output.printable(each.message())));
      if (!each.hint().isEmpty()) {
        lines.add(ROW.formatted("", "", Output.printable(each.hint())));
      }
    }
    return String.join("\n", lines);
  }

  /** Returns one line with the worst status and all findings. */
  public String json() {
    return findings.stream()
        .map(Report::json)
        .collect(
            Collectors.joining(",", "{\"status\":\"" + worst().word() + "\",\"checks\":[", "]}"));
  }

  private static String json(Finding finding) {
    return "{\"check\":\"%s\",\"status\":\"%s\",\"message\":%s%s}"
        .formatted(
            finding.check(),
            finding.level().word(),
            Output.quoted(finding.message()),
            finding.hint().isEmpty() ? "" : ",\"hint\":" + Output.quoted(finding.hint()));
  }
}
