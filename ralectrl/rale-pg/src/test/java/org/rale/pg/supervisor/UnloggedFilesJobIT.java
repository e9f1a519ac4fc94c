package org.rale.pg.supervisor;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.UnloggedTables;
import org.rale.pg.host.Disk;
import org.rale.pg.server.session.SqlSession;

@JobTests
final class UnloggedFilesJobIT {
  private static boolean hasData(TestServer server) {
    return UnloggedFiles.haveData(server.data().path(), server.host().version());
  }

  @Test
  void onlyRowsAreDataAndALockDoesNotHideThem(TestCluster cluster) throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    primary.sql(
        """
        create table logged as select 1;
        create unlogged table cache (id serial primary key, body text, doc jsonb, place point);
        create index on cache using hash (body);
        create index on cache using brin (id);
        create index on cache using gin (doc);
        create index on cache using gist (place);
        create index on cache using spgist (place)
        """);
    assertThat(hasData(primary)).as("empty, with indexes").isFalse();

    primary.sql("insert into cache default values");
    assertThat(hasData(primary)).as("a row that is only in memory").isTrue();
    try (SqlSession locker = primary.session()) {
      locker.query("begin; lock public.cache");
      primary.awaitBackground(
          "the agent reports the data",
          () -> {
            UnloggedTables found = cluster.state().leader().agent().inventory().unlogged();
            return found != null && found.filled();
          });
    }

    primary.sql("truncate cache");
    assertThat(hasData(primary)).as("truncated").isFalse();
    primary.sql("insert into cache default values; delete from cache");
    primary.sql("vacuum cache");
    assertThat(hasData(primary)).as("vacuumed").isFalse();

    primary.sql("insert into cache default values");
    UnloggedFiles files = new UnloggedFiles(primary.host(), Runnable::run);
    assertThat(files.poll(7)).isTrue();
    primary.sql("alter table cache set logged");
    assertThat(files.poll(8)).as("the result of an earlier time as the primary").isFalse();
    assertThat(hasData(primary)).as("logged").isFalse();
  }

  @Test
  void tablespacesCountButNotTheFilesOfAnotherVersion(TestCluster cluster) throws Exception {
    TestServer primary = cluster.primary(Layout.LINKED);
    Path space = Disk.list(primary.data().file("pg_tblspc")).getFirst();
    Path former = Files.createDirectories(space.resolve("PG_13_202007201/5"));
    Files.createFile(former.resolve("16400_init"));
    Files.write(former.resolve("16400"), new byte[8192]);
    assertThat(hasData(primary)).isFalse();

    String name = primary.value("select spcname from pg_tablespace where oid >= 16384");
    primary.sql("create unlogged table far tablespace " + name + " as select 1");
    assertThat(hasData(primary)).isTrue();
  }
}
