package org.rale.agentkeys.diagnosis;

import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Text;

/**
 * A server in the words of {@code rale-pg list} and the status page.
 *
 * @param primary whether it runs as the primary, even if it does not answer at the moment
 * @param well whether it accepts writes as the primary, or follows as a standby
 * @param lagBytes the WAL that a standby has not replayed; {@link Text#UNKNOWN} without a primary
 */
public record ServerSummary(
    String role, String state, boolean primary, boolean well, long lagBytes, long lagSeconds) {

  public static ServerSummary of(AgentReport member, ClusterState cluster) {
    AgentReport leader = cluster.leader();
    Cutover cutover = Cutover.underWay(cluster);
    if (cutover != null
        && cutover.phase() == Cutover.Phase.CONVERTING
        && cutover.node().equals(member.name())) {
      String work = cutover.kind() == Cutover.Kind.RESTORE ? "restoring" : "upgrading";
      return new ServerSummary("next primary", work, false, false, Text.UNKNOWN, Text.UNKNOWN);
    }
    boolean chosen = member.equals(leader);
    boolean primary =
        chosen && (member.acceptsWrites() || member.state() == AgentReport.State.BUSY);
    boolean standby = member.state() == AgentReport.State.REPLICA;
    boolean outdated = member.acceptsWrites() && !chosen;
    long end =
        leader == null
            ? SiteSummary.source(cluster, member).map(Position::lsn).orElse(Text.UNKNOWN)
            : leader.lsn();
    return new ServerSummary(
        outdated ? "old primary" : role(primary, chosen, cluster.quorum().contains(member.name())),
        outdated ? "deposed" : state(member),
        primary,
        primary ? member.acceptsWrites() : standby && member.follows(),
        standby && end >= 0 && member.replayed() >= 0
            ? Math.max(0, end - member.replayed())
            : Text.UNKNOWN,
        standby ? member.lagSeconds() : Text.UNKNOWN);
  }

  public static String role(boolean primary, boolean holdsLock, boolean synchronous) {
    if (primary) {
      return "primary";
    }
    return holdsLock ? "next primary" : synchronous ? "sync standby" : "standby";
  }

  private static String state(AgentReport member) {
    return switch (member.state()) {
      case PRIMARY, PROMOTED -> "running";
      case REPLICA ->
          !member.follows()
              ? "not streaming"
              : member.pause() != AgentReport.Pause.NONE
                  ? "replay paused"
                  : member.delayed() ? "delayed" : "streaming";
      case BUSY, HUNG -> "not answering";
      case DEAD -> member.startFailure().isPresent() ? "failed" : "stopped";
      case STARTING -> "starting";
      case EMPTY -> "no data";
      case FOREIGN -> "unusable data";
      case INITDB -> "initializing";
      case CLONE -> "cloning";
      case REWIND -> "rewinding";
      case UNKNOWN -> "unknown";
    };
  }
}
