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

  void step(ReplicaInput input) {
    if (input instanceof ReplicaInput.FromPeer from) {
      receive(from.sender(), from.message());
    } else if (input instanceof ReplicaInput.LinkUp up) {
      context.links.up(up.peer(), up.version());
      context.succession.tell(up.peer().nodeId());
      gossip.tell(up.peer().nodeId());
      context.capacities.tell(up.peer().nodeId());
      memberLocations.tell(up.peer().nodeId());
      leases.linkUp();
      context.ask(new Input.PeerPriority(up.peer().nodeId(), up.priority()));
    } else if (input instanceof ReplicaInput.Reached reached) {
      memberLocations.reached(reached.nodeId(), reached.at());
    } else if (input instanceof ReplicaInput.LinkDown down) {
      context.links.peer(down.nodeId()).ifPresent(gossip::forget);
      context.links.down(down.nodeId());
      memberLocations.forget(down.nodeId());
      context.succession.forget(down.nodeId());
      context.ask(new Input.Unlinked(down.nodeId()));
      requests.linkDown(down.nodeId());
    } else if (input instanceof ReplicaInput.LinkBroke broke) {
      context.ask(new Input.LinkBroken(broke.nodeId()));
      requests.forwarder.linkBroke(broke.nodeId());
      context.succession.tell(broke.nodeId());
      gossip.tell(broke.nodeId());
      context.capacities.tell(broke.nodeId());
      memberLocations.tell(broke.nodeId());
    } else if (input instanceof ReplicaInput.PathChanged changed) {
      context.ask(new Input.PathChanged(changed.nodeId()));
    } else if (input instanceof ReplicaInput.ForwardDropped dropped) {
      requests.forwarder.dropped(dropped.nodeId(), dropped.id());
    } else if (input instanceof ReplicaInput.LinkFailed failed) {
      context.links.failed(failed.nodeId(), failed.reason());
    } else if (input instanceof ReplicaInput.LinkRefused refused) {
      linkRefused(refused);
    } else if (input instanceof ReplicaInput.Claimed claim) {
      context.rival.claimed(claim.caller(), claim.proven());
    } else if (input instanceof ReplicaInput.Called called) {
      context.rival.called(called.caller(), called.call().purpose());
    } else if (input instanceof ReplicaInput.ListensAt listens) {
      memberLocations.listensAt(listens.host());
    } else {
      throw new IllegalStateException("unexpected input: " + input);
    }
  }

  private void linkRefused(ReplicaInput.LinkRefused refused) {
    Refused refusal = refused.refused();
    memberLocations.refused(refusal);
    context.rival.refused(refused.nodeId(), refusal);
    // The other node may still have a link of its own to this one: a refusal concerns only the link
    // that this node dialled.
    if (context.links.refused(refused.nodeId(), refusal, context.now())) {
      context.note(
          Event.Level.WARNING, "no link to node " + refused.nodeId() + ": " + refusal.reason());
    }
  }

  private void receive(Identity sender, PeerMessage message) {
    int from = sender.nodeId();
    if (isForeign(from) || !Admission.takes(context.membership(), sender, message)) {
      return;
    }
    if (context.succession.isSuperseded()
        || (isConsensus(from, message) && !context.succession.admits(sender))
        || (context.succession.ignores(from) && needsSameHistory(message))) {
      return;
    }
    if (message instanceof PeerMessage.Raft raft) {
      if (!context.identity().inCluster() && !joinsClusterOf(from, raft.message())) {
        return;
      }
      if (raft.message() instanceof Message.AppendRequest append && !context.heap.admits(append)) {
        return;
      }
      if (raft.message() instanceof Message.PreVoteResponse answer) {
        cutOff.heard(from, answer);
      }
      context.ask(new Input.Received(from, raft.message()));
    } else if (message instanceof PeerMessage.Forward forward) {
      requests.submit(
          new Requester.Node(from, forward.id(), forward.after()),
          forward.connection(),
          forward.request(),
          forward.timeoutMs());
    } else if (message instanceof PeerMessage.ForwardReply reply) {
      requests.forwarder.answered(from, reply.id(), reply.response());
    } else if (message instanceof PeerMessage.ForwardLost lost) {
      requests.forwarder.lost(from, lost.id());
    } else if (message instanceof PeerMessage.Leases aboutLeases) {
      leases.receive(from, aboutLeases.message());
    } else if (message instanceof PeerMessage.Members members) {
      gossip.hear(sender, members);
    } else if (message instanceof PeerMessage.Capacities report) {
      context.capacities.hear(sender, report);
    } else if (message instanceof PeerMessage.Locations report) {
      memberLocations.hear(sender, report);
    } else if (message instanceof PeerMessage.Moves report) {
      context.succession.hear(sender, report);
      repeatIfAsked(from, report);
    } else if (message instanceof PeerMessage.History history) {
      context.succession.hear(sender, history);
      repeatIfAsked(from, history.report());
    } else if (message instanceof PeerMessage.Duplicate duplicate) {
      context.succession.hear(sender, duplicate);
    } else if (message instanceof PeerMessage.StateDigest digest) {
      applier.compare(from, digest);
    } else if (!(message instanceof PeerMessage.Parting
        || message instanceof PeerMessage.Call
        || message instanceof PeerMessage.KeepAlive)) {
      // The transport handles those itself.
      throw new IllegalStateException("unexpected message: " + message);
    }
  }

  private static boolean needsSameHistory(PeerMessage message) {
    return message instanceof PeerMessage.Forward
        || message instanceof PeerMessage.ForwardReply
        || message instanceof PeerMessage.StateDigest
        || message instanceof PeerMessage.Locations;
  }

  /** A node that wants a reply has ignored what this one told it so far. */
  private void repeatIfAsked(int from, PeerMessage.Moves report) {
    if (report.wantsReply()) {
      gossip.tell(from);
      memberLocations.tell(from);
    }
  }

  /**
   * Whether the message speaks for the sender's disk. A forwarded request does not. Nor does the
   * membership with which a node introduces itself: it needs that to get a link at all.
   */
  private boolean isConsensus(int from, PeerMessage message) {
    return message instanceof PeerMessage.Raft
        || message instanceof PeerMessage.Leases
        || (message instanceof PeerMessage.Members && context.links.isUp(from));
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
