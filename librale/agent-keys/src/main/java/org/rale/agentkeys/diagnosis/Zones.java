package org.rale.agentkeys.diagnosis;

import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;

/** Decides from the agents' reports what the loss of a zone would mean for the database. */
public final class Zones {
  private Zones() {}

  /** Returns whether any running server has a zone. */
  public static boolean areUsed(ClusterState cluster) {
    for (AgentReport member : cluster.members()) {
      if (!member.traits().zone().isEmpty()) {
        return true;
      }
    }
    return false;
  }

  /** Returns whether every acknowledged commit is also in another zone than the primary's. */
  public static boolean commitsAreInTwo(ClusterState cluster) {
    AgentReport primary = cluster.leader();
    return primary != null
        && cluster.quorum().standbys().stream()
                .filter(name -> !isApart(cluster, name, primary))
                .count()
            < cluster.quorum().required();
  }

  /**
   * Returns why the database would not go on, with every commit, if the servers of this zone were
   * lost; empty if it would. A server without a zone might be in any.
   */
  public static String obstacle(ClusterState cluster, String zone) {
    AgentReport primary = cluster.leader();
    if (cluster.site().state().follows()) {
      return cluster.members().stream()
              .filter(AgentReport::streaming)
              .map(member -> member.traits().zone())
              .anyMatch(other -> !other.isEmpty() && !other.equals(zone))
          ? ""
          : "no server in another zone follows the other site";
    } else if (primary == null) {
      return "there is no primary";
    } else if (primary.traits().zone().isEmpty()) {
      return "the primary has no zone";
    } else if (!primary.traits().zone().equals(zone)) {
      return "";
    } else if (!commitsAreInTwo(cluster)) {
      return "acknowledged commits may be only in that zone";
    }
    long successors =
        Successors.ready(cluster).stream().filter(name -> isApart(cluster, name, primary)).count();
    return successors >= cluster.quorum().neededForFailover()
        ? ""
        : "too few standbys in other zones could take over";
  }

  private static boolean isApart(ClusterState cluster, String standby, AgentReport primary) {
    AgentReport member = cluster.member(standby);
    return member != null && member.traits().isApartFrom(primary.traits());
  }
}
