package org.rale;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.ClusterDb;
import org.rale.clusterdb.DiskTask;
import org.rale.clusterdb.FileLostException;
import org.rale.loop.DiskThread;
import org.rale.loop.Inbox;
import org.rale.loop.Ticker;
import org.rale.raft.Event;
import org.rale.replica.ClusterView;
import org.rale.replica.NodeOutbox;
import org.rale.replica.Replica;
import org.rale.replica.ReplicaInput;
import org.rale.request.ErrorCode;
import org.rale.request.PathInfo;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.rale.wire.PeerMessage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link Replica}: feeds it what waits in the inbox and passes its output to the disk
 * thread, the transport and the clients.
 *
 * <p>Any thread may run a turn, but only one at a time. A turn steps everything that waits, and
 * then flushes the results together.
 */
final class Engine {
  private static final Logger LOG = LoggerFactory.getLogger("org.rale.replica");

  /**
   * More than any realistic number of monitors. Requests pile up only while the loop is stalled.
   */
  private static final int MAX_METRICS_ASKED = 64;

  /**
   * After this many turns within a tick, waking for every tick is cheaper than scheduling a sleep.
   */
  private static final int BUSY_TURNS = 8;

  private final Inbox inbox =
      new Inbox(HeapBudget.ofProcess().queueBytes(), HeapBudget.ofProcess().messageBytes());
  final InboxEvents events = new InboxEvents(inbox);
  private final ReentrantLock turn = new ReentrantLock();
  private final Condition turnEnded = turn.newCondition();
  private final Map<Long, Consumer<Response>> callbacks = new ConcurrentHashMap<>();
  private final AtomicLong tokens = new AtomicLong();
  private final RequestMeter meter = new RequestMeter();

  /** The callbacks that get the metrics after the next turn. */
  private final BlockingQueue<Consumer<NodeMetrics>> metricsAsked =
      new ArrayBlockingQueue<>(MAX_METRICS_ASKED);

  private final int nodeId;
  private final long tickNanos;
  private final Transport transport;
  private final DiskThread disk;
  private final Ticker ticker;

  /** Guarded by {@link #turn}. */
  private Replica replica;

  private volatile ClusterView view;
  private volatile long appliedIndex;
  private volatile long revision;
  private volatile @Nullable Throwable failure;
  private volatile boolean stopped;

  /** Whether a {@link Scheduler} takes the turns. */
  private volatile boolean scheduled;

  /** How often {@link #view} has had another leader. Only turns use it. */
  private long leaderChanges;

  private int turnsSinceTick;
  private @Nullable ClientBudget clients;

  Engine(
      NodeSettings settings, ClusterDb.Opened opened, RandomGenerator random, Transport transport) {
    this.nodeId = settings.replica().self().id();
    this.transport = transport;
    this.tickNanos = settings.tickMs() * 1_000_000L;
    this.ticker =
        new Ticker(System::nanoTime, settings.tickMs(), settings.replica().raft().pauseTicks());
    this.disk = new DiskThread("rale-disk-" + nodeId, opened.db(), events, this::fail);
    this.replica = new Replica(settings.replica(), opened.recovered(), random, new ReplicaOutbox());
    if (!transport.negotiatesVersions()) {
      replica.stayAtFormat5();
    }
    this.view = replica.view();
    publishTable();
    long cut = opened.recovered().cutBytes();
    if (cut > 0) {
      LOG.warn("{}", tornTailWarning(cut, view.membership().size() > 1));
    }
  }

  /** An interrupted write, later damage and a truncated copy all leave the same tail. */
  static String tornTailWarning(long cutBytes, boolean hasOtherMembers) {
    return "cluster.db ended with an incomplete batch, whose "
        + cutBytes
        + " bytes were cut off. Either a write was interrupted, as by a power loss, and was never"
        + " acknowledged; or the file was damaged or truncated later, and its last changes are"
        + " lost. "
        + (hasOtherMembers
            ? "If the node had stopped cleanly or the file was copied, stop the node and start it"
                + " with --rejoin"
            : "The file names no other member that could have them, so check the latest writes");
  }

  /** Starts the transport and the disk thread. Call it once, before the first turn. */
  void start() {
    transport.start(events, view);
    disk.start();
  }

  void submit(Request request, int timeoutMs, Consumer<Response> callback) {
    submit(ReplicaInput.Submit.ALONE, request, timeoutMs, callback);
  }

  /**
   * Hands a request to the node without waiting.
   *
   * @param connection see {@link ReplicaInput.Submit}
   * @param callback gets the reply, once, on any thread; on this one if the request is refused at
   *     once
   */
  void submit(long connection, Request request, int timeoutMs, Consumer<Response> callback) {
    long token = tokens.incrementAndGet();
    callbacks.put(token, meter.begin(request, callback));
    if (stopped || failure != null) {
      reply(token, Failed.of(ErrorCode.SHUTTING_DOWN, "node " + nodeId + " has stopped"));
    } else if (!inbox.offer(new ReplicaInput.Submit(token, connection, request, timeoutMs))) {
      reply(
          token,
          Failed.of(
              ErrorCode.OVERLOADED,
              "more requests wait at node " + nodeId + " than it has room for",
              "send fewer requests at once and try again"));
    }
  }

  private void reply(long token, Response response) {
    Consumer<Response> callback = callbacks.remove(token);
    if (callback == null) {
      return;
    }
    try {
      callback.accept(response);
    } catch (RuntimeException e) {
      // The callback is not part of this node, so its exception must not end the node.
      LOG.error("a reply callback of node {} failed", nodeId, e);
    }
  }

  /**
   * Runs one turn without blocking.
   *
   * @return false if there was nothing to do, or if another thread is running a turn
   * @throws IllegalStateException if the node has failed: an invariant was broken, or the disk
   *     failed
   */
  boolean turn() {
    if (scheduled) {
      // Messages that another thread sends could overtake those of the scheduler's thread.
      throwFailure();
      return false;
    }
    return turn.tryLock() && turnAndUnlock();
  }

  void govern(ClientMemory memory) {
    ClientBudget budget = new ClientBudget(memory);
    turn.lock();
    try {
      budget.enforce(replica);
      clients = budget;
    } finally {
      turn.unlock();
    }
  }

  /** Leaves all further turns to the scheduler. */
  void runOn(Scheduler scheduler) {
    Runnable task =
        new Runnable() {
          @Override
          public void run() {
            turn.lock();
            turnEnded.signalAll();
            turnAndUnlock();
            if (!stopped) {
              scheduler.at(ticker.nextAt(), this);
            }
          }
        };
    scheduled = true;
    inbox.listen(() -> scheduler.soon(task));
    inbox.wake();
  }

  private boolean turnAndUnlock() {
    boolean behind = false;
    // A pending interrupt would close the transport's channels, and make callbacks drop replies.
    boolean interrupted = Thread.interrupted();
    try {
      throwFailure();
      boolean worked = !stopped && stepAll();
      behind = worked && replica.isBehind();
      return worked;
    } catch (Throwable e) {
      fail(e);
      throw e;
    } finally {
      turn.unlock();
      if (behind) {
        // This thread may take no further turn, so wake one that waits for input to do the rest.
        inbox.wake();
      }
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private boolean stepAll() {
    // Drain the inbox before reading the clock. After a pause of this process, a heartbeat that
    // waits in the inbox must not count as missed.
    var inputs = inbox.drain();
    if (inputs.isEmpty() && !ticker.isDue() && !replica.isBehind() && metricsAsked.isEmpty()) {
      return false;
    }
    Ticker.Passed ticks = ticker.passed();
    ticks.idle().forEach(replica::step);
    replica.stepAll(inputs);
    ticks.due().forEach(replica::step);
    replica.flush();
    replica = replica.next();
    if (clients != null) {
      clients.enforce(replica);
    }
    turnsSinceTick = ticks.idle().isEmpty() && ticks.due().isEmpty() ? turnsSinceTick + 1 : 0;
    if (ticker.rest(turnsSinceTick < BUSY_TURNS ? replica.idleTicks() : 0) && !scheduled) {
      // A thread in await() may have planned a longer sleep.
      inbox.wake();
    }
    publishTable();
    transport.flush();
    tellMetrics();
    return true;
  }

  /**
   * The revision comes first: a thread that has read an applied index finds its revision or a later
   * one.
   */
  private void publishTable() {
    long applied = replica.appliedIndex();
    if (applied != appliedIndex) {
      revision = replica.revision();
      appliedIndex = applied;
    }
  }

  private void tellMetrics() {
    if (metricsAsked.isEmpty()) {
      return;
    }
    // Requests made from within a callback are served after the next turn.
    List<Consumer<NodeMetrics>> askers = new ArrayList<>();
    metricsAsked.drainTo(askers);
    for (Consumer<NodeMetrics> asker : askers) {
      try {
        asker.accept(
            new NodeMetrics(
                replica.metrics(),
                leaderChanges,
                disk.fileBytes(),
                disk.syncs().histogram(),
                meter.read()));
      } catch (RuntimeException e) {
        // As with replies, the callback is not part of this node.
        LOG.error("a metrics callback of node {} failed", nodeId, e);
      }
    }
  }

  /** Passes the metrics to the callback after the next turn, unless too many wait. */
  void metrics(Consumer<NodeMetrics> callback) {
    if (metricsAsked.offer(callback)) {
      inbox.wake();
    }
  }

  /** Counts a request that is refused without being submitted. */
  void refused(Request request, Failed refusal) {
    meter.refused(request, refusal.code());
  }

  /** Waits until there is something to do in a turn, or until the scheduler has taken one. */
  void await() throws InterruptedException {
    await(() -> false);
  }

  /** Takes turns, or lets other threads take them, until the reply has come. */
  Response await(CompletableFuture<Response> reply) throws InterruptedException {
    // Another thread's turn may give the reply, and leave no input that would wake this thread.
    Thread caller = Thread.currentThread();
    var _ =
        reply.thenRun(() -> {
          if (!Thread.currentThread().equals(caller)) {
            inbox.recheck();
          }
        });
    while (!reply.isDone()) {
      if (!turn()) {
        await(reply::isDone);
      }
    }
    return reply.join();
  }

  @SuppressWarnings("WaitNotInLoop") // The callers loop.
  private void await(BooleanSupplier done) throws InterruptedException {
    if (!scheduled) {
      inbox.await(ticker.nanosToNext(), done);
      return;
    }
    turn.lock();
    try {
      if (!done.getAsBoolean()) {
        turnEnded.awaitNanos(tickNanos);
      }
    } finally {
      turn.unlock();
    }
  }

  /** Evaluates a question about the replica between two turns. Waits for a running turn to end. */
  <T> T ask(Function<Replica, T> question) {
    turn.lock();
    try {
      return question.apply(replica);
    } finally {
      turn.unlock();
    }
  }

  void leave() {
    inbox.forceBehindRequests(new ReplicaInput.Leave());
  }

  /**
   * Ends the node: no turn runs after this. Requests without a reply get UNKNOWN_OUTCOME. An
   * interrupt cuts nothing short, and its status is kept.
   *
   * @param patienceMs how long to wait for the disk thread, in milliseconds
   * @return the result of {@link #awaitDisk}
   */
  boolean stop(long patienceMs) {
    turn.lock();
    try {
      stopped = true;
    } finally {
      turn.unlock();
    }
    // As in a turn, neither the transport nor a callback is to see a pending interrupt.
    boolean interrupted = Thread.interrupted();
    try {
      inbox.wake();
      try {
        transport.close();
      } catch (RuntimeException e) {
        // The transport is not part of this node, and must not keep it from ending.
        LOG.error("the transport of node {} failed to close", nodeId, e);
      }
      disk.close();
      long deadline = System.nanoTime() + patienceMs * 1_000_000;
      while (true) {
        try {
          boolean ended = awaitDisk((deadline - System.nanoTime()) / 1_000_000);
          if (!ended) {
            LOG.error("node {} is stopping although its disk does not respond", nodeId);
          }
          return ended;
        } catch (InterruptedException _) {
          interrupted = true;
        }
      }
    } finally {
      for (Long token : callbacks.keySet()) {
        interrupted |= Thread.interrupted();
        reply(
            token,
            Failed.of(
                ErrorCode.UNKNOWN_OUTCOME,
                "outcome unknown: node " + nodeId + " stopped before the answer came",
                "ask another node"));
      }
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /**
   * Waits at most so many milliseconds until the disk thread will write no more, and returns
   * whether that is so. Until then, nobody else may use cluster.db. Call it after {@link #stop}.
   */
  boolean awaitDisk(long ms) throws InterruptedException {
    // After a loss, the thread only closes the file.
    return disk.join(Math.max(1, ms)) || failure instanceof FileLostException;
  }

  @Nullable Throwable failure() {
    return failure;
  }

  boolean isStopped() {
    return stopped;
  }

  ClusterView view() {
    return view;
  }

  long[] latestSyncMicros() {
    return disk.syncs().latestMicros();
  }

  long appliedIndex() {
    return appliedIndex;
  }

  long revision() {
    return revision;
  }

  private void fail(Throwable e) {
    if (failure == null) {
      failure = e;
      if (e instanceof FileLostException) {
        LOG.error("node {} is stopping and trying to save its data: {}", nodeId, e.getMessage());
      } else {
        LOG.error("node {} stops at once: {}", nodeId, e.toString(), e);
      }
    }
    inbox.wake();
  }

  private void throwFailure() {
    Throwable cause = failure;
    if (cause != null) {
      throw new IllegalStateException(
          "node " + nodeId + " has failed: " + cause.getMessage(), cause);
    }
  }

  /** Passes the replica's output to the transport, the disk thread, the clients and the log. */
  private final class ReplicaOutbox implements NodeOutbox {
    @Override
    public void send(int to, PeerMessage message) {
      transport.send(to, message);
    }

    @Override
    public void disk(DiskTask task) {
      disk.order(task);
    }

    @Override
    public void reply(long token, Response response) {
      publishTable();
      Engine.this.reply(token, response);
    }

    @Override
    public PathInfo path(int to) {
      return transport.path(to);
    }

    @Override
    public void publish(ClusterView fresh) {
      boolean sameLeader = fresh.leaderId() == view.leaderId() && fresh.term() == view.term();
      if (fresh.leaderId() >= 0 && !sameLeader) {
        leaderChanges++;
      }
      view = fresh;
      transport.publish(fresh);
    }

    @Override
    public void note(Event event) {
      switch (event.level()) {
        case ERROR -> LOG.error("{}", event.text());
        case WARNING -> LOG.warn("{}", event.text());
        case INFO -> LOG.info("{}", event.text());
        case DEBUG -> LOG.debug("{}", event.text());
      }
    }
  }
}
