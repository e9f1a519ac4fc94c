package org.rale.agentkeys.diagnosis;

import java.util.List;
import java.util.function.Predicate;
import org.rale.agentkeys.ProblemCode;

/**
 * Something that a failover would change.
 *
 * @param name that of the setting or of the topic, by which it can be accepted
 * @param phrases say what differs
 */
public record Difference(Kind kind, String name, Weight weight, List<String> phrases) {
  /** What differs. */
  public enum Kind {
    RULES,
    SETTING,
    MAPS,
    AUTHORITIES,
    REVOCATIONS,
    AGENT_SETTING;

    /** Returns the code of the warning within a site. */
    ProblemCode code() {
      return switch (this) {
        case RULES -> ProblemCode.ACCESS_RULES_DIFFER;
        case AGENT_SETTING -> ProblemCode.AGENT_SETTING_DIFFERS;
        case SETTING, MAPS, AUTHORITIES, REVOCATIONS -> ProblemCode.CONFIGURATION_DIFFERS;
      };
    }
  }

  /** Where a difference is shown. */
  public enum Weight {
    /** In a warning, in status, and in a switchover's plan. */
    SERIOUS,
    /** Only in status and in that plan, like a memory size or a change that is under way. */
    MINOR,
    /** Nowhere within a site, because it may end with the successor's next restart. */
    UNTIL_RESTART
  }

  public Difference {
    phrases = List.copyOf(phrases);
  }

  /** Returns whether accepted_warnings has an entry for it, under this code. */
  public boolean isAcceptedBy(Predicate<String> accepts, ProblemCode code) {
    return accepts.test(code.word() + ":" + name)
        || (kind == Kind.REVOCATIONS && accepts.test(code.word() + ":ssl_crl_dir"));
  }

  public String text() {
    return String.join(", ", phrases);
  }
}
