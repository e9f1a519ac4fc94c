package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;
import org.rale.process.lab.Advice;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Runbook;
import org.rale.process.lab.Server;
import org.rale.process.lab.Versions;
import org.rale.process.lab.WithCluster;

/** Damage that PostgreSQL knows of is reported, and refuses no switchover. */
@WithCluster(servers = 2, mode = "on")
class DamageIT {
  private static final String RUNBOOK = "Upgrade the operating system";

  @ClusterTest
  @Versions(oldestAndNewest = true)
  void badPagesAreReportedUntilTheyAreRepairedEvenAfterACrash(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    spoilTable(primary, standby, "first");
    Advice counted = Advice.on(primary, "has counted bad pages");
    assertThat(primary.ralePg("switchover").require())
        .contains(standby + ": PostgreSQL has counted bad pages");
    cluster.awaitHealthy().sql("drop table first");
    counted.follow("select pg_stat_reset");

    spoilTable(standby, primary, "second");
    primary.awaitProblem(ProblemCode.BAD_PAGES);
    primary.postgres().kill().awaitExit();
    Advice.on(standby, "had counted bad pages").follow("rale-pg reinit");
    cluster.awaitHealthy();
    primary.awaitSql("select count(*) from second", "1");
    Until.holds("the mark is gone", () -> !primary.exists(Server.DATA + ".bad-pages"));
  }

  private static void spoilTable(Server primary, Server standby, String table) {
    String file =
        primary.sql(
            "create table %s as select 1".formatted(table),
            "checkpoint",
            "select pg_relation_filepath('%s')".formatted(table));
    String end = primary.sql("select pg_current_wal_flush_lsn()");
    standby.awaitSql("select pg_last_wal_replay_lsn() >= '" + end + "'", "t");
    // The page must come from the disk.
    standby.ralePg("restart").require();
    standby.shell(
        "echo spoiled | dd of=%s/%s bs=1 seek=4000 conv=notrunc".formatted(Server.DATA, file));
    assertThat(standby.run("psql", "-Xc", "table " + table).requireExit(1))
        .contains("invalid page");
  }

  /** The standby's C library gets another version, in which the locale has other rules. */
  @ClusterTest
  @Versions(oldestAndNewest = true)
  void runbookForANewOperatingSystemRebuildsTheIndexes(PgCluster cluster) {
    Server former = cluster.primary();
    Server upgraded = cluster.standby();
    for (Server server : cluster.servers()) {
      server.shellAsRoot(
          """
          cp -a /usr/lib/locale/C.utf8 /run/C.utf8
          mount -t tmpfs -o mode=755 lab /usr/lib/locale
          cp -a /run/C.utf8 /usr/lib/locale/C.utf8
          cp -a /run/C.utf8 /usr/lib/locale/en_US.utf8
          """);
    }
    former.sql(
        "create collation english (locale = 'en_US.utf8')",
        "create collation unindexed (locale = 'en_US.utf8')",
        "create table users (name text collate english primary key, note text collate unindexed)",
        "insert into users select case i % 2 when 0 then upper(md5(i::text)) else md5(i::text) end"
            + " from generate_series(1, 1000) i");
    upgradeSystem(cluster, upgraded);
    assertThat(upgraded.awaitProblem(ProblemCode.COLLATION_CHANGED).message())
        .endsWith("the collation public.english");
    cluster.store().awaitProblem(ProblemCode.NO_FAILOVER_CANDIDATE);
    assertThat(former.ralePg("check").requireExit(1).replaceAll("\\s+", " "))
        .contains(upgraded.name() + " sorts text differently from the primary");
    assertThat(former.ralePg("switchover").succeeded()).isFalse();
    assertThat(cluster.primary()).isSameAs(former);

    Runbook runbook =
        new Runbook("operate/UPGRADE.md", Map.of("node", upgraded.name(), "database", "postgres"));
    cluster.expectDisruption("switchover");
    assertThat(
            upgraded.shellAsRoot(
                "export RALE_PG_CONFIG="
                    + Server.AGENT_CONF
                    + "\n"
                    + runbook.commands(RUNBOOK, "an upgraded standby")))
        .contains("the collation public.english");
    upgraded.awaitNoProblem(ProblemCode.COLLATION_CHANGED);
    assertThat(
            upgraded.sql(
                "insert into users table users on conflict do nothing",
                "select count(*) from users"))
        .isEqualTo("1000");

    former.awaitProblem(ProblemCode.COLLATION_CHANGED);
    upgradeSystem(cluster, former);
    Until.holds("check passes", () -> former.ralePg("check").succeeded());
  }

  private static void upgradeSystem(PgCluster cluster, Server server) {
    Fault stop = server.stopAgent();
    server.shellAsRoot(
        """
        rm -r /usr/lib/locale/en_US.utf8
        localedef --no-archive -i en_US -f UTF-8 /usr/lib/locale/en_US.utf8
        cc -shared -fPIC -xc -o /run/newer.so - <<<'const char *gnu_get_libc_version(void) { return "2.99"; }'
        """);
    server.preload("/run/newer.so");
    stop.heal();
    Until.holds(server + " streams", () -> cluster.primary().waitsFor(server));
  }
}
