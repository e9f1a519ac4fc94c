package org.rale.process.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;

/**
 * The administrator and the applications of a cluster's {@link Database}, and what they expect of
 * it.
 */
public final class Users {
  /** A rehearsal names one file at a time, and is repeated every 15 s. */
  private static final Duration REHEARSAL = Duration.ofSeconds(30);

  private static final int MOST_PREPARED = 3;

  private static final Pattern FALSE_ALARM =
      Pattern.compile(
          "counted bad pages|collation|invalidated the slot|wraparound|read_only is on|has lost a"
              + " right");

  private static final String RESTRICT_REPLICATION_ROLE =
      """
      do $$ begin
        execute (select string_agg(format('alter role %I set %s', rolname, setting), ';')
          from pg_roles, unnest(array['default_transaction_isolation = serializable',
            'default_transaction_read_only = on', 'statement_timeout = 1', 'idle_session_timeout = 1',
            'client_min_messages = debug5', 'client_encoding = SJIS', 'exit_on_error = on']) setting
          where rolreplication and not rolsuper);
      end $$
      """;

  /** The {@link Load} has a judge of its own. */
  private static final String CONTENTS =
      """
      select relname, md5(query_to_xml(format('select md5(string_agg(md5(t::text), null order by md5(t::text))) from %I t', relname), false, false, '')::text)
      from pg_class
      where relnamespace = 'public'::regnamespace and relkind = 'r' and relpersistence = 'p' and relname <> 'load'
      union all select datname, '' from pg_database order by 1
      """;

  private final PgCluster cluster;
  private final Database database;
  private final List<String> prepared = new ArrayList<>();

  /** Creates the tables, and follows the advice of check. */
  public Users(PgCluster cluster) {
    this.cluster = cluster;
    database = cluster.spec().database();
    if (database.has(Trait.TABLESPACE_VOLUME)) {
      cluster
          .primary()
          .sql(
              "create tablespace space location '" + DatabaseFiles.TABLESPACE + "'",
              "set default_tablespace = space",
              Work.SCHEMA);
    } else {
      cluster.primary().sql(Work.SCHEMA);
    }
    if (database.has(Trait.UNUSUAL_SESSIONS)) {
      cluster.primary().sql(RESTRICT_REPLICATION_ROLE);
    }
    removeWhatCheckNames(DatabaseFiles.lostAndFound(database));
  }

  /** A directory that goes unnamed stays, and must then cause no clone. */
  private void removeWhatCheckNames(List<String> directories) {
    Duration limit = REHEARSAL.multipliedBy(directories.size());
    long end = System.nanoTime() + limit.toNanos();
    Until.holds(
        "the rehearsals have had their time",
        limit.plus(Until.PATIENCE),
        () -> {
          boolean left = false;
          for (Server server : cluster.servers()) {
            String problems = cluster.store().diagnosis().about(server.name()).toString();
            for (String directory : directories.stream().filter(server::exists).toList()) {
              left = true;
              if (problems.contains(directory.substring(Server.VOLUME.length()))) {
                server.shellAsRoot("rmdir %1$s; sync $(dirname %1$s)".formatted(directory));
              }
            }
          }
          return !left || System.nanoTime() > end;
        });
  }

  /** Gets all work going before a fault. */
  public void work(int round) {
    Server primary = cluster.primary();
    if (database.prepares()) {
      if (prepared.size() == MOST_PREPARED) {
        primary.sql("commit prepared '" + prepared.remove(0) + "'");
      }
      primary.sql(
          "begin",
          database.work().contains(Work.PREPARED_SAVEPOINTS)
              ? "call savepoints()"
              : "insert into batch values (0)",
          "prepare transaction '" + round + "'");
      prepared.add(Integer.toString(round));
    }
    database.work().forEach(work -> work.resume(cluster));
    if (round % 2 == 1) {
      // As every five minutes. The next recovery then begins in the middle of the work.
      primary.sql("checkpoint");
      awaitReplay(primary);
      cluster.standbys().forEach(standby -> standby.yields("checkpoint", ""));
    }
  }

  private static void awaitReplay(Server primary) {
    primary.awaitSql(
        "select bool_and(replay_lsn >= '"
            + primary.sql("select pg_current_wal_flush_lsn()")
            + "') from pg_stat_replication where state = 'streaming'",
        "t");
  }

  /**
   * Requires that no stray file has falsified a table. The work may go on, and a standby that
   * admits no session is left to {@link #judge}.
   */
  public void requireNoStrayFiles() {
    awaitReplay(cluster.primary());
    cluster.servers().stream()
        .filter(server -> server.yields("select 1", "1"))
        .forEach(Users::requireNoStrayFiles);
  }

  private static void requireNoStrayFiles(Server server) {
    List<String> damage = new ArrayList<>();
    // Replay can cancel a query.
    Until.holds(
        "the tables of " + server + " can be read",
        () -> {
          damage.addAll(StrayFiles.damageOn(server));
          return true;
        });
    assertThat(damage).as("tables that stray files have falsified on " + server).isEmpty();
  }

  /** Ends the work, and requires that all servers have the same, sound data. */
  public void judge() {
    cluster.servers().forEach(Work::stop);
    if (database.prepares()) {
      requirePrepared(cluster.primary());
      // A standby shows them only once it is promoted.
      for (Server next : cluster.standbys()) {
        next.ralePg("switchover", "--to", next.name(), "--yes").require();
        requirePrepared(cluster.awaitProtection());
      }
      prepared.forEach(name -> cluster.primary().sql("commit prepared '" + name + "'"));
    }
    // Its snapshot opens the standbys that have waited for the work.
    cluster.primary().sql("checkpoint");
    Server primary = cluster.awaitHealthy();
    assertThat(cluster.servers())
        .as("false alarms of damage")
        .noneMatch(server -> FALSE_ALARM.matcher(server.agentLog().text()).find());
    assertThat(cluster.store().diagnosis().problems())
        .map(Problem::code)
        .doesNotContain(
            ProblemCode.BACKUP_MISDATED,
            ProblemCode.BAD_PAGES,
            ProblemCode.CONFIGURATION_INVALID,
            ProblemCode.LOGIN_AT_RISK,
            ProblemCode.READ_ONLY_BY_DEFAULT,
            ProblemCode.WRAPAROUND_APPROACHING,
            ProblemCode.COLLATION_CHANGED,
            ProblemCode.CONFIGURATION_INVALID,
            ProblemCode.READ_ONLY_BY_DEFAULT,
            ProblemCode.WRAPAROUND_APPROACHING,
            ProblemCode.WRAPAROUND_STOP,
            ProblemCode.BACKUP_MISDATED,
            ProblemCode.LOGIN_AT_RISK,
            ProblemCode.SLOT_LOST,
            ProblemCode.STORE_TOO_FEW_VOTERS,
            ProblemCode.VIRTUAL_ADDRESS_MISSING);
    awaitReplay(primary);
    for (Server server : cluster.servers()) {
      requireNoStrayFiles(server);
      Until.holds(
          server + " has the same tables as " + primary,
          () -> server.sql(CONTENTS).equals(primary.sql(CONTENTS)));
      server.run("pg_amcheck", "--heapallindexed", "postgres").require();
      if (database.has(Trait.OWN_FILES)) {
        assertThat(List.of("notes", "scripts/nightly", "dump"))
            .as("the administrator's files on " + server)
            .allMatch(file -> server.read(Server.DATA + "/" + file).startsWith(server.name()));
      }
    }
  }

  private void requirePrepared(Server primary) {
    assertThat(primary.sql("select gid from pg_prepared_xacts").lines())
        .as("the prepared transactions on " + primary)
        .containsExactlyInAnyOrderElementsOf(prepared);
  }
}
