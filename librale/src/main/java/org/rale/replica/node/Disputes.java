package org.rale.replica.node;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Event;
import org.rale.raft.Input;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;
import org.rale.wire.CompletedMove;
import org.rale.wire.Identity;
import org.rale.wire.LogSummary;

/**
 * Keeps track of moves that one history of this cluster has and another lacks (S-24).
 *
 * <p>Clones that have recorded new addresses look exactly like members that have moved while the
 * old machines went on. So nothing here is stored: the moved nodes only keep away from a member
 * that denies their move, and serve nothing while that member has a leader. If they are a majority,
 * and so could go on by themselves, that lasts until their restart.
 */
public final class Disputes {
  /** The token of the read that tests a move. */
  public static final long READ_TOKEN = NodeContext.OWN_TOKEN - 1;

  static final String HINT =
      "either side may have writes that the other lacks; erase nothing; compare them and turn off"
          + " the side that is not meant; see \"Two histories of one cluster\" in"
          + " repair/STORE_REPAIR.md";

  /** A member is dialled about once a second, so this much silence ends a contact. */
  private static final long CONTACT_MS = 10_000;

  /** Outlasts a restart of the other side, which forgets what it has denied. */
  private static final long AVOID_MS = 60_000;

  private static final long REMIND_MS = 60_000;

  /** A member's latest denial of this node's move. */
  private record Denial(Identity member, boolean avoided, boolean hasLeader, long tick) {}

  private final NodeContext context;
  private final OwnHistory history;

  /** The moves that this node denies, the oldest first. */
  private final SequencedSet<CompletedMove> denied = new LinkedHashSet<>();

  /** The moves that were reported before the pending read began. */
  private final Set<CompletedMove> tested = new LinkedHashSet<>();

  private final Map<Integer, Denial> denials = new TreeMap<>();
  private @Nullable String difference;
  private boolean stopped;

  /** Whether a linked node of this history {@link #hasStopped}. */
  private boolean peerStopped;

  private long testAt;
  private long metAt;
  private long remindAt;

  Disputes(NodeContext context) {
    this.context = context;
    this.history = new OwnHistory(context);
  }

  List<CompletedMove> denied() {
    return List.copyOf(denied);
  }

  boolean denies(CompletedMove move) {
    return denied.contains(move);
  }

  void deny(CompletedMove move) {
    if (denied.add(move) && denied.size() > CompletedMove.MAX_LISTED) {
      denied.removeFirst();
    }
  }

  void concede(CompletedMove move) {
    denied.remove(move);
  }

  /** The member may really have moved there since. */
  void concedeRecorded() {
    denied.removeIf(move -> history.fit(move) == OwnHistory.Fit.RECORDED);
  }

  /**
   * Asks the leader about moves that lie beyond this node's log. They were committed before they
   * were reported, so in a single history a later read index can't be lower (S-12).
   */
  void test(List<CompletedMove> moves) {
    if (context.now() >= testAt && tested.isEmpty() && tested.addAll(moves)) {
      testAt = context.afterRest();
      context.ask(new Input.Read(READ_TOKEN));
    }
  }

  public void readConfirmed(long index) {
    tested.stream().filter(move -> move.index() > index).forEach(this::deny);
    if (tested.stream().anyMatch(this::denies)) {
      context.viewChanged();
    }
    tested.clear();
  }

  public void readRefused() {
    tested.clear();
  }

  void deniedBy(Identity member, boolean avoided, boolean hasLeader) {
    denials.put(member.nodeId(), new Denial(member, avoided, hasLeader, context.now()));
  }

  /** The other side may only be electing or out of reach later, so nothing undoes this. */
  void stop() {
    stopped = true;
  }

  boolean hasStopped() {
    return stopped;
  }

  void peerStopped(boolean value) {
    peerStopped = value;
  }

  void acceptedBy(Identity member) {
    denials.remove(member.nodeId());
  }

  /** The members to hold no link to. It would take the place of the link to this disk's twin. */
  List<Identity> avoided() {
    return denials.values().stream().filter(Denial::avoided).map(Denial::member).toList();
  }

  boolean avoids(int id) {
    Denial denial = denials.get(id);
    return denial != null
        && denial.avoided
        && context.links.peer(id).map(denial.member::equals).orElse(true);
  }

  /** Takes note of a contact with the other history. */
  void met(int other, LogSummary its, CompletedMove move) {
    int self = context.nodeId();
    difference =
        "node %s (%s) and node %s (%s) have two histories of one cluster: only that of node %s has the move of node %s to %s at index %s"
            .formatted(
                self,
                history.summary().describe(),
                other,
                its.describe(),
                denies(move) ? other : self,
                move.nodeId(),
                move.to(),
                move.index())
            .replaceAll("[,\\p{Cntrl}]", " ");
    metAt = context.now();
    if (metAt >= remindAt) {
      remindAt = metAt + context.config.ticks(REMIND_MS);
      context.note(Event.Level.ERROR, difference + "; " + HINT);
    }
  }

  public void tick() {
    if (!stopped && denials.values().removeIf(denial -> !isWithin(denial.tick, AVOID_MS))) {
      context.viewChanged();
    }
  }

  /** Whether a tick may have something to do. */
  public boolean isWorking() {
    return !stopped && !denials.isEmpty();
  }

  private boolean isWithin(long tick, long ms) {
    return context.now() - tick <= context.config.ticks(ms);
  }

  /** Whether this node serves nothing, because the other side does. */
  public boolean isContested() {
    return stopped
        || peerStopped
        || (!denials.isEmpty()
            && denials.values().stream()
                .anyMatch(denial -> denial.hasLeader && isWithin(denial.tick, CONTACT_MS)));
  }

  /** The reply of a node that {@link #isContested}. */
  Failed refusal() {
    return new Failed(
        ErrorCode.NOT_MEMBER,
        "node "
            + context.nodeId()
            + " has stopped serving because another copy of its cluster serves",
        difference != null ? difference : "the STATUS of its peers shows the two histories",
        HINT + "; if this side is meant then restart its nodes",
        0);
  }

  /** Says what tells the two histories apart; null if this node is in contact with no other. */
  @Nullable String warning() {
    boolean inContact = isWithin(metAt, CONTACT_MS) || context.succession.ignoresLinkedNode();
    return difference != null && inContact ? difference + "; " + HINT : null;
  }
}
