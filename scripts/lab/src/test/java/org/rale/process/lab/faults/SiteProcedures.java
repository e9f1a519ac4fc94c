package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.Stream;
import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;
import org.rale.process.lab.Baseline;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Result;
import org.rale.process.lab.Server;
import org.rale.process.lab.Session;
import org.rale.process.lab.TwoSites;

/**
 * What happens to two sites, and what their administrator then does. Each procedure begins while
 * one site follows the other, and returns when one does again.
 */
record SiteProcedures(TwoSites sites) {
  /** Longer than an election takes once nothing prevents it. */
  static final Duration WATCH = Duration.ofSeconds(3);

  private static final String BACKUP = Machine.SHARED + "/rale.backup";

  static Result demote(PgCluster site, String... options) {
    return site.runningServer().ralePg(command("demote", options));
  }

  static Result promote(PgCluster site, String... options) {
    return site.runningServer().ralePg(command("promote", options));
  }

  static String[] command(String name, String... options) {
    return Stream.concat(Stream.of("site", name, "--yes"), Stream.of(options))
        .toArray(String[]::new);
  }

  /**
   * The site is lost with commits that the other lacks. It boots without the line, and stays out.
   */
  void survive(PgCluster lost) {
    PgCluster survivor = sites.other(lost);
    Fault cut = sites.trunk().cut();
    lost.awaitWritesAfter(Duration.ofMillis(300));
    Fault outage = sites.powerOff(lost);
    cut.heal();
    long received =
        survivor.servers().stream().mapToLong(SiteProcedures::rowsOn).max().orElseThrow();
    Fault rest = survivor.load().rest();
    promote(survivor, "--force").require();
    assertThat(rowsOn(survivor.primary())).isGreaterThanOrEqualTo(received);
    rest.heal();
    survivor.awaitHealthy();

    cut = sites.trunk().cut();
    outage.heal();
    lost.awaitStore();
    lost.store().awaitProblem(ProblemCode.SITE_UNCONFIRMED);
    assertThat(lost.runningServer().ralePg("check").requireExit(2)).contains("site confirm");
    cut.heal();
    lost.store().awaitProblem(ProblemCode.SITE_SUPERSEDED);
    demote(lost).require();
    sites.awaitFollowing(lost);
    assertThat(sites.requireLostCommitsKept(lost)).isPositive();
  }

  private static long rowsOn(Server server) {
    return Long.parseLong(server.sql("select count(*) from load"));
  }

  /** The following site is promoted with --both-write. Both write until one of them is demoted. */
  void drill(PgCluster follower, PgCluster demoted) {
    PgCluster production = sites.other(follower);
    Baseline before = production.baseline();
    Fault cut = sites.trunk().cut();
    Fault both = sites.allowBothToWrite();
    promote(follower, "--force", "--both-write").require();
    follower.awaitHealthy();
    Baseline rehearsal = follower.baseline();

    cut.heal();
    production.store().awaitProblem(ProblemCode.SITES_BOTH_WRITE);
    follower.store().awaitProblem(ProblemCode.SITES_BOTH_WRITE);
    production.awaitWritesAfter(WATCH);
    before.assertSamePrimary();
    rehearsal.assertSamePrimary();

    if (demoted == production) {
      assertThat(demote(demoted).requireExit(1)).contains("s OF COMMITS", "--force");
    }
    demote(demoted, "--force").require();
    both.heal();
    sites.awaitFollowing(demoted);
    assertThat(sites.requireLostCommitsKept(demoted)).isPositive();
  }

  /** The link fails in the middle of a switch, so the demoted site is promoted again. */
  void takeBack(PgCluster writer) {
    PgCluster follower = sites.other(writer);
    demote(writer).require();
    Fault cut = sites.trunk().cut();
    promote(writer, "--force").require();
    writer.awaitHealthy();
    cut.heal();
    // This site has last heard of the demotion.
    promote(follower).requireExit(1);
    sites.awaitFollowing(follower);
  }

  /** The primary is killed just after only the other site has received some of its WAL. */
  void failOverBehind(PgCluster follower) {
    PgCluster writer = sites.other(follower);
    Server former = writer.primary();
    String sender = "select pid from pg_stat_replication where application_name = '%s'";
    String beyond;
    try (Session session = former.connect("postgres")) {
      long local = Long.parseLong(session.sql(sender.formatted(writer.standby())));
      // Otherwise the agent could go on alone, and then the standby could not take over.
      former.agent().and(former.process(local)).signal("STOP");
      beyond =
          session.sql(
              "set synchronous_commit = local", "select pg_logical_emit_message(true, 'lab', '')");
    }
    for (Server server : follower.servers()) {
      server.awaitSql("select pg_last_wal_replay_lsn() >= '" + beyond + "'", "t");
    }
    Fault crash = former.killAgentAndPostgres();
    writer.awaitNewPrimary(former);
    crash.heal();
    sites.awaitFollowing(follower);
  }

  static void backUpStore(PgCluster site) {
    site.witness().shell("rm -f " + BACKUP);
    site.witness().ralectrl("BACKUP", BACKUP).require();
  }

  /** Puts the last backup in place, while the agents run. */
  static void restoreStore(PgCluster site) {
    site.machines().forEach(Machine::stopRaled);
    StoreRestoreIT.restore(site, BACKUP);
    Until.holds("the store of " + site + " answers", () -> !site.store().get("system").isEmpty());
  }
}
