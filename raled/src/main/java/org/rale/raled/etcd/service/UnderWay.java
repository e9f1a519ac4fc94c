package org.rale.raled.etcd.service;

import java.util.ArrayDeque;
import java.util.Deque;
import org.rale.request.Request;

/**
 * Limits the requests of one kind that all clients of etcd together have under way. Further ones
 * wait here, in the order of their arrival, and not in the node: its room is for the clients of
 * {@code dstore_port} too, and those must get through while others flood it.
 */
final class UnderWay {
  private record Waiting(long bytes, Runnable start) {}

  private final int max;
  private final Deque<Waiting> waiting = new ArrayDeque<>();
  private long bytesLeft;
  private int count;

  /**
   * @param max how many requests may be under way
   * @param waitingBytes the memory of those that wait, whose clients may have gone
   */
  UnderWay(int max, long waitingBytes) {
    this.max = max;
    this.bytesLeft = waitingBytes;
  }

  /**
   * Starts a request, at once if there is room. Returns false if it can't even wait.
   *
   * @param later starts the request when another one has ended. Must leave that to another task, so
   *     that many requests that fail at once don't pile up on the stack
   */
  boolean begin(Request request, Runnable now, Runnable later) {
    synchronized (this) {
      if (count == max) {
        long bytes = request.bytes();
        if (bytes > bytesLeft) {
          return false;
        }
        bytesLeft -= bytes;
        waiting.add(new Waiting(bytes, later));
        return true;
      }
      count++;
    }
    now.run();
    return true;
  }

  /** Called once for each request that was started. */
  void end() {
    Waiting next;
    synchronized (this) {
      next = waiting.poll();
      if (next == null) {
        count--;
        return;
      }
      bytesLeft += next.bytes();
    }
    next.start().run();
  }
}
