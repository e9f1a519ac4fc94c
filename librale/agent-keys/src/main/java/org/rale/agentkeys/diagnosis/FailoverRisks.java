package org.rale.agentkeys.diagnosis;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Traits;

/** Finds what works with the present primary, and would stop working with its successor. */
final class FailoverRisks {
  /** The settings of rale-pg whose difference changes the guarantees, or what clients notice. */
  private static final List<String> EQUAL_SETTINGS =
      List.of(
          "synchronous_mode",
          "failover",
          "stand_in",
          "wait_for_other_site",
          "ttl",
          Traits.PAUSE_TOLERANCE,
          "maximum_lag",
          "durability_exceptions",
          "shared_configuration",
          "pgbouncers",
          "pgbouncer_user",
          "on_promote",
          "on_demote");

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
    successors.forEach(successor -> addSettings(primary, successor, risks));
    return risks;
  }

  private static void addSettings(
      AgentReport primary, AgentReport successor, Map<Problem, String> risks) {
    for (String name : EQUAL_SETTINGS) {
      String wanted = setting(primary, name, successor);
      String found = setting(successor, name, primary);
      if (wanted != null && found != null && !wanted.equals(found)) {
        add(
            risks,
            ProblemCode.AGENT_SETTING_DIFFERS,
            successor,
            name,
            "%s is %s in its rale-pg.conf, but %s on %s, so a failover would change it"
                .formatted(name, shown(found), shown(wanted), primary.name()),
            "make them the same, and "
                + (name.equals("ttl") ? "restart the agent" : "run rale-pg reload --all"));
      }
    }
  }

  /** Returns null if the value is not known. */
  private static @Nullable String setting(AgentReport server, String name, AgentReport other) {
    Map<String, String> settings = server.agent().inventory().settings();
    if (!name.equals(Traits.PAUSE_TOLERANCE) || settings.isEmpty() || settings.containsKey(name)) {
      return settings.get(name);
    }
    // BESIDE-0.9: its report is the same whether the file has 300 ms or no value.
    boolean ambiguous =
        server.traits().release().startsWith("0.9.")
            && Traits.FORMER_DEFAULT_TOLERANCE.equals(
                other.agent().inventory().settings().get(name));
    return ambiguous ? null : "not set";
  }

  private static String shown(String value) {
    return value.isEmpty() ? "empty" : value;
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
