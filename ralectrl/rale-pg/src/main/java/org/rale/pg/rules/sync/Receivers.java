package org.rale.pg.rules.sync;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Text;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Server;

/**
 * Tells a primary's standbys from impostors: other WAL receivers that use a server's name (P-05).
 * PostgreSQL accepts an acknowledgement from any receiver with the right name, so each standby's
 * agent reports the port of its own receiver, and the primary's agent disconnects the others.
 *
 * <p>A connection that is still unconfirmed after 3 s is in doubt, and no commit relies on its
 * name. That protects the data, and a slow agent explains it as well as an impostor does. It is
 * therefore disconnected only on further evidence: see {@link #isCopy} and {@link #isOverdue}.
 *
 * <p>The key {@code sync} omits an impostor's name until it has stayed away for 12 s. For 30 s, any
 * unconfirmed connection under that name removes it again, and its address is reported.
 *
 * <p>While an impostor keeps returning, commits wait for the other standbys. If there are none, it
 * can still acknowledge some, and a forced failover may lose them. Behind a proxy, the real standby
 * may be disconnected first.
 */
public final class Receivers {
  /** How long a standby's agent has to report a new connection. */
  private static final long GRACE_MS = 3000;

  /** PostgreSQL's receivers reconnect every 5 s. An impostor has gone after missing two turns. */
  private static final long DISPUTE_MS = 12_000;

  private static final long WARNING_MS = 30_000;
  private static final long DISCONNECT_AGAIN_MS = 1000;

  /** How long a connection from an unexpected address may stay in doubt. */
  private static final long STRANGER_MS = 10_000;

  private final Outbox out;
  private Map<Server.Client, Connection> connections = Map.of();

  /** When the connections were last seen. They are left over once this server is no primary. */
  private long connectionsAt = LONG_AGO;

  /** The connection that each server's agent last confirmed. It may have ended since. */
  private final Map<String, Confirmation> confirmations = new HashMap<>();

  /** When a connection under each name last came from that server's own address. */
  private final Map<String, Long> directAt = new HashMap<>();

  /** The port that each server's agent reports, and since when. */
  private final Map<String, ReportedPort> ports = new HashMap<>();

  /** The last impostor of each server. */
  private final Map<String, Impostor> impostors = new TreeMap<>();

  /**
   * @param port the {@link AgentReport#receiverPort} that the agent reported for it
   */
  private record Confirmation(Server.Client client, long port) {}

  /**
   * @param outdated whether a later poll found no receiver under that name, although the report
   *     says that it streams
   */
  private record ReportedPort(long port, boolean streaming, long since, boolean outdated) {}

  /**
   * @param proven false if it was only {@link #isOverdue overdue}, and so may be the standby itself
   */
  private record Impostor(Server.Client client, long seenAt, boolean proven) {}

  /** A connection under the name of a server. */
  private static final class Connection {
    final Server.Sender firstSeen;
    boolean wasConfirmed;
    boolean inDoubt;
    long unconfirmedSince;
    long flushed;

    /** When it was last seen to have acknowledged more WAL. */
    long advancedAt = LONG_AGO;

    long disconnectedAt = LONG_AGO;

    Connection(Server.Sender firstSeen, long now) {
      this.firstSeen = firstSeen;
      this.unconfirmedSince = now;
      this.flushed = firstSeen.flushed();
    }
  }

  public Receivers(Outbox out) {
    this.out = out;
  }

  /** Compares the primary's connections with the agents' reports, and ends those of impostors. */
  public void step(Observation seen, Server.Primary primary) {
    Map<Server.Client, Connection> earlier = connections;
    connections = new HashMap<>();
    connectionsAt = seen.now();
    notePorts(seen, primary);
    List<Connection> present = new ArrayList<>();
    for (Server.Sender sender : primary.allSenders()) {
      AgentReport member = seen.cluster().member(sender.name());
      if (member == null && !isReserved(seen, sender.name())) {
        continue;
      }
      Connection connection =
          earlier.getOrDefault(sender.client(), new Connection(sender, seen.now()));
      connections.put(sender.client(), connection);
      present.add(connection);
      if (sender.flushed() > connection.flushed) {
        connection.flushed = sender.flushed();
        connection.advancedAt = seen.now();
      }
      if (member != null && isDirect(sender.client(), member)) {
        directAt.put(member.name(), seen.now());
      }
      if (member != null
          && member.receiverPort() > 0
          && member.receiverPort() == sender.client().port()) {
        confirm(connection, member);
      }
    }
    impostors.values().removeIf(impostor -> seen.since(impostor.seenAt()) >= WARNING_MS);
    present.forEach(connection -> examine(seen, connection));
  }

  private void notePorts(Observation seen, Server.Primary primary) {
    for (AgentReport member : seen.cluster().members()) {
      String name = member.name();
      ReportedPort known = ports.get(name);
      if (known == null
          || known.port() != member.receiverPort()
          || known.streaming() != member.streaming()) {
        ports.put(
            name, new ReportedPort(member.receiverPort(), member.streaming(), seen.now(), false));
      } else if (known.streaming()
          && known.port() > 0
          && seen.reportedAt() > known.since()
          && primary.allSenders().stream().noneMatch(sender -> sender.name().equals(name))) {
        ports.put(name, new ReportedPort(known.port(), true, known.since(), true));
      }
    }
    ports.keySet().removeIf(name -> seen.cluster().member(name) == null);
  }

  /** Returns whether this server's own receiver is connected, and none that is in doubt. */
  boolean isConnected(Observation seen, String name) {
    return ownClient(seen, name) != null && !isInDoubt(name);
  }

  /** Returns whether only the server itself can acknowledge commits under its name. */
  boolean isVerified(Observation seen, String name) {
    return isConnected(seen, name) && !isDisputed(seen, name) && !hasUnknownConnection(name);
  }

  /** Returns whether an impostor may be using this name, or did so recently and may return. */
  boolean isDisputed(Observation seen, String name) {
    Impostor impostor = impostors.get(name);
    return isInDoubt(name)
        || (impostor != null
            && (seen.since(impostor.seenAt()) < DISPUTE_MS || hasUnknownConnection(name)));
  }

  private boolean isInDoubt(String name) {
    return connections.values().stream()
        .anyMatch(each -> each.inDoubt && each.firstSeen.name().equals(name));
  }

  public List<Problem> warnings(Observation seen) {
    List<Problem> warnings = new ArrayList<>();
    impostors.forEach((name, impostor) -> {
      if (seen.since(impostor.seenAt()) < WARNING_MS) {
        warnings.add(describe(name, impostor.client()));
      }
    });
    connections.values().stream()
        .filter(each -> seen.since(connectionsAt) < DISPUTE_MS)
        .filter(each -> each.inDoubt && seen.since(each.unconfirmedSince) >= DISPUTE_MS)
        .map(each -> describeDoubt(each.firstSeen))
        .sorted(Comparator.comparing(Problem::text))
        .forEach(warnings::add);
    return warnings;
  }

  private boolean isReserved(Observation seen, String name) {
    return seen.cluster().server(name) != null
        || seen.cluster().quorum().contains(name)
        || name.equals(Command.NOBODY);
  }

  private boolean hasUnknownConnection(String name) {
    return connections.values().stream()
        .anyMatch(each -> !each.wasConfirmed && each.firstSeen.name().equals(name));
  }

  /** A connection stays confirmed while its agent is silent. */
  private Server.@Nullable Client ownClient(Observation seen, String name) {
    Confirmation last = confirmations.get(name);
    AgentReport member = seen.cluster().member(name);
    return last != null
            && connections.containsKey(last.client())
            && (member == null || (hasReceiver(member) && member.receiverPort() == last.port()))
        ? last.client()
        : null;
  }

  private static boolean hasReceiver(AgentReport member) {
    return member.receiverPort() == Text.UNKNOWN
        ? member.streaming() || member.state() == AgentReport.State.STARTING
        : member.receiverPort() > 0;
  }

  private void confirm(Connection connection, AgentReport member) {
    connection.wasConfirmed = true;
    connection.inDoubt = false;
    confirmations.put(
        member.name(), new Confirmation(connection.firstSeen.client(), member.receiverPort()));
  }

  private void examine(Observation seen, Connection connection) {
    String name = connection.firstSeen.name();
    Server.Client client = connection.firstSeen.client();
    Server.Client own = ownClient(seen, name);
    AgentReport member = seen.cluster().member(name);
    boolean surplus = own != null && (connection.wasConfirmed || impostors.containsKey(name));
    if (client.equals(own)) {
      connection.unconfirmedSince = seen.now();
    } else if (!surplus && seen.since(connection.unconfirmedSince) < GRACE_MS) {
      out.pollSoon();
    } else if (own == null && member != null && fitsReport(seen, connection, member)) {
      // A server that is still starting needs WAL, but its position proves nothing yet.
      ReportedPort reported = ports.get(name);
      if (reported != null && seen.reportedAt() <= reported.since()) {
        // The reported receiver may have connected since the last poll.
        out.pollSoon();
      } else if (member.state() == AgentReport.State.REPLICA) {
        confirm(connection, member);
      }
    } else if (!connection.wasConfirmed
        && !isCopy(seen, connection, own)
        && !isOverdue(seen, connection)) {
      impostors.computeIfPresent(
          name, (same, last) -> new Impostor(last.client(), seen.now(), last.proven()));
      if (!connection.inDoubt) {
        out.info(describeDoubt(connection.firstSeen).message());
      }
      connection.inDoubt = true;
    } else {
      connection.inDoubt = false;
      // A connection that the standby has abandoned is no impostor, but would count in a quorum.
      Impostor impostor = new Impostor(client, seen.now(), isCopy(seen, connection, own));
      if (!connection.wasConfirmed && impostors.put(name, impostor) == null) {
        out.warn(describe(name, client).text());
      }
      if (seen.since(connection.disconnectedAt) >= DISCONNECT_AGAIN_MS) {
        connection.disconnectedAt = seen.now();
        out.command(new Command.Disconnect(client));
      }
    }
  }

  /**
   * Returns whether a slow agent cannot explain this unconfirmed connection.
   *
   * @param own the confirmed connection under the same name, which the standby may have abandoned
   */
  private boolean isCopy(Observation seen, Connection connection, Server.@Nullable Client own) {
    String name = connection.firstSeen.name();
    String host = connection.firstSeen.client().host();
    Impostor earlier = impostors.get(name);
    if (name.equals(Command.NOBODY)
        || (earlier != null && earlier.proven() && earlier.client().host().equals(host))) {
      return true;
    }
    if (!isHostOf(seen, name, host)) {
      return own != null || seen.since(connection.unconfirmedSince) >= STRANGER_MS;
    }
    // A standby has one receiver.
    Connection rival = own == null ? null : connections.get(own);
    return rival != null && rival.advancedAt > connection.unconfirmedSince;
  }

  /** An agent that keeps its lease this long without a confirmation is more than slow. */
  private static boolean isOverdue(Observation seen, Connection connection) {
    return seen.cluster().member(connection.firstSeen.name()) != null
        && seen.since(connection.unconfirmedSince) >= 2 * seen.policy().ttlMs();
  }

  /**
   * Returns whether the server may be at this address: it is registered there, or has connected
   * from there. A registered host name proves nothing against an IP address.
   */
  private boolean isHostOf(Observation seen, String name, String host) {
    AgentReport member = seen.cluster().member(name);
    KnownServer known = seen.cluster().server(name);
    Address address = member != null ? member.address() : known != null ? known.address() : null;
    Confirmation last = confirmations.get(name);
    if (address != null && address.host().equals(host)) {
      return true;
    }
    return last != null
        ? last.client().host().equals(host)
        : address != null && !isIpAddress(address.host()) && isIpAddress(host);
  }

  private static boolean isIpAddress(String host) {
    return host.contains(":") || host.matches("[0-9.]+");
  }

  /**
   * A proxy or address translation changes the port. Such a standby must have a receiver that is
   * not accounted for, and the WAL that this connection has acknowledged.
   */
  private boolean fitsReport(Observation seen, Connection connection, AgentReport member) {
    Confirmation last = confirmations.get(member.name());
    // One port stands for one connection, and a connection never changes its port.
    boolean accountedFor =
        last != null
            && last.port() > 0
            && (last.port() == member.receiverPort() || connection.wasConfirmed);
    // The report may be about a receiver that came directly, and ended before it was seen.
    boolean bypassesProxy =
        !isDirect(connection.firstSeen.client(), member)
            && seen.since(directAt.getOrDefault(member.name(), LONG_AGO)) < WARNING_MS;
    return hasReceiver(member)
        && !bypassesProxy
        && !accountedFor
        && !awaitsReport(seen, connection)
        && !hasOverdueRival(connection)
        && (member.state() != AgentReport.State.REPLICA
            || member.lsn() >= connection.firstSeen.flushed());
  }

  /**
   * An outdated report may be the last of a dead agent, so the wait must outlast that agent's
   * lease. It must also end, because a poll misses a receiver that is logging in or changing
   * timelines.
   */
  private boolean awaitsReport(Observation seen, Connection connection) {
    ReportedPort reported = ports.get(connection.firstSeen.name());
    return reported != null
        && reported.outdated()
        && seen.since(connection.unconfirmedSince) < seen.policy().ttlMs();
  }

  /**
   * A receiver that was only overdue gets the full time again when it returns, so the report may be
   * about either connection.
   */
  private boolean hasOverdueRival(Connection connection) {
    String name = connection.firstSeen.name();
    Impostor earlier = impostors.get(name);
    return earlier != null
        && !earlier.proven()
        && connections.values().stream()
            .anyMatch(each ->
                !each.equals(connection)
                    && !each.wasConfirmed
                    && each.firstSeen.name().equals(name));
  }

  private static boolean isDirect(Server.Client client, AgentReport member) {
    return member.address() != null && member.address().host().equals(client.host());
  }

  private static Problem describeDoubt(Server.Sender sender) {
    return Problem.of(
        ProblemCode.UNKNOWN_WAL_RECEIVER,
        "commits do not rely on the WAL receiver at %s until the agent of %s confirms that it is its own"
            .formatted(sender.client().host(), sender.name()),
        "check that this agent runs and reaches raled. If the receiver is a copy, stop it");
  }

  private static Problem describe(String name, Server.Client client) {
    return Problem.of(
        ProblemCode.UNKNOWN_WAL_RECEIVER,
        "an unknown WAL receiver at "
            + client.host()
            + " was disconnected, because it could acknowledge synchronous commits under the name "
            + name,
        "stop it, or change its application_name. If it is that server, check that its agent"
            + " runs and reaches raled");
  }
}
