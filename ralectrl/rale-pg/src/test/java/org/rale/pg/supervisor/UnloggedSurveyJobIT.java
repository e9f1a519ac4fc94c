package org.rale.pg.supervisor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.UnloggedTables;
import org.rale.pg.server.session.SqlSession;

@JobTests
final class UnloggedSurveyJobIT {
  private static UnloggedTables survey(TestCluster cluster, TestServer primary) {
    cluster.put(Key.SURVEY.path(), "1");
    UnloggedSurvey survey = new UnloggedSurvey(primary.host(), Runnable::run, () -> {});
    return survey.poll(cluster.state());
  }

  @Test
  void onlyTablesWithRowsAreNamedInEveryDatabase(TestCluster cluster) throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    primary.sql("create database \"Other one\"");
    primary.sql("create database closed allow_connections false");
    primary.sql(
        """
        create unlogged table unused (id serial primary key);
        create unlogged table emptied (id serial);
        insert into emptied default values;
        delete from emptied
        """);
    assertThat(survey(cluster, primary).withFilled(false))
        .isEqualTo(new UnloggedTables(1, List.of(), false));

    primary.sql(
        """
        create table parted (id int) partition by list (id);
        create unlogged table part partition of parted default;
        insert into parted values (1)
        """);
    try (SqlSession other = SqlSession.open(primary.host(), "Other one")) {
      other.query("create unlogged table public.\"it's \"\"%s\"\"; $$\" as select 1");
    }

    primary.awaitBackground(
        "it reports them",
        () -> {
          UnloggedTables found = cluster.state().leader().agent().inventory().unlogged();
          return found != null && found.survey() == 1;
        });
    assertThat(cluster.state().leader().agent().inventory().unlogged().names())
        .containsExactly(
            "public.\"it's \"\"%s\"\"; $$\" in the database \"Other one\"",
            "public.part in the database postgres");
  }

  @Test
  void whatCannotBeExaminedCountsAsHavingRows(TestCluster cluster) throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    primary.sql("create database closed");
    try (SqlSession closed = SqlSession.open(primary.host(), "closed")) {
      closed.query("create unlogged table public.hidden as select 1");
    }
    primary.sql("alter database closed allow_connections false");
    primary.sql("create unlogged table busy as select 1; create unlogged table next as select 1");

    try (SqlSession locker = primary.session()) {
      locker.query("begin; lock public.busy");
      assertThat(survey(cluster, primary).names())
          .satisfiesExactly(
              name -> assertThat(name).contains("closed, which could not be examined"),
              name -> assertThat(name).contains("public.busy", "may have rows"),
              name -> assertThat(name).isEqualTo("public.next in the database postgres"));
    }

    for (int number = 0; number < UnloggedTables.MAX_NAMES; number++) {
      primary.sql("create unlogged table t" + number + " as select 1");
    }
    assertThat(survey(cluster, primary).more()).isTrue();
  }

  @Test
  void ownersFunctionsRunWithTheOwnersRights(TestCluster cluster) throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    primary.sql(
        """
        create role tenant;
        create unlogged table mine as select 1 as id;
        alter table mine owner to tenant;
        create function key() returns int immutable language sql as 'select 1';
        create index on mine ((id + key()));
        create or replace function key() returns int immutable language plpgsql
          as 'begin raise ''called by %'', current_user; end'
        """);

    assertThat(survey(cluster, primary).names()).singleElement().asString().contains("by tenant");
  }

  @Test
  void sequenceIsNamedOnceItHasBeenUsed(TestCluster cluster) throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    assumeTrue(primary.host().version() >= 15, "there are no unlogged sequences");
    primary.sql(
        "create unlogged sequence idle; create unlogged sequence used; select nextval('used')");

    assertThat(survey(cluster, primary).names())
        .containsExactly("the sequence public.used in the database postgres");
  }
}
