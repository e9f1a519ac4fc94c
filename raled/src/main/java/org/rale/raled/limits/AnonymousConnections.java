package org.rale.raled.limits;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.AttributeKey;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.rale.raled.limits.ConnectionGate.Verdict;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connections that need a login and have shown no valid credentials. Any host can open them, so
 * they give way to new ones, and get only a part of the {@link MemoryPool}. Any thread may use
 * this.
 *
 * <p>When a port is full, the oldest unauthenticated connection of the host that has the most is
 * closed. When a host's unauthenticated connections use more than 10 % of a thread, those that send
 * over 2 KiB are closed. They also get only half of the request memory.
 *
 * <p>A connection above the limits gives way even if it needs no login, unless it has taken the
 * reserve. Otherwise an application that keeps connecting could shut the agents out (S-29).
 */
public final class AnonymousConnections {
  /**
   * The longest message of etcd's API that is parsed for an anonymous connection. Every login fits.
   */
  public static final int MAX_MESSAGE_BYTES = 16 << 10;

  private static final Logger log = LoggerFactory.getLogger(AnonymousConnections.class);

  private static final AttributeKey<Entry> ENTRY =
      AttributeKey.valueOf(AnonymousConnections.class, "entry");

  private static final AttributeKey<Boolean> HAS_RESERVE =
      AttributeKey.valueOf(AnonymousConnections.class, "hasReserve");

  /** The anonymous connections of one host that have the same kind of slot. */
  private record Group(ConnectionGate gate, Verdict slot, String host) {}

  private record Entry(AnonymousConnections all, Group group, Channel connection, Runnable leave) {}

  private final Predicate<Channel> loginRequired;
  private final ConnectionFailureLog closed = new ConnectionFailureLog(log);

  /** The oldest come first, also within a group. */
  private final Map<Group, Set<Entry>> groups = new LinkedHashMap<>();

  public AnonymousConnections(Predicate<Channel> loginRequired) {
    this.loginRequired = loginRequired;
  }

  /**
   * Adds a new connection, until it is closed or has shown valid credentials.
   *
   * @param slot the kind of slot that the gate has given it
   * @param leave releases the slot; any thread may run it, and more than once
   */
  public void add(Channel connection, ConnectionGate gate, Verdict slot, Runnable leave) {
    Group group = new Group(gate, slot, ClientHost.key(connection.remoteAddress()));
    Entry entry = new Entry(this, group, connection, leave);
    synchronized (this) {
      groups.computeIfAbsent(group, _ -> new LinkedHashSet<>()).add(entry);
    }
    connection.attr(ENTRY).set(entry);
    connection.closeFuture().addListener(_ -> remove(entry));
  }

  /** Called when the connection has shown a valid password, token, certificate or secret. */
  public static void remove(Channel connection) {
    Entry entry = connection.attr(ENTRY).getAndSet(null);
    if (entry != null) {
      entry.all().remove(entry);
    }
  }

  /** Called when a connection above the limits has taken the reserve. */
  public static void tookReserve(Channel connection) {
    connection.attr(HAS_RESERVE).set(true);
  }

  private boolean givesWay(Entry entry) {
    return loginRequired.test(entry.connection())
        || (entry.group().slot() == Verdict.LATE && !entry.connection().hasAttr(HAS_RESERVE));
  }

  /** Whether this connection is anonymous. */
  public static boolean include(Channel connection) {
    Entry entry = connection.attr(ENTRY).get();
    return entry != null && entry.all().loginRequired.test(connection);
  }

  /**
   * Does {@link ConnectionGate#enter}. If no slot is free, the oldest anonymous connection of the
   * host with the most is closed first. A deadline for logins would not help, since an attacker
   * connects again.
   */
  public Verdict enter(ConnectionGate gate) {
    if (!gate.hasRoom()) {
      boolean anyHelps = !gate.isAtOwnLimit();
      displace((other, slot) -> slot == Verdict.SERVE && (anyHelps || other == gate));
    }
    Verdict verdict = gate.enter();
    if (verdict != Verdict.CLOSE) {
      return verdict;
    }
    displace((other, slot) -> slot == Verdict.LATE && other == gate);
    return gate.enter();
  }

  private void displace(BiPredicate<ConnectionGate, Verdict> helps) {
    Entry entry = removeOldestOfLargest(helps);
    if (entry != null) {
      entry.leave().run();
      closed.closing(
          entry.connection(),
          "all connection slots are taken, and its host has the most connections without a login",
          "if these are your clients, raise max_connections or the limit of open files");
      // Past the handlers, which would wait for its calls or for a goodbye.
      ChannelHandlerContext first = entry.connection().pipeline().firstContext();
      (first == null ? entry.connection() : first).close();
    }
  }

  private synchronized @Nullable Entry removeOldestOfLargest(
      BiPredicate<ConnectionGate, Verdict> helps) {
    List<Entry> largest = List.of();
    for (Map.Entry<Group, Set<Entry>> each : groups.entrySet()) {
      Group group = each.getKey();
      if (each.getValue().size() > largest.size() && helps.test(group.gate(), group.slot())) {
        List<Entry> anonymous = each.getValue().stream().filter(this::givesWay).toList();
        largest = anonymous.size() > largest.size() ? anonymous : largest;
      }
    }
    if (largest.isEmpty()) {
      return null;
    }
    Entry oldest = largest.getFirst();
    remove(oldest);
    return oldest;
  }

  private synchronized void remove(Entry entry) {
    Set<Entry> group = groups.get(entry.group());
    if (group != null && group.remove(entry) && group.isEmpty()) {
      groups.remove(entry.group());
    }
  }
}
