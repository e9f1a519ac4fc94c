package org.rale.replica.membership;

import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.Founding;
import org.rale.raft.Event;
import org.rale.raft.Member;
import org.rale.raft.Refusal;
import org.rale.replica.node.Failures;
import org.rale.replica.node.NodeContext;
import org.rale.replica.requests.Operation;
import org.rale.replica.requests.Operations;
import org.rale.request.ErrorCode;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.rale.wire.Handshake;
import org.rale.wire.Handshake.Refused;
import org.rale.wire.Identity;

/**
 * Carries out an ADD:
 *
 * <ol>
 *   <li>Reach the node over a link.
 *   <li>Make it a learner.
 *   <li>Wait until it has caught up with the log.
 *   <li>Make it a voter.
 * </ol>
 *
 * <p>If the node is still far behind when time runs out, it is taken out again. A learner does not
 * count for the quorum, and only a node that keeps up becomes a voter. So an ADD never stops the
 * cluster (dissertation 4.2.1).
 */
final class AddVoter implements MembershipTask {
  private enum Step {
    REACH,
    ENTER,
    CATCH_UP,
    PROMOTE,
    WITHDRAW,
    OVER
  }

  /**
   * How long the node may take to be reachable, in milliseconds. A daemon that was just started
   * listens by then; after that, the address is probably wrong.
   */
  private static final long REACH_MS = 5_000;

  /**
   * How often a founder may refuse before the ADD fails. One without data yields after the first
   * call (S-22).
   */
  private static final int FOUNDER_REFUSALS = 3;

  private final NodeContext context;
  private final Operations operations;
  private final Operation operation;
  private final Member node;

  /** Whether the node was a learner before this ADD. If so, this ADD does not take it out again. */
  private final boolean wasLearner;

  private Step step;
  private MembershipChange change;
  private CatchUp progress;
  private long withdrawUntil;
  private long reachUntil;
  private int founderRefusals;

  /** The last of those refusals, or null. */
  private @Nullable Refused founderRefusal;

  /**
   * The incarnation of a disk that was added and does not exist any more; 0: none. When a machine
   * loses its power, its link stays open until the silence is noticed. By then another disk may
   * have its id and address.
   */
  private long lostDisk;

  /** Whether the node is to be added again after the withdrawal, with the disk that it has now. */
  private boolean addAgain;

  /** The answer after the withdrawal; null if the node did not even become a learner in time. */
  private @Nullable Failed refusal;

  AddVoter(NodeContext context, Operations operations, Operation operation, Member node) {
    this.context = context;
    this.operations = operations;
    this.operation = operation;
    this.node = node;
    this.reachUntil = context.now() + context.config.ticks(REACH_MS);
    this.change = new MembershipChange(context);
    this.progress = new CatchUp(context, node.id());
    this.wasLearner = context.membership().contains(node.id());
    if (wasLearner) {
      step = Step.CATCH_UP;
    } else {
      step = Step.REACH;
      context.addCandidate(node);
    }
  }

  /** Skips the wait for a learner that has just caught up. */
  AddVoter caughtUp() {
    enterStep(Step.PROMOTE);
    return this;
  }

  @Override
  public Operation operation() {
    return operation;
  }

  @Override
  public boolean isOver() {
    return step == Step.OVER;
  }

  @Override
  public void advance() {
    switch (step) {
      case REACH -> reach();
      case ENTER -> enter();
      case CATCH_UP -> catchUp();
      case PROMOTE -> promote();
      case WITHDRAW -> withdraw();
      case OVER -> {}
    }
  }

  private void reach() {
    Optional<Refused> refused =
        context.links.refusal(node.id()).filter(each -> !isOfAnotherDisk(each));
    if (refused.filter(AddVoter::mayYield).isPresent() && ++founderRefusals < FOUNDER_REFUSALS) {
      founderRefusal = refused.get();
      context.links.forget(node.id());
    } else if (refused.isPresent()) {
      end(cantJoin(refused.get()));
    } else if (isLinked()) {
      founderRefusal = null;
      enterStep(Step.ENTER);
      enter();
    } else if (context.now() >= reachUntil && context.links.failure(node.id()).isPresent()) {
      end(unreachable());
    }
  }

  private static boolean mayYield(Refused refused) {
    return refused.refusal() == Handshake.Refusal.OTHER_CLUSTER
        && Founding.isFounder(refused.sender());
  }

  private Failed cantJoin(Refused refused) {
    operation.waitAgain(false);
    return Failures.refused(
        "node " + node.id() + " can't join: " + refused.reason(),
        refused.refusal() == Handshake.Refusal.OTHER_CLUSTER
            ? "the membership is unchanged; if node "
                + node.id()
                + " is alone in its cluster or was removed from it, and its keys are not needed,"
                + " restart it with raled --rejoin --replace --server HOST:PORT, naming a member of"
                + " this one"
            : "the membership is unchanged");
  }

  private boolean isLinked() {
    return context.links.peer(node.id()).filter(peer -> peer.incarnation() != lostDisk).isPresent();
  }

  /**
   * Whether this node refused the other one because it knew another disk of it. Before the node is
   * a learner, such a refusal is from before this ADD and does not matter, because no membership
   * names the old disk by now. After that, it means that the learner's disk is gone.
   */
  private boolean isOfAnotherDisk(Refused refused) {
    return refused.refusal() == Handshake.Refusal.OTHER_INCARNATION
        && refused.sender().nodeId() == context.nodeId();
  }

  private void enter() {
    Optional<Identity> peer = context.links.peer(node.id());
    if (peer.isEmpty() && !change.isUnderWay()) {
      enterStep(Step.REACH);
      return;
    }
    // BESIDE-0.9: the node would stop at the first entry or snapshot of format 6.
    if (context.links.lacksReserve(node.id())
        && context.format.allowsLeaseKinds()
        && !change.isUnderWay()) {
      operation.waitAgain(false);
      end(
          Failures.refused(
              "node " + node.id() + " runs release 0.9, which cannot read this cluster's data",
              "upgrade that node, and add it again; the membership is unchanged"));
      return;
    }
    long incarnation = peer.map(Identity::incarnation).orElse(0L);
    Member learner =
        new Member(
            node.id(),
            node.name(),
            node.host(),
            node.ralePort(),
            node.dstorePort(),
            incarnation,
            false);
    if (change.make(context.membership().with(learner))) {
      context.dropCandidate(node.id());
      enterStep(Step.CATCH_UP);
    }
  }

  private void catchUp() {
    if (!wasLearner && context.links.refusal(node.id()).filter(this::isOfAnotherDisk).isPresent()) {
      lostDisk = context.membership().member(node.id()).map(Member::incarnation).orElse(0L);
      addAgain = true;
      beginWithdrawal();
      return;
    }
    Failed tooSmall =
        context
            .membership()
            .member(node.id())
            .flatMap(context.capacities::tooSmall)
            .map(small -> Failures.heapTooSmall(small, context.capacities.usedBytes(small)))
            .orElse(null);
    if (tooSmall != null) {
      if (wasLearner) {
        end(tooSmall);
      } else {
        refusal = tooSmall;
        beginWithdrawal();
      }
      return;
    }
    if (progress.advance()) {
      enterStep(Step.PROMOTE);
      promote();
    }
  }

  private void promote() {
    if (!context.membership().contains(node.id())) {
      end(Failures.refused("node " + node.id() + " was removed meanwhile", "check LIST"));
    } else if (change.make(progress.promoted())) {
      context.note(Event.Level.INFO, "node " + node.id() + " is a voting member");
      end(new Response.Added(node.id(), false, false));
    }
  }

  private void withdraw() {
    if (context.now() >= withdrawUntil) {
      end(Failures.unknownOutcome(operation.request(), "no majority confirmed its withdrawal"));
    } else if (change.make(context.membership().without(node.id()))) {
      if (addAgain) {
        beginAgain();
        return;
      }
      // The node was taken out again, so this refusal is certain.
      operation.waitAgain(false);
      end(refusal != null ? refusal : tooSlow("the membership is unchanged"));
    }
  }

  private Failed tooSlow(String detail) {
    return new Failed(
        ErrorCode.MEMBERSHIP_REFUSED,
        "node " + node.id() + " did not catch up in time",
        detail,
        "see the log of node " + node.id() + ", or give ADD more time",
        0);
  }

  private void beginAgain() {
    addAgain = false;
    progress = new CatchUp(context, node.id());
    reachUntil = context.now() + context.config.ticks(REACH_MS);
    context.addCandidate(node);
    enterStep(Step.REACH);
  }

  @Override
  public void accepted(long index) {
    change.accepted(index);
  }

  @Override
  public void refused(Refusal refusal) {
    change.refused();
  }

  @Override
  public void expire() {
    if (step == Step.CATCH_UP && (wasLearner || progress.isNear())) {
      // The node stays a learner, and becomes a voter later if it keeps up. So the failure is not
      // certain.
      end(
          Failures.unknownOutcome(
              operation.request(),
              "it is a learner, and becomes a voter as soon as it has caught up"));
      return;
    }
    switch (step) {
      case REACH -> end(founderRefusal == null ? unreachable() : cantJoin(founderRefusal));
      case ENTER -> {
        if (change.isUnderWay()) {
          beginWithdrawal();
        } else {
          end(unreachable());
        }
      }
      case CATCH_UP -> {
        refusal =
            tooSlow(
                "it had not acknowledged "
                    + progress.lag()
                    + " entries; the membership is unchanged");
        beginWithdrawal();
      }
      case WITHDRAW -> addAgain = false;
      case PROMOTE, OVER ->
          end(Failures.unknownOutcome(operation.request(), "no majority confirmed it in time"));
    }
  }

  @Override
  public void removalAsked(int id) {
    if (id != node.id() || step == Step.OVER) {
      return;
    }
    if (step == Step.WITHDRAW) {
      addAgain = false;
      return;
    }
    if (step == Step.REACH || (step == Step.ENTER && !change.isUnderWay())) {
      operation.waitAgain(false);
      end(
          Failures.refused(
              "a REMOVE of node " + id + " arrived in the meantime",
              "the membership is unchanged"));
    } else {
      end(Failures.unknownOutcome(operation.request(), "a REMOVE of it arrived in the meantime"));
    }
  }

  private void beginWithdrawal() {
    withdrawUntil = context.now() + context.patience();
    enterStep(Step.WITHDRAW);
  }

  /** The failure when the node can't be reached. Nothing was appended, so it is certain. */
  private Failed unreachable() {
    operation.waitAgain(false);
    return new Failed(
        ErrorCode.NODE_UNREACHABLE,
        "node " + node.id() + " can't be reached at " + node.host() + " port " + node.dstorePort(),
        context.links.failure(node.id()).orElse("it did not answer in time"),
        "check that raled runs there and that the addresses are right; the membership is as it was"
            + " before",
        0);
  }

  @Override
  public void leadershipLost() {
    context.dropCandidate(node.id());
    step = Step.OVER;
    if (!operation.isDone()) {
      operations.park(operation, true);
    }
  }

  private void enterStep(Step next) {
    step = next;
    change = new MembershipChange(context);
  }

  private void end(Response response) {
    context.dropCandidate(node.id());
    step = Step.OVER;
    operations.answer(operation, response);
  }
}
