package org.rale.ralectrl.doctor;

import java.util.ArrayList;
import java.util.List;
import org.rale.agentkeys.Cause;
import org.rale.diagnosis.ExaminedNode;
import org.rale.diagnosis.Finding;
import org.rale.ralectrl.doctor.CheckResult.Level;

/** Collects the findings of one check. */
final class Check {
  private final String name;
  private final List<CheckResult> findings = new ArrayList<>();

  Check(String name) {
    this.name = name;
  }

  void warning(String message, String hint) {
    findings.add(new CheckResult(Level.WARNING, name, message, hint));
  }

  void problem(String message, String hint) {
    findings.add(new CheckResult(Level.PROBLEM, name, message, hint));
  }

  /** Adds what the store's diagnosis has found. */
  Check with(List<Finding> found) {
    for (Finding each : found) {
      Level level =
          switch (each.level()) {
            case BROKEN, FAULT, SYMPTOM -> Level.PROBLEM;
            case WARNING, HINT -> Level.WARNING;
          };
      CheckResult.Origin origin =
          each.offlineNode().isEmpty() ? null : new CheckResult.SilentNode(each.offlineNode());
      findings.add(
          new CheckResult(
              level, name, each.message(), Cause.Step.onOneLine(each.remedy()), "", origin));
    }
    return this;
  }

  /** Adds one warning for all these nodes, if there are any. Their names replace {@code %s}. */
  void warning(List<ExaminedNode> nodes, String message, String hint) {
    if (!nodes.isEmpty()) {
      warning(message.replace("%s", ExaminedNode.names(nodes)), hint);
    }
  }

  List<CheckResult> findings() {
    return List.copyOf(findings);
  }

  /** Returns the findings, or else that all is well in these words. */
  List<CheckResult> orOk(String message) {
    return findings.isEmpty() ? List.of(new CheckResult(Level.OK, name, message, "")) : findings();
  }
}
