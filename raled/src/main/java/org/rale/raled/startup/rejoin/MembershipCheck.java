package org.rale.raled.startup.rejoin;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import org.rale.raft.Hosts;
import org.rale.raft.Location;
import org.rale.raled.io.Hint;
import org.rale.raled.members.MemberAddress;
import org.rale.raled.members.MemberClient;
import org.rale.raled.process.ExitCode;
import org.rale.raled.process.StartException;
import org.rale.raled.startup.rejoin.NotAgreedException.Obstacle;
import org.rale.request.NodeInfo;
import org.rale.request.Request;

/**
 * Asks the leader whether this node's {@code cluster.db} is still that of a member. If not, it asks
 * the leader to remove the node.
 *
 * <p>This node deletes nothing until its removal is committed. Until then, the cluster relies on
 * the votes and acknowledgements that the file holds.
 *
 * @param self this node, as its configuration describes it
 * @param clusterId its former cluster, or 0 if that is unknown
 * @param anyCluster whether the servers may be in another cluster
 */
record MembershipCheck(
    LocalData own,
    Request.Add self,
    long clusterId,
    boolean anyCluster,
    MemberClient client,
    List<MemberAddress> servers) {

  /**
   * The cluster's answer.
   *
   * @param isMember true if this node's {@code cluster.db} is that of a member and can be kept;
   *     false if the node's removal is committed
   * @param servers the client addresses of the other members at that moment
   */
  record Verdict(boolean isMember, long clusterId, List<MemberAddress> servers) {}

  /**
   * Asks each server once, until one of them leads to the leader and the leader agrees.
   *
   * @throws IOException if none did, but a later attempt may succeed
   * @throws StartException if no server is usable, so that asking again is useless
   */
  Verdict ask() throws IOException, StartException {
    List<String> reasons = new ArrayList<>();
    List<StartException> unusable = new ArrayList<>();
    List<Obstacle> obstacles = new ArrayList<>();
    for (MemberAddress server : servers) {
      try (VerifiedMember member =
          VerifiedMember.connect(client, server, self.id(), anyCluster ? 0 : clusterId)) {
        return askLeaderOf(member);
      } catch (IOException e) {
        reasons.add(server + ": " + e.getMessage());
        obstacles.add(Obstacle.of(e));
      } catch (StartException e) {
        // Only this address may be wrong; another one may still lead to the right cluster.
        reasons.add(String.valueOf(e.getMessage()));
        unusable.add(e);
        obstacles.add(Obstacle.OTHER);
      }
    }
    if (unusable.size() == servers.size()) {
      throw unusable.getFirst();
    }
    throw new NotAgreedException(Collections.min(obstacles), String.join("; ", reasons));
  }

  private Verdict askLeaderOf(VerifiedMember member) throws IOException, StartException {
    if (member.leads()) {
      return askLeader(member);
    }
    NodeInfo leader = member.leader();
    if (leader.id() == self.id()) {
      throw new NotAgreedException(Obstacle.OTHER, "it still regards this node as the leader");
    }
    MemberAddress address = new MemberAddress(leader.host(), leader.dstorePort());
    try (VerifiedMember leaderConnection =
        VerifiedMember.connect(client, address, self.id(), member.clusterId())) {
      if (!leaderConnection.leads()) {
        throw new NotAgreedException(
            Obstacle.OTHER, "its leader, " + address + ", is no longer the leader");
      }
      return askLeader(leaderConnection);
    } catch (IOException e) {
      // After a restore, only the first node may have been told to trust this address.
      if (Obstacle.of(e) == Obstacle.ADDRESS && isAbsentAt(member)) {
        return removeAt(member, anyIncarnation(), member.members());
      }
      throw e;
    }
  }

  /** Only the leader knows whether a member is online, but any node knows who is a member. */
  private boolean isAbsentAt(VerifiedMember member) throws IOException {
    member.confirmLeader();
    return member.members().stream().noneMatch(node -> node.id() == self.id());
  }

  private Verdict askLeader(VerifiedMember leader) throws IOException, StartException {
    leader.confirmLeader();
    List<NodeInfo> members = leader.members();
    Optional<NodeInfo> known = members.stream().filter(node -> node.id() == self.id()).findFirst();
    if (known.isPresent() && isAccepted(known.get())) {
      return new Verdict(true, leader.clusterId(), others(members));
    }
    if (known.isPresent() && clusterId != leader.clusterId() && !isSelf(known.get())) {
      throw possiblyOtherNode(leader, known.get());
    }
    long incarnation = known.isPresent() ? incarnationToRemove(known.get()) : anyIncarnation();
    return removeAt(leader, incarnation, members);
  }

  private Verdict removeAt(VerifiedMember server, long incarnation, List<NodeInfo> members)
      throws IOException {
    server.ask(new Request.Remove(self.id(), incarnation), VerifiedMember.TIMEOUT_MS);
    return new Verdict(false, server.clusterId(), others(members));
  }

  private List<MemberAddress> others(List<NodeInfo> members) {
    Set<MemberAddress> others = new LinkedHashSet<>();
    for (NodeInfo node : members) {
      if (node.id() != self.id()) {
        others.add(new MemberAddress(node.host(), node.dstorePort()));
      }
    }
    return List.copyOf(others);
  }

  private boolean isAccepted(NodeInfo known) {
    return own.isIntact()
        && !known.lost()
        && !hasMovedAway(known)
        && own.incarnation().filter(mine -> mine == known.incarnation()).isPresent();
  }

  /**
   * Whether the member is recorded at an address that neither the file nor the configuration has
   * (S-24).
   */
  private boolean hasMovedAway(NodeInfo known) {
    Location recorded = new Location(known.host(), known.ralePort(), known.dstorePort());
    return !recorded.equals(new Location(self.host(), self.ralePort(), self.dstorePort()))
        && own.membership()
            .member(self.id())
            .filter(entry ->
                entry.incarnation() == known.incarnation() && !entry.location().equals(recorded))
            .isPresent();
  }

  /**
   * Whether the member has the name and address of this node. Without its {@code cluster.db}, a
   * node knows only its id. Another cluster may have a node with the same id, which must not be
   * removed (S-06).
   */
  private boolean isSelf(NodeInfo known) {
    return known.name().equals(self.name())
        && Hosts.same(known.host(), self.host())
        && known.ralePort() == self.ralePort()
        && known.dstorePort() == self.dstorePort();
  }

  private StartException possiblyOtherNode(VerifiedMember leader, NodeInfo known) {
    return new StartException(
        ExitCode.USAGE,
        String.format(
            Locale.ROOT,
            "node %d of cluster %016x is \"%s\" at %s, ports %d and %d, and this one is \"%s\" at"
                + " %s, ports %d and %d: it may be another node, and is not removed.",
            known.id(),
            leader.clusterId(),
            known.name(),
            known.host(),
            known.ralePort(),
            known.dstorePort(),
            self.name(),
            self.host(),
            self.ralePort(),
            self.dstorePort()),
        Hint.sentence(
            known.online()
                ? "That member is online, so keep it. Correct --server, or give this node an unused"
                    + " node_id and an empty data directory"
                : "Correct --server or the configuration; if it was this one, REMOVE "
                    + known.id()
                    + " by hand, and --rejoin again"));
  }

  /** Returns the incarnation to remove, after checking that no running process uses it. */
  private long incarnationToRemove(NodeInfo known) throws IOException {
    if (known.online()) {
      throw new NotAgreedException(
          known.lost() ? Obstacle.NOT_YET_MISSED : Obstacle.ID_ONLINE,
          "node "
              + known.id()
              + " is online there: another process runs under this id, or the cluster has not yet"
              + " noticed that this node stopped");
    }
    return known.incarnation();
  }

  /**
   * The incarnation to name in the REMOVE if this node is not a member. Any will do: the leader
   * answers once it is committed that the node is not a member.
   */
  private long anyIncarnation() {
    return own.incarnation().orElseGet(() -> new SplittableRandom().nextLong() | 1);
  }
}
