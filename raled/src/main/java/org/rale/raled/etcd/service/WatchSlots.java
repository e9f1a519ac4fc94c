package org.rale.raled.etcd.service;

import io.grpc.Context;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.rale.HeapBudget;
import org.rale.raled.session.ClientSession;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/**
 * Allocates the node's slots for requests that wait for a change. A watch, lock or election without
 * a slot polls, so none of them fails because there are many others.
 */
final class WatchSlots {
  /** With {@link #MAX_POLLS} this leaves at least an eighth to clients of the text protocol. */
  private static final int SLOTS = HeapBudget.ofProcess().waitingRequests() * 13 / 16;

  private static final int MAX_POLLS = 64;

  /** How long a request keeps its slot, even if its client has gone. */
  private static final int WAIT_MS = 10_000;

  private static final int POLL_MS = 100;

  private final EtcdNode node;
  private final Semaphore slots = new Semaphore(SLOTS);

  /** Each watch, lock and election has at most two entries here. Guarded by this object. */
  private final Deque<Runnable> waitingPolls = new ArrayDeque<>();

  private int polls;

  WatchSlots(EtcdNode node) {
    this.node = node;
  }

  /**
   * Waits some time for changes.
   *
   * @param reply gets events, maybe none, or a failure other than OVERLOADED
   */
  void await(Request.Watch request, Consumer<Response> reply) {
    if (!slots.tryAcquire()) {
      pollLater(request, reply);
      return;
    }
    node.submit(
        request,
        WAIT_MS,
        response -> {
          slots.release();
          if (failsWith(response, ErrorCode.OVERLOADED)) {
            pollLater(request, reply);
          } else {
            reply.accept(response);
          }
        });
  }

  private void pollLater(Request.Watch request, Consumer<Response> reply) {
    EtcdNode.later(POLL_MS, () -> poll(request, reply));
  }

  /** Like {@link #await}, for changes that have already happened. */
  void poll(Request.Watch request, Consumer<Response> reply) {
    Runnable start =
        () ->
            node.submit(
                request,
                1,
                response -> {
                  endPoll();
                  // So short a time may not do for a revision that this node has yet to apply.
                  boolean unseen =
                      failsWith(response, ErrorCode.OVERLOADED)
                          || failsWith(response, ErrorCode.TIMEOUT)
                          || failsWith(response, ErrorCode.NO_LEADER);
                  reply.accept(
                      unseen ? noChanges(request, ((Failed) response).revision()) : response);
                });
    ClientSession session = CurrentClient.get().session();
    Runnable inContext = Context.current().wrap(start);
    if (beginPoll(() -> session.execute(inContext))) {
      start.run();
    }
  }

  /** Returns whether a poll may begin now. If not, {@code later} runs when it may. */
  private synchronized boolean beginPoll(Runnable later) {
    if (polls == MAX_POLLS) {
      waitingPolls.add(later);
      return false;
    }
    polls++;
    return true;
  }

  private synchronized void endPoll() {
    if (waitingPolls.isEmpty()) {
      polls--;
    } else {
      waitingPolls.remove().run();
    }
  }

  /**
   * @param seen how far the node has looked before it refused to wait; 0 if it has not. A watch
   *     that did not move on to there would fall behind the history while it polls
   */
  private static Response noChanges(Request.Watch request, long seen) {
    return new Response.Events(List.of(), Math.max(request.from(), seen));
  }

  private static boolean failsWith(Response response, ErrorCode code) {
    return response instanceof Failed failed && failed.code() == code;
  }
}
