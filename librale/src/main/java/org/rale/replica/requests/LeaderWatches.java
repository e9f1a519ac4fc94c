package org.rale.replica.requests;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.replica.node.Failures;
import org.rale.replica.node.NodeContext;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Answers requests that wait for a new leader or term. A request waits as long as this node knows
 * the same leader and term as the client. The answer has only what this node knows itself.
 */
public final class LeaderWatches {
  /**
   * The longest time that a request waits, in milliseconds. Its client may be gone without this
   * node being told (S-16).
   */
  public static final int LONGEST_MS = 60_000;

  private final NodeContext context;
  private final Operations operations;
  private final Set<Operation> waiting = new LinkedHashSet<>();

  public LeaderWatches(NodeContext context, Operations operations) {
    this.context = context;
    this.operations = operations;
  }

  /**
   * The answer if this node knows another leader or term than the client; null if the request has
   * to wait.
   */
  public @Nullable Response news(Request.WatchLeader watch) {
    boolean known =
        watch.leaderId() == context.raft().leaderId() && watch.term() == context.raft().term();
    return known ? null : knowledge();
  }

  /**
   * The leader as far as this node knows. A removed node hears from nobody any more, and says that
   * it was removed instead.
   */
  public Response knowledge() {
    return context.raft().isRemoved() ? Failures.removed(context.nodeId()) : leader();
  }

  private Response.Leader leader() {
    int id = context.raft().leaderId();
    Response.Address address =
        context
            .membership()
            .member(id)
            .map(it -> new Response.Address(it.name(), it.host(), it.ralePort(), it.dstorePort()))
            .orElse(null);
    return new Response.Leader(id, context.raft().term(), address);
  }

  /** Lets the request wait, unless the others would leave too little room for the agents (S-29). */
  public void add(Operation operation) {
    int places = Math.ceilDiv(context.config.maxOperations(), 2);
    if (waiting.size() >= places) {
      operations.answer(operation, Failures.noPlaceToWait(context.nodeId(), places, 0));
      return;
    }
    operation.watching();
    waiting.add(operation);
  }

  /** Forgets a request that is answered elsewhere. */
  public void drop(Operation operation) {
    waiting.remove(operation);
  }

  /** The leader or the term changed. */
  public void changed() {
    for (Operation operation : List.copyOf(waiting)) {
      Response news = news((Request.WatchLeader) operation.request());
      if (news != null) {
        answer(operation, news);
      }
    }
  }

  private void answer(Operation operation, Response response) {
    waiting.remove(operation);
    operations.answer(operation, response);
  }
}
