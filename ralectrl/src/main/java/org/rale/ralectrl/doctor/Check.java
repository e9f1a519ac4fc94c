package org.rale.ralectrl.doctor;

import java.util.ArrayList;
import java.util.List;
import org.rale.agentkeys.Cause;
import org.rale.diagnosis.ExaminedNode;
import org.rale.diagnosis.StoreFinding;
import org.rale.ralectrl.doctor.Finding.Level;

/** Collects the findings of one check. */
final class Check {
  private final String name;
  private final List<Finding> findings = new ArrayList<>();

  Check(String name) {
    this.name = name;
  }

  void warning(String message, String hint) {
    findings.add(new Finding(Level.WARNING, name, message, hint));
  }

  void problem(String message, String hint) {
    findings.add(new Finding(Level.PROBLEM, name, message, hint));
  }

  /** Adds what the store's diagnosis has found. */
  Check with(List<StoreFinding> found) {
    for (StoreFinding each : found) {
      Level level =
          switch (each.level()) {
            case OUTAGE, FAULT, SYMPTOM -> Level.PROBLEM;
            case WARNING, HINT -> Level.WARNING;
          };
      Cause cause = each.cause();
      Finding.Origin origin =
          cause.offlineNode().isEmpty() ? null : new Finding.SilentNode(cause.offlineNode());
      findings.add(new Finding(level, name, cause.message(), cause.remedyText(), "", origin));
    }
    return this;
  }

  /** Adds one warning for all these nodes, if there are any. Their names replace {@code %s}. */
  void warning(List<ExaminedNode> nodes, String message, String hint) {
    if (!nodes.isEmpty()) {
      warning(message.replace("%s", ExaminedNode.names(nodes)), hint);
    }
  }

  List<Finding> findings() {
    return List.copyOf(findings);
  }

  /** Returns the findings, or else that all is well in these words. */
  List<Finding> orOk(String message) {
    return findings.isEmpty() ? List.of(new Finding(Level.OK, name, message, "")) : findings();
  }
}
