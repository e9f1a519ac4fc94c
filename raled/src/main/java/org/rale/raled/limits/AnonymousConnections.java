package org.rale.raled.limits;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.AttributeKey;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.rale.raled.limits.ConnectionGate.Verdict;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connections on which nobody has proved who he is, while {@code require_auth} is on. Anybody
 * can open them, so they give way to new ones, and get only a part of the {@link MemoryPool}. Any
 * thread may use this.
 */
public final class AnonymousConnections {
  /** The longest message of etcd's API that is parsed for a stranger. Every login fits. */
  public static final int MAX_MESSAGE_BYTES = 16 << 10;

  private static final Logger log = LoggerFactory.getLogger(AnonymousConnections.class);

  private static final AttributeKey<Stranger> STRANGER =
      AttributeKey.valueOf(AnonymousConnections.class, "stranger");

  /** The strangers of one host that have the same kind of place. */
  private record Crowd(ConnectionGate gate, Verdict place, String host) {}

  private record Stranger(
      AnonymousConnections all, Crowd crowd, Channel connection, Runnable leave) {}

  private final BooleanSupplier loginRequired;
  private final ConnectionFailureLog closed = new ConnectionFailureLog(log);

  /** The oldest come first, also within a crowd. */
  private final Map<Crowd, Set<Stranger>> crowds = new LinkedHashMap<>();

  public AnonymousConnections(BooleanSupplier loginRequired) {
    this.loginRequired = loginRequired;
  }

  /**
   * Adds a new connection, until it is closed or has shown valid credentials.
   *
   * @param place what the gate has given it
   * @param leave gives that back; any thread may run it, and more than once
   */
  public void add(Channel connection, ConnectionGate gate, Verdict place, Runnable leave) {
    Crowd crowd = new Crowd(gate, place, ClientHost.key(connection.remoteAddress()));
    Stranger stranger = new Stranger(this, crowd, connection, leave);
    synchronized (this) {
      crowds.computeIfAbsent(crowd, first -> new LinkedHashSet<>()).add(stranger);
    }
    connection.attr(STRANGER).set(stranger);
    connection.closeFuture().addListener(done -> remove(stranger));
  }

  /** Called when a password, token, certificate or secret on this connection was right. */
  public static void remove(Channel connection) {
    Stranger stranger = connection.attr(STRANGER).getAndSet(null);
    if (stranger != null) {
      stranger.all().remove(stranger);
    }
  }

  /** Whether this connection is a stranger's. */
  public static boolean include(Channel connection) {
    Stranger stranger = connection.attr(STRANGER).get();
    return stranger != null && stranger.all().loginRequired.getAsBoolean();
  }

  /**
   * Does {@link ConnectionGate#enter}. If there is no place, the oldest stranger of the host that
   * has the most is closed first. A deadline for logins would not do: strangers connect again.
   */
  public Verdict enter(ConnectionGate gate) {
    if (!loginRequired.getAsBoolean()) {
      return gate.enter();
    }
    if (!gate.hasRoom()) {
      boolean anyHelps = !gate.isAtOwnLimit();
      displace((other, place) -> place == Verdict.SERVE && (anyHelps || other == gate));
    }
    Verdict verdict = gate.enter();
    if (verdict != Verdict.CLOSE) {
      return verdict;
    }
    displace((other, place) -> place == Verdict.LATE && other == gate);
    return gate.enter();
  }

  private void displace(BiPredicate<ConnectionGate, Verdict> helps) {
    Stranger stranger = removeOldestOfLargest(helps);
    if (stranger != null) {
      stranger.leave().run();
      closed.closing(
          stranger.connection(),
          "all places are taken, and its host has the most connections without a login",
          "if these are your clients, raise max_connections or the limit of open files");
      // Past the handlers, which would wait for its calls or for a goodbye.
      ChannelHandlerContext first = stranger.connection().pipeline().firstContext();
      (first == null ? stranger.connection() : first).close();
    }
  }

  private synchronized @Nullable Stranger removeOldestOfLargest(
      BiPredicate<ConnectionGate, Verdict> helps) {
    Set<Stranger> largest = Set.of();
    for (Map.Entry<Crowd, Set<Stranger>> each : crowds.entrySet()) {
      Crowd crowd = each.getKey();
      if (each.getValue().size() > largest.size() && helps.test(crowd.gate(), crowd.place())) {
        largest = each.getValue();
      }
    }
    if (largest.isEmpty()) {
      return null;
    }
    Stranger oldest = largest.iterator().next();
    remove(oldest);
    return oldest;
  }

  private synchronized void remove(Stranger stranger) {
    Set<Stranger> crowd = crowds.get(stranger.crowd());
    if (crowd != null && crowd.remove(stranger) && crowd.isEmpty()) {
      crowds.remove(stranger.crowd());
    }
  }
}
