package org.rale.ralectrl.doctor;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.rale.protocol.JsonLine;
import org.rale.ralectrl.doctor.Finding.Level;
import org.rale.ralectrl.output.Output;

/** The findings of all checks, as text or JSON. */
public final class DoctorReport {
  private static final String ROW = "%-8s %-13s %s";

  private final List<Finding> findings;

  DoctorReport(List<Finding> findings) {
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
    JsonLine json = JsonLine.object().field("status", worst().word()).name("checks").open('[');
    for (Finding finding : findings) {
      json.open('{').field("check", finding.check()).field("status", finding.level().word());
      json.field("message", finding.message());
      if (!finding.hint().isEmpty()) {
        json.field("hint", finding.hint());
      }
      if (!finding.code().isEmpty()) {
        json.field("code", finding.code());
      }
      json.close('}');
    }
    return json.close(']').end();
  }
}
