package org.rale.replica;

import org.rale.raft.Event;
import org.rale.raft.Input;
import org.rale.raft.Message;
import org.rale.replica.membership.Bootstrap;
import org.rale.replica.membership.MemberLocations;
import org.rale.replica.membership.MembershipGossip;
import org.rale.replica.node.CutOff;
import org.rale.replica.node.NodeContext;
import org.rale.replica.requests.Lessor;
import org.rale.replica.requests.Requester;
import org.rale.wire.Handshake.Refused;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

/**
 * Passes messages from other nodes, and changes of the links to them, to the parts they concern.
 */
final class PeerInputs {
  private final NodeContext context;
  private final RequestRouter requests;
  private final Lessor leases;
  private final MembershipGossip gossip;
  private final MemberLocations memberLocations;
  private final Bootstrap bootstrap;
  private final CutOff cutOff;
  private final Applier applier;

  PeerInputs(
      NodeContext context,
      RequestRouter requests,
      Lessor leases,
      MembershipGossip gossip,
      MemberLocations memberLocations,
      Bootstrap bootstrap,
      CutOff cutOff,
      Applier applier) {
    this.context = context;
    this.requests = requests;
    this.leases = leases;
    this.gossip = gossip;
    this.memberLocations = memberLocations;
    this.bootstrap = bootstrap;
    this.cutOff = cutOff;
    this.applier = applier;
  }

  void step(ReplicaInput.OfPeers input) {
    switch (input) {
      case ReplicaInput.FromPeer(Identity sender, PeerMessage message) -> receive(sender, message);
      case ReplicaInput.LinkUp(Identity peer, int priority, int version) -> {
        context.links.up(peer, version);
        tellAgain(peer.nodeId());
        leases.linkUp();
        context.ask(new Input.PeerPriority(peer.nodeId(), priority));
      }
      case ReplicaInput.Reached reached -> memberLocations.reached(reached.nodeId(), reached.at());
      case ReplicaInput.LinkDown(int nodeId) -> {
        context.links.peer(nodeId).ifPresent(gossip::forget);
        context.links.down(nodeId);
        memberLocations.forget(nodeId);
        context.succession.forget(nodeId);
        context.ask(new Input.Unlinked(nodeId));
        requests.linkDown(nodeId);
      }
      case ReplicaInput.LinkBroke(int nodeId) -> {
        context.ask(new Input.LinkBroken(nodeId));
        requests.forwarder.linkBroke(nodeId);
        tellAgain(nodeId);
      }
      case ReplicaInput.PathChanged(int nodeId) -> context.ask(new Input.PathChanged(nodeId));
      case ReplicaInput.ForwardDropped(int nodeId, long id) ->
          requests.forwarder.dropped(nodeId, id);
      case ReplicaInput.LinkFailed(int nodeId, String reason) ->
          context.links.failed(nodeId, reason);
      case ReplicaInput.LinkRefused(int nodeId, Refused refusal) -> linkRefused(nodeId, refusal);
      case ReplicaInput.Claimed(Identity caller, boolean proven) ->
          context.rival.claimed(caller, proven);
      case ReplicaInput.Called(Identity caller, PeerMessage.Call call) ->
          context.rival.called(caller, call.purpose());
      case ReplicaInput.ListensAt(String host) -> memberLocations.listensAt(host);
    }
  }

  /** Sends a node the reports that it may have missed while it had no working link. */
  private void tellAgain(int nodeId) {
    context.succession.tell(nodeId);
    gossip.tell(nodeId);
    context.capacities.tell(nodeId);
    memberLocations.tell(nodeId);
  }

  private void linkRefused(int nodeId, Refused refusal) {
    memberLocations.refused(refusal);
    context.rival.refused(nodeId, refusal);
    // The other node may still have a link of its own to this one: a refusal concerns only the link
    // that this node dialled.
    if (context.links.refused(nodeId, refusal, context.now())) {
      context.note(Event.Level.WARNING, "no link to node " + nodeId + ": " + refusal.reason());
    }
  }

  private void receive(Identity sender, PeerMessage message) {
    int from = sender.nodeId();
    if (isForeign(from) || !Admission.takes(context.membership(), sender, message)) {
      return;
    }
    if (context.succession.isSuperseded() || !isHistoryAccepted(sender, message)) {
      return;
    }
    switch (message) {
      case PeerMessage.Raft(Message raft) -> receive(from, raft);
      case PeerMessage.Forward forward ->
          requests.submit(
              new Requester.Node(from, forward.id(), forward.after()),
              forward.connection(),
              forward.request(),
              forward.timeoutMs());
      case PeerMessage.ForwardReply reply ->
          requests.forwarder.answered(from, reply.id(), reply.response());
      case PeerMessage.ForwardLost(long id) -> requests.forwarder.lost(from, id);
      case PeerMessage.Leases aboutLeases -> leases.receive(from, aboutLeases.message());
      case PeerMessage.Members members -> gossip.hear(sender, members);
      case PeerMessage.Capacities report -> context.capacities.hear(sender, report);
      case PeerMessage.Locations report -> memberLocations.hear(sender, report);
      case PeerMessage.Moves report -> {
        context.succession.hear(sender, report);
        repeatIfAsked(from, report);
      }
      case PeerMessage.History history -> {
        context.succession.hear(sender, history);
        repeatIfAsked(from, history.report());
      }
      case PeerMessage.Duplicate duplicate -> context.succession.hear(sender, duplicate);
      case PeerMessage.StateDigest digest -> applier.compare(from, digest);
      // The transport handles these itself.
      case PeerMessage.Parting _, PeerMessage.Call _, PeerMessage.KeepAlive _ -> {}
    }
  }

  private void receive(int from, Message message) {
    if (!context.identity().inCluster() && !joinsClusterOf(from, message)) {
      return;
    }
    if (message instanceof Message.AppendRequest append && !context.heap.admits(append)) {
      return;
    }
    cutOff.heard(from, message);
    context.ask(new Input.Received(from, message));
  }

  /** Repeats the reports for a node that wants a reply, because it has ignored the earlier ones. */
  private void repeatIfAsked(int from, PeerMessage.Moves report) {
    if (report.wantsReply()) {
      gossip.tell(from);
      memberLocations.tell(from);
    }
  }

  /**
   * Returns whether what is known of the sender's history allows this kind of message.
   *
   * <p>A message that speaks for the sender's disk needs that disk to be admitted. A forwarded
   * request does not speak for it. Nor does the membership with which a node introduces itself,
   * because the node needs that to get a link at all.
   */
  private boolean isHistoryAccepted(Identity sender, PeerMessage message) {
    int from = sender.nodeId();
    return switch (message) {
      case PeerMessage.Raft _, PeerMessage.Leases _ -> context.succession.admits(sender);
      case PeerMessage.Members _ -> !context.links.isUp(from) || context.succession.admits(sender);
      case PeerMessage.Forward _,
          PeerMessage.ForwardReply _,
          PeerMessage.StateDigest _,
          PeerMessage.Locations _ ->
          !context.succession.ignores(from);
      case PeerMessage.ForwardLost _,
          PeerMessage.Capacities _,
          PeerMessage.Moves _,
          PeerMessage.History _,
          PeerMessage.Duplicate _,
          PeerMessage.Call _,
          PeerMessage.Parting _,
          PeerMessage.KeepAlive _ ->
          true;
    };
  }

  /**
   * Whether the node belongs to another cluster than this one. It can still be linked if it was let
   * in before this node joined a cluster; its link is about to be closed (S-06).
   */
  private boolean isForeign(int from) {
    return context.links.peer(from).filter(context.identity()::isForeign).isPresent();
  }

  /**
   * Joins the sender's cluster if the message is an append request or a piece of a snapshot, and
   * returns true. A node in no cluster ignores everything else.
   */
  private boolean joinsClusterOf(int from, Message message) {
    boolean entries =
        message instanceof Message.AppendRequest || message instanceof Message.SnapshotPiece;
    Identity leader = context.links.peer(from).orElse(null);
    if (!entries || leader == null || !leader.inCluster()) {
      return false;
    }
    bootstrap.enter(leader.clusterId(), from);
    return true;
  }
}
