package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.rale.process.Until;
import org.rale.process.lab.Alone;
import org.rale.process.lab.Baseline;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Job;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Result;
import org.rale.process.lab.Server;
import org.rale.process.lab.Session;
import org.rale.process.lab.Versions;
import org.rale.process.lab.WithCluster;

/** PostgreSQL's own regression suite, a workload that was not written with RALE in mind. */
class RegressionSuiteIT {
  private static final String SOURCE = "rale.lab.source";
  private static final String DATABASE = "regression";
  private static final String SUITE = Machine.SHARED + "/suite";

  /** The plain server has no standby, repository or certificate. */
  private static final String SETTINGS =
      """
      select format('%s = %L', name, case name when 'archive_command' then 'true' else setting end)
      from pg_settings where source in ('configuration file', 'command line')
        and name !~ '^(synchronous_standby_names|synchronized_standby_slots|ssl.*)$'
      """;

  /** The position of each logged sequence. One that cycles may skip to any value. */
  private static final String SEQUENCES =
      """
      select seqrelid::regclass,
        coalesce(pg_sequence_last_value(seqrelid), seqstart::numeric - seqincrement) * sign(seqincrement::numeric)
      from pg_sequence join pg_class on oid = seqrelid where relpersistence = 'p' and not seqcycle
      """;

  @ClusterTest
  @Alone
  @EnabledIfSystemProperty(
      named = SOURCE,
      matches = ".+",
      disabledReason = "it needs PostgreSQL's source; see scripts/lab/regress")
  // The suite of version 14 creates a tablespace in a directory that only the primary has.
  @Versions(since = 15)
  // Without this setting, the suite skips prepared transactions.
  @WithCluster(settings = "max_prepared_transactions = 10", limitSeconds = 1800)
  void suiteRunsAsOnPlainPostgresqlAndItsDatabaseSurvivesFailoverRewindAndRestore(
      PgCluster cluster) {
    buildSuite(cluster.client());
    Server first = BackupRestoreIT.enableBackups(cluster, "02:00");
    String expected = runOnPlainServer(cluster.client(), first);

    Baseline before = cluster.baseline();
    String results = runSuite(first);
    assertSameFiles(first, expected, results);
    Dump original = Dump.of(first, "original");
    assertThat(original.sequences()).isNotEmpty();
    original.assertSameOn(cluster.standby(), first, "replicated");
    awaitBackupAfterTablespaces(first);
    before.assertUndisturbed();

    Fault crash =
        first.divergeAndKill(
            DATABASE, "delete from onek; truncate tenk2; create table diverged as select 1");
    Server second = cluster.awaitNewPrimary(first);
    original.assertSameOn(second, second, "promoted");

    crash.heal();
    assertThat(cluster.awaitHealthy()).isSameAs(second);
    assertThat(first.rewindCount()).as("rewinds").isOne();
    assertThat(first.cloneCount()).as("clones").isZero();
    original.assertSameOn(first, second, "rewound");

    BackupRestoreIT.Moment target = BackupRestoreIT.Moment.now(cluster);
    second.sql("drop database " + DATABASE);
    second.ralePg(target.restore()).require();
    cluster.load().requireRestored(second, target.before(), target.after());
    Server restored = cluster.awaitHealthy();
    cluster.servers().forEach(server -> original.assertSameOn(server, restored, "restored"));
  }

  /** Packages of PostgreSQL have the suite's driver, but not its C functions. */
  private static void buildSuite(Machine machine) {
    String source = System.getProperty(SOURCE);
    assertThat(machine.run("grep", "^PACKAGE_VERSION=", source + "/configure").require())
        .as("the version of the source, which must be the server's")
        .isEqualTo("PACKAGE_VERSION='%s'", machine.shell("postgres -V").split(" ")[2]);
    machine.run("cp", "-r", source + "/src/test/regress", SUITE).require();
    machine.shell(
        """
        chmod -R u+w %1$s
        cd %1$s
        # A server that was built with glibc before 2.26 includes this header.
        touch xlocale.h
        cc -shared -fPIC -D_GNU_SOURCE -I. -I"$(pg_config --includedir-server)" -I"$(pg_config --includedir)" \
          -o regress.so regress.c
        ln -sf "$(pg_config --pkglibdir)"/{autoinc.so,refint.so,pgxs/src/test/regress/pg_regress} .
        """
            .formatted(SUITE));
  }

  private static String runOnPlainServer(Machine machine, Server model) {
    machine.shell("initdb --data-checksums --auth-local=peer plain");
    // Unlike psql, the JDBC driver overrides some settings for its session.
    machine.append(
        Machine.HOME + "/plain/postgresql.conf", model.startSql(SETTINGS).await().require());
    machine.shell("pg_ctl start -D plain -l " + machine.logs() + "/postgresql.log");
    String results = runSuite(machine);
    machine.shell("pg_ctl stop -D plain -m immediate; rm -r plain");
    return results;
  }

  /**
   * Requires that all tests pass, and returns the directory with their output. That may still
   * differ, because a test can have several expected files, as for skipping itself.
   */
  private static String runSuite(Machine machine) {
    String output = machine.logs() + "/regress";
    Job suite =
        machine.start(
            SUITE + "/pg_regress",
            "--bindir=",
            "--inputdir=" + SUITE,
            "--dlpath=" + SUITE,
            "--schedule=" + SUITE + "/parallel_schedule",
            "--outputdir=" + output);
    Until.holds(
        "the suite has ended on " + machine, Duration.ofMinutes(15), () -> !suite.isRunning());
    assertThat(suite.await().require()).containsPattern("All \\d{3,} tests passed");
    return output + "/results";
  }

  /**
   * The suite creates and drops tablespaces. A restore can't replay that, so the agent must take a
   * backup by itself.
   */
  private static void awaitBackupAfterTablespaces(Server primary) {
    String newer =
        "find %s/backup/main -name backup.manifest -newer %s/pg_tblspc"
            .formatted(BackupRestoreIT.REPOSITORY, Server.DATA);
    Until.holds("a backup follows the last tablespace", () -> !primary.shell(newer).isEmpty());
  }

  private static void assertSameFiles(Machine machine, String expected, String actual) {
    Result diff = machine.run("diff", "--text", "--recursive", "--unified", expected, actual);
    assertThat(diff.succeeded())
        .withFailMessage("%s differs from %s:%n%.4000s", actual, expected, diff.output())
        .isTrue();
  }

  /** The roles and all databases except postgres, which the judges keep writing to. */
  private record Dump(String file, Map<String, BigDecimal> sequences) {
    static Dump of(Server server, String name) {
      String file = server.logs() + "/" + name + ".sql";
      // The key of \restrict is random.
      server.shell(
          """
          set -o pipefail
          pg_dumpall --exclude-database=postgres --no-unlogged-table-data |
            grep -avE '^(.(un)?restrict |SELECT pg_catalog.setval)' >%s
          """
              .formatted(file));
      try (Session session = server.connect(DATABASE)) {
        return new Dump(
            file,
            session
                .sql(SEQUENCES)
                .lines()
                .map(row -> row.split("\\|"))
                .collect(Collectors.toMap(row -> row[0], row -> new BigDecimal(row[1]))));
      }
    }

    void assertSameOn(Server server, Server primary, String stage) {
      if (server != primary) {
        String end = primary.sql("select pg_current_wal_lsn()");
        server.awaitSql("select pg_last_wal_replay_lsn() >= '" + end + "'", "t");
      }
      Dump later = of(server, stage);
      assertSameFiles(server, file, later.file);
      sequences.forEach((name, reached) ->
          assertThat(later.sequences.get(name))
              .as("the %s sequence %s on %s", stage, name, server)
              .isGreaterThanOrEqualTo(reached));
    }
  }
}
