package org.rale.raled.session;

import java.util.ArrayDeque;
import java.util.Deque;
import org.rale.raled.limits.FairShare;
import org.rale.request.Request.Ordering;
import org.rale.request.Response.Failed;

/**
 * Decides when the requests of one connection begin: in the order of their arrival, when their
 * {@link Ordering} and the connection's {@link FairShare} allow it. Confined to the connection's
 * event loop.
 */
final class RequestQueue {
  /** A request. Once it has started, it calls {@link #end} exactly once. */
  interface Job {
    Ordering ordering();

    /** See {@link FairShare#weight}. */
    int weight();

    void start();

    /** Answers a request that has not started. */
    void cancel(Failed reason);
  }

  private final FairShare.Part share;
  private final Deque<Job> waiting = new ArrayDeque<>();
  private int running;
  private boolean answered;

  /** The ordering of the running requests. */
  private Ordering ordering = Ordering.READ;

  RequestQueue(FairShare share) {
    this.share = share.new Part();
  }

  /** Starts the request if it need not wait. Otherwise returns false, and has no effect. */
  boolean tryStart(Job job) {
    boolean now = waiting.isEmpty() && admits(job);
    if (now) {
      start(job);
    }
    return now;
  }

  /** Adds a request that has to wait. */
  void add(Job job) {
    waiting.add(job);
  }

  void end(Job job) {
    running--;
    share.end(job.weight());
    answered |= job.weight() > 0;
  }

  /** Starts the waiting requests whose turn has come, after a batch of replies. */
  void advance() {
    if (answered) {
      answered = false;
      share.endBatch();
    }
    while (!waiting.isEmpty() && admits(waiting.element())) {
      start(waiting.remove());
    }
  }

  /** Whether a further request would have to wait, whatever its kind. */
  boolean isBacklogged() {
    return !waiting.isEmpty() || (running > 0 && ordering == Ordering.ALONE);
  }

  void cancelWaiting(Failed reason) {
    while (!waiting.isEmpty()) {
      waiting.remove().cancel(reason);
    }
  }

  private boolean admits(Job job) {
    return running == 0
        || (ordering != Ordering.ALONE && ordering == job.ordering() && share.hasRoom());
  }

  private void start(Job job) {
    running++;
    ordering = job.ordering();
    share.begin(job.weight());
    job.start();
  }
}
