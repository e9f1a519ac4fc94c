package org.rale.raled.peer;

import static org.assertj.core.api.Assertions.fail;

import io.netty.channel.Channel;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import org.rale.PeerEvents;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.Message;
import org.rale.raled.auth.Caller;
import org.rale.raled.io.PortException;
import org.rale.raled.io.RequestHandler;
import org.rale.raled.limits.ClientLimits;
import org.rale.raled.listen.Network;
import org.rale.raled.members.MemberAddress;
import org.rale.raled.members.MemberClient;
import org.rale.raled.members.MemberConnection;
import org.rale.raled.security.SecurityContext;
import org.rale.raled.security.SecuritySettings;
import org.rale.raled.session.ClientSession;
import org.rale.raled.session.SessionFactory;
import org.rale.raled.session.TestSessions;
import org.rale.replica.ClusterView;
import org.rale.request.Limits;
import org.rale.request.PathInfo;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.wire.Handshake.Refused;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

/**
 * A node's network on loopback, which records its events. The test's thread acts as the node's
 * loop.
 */
public final class TestNode implements PeerEvents, AutoCloseable {
  public static final long DEADLINE_S = 30;
  private static final Response STATUS =
      new Response.StatusReport(List.of(Response.Field.of("role", "follower")));
  static final int HEARTBEAT_MS = 100;

  sealed interface Event {}

  record Received(int nodeId, PeerMessage message) implements Event {}

  public record Up(Identity peer, int priority) implements Event {}

  record Down(int nodeId) implements Event {}

  record Broke(int nodeId) implements Event {}

  record PathChanged(int nodeId) implements Event {}

  record Dropped(int nodeId, long id) implements Event {}

  record Failed(int nodeId, String reason) implements Event {}

  public record RefusedLink(int nodeId, Refused refused) implements Event {}

  record Claimed(Identity caller, boolean proven) implements Event {}

  record Called(Identity caller, PeerMessage.Call.Purpose purpose) implements Event {}

  final Network network;
  public final NettyTransport transport;
  final Identity self;

  /** Who was at the other end of each client connection. */
  public final List<Caller> callers = new CopyOnWriteArrayList<>();

  private final BlockingQueue<Event> events = new LinkedBlockingQueue<>();
  private final List<Event> seen = new ArrayList<>();

  public TestNode(Path directory, Identity self) throws PortException {
    this(directory, self, 0, 0);
  }

  public TestNode(Path directory, Identity self, int ralePort, int dstorePort)
      throws PortException {
    this(directory, self, ralePort, dstorePort, new SecurityContext(SecuritySettings.OFF));
  }

  public TestNode(Path directory, Identity self, SecurityContext protection) throws PortException {
    this(directory, self, 0, 0, protection);
  }

  private TestNode(
      Path directory, Identity self, int ralePort, int dstorePort, SecurityContext protection)
      throws PortException {
    this.self = self;
    this.network = Network.bind(config(directory, self, ralePort, dstorePort, protection));
    this.transport = network.transport();
  }

  private static NetConfig config(
      Path directory, Identity self, int ralePort, int dstorePort, SecurityContext protection) {
    Path socket = directory.resolve("control" + self.nodeId() + ".sock");
    int priority = self.nodeId() % 100;
    ClientLimits clients = new ClientLimits(100, 1_000, Limits.MAX_VALUE_BYTES);
    return new NetConfig(
        "127.0.0.1",
        ralePort,
        dstorePort,
        socket,
        false,
        priority,
        HEARTBEAT_MS,
        5_000,
        10_000,
        clients,
        protection);
  }

  int ralePort() {
    return network.raleAddress().getPort();
  }

  public int dstorePort() {
    return network.dstoreAddress().getPort();
  }

  /** Connects as another node's client does, and returns the reply to PING. */
  public Response ping(String host, SecurityContext security) throws IOException {
    try (MemberClient client = MemberClient.standalone(security);
        MemberConnection connection =
            MemberConnection.await(client.connect(new MemberAddress(host, dstorePort()), 30_000))) {
      return MemberConnection.await(connection.ask(new Request.Ping(), 30_000));
    }
  }

  public Member member() {
    return member(ralePort(), self.incarnation());
  }

  public Member member(int ralePort, long incarnation) {
    return new Member(
        self.nodeId(), "n" + self.nodeId(), "127.0.0.1", ralePort, dstorePort(), incarnation, true);
  }

  public ClusterView view(Member... members) {
    return view(self, members);
  }

  public static ClusterView view(Identity self, Member... members) {
    return new ClusterView(self, new Membership(List.of(members)), List.of(), -1, 1);
  }

  public TestNode start(Member... members) {
    return start(view(members));
  }

  public TestNode start(ClusterView view) {
    transport.start(this, view);
    RequestHandler node = (request, timeoutMs, reply) -> reply.accept(answer(request));
    network.open(
        new SessionFactory(
            TestSessions.noUsers(), connection -> node, TestSessions.MEMORY_BYTES, () -> 0) {
          @Override
          public ClientSession open(
              Channel channel,
              boolean pipelined,
              Caller caller,
              Function<String, Optional<Caller>> withSecret) {
            callers.add(caller);
            return super.open(channel, pipelined, caller, withSecret);
          }
        });
    return this;
  }

  private static Response answer(Request request) {
    if (request instanceof Request.ListNodes) {
      return new Response.Nodes(List.of());
    }
    return request instanceof Request.Status ? STATUS : new Response.Pong();
  }

  void send(int nodeId, PeerMessage message) {
    transport.send(nodeId, message);
    transport.flush();
  }

  void heartbeat(int nodeId, long round) {
    send(nodeId, new PeerMessage.Raft(new Message.Heartbeat(1, 0, round, 1)));
  }

  /** The first event of this kind since the last call that took it; those before it are dropped. */
  public <E extends Event> E await(Class<E> kind) {
    return await(kind, event -> true);
  }

  public <E extends Event> E await(Class<E> kind, Predicate<E> wanted) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(DEADLINE_S);
    try {
      while (true) {
        Event event = events.poll(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
        if (event == null) {
          return fail("node " + self.nodeId() + " waits for " + kind + ", and saw " + seen);
        }
        seen.add(event);
        if (kind.isInstance(event) && wanted.test(kind.cast(event))) {
          return kind.cast(event);
        }
      }
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  PeerMessage awaitMessage(Predicate<PeerMessage> wanted) {
    return await(Received.class, received -> wanted.test(received.message())).message();
  }

  /** Returns all events so far, in order. */
  List<Event> all() {
    events.drainTo(seen);
    return List.copyOf(seen);
  }

  public long count(Class<? extends Event> kind) {
    return all().stream().filter(kind::isInstance).count();
  }

  /** Polls for a condition that no event reports. */
  public static void until(String what, BooleanSupplier condition) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(DEADLINE_S);
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        fail("not within " + DEADLINE_S + " s: " + what);
      }
      // This is only the polling interval.
      LockSupport.parkNanos(200_000);
    }
  }

  PeerPath path(int nodeId) {
    return transport.paths().stream()
        .filter(path -> path.nodeId() == nodeId)
        .findFirst()
        .orElse(new PeerPath(nodeId, false, "none", 0, PathInfo.NOTHING));
  }

  @Override
  public boolean received(Identity sender, PeerMessage message) {
    return events.add(new Received(sender.nodeId(), message));
  }

  @Override
  public void linkUp(Identity peer, int priority, int version) {
    events.add(new Up(peer, priority));
  }

  @Override
  public void claimed(Identity caller, boolean proven) {
    events.add(new Claimed(caller, proven));
  }

  @Override
  public void called(Identity caller, PeerMessage.Call call) {
    events.add(new Called(caller, call.purpose()));
  }

  @Override
  public void linkDown(int nodeId) {
    events.add(new Down(nodeId));
  }

  @Override
  public void linkBroke(int nodeId) {
    events.add(new Broke(nodeId));
  }

  @Override
  public void pathChanged(int nodeId) {
    events.add(new PathChanged(nodeId));
  }

  @Override
  public void forwardDropped(int nodeId, long id) {
    events.add(new Dropped(nodeId, id));
  }

  @Override
  public void linkFailed(int nodeId, String reason) {
    events.add(new Failed(nodeId, reason));
  }

  @Override
  public void linkRefused(int nodeId, Refused refused) {
    events.add(new RefusedLink(nodeId, refused));
  }

  @Override
  public void close() {
    network.close();
  }
}
