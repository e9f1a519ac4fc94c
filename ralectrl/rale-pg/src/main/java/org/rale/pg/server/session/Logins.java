package org.rale.pg.server.session;

import java.io.IOException;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.postgres.Address;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Member;
import org.rale.postgres.Problem;
import org.rale.postgres.ProblemCode;

/** Tries the agent's logins to PostgreSQL, here and on the other servers. It may take seconds. */
public final class Logins {
  /** A rule or a password, no password to send, or a database that is missing or closed. */
  private static final String REJECTIONS = "28...|08004|3D000|55000";

  private Logins() {}

  /** Returns the other servers that are in service. */
  public static Map<String, Address> peers(Host host, ClusterState cluster) {
    Map<String, Address> peers = new TreeMap<>();
    for (Member member : cluster.members()) {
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
        .forEach(
            (name, address) ->
                tryPeer(host, address)
                    .flatMap(first -> tryPeer(host, address))
                    .ifPresent(error -> failures.put(name, peerFailure(name, error))));
    return failures;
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
    return String.valueOf(e.getSQLState()).matches(REJECTIONS);
  }

  public static Problem localFailure(Host host, SQLException e) {
    return Problem.of(
        ProblemCode.LOGIN_FAILED,
        "the agent could not open a new session (" + SqlSession.describe(e) + ")",
        ("let pg_hba.conf admit %s to the database postgres over the Unix socket, by peer or with"
                + " a password from passfile")
            .formatted(host.settings().superuser()));
  }

  public static Problem peerFailure(String peer, OperationException e) {
    return Problem.of(
        ProblemCode.LOGIN_FAILED,
        "this server could not follow or rewind from " + peer + ": " + e.text());
  }
}
