package org.rale.agentkeys;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What an agent reports about itself.
 *
 * @param state the name of its state, such as "follower/streaming"; empty if it is not known
 * @param problem what the agent is waiting for, if anything
 * @param warnings conditions that need attention but do not block the agent. Nine are kept, of as
 *     many kinds as possible
 * @param progress the long task that is under way, if any
 * @param failoverSeconds for about how long writes would stop if this standby had to replace a lost
 *     primary now; {@link Text#UNKNOWN} if there is no estimate
 * @param unarchivedSeconds for how long the oldest completed WAL segment has waited for the
 *     archiver; {@link Text#UNKNOWN} unless this is a primary that archives
 * @param nearMisses null if they are not known
 * @param site null if it is not known
 */
public record AgentStatus(
    String state,
    @Nullable Problem problem,
    List<Problem> warnings,
    @Nullable TaskProgress progress,
    long failoverSeconds,
    Inventory inventory,
    long unarchivedSeconds,
    @Nullable NearMisses nearMisses,
    @Nullable AgentSiteView site) {
  static final int MAX_WARNINGS = 9;

  /** Stands for details that are missing or can't be read. */
  static final AgentStatus UNKNOWN = new AgentStatus("", null, List.of());

  public AgentStatus {
    warnings = List.copyOf(warnings.size() > MAX_WARNINGS ? select(warnings) : warnings);
  }

  /**
   * Many warnings of one kind must not hide another kind, and the last says how many are left out.
   */
  private static List<Problem> select(List<Problem> all) {
    long spare = MAX_WARNINGS - all.stream().map(Problem::code).distinct().count();
    Set<ProblemCode> kinds = EnumSet.noneOf(ProblemCode.class);
    List<Problem> kept = new ArrayList<>();
    for (Problem warning : all) {
      if (kept.size() < MAX_WARNINGS && (kinds.add(warning.code()) || spare-- > 0)) {
        kept.add(warning);
      }
    }
    Problem last = kept.remove(MAX_WARNINGS - 1);
    String more = " (this agent's log has " + (all.size() - MAX_WARNINGS) + " more warnings)";
    kept.add(
        new Problem(
            last.code(), last.severity(), last.subject(), last.message() + more, last.hint()));
    return kept;
  }

  public AgentStatus(
      String state,
      @Nullable Problem problem,
      List<Problem> warnings,
      @Nullable TaskProgress progress,
      long failoverSeconds,
      Inventory inventory) {
    this(state, problem, warnings, progress, failoverSeconds, inventory, Text.UNKNOWN, null, null);
  }

  public AgentStatus(String state, @Nullable Problem problem, List<Problem> warnings) {
    this(state, problem, warnings, null, Text.UNKNOWN, Inventory.NONE);
  }

  /** Returns the text of {@link #problem}; empty if there is none. */
  public String problemText() {
    return problem == null ? "" : problem.text();
  }
}
