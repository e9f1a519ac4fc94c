package org.rale.raled.session;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.AttributeKey;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.rale.raled.auth.Authenticator;
import org.rale.raled.auth.Caller;
import org.rale.raled.io.ChannelTimers;
import org.rale.raled.io.GuardedLoop;
import org.rale.raled.io.RequestHandler;
import org.rale.raled.limits.AnonymousConnections;
import org.rale.raled.limits.MemoryPool;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.Request;
import org.rale.request.Request.Ordering;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection of a client: its caller, its requests and its memory. All methods but {@link
 * #execute} are called on the connection's event loop, and none of them blocks.
 */
public final class ClientSession {
  /** The message for a client when {@link #holdReply} has failed. */
  public static final String NO_ROOM_FOR_REPLY =
      "the node has no memory for this reply until other clients have read theirs; a change may"
          + " have been made";

  private static final Logger log = LoggerFactory.getLogger(ClientSession.class);

  private static final AttributeKey<ClientSession> KEY =
      AttributeKey.valueOf(ClientSession.class, "session");

  private static final long NOTE_PAUSE_MS = 1_000;

  final SessionFactory shared;
  final Channel channel;
  private final GuardedLoop loop;
  final boolean pipelined;
  private final Authenticator authenticator;
  final RequestHandler node;
  final RequestQueue requests;
  final RequestQueue renewals;
  final MemoryPool.Account requestMemory;
  final MemoryPool.Account replyMemory;
  private final StalledReader stalledReader;
  private final ChannelHandlerContext stalledReaderContext;
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean scheduled = new AtomicBoolean();
  private Runnable afterReplies = () -> {};

  /** A timer resets it, which is cheaper than reading the clock for each request. */
  private boolean notedRecently;

  /**
   * Whether each reply starts a waiting request, so that the work of this session never runs out.
   */
  private volatile boolean flooding;

  /** Whether a callback is running whose reply has been admitted to the memory. */
  private boolean deliveringReply;

  private boolean usesReserve;

  ClientSession(
      SessionFactory shared,
      Channel channel,
      boolean pipelined,
      Authenticator authenticator,
      RequestHandler node) {
    this.shared = shared;
    this.channel = channel;
    this.loop = new GuardedLoop(channel.eventLoop());
    this.pipelined = pipelined;
    this.authenticator = authenticator;
    this.node = node;
    this.requests = new RequestQueue(shared.requests);
    this.renewals = new RequestQueue(shared.renewals);
    this.requestMemory = shared.requestMemory.open(this::isAnonymous);
    this.replyMemory = shared.replyMemory.open(this::isAnonymous);
    this.stalledReader = new StalledReader(requestMemory, replyMemory);
    this.stalledReaderContext = channel.pipeline().addLast(stalledReader).lastContext();
    channel.attr(KEY).set(this);
    shared.sessions.add(this);
    channel.closeFuture().addListener(_ -> close());
  }

  /** Returns the session of a client's connection. */
  public static ClientSession of(Channel channel) {
    return Objects.requireNonNull(channel.attr(KEY).get(), "the connection has no session");
  }

  public Channel channel() {
    return channel;
  }

  public GuardedLoop loop() {
    return loop;
  }

  public Authenticator authenticator() {
    return authenticator;
  }

  /** Whether logins are required, and the connection has shown no valid credentials yet. */
  public boolean isAnonymous() {
    return AnonymousConnections.include(channel);
  }

  /** The memory for the connection's input, until its requests are answered. */
  public MemoryPool.Account requestMemory() {
    return requestMemory;
  }

  /** The memory for replies that the client has not read. */
  public MemoryPool.Account replyMemory() {
    return replyMemory;
  }

  /**
   * Adds the bytes of an encoded reply to {@link #replyMemory}, or returns false if there is no
   * room. A reply of the node has been admitted already, so this never fails in its callback.
   */
  public boolean holdReply(long bytes) {
    if (deliveringReply) {
      replyMemory.add(bytes);
      return true;
    }
    boolean held = replyMemory.tryAdd(bytes);
    stalledReader.watch(stalledReaderContext);
    return held;
  }

  /** Sets a task that runs after each batch of replies, so that one write can send them all. */
  public void afterReplies(Runnable task) {
    afterReplies = task;
  }

  /**
   * Whether a further request would have to wait. A protocol that can stop reading does so then.
   */
  public boolean isBacklogged() {
    return requests.isBacklogged();
  }

  /**
   * Passes a request to the node, once its turn has come and if the caller may make it.
   *
   * @param timeoutMs counts from now; for a pipelined request, from its turn
   * @param reply called once, later, on the event loop. To keep the response beyond that call, add
   *     its {@link ReplySize} to {@link #replyMemory}
   */
  public void submit(Caller caller, Request request, int timeoutMs, Consumer<Response> reply) {
    // Nodes and ralectrl DOCTOR ask for the state, and are no clients to be changed.
    if (!asksOnlyForState(request)) {
      noteIfWithoutLogin(caller);
    }
    if (request instanceof Request.Remove remove
        && channel.remoteAddress() instanceof InetSocketAddress client) {
      shared
          .access
          .hosts()
          .cluster()
          .removes(remove.id(), remove.incarnation(), client.getAddress());
    }
    Request completed = withAddress(usesReserve ? withReserve(request) : request);
    new NodeRequest(this, caller, completed, timeoutMs, reply).submit();
  }

  private static boolean asksOnlyForState(Request request) {
    return switch (request) {
      case Request.Get _,
          Request.Change _,
          Request.Read _,
          Request.Keys _,
          Request.Watch _,
          Request.Wait _,
          Request.LeaseKeepAlive _,
          Request.LeaseTime _,
          Request.Leases _,
          Request.WatchLeader _,
          Request.Backup _,
          Request.BackupPiece _,
          Request.Add _,
          Request.Remove _,
          Request.Move _,
          Request.Transfer _,
          Request.Probe _,
          Request.Stop _ ->
          false;
      case Request.Ping _, Request.Status _, Request.ListNodes _ -> true;
    };
  }

  /** Lets the later requests use the leases, space and watches that are kept for rale-pg (S-29). */
  public void useReserve() {
    usesReserve = true;
  }

  private static Request withReserve(Request request) {
    if (request instanceof Request.Change change) {
      return new Request.Change(change.command(), /* reserved= */ true);
    }
    return request instanceof Request.Watch watch
        ? new Request.Watch(
            watch.prefix(), watch.from(), watch.previous(), watch.range(), /* reserved= */ true)
        : request;
  }

  private Request withAddress(Request request) {
    return request instanceof Request.Probe probe
            && channel.remoteAddress() instanceof InetSocketAddress client
        ? new Request.Probe(probe.cluster(), client.getAddress().getHostAddress())
        : request;
  }

  /**
   * Remembers the client's host for STATUS if its request is served only because its address is
   * trusted.
   */
  public void noteIfWithoutLogin(Caller caller) {
    if (!notedRecently && caller.equals(Caller.NOBODY) && !authenticator.isLoginRequired()) {
      notedRecently = true;
      ChannelTimers.schedule(channel, NOTE_PAUSE_MS, () -> notedRecently = false);
      SocketAddress client = channel.remoteAddress();
      if (client != null) {
        shared.access.counters().hostsWithoutLogin().add(client);
      }
    }
  }

  /** Does the same for a login, or for a request about users and roles. */
  public void submit(
      Caller caller, AccessRequest request, int timeoutMs, Consumer<AccessResponse> reply) {
    UserRequest job = new UserRequest(caller, request, timeoutMs, reply);
    if (!pipelined) {
      job.start();
    } else if (!requests.tryStart(job)) {
      requests.add(job);
    }
  }

  void deliver(Consumer<Response> reply, Response response, long heldBytes) {
    deliveringReply = true;
    try {
      reply.accept(response);
    } finally {
      deliveringReply = false;
      replyMemory.add(-heldBytes);
    }
  }

  /** Answers all requests that have not begun with this failure. */
  public void cancelWaiting(Failed reason) {
    requests.cancelWaiting(reason);
    renewals.cancelWaiting(reason);
  }

  /** Closes the connection to release its unread replies. Any thread may call this. */
  void dropSlowReader() {
    loop.execute(() ->
        StalledReader.close(
            stalledReaderContext,
            "it reads its replies too slowly, and newer data needs the memory"));
  }

  private void close() {
    shared.sessions.remove(this);
    cancelWaiting(NodeRequest.QUEUE_FULL);
    requestMemory.close();
    replyMemory.close();
  }

  /** Runs the task on the event loop, later, unless the daemon stops. Any thread may call this. */
  public void execute(Runnable task) {
    tasks.add(task);
    if (!scheduled.get() && scheduled.compareAndSet(false, true)) {
      if (flooding) {
        loop.executeNextRound(this::runTasks);
      } else {
        loop.executeThisRound(this::runTasks);
      }
    }
  }

  private void runTasks() {
    scheduled.set(false);
    for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
      try {
        task.run();
      } catch (RuntimeException e) {
        log.error("{}: a reply could not be delivered", channel, e);
      }
    }
    requests.advance();
    renewals.advance();
    afterReplies.run();
    stalledReader.watch(stalledReaderContext);
    flooding = requests.isBacklogged() || renewals.isBacklogged();
  }

  /** A login changes the rights of the requests after it, so these requests run alone. */
  private final class UserRequest implements RequestQueue.Job {
    private final Caller caller;
    private final AccessRequest request;
    private final int timeoutMs;
    private final Consumer<AccessResponse> reply;

    UserRequest(
        Caller caller, AccessRequest request, int timeoutMs, Consumer<AccessResponse> reply) {
      this.caller = caller;
      this.request = request;
      this.timeoutMs = timeoutMs;
      this.reply = reply;
    }

    @Override
    public Ordering ordering() {
      return Ordering.ALONE;
    }

    @Override
    public int weight() {
      return 0;
    }

    @Override
    public void start() {
      Consumer<AccessResponse> answered = response -> execute(() -> finish(response));
      switch (request) {
        case AccessRequest.Login login -> authenticator.logIn(login, answered);
        case AccessRequest.Join join -> authenticator.join(join, answered);
        case AccessRequest.AddUser _,
            AccessRequest.SetPassword _,
            AccessRequest.RemoveUser _,
            AccessRequest.GrantRole _,
            AccessRequest.RevokeRole _,
            AccessRequest.ListUsers _,
            AccessRequest.AddRole _,
            AccessRequest.RemoveRole _,
            AccessRequest.GrantRights _,
            AccessRequest.RevokeRights _,
            AccessRequest.ListRoles _,
            AccessRequest.CreateToken _,
            AccessRequest.Rotate _,
            AccessRequest.RotationStep _ ->
            shared.access.administer(caller, channel, request, timeoutMs, answered);
      }
    }

    private void finish(AccessResponse response) {
      if (pipelined) {
        requests.end(this);
      }
      reply.accept(response);
    }

    @Override
    public void cancel(Failed reason) {
      execute(() -> reply.accept(new AccessResponse.Refused(reason)));
    }
  }
}
