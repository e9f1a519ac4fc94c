package org.rale.pg.supervisor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Text;
import org.rale.pg.backup.ArchiveCheck;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.Interval;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.host.Uptime;
import org.rale.pg.rejoin.RewindObstacles;
import org.rale.pg.server.fencing.Postmaster;
import org.rale.pg.server.session.DiscardingReceiver;
import org.rale.pg.server.session.LocalLogin;
import org.rale.pg.server.session.Logins;
import org.rale.pg.server.session.Source;
import org.rale.pg.server.session.SqlSession;
import org.rale.pg.site.SiteLimits;

/**
 * Tries what the server would need after a failover, in either role. A round follows each visible
 * change, and otherwise comes every few minutes. One thread at a time may run it.
 *
 * <p>A start, a reload, a new or altered database, and a change of servers or of their access rules
 * count as changes. While there are findings, a round comes every 15 s. The primary's agent
 * restores the rights of the replication role itself.
 */
final class ReadinessCheck {
  private static final long INTERVAL_MS = 180_000;

  /** A finding should disappear soon after its cause. */
  private static final long REPEAT_MS = 15_000;

  private final Host host;
  private final DatabaseCheck databases;
  private volatile List<Problem> databaseFindings = List.of();
  private volatile List<Problem> otherFindings = List.of();

  /** The run of the server in which the databases are being examined, and in which all were. */
  private @Nullable Postmaster examining;

  private volatile @Nullable Postmaster examined;
  private volatile long dueAt;
  private List<Object> circumstances = List.of();
  private final Interval allDatabases = new Interval(INTERVAL_MS);
  private Set<String> failedLogins = Set.of();

  ReadinessCheck(Host host) {
    this.host = host;
    this.databases = new DatabaseCheck(host);
  }

  /** Returns the result of the last round. Any thread may call it. */
  List<Problem> findings() {
    return Stream.concat(databaseFindings.stream(), otherFindings.stream()).toList();
  }

  /** Returns whether the findings cover every database of this run. Any thread may call it. */
  boolean hasExamined(Postmaster server) {
    return server.equals(examined);
  }

  /** Examines all databases that are due, and nothing else. */
  void examineAll(Postmaster server) {
    boolean ran;
    do {
      ran = examine(server);
    } while (ran && databases.hasNextBatch());
  }

  /** Examines the next databases. Returns false if a passing condition prevents that. */
  private boolean examine(Postmaster server) {
    if (!server.equals(examining)) {
      examining = server;
      databases.forgetExamined();
    }
    boolean ran =
        !server.lockedLogins().test(SqlSession.DATABASE) && databases.run(server::lockedLogins);
    databaseFindings = logNew(databaseFindings, databases.findings());
    if (ran && databases.isComplete()) {
      examined = server;
    }
    return ran;
  }

  private List<Problem> logNew(List<Problem> before, List<Problem> found) {
    found.stream()
        .filter(each -> !before.contains(each))
        .forEach(each -> host.log().warn(each.text()));
    return List.copyOf(found);
  }

  /** Makes the next call of {@link #runIfDue} run a round. Any thread may call it. */
  void repeat() {
    dueAt = 0;
  }

  /**
   * Runs a round on a server that is in service.
   *
   * @param catalog see {@link SharedCatalogs#databases}. A database's directory would not do,
   *     because it appears long before the database does
   */
  void runIfDue(ClusterState cluster, String catalog, Postmaster server) throws IOException {
    Map<String, Address> peers = Logins.peers(host, cluster);
    long postmaster = Disk.readNumber(host.state("postmaster"));
    List<Object> now =
        List.of(
            peers,
            cluster.members().stream().map(AgentReport::accessRules).toList(),
            // A finding that the primary shares must not bar a standby for minutes.
            cluster.members().stream().filter(AgentReport::barred).map(AgentReport::name).toList(),
            postmaster,
            areProgramsReplaced(postmaster),
            catalog,
            host.roles(),
            cluster.site().state(),
            host.data().file("postgresql.conf").toFile().lastModified(),
            Disk.list(host.data().file("pg_tblspc")),
            RewindObstacles.unreadable(host.data().path(), 1));
    boolean changed = !now.equals(circumstances) || dueAt == 0;
    // A login that waits for a lock would take up a connection.
    if (!(changed || Uptime.now() >= dueAt || databases.isUnfinished())
        || server.lockedLogins().test(SqlSession.DATABASE)) {
      return;
    }
    circumstances = now;
    if (allDatabases.due() || changed) {
      databases.startOver();
    }
    boolean ran = examine(server);
    List<Problem> found = new ArrayList<>();
    boolean complete = tryPeers(peers, found) && ran;
    found.addAll(Logins.risks(host, cluster));
    checkFiles(postmaster, cluster.servers().size() > 1 || cluster.site().isPaired(), found);
    new SiteLimits(host).compare(cluster).ifPresent(found::add);
    if (cluster.site().state().follows()) {
      new ArchiveCheck(host).runBeforePromotion().ifPresent(found::add);
    } else if (cluster.site().keepsBackups()) {
      new ArchiveCheck(host).run().ifPresent(found::add);
    }
    if (complete && !peers.isEmpty() && host.settings().policy().usesStandIn()) {
      tryStandIn(found);
    }
    otherFindings = logNew(otherFindings, found);
    dueAt =
        Uptime.now()
            + (complete && findings().isEmpty() && !databases.hasSkipped()
                ? INTERVAL_MS
                : REPEAT_MS);
  }

  private void tryStandIn(List<Problem> found) {
    try {
      DiscardingReceiver.rehearse(LocalLogin.of(host));
    } catch (SQLException e) {
      // The stand-in's login falls back on the agent's own, which is tried separately.
      if (SqlSession.TOO_MANY_CONNECTIONS.equals(e.getSQLState())) {
        found.add(
            Problem.of(
                ProblemCode.TASK_FAILED,
                "no WAL sender is free for the stand-in, so commits may wait for a checkpoint when"
                    + " a standby is lost",
                "raise max_wal_senders"));
      }
    }
  }

  /** A server may just have failed, so only a login that fails twice in a row is a finding. */
  private boolean tryPeers(Map<String, Address> peers, List<Problem> found) throws IOException {
    Set<String> failedBefore = failedLogins;
    failedLogins = new HashSet<>();
    for (Map.Entry<String, Address> peer : peers.entrySet()) {
      try {
        long version = new Source(host, new Runner(host), peer.getValue()).rehearse();
        if (version / 10_000 == host.version() && version > ownVersion()) {
          found.add(
              Problem.of(
                  ProblemCode.MINOR_VERSION_OLDER,
                  "%s runs a newer minor release of PostgreSQL".formatted(peer.getKey()),
                  "install it here, and run rale-pg restart"));
        }
      } catch (OperationException e) {
        failedLogins.add(peer.getKey());
        if (failedBefore.contains(peer.getKey())) {
          found.add(Logins.peerFailure(peer.getKey(), e));
        }
      }
    }
    return failedLogins.isEmpty();
  }

  private long ownVersion() {
    try (SqlSession session = SqlSession.openRegular(host, SqlSession.DATABASE)) {
      return Text.number(session.row("show server_version_num").text());
    } catch (SQLException e) {
      return Long.MAX_VALUE;
    }
  }

  private void checkFiles(long postmaster, boolean hasPeers, List<Problem> found)
      throws IOException {
    RewindObstacles.find(host.data().path())
        .filter(each -> hasPeers || each.code() != ProblemCode.REWIND_IMPOSSIBLE)
        .ifPresent(found::add);
    if (areProgramsReplaced(postmaster)) {
      found.add(
          Problem.of(
              ProblemCode.PROGRAMS_REPLACED,
              "PostgreSQL's programs were replaced after it started",
              "run rale-pg restart --node " + host.settings().node()));
    }
  }

  private static boolean areProgramsReplaced(long postmaster) {
    try {
      return Files.readSymbolicLink(Path.of("/proc/" + postmaster + "/exe"))
          .toString()
          .endsWith(" (deleted)");
    } catch (IOException e) {
      return false;
    }
  }
}
