package org.rale.replica.node;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Event;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.replica.HeapLimits;
import org.rale.wire.Capacity;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

/**
 * Knows how much each member can hold in memory. Every voter has the whole table, so the smallest
 * one sets the limit for the cluster (S-16).
 *
 * <p>Nodes report their capacity when a link opens, and pass on what they know of the others. So a
 * voter that is down still counts, as long as some running node has heard of it.
 */
public final class Capacities {
  /** The part of the limit, in percent, from which the operator is warned. */
  private static final int WARNING_PERCENT = 80;

  /** The warning is logged again only after the data has fallen below this part. */
  private static final int RELIEF_PERCENT = 70;

  private record Disk(int nodeId, long incarnation) {}

  private final NodeContext context;
  private final Map<Disk, Capacity> known = new HashMap<>();

  /** The membership for which {@link #smallest} was computed; null if it must be computed again. */
  private @Nullable Membership computedFor;

  private @Nullable Capacity smallest;
  private boolean warned;

  Capacities(NodeContext context) {
    this.context = context;
  }

  /** Sends the known capacities to a linked node. */
  public void tell(int peer) {
    List<Capacity> nodes = new ArrayList<>();
    own().ifPresent(nodes::add);
    for (Member member : context.membership().members()) {
      if (member.id() != context.nodeId() && member.id() != peer) {
        of(member).ifPresent(nodes::add);
      }
    }
    if (!nodes.isEmpty()) {
      context.out.send(peer, new PeerMessage.Capacities(nodes));
    }
  }

  /** Takes a report. A node's statement about itself replaces whatever others have said of it. */
  public void hear(Identity sender, PeerMessage.Capacities report) {
    if (known.size() > 2 * PeerMessage.Capacities.MAX_NODES) {
      known.keySet().removeIf(disk -> !isMember(disk));
    }
    boolean changed = false;
    for (Capacity node : report.nodes()) {
      Disk disk = new Disk(node.nodeId(), node.incarnation());
      if (node.nodeId() == sender.nodeId() || !known.containsKey(disk)) {
        changed |= !node.equals(known.put(disk, node));
      }
    }
    if (changed) {
      computedFor = null;
      context.links.all().forEach(peer -> tell(peer.nodeId()));
    }
  }

  private boolean isMember(Disk disk) {
    return context
        .membership()
        .member(disk.nodeId())
        .filter(member -> member.incarnation() == disk.incarnation())
        .isPresent();
  }

  private Optional<Capacity> own() {
    HeapLimits heap = context.config.heap();
    long incarnation = context.identity().incarnation();
    return heap.equals(HeapLimits.NONE)
        ? Optional.empty()
        : Optional.of(
            new Capacity(
                context.nodeId(),
                incarnation,
                heap.heapBytes(),
                heap.tableBytes(),
                heap.logBytes()));
  }

  private Optional<Capacity> of(Member member) {
    return member.id() == context.nodeId()
        ? own()
        : Optional.ofNullable(known.get(new Disk(member.id(), member.incarnation())));
  }

  /** Returns the capacity of the smallest voter, or null if none is known. */
  public @Nullable Capacity smallest() {
    Membership membership = context.membership();
    if (!membership.equals(computedFor)) {
      computedFor = membership;
      smallest =
          membership.members().stream()
              .filter(Member::voter)
              .flatMap(member -> of(member).stream())
              .min(Comparator.comparingLong(Capacity::tableBytes))
              .orElse(null);
    }
    return smallest;
  }

  /**
   * Returns how much of the capacity's {@link Capacity#tableBytes} the data takes. Client sessions
   * count for a quarter of it at most: they can't be deleted, so they must not fill the store.
   */
  public long usedBytes(Capacity capacity) {
    long sessions = context.store().sessionsHeapBytes();
    return context.store().heapBytes() - sessions + Math.min(sessions, capacity.tableBytes() / 4);
  }

  /**
   * Returns the size from which changes without the reserve are refused. BESIDE-0.9: nothing is set
   * aside while a member has no means to pass on an agent's claim.
   */
  public long limitBytes(Capacity capacity) {
    return capacity.tableBytes()
        - (context.format.allowsLeaseKinds() ? capacity.reserveBytes() : 0);
  }

  /**
   * Returns the member's capacity if the member must not become a voter, because it would lower the
   * limit to less than the present data. A member as large as the smallest voter is always
   * accepted, so that a node of a full cluster can be replaced.
   */
  public Optional<Capacity> tooSmall(Member member) {
    Capacity limit = smallest();
    return of(member)
        .filter(node -> usedBytes(node) > node.tableBytes())
        .filter(node -> limit == null || node.tableBytes() < limit.tableBytes());
  }

  /** Returns a sentence without commas if the data is near the limit or beyond it; else null. */
  public @Nullable String warning() {
    Capacity limit = smallest();
    if (limit == null || percentUsed(limit) < WARNING_PERCENT) {
      return null;
    }
    return "the data takes "
        + percentUsed(limit)
        + " % of the memory that the heap of node "
        + limit.nodeId()
        + " allows; at 100 % writes that add data are refused: DELETE keys or "
        + Failures.raiseHeap(limit, usedBytes(limit));
  }

  /** Logs the {@link #warning} when the data first comes near the limit. */
  public void logWarning() {
    Capacity limit = smallest();
    long percent = limit == null ? 0 : percentUsed(limit);
    String warning = warned ? null : warning();
    if (warning != null) {
      warned = true;
      context.note(Event.Level.WARNING, warning);
    } else if (warned && percent < RELIEF_PERCENT) {
      warned = false;
      context.note(Event.Level.INFO, "the data is well below its memory limit again");
    }
  }

  private long percentUsed(Capacity limit) {
    return 100 * usedBytes(limit) / Math.max(1, limitBytes(limit));
  }
}
