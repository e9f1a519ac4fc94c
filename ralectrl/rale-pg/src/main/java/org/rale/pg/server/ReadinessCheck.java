package org.rale.pg.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.host.Uptime;
import org.rale.pg.server.backup.ArchiveCheck;
import org.rale.pg.server.rejoin.RewindObstacles;
import org.rale.pg.server.session.DiscardingReceiver;
import org.rale.pg.server.session.LocalLogin;
import org.rale.pg.server.session.Logins;
import org.rale.pg.server.session.Row;
import org.rale.pg.server.session.Source;
import org.rale.pg.server.session.SqlSession;
import org.rale.postgres.Address;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Member;
import org.rale.postgres.Problem;
import org.rale.postgres.ProblemCode;
import org.rale.postgres.Text;

/**
 * Tries what the server would need after a failover, in either role. A round follows each visible
 * change, and otherwise comes every few minutes. One thread at a time may run it.
 *
 * <p>A start, a reload, a new database, and a change of servers or of their access rules count as
 * changes. While there are findings, a round comes every 15 s. Of more than 100 databases, a sample
 * is tried. The primary's agent restores the rights of the replication role itself.
 */
final class ReadinessCheck {
  private static final long INTERVAL_MS = 180_000;

  /** A finding should disappear soon after its cause. */
  private static final long REPEAT_MS = 15_000;

  /** With more databases, each round takes a sample, and those that had a finding. */
  private static final int MAX_DATABASES = 100;

  private static final int QUERY_TIMEOUT_MS = 30_000;

  /** A session in a template would keep CREATE DATABASE waiting. */
  private static final String DATABASES =
      "select datname from pg_database where datallowconn and not datistemplate and datconnlimit <>"
          + " -2";

  private static final String MISSING_LIBRARIES =
      """
      select string_agg(name, ', ' order by name)
        from (select distinct substr(probin, 9) as name from pg_proc
            where probin ^@ '$libdir/' and current_setting('dynamic_library_path') = '$libdir') l,
          (select setting || '/' as directory from pg_config where name = 'PKGLIBDIR') c
        where (pg_stat_file(directory || name || '.so', true)).size is null
          and (pg_stat_file(directory || name, true)).size is null
      """;

  private static final String COLLATION_CHANGED =
      """
      select datcollversion <> pg_database_collation_actual_version(oid) as changed,
          quote_ident(datname) as quoted_name
        from pg_database where datname = current_database()
      """;

  private final Host host;
  private volatile List<Problem> findings = List.of();
  private volatile long dueAt;
  private List<Object> circumstances = List.of();
  private Set<String> troubledDatabases = Set.of();
  private Set<String> failedLogins = Set.of();

  ReadinessCheck(Host host) {
    this.host = host;
  }

  /** Returns the result of the last round. Any thread may call it. */
  List<Problem> findings() {
    return findings;
  }

  /** Makes the next call of {@link #runIfDue} run a round. Any thread may call it. */
  void repeat() {
    dueAt = 0;
  }

  /**
   * Runs a round on a server that is in service.
   *
   * @param locked whether a login to a database waits for a lock. Another would take up a slot too
   */
  void runIfDue(ClusterState cluster, Predicate<String> locked) throws IOException {
    Map<String, Address> peers = Logins.peers(host, cluster);
    long postmaster = Disk.readNumber(host.state("postmaster"));
    List<Object> now =
        List.of(
            peers,
            cluster.members().stream().map(Member::accessRules).toList(),
            postmaster,
            areProgramsReplaced(postmaster),
            Disk.list(host.data().file("base")),
            host.data().file("postgresql.conf").toFile().lastModified(),
            Disk.list(host.data().file("pg_tblspc")),
            RewindObstacles.unreadable(host.data().path(), 1));
    if ((now.equals(circumstances) && Uptime.now() < dueAt) || locked.test(SqlSession.DATABASE)) {
      return;
    }
    circumstances = now;
    List<Problem> found = new ArrayList<>();
    boolean complete = tryDatabases(locked, found) && tryPeers(peers, found);
    checkFiles(postmaster, cluster.servers().size() > 1, found);
    new ArchiveCheck(host).run().ifPresent(found::add);
    if (complete && !peers.isEmpty() && host.settings().policy().usesStandIn()) {
      tryStandIn(found);
    }
    found.stream()
        .filter(each -> !findings.contains(each))
        .forEach(each -> host.log().warn(each.text()));
    findings = List.copyOf(found);
    dueAt = Uptime.now() + (complete && found.isEmpty() ? INTERVAL_MS : REPEAT_MS);
  }

  private void tryStandIn(List<Problem> found) {
    try {
      DiscardingReceiver.rehearse(LocalLogin.of(host));
    } catch (SQLException e) {
      // Its login falls back on the agent's own, which is tried separately.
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

  /** Returns false if a passing condition, such as a lock, has prevented the test. */
  private boolean tryDatabases(Predicate<String> locked, List<Problem> found) throws IOException {
    List<String> databases = new ArrayList<>();
    try (SqlSession session = SqlSession.openRegular(host, SqlSession.DATABASE)) {
      session.setTimeout(QUERY_TIMEOUT_MS);
      session.query(DATABASES).forEach(row -> databases.add(row.text()));

    } catch (SQLException e) {
      if (isPassing(e)) {
        findings.stream().filter(each -> each.code().impairsPrimary()).forEach(found::add);
        return false;
      }
      found.add(Logins.localFailure(host, e));
      return true;
    }
    Collections.shuffle(databases);
    Set<String> sample =
        new HashSet<>(databases.subList(0, Math.min(MAX_DATABASES, databases.size())));
    sample.addAll(troubledDatabases);
    troubledDatabases = new HashSet<>();
    for (String database : databases.stream().filter(sample::contains).sorted().toList()) {
      List<Problem> problems = locked.test(database) ? List.of() : tryDatabase(database);
      if (!problems.isEmpty()) {
        troubledDatabases.add(database);
      }
      // One example of each kind leaves room for the agent's other warnings.
      problems.stream()
          .filter(problem -> found.stream().noneMatch(other -> other.code() == problem.code()))
          .forEach(found::add);
    }
    return true;
  }

  private List<Problem> tryDatabase(String database) {
    List<Problem> problems = new ArrayList<>();
    try (SqlSession session = SqlSession.openRegular(host, database)) {
      String libraries = session.row(MISSING_LIBRARIES).text();
      if (!libraries.isEmpty()) {
        problems.add(
            Problem.of(
                ProblemCode.LIBRARY_MISSING,
                "the database %s needs the missing library %s".formatted(database, libraries),
                "install the extension's package here"));
      }
      Row collation = host.version() >= 15 ? session.row(COLLATION_CHANGED) : null;
      if (collation != null && collation.isTrue("changed")) {
        problems.add(
            Problem.of(
                ProblemCode.COLLATION_CHANGED,
                "the indexes of the database %s were built with another version of its collation"
                    .formatted(database),
                "install the same C and ICU libraries on all servers; if they have changed, reindex"
                    + " it and run ALTER DATABASE %s REFRESH COLLATION VERSION"
                        .formatted(collation.text("quoted_name"))));
      }
    } catch (SQLException e) {
      // pg_hba.conf may keep the superuser out of an application's database.
      if (!isPassing(e) && !String.valueOf(e.getSQLState()).startsWith("28")) {
        problems.add(
            Problem.of(
                ProblemCode.DATABASE_UNUSABLE,
                "the database %s cannot be opened (%s)".formatted(database, SqlSession.describe(e)),
                "install what it needs here, such as its locale, and run rale-pg restart"));
      }
    }
    return problems;
  }

  /** A lost connection, a lock, a limit, a conflict with replay, or a database that was dropped. */
  private static boolean isPassing(SQLException e) {
    String state = e.getSQLState();
    return state == null || state.matches("(08|3D|40|53|55|57)...");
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
