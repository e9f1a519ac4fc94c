package org.rale.pg.rules;

import java.util.List;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.cycle.JobSlot;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.health.Shutdown;

/**
 * The role of an agent that has not read the store yet, or finds its name in use there (P-08). The
 * key may be this server's own from before a reboot, in which case it ends with its lease.
 *
 * <p>The agent also keeps this role if it starts beside an agent from before release 0.9, which
 * ranks the servers differently, and might not wait for its lease. That key too may be left from an
 * agent that has ended.
 *
 * <p>The agent waits {@code 2 ttl + 5} seconds for such a key to end, and then exits.
 */
final class Joining implements AgentRole {
  private static final String WAY_ON =
      "upgrade every server to 0.9 first, or stop all agents, upgrade them, and start them again";

  private final Outbox out;
  private final JobSlot jobs;
  private final Shutdown shutdown;

  /** When the agent stops waiting for its name. */
  private long deadline = Long.MAX_VALUE;

  /** When the agent stops waiting for unsupported agents to end. */
  private long admissionDeadline = Long.MAX_VALUE;

  Joining(Components parts) {
    out = parts.out;
    jobs = parts.jobs;
    shutdown = parts.shutdown;
  }

  @Override
  public void step(Observation seen) {
    admissionDeadline = Long.MAX_VALUE;
    AgentReport other = seen.namesake();
    if (other == null) {
      return;
    }
    long limitMs = limitMs(seen);
    deadline = Math.min(deadline, seen.now() + limitMs);
    jobs.cancel();
    if (seen.running()) {
      shutdown.fence(seen, "another server has its name");
    }
    out.report(
        ProblemCode.DUPLICATE_NODE_NAME,
        "the name %s is in use at %s: waiting up to %s s for its lease to expire"
            .formatted(seen.node(), other.address(), limitMs / 1000),
        "give each server a different node name");
    if (hasTimedOut(seen)) {
      out.error(
          "another server is called %s, at %s: change the setting \"node\", and start rale-pg again"
              .formatted(seen.node(), other.address()));
    }
  }

  /** The key with this server's own name is its previous agent's, or a namesake's. */
  static List<String> unsupportedAgents(Observation seen) {
    return seen.cluster().members().stream()
        .filter(member -> member.hasUnsupportedAgent() && !member.name().equals(seen.node()))
        .map(AgentReport::name)
        .toList();
  }

  /** Leaves an inherited server running meanwhile, because a key alone is no evidence. */
  void awaitUnsupportedAgents(Observation seen) {
    String names = String.join(", ", unsupportedAgents(seen));
    if (admissionDeadline == Long.MAX_VALUE) {
      admissionDeadline = seen.now() + limitMs(seen);
      out.warn(
          "the agent of %s seems to be older than release 0.9: waiting up to %d s for it to end; %s"
              .formatted(names, limitMs(seen) / 1000, WAY_ON));
    } else if (hasTimedOut(seen)) {
      out.error(
          "this agent does not start, because the agent of %s is older than release 0.9: %s"
              .formatted(names, WAY_ON));
    }
  }

  private static long limitMs(Observation seen) {
    return 2 * seen.policy().ttlMs() + 5000;
  }

  boolean hasTimedOut(Observation seen) {
    return seen.now() > Math.min(deadline, admissionDeadline);
  }
}
