package org.rale.pg.supervisor;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Confinement;
import org.rale.pg.server.fencing.Postmaster;
import org.rale.pg.server.session.SqlSession;

/** No database escapes the rehearsal. */
@JobTests
final class ReadinessJobIT {
  private static final String BREAK =
      "update pg_database set datallowconn = true, datcollate = 'xx_XX' where datname = 'shop'";

  @Test
  void databaseIsRehearsedAfterItsCommitThoughItsDirectoryIsOlder(TestCluster cluster)
      throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    server.sql("create database shop allow_connections false");
    ReadinessCheck check = new ReadinessCheck(server.host());
    Postmaster postmaster = new Postmaster(server.host(), 0);
    postmaster.refresh();
    try (SqlSession agent = server.session();
        SqlSession creator = server.session()) {
      String before = SharedCatalogs.read(agent).databases();
      creator.query("vacuum freeze pg_database");
      creator.query("begin; " + BREAK);
      assertThat(SharedCatalogs.read(agent).databases()).isEqualTo(before);
      check.runIfDue(cluster.state(), before, postmaster);
      assertThat(check.findings()).isEmpty();

      creator.query("commit");
      String after = SharedCatalogs.read(agent).databases();
      server.await(
          "it names the database",
          () -> {
            check.runIfDue(cluster.state(), after, postmaster);
            return check.findings().toString().contains("shop cannot be opened");
          });
    }
  }

  @Test
  void standbyIsExaminedAfterEachStartEvenWithoutAPrimary(TestCluster cluster) throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    TestServer standby = cluster.standbyOf(primary);
    standby.awaitBackground("it is examined", () -> standby.poll().examined());
    assertThat(standby.warnings()).doesNotContain(ProblemCode.COLLATION_CHANGED);
    primary.sql("create collation english from \"C\"");
    primary.sql("create table words (word text collate english primary key)");
    primary.sql(
        "update pg_collation set collcollate = 'en_US', collversion = '1' where collname ="
            + " 'english'");
    standby.catchUp(primary);
    standby.stop();
    primary.stop();

    assertThat(standby.poll(new Command.Start(null, "", false, Confinement.NONE)).examined())
        .isFalse();
    standby.awaitBackground("it is examined again", () -> standby.poll().examined());
    assertThat(standby.warnings()).contains(ProblemCode.COLLATION_CHANGED);
  }

  @Test
  void lockedDatabaseIsExaminedInTheNextRound(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    server.sql("create database shop");
    server.sql(BREAK);
    DatabaseCheck check = new DatabaseCheck(server.host());
    server.await("a round has run", () -> check.run(() -> "shop"::equals));
    assertThat(check.hasSkipped()).isTrue();

    server.await("none is left", () -> check.run(() -> database -> false) && !check.hasSkipped());
    assertThat(check.findings())
        .extracting(Problem::code)
        .containsExactly(ProblemCode.DATABASE_UNUSABLE);
  }
}
