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

  /** The cost of deleting one key of a range or lease, in bytes of the turn's apply budget. */
  private static final int DELETION_BYTES = 256;

  /**
   * The most deletions of a turn without a backlog. Long deletions are rare, so Java interprets the
   * first ones, which takes many times as long.
   */
  private static final int DELETIONS_A_TURN = 512;

  private final NodeContext context;
  private final Proposals proposals;
  private final Lessor leases;
  private final MembershipGossip gossip;
  private final StateHashes stateHashes;

  private long bytesLeft;
  private int deletionsLeft;

  /** Whether the latest entry deletes more keys than its turn had time for. */
  private boolean interrupted;

  /** The later entries of the same batch, which wait for that deletion to finish. */
  private List<Entry> held = List.of();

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
    long usualBytes = context.config.applyBytesATurn();
    long backlogBytes = context.raft().unappliedBytes() / BACKLOG_TURNS;
    bytesLeft = Math.max(usualBytes, backlogBytes);
    long usualDeletions = Math.min(DELETIONS_A_TURN, usualBytes / DELETION_BYTES);
    deletionsLeft = Math.toIntExact(Math.max(usualDeletions, backlogBytes / DELETION_BYTES));
    if (interrupted) {
      resume();
      // Watchers come first: the next change may push all of these out of the history.
      bytesLeft = 0;
    } else if (!held.isEmpty()) {
      // A snapshot may have replaced the table meanwhile.
      long applied = context.store().appliedIndex();
      List<Entry> rest = held.stream().filter(entry -> entry.index() > applied).toList();
      held = List.of();
      apply(rest);
    }
  }

  /** Whether the table lacks changes of entries that Raft counts as applied. */
  boolean isBehind() {
    return interrupted || !held.isEmpty();
  }

  /** Brings the table up to Raft's applied index without telling anyone. The node has stopped. */
  void finishSilently() {
    DStore store = context.store();
    for (Entry entry : held) {
      if (entry.index() > store.appliedIndex()) {
        try {
          switch (entry.payload()) {
            case Payload.Command command -> store.apply(entry.index(), command.bytes());
            case Payload.Members _, Payload.Empty _ -> store.skip(entry.index());
          }
        } catch (MalformedException e) {
          throw notACommand(entry, e);
        }
      }
    }
  }

  private static IllegalStateException notACommand(Entry entry, MalformedException cause) {
    return new IllegalStateException(
        "entry " + entry.index() + " is not a valid command: " + cause.getMessage(), cause);
  }

  /** How many bytes of entries this turn may still apply. */
  long bytesLeft() {
    return isBehind() ? 0 : bytesLeft;
  }

  void apply(List<Entry> entries) {
    stateHashes.beforeBatch(context.store());
    for (int i = 0; i < entries.size(); i++) {
      if (i % DStore.PREFETCHED == 0) {
        List<Entry> rest = entries.subList(i, entries.size());
        int due = Math.min(rest.size(), DStore.PREFETCHED);
        context.store().prefetch(Payload.Command.of(rest, due));
      }
      apply(entries.get(i));
      if (interrupted) {
        held = entries.subList(i + 1, entries.size());
        return;
      }
    }
  }

  private void apply(Entry entry) {
    bytesLeft -= entry.memoryBytes();
    switch (entry.payload()) {
      case Payload.Command command -> execute(entry, command);
      case Payload.Members _ -> {
        skip(entry);
        gossip.tellAll();
      }
      case Payload.Empty _ -> skip(entry);
    }
  }

  private void execute(Entry entry, Payload.Command command) {
    try {
      Operation operation = proposals.applying(entry);
      Outcome outcome = context.store().begin(entry.index(), command.bytes());
      resume();
      leases.applied(entry, outcome);
      proposals.applied(operation, entry, outcome);
    } catch (MalformedException e) {
      // Every node has this entry. One that can't apply it would differ from the others for good.
      throw notACommand(entry, e);
    }
  }

  private void skip(Entry entry) {
    context.store().skip(entry.index());
    resume();
    leases.applied(entry, null);
  }

  /** Continues applying the latest entry, within this turn's budget. */
  private void resume() {
    DStore store = context.store();
    deletionsLeft -= store.resume(Math.max(1, deletionsLeft));
    interrupted = store.isUnfinished();
    for (long lease : store.takeEmptiedLeases()) {
      leases.ended(lease);
    }
    if (!interrupted && StateHashes.isDue(store.appliedIndex())) {
      digest(store.appliedIndex());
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
            + ", so one of them has faulty memory, a faulty disk or a bug: "
            + NodeProblem.divergedHint(context));
  }
}
