package org.rale.replica.membership;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Event;
import org.rale.raft.Input;
import org.rale.raft.Location;
import org.rale.raft.Member;
import org.rale.raft.PeerStatus;
import org.rale.raft.Refusal;
import org.rale.replica.node.Failures;
import org.rale.replica.node.MissingVoters;
import org.rale.replica.node.NodeContext;
import org.rale.replica.requests.Operation;
import org.rale.replica.requests.Operations;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.rale.wire.Handshake;

/**
 * Records the new addresses that {@link MemberLocations} has found, and answers MOVE.
 *
 * <p>The leader appends one membership that differs only in the address. It waits until every
 * member that it is in contact with has dialled the node there (S-23). That proves the address, and
 * keeps out a copy of a running node's disk: a member with a link to the original refuses the copy.
 * An address that is recorded for another member waits until that member has been found elsewhere.
 *
 * <p>A MOVE is not forwarded, because it may be what lets the members find each other and elect a
 * leader. It passes its address to {@link MemberLocations}, and waits for the result.
 */
public final class MemberMoves {
  /** How often reports are repeated during a move, since an overloaded node drops messages. */
  private static final long REPEAT_MS = 1_000;

  private static final long FIRST_REMINDER_MS = 10_000;
  private static final long REMIND_MS = 60_000;

  private final NodeContext context;
  private final Operations operations;
  private final Bootstrap bootstrap;
  private final MemberLocations memberLocations;

  /** The MOVE requests that wait for their address to be recorded. */
  private final List<Operation> waiting = new ArrayList<>();

  private long repeatAt;

  /** When to log the {@link #warning}; 0 while no member moves. */
  private long remindAt;

  public MemberMoves(
      NodeContext context,
      Operations operations,
      Bootstrap bootstrap,
      MemberLocations memberLocations) {
    this.context = context;
    this.operations = operations;
    this.bootstrap = bootstrap;
    this.memberLocations = memberLocations;
  }

  /** Begins a MOVE. A later tick answers it. */
  public void take(Operation operation, Request.Move move) {
    operation.working();
    waiting.add(operation);
    if (move.id() == context.nodeId() && memberLocations.isCopy() && twinRefusal().isEmpty()) {
      memberLocations.succeedOriginal();
    }
    memberLocations.ask(move.id(), location(move));
  }

  private static Location location(Request.Move move) {
    return new Location(move.host(), move.ralePort(), move.dstorePort());
  }

  /** Whether the next tick has something to do. */
  public boolean isWorking() {
    return !waiting.isEmpty() || !memberLocations.moving().isEmpty() || remindAt != 0;
  }

  /** Has to come before the tick of the other requests, so that a late MOVE is told the reason. */
  public void tick() {
    if (!waiting.isEmpty()) {
      waiting.removeIf(this::answer);
    }
    if (memberLocations.moving().isEmpty()) {
      remindAt = 0;
      return;
    }
    if (context.now() >= repeatAt) {
      repeatAt = context.now() + context.config.ticks(REPEAT_MS);
      memberLocations.tellAll();
    }
    remind();
    if (mayChangeMembership()) {
      memberLocations.moving().stream().filter(this::isProven).findFirst().ifPresent(this::propose);
    }
  }

  private boolean mayChangeMembership() {
    return context.leads()
        && context.raft().status().ready()
        && context.raft().refusal() != Refusal.TRANSFERRING
        && context.raft().appliedIndex() >= context.raft().membershipIndex()
        && !bootstrap.isUnderWay();
  }

  private boolean isProven(Member moved) {
    List<Member> unconvinced = unconvinced(moved);
    long convincedVoters =
        context.membership().voters().size() - unconvinced.stream().filter(Member::voter).count();
    // What was concluded in the last turn may be out of date by now.
    return !context.isViewOld()
        && needsCommand(moved).isEmpty()
        && occupant(moved).isEmpty()
        && (moved.id() == context.nodeId() || hasShownItsLog(moved))
        && convincedVoters >= context.membership().quorum()
        && unconvinced.stream().noneMatch(this::isInContact);
  }

  /** Why only a MOVE may change this address; empty if the leader does so by itself. */
  private Optional<String> needsCommand(Member moved) {
    if (moved.id() == context.nodeId() && memberLocations.isCopy()) {
      return Optional.of("another process has been running with this node's disk or its original");
    }
    // A name that fails now is more likely to be repaired than to have been given up.
    boolean dropsName =
        isNumeric(moved)
            && !context.membership().member(moved.id()).map(MemberMoves::isNumeric).orElse(true);
    return dropsName && !memberLocations.isAsked(moved.id(), moved.location())
        ? Optional.of("a host name is not replaced by an address automatically")
        : Optional.empty();
  }

  /**
   * The other member that is recorded at the new address, unless it is moving too, as in a swap.
   * Otherwise this may be its machine, started with a copy of the moving member's disk.
   */
  private Optional<Member> occupant(Member moved) {
    return context.membership().members().stream()
        .filter(other -> other.id() != moved.id() && other.location().clashesWith(moved.location()))
        .filter(other -> memberLocations.moving().stream().noneMatch(it -> it.id() == other.id()))
        .findFirst();
  }

  private static boolean isNumeric(Member member) {
    return member.host().matches("[0-9.]+|.*:.*") || member.location().isLoopback();
  }

  /** An old copy of the member's disk is exposed by its response to the leader's probe. */
  private boolean hasShownItsLog(Member member) {
    return context.peer(member.id()).filter(PeerStatus::isReplicating).isPresent();
  }

  /** The other members that have not reached this one at its new address. */
  private List<Member> unconvinced(Member moved) {
    return context.membership().members().stream()
        .filter(other -> other.id() != moved.id() && !memberLocations.hasReached(other.id(), moved))
        .toList();
  }

  private boolean isInContact(Member member) {
    return context.links.isUp(member.id()) || context.hears(member.id());
  }

  private void propose(Member moved) {
    context.note(
        Event.Level.INFO,
        "node " + moved.id() + " moves from " + recorded(moved) + " to " + moved.location());
    context.ask(
        new Input.ChangeMembership(NodeContext.OWN_TOKEN, context.membership().with(moved)));
  }

  private String recorded(Member moved) {
    return context.membership().member(moved.id()).map(it -> it.location().toString()).orElse("");
  }

  private void remind() {
    if (remindAt == 0) {
      remindAt = context.now() + context.config.ticks(FIRST_REMINDER_MS);
      // The node serves at once, so nothing else tells an administrator to wait.
      memberLocations.moving().stream()
          .filter(member -> member.id() == context.nodeId() && context.membership().size() > 1)
          .forEach(self ->
              context.note(
                  Event.Level.WARNING,
                  "this node is configured at %s but recorded at %s: if it has moved, move no other node until LIST shows the new address"
                      .formatted(self.location(), recorded(self))));
    } else if (context.now() >= remindAt) {
      remindAt = context.now() + context.config.ticks(REMIND_MS);
      warning().ifPresent(text -> context.note(Event.Level.WARNING, text));
    }
  }

  /** The STATUS field {@code address_warning}, without commas; empty if no member moves. */
  public Optional<String> warning() {
    List<Member> moving = memberLocations.moving();
    return moving.stream()
        .filter(member -> member.id() == context.nodeId())
        .findFirst()
        .or(() -> moving.stream().findFirst())
        .map(moved -> {
          Failed why = refusal(moved).orElseGet(() -> delay(moved));
          return "node %s is configured at %s but recorded at %s: %s; %s"
              .formatted(moved.id(), moved.location(), recorded(moved), why.detail(), why.hint())
              .replace(",", "")
              .replaceAll("\\p{Cntrl}+", " ");
        });
  }

  /** Answers the MOVE if its result is known or its time is up. Returns whether it is over. */
  private boolean answer(Operation operation) {
    Request.Move move = (Request.Move) operation.request();
    Response result = result(move, operation.deadline() <= context.now());
    if (result == null) {
      // Another MOVE of this member may have ended.
      memberLocations.ask(move.id(), location(move));
      return false;
    }
    memberLocations.askNoMore(move.id());
    // To repeat a MOVE does no harm, so its client is told the reason, not an unknown outcome.
    operation.waitAgain(false);
    operations.answer(operation, result);
    return true;
  }

  private @Nullable Response result(Request.Move move, boolean late) {
    if (context.succession.isSuperseded()) {
      return context.succession.refusal(ErrorCode.MEMBERSHIP_REFUSED);
    }
    Location to = location(move);
    Member moved = context.membership().member(move.id()).map(it -> it.at(to)).orElse(null);
    if (moved == null) {
      return Failures.refused("node " + move.id() + " is not a member", "LIST shows the members");
    }
    Location configured = memberLocations.configured(move.id()).orElse(to);
    if (!configured.equals(to)) {
      return Failures.refused(
          "node " + move.id() + " is running, and is configured at " + configured,
          "change node_ip and the ports there first, and restart it");
    }
    if (context.reachesLeader() && memberLocations.isRecorded(move.id(), to)) {
      return new Response.Moved(move.id());
    }
    if (context.isLeaving()) {
      return Failures.shuttingDown(context.nodeId());
    }
    return refusal(moved).orElseGet(() -> late ? delay(moved) : null);
  }

  /** The obstacle that waiting does not remove; empty if this node knows none. */
  private Optional<Failed> refusal(Member moved) {
    return twinRefusal()
        .map(reason ->
            notRecorded(
                moved,
                ErrorCode.MEMBERSHIP_REFUSED,
                reason,
                "a copy of a running node can't take its place"));
  }

  /** The refusal from a member that is linked to another process with this node's disk. */
  private Optional<String> twinRefusal() {
    return context.membership().members().stream()
        .flatMap(member -> context.links.refusal(member.id()).stream())
        .filter(refused -> refused.refusal() == Handshake.Refusal.SAME_ID)
        .filter(refused -> refused.sender().nodeId() != context.nodeId())
        .map(Handshake.Refused::reason)
        .findFirst();
  }

  /** What the change is waiting for, as far as this node knows. */
  private Failed delay(Member moved) {
    Optional<String> noQuorum =
        context.raft().leaderId() < 0 ? MissingVoters.missing(context) : Optional.empty();
    // Without a majority, the members may all have moved, and must first find each other.
    Optional<Member> occupant = noQuorum.isEmpty() ? occupant(moved) : Optional.empty();
    if (occupant.isPresent()) {
      return occupied(moved, occupant.get());
    }
    Optional<String> unasked = needsCommand(moved);
    if (unasked.isPresent()) {
      return notRecorded(
          moved,
          ErrorCode.TIMEOUT,
          unasked.get(),
          "if the node has moved for good, run on its machine: ralectrl MOVE --address "
              + moved.host());
    }
    if (noQuorum.isPresent()) {
      return notRecorded(
          moved,
          ErrorCode.TIMEOUT,
          noQuorum.get(),
          "start the other members; for each one that has moved as well, run here: ralectrl MOVE"
              + " --node ID --address ADDRESS");
    }
    String missing =
        unconvinced(moved).stream()
            .map(witness -> absence(witness, moved))
            .collect(Collectors.joining("; "));
    return missing.isEmpty()
        ? notRecorded(
            moved,
            ErrorCode.TIMEOUT,
            "the leader has not committed the change",
            "if this lasts, see the leader's log")
        : notRecorded(
            moved,
            ErrorCode.TIMEOUT,
            missing,
            "check that every member can connect to TCP port %s of %s"
                .formatted(moved.dstorePort(), moved.host()));
  }

  /** Not a refusal, on which MOVE stops the node: during a swap, the majority may depend on it. */
  private Failed occupied(Member moved, Member occupant) {
    boolean runs = occupant.id() == context.nodeId() || isInContact(occupant);
    return notRecorded(
        moved,
        ErrorCode.TIMEOUT,
        "the address is that of member " + occupant.id(),
        runs
            ? "give node " + moved.id() + " an address or ports of its own"
            : ("if node %d was started there with a copy of its cluster.db then stop it and start"
                    + " the original; otherwise start node %d at its new address or REMOVE %2$d if"
                    + " it is permanently lost")
                .formatted(moved.id(), occupant.id()));
  }

  private String absence(Member witness, Member moved) {
    int other = witness.id() == context.nodeId() ? moved.id() : witness.id();
    return "node "
        + witness.id()
        + " has not connected to the new address"
        + context.links.obstacle(other).map(reason -> " (" + reason + ")").orElse("");
  }

  private static Failed notRecorded(Member moved, ErrorCode code, String detail, String hint) {
    return new Failed(
        code, "the new address of node " + moved.id() + " is not recorded", detail, hint, 0);
  }
}
