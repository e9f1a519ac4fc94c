package org.rale.replica.membership;

import org.rale.raft.Event;
import org.rale.raft.Input;
import org.rale.raft.Membership;
import org.rale.raft.Refusal;
import org.rale.replica.node.Failures;
import org.rale.replica.node.NodeContext;
import org.rale.replica.requests.Operation;
import org.rale.replica.requests.Operations;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Carries out a REMOVE. A leader that is to be removed itself hands leadership over, and the next
 * leader removes it.
 */
final class RemoveVoter implements MembershipTask {
  private final NodeContext context;
  private final Operations operations;
  private final Operation operation;
  private final int id;

  /** The incarnation of the member that is meant, see {@link Request.Remove}. */
  private final long incarnation;

  private final MembershipChange change;

  /** The tick in which this leader took the request up. */
  private final long askedAt;

  private boolean handingOver;
  private long refusedAt = -1;
  private boolean over;

  RemoveVoter(
      NodeContext context, Operations operations, Operation operation, Request.Remove remove) {
    this.context = context;
    this.operations = operations;
    this.operation = operation;
    this.id = remove.id();
    this.incarnation = remove.incarnation();
    this.change = new MembershipChange(context);
    this.askedAt = context.now();
  }

  @Override
  public Operation operation() {
    return operation;
  }

  @Override
  public boolean isOver() {
    return over;
  }

  @Override
  public void advance() {
    if (over) {
      return;
    }
    if (!change.isUnderWay() && !mayRemove()) {
      return;
    }
    if (id == context.nodeId()) {
      if (!handingOver && context.now() > refusedAt) {
        handingOver = true;
        context.ask(new Input.Transfer(context.task(), 0));
      }
    } else if (change.make(context.membership().without(id))) {
      context.note(Event.Level.INFO, "node " + id + " was removed");
      end(new Response.Removed(id));
    }
  }

  private boolean mayRemove() {
    Membership now = context.membership();
    if (incarnation != 0 && !isMember(now)) {
      if (isCommitted()) {
        end(now.contains(id) ? addedAgain() : new Response.Removed(id));
      }
      return false;
    }
    Membership next = now.without(id);
    boolean quorumHeard = !now.isVoter(id) || context.heard(next) >= next.quorum();
    if (!now.contains(id)) {
      end(Failures.refused("node " + id + " is not a member", "LIST shows the members"));
    } else if (next.voters().isEmpty()) {
      end(
          Failures.refused(
              "node " + id + " is the last member",
              "to end the cluster, stop the node and delete its data directory"));
    } else if (!quorumHeard && context.leadsNewly()) {
      // This leader is too new to call a node offline. It waits for answers instead of refusing.
      return false;
    } else if (!quorumHeard) {
      end(
          Failures.refused(
              "without node "
                  + id
                  + " only "
                  + context.heard(next)
                  + " of "
                  + next.voters().size()
                  + " members would be online, and "
                  + next.quorum()
                  + " are needed",
              "bring the others back first, or REMOVE a member that is offline"));
    }
    // The removal of this node itself is checked by the next leader.
    boolean needsAnswers = now.isVoter(id) && id != context.nodeId();
    return !over && (!needsAnswers || hasAnswered(next));
  }

  /**
   * Whether a quorum of the remaining voters has been heard since the request came. One of them may
   * have died a moment ago, and still count as online. The new membership is in force as soon as it
   * is in the log, but without that voter it could not be committed. If that voter's disk were lost
   * for good, nobody could ever be elected again.
   */
  private boolean hasAnswered(Membership next) {
    return context.heardSince(next, askedAt) >= next.quorum();
  }

  /**
   * The failure when the member that was meant is gone, and another one has its id. Nobody can tell
   * whether this request or another one removed it, or whether the client knew of the new one.
   */
  private Response addedAgain() {
    return Failures.refused(
        "node " + id + " has been removed and added again since this REMOVE was sent",
        "LIST shows it; REMOVE " + id + " again if you still want to remove it");
  }

  private boolean isMember(Membership members) {
    return members.member(id).filter(member -> member.incarnation() == incarnation).isPresent();
  }

  /**
   * Whether the membership in force is committed, so that it can't be cut from the log any more.
   */
  private boolean isCommitted() {
    return context.raft().appliedIndex() >= context.raft().membershipIndex();
  }

  @Override
  public void accepted(long index) {
    change.accepted(index);
  }

  @Override
  public void refused(Refusal refusal) {
    if (handingOver && refusal == Refusal.BAD_TARGET) {
      end(
          Failures.refused(
              "node " + id + " leads, and no other member can take over", "try again in a moment"));
    } else {
      handingOver = false;
      refusedAt = context.now();
      change.refused();
    }
  }

  @Override
  public void expire() {
    if (change.isUnderWay()) {
      end(Failures.unknownOutcome(operation.request(), "no majority confirmed it in time"));
    } else {
      end(
          Failures.refused(
              "node " + id + " could not be removed in time", "try again, with more time"));
    }
  }

  @Override
  public void leadershipLost() {
    over = true;
    if (!operation.isDone()) {
      operations.park(operation, change.isUnderWay());
    }
  }

  private void end(Response response) {
    over = true;
    if (!change.isUnderWay()) {
      // Nothing was appended, so a refusal is certain.
      operation.waitAgain(false);
    }
    operations.answer(operation, response);
  }
}
