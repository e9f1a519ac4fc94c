package org.rale.raled.session;

import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.rale.dstore.StoreCommand;
import org.rale.raled.auth.Caller;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Request.Ordering;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/** A request for the node, from its arrival to its reply. */
final class NodeRequest implements RequestQueue.Job {
  /**
   * The pause before a read is repeated whose reply found no memory. A millisecond is added for
   * each MiB of the reply, so that long reads leave the node time for other work.
   */
  private static final int RETRY_MS = 50;

  static final Failed QUEUE_FULL =
      Failed.of(
          ErrorCode.OVERLOADED,
          "too many requests are waiting at this node",
          "send fewer at a time, or try again later");

  private static final Failed QUEUE_TIMEOUT =
      Failed.of(
          ErrorCode.TIMEOUT,
          "the request timed out behind earlier requests of its connection",
          "send fewer at a time");

  private static final Failed NO_MEMORY =
      Failed.of(
          ErrorCode.OVERLOADED,
          "the node has no memory for this reply until other clients have read theirs",
          "try again later, or give raled more heap");

  private static final Failed TOO_LONG =
      Failed.of(
          ErrorCode.OVERLOADED,
          "the node's data leaves no memory for a reply of this length",
          "read fewer keys at a time, delete keys, or give raled more heap");

  private static final Failed RESULT_DROPPED =
      Failed.of(
          ErrorCode.UNKNOWN_OUTCOME,
          "the node has no memory for the result of this change",
          "read the keys to find out what it did");

  private final ClientSession session;
  private final Caller caller;
  private final Request request;
  private final int timeoutMs;
  private final Consumer<Response> reply;
  private final RequestQueue queue;
  private final Ordering ordering;
  private final int weight;
  private long beganNanos;
  private long waitingBytes;

  NodeRequest(
      ClientSession session,
      Caller caller,
      Request request,
      int timeoutMs,
      Consumer<Response> reply) {
    this.session = session;
    this.caller = caller;
    this.request = request;
    this.timeoutMs = timeoutMs;
    this.reply = reply;
    this.queue =
        !session.pipelined && request instanceof Request.LeaseKeepAlive
            ? session.renewals
            : session.requests;
    this.ordering =
        session.pipelined
            ? pipelinedOrdering()
            : session.isAnonymous() ? Ordering.ALONE : Ordering.READ;
    this.weight = session.shared.requests.weight(request);
  }

  private Ordering pipelinedOrdering() {
    // A revocation reaches the node only after the lease's keys were checked against the rights.
    boolean delayed =
        request instanceof Request.Change change
            && change.command() instanceof StoreCommand.LeaseRevoke
            && session.authenticator().isLoginRequired();
    // A read can be repeated only if no later request has begun.
    boolean mayBeRepeated =
        request.isRead() && !request.awaitsNews() && !session.replyMemory.hasRoomForLongMessage();
    return delayed || mayBeRepeated ? Ordering.ALONE : request.ordering();
  }

  @Override
  public Ordering ordering() {
    return ordering;
  }

  @Override
  public int weight() {
    return weight;
  }

  void submit() {
    if (!session.pipelined && request.awaitsNews()) {
      start();
    } else if (!queue.tryStart(this)) {
      enqueue();
    }
  }

  /** A call may be cancelled while its request waits, so that request's memory is counted here. */
  private void enqueue() {
    if (session.pipelined) {
      queue.add(this);
    } else if (session.requestMemory.tryAdd(request.bytes())) {
      waitingBytes = request.bytes();
      beganNanos = System.nanoTime();
      queue.add(this);
    } else {
      cancel(QUEUE_FULL);
    }
  }

  @Override
  public void cancel(Failed reason) {
    session.requestMemory.add(-waitingBytes);
    session.execute(() -> reply.accept(reason));
  }

  @Override
  public void start() {
    if (waitingBytes == 0) {
      // Only a repetition needs the time, and reading the clock takes 2 % of a local GET.
      beganNanos = overlapsInPipeline() && !request.awaitsNews() ? 0 : System.nanoTime();
      send(timeoutMs);
      return;
    }
    session.requestMemory.add(-waitingBytes);
    sendUnlessLate(QUEUE_TIMEOUT);
  }

  private void sendUnlessLate(Failed late) {
    long leftMs = timeoutMs - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNanos);
    if (leftMs > 0 && session.channel.isOpen()) {
      send((int) leftMs);
    } else {
      answered(late);
    }
  }

  private void send(int leftMs) {
    session.shared.authorizer.submit(
        caller, session.channel, session.node, request, leftMs, this::answered);
  }

  /** Runs on the node's thread, so that replies without room never pile up on the way here. */
  private void answered(Response response) {
    long bytes = ReplySize.of(response);
    if (bytes == 0 || session.replyMemory.tryAdd(bytes)) {
      session.execute(() -> deliver(response, bytes));
    } else if (mustBeKept()) {
      session.replyMemory.add(bytes);
      session.execute(() -> deliver(response, bytes));
    } else if (request.isRead() && session.shared.replyMemory.isTooLong(bytes)) {
      answered(TOO_LONG);
    } else if (request.isRead()) {
      session.loop().schedule(() -> sendUnlessLate(NO_MEMORY), RETRY_MS + (int) (bytes >> 20));
    } else {
      answered(RESULT_DROPPED);
    }
  }

  /**
   * Whether a reply is kept although the pool is full. The fair share bounds such replies, and
   * their connection is not read until they are sent.
   */
  private boolean mustBeKept() {
    if (!overlapsInPipeline()) {
      return false;
    }
    // A repeated read would see later requests, or wait for the memory that their replies hold.
    return (request.isRead() && !request.awaitsNews()) || session.replyMemory.isLarge();
  }

  /** Whether later requests of a pipelined connection may begin while this one runs. */
  private boolean overlapsInPipeline() {
    return session.pipelined && ordering != Ordering.ALONE;
  }

  private void deliver(Response response, long bytes) {
    if (session.pipelined || weight > 0) {
      queue.end(this);
    }
    session.deliver(reply, response, bytes);
  }
}
