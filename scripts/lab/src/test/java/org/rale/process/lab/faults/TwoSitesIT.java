package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.process.lab.faults.SiteProcedures.WATCH;
import static org.rale.process.lab.faults.SiteProcedures.backUpStore;
import static org.rale.process.lab.faults.SiteProcedures.demote;
import static org.rale.process.lab.faults.SiteProcedures.promote;
import static org.rale.process.lab.faults.SiteProcedures.restoreStore;

import java.util.List;
import java.util.stream.Stream;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SiteState;
import org.rale.process.Until;
import org.rale.process.lab.Baseline;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Job;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.TwoSites;
import org.rale.process.lab.Versions;
import org.rale.process.lab.WithCluster;
import org.rale.process.lab.faults.BackupRestoreIT.Moment;

/** The commands of {@code rale-pg site}. Two sites are expensive, so each test has many steps. */
@WithCluster(servers = 2, mode = "on", paired = true, limitSeconds = 900)
class TwoSitesIT {
  private static final String SLOTS =
      "select count(*) from pg_replication_slots where slot_type = 'physical'";

  @ClusterTest
  @WithCluster(servers = 2, mode = "on", limitSeconds = 900)
  @Versions(oldestAndNewest = true)
  void sitesArePairedSwitchedThereAndBackAndSurviveADisaster(TwoSites sites) {
    Baseline before = sites.first().baseline();
    sites.pair();
    before.assertSamePrimary();
    for (PgCluster target : List.of(sites.second(), sites.first())) {
      sites.switchTo(target);
      sites.awaitFollowing(sites.other(target)).awaitSql(SLOTS + " and active", "3");
    }
    requireNoFurtherClone(sites);
    assertThat(servers(sites).map(Server::rewindCount)).containsOnly(0L);
    new SiteProcedures(sites).survive(sites.first());
  }

  @ClusterTest
  void siteThatBootsWithoutTheLineWritesOnceItIsConfirmed(TwoSites sites) {
    PgCluster first = sites.first();
    SiteState before = stateOf(first);
    Fault cut = sites.trunk().cut();
    sites.powerOff(first).heal();
    first.awaitStore();
    first.store().awaitProblem(ProblemCode.SITE_UNCONFIRMED);
    Until.remains("the first site waits", WATCH, () -> hasNoPrimary(first));

    first.runningServer().ralePg(SiteProcedures.command("confirm")).require();
    first.awaitWritesAfter(WATCH);
    assertThat(stateOf(first)).isEqualTo(before);
    cut.heal();
    sites.awaitFollowing(sites.second());
  }

  @ClusterTest
  void serversThatAreAheadRewindAfterAFailoverAtEitherSite(TwoSites sites) {
    Baseline before = sites.first().baseline();
    Fault outage = sites.powerOff(sites.second());
    sites.first().awaitWritesAfter(WATCH);
    outage.heal();
    sites.awaitFollowing(sites.second());
    before.assertUndisturbed();

    failOverBehind(sites, sites.second());
    sites.switchTo(sites.second());
    sites.awaitFollowing(sites.first());
    failOverBehind(sites, sites.first());
    requireNoFurtherClone(sites);
  }

  private static void failOverBehind(TwoSites sites, PgCluster follower) {
    var logs = follower.servers().stream().map(server -> server.agentLog().fromNow()).toList();
    new SiteProcedures(sites).failOverBehind(follower);
    assertThat(logs).allMatch(log -> log.count("rewound to") == 1);
  }

  @ClusterTest
  void bothSitesWriteAfterADrillUntilEitherIsDemoted(TwoSites sites) {
    assertThat(promote(sites.second(), "--force").requireExit(1)).contains("--both-write");
    assertThat(stateOf(sites.second()).follows()).isTrue();
    new SiteProcedures(sites).drill(sites.second(), sites.second());

    // After a drill, a production site that boots stays out until it is promoted again.
    Fault both = sites.allowBothToWrite();
    promote(sites.second(), "--force", "--both-write").require();
    sites.second().awaitHealthy();
    sites.powerOff(sites.first());
    both.heal();
    sites.healAll();
    sites.first().store().awaitProblem(ProblemCode.SITE_SUPERSEDED);
    assertThat(sites.first().runningServer().ralePg("check").requireExit(2))
        .contains("rale-pg site demote");
    Until.remains("the first site stays out", WATCH, () -> hasNoPrimary(sites.first()));
    demote(sites.second(), "--force").require();
    sites.awaitFollowing(sites.second());
    assertThat(sites.requireLostCommitsKept(sites.second())).isPositive();

    new SiteProcedures(sites).drill(sites.second(), sites.first());
  }

  @ClusterTest
  void replacedSiteStopsEvenAcrossARebootAndCanBeChosenAfterAll(TwoSites sites) {
    PgCluster first = sites.first();
    PgCluster second = sites.second();
    Fault cut = sites.trunk().cut();
    Fault both = sites.allowBothToWrite();
    promote(second, "--force").require();
    second.awaitHealthy();
    Baseline takeover = second.baseline();
    first.awaitWritesAfter(WATCH);

    cut.heal();
    Until.holds("the first site has stopped", () -> hasNoPrimary(first));
    first.store().awaitProblem(ProblemCode.SITE_SUPERSEDED);
    both.heal();
    cut = sites.trunk().cut();
    sites.powerOff(first).heal();
    first.awaitStore();
    first.store().awaitProblem(ProblemCode.SITE_SUPERSEDED);
    Until.remains("the first site stays out", WATCH, () -> hasNoPrimary(first));
    cut.heal();
    takeover.assertSamePrimary();

    assertThat(demote(second, "--force").require()).contains("WRITES AGAIN");
    first.awaitHealthy();
    sites.awaitFollowing(second);
    assertThat(sites.requireLostCommitsKept(second)).isPositive();
  }

  @ClusterTest
  void switchIsRefusedOnACutLinkAndCanBeKilledRepeatedAndTakenBack(TwoSites sites) {
    PgCluster first = sites.first();
    PgCluster second = sites.second();
    Baseline before = first.baseline();
    Fault cut = sites.trunk().cut();
    assertThat(demote(first).requireExit(1)).contains("--force");
    cut.heal();
    sites.awaitFollowing(second);
    before.assertUndisturbed();

    killOnceItHasWritten(first, "demote");
    demote(first).require();
    for (PgCluster site : List.of(first, second)) {
      site.store().awaitProblem(ProblemCode.SITES_BOTH_FOLLOW);
      assertThat(site.runningServer().ralePg("check").requireExit(2))
          .contains("rale-pg site promote");
    }
    // Only the site that was not demoted last may promote without force.
    promote(first).requireExit(1);
    cut = sites.trunk().cut();
    promote(second).requireExit(1);
    assertThat(List.of(first, second)).allMatch(site -> stateOf(site).follows());
    cut.heal();
    killOnceItHasWritten(second, "promote");
    promote(second).require();
    sites.awaitFollowing(first);

    new SiteProcedures(sites).takeBack(second);
    requireNoFurtherClone(sites);
  }

  private static void killOnceItHasWritten(PgCluster site, String command) {
    SiteState before = stateOf(site);
    Server server = site.runningServer();
    Job job = server.startRalePg(SiteProcedures.command(command));
    Until.holds(
        "site " + command + " has written",
        () -> !job.isRunning() || !stateOf(site).equals(before));
    server.process(job.pid()).trySignal("KILL");
    assertThat(stateOf(site)).as(job.await().output()).isNotEqualTo(before);
  }

  @ClusterTest
  void restoredOrEmptiedStoreChangesTheRoleOfNeitherSite(TwoSites sites) {
    backUpStore(sites.first());
    backUpStore(sites.second());
    sites.switchTo(sites.second());
    sites.awaitFollowing(sites.first());
    for (PgCluster site : List.of(sites.first(), sites.second())) {
      // The other site must not be needed to correct the store.
      SiteState state = stateOf(site);
      Fault cut = sites.trunk().cut();
      restoreStore(site);
      Until.holds(site + " has its state again", () -> stateOf(site).equals(state));
      cut.heal();
      sites.awaitFollowing(sites.first());
    }
    sites.first().store().deleteAll();
    Until.holds("the first site follows again", () -> stateOf(sites.first()).follows());
    sites.awaitFollowing(sites.first());
    sites.switchTo(sites.first());
    sites.awaitFollowing(sites.second());
    requireNoFurtherClone(sites);
  }

  @ClusterTest
  void restoreAtOneSiteIsTakenOnlyOnRequestAndEachSiteHasItsOwnBackups(TwoSites sites) {
    PgCluster first = sites.first();
    PgCluster second = sites.second();
    Server primary = BackupRestoreIT.enableBackups(first, "never");
    sites.awaitFollowing(second);
    Moment target = Moment.now(first);
    primary.sql("create table orders as select 'later' as item");
    sites.awaitFollowing(second);

    primary.ralePg(target.restore()).require();
    first.load().requireRestored(first.awaitHealthy(), target.before(), target.after());
    second.servers().forEach(each -> each.awaitProblem(ProblemCode.SITE_DATABASE_REPLACED));
    first.awaitWritesAfter(WATCH);
    for (Server server : second.servers()) {
      assertThat(server.sql("table orders")).isEqualTo("later");
      server.ralePg("reinit", "--yes").require();
      TwoSites.awaitCommitOn(server, first);
      server.awaitProblem(ProblemCode.DIVERGED_DATA_KEPT);
    }
    sites.awaitFollowing(second);

    // The sites share no directory, so the same name is another repository.
    Server server = second.runningServer();
    server.shell("mkdir " + BackupRestoreIT.REPOSITORY);
    server
        .ralePg("backup", "enable", "--repository", BackupRestoreIT.REPOSITORY, "--yes")
        .require();
    sites.awaitFollowing(second);
    assertThat(server.shell("find " + BackupRestoreIT.REPOSITORY + " -name '0000*'")).isEmpty();
    sites.switchTo(second);
    sites.awaitFollowing(first);
    Until.holds(
        "the second site has a backup",
        () ->
            second.servers().stream()
                .anyMatch(each -> each.agentLog().count("took the backup") > 0));
    second.primary().ralePg("backup", "verify", "--yes").require();
    // A site that follows still has the use of its backups.
    Server follower = first.runningServer();
    follower.ralePg("backup", "verify", "--yes").require();
    assertThat(follower.ralePg("backup", "take", "--yes").requireExit(1)).contains("site follows");
  }

  @ClusterTest
  void passwordIsReplacedAndThePairingIsEnded(TwoSites sites) {
    PgCluster first = sites.first();
    Baseline before = first.baseline();
    Server primary = first.primary();
    String verifier = "select rolpassword from pg_authid where rolname = 'rale_site'";
    String former = primary.sql(verifier);
    String token = TwoSites.tokenIn(primary.ralePg("site", "add", "--new-password"));
    Until.holds("the password has changed", () -> !primary.sql(verifier).equals(former));
    primary.sql(
        "select pg_terminate_backend(pid) from pg_stat_activity where usename = 'rale_site'");
    sites.second().runningServer().setupToFollow(token).require();
    sites.awaitFollowing(sites.second());

    sites.second().runningServer().ralePg("site", "remove", "--yes").requireExit(1);
    assertThat(primary.sql(SLOTS)).isEqualTo("3");
    first.standby().ralePg("site", "remove", "--yes").require();
    primary.awaitSql(SLOTS, "1");
    primary.awaitSql(verifier, "");
    primary.awaitSql("select count(*) from pg_stat_replication", "1");
    Until.remains("the second site elects nobody", WATCH, () -> hasNoPrimary(sites.second()));
    before.assertUndisturbed();
    sites.giveUp(sites.second());
  }

  private static SiteState stateOf(PgCluster site) {
    return site.store().state().site().state();
  }

  private static boolean hasNoPrimary(PgCluster site) {
    return site.servers().stream().noneMatch(Server::isPrimary);
  }

  private static Stream<Server> servers(TwoSites sites) {
    return Stream.concat(sites.first().servers().stream(), sites.second().servers().stream());
  }

  /** The logs begin after the clones of the pairing. */
  private static void requireNoFurtherClone(TwoSites sites) {
    assertThat(servers(sites).map(Server::cloneCount)).containsOnly(0L);
  }
}
