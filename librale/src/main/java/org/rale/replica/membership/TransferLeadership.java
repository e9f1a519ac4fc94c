package org.rale.replica.membership;

import org.rale.raft.Input;
import org.rale.raft.Refusal;
import org.rale.replica.node.NodeContext;
import org.rale.replica.requests.Operation;
import org.rale.replica.requests.Operations;
import org.rale.request.ErrorCode;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/** Carries out a TRANSFER, which is done when this node hears another one as the leader. */
final class TransferLeadership implements MembershipTask {
  private final NodeContext context;
  private final Operations operations;
  private final Operation operation;
  private final int target;
  private boolean asked;
  private long refusedAt = -1;
  private boolean over;

  TransferLeadership(NodeContext context, Operations operations, Operation operation, int target) {
    this.context = context;
    this.operations = operations;
    this.operation = operation;
    this.target = target;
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
    int leader = context.raft().leaderId();
    if (over || leader < 0) {
      return;
    }
    if (leader != context.nodeId()) {
      takenOver(leader);
    } else if (target == context.nodeId()) {
      end(new Response.Transferred(leader));
    } else if (!asked && context.now() > refusedAt) {
      asked = true;
      context.ask(new Input.Transfer(context.task(), target));
    }
  }

  private void takenOver(int leader) {
    if (target == 0 || leader == target) {
      end(new Response.Transferred(leader));
    } else if (asked) {
      end(failed(ErrorCode.NODE_UNREACHABLE, "node " + leader + " took over instead"));
    } else {
      // Another hand-over was under way. The new leader has to carry out this one.
      over = true;
      operations.park(operation, false);
    }
  }

  @Override
  public void accepted(long index) {
    throw new IllegalStateException("a hand-over has no log entry");
  }

  @Override
  public void refused(Refusal refusal) {
    if (refusal != Refusal.BAD_TARGET) {
      asked = false;
      refusedAt = context.now();
    } else if (target == 0) {
      end(failed(ErrorCode.NODE_UNREACHABLE, "no other member can take over"));
    } else if (context.membership().isVoter(target)) {
      end(failed(ErrorCode.NODE_UNREACHABLE, "node " + target + " did not take over"));
    } else {
      end(failed(ErrorCode.MEMBERSHIP_REFUSED, "node " + target + " is not a voting member"));
    }
  }

  private Failed failed(ErrorCode code, String message) {
    return Failed.of(code, message, "STATUS shows the leader, and LIST the voters");
  }

  @Override
  public void expire() {
    end(failed(ErrorCode.TIMEOUT, "no new leader was heard in time"));
  }

  /**
   * Does nothing, since losing leadership is the goal. The new leader's first heartbeat ends the
   * task.
   */
  @Override
  public void leadershipLost() {}

  private void end(Response response) {
    over = true;
    // To hand over twice does no harm, so the failure may count as certain.
    operation.waitAgain(false);
    operations.answer(operation, response);
  }
}
