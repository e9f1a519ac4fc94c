package org.rale.ralectrl.doctor;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.rale.agentkeys.Cause;
import org.rale.client.output.Columns;
import org.rale.client.output.Output;
import org.rale.protocol.JsonLine;
import org.rale.ralectrl.doctor.CheckResult.InPostgres;
import org.rale.ralectrl.doctor.CheckResult.Level;
import org.rale.ralectrl.doctor.CheckResult.SilentNode;

/** The findings of all checks, as text or JSON. */
public final class DoctorReport {
  private static final Columns COLUMNS = Columns.fixed(" ", -8, -13, 0);

  private final List<CheckResult> findings;

  DoctorReport(List<CheckResult> findings) {
    this.findings = List.copyOf(findings);
  }

  public boolean hasProblem() {
    return worst(findings) == Level.PROBLEM;
  }

  private static Level worst(List<CheckResult> findings) {
    return findings.stream()
        .map(CheckResult::level)
        .max(Comparator.naturalOrder())
        .orElse(Level.OK);
  }

  /** Returns a line for each cause, and below it its consequences and one remedy. */
  public String text() {
    List<String> lines = new ArrayList<>();
    List<CheckResult> rest = new ArrayList<>(findings);
    while (!rest.isEmpty()) {
      CheckResult first = rest.getFirst();
      List<CheckResult> group = rest.stream().filter(each -> accountsFor(first, each)).toList();
      rest.removeAll(group);
      String message =
          first.origin() instanceof InPostgres origin
              ? "cluster " + origin.cluster() + ": " + origin.cause().message()
              : first.message();
      lines.add(COLUMNS.row(worst(group).word(), first.check(), Output.printable(message)));
      details(group).forEach(line -> lines.add(COLUMNS.row("", "", Output.printable(line))));
    }
    return String.join("\n", lines);
  }

  private static boolean accountsFor(CheckResult first, CheckResult other) {
    return first.equals(other)
        || (other.origin() instanceof InPostgres origin
            && (origin.equals(first.origin())
                || new SilentNode(origin.cause().offlineNode()).equals(first.origin())));
  }

  private static List<String> details(List<CheckResult> group) {
    CheckResult first = group.getFirst();
    Set<String> consequences = new LinkedHashSet<>();
    List<Cause.Step> remedy =
        first.hint().isEmpty() ? List.of() : List.of(Cause.Step.of(first.hint()));
    Cause chosen = null;
    for (CheckResult each : group) {
      if (each.origin() instanceof InPostgres origin) {
        Cause cause = origin.cause();
        if (cause.kind() == Cause.Kind.MACHINE) {
          consequences.add(
              "- PostgreSQL cluster "
                  + origin.cluster()
                  + " lacks its server "
                  + cause.problems().getFirst().subject()
                  + ".");
        }
        cause.consequences().forEach(consequence -> consequences.add("- " + consequence));
        if (cause.isCritical()
            || (chosen == null && (each.equals(first) || cause.kind() == Cause.Kind.MACHINE))) {
          chosen = cause;
        }
      }
    }
    List<String> lines = new ArrayList<>(consequences);
    for (Cause.Step step : chosen == null ? remedy : chosen.remedy()) {
      lines.addAll(step.lines());
    }
    return lines;
  }

  /** Returns one line with the worst status and all findings. */
  public String json() {
    JsonLine json =
        JsonLine.object().field("status", worst(findings).word()).name("checks").open('[');
    for (CheckResult finding : findings) {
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
