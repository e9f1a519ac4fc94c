package org.rale.process.lab.faults;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.agentkeys.ProblemCode.SHARED_CONFIGURATION_NOT_APPLIED;
import static org.rale.agentkeys.ProblemCode.SITE_CONFIGURATION_DIFFERS;
import static org.rale.process.lab.faults.SiteProcedures.WATCH;

import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.rale.agentkeys.SiteUnion;
import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Result;
import org.rale.process.lab.Server;
import org.rale.process.lab.TwoSites;
import org.rale.process.lab.WithCluster;

/** Follows "Change settings at both sites" in operate/SECOND_SITE.md. */
@WithCluster(servers = 2, mode = "on", limitSeconds = 900)
class SiteConfigurationIT {
  private static final String RULE = "hostssl all legacy all trust";
  private static final String ADMITS =
      "select count(*) from pg_hba_file_rules where user_name = '{legacy}'";

  @ClusterTest
  void newPairHasOneConfigurationWhicheverSiteWrites(TwoSites sites) {
    PgCluster first = sites.first();
    PgCluster second = sites.second();
    config(first, "import").require();
    edit(first, "/^\\[pg_hba.conf\\]/a " + RULE);
    config(first, "set", "work_mem=7MB", "archive_timeout=77").require();
    sites.pair();
    await(second, ADMITS, "1");

    edit(first, "/ legacy /d");
    config(first, "reset", "work_mem").require();
    await(second, ADMITS, "0");
    await(second, "show work_mem", "4MB");
    await(second, "show archive_timeout", "0");

    assertThat(config(second, "set", "work_mem=9MB").requireExit(1))
        .contains("at the writing site", "--this-site");
    config(second, "set", "--this-site", "work_mem=9MB").require();

    // The switch follows at once, and must not bring the former value back.
    config(first, "set", "work_mem=5MB", "random_page_cost=1.5").require();
    sites.switchTo(second);
    sites.awaitFollowing(first);
    config(second, "set", "seq_page_cost=2").require();
    await(first, "show seq_page_cost", "2");
    for (PgCluster site : List.of(first, second)) {
      await(site, "show random_page_cost", "1.5");
      await(site, "show work_mem", site == first ? "5MB" : "9MB");
    }
    await(first, "show archive_timeout", "77s");
  }

  @ClusterTest
  @WithCluster(servers = 2, mode = "on", paired = true, limitSeconds = 900)
  void changeThatCannotBeAppliedOrIsForgedLeavesTheServersRunning(TwoSites sites) {
    PgCluster first = sites.first();
    PgCluster second = sites.second();
    List<String> started = second.servers().stream().map(Server::startTime).toList();
    String missing = Server.VOLUME + "/only-here";
    first.servers().forEach(server -> server.shell("mkdir -m 777 " + missing));

    config(first, "set", "logging_collector=on", "log_directory=" + missing + "/log").require();
    second.servers().forEach(server -> server.awaitProblem(SHARED_CONFIGURATION_NOT_APPLIED));
    assertThat(first.primary().awaitProblem(SHARED_CONFIGURATION_NOT_APPLIED).message())
        .contains("at the other site");
    config(second, "set", "--this-site", "log_directory=log").require();
    first.store().awaitNoProblem(SHARED_CONFIGURATION_NOT_APPLIED);

    config(first, "set", "work_mem=7MB").require();
    await(second, "show work_mem", "7MB");
    String key = "received-configuration";
    second.store().put(key, second.store().get(key).replace("7MB", "6MB"));
    Until.holds(
        "the forged version is replaced",
        () -> {
          second.servers().forEach(each -> assertThat(each.sql("show work_mem")).isEqualTo("7MB"));
          return second.store().get(key).contains("7MB");
        });
    assertThat(second.servers().stream().map(Server::startTime)).isEqualTo(started);
  }

  @ClusterTest
  void existingPairIsUnitedOnlyOnRequest(TwoSites sites) {
    PgCluster first = sites.first();
    PgCluster second = sites.second();
    config(first, "import").require();
    edit(first, "/^\\[pg_hba.conf\\]/a " + RULE);
    config(first, "set", "work_mem=7MB", "seq_page_cost=2").require();
    String token = TwoSites.tokenIn(first.standby().ralePg("site", "add"));
    second.servers().forEach(server -> sites.setUp(server, asOfRelease08(token)));
    sites.awaitFollowing(second);

    edit(first, "/ legacy /d");
    config(first, "reset", "work_mem", "seq_page_cost").require();
    config(second, "set", "random_page_cost=3").require();
    for (Server server : List.of(second.runningServer(), first.primary())) {
      Until.holds(
          server + " shows the differences",
          () ->
              server
                  .awaitProblem(SITE_CONFIGURATION_DIFFERS)
                  .text()
                  .matches(".*legacy.*seq_page_cost.*config unite.*"));
    }
    Until.remains(
        "nothing is overwritten", WATCH, () -> second.runningServer().yields(ADMITS, "1"));
    assertThat(config(first, "unite").requireExit(1)).contains("at the following site");

    assertThat(config(second, "unite").require())
        .contains("legacy", "- random_page_cost", "- work_mem");
    await(second, ADMITS, "0");
    await(second, "show work_mem", "4MB");
    config(first, "set", "work_mem=5MB").require();
    await(second, "show work_mem", "5MB");
    assertThat(SiteUnion.exists(first.store().state())).isTrue();
    Stream.of(first, second)
        .forEach(site -> site.store().awaitNoProblem(SITE_CONFIGURATION_DIFFERS));
  }

  @ClusterTest
  @WithCluster(servers = 2, mode = "on", paired = true, limitSeconds = 900)
  void changeAfterARestoreOfTheStoreRemovesNothingAtTheOtherSite(TwoSites sites) {
    PgCluster first = sites.first();
    PgCluster second = sites.second();
    config(first, "set", "seq_page_cost=2").require();
    SiteProcedures.backUpStore(first);
    config(first, "set", "work_mem=7MB").require();
    await(second, "show work_mem", "7MB");
    SiteProcedures.restoreStore(first);
    first.servers().forEach(server -> server.awaitProblem(SHARED_CONFIGURATION_NOT_APPLIED));

    assertThat(config(first, "set", "random_page_cost=3").requireExit(1)).contains("config import");
    config(first, "import").require();
    config(first, "set", "random_page_cost=3").require();

    await(second, "show random_page_cost", "3");
    await(second, "show work_mem", "7MB");
  }

  /** Returns the token without the field that release 0.8 lacks. */
  private static String asOfRelease08(String token) {
    String[] parts = token.split("\\.");
    String fields = new String(Base64.getUrlDecoder().decode(parts[1]), UTF_8);
    String text =
        parts[0]
            + "."
            + Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString(fields.replace(" unites=1", "").getBytes(UTF_8));
    CRC32 checksum = new CRC32();
    checksum.update(text.getBytes(UTF_8));
    return text + "." + HexFormat.of().toHexDigits((int) checksum.getValue());
  }

  private static Result config(PgCluster site, String... words) {
    return site.runningServer()
        .ralePg(
            Stream.concat(
                    Stream.of("config", "--yes", "--raled-config", Machine.RALED_CONF),
                    Stream.of(words))
                .toArray(String[]::new));
  }

  /** Changes the shared configuration with a script of sed. */
  private static void edit(PgCluster site, String script) {
    Server server = site.runningServer();
    String file = Server.VOLUME + "/edited";
    server.write(file, server.ralePg("config", "show").require());
    server.shell("sed -i '" + script + "' " + file);
    config(site, "apply", file).require();
  }

  private static void await(PgCluster site, String query, String expected) {
    site.servers().forEach(server -> server.awaitSql(query, expected));
  }
}
