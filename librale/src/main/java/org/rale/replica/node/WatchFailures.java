package org.rale.replica.node;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.rale.clusterdb.Lack;
import org.rale.raft.LogFault;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;

/** The failures that a watch gets where "no change" might be untrue. */
public final class WatchFailures {
  private WatchFailures() {}

  /** For a node that has not been able to keep up with the cluster for a while. */
  public static Failed missesChanges(NodeContext context) {
    int self = context.nodeId();
    LogFault fault = context.raft().logFault();
    if (fault != null) {
      return Failures.faultyLog(self, fault).withServers(otherServers(context));
    }
    Optional<Lack> lack = context.disk.lack();
    String why;
    String remedy;
    if (lack.isPresent()) {
      why = lack.get().fault();
      remedy = lack.get().remedy();
    } else if (context.reachesLeader()) {
      why = "it has not caught up with the leader in time";
      remedy = "check the disk and the network of node " + self;
    } else {
      why = MissingVoters.missing(context).orElse("it reaches no leader");
      remedy = "check that the other members run and that node " + self + " reaches them";
    }
    return new Failed(
        ErrorCode.NO_LEADER,
        "node " + self + " cannot tell what has changed",
        why,
        remedy + "; or watch at another member",
        0,
        otherServers(context));
  }

  /**
   * For a watch whose time ran out before its node knew whether it is up to date, as in an
   * election.
   *
   * @param revision the revision from which a WATCH continues; 0 for a WAIT
   */
  public static Failed notKnownFresh(int nodeId, long revision) {
    return new Failed(
        ErrorCode.TIMEOUT,
        "node " + nodeId + " does not know yet whether it is up to date",
        null,
        "try again, or give the request more time",
        revision);
  }

  /** Returns the addresses of the other members, beginning with the leader's. */
  private static List<String> otherServers(NodeContext context) {
    return context.membership().members().stream()
        .filter(member -> member.id() != context.nodeId())
        .sorted(Comparator.comparing(member -> member.id() != context.raft().leaderId()))
        .map(Failures::server)
        .toList();
  }
}
