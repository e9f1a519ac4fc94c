package org.rale.pg.server.session;

import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.rules.model.SiteReply;

/** Tries the agent's logins to PostgreSQL, here and on the other servers. It may take seconds. */
public final class Logins {
  private Logins() {}

  /**
   * Returns the other servers that are in service. At a following site, that is only the primary of
   * the other one, since this site's replication role may not exist before its promotion.
   */
  public static Map<String, Address> peers(Host host, ClusterState cluster) {
    Map<String, Address> peers = new TreeMap<>();
    if (cluster.site().hasNoLeader()) {
      for (Address address : cluster.otherSite().servers().values()) {
        host.remote()
            .answerOf(address)
            .filter(SiteReply.Answer::isPrimary)
            .ifPresent(primary -> peers.put(primary.node() + " of the other site", address));
      }
      return peers;
    }
    for (AgentReport member : cluster.members()) {
      if (member.address() != null
          && !member.name().equals(host.settings().node())
          && ((member.streaming() && member.isHotStandby()) || member.acceptsWrites())) {
        peers.put(member.name(), member.address());
      }
    }
    return peers;
  }

  /** Returns the logins that fail, by server. */
  public static Map<String, Problem> toAll(Host host, ClusterState cluster) {
    Map<String, Problem> failures = toPeers(host, cluster);
    try {
      SqlSession.open(host, SqlSession.DATABASE).close();
    } catch (SQLException e) {
      failures.put(host.settings().node(), localFailure(host, e));
    }
    return failures;
  }

  /** Returns the logins of the replication role that fail twice in a row, by server. */
  public static Map<String, Problem> toPeers(Host host, ClusterState cluster) {
    Map<String, Problem> failures = new TreeMap<>();
    peers(host, cluster)
        .forEach((name, address) ->
            tryPeer(host, address)
                .flatMap(first -> tryPeer(host, address))
                .ifPresent(error -> failures.put(name, peerFailure(name, error))));
    return failures;
  }

  /**
   * Returns what endangers the next logins, although the open connections work. All servers have
   * the same roles, so only the primary reports it.
   */
  public static List<Problem> risks(Host host, ClusterState cluster) throws IOException {
    List<Problem> risks = new ArrayList<>();
    if (!cluster.holder().equals(host.settings().node())) {
      return risks;
    }
    String superuser = host.settings().superuser();
    LoginRoles.missingRights(host, superuser).ifPresent(risks::add);
    LoginRoles.expiry(host, superuser, LoginRoles.NOTICE)
        .filter(expiry -> agentNeedsPassword(host))
        .ifPresent(risks::add);
    if (cluster.servers().size() > 1) {
      String replicator = host.settings().replicationUser();
      LoginRoles.missingRights(host, replicator).ifPresent(risks::add);
      Optional<Problem> expiry = LoginRoles.expiry(host, replicator, LoginRoles.NOTICE);
      if (expiry.isPresent() && replicationNeedsPassword(host, cluster)) {
        risks.add(expiry.get());
      }
    }
    return risks.stream().distinct().toList();
  }

  /** PostgreSQL logs nothing if a client leaves when it is asked for its password. */
  private static boolean agentNeedsPassword(Host host) {
    try {
      new LocalLogin(host.socket(), host.settings().superuser(), "", host.version())
          .probe(SqlSession.DATABASE);
      return false;
    } catch (SQLException e) {
      return ServerError.of(e).concernsPassword();
    }
  }

  private static boolean replicationNeedsPassword(Host host, ClusterState cluster)
      throws IOException {
    Collection<Address> peers = peers(host, cluster).values();
    if (peers.isEmpty()) {
      // The expiry may be the very reason why no standby is in service.
      return !Passfile.forReplication(host.settings()).isEmpty();
    }
    for (Address address : peers) {
      if (new Source(host, new Runner(host), address).asksForPassword()) {
        return true;
      }
    }
    return false;
  }

  private static Optional<OperationException> tryPeer(Host host, Address address) {
    try {
      new Source(host, new Runner(host), address).tryLogins();
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(OperationException.of(e));
    } catch (OperationException e) {
      return Optional.of(e);
    }
  }

  /** Returns whether a login has failed for a reason that time will not cure. */
  public static boolean isRejection(SQLException e) {
    return ServerError.of(e).rejectsRole();
  }

  public static Problem localFailure(Host host, SQLException e) {
    return Problem.of(
        ProblemCode.LOGIN_FAILED,
        "the agent could not open a new session (" + SqlSession.describe(e) + ")",
        LoginAdvice.forAgent(host, ServerError.of(e)));
  }

  public static Problem peerFailure(String peer, OperationException e) {
    return Problem.of(
        ProblemCode.LOGIN_FAILED,
        "this server could not follow or rewind from " + peer + ": " + e.text());
  }
}
