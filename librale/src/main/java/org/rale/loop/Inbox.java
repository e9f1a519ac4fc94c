package org.rale.loop;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.rale.replica.ReplicaInput;
import org.rale.replica.node.Quota;
import org.rale.wire.MessageSize;

/**
 * Holds the inputs that wait for the node's next turn. Many threads add inputs; the thread that
 * runs the turn takes them out.
 *
 * <p>Client requests and messages from other nodes have separate limits on number and bytes (S-16),
 * so that a flood of requests leaves room for messages. Beyond its limit, a request is answered
 * with OVERLOADED and a message counts as lost. Events of this process, such as "the disk is done"
 * or "a link is up", are never refused; there are only a few of each kind.
 *
 * <p>A turn first takes all messages and events, in the order of their arrival. Then it takes
 * requests, but only as many as it can carry out before the next heartbeat is due.
 */
public final class Inbox {
  /** How many client requests may wait for a turn. */
  public static final int MAX_REQUESTS = 65_536;

  /** How many messages from other nodes may wait for a turn. */
  public static final int MAX_MESSAGES = 65_536;

  /** How many client requests one turn takes. */
  public static final int MAX_REQUESTS_A_TURN = 4_096;

  private final Quota requestQuota;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition filled = lock.newCondition();
  private final ArrayDeque<ReplicaInput> requests = new ArrayDeque<>();
  private final long maxMessageBytes;
  private Quota messageQuota;

  /** Messages from other nodes and events of this process, in the order of their arrival. */
  private List<ReplicaInput> others = new ArrayList<>();

  private boolean woken;
  private volatile Runnable listener = () -> {};

  /**
   * @param maxRequestBytes how much memory the waiting client requests may take
   * @param maxMessageBytes how much memory the waiting messages may take
   */
  public Inbox(long maxRequestBytes, long maxMessageBytes) {
    this.maxMessageBytes = maxMessageBytes;
    messageQuota = new Quota(MAX_MESSAGES, maxMessageBytes);
    requestQuota = new Quota(MAX_REQUESTS, maxRequestBytes);
  }

  /**
   * Sets a callback that runs whenever {@link #await} would return, for a consumer that does not
   * block there. It is called on any thread, and must not block.
   */
  public void listen(Runnable taker) {
    listener = taker;
  }

  /** Adds a client's request. Returns false if the limit is reached. */
  public boolean offer(ReplicaInput.Submit request) {
    long size = request.request().bytes();
    lock.lock();
    try {
      if (!requestQuota.admits(size)) {
        return false;
      }
      requestQuota.take(size);
      requests.add(request);
      filled.signal();
    } finally {
      lock.unlock();
    }
    listener.run();
    return true;
  }

  /** Adds a message from another node. Returns false if the limit is reached. */
  public boolean offer(ReplicaInput.FromPeer message) {
    long size = MessageSize.of(message.message());
    lock.lock();
    try {
      // The longest replies exceed a small quota, so one of them at a time may go beyond it.
      boolean oversized = size > maxMessageBytes / 2 && messageQuota.bytes() < maxMessageBytes / 2;
      if (!messageQuota.admits(size) && !oversized) {
        return false;
      }
      messageQuota.take(size);
      put(message);
    } finally {
      lock.unlock();
    }
    listener.run();
    return true;
  }

  /** Adds an event of this process, which is never refused. */
  public void force(ReplicaInput input) {
    lock.lock();
    try {
      put(input);
    } finally {
      lock.unlock();
    }
    listener.run();
  }

  /** Adds an event that must not overtake the requests that already wait: the end of the node. */
  public void forceBehindRequests(ReplicaInput input) {
    lock.lock();
    try {
      requests.add(input);
      filled.signal();
    } finally {
      lock.unlock();
    }
    listener.run();
  }

  private void put(ReplicaInput input) {
    others.add(input);
    filled.signal();
  }

  /** Removes and returns the inputs for one turn. */
  public List<ReplicaInput> drain() {
    lock.lock();
    try {
      List<ReplicaInput> taken = others;
      others = new ArrayList<>();
      messageQuota = new Quota(MAX_MESSAGES, maxMessageBytes);
      for (int i = 0; i < MAX_REQUESTS_A_TURN && !requests.isEmpty(); i++) {
        ReplicaInput next = requests.remove();
        if (next instanceof ReplicaInput.Submit request) {
          requestQuota.give(request.request().bytes());
        }
        taken.add(next);
      }
      if (!requests.isEmpty()) {
        listener.run();
      }
      return taken;
    } finally {
      lock.unlock();
    }
  }

  /** Makes {@link #await} return although there is no input. */
  public void wake() {
    lock.lock();
    try {
      woken = true;
      filled.signalAll();
    } finally {
      lock.unlock();
    }
    listener.run();
  }

  /** Makes all threads in {@link #await} test their condition again. */
  public void recheck() {
    lock.lock();
    try {
      filled.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits until there is an input, {@link #wake} is called, or the time has passed.
   *
   * @param done also ends the wait. Call {@link #recheck} after it has become true
   */
  public void await(long nanos, BooleanSupplier done) throws InterruptedException {
    lock.lock();
    try {
      long left = nanos;
      while (others.isEmpty() && requests.isEmpty() && !woken && left > 0) {
        if (done.getAsBoolean()) {
          return;
        }
        left = filled.awaitNanos(left);
      }
      woken = false;
    } finally {
      lock.unlock();
    }
  }
}
