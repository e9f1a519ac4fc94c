package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.process.lab.faults.SiteProcedures.WATCH;
import static org.rale.process.lab.faults.SiteProcedures.demote;
import static org.rale.process.lab.faults.SiteProcedures.promote;

import java.util.List;
import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.TwoSites;
import org.rale.process.lab.WithCluster;

/**
 * {@code rale-pg site promote --drill}. The clients of the drill's site keep looking for a primary,
 * and the judge of the two sites objects if they commit while production does.
 */
@WithCluster(servers = 2, mode = "on", paired = true, limitSeconds = 900)
class DrillIT {
  private static final String HAS_TABLE = "select to_regclass('public.drill') is not null";
  private static final String HOOKS = Server.HOME + "/hooks";

  @ClusterTest
  void productionIgnoresADrillEvenAcrossARebootAndADrillCanTakeOver(TwoSites sites) {
    PgCluster production = sites.first();
    PgCluster site = sites.second();
    for (Server server : site.servers()) {
      server.shell("install -m 666 /dev/null " + HOOKS);
      server.reconfigureAgent(
          "on_promote = echo promote >>" + HOOKS, "on_demote = echo demote >>" + HOOKS);
    }
    Server publisher = production.primary();
    publisher.sql(
        "create subscription feed connection 'host=/nonexistent' publication feed"
            + " with (connect = false)",
        "alter subscription feed enable");
    sites.awaitFollowing(site);

    assertThat(begin(site))
        .contains("feed in the database postgres", "DROP SUBSCRIPTION", "port=15432");
    assertThat(publisher.ralePg("client-config", "libpq", "--both-sites").requireExit(1))
        .contains("port of a drill");
    assertThat(site.runningServer().ralePg("client-config", "libpq", "--both-sites").require())
        .doesNotContain("15432");
    production.store().awaitProblem(ProblemCode.SITE_NOT_FOLLOWING);
    assertThat(demote(production).requireExit(1)).contains("drill");
    assertThat(demote(production, "--drill").requireExit(1)).contains("holds no drill");
    assertThat(promote(site).requireExit(1)).contains("holds a drill");
    site.runningServer().ralePg("site", "remove", "--yes").requireExit(1);
    site.runningServer().ralePg("switchover", "--yes").require();
    // In a drill, the health check that restartAgent waits for must fail.
    Server tested = primaryOf(site);
    tested.endAgent("USR1");
    tested.awaitInCharge(tested.startAgent());
    Until.holds(tested + " has a live agent", () -> tested.httpStatus("/liveness") == 200);
    requireConfined(site);

    sites.powerOff(production).heal();
    production.healAll();
    production.awaitHealthy();
    production.awaitWritesAfter(WATCH);

    demote(site, "--drill").require();
    sites.awaitFollowing(site);
    for (Server server : site.servers()) {
      assertThat(server.sql(HAS_TABLE)).isEqualTo("f");
      assertThat(server.sql("show port")).isEqualTo("5432");
      assertThat(server.shell("cat " + HOOKS)).isEmpty();
      Until.holds(server + " serves reads", () -> server.httpStatus("/replica") == 200);
      server.shell("rm -r " + Server.DATA + ".kept-*");
    }

    Fault rest = production.load().rest();
    begin(site);
    Fault outage = sites.powerOff(production);
    rest.heal();
    assertThat(promote(site, "--force").require()).contains("THE TEST'S WRITES STAY");
    Server primary = site.awaitHealthy();
    assertThat(primary.sql(HAS_TABLE)).isEqualTo("t");
    assertThat(primary.httpStatus("/primary")).isEqualTo(200);
    Until.holds("on_promote has run", () -> primary.shell("cat " + HOOKS).equals("promote"));

    outage.heal();
    production.healAll();
    production.store().awaitProblem(ProblemCode.SITE_SUPERSEDED);
    demote(production).require();
    sites.awaitFollowing(production);
    sites.requireLostCommitsKept(production);
  }

  @ClusterTest
  void drillIsRefusedUnlessItsPortIsOpenAndNeedsForceOnACutLine(TwoSites sites) {
    PgCluster site = sites.second();
    Server closed = site.servers().getLast();
    Server peer = site.servers().getFirst();
    for (Server caller : List.of(sites.first().primary(), peer)) {
      Fault firewall =
          closed
              .link()
              .dropIncoming(
                  "ip saddr %s tcp dport %d".formatted(caller.address(), Server.DRILL_PORT));
      assertThat(closed.ralePg("site", "promote", "--drill", "--force", "--yes").requireExit(1))
          .contains(caller == peer ? "of this site cannot reach" : "of production cannot reach");
      firewall.heal();
      site.servers().forEach(server -> server.awaitSql("show port", "5432"));
      sites.awaitFollowing(site);
      assertThat(site.store().state().site().drillsFrom()).isZero();
    }

    Fault cut = sites.trunk().cut();
    assertThat(promote(site, "--drill").requireExit(1)).contains("--force");
    assertThat(promote(site, "--drill", "--force").require()).contains("DOES NOT ANSWER");
    requireConfined(site);
    cut.heal();
    demote(site, "--drill").require();
    sites.awaitFollowing(site);
  }

  /** Returns what the command has printed. */
  private static String begin(PgCluster site) {
    String output = promote(site, "--drill").require();
    primaryOf(site).sql("create table public.drill ()");
    site.servers().forEach(server -> server.awaitSql(HAS_TABLE, "t"));
    requireConfined(site);
    return output;
  }

  private static Server primaryOf(PgCluster site) {
    return site.server(site.store().state().holder());
  }

  private static void requireConfined(PgCluster site) {
    for (Server server : site.servers()) {
      server.awaitSql("show rale.drill", "on");
      assertThat(server.run("pg_isready", "-h", server.address()).requireExit(2)).contains(":5432");
      assertThat(List.of("/primary", "/replica", "/read-only", "/readiness", "/health", "/cluster"))
          .allMatch(route -> server.httpStatus(route) == 503);
      assertThat(server.httpStatus("/liveness")).isEqualTo(200);
      assertThat(server.sql("select count(*) from pg_stat_activity where backend_type ~ 'logical'"))
          .isEqualTo("0");
    }
  }
}
