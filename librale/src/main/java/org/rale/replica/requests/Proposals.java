package org.rale.replica.requests;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.dstore.LeaseKind;
import org.rale.dstore.Outcome;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Entry;
import org.rale.raft.Input;
import org.rale.raft.Refusal;
import org.rale.replica.node.Failures;
import org.rale.replica.node.NodeContext;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * The changes that this leader puts into its log, from their checks to their results:
 *
 * <ol>
 *   <li>{@link #propose} checks the limits and asks Raft to append the change.
 *   <li>{@link #accepted}: it is in the log, at an index.
 *   <li>{@link #applying}: it is committed and about to be applied. Reads that the client sent
 *       before it are answered first.
 *   <li>{@link #applied}: the table has changed, and the client is told the result.
 * </ol>
 */
public final class Proposals {
  private final NodeContext context;
  private final Operations operations;
  private final Lessor lessor;
  private final PendingReads reads;
  private final SizeLimit sizeLimit;
  private final ForwardOrder forwardOrder = new ForwardOrder();

  /** The requests whose changes are in the log and not applied yet, by index. */
  private final Map<Long, Operation> appended = new HashMap<>();

  public Proposals(NodeContext context, Operations operations, Lessor lessor, PendingReads reads) {
    this.context = context;
    this.operations = operations;
    this.lessor = lessor;
    this.reads = reads;
    this.sizeLimit = new SizeLimit(context);
  }

  /** Asks Raft to append the change to the log, unless it has to be refused or has to wait. */
  public void propose(Operation operation, Request.Change change) {
    if (sizeLimit.mustWait(change.command())) {
      operations.park(operation, false);
      return;
    }
    Response refusal = sizeLimit.refusal(change);
    if (refusal != null) {
      operations.answer(operation, refusal);
      return;
    }
    // The node may have been elected in this very turn.
    context.format.raise();
    if (change.command() instanceof StoreCommand.LeaseGrant) {
      lessor.skipIds();
    }
    Refusal busy = context.raft().refusal();
    if (busy == null && sizeLimit.isLogFull(change.bytes())) {
      busy = Refusal.OVERLOADED;
    }
    if (busy != null) {
      operations.refused(operation, busy);
      return;
    }
    if (change.needsLeaseKinds() && !context.format.allowsLeaseKinds()) {
      operations.answer(operation, Failures.noLeaseKinds());
      return;
    }
    if (!forwardOrder.take(operation)) {
      operations.answer(operation, Failures.outOfTurn());
      return;
    }
    operation.asked();
    context.ask(new Input.Propose(operation.id, StoreCodec.encode(command(change))));
    sizeLimit.appended(change);
  }

  /** Returns the command for the log, which takes its lease from the reserve if it may. */
  private StoreCommand command(Request.Change change) {
    return change.reserved()
            && change.command() instanceof StoreCommand.LeaseGrant grant
            && grant.kind() == LeaseKind.ORDINARY
            && context.format.allowsLeaseKinds()
        ? new StoreCommand.LeaseGrant(grant.origin(), grant.ttlMs(), LeaseKind.RESERVED)
        : change.command();
  }

  /** Raft has appended the change with this token to the log. */
  public void accepted(long token, long index, long term) {
    Operation operation = operations.find(token);
    if (operation == null) {
      return;
    }
    if (operation.request() instanceof Request.Change change
        && change.command() instanceof StoreCommand.LeaseRevoke revoke) {
      lessor.revoked(revoke.lease());
    }
    operation.appended(index, term);
    Operation displaced = appended.put(index, operation);
    if (displaced != null && !displaced.isDone()) {
      // The displaced request's entry was cut from the log, and will never be applied.
      operations.park(displaced, true);
    }
  }

  /**
   * Called just before an entry is applied. Answers the reads that the client sent before this
   * change on the same connection: this is the last moment at which the table has what they should
   * see. A read that can't be answered yet fails.
   *
   * @return the request that this entry carries out, for {@link #applied}; null: nobody here waits
   *     for it
   */
  public @Nullable Operation applying(Entry entry) {
    Operation operation = appended.remove(entry.index());
    ConnectionQueue queue = operation == null ? null : operation.queue();
    if (operation != null && queue != null && operation.term() == entry.term()) {
      for (Operation read : queue.readsBefore(operation)) {
        if (read.phase() == Operation.Phase.READABLE && read.index() < entry.index()) {
          reads.answer(read);
        } else {
          operations.answer(read, Failures.displaced(read.request()));
        }
      }
    }
    return operation;
  }

  /** Called when the entry has been applied with this outcome. */
  public void applied(@Nullable Operation operation, Entry entry, Outcome outcome) {
    if (operation == null || operation.isDone()) {
      return;
    }
    if (operation.term() != entry.term()) {
      operations.park(operation, true);
    } else if (outcome instanceof Outcome.LeaseGranted granted) {
      lessor.granted(operation, granted.lease());
    } else {
      operations.answer(operation, response(operation, outcome));
    }
  }

  private Response response(Operation operation, Outcome outcome) {
    Outcome whole =
        outcome instanceof Outcome.Applied applied
                && operation.request() instanceof Request.Change change
                && change.command() instanceof StoreCommand.NestedTxn nested
            ? context.store().recall(nested, applied)
            : outcome;
    return Responses.of(operation.request(), whole);
  }

  /**
   * The leader, the term or this node's role changed. If this node does not lead any more, its
   * changes may be cut from the log, and are tried again.
   */
  public void leaderChanged() {
    forwardOrder.forgetAll();

    if (!context.leads()) {
      List<Operation> all = new ArrayList<>(appended.values());
      appended.clear();
      all.sort(Comparator.comparingLong(Operation::index));
      all.stream().filter(each -> !each.isDone()).forEach(each -> operations.park(each, true));
    }
  }

  /** No link to the node is left. */
  public void linkDown(int nodeId) {
    forwardOrder.forget(nodeId);
  }

  /** Forgets a request that nobody waits for any more. Its entry stays in the log. */
  public void drop(Operation operation) {
    appended.remove(operation.index(), operation);
  }
}
