package org.rale.agentkeys.diagnosis;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;

/** Finds what works with the present primary, and would stop working with its successor. */
final class FailoverRisks {
  private FailoverRisks() {}

  /** Returns each risk, with the entry of accepted_warnings that accepts only that one. */
  static Map<Problem, String> of(ClusterState state) {
    Map<Problem, String> risks = new LinkedHashMap<>();
    AgentReport primary = state.leader();
    if (primary == null || !primary.acceptsWrites()) {
      return risks;
    }
    List<AgentReport> successors =
        state.members().stream()
            .filter(member -> member.mayLead() && !member.name().equals(primary.name()))
            .toList();
    if (!successors.isEmpty()) {
      SlotRisks.of(state, primary.agent().inventory(), successors)
          .forEach(
              (slot, risk) -> add(risks, risk.code(), primary, slot, risk.message(), risk.hint()));
    }
    return risks;
  }

  private static void add(
      Map<Problem, String> risks,
      ProblemCode code,
      AgentReport server,
      String name,
      String message,
      String remedy) {
    String entry = code.word() + ":" + name;
    risks.put(
        Problem.of(code, message, remedy + Diagnosis.howToAccept(entry)).about(server.name()),
        entry);
  }
}
