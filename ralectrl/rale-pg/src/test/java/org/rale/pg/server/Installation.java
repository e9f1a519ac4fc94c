package org.rale.pg.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.rale.pg.host.Host;
import org.rale.pg.host.Runner;
import org.rale.pg.server.session.Tools;

/** A version of PostgreSQL that was given to scripts/lab/jobs. */
public enum Installation {
  CURRENT("postgresql"),
  OLDER("older");

  static final String ACCESS_RULES =
      """
      local all all trust
      host all replicator 127.0.0.1/32 trust
      host replication replicator 127.0.0.1/32 trust
      """;

  private static final String SETTINGS =
      """
      shared_buffers = 8MB
      dynamic_shared_memory_type = mmap
      max_connections = 20
      fsync = off
      autovacuum = off
      checkpoint_timeout = 1d
      max_wal_size = 1GB
      min_wal_size = 2MB
      wal_keep_size = 1GB
      wal_retrieve_retry_interval = 200ms
      """;

  private final String option;
  private Path template;

  Installation(String option) {
    this.option = option;
  }

  public Path programs() {
    String directory = System.getProperty("rale.jobs." + option);
    assertThat(directory).withFailMessage("this test can't run without --%s", option).isNotEmpty();
    return Path.of(directory);
  }

  /** Returns an empty database with small WAL segments. A copy is much faster than initdb. */
  synchronized Path template(Host host) throws Exception {
    if (template == null) {
      Path data = TestCluster.scratchDirectory().resolve("data");
      new Tools(host, new Runner(host))
          .require(
              List.of(
                  host.program("initdb"),
                  "--pgdata=" + data,
                  "--username=postgres",
                  "--encoding=UTF8",
                  "--locale=C",
                  "--data-checksums",
                  "--wal-segsize=1",
                  "--no-sync"));
      Files.writeString(data.resolve("pg_hba.conf"), ACCESS_RULES);
      Files.writeString(data.resolve("postgresql.conf"), SETTINGS);
      template = data;
    }
    return template;
  }
}
