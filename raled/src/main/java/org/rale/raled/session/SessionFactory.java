package org.rale.raled.session;

import io.netty.channel.Channel;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.rale.ClientMemory;
import org.rale.raled.auth.Access;
import org.rale.raled.auth.Authenticator;
import org.rale.raled.auth.Authorizer;
import org.rale.raled.auth.Caller;
import org.rale.raled.io.RequestHandler;
import org.rale.raled.limits.FairShare;
import org.rale.raled.limits.MemoryPool;

/** Opens the sessions of a node, and owns the limits that they share. */
public class SessionFactory implements ClientMemory {
  /** Protocols count the length of a reply, and a long value may occupy twice its length. */
  private static final int HEAP_PER_REPLY_BYTE = 2;

  final Access access;
  final Authorizer authorizer;
  final FairShare requests;

  /** Lease renewals have their own share, so that a flood of other requests can't delay them. */
  final FairShare renewals;

  /** Requests and replies have half of the memory each, so a client that stalls blocks no write. */
  final MemoryPool requestMemory;

  final MemoryPool replyMemory;
  private final LongFunction<RequestHandler> node;
  private final AtomicLong connections = new AtomicLong();
  final Set<ClientSession> sessions = ConcurrentHashMap.newKeySet();

  /**
   * @param node carries out the requests of a connection number, as {@link
   *     org.rale.Rale#submit(long, org.rale.request.Request, int, java.util.function.Consumer)}
   *     does
   * @param memoryBytes for the requests and replies of all clients
   */
  public SessionFactory(
      Access access, LongFunction<RequestHandler> node, long memoryBytes, LongSupplier nanoClock) {
    this.access = access;
    this.authorizer = new Authorizer(access);
    this.node = node;
    this.requests = new FairShare(memoryBytes, nanoClock);
    this.renewals = new FairShare(memoryBytes, nanoClock);
    this.requestMemory = new MemoryPool(memoryBytes / 2);
    this.replyMemory = new MemoryPool(memoryBytes / 2);
  }

  /**
   * Opens the session of a connection, which {@link ClientSession#of} then finds. Called on its
   * event loop, before the handlers of a protocol are added.
   *
   * @param pipelined whether requests take effect in the order in which they were sent, as the text
   *     protocol promises. Calls over gRPC and HTTP are independent of each other
   * @param caller whom the connection itself has proved, by a certificate or a secret
   * @param withSecret returns the caller if a text proves the shared secret
   */
  public ClientSession open(
      Channel channel,
      boolean pipelined,
      Caller caller,
      Function<String, Optional<Caller>> withSecret) {
    return new ClientSession(
        this,
        channel,
        pipelined,
        new Authenticator(access, channel, caller, withSecret),
        node.apply(pipelined ? connections.incrementAndGet() : 0));
  }

  /** The bytes that clients hold in the shared memory. */
  public long memoryUsed() {
    return requestMemory.used() + replyMemory.used();
  }

  @Override
  public void limitTo(long bytes) {
    requestMemory.limitTo(bytes / 2);
    replyMemory.limitTo(bytes / 2);
  }

  @Override
  public long overdraftBytes() {
    return replyMemory.isOverdrawn() ? HEAP_PER_REPLY_BYTE * replyMemory.used() : 0;
  }

  @Override
  public void dropLargestReader() {
    sessions.stream()
        .filter(session -> session.replyMemory.isPooled())
        .max(Comparator.comparingLong(session -> session.replyMemory.held()))
        .ifPresent(ClientSession::dropSlowReader);
  }
}
