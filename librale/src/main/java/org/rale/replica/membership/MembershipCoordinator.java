package org.rale.replica.membership;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.Refusal;
import org.rale.replica.ReplicaInput;
import org.rale.replica.node.Failures;
import org.rale.replica.node.NodeContext;
import org.rale.replica.requests.Operation;
import org.rale.replica.requests.Operations;
import org.rale.replica.requests.Requester;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.wire.Handshake;

/**
 * Adds and removes members and hands leadership over, while this node leads. It has one {@link
 * MembershipTask} at a time (S-09), and further requests wait.
 *
 * <p>It also finishes what an earlier leader began: a learner that has caught up becomes a voter.
 */
public final class MembershipCoordinator {
  private final NodeContext context;
  private final Operations operations;
  private @Nullable MembershipTask task;

  /** The progress of the learners that no task works on. */
  private final Map<Member, CatchUp> learners = new HashMap<>();

  public MembershipCoordinator(NodeContext context, Operations operations) {
    this.context = context;
    this.operations = operations;
  }

  /** Returns whether this class handles such a request. */
  public static boolean isMembershipRequest(Request request) {
    return request instanceof Request.Add
        || request instanceof Request.Remove
        || request instanceof Request.Transfer;
  }

  /** Begins to work on an ADD, answers it, or parks it to be tried again. */
  public void take(Operation operation, Request.Add add) {
    if (!parkIfBusy(operation)) {
      add(operation, add);
    }
  }

  /** Begins to work on a REMOVE, answers it, or parks it to be tried again. */
  public void take(Operation operation, Request.Remove remove) {
    if (task != null && isMeant(remove)) {
      task.removalAsked(remove.id());
    }
    if (!parkIfBusy(operation)) {
      remove(operation, remove);
    }
  }

  /** Begins to work on a TRANSFER, or parks it to be tried again. */
  public void take(Operation operation, Request.Transfer transfer) {
    if (!parkIfBusy(operation)) {
      begin(operation, new TransferLeadership(context, operations, operation, transfer.id()));
    }
  }

  private boolean parkIfBusy(Operation operation) {
    boolean busy = task != null && !task.isOver();
    if (busy) {
      operations.park(operation, false);
    }
    return busy;
  }

  /**
   * Whether a REMOVE means the node with its present disk. One that is tried again may mean an
   * earlier disk.
   */
  private boolean isMeant(Request.Remove remove) {
    return remove.incarnation() == 0
        || context
            .membership()
            .member(remove.id())
            .filter(member -> member.incarnation() == remove.incarnation())
            .isPresent();
  }

  /**
   * Begins a REMOVE. If it is for this node, and this node has just become the leader, the request
   * waits for a moment, so that others come first. Otherwise, if two nodes are to be removed, each
   * would hand over to the other, again and again, as fast as the network allows.
   */
  private void remove(Operation operation, Request.Remove remove) {
    long settled = context.leadsSince() + context.config.raft().electionTicksMax();
    if (remove.id() == context.nodeId() && context.now() < settled) {
      operations.park(operation, false, settled);
    } else {
      begin(operation, new RemoveVoter(context, operations, operation, remove));
    }
  }

  private void add(Operation operation, Request.Add add) {
    Member node =
        new Member(add.id(), add.name(), add.host(), add.ralePort(), add.dstorePort(), 0, false);
    Membership now = context.membership();
    Member same = now.member(node.id()).orElse(null);
    if (same != null && !same.sameAddress(node) && !repeatsFounding(same, node)) {
      operations.answer(
          operation,
          Failures.refused(
              "node " + node.id() + " is a member with another address: " + address(same),
              takenIdHint(node.id())));
      return;
    }
    for (Member other : now.members()) {
      if (other.id() != node.id() && other.location().clashesWith(node.location())) {
        operations.answer(
            operation,
            Failures.refused(
                "the address of node "
                    + node.id()
                    + " is that of member "
                    + other.id()
                    + ": "
                    + address(other),
                "give the new node ports of its own"));
        return;
      }
    }
    if (same != null && isEmptied(node.id())) {
      operations.answer(
          operation,
          Failures.refused(
              "node " + node.id() + " is a member with another cluster.db: its disk was emptied",
              "REMOVE " + node.id() + " first, then ADD it again"));
      return;
    }
    if (same != null && same.voter()) {
      if (context.raft().appliedIndex() >= context.raft().membershipIndex()) {
        operations.answer(operation, new Response.Added(node.id(), true, false));
      } else {
        // An earlier leader may have begun the promotion, and the next one may still drop it.
        operations.park(operation, false);
      }
    } else if (same == null && now.size() >= Membership.MAX_MEMBERS) {
      operations.answer(
          operation,
          Failures.refused(
              "the cluster has " + now.size() + " members, which is the maximum",
              "REMOVE one first"));
    } else {
      begin(operation, new AddVoter(context, operations, operation, node));
    }
  }

  /**
   * Says what to do about an ADD with a member's id. The usual cause is a copied configuration, so
   * a REMOVE is advised only for a member that is offline. The new node's cluster.db has recorded
   * the id, and can't be used with another.
   */
  private String takenIdHint(int id) {
    int unused = 1;
    while (context.membership().contains(unused)) {
      unused++;
    }
    String another =
        "to add another node, restart it with an unused node_id, such as "
            + unused
            + ", and an empty data directory";
    return context.isOnline(id)
        ? "that member is online, so keep it; " + another
        : another + "; to replace that member, which is offline, REMOVE " + id + " first";
  }

  /**
   * Whether the ADD names a member by the loopback address that {@link MemberLocations} has since
   * replaced.
   */
  private static boolean repeatsFounding(Member known, Member added) {
    return known.voter()
        && known.name().equals(added.name())
        && added.location().isLoopback()
        && !known.location().isLoopback()
        && added.location().on(known.host()).equals(known.location());
  }

  /** The refused disk may be that of a second process, while the member itself is linked. */
  private boolean isEmptied(int id) {
    return !(context.links.isUp(id) && context.isOnline(id))
        && context
            .links
            .refusal(id)
            .filter(refused -> refused.refusal() == Handshake.Refusal.OTHER_INCARNATION)
            .isPresent();
  }

  private static String address(Member member) {
    return member.host() + " ports " + member.ralePort() + " and " + member.dstorePort();
  }

  /** The membership request that others have to wait for; empty: none. To be shown to people. */
  public Optional<Request> current() {
    return Optional.ofNullable(task)
        .filter(each -> !each.isOver())
        .map(each -> each.operation().request());
  }

  /** Whether the membership is changing, or a learner waits to become a voter. */
  public boolean isWorking() {
    return task != null || context.membership().voters().size() < context.membership().size();
  }

  private void begin(Operation operation, MembershipTask next) {
    learners.clear();
    context.nextTask();
    operation.working();
    task = next;
    next.advance();
  }

  public void advance() {
    if (task != null) {
      task.advance();
      if (task.isOver()) {
        task = null;
      }
    } else if (context.leads()) {
      promoteLearner();
    }
  }

  /**
   * Begins to promote a learner that no task works on. Its leader died midway, or the cluster is
   * new. Until it has caught up, it keeps no request waiting.
   */
  private void promoteLearner() {
    for (Member member : context.membership().members()) {
      if (!member.voter()
          && context.hears(member.id())
          && learners.computeIfAbsent(member, each -> new CatchUp(context, each.id())).advance()
          && context.capacities.tooSmall(member).isEmpty()) {
        Operation own =
            operations.open(
                new Requester.Nobody(),
                ReplicaInput.Submit.ALONE,
                new Request.Add(
                    member.id(),
                    member.name(),
                    member.host(),
                    member.ralePort(),
                    member.dstorePort()),
                context.now() + context.config.raft().electionTicksMax());
        begin(own, new AddVoter(context, operations, own, member).caughtUp());
        return;
      }
    }
  }

  public void accepted(long token, long index) {
    if (task != null && token == context.task()) {
      task.accepted(index);
    }
  }

  public void refused(long token, Refusal refusal) {
    if (task != null && token == context.task() && !task.isOver()) {
      task.refused(refusal);
    }
  }

  /**
   * Returns whether the present task works on the request whose time is up. If so, the task ends it
   * in its own way.
   */
  public boolean expire(Operation operation) {
    if (task != null && task.operation() == operation && !task.isOver()) {
      task.expire();
      return true;
    }
    return false;
  }

  public void leadershipLost() {
    learners.clear();
    if (task != null) {
      task.leadershipLost();
    }
  }
}
