package org.rale.replica;

import java.util.List;
import org.rale.bytes.MalformedException;
import org.rale.dstore.DStore;
import org.rale.dstore.Outcome;
import org.rale.raft.Entry;
import org.rale.raft.Event;
import org.rale.raft.Member;
import org.rale.raft.Payload;
import org.rale.replica.membership.MembershipGossip;
import org.rale.replica.node.NodeContext;
import org.rale.replica.node.StateHashes;
import org.rale.replica.requests.Lessor;
import org.rale.replica.requests.Operation;
import org.rale.replica.requests.Proposals;
import org.rale.wire.PeerMessage;

/** Applies committed entries to the table, and tells those who wait for them. */
final class Applier {
  /** A backlog of unapplied entries is worked off in about this many turns. */
  private static final int BACKLOG_TURNS = 8;

  private final NodeContext context;
  private final Proposals proposals;
  private final Lessor leases;
  private final MembershipGossip gossip;
  private final StateHashes stateHashes;

  private long bytesLeft;

  Applier(
      NodeContext context,
      Proposals proposals,
      Lessor leases,
      MembershipGossip gossip,
      StateHashes stateHashes) {
    this.context = context;
    this.proposals = proposals;
    this.leases = leases;
    this.gossip = gossip;
    this.stateHashes = stateHashes;
  }

  /**
   * Sets how many bytes of entries this turn may apply: at least an eighth of the backlog. What
   * comes in during a turn is bounded, so the backlog stays below eight times that (S-16), however
   * much slower the table is than the network.
   */
  void beginTurn() {
    bytesLeft =
        Math.max(context.config.applyBytesATurn(), context.raft().unappliedBytes() / BACKLOG_TURNS);
  }

  /** How many bytes of entries this turn may still apply. */
  long bytesLeft() {
    return bytesLeft;
  }

  void apply(List<Entry> entries) {
    for (int i = 0; i < entries.size(); i++) {
      if (i % DStore.PREFETCHED == 0) {
        List<Entry> rest = entries.subList(i, entries.size());
        int due = Math.min(rest.size(), DStore.PREFETCHED);
        context.store().prefetch(Payload.Command.of(rest, due));
      }
      apply(entries.get(i));
    }
  }

  private void apply(Entry entry) {
    bytesLeft -= entry.memoryBytes();
    if (entry.payload() instanceof Payload.Command command) {
      try {
        Operation operation = proposals.applying(entry);
        Outcome outcome = context.store().apply(entry.index(), command.bytes());
        leases.applied(entry, outcome);
        proposals.applied(operation, entry, outcome);
      } catch (MalformedException e) {
        // Every node has this entry. One that can't apply it would differ from the others for good.
        throw new IllegalStateException(
            "entry " + entry.index() + " is no command: " + e.getMessage(), e);
      }
    } else {
      context.store().skip(entry.index());
      leases.applied(entry, null);
      if (entry.payload() instanceof Payload.Members) {
        gossip.tellAll();
      }
    }
    if (StateHashes.isDue(entry.index())) {
      digest(entry.index());
    }
  }

  private void digest(long index) {
    long hash = context.store().stateHash();
    if (stateHashes.own(index, hash)) {
      diverged(index);
    }
    if (context.leads()) {
      for (Member member : context.membership().members()) {
        if (member.id() != context.nodeId()) {
          context.out.send(member.id(), new PeerMessage.StateDigest(index, hash));
        }
      }
    }
  }

  /** Compares the table with another node's, if that node leads (S-19). */
  void compare(int from, PeerMessage.StateDigest digest) {
    if (from == context.raft().leaderId()
        && stateHashes.fromLeader(digest.index(), digest.hash())) {
      diverged(digest.index());
    }
  }

  private void diverged(long index) {
    context.note(
        Event.Level.ERROR,
        "the table of node "
            + context.nodeId()
            + " differs from the leader's at index "
            + index
            + ": one of them has faulty memory, a faulty disk or a bug. Compare state_hash in the"
            + " STATUS of all nodes, then REMOVE the node that differs, empty its data directory"
            + " and ADD it again");
  }
}
