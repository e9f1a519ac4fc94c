package org.rale.pg.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.rale.pg.backup.TestCopy;
import org.rale.pg.host.Runner;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestRepository;
import org.rale.pg.supervisor.TestServer;

@JobTests
final class CopyCommandsJobIT {
  @Test
  void printedCommandsBringBackEveryPartitionOrNothing(TestCluster cluster) throws Exception {
    TestRepository repository = TestRepository.create(cluster, Layout.PLAIN);
    TestServer primary = repository.primary();
    primary.sql(
        """
        create schema old;
        create table "Orders" (id serial primary key) partition by range (id);
        create table old."it's $(early) *" partition of "Orders" for values from (1) to (50);
        create table late partition of "Orders" default partition by hash (id);
        create table late0 partition of late for values with (modulus 1, remainder 0);
        insert into "Orders" select generate_series(1, 100);
        create table parent (id int);
        create table child () inherits (parent);
        insert into child values (1)
        """);
    repository.backUp();
    try (TestCopy copy = TestCopy.in(cluster.shared("copy"), primary)) {
      copy.open(repository.policy(), Optional.empty(), 0);
      Path child =
          copy.tools().host().data().file(primary.value("select pg_relation_filepath('child')"));
      primary.sql("drop table \"Orders\", parent cascade");
      CopyCommands commands =
          new CopyCommands(
              copy.tools().host(),
              "-h %s -p %d"
                  .formatted(primary.host().settings().socketDirectory(), primary.address().port()),
              /* forRoot= */ false);

      assertThat(run(copy, commands.copyTable(), "absent").code()).isNotZero();
      assertThat(run(copy, commands.copyTable(), "\"Orders\"")).matches(Runner.Output::succeeded);
      assertThat(primary.value("select sum(id) from \"Orders\"")).isEqualTo("5050");
      assertThat(run(copy, commands.compareTable(), "\"Orders\""))
          .isEqualTo(new Runner.Output(0, List.of("100 rows in the copy, 100 in the cluster")));
      primary.sql("truncate late");
      assertThat(run(copy, commands.compareTable(), "\"Orders\"").code()).isNotZero();

      Path hidden = Files.move(child, cluster.shared("hidden").resolve("child"));
      assertThat(run(copy, commands.copyTable(), "parent").code()).isNotZero();
      assertThat(primary.sql("select 1 from pg_class where relname = 'parent'"))
          .as("what a failed dump has left")
          .isEmpty();
      Files.move(hidden, child);
      assertThat(run(copy, commands.copyTable(), "parent")).matches(Runner.Output::succeeded);
      assertThat(primary.sql("select id from parent")).containsExactly("1");

      assertThat(run(copy, commands.remove(), "")).matches(Runner.Output::succeeded);
      assertThat(copy.directory()).isEmptyDirectory();
    }
  }

  /** As under sudo, the outer shell can expand no names, and only its first process may work. */
  private static Runner.Output run(TestCopy copy, String command, String table) throws IOException {
    String line = command.replace("DATABASE", "postgres").replace("TABLE", "'" + table + "'");
    return copy.tools()
        .run(
            copy.tools()
                .process(
                    List.of(
                        "sh", "-fc", "unset PGUSER PGOPTIONS; exec env PGUSER=postgres " + line)));
  }
}
