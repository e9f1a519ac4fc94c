package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.process.lab.Server.DATA;

import java.time.Duration;
import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;

/** An agent destroys nothing that it did not create. */
class ForeignFilesIT {
  private static final Duration SEVERAL_POLLS = Duration.ofSeconds(3);

  @ClusterTest
  void dataDirectoryWithDifferentSystemIdentifierIsReportedAndLeftAlone(PgCluster cluster) {
    Server standby = cluster.standby();
    whileStopped(standby, "mv data mine; initdb -N -k -A peer -D data; touch data/precious");
    standby.awaitProblem(ProblemCode.SYSTEM_ID_MISMATCH);
    Until.remains(
        "the database is left alone",
        SEVERAL_POLLS,
        () ->
            standby.exists(DATA + "/precious")
                && !standby.exists(DATA + "/postmaster.opts")
                && !standby.exists(DATA + ".new"));

    whileStopped(standby, "rm -r data; mv mine data");
    standby.awaitStreaming();
    Until.holds("the agent trusts its own data", () -> !standby.exists(DATA + ".unmanaged"));
  }

  @ClusterTest
  void cloneOverwritesNeitherParentOfADataDirectoryNorUnknownStagingDirectory(PgCluster cluster) {
    Server standby = cluster.standby();
    whileStopped(standby, "mv data main; mkdir data; mv main data");
    standby.awaitProblem(ProblemCode.INVALID_DATA_DIRECTORY);
    Until.remains(
        "the directory is left alone",
        SEVERAL_POLLS,
        () -> standby.exists(DATA + "/main/PG_VERSION") && !standby.exists(DATA + ".new"));

    whileStopped(
        standby,
        "mv data/main .; mv -T main data; mkdir data.new; touch data.new/precious; rale-pg --config"
            + " "
            + Server.AGENT_CONF
            + " reinit");
    assertThat(standby.awaitProblem(ProblemCode.CLONE_FAILED).text()).contains(DATA + ".new");
    assertThat(standby.path(DATA + ".new/precious")).exists();
    assertThat(standby.path(DATA + "/PG_VERSION")).exists();

    // This is what a clone leaves if it is interrupted between its two renames.
    whileStopped(
        standby,
        """
        rm data.new/precious data.reinit
        touch data/rale-pg.replaced data/precious data.making
        mv data data.replaced
        """);
    standby.awaitStreaming();
    assertThat(standby.path(DATA + "/precious")).exists();
    assertThat(standby.cloneCount()).isZero();
  }

  @ClusterTest
  void tablespaceAndLogInsideDataDirectorySurviveRewindAndClone(PgCluster cluster) {
    Server former = cluster.primary();
    // A clone keeps the tablespace elsewhere, so pg_rewind will find it missing on its source.
    for (Server standby : cluster.standbys()) {
      standby.stopAgent();
      standby.run("rm", "-r", DATA).require();
    }
    former.run("mkdir", DATA + "/space", DATA + "/log").require();
    former.sql(
        "set synchronous_commit = local",
        "create tablespace space location '" + DATA + "/space'",
        "create table spaced tablespace space as select generate_series(1, 1000)",
        "vacuum freeze analyze spaced");
    cluster.recover();
    former.write(DATA + "/log/crash.log", "last words");

    Fault crash = former.divergeAndKill();
    cluster.awaitNewPrimary(former);
    crash.heal();
    assertInnerFilesSurvive(cluster, former);
    assertThat(former.rewindCount()).isOne();
    assertThat(former.cloneCount()).isZero();

    former.ralePg("reinit").require();
    Until.holds(former + " is cloned", () -> former.cloneCount() == 1);
    assertInnerFilesSurvive(cluster, former);
  }

  private static void assertInnerFilesSurvive(PgCluster cluster, Server server) {
    cluster.awaitHealthy();
    Until.holds("the replaced data are removed", () -> !server.exists(DATA + ".replaced"));
    assertThat(server.sql("select count(*) from spaced")).isEqualTo("1000");
    assertThat(server.read(DATA + "/log/crash.log")).isEqualTo("last words");
  }

  private static void whileStopped(Server server, String script) {
    server.stopAgent();
    server.shell("cd " + Server.VOLUME + "; " + script);
    server.startAgent();
  }
}
