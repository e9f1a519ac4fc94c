package org.rale.pg.supervisor;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Assumptions;
import org.rale.pg.host.Host;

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

  static final String SETTINGS =
      """
      shared_buffers = 8MB
      dynamic_shared_memory_type = mmap
      max_connections = 20
      fsync = off
      autovacuum = off
      checkpoint_timeout = 1d
      max_wal_size = 1GB
      wal_keep_size = 1GB
      wal_retrieve_retry_interval = 200ms
      """;

  private final String option;
  private Path template;

  Installation(String option) {
    this.option = option;
  }

  public Path programs() {
    Assumptions.assumeTrue(
        this != OLDER || Boolean.getBoolean("rale.jobs.upgrades"), "it needs an earlier version");
    String directory = System.getProperty("rale.jobs." + option);
    assertThat(directory).withFailMessage("this test can't run without --%s", option).isNotEmpty();
    return Path.of(directory);
  }

  /** Returns an empty database with small WAL segments. A copy is much faster than initdb. */
  synchronized Path template(Host host) throws Exception {
    if (template == null) {
      Path data = TestCluster.scratchDirectory().resolve("data");
      Initdb.USUAL.create(host, data);
      template = data;
    }
    return template;
  }
}
