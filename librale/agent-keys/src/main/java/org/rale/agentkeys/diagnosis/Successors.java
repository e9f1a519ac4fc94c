package org.rale.agentkeys.diagnosis;

import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;

/** Decides from the agents' reports whether a standby could take over. */
public final class Successors {
  private Successors() {}

  /**
   * Returns the standbys that could take over if the primary failed now. One that may not lead, or
   * is barred, is not among them, but counts towards the number that a failover needs.
   */
  public static List<String> ready(ClusterState cluster) {
    List<String> names = new ArrayList<>();
    int streaming = 0;
    for (AgentReport member : cluster.members()) {
      if (isEligible(cluster, member) && member.streaming()) {
        streaming++;
        if (member.mayTakeOver()) {
          names.add(member.name());
        }
      }
    }
    return streaming >= cluster.quorum().neededForFailover() ? names : List.of();
  }

  /**
   * Returns whether a primary that has already failed can leave the lock to the others. They have
   * nothing to stream from by then, so it is enough that they run and may lead.
   */
  public static boolean canReplace(ClusterState cluster, String failed) {
    int standbys = 0;
    for (AgentReport member : cluster.members()) {
      if (isEligible(cluster, member) && member.mayTakeOver() && !member.name().equals(failed)) {
        standbys++;
      }
    }
    return standbys >= cluster.quorum().neededForFailover();
  }

  /**
   * Returns how long a failover would take now, such as "2 s"; empty if that is not known. It is a
   * range if the standbys differ, because the WAL that they have by then decides.
   */
  public static String failoverTime(ClusterState cluster) {
    List<String> ready = ready(cluster);
    LongSummaryStatistics seconds = new LongSummaryStatistics();
    for (AgentReport member : cluster.members()) {
      if (ready.contains(member.name())) {
        seconds.accept(member.agent().failoverSeconds());
      }
    }
    if (!cluster.hasPrimary()
        || cluster.has(Key.PAUSE)
        || ready.isEmpty()
        || seconds.getMin() < 0) {
      return "";
    }
    return (seconds.getMin() < seconds.getMax() ? seconds.getMin() + " to " : "")
        + seconds.getMax()
        + " s";
  }

  /** Returns the sentences that precede the promotion of a standby that sorts differently. */
  public static String sortingRisk(AgentReport standby) {
    return standby.name()
        + " sorts text differently from the primary. Until its indexes are rebuilt, queries can"
        + " miss rows, and it can accept duplicate keys.";
  }

  private static boolean isEligible(ClusterState cluster, AgentReport member) {
    return member.state() == AgentReport.State.REPLICA
        && !member.disk().isUnusable()
        && cluster.syncAllows(member.name());
  }
}
