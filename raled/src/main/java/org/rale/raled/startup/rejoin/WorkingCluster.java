package org.rale.raled.startup.rejoin;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.rale.raft.Membership;
import org.rale.raled.members.MemberAddress;
import org.rale.raled.members.MemberClient;
import org.rale.raled.process.StartException;
import org.rale.raled.security.SecurityContext;
import org.rale.raled.security.SecuritySettings;

/**
 * Finds out whether a cluster still has a majority without this node, which is not running. A hint
 * must not advise giving up such a cluster, or founding a second one beside it.
 */
public final class WorkingCluster {
  private WorkingCluster() {}

  /**
   * Returns the first server that serves a linearizable read.
   *
   * @param clusterId the cluster that is meant, or 0 for any
   */
  public static Optional<MemberAddress> find(
      SecuritySettings security, List<MemberAddress> servers, int nodeId, long clusterId) {
    try (MemberClient client = MemberClient.standalone(new SecurityContext(security))) {
      return servers.stream().filter(each -> works(client, each, nodeId, clusterId)).findFirst();
    }
  }

  /** Returns the addresses of the members other than this node. */
  public static List<MemberAddress> others(Membership membership, int nodeId) {
    return membership.members().stream()
        .filter(member -> member.id() != nodeId)
        .map(MemberAddress::of)
        .toList();
  }

  private static boolean works(
      MemberClient client, MemberAddress server, int nodeId, long clusterId) {
    try (VerifiedMember member = VerifiedMember.connect(client, server, nodeId, clusterId)) {
      // Without a leader, the read would only wait for its timeout.
      var _ = member.leader();
      member.confirmLeader();
      return true;
    } catch (IOException | StartException _) {
      return false;
    }
  }
}
