package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Order;
import org.rale.pg.config.Sibling;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestRepository;
import org.rale.pg.supervisor.TestServer;

@JobTests
final class SideCopyJobIT {
  @Test
  void copyHasTheDroppedTableAndIsIsolatedByItsOwnFiles(TestCluster cluster) throws Exception {
    TestRepository repository = TestRepository.create(cluster, Layout.LINKED);
    TestServer primary = repository.primary();
    primary.configure(
        "listen_addresses = '*'",
        "synchronous_standby_names = 'absent'",
        "shared_buffers = 1TB",
        "shared_preload_libraries = 'absent'",
        "data_directory = '" + primary.data().path() + "'",
        "include = '/absent'");
    primary.sql("alter system set max_worker_processes = 3");
    primary.insert("kept");
    Path backup = Path.of(repository.policy().path(), "backup/main", repository.backUp());
    assertThat(backup.resolve("pg_data/PG_VERSION.lz4"))
        .as("the compression that scripts/lab/jobs configures")
        .exists();
    Instant target = Instant.now();
    primary.sql("truncate twin");
    List<Path> archived = new ArrayList<>();

    try (TestCopy copy = TestCopy.in(cluster.shared("copy"), primary)) {
      Files.createDirectory(copy.directory().resolve("lost+found"));
      copy.open(
          repository.policy(),
          Optional.of(target),
          0,
          () -> primary.complete(Order.Task.ARCHIVE_WAL, repository.argument()));
      repository.archiveWal();
      archived.addAll(repository.archived("00000001"));
      assertThat(copy.sql("insert into twin values ('new'); select word from twin"))
          .containsExactly("kept", "new");
      assertThat(
              copy.sql(
                  "select name || '=' || setting from pg_settings where source = 'configuration"
                      + " file'"))
          .contains(
              "listen_addresses=",
              "archive_mode=off",
              "max_worker_processes=0",
              "primary_conninfo=",
              "unix_socket_directories=" + copy.directory());
      assertThat(Files.getPosixFilePermissions(copy.directory())).hasSize(3);
      assertThat(copy.tools().host().data().layout().links())
          .singleElement()
          .matches(link -> link.target().startsWith(copy.directory()));
      assertThatThrownBy(() -> SideCopy.requireUsable(copy.directory(), List.of()))
          .hasMessageContaining("not an empty directory");
    }
    assertThat(primary.sql("select word from twin")).isEmpty();
    assertThat(repository.archived("0")).hasSameElementsAs(archived);

    List<Path> taken =
        new ArrayList<>(List.of(primary.data().path(), Path.of(repository.policy().path())));
    primary.data().layout().links().forEach(link -> taken.add(link.target()));
    for (Path place : taken) {
      Path alias =
          Files.createSymbolicLink(cluster.shared("links").resolve(place.getFileName()), place);
      assertThatThrownBy(() -> SideCopy.requireUsable(alias.resolve("a/b"), List.of()))
          .hasMessageContaining("lies inside");
    }
    assertThatThrownBy(() ->
            SideCopy.requireUsable(
                primary.data().beside(Sibling.NEW), List.of(primary.data().path())))
        .hasMessageContaining("overlaps");
  }
}
